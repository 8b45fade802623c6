// Numbers, times and statuses as people read them.

/**
 * The first use of `Intl` loads the data of a locale, which would delay the first picture.
 * @param {number} amount
 */
export const digits = (amount) => String(amount).replace(/^-?\d{4,}/, (integer) => integer.replace(/\B(?=(\d{3})+$)/g, ","));
/** @param {number} amount @param {string} one @param {string} many */
export const count = (amount, one, many = `${one}s`) => `${digits(amount)} ${amount === 1 ? one : many}`;
/** @param {number} kilobits */
const gigabits = (kilobits) => digits(Math.round(kilobits / 1e6));
/**
 * Something that is free, of a whole, in the words of a person.
 * @param {number} free @param {number} whole
 */
export const bandwidth = (free, whole) => `${gigabits(free)} of ${gigabits(whole)} Gbit/s free`;

/**
 * An amount of memory or disk space, given in MiB.
 * @param {number | undefined} mebibytes
 */
export function size(mebibytes) {
  if (mebibytes === undefined) return "–";
  const [amount, unit] =
    mebibytes >= 1048576 ? [mebibytes / 1048576, "TiB"] : mebibytes >= 1024 ? [mebibytes / 1024, "GiB"] : [mebibytes, "MiB"];
  return `${digits(amount < 10 ? Math.round(amount * 10) / 10 : Math.round(amount))} ${unit}`;
}

/**
 * The same without rounding, as people would type it.
 * @param {number} mebibytes
 */
export const exactSize = (mebibytes) => (mebibytes % 1024 ? `${mebibytes} MiB` : `${mebibytes / 1024} GiB`);

/**
 * Reads an amount such as `4 GB`, `512 MB` or `1,5 GiB`. Returns MiB; undefined for any other text.
 * @param {string} text
 * @param {string} [unit] the first letter of the unit of a number alone, `m` or `g`; undefined if it needs a unit
 */
export function readSize(text, unit) {
  // At most two decimals: "1,000 GB" is a thousand in one country, and one in another.
  const found = /^\s*(\d+(?:[.,]\d{1,2})?)\s*(?:([mgt])(?:i?b)?)?\s*$/i.exec(text);
  const letter = found?.[2] ?? unit;
  if (!found || !letter) return undefined;
  const factor = 1024 ** "mgt".indexOf(letter.toLowerCase());
  return Math.round(Number(found[1].replace(",", ".")) * factor);
}

/**
 * Such a server can take no machine, so nothing on it counts as free.
 * @param {API.Server} server
 */
export const isLost = (server) => ["dead", "fenced", "unreachable"].includes(server.status);

/**
 * It rounds down, so that only the whole is 100 %. The small addition is needed because 0.58 * 100 is less than 58.
 * @param {number} share
 */
export const percent = (share) => `${Math.floor(share * 100 + 1e-9)} %`;

