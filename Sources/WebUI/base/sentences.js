// The sentences of the pool name commands of a shell. People who see them here have buttons instead.

/** @type {Record<string, string>} */
const BUTTONS = {
  "vm start": "Start",
  "vm stop": "Stop",
  "vm resume": "Resume",
  "vm migrate": "Migrate",
  "vm rename": "Rename",
  "vm unlock": "Unlock",
  "vm console": "Console",
  "vm vnc": "Display",
  "vm edit": "Configuration",
  "task cancel": "Cancel",
  "disk import": "Upload",
  "template create": "From a machine",
  "server maintenance": "Maintenance",
  "server declare-dead": "Declare dead",
  "server remove": "Remove from the pool",
};
/** @param {string} command */
const buttonOf = (command) => {
  const word = BUTTONS[command.split(" ").slice(0, 2).join(" ")];
  return word && `“${word}”`;
};

const HAS_COMMAND = /`ovm |`--|same Idempotency-Key/;

/**
 * Returns the text without the commands that a button replaces, or that only look at something.
 * @param {string} text
 */
export function withoutCommands(text) {
  if (!HAS_COMMAND.test(text)) return text;
  return (
    text
      .replace(/Use `--(memory|vcpus) \w+( --vcpus \w+)?`, or omit `--start` to create \S+ without starting it/, (_, option, both) =>
        option === "memory" ? `Choose less memory${both ? " and fewer virtual CPUs" : ""}` : "Choose fewer virtual CPUs",
      )
      .replace(/run `ovm vm set \S+ --preferred SERVER`/g, "make that server the only preferred server")
      .replace("If you call the API directly, it is safe to repeat the request with the same Idempotency-Key", "If not, try again")
      .replace(/,? (?:for example )?with `--(?:soft|group \S+)`/g, "")
      // "To start the machine, run `ovm vm start web01`."
      .replace(/(^|\. )(To [^.`]*?)(?::|, run) `ovm ([^`]*)`\./g, (_, before, purpose, command) => {
        const button = buttonOf(command);
        return button ? `${before}${purpose}, choose ${button}.` : before;
      })
      // "`ovm disk ls` and `ovm iso ls` list the volumes."
      .replace(/(^|\. )`ovm [^`]*`(?: and `ovm [^`]*`)? (?:lists?|shows?) [^.`]*\./g, "$1")
      // "Stop it first: `ovm vm stop web01`."
      .replace(/: `ovm [^`]*`(?:,? or `[^`]*`)*/g, "")
      .replace(/ \(`ovm [^`]*`\)| with `ovm (?:login|pool token create)`/g, "")
      .replace(/(?:\b([Rr])un )?`ovm ([^`]*)`/g, (whole, run, command) => {
        const button = buttonOf(command);
        if (!button) return whole;
        return run ? `${run === "R" ? "Choose" : "choose"} ${button}` : button;
      })
      .trim()
  );
}

const SENTENCES = new Set(["detail", "remedy", "cause", "message", "blockedReason", "blockedReasons"]);

/**
 * Reads a document of the API.
 * @param {string} text
 */
export function readDocument(text) {
  if (!HAS_COMMAND.test(text)) return JSON.parse(text);
  return JSON.parse(text, (key, value) => {
    if (!SENTENCES.has(key)) return value;
    return Array.isArray(value) ? value.map(withoutCommands) : typeof value === "string" ? withoutCommands(value) : value;
  });
}
