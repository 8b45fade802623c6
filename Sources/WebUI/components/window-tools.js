// The tools around a console or a display: the CD, special keys, and the keyboard of a phone.
import { html, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { change } from "../base/actions.js";
import { get, part, request } from "../base/api.js";
import { size } from "../base/words.js";
import { Button, ProblemBox, useReading } from "./basics.js";
import { attempt } from "./confirmation.js";
import { Dialog, Field, FormDialog } from "./dialog.js";

/** @typedef {import("../base/keys.js").Keyboard} Keyboard */

/** @param {{ machine: API.Machine, view: PoolView, onClose: () => void }} props */
export function CDDialog({ machine, view, onClose }) {
  const { value: detail, problem } = useReading((signal) => get(`/vms/${part(machine.name)}`, undefined, signal), machine.id);
  const [device, setDevice] = useState(/** @type {string | null} */ (null));
  const drives = detail?.disks?.filter((disk) => disk.isCDROM) ?? [];
  const drive = drives.find((disk) => disk.device === device) ?? drives[0];
  const files = view.list("volumes").filter(({ kind, status }) => kind === "iso" && status === "ready");
  const options = files.map((file) => [file.path, `${file.name}, ${size(file.sizeMiB)}`]);
  if (drive?.path && !view.volumeAt(drive.path)) options.push([drive.path, drive.path]);
  const submit = (/** @type {Form} */ form) => {
    const [path, address] = [form.get("path"), /** @type {const} */ (`/vms/${part(machine.name)}/cds/${part(drive.device)}`)];
    if (path === (drive.path ?? "")) return undefined;
    if (!path) return change(machine, "Eject", () => request("DELETE", address));
    return change(machine, "Insert", () => request("PUT", address, { body: { path } }));
  };
  return html`
    <${FormDialog} title=${`CD of ${machine.name}`} action="Change" isDisabled=${!drive} onClose=${onClose} onSubmit=${submit}>
      <${ProblemBox} problem=${problem} />
      ${detail && !drive && html`
        <p>This machine has no CD drive. Add one under <a href=${`/ui/vms/${part(machine.name)}?tab=devices`}>Devices</a>.</p>
      `}
      ${drives.length > 1 && html`
        <${Field}
          label="Drive"
          value=${drive.device}
          options=${drives.map((disk) => disk.device)}
          onChange=${(event) => setDevice(event.target.value)}
        />
      `}
      ${drive && html`
        <${Field}
          key=${drive.device}
          label="ISO file"
          name="path"
          value=${drive.path ?? ""}
          options=${[["", "No CD"], ...options]}
          help=${files.length ? "The guest can no longer read the CD that it has now." : "The storage has no ISO files."}
        />
      `}
    <//>
  `;
}

const FUNCTION_KEYS = Array.from({ length: 12 }, (_, at) => `F${at + 1}`);
/**
 * The keys that a browser or a desktop takes for itself, or that a keyboard may lack.
 * @type {Record<string, string[][]>}
 */
const SPECIAL_KEYS = {
  display: [
    ["Ctrl Alt Del", "Ctrl Shift Esc", "Alt Tab", "Alt F4", "Windows", "Windows r", "Print", "Ctrl w", "Esc", "Del"],
    FUNCTION_KEYS.slice(0, 7).map((key) => `Ctrl Alt ${key}`),
    FUNCTION_KEYS,
  ],
  console: [["Ctrl c", "Ctrl d", "Ctrl z", "Ctrl w", "Ctrl t", "Ctrl n", "Esc", "Tab", "Del"], FUNCTION_KEYS],
};

/**
 * Presses a combination, after a question if it can reboot the guest.
 * @param {string} name @param {Keyboard} keyboard @param {string} keys
 */
export function pressKeys(name, keyboard, keys) {
  const press = () => keyboard.press(keys.split(" "));
  if (keys === "Ctrl Alt Del") attempt("ctrl-alt-del", [name], press);
  else press();
}

/** @param {{ kind: string, onPress: (keys: string) => void, onClose: () => void }} props */
export const KeysDialog = ({ kind, onPress, onClose }) => html`
  <${Dialog} title="Press keys" onClose=${onClose}>
    <div class="fields">
      ${SPECIAL_KEYS[kind].map((row) => html`
        <div class="special-keys">
          ${row.map((keys) => html`
            <${Button} key=${keys} kind="small" onClick=${() => onPress(keys)}>${keys.replace(/ .$/, (letter) => letter.toUpperCase())}<//>
          `)}
        </div>
      `)}
    </div>
  <//>
`;

/**
 * Types a text that people have on their computer, such as a long password.
 * @param {{ onType: (text: string) => void, onClose: () => void }} props
 */
export const TypeDialog = ({ onType, onClose }) => html`
  <${FormDialog} title="Type a text" action="Type" onClose=${onClose} onSubmit=${(form) => onType(form.get("text"))}>
    <${Field} label="Text" name="text" rows="4" required data-focus help="It is typed as if you pressed the keys." />
  <//>
`;

/** The field is never empty. Otherwise a phone would not report its key Backspace. */
const FILLER = " ".repeat(100);
const ARROWS = { Left: "←", Up: "↑", Down: "↓", Right: "→" };
/** @type {Record<string, string>} */
const BROWSER_KEYS = { Escape: "Esc", ArrowLeft: "Left", ArrowUp: "Up", ArrowDown: "Down", ArrowRight: "Right" };

/**
 * Opens the keyboard of a phone, and adds the keys that it lacks. Ctrl and Alt stay down for the next key.
 * A phone reports no keys, but changes the text of a field, and may replace a whole word. So the guest gets the difference.
 * @param {{ keyboard: Keyboard }} props
 */
export function PhoneKeyboard({ keyboard }) {
  /** @type {Ref<HTMLTextAreaElement>} */
  const field = useRef();
  const own = useRef({ text: FILLER, held: /** @type {string[]} */ ([]) }).current;
  const [held, setHeld] = useState(own.held);
  const hold = (/** @type {string[]} */ keys) => setHeld((own.held = keys));
  const refill = () => {
    if (!field.current) return;
    field.current.value = own.text = FILLER;
    field.current.setSelectionRange(FILLER.length, FILLER.length);
  };
  useLayoutEffect(() => {
    // Safari would correct commands as if they were English words.
    field.current?.setAttribute("autocorrect", "off");
    refill();
    field.current?.focus();
  }, []);
  const press = (/** @type {string} */ key) => {
    keyboard.press([...own.held, key]);
    hold([]);
  };
  const sendDifference = () => {
    if (!field.current) return;
    const [before, after] = [[...own.text], [...field.current.value]];
    let same = 0;
    while (same < before.length && before[same] === after[same]) same += 1;
    before.slice(same).forEach(() => press("Backspace"));
    after.slice(same).forEach((letter) => press(letter === "\n" ? "Enter" : letter));
    own.text = field.current.value;
    if (!own.text || own.text.endsWith("\n")) refill();
  };
  // The cursor of the guest moves, so the phone must not correct the last word any more.
  const pressExtra = (/** @type {string} */ key) => {
    press(key);
    refill();
    field.current?.focus();
  };
  const pressReal = (/** @type {KeyboardEvent} */ event) => {
    if (!BROWSER_KEYS[event.key]) return;
    event.preventDefault();
    pressExtra(BROWSER_KEYS[event.key]);
  };
  const toggle = (/** @type {string} */ key) => {
    hold(held.includes(key) ? held.filter((other) => other !== key) : [...held, key]);
    field.current?.focus();
  };
  return html`
    <div class="phone-keys" role="group" aria-label="Keyboard" onMouseDown=${(event) => event.preventDefault()}>
      <textarea
        ref=${field}
        aria-label="Type into the guest"
        autocapitalize="off"
        autocomplete="off"
        spellcheck=${false}
        onInput=${sendDifference}
        onKeyDown=${pressReal}></textarea>
      ${["Esc", "Tab"].map((key) => html`<${Button} key=${key} onClick=${() => pressExtra(key)}>${key}<//>`)}
      ${["Ctrl", "Alt"].map((key) => html`
        <${Button} key=${key} aria-pressed=${held.includes(key)} onClick=${() => toggle(key)}>${key}<//>
      `)}
      ${Object.entries(ARROWS).map(([key, sign]) => html`
        <${Button} key=${key} aria-label=${key} onClick=${() => pressExtra(key)}>${sign}<//>
      `)}
    </div>
  `;
}