/** @param {number} milliseconds */
export function duration(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 100) return `${seconds} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

/**
 * Makes a format at its first use, because that is slow and most screens need none.
 * @param {Intl.DateTimeFormatOptions} options
 */
export function timeFormat(options) {
  /** @type {Intl.DateTimeFormat | undefined} */
  let format;
  return (/** @type {Date | number} */ time) => (format ??= new Intl.DateTimeFormat(undefined, options)).format(time);
}

const clock = timeFormat({ hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const day = timeFormat({ day: "numeric", month: "short" });
const whole = timeFormat({ dateStyle: "long", timeStyle: "medium", hourCycle: "h23" });

/**
 * The time of day, with the date if it is not today.
 * @param {string | number} text
 */
export function moment(text) {
  const time = new Date(text);
  return time.toDateString() === new Date().toDateString()
    ? clock(time)
    : `${day(time)}, ${clock(time)}`;
}
/** @param {string} text */
export const fullMoment = (text) => whole(new Date(text));

/**
 * For each status of a machine: the word, the symbol, and the tone of both.
 * @type {Record<API.Machine["status"], string[]>}
 */
const MACHINE_STATUSES = {
  Running: ["Running", "on", "good"],
  PoweredOff: ["Off", "off", "quiet"],
  Paused: ["Paused", "paused", "held"],
  Frozen: ["Frozen", "paused", "bad"],
  Suspended: ["Suspended", "suspended", "held"],
  Error: ["Error", "error", "bad"],
  Unknown: ["Unknown", "unknown", "warn"],
  Initializing: ["Starting", "busy", "busy"],
  ShuttingDown: ["Shutting down", "busy", "busy"],
  Rebooting: ["Rebooting", "busy", "busy"],
  Pausing: ["Pausing", "busy", "busy"],
  Unpausing: ["Unpausing", "busy", "busy"],
  Suspending: ["Suspending", "busy", "busy"],
  Resuming: ["Resuming", "busy", "busy"],
  Migrating: ["Migrating", "busy", "busy"],
};
/** @type {Record<API.Server["status"], string[]>} */
const SERVER_STATUSES = {
  active: ["Active", "on", "good"],
  maintenance: ["Maintenance", "held", "held"],
  stopped: ["Agent stopped", "off", "warn"],
  joining: ["Joining", "busy", "busy"],
  blocked: ["Blocked", "error", "bad"],
  unreachable: ["Unreachable", "unknown", "bad"],
  fenced: ["Fenced", "error", "bad"],
  dead: ["Declared dead", "error", "bad"],
};
/** @type {Record<API.Task["status"], string[]>} */
const TASK_STATUSES = {
  waiting: ["Waiting", "clock", "quiet"],
  running: ["Running", "busy", "busy"],
  done: ["Done", "done", "good"],
  failed: ["Failed", "error", "bad"],
  cancelled: ["Cancelled", "off", "quiet"],
};
/** @type {Record<API.Volume["status"] | API.Repository["status"], string[]>} */
const STORAGE_STATUSES = {
  ready: ["Ready", "done", "good"],
  creating: ["In progress", "busy", "busy"],
  resizing: ["Resizing", "busy", "busy"],
  moving: ["Moving", "busy", "busy"],
  deleting: ["Deleting", "busy", "busy"],
  preparing: ["Preparing", "busy", "busy"],
  unreachable: ["Unreachable", "error", "bad"],
  "old-copy": ["Only old copies", "error", "bad"],
  missing: ["Missing", "error", "bad"],
  failed: ["Failed", "error", "bad"],
};
/**
 * Lists ask for the status of 10,000 machines at once, so each status is one object.
 * @template {string} Status
 * @param {Record<Status, string[]>} statuses
 * @returns {(status: Status) => Look}
 */
const look = (statuses) => {
  const known = new Map(Object.entries(statuses).map(([status, [word, symbol, tone]]) => [status, { word, symbol, tone }]));
  return (status) => known.get(status) ?? { word: status ?? "–", symbol: "unknown", tone: "quiet" };
};
export const serverStatus = look(SERVER_STATUSES);
export const taskStatus = look(TASK_STATUSES);
export const storageStatus = look(STORAGE_STATUSES);
const plainMachineStatus = look(MACHINE_STATUSES);
const WAITS_FOR_DISKS = { word: "Waits for disks", symbol: "error", tone: "bad" };
const SHOULD_RUN = { word: "Off, waiting to start", symbol: "clock", tone: "warn" };

/** @param {MachineState} machine */
export function machineStatus(machine) {
  if (machine.status === "Running" && machine.waitsForDisks) return WAITS_FOR_DISKS;
  return machine.status === "PoweredOff" && machine.blockedReason ? SHOULD_RUN : plainMachineStatus(machine.status);
}

/**
 * Whether somebody should look at a machine.
 * @param {MachineState} machine
 */
export const needsAttention = (machine) =>
  ["Error", "Unknown", "Frozen"].includes(machine.status) ||
  Boolean(machine.blockedReason || machine.waitsForDisks || machine.unmanagedDomains?.length);

/** @type {{ [kind in API.Task["kind"]]?: string }} */
const TASKS = {
  start: "Start",
  stop: "Stop",
  reboot: "Reboot",
  pause: "Pause",
  unpause: "Unpause",
  suspend: "Suspend",
  resume: "Resume",
  resize: "Resize",
  migrate: "Migrate",
  "change-device": "Change device",
  return: "Bring machines back to",
  "shut-down-server": "Shutdown of",
  "reboot-pool": "Rolling reboot of",
  "check-updates": "Check for updates of",
  "update-pool": "Update of",
  "delete-backups": "Delete backups in",
};
/** @param {API.Task["kind"]} kind */
export const taskWord = (kind) => TASKS[kind] ?? kind.replaceAll("-", " ").replace(/^./, (letter) => letter.toUpperCase());

/**
 * A sentence of the pool, with its advice after it.
 * @param {string | undefined} sentence @param {API.Remedy | undefined} remedy
 */
export const withRemedy = (sentence, remedy) => [sentence, remedy?.text].filter(Boolean).join(" ");

/**
 * The reason why a machine waits, or else the cause of its status.
 * @param {API.Machine} machine
 */
export function machineReason({ status, blockedReason, blockedRemedy, cause, remedy, waitsForDisks }) {
  if (blockedReason) return { sentence: blockedReason, remedy: blockedRemedy };
  if (status === "Running" && waitsForDisks) return { sentence: "The repository of its disks is unreachable.", remedy: undefined };
  return { sentence: cause, remedy };
}

/**
 * The API writes a principal as its kind and its name: "operator anna". For an account, people need only the name.
 * @param {string} principal
 */
export const principalName = (principal) => principal.replace(/^operator /, "");

/**
 * The machines of a threshold or a backup plan, in words.
 * @param {{ all: boolean, tags: string[], groups: string[], machines: string[] }} choice
 */
export function selection({ all, tags, groups, machines }) {
  const lists = [tags.length && `Tag ${tags.join(" or ")}`, groups.length && `Group ${groups.join(" or ")}`, machines.join(", ")].filter(Boolean);
  return all ? "All machines" : lists.join("; ") || "No selection";
}
