// Keys and texts for a guest: as events of X11 for a display, and as characters for a terminal.

/**
 * `type` sends a text. `press` sends a combination such as `["Ctrl", "Alt", "F2"]`, whose last key can also be a character.
 * @typedef {{ type: (text: string) => void, press: (keys: string[]) => void }} Keyboard
 */

/**
 * For each key: its number in X11, its code in browsers, and the characters that a terminal sends.
 * @type {Record<string, [number, string, string?]>}
 */
const KEYS = {
  Ctrl: [0xffe3, "ControlLeft"],
  Alt: [0xffe9, "AltLeft"],
  Shift: [0xffe1, "ShiftLeft"],
  Windows: [0xffeb, "MetaLeft"],
  Print: [0xff61, "PrintScreen"],
  Esc: [0xff1b, "Escape", "\x1b"],
  Tab: [0xff09, "Tab", "\t"],
  Enter: [0xff0d, "Enter", "\r"],
  Backspace: [0xff08, "Backspace", "\x7f"],
  Del: [0xffff, "Delete", "\x1b[3~"],
  Left: [0xff51, "ArrowLeft", "\x1b[D"],
  Up: [0xff52, "ArrowUp", "\x1b[A"],
  Right: [0xff53, "ArrowRight", "\x1b[C"],
  Down: [0xff54, "ArrowDown", "\x1b[B"],
};
["OP", "OQ", "OR", "OS", "[15~", "[17~", "[18~", "[19~", "[20~", "[21~", "[23~", "[24~"].forEach((characters, at) => {
  KEYS[`F${at + 1}`] = [0xffbe + at, `F${at + 1}`, `\x1b${characters}`];
});
/** The characters that need the Shift key on a US keyboard. */
const SHIFTED = /^[A-Z~!@#$%^&*()_+{}|:"<>?]$/;

/**
 * The key of a character in X11. Characters of Latin-1 have their own number, all others a range of their own.
 * @param {string} letter
 */
function keysym(letter) {
  const number = letter.codePointAt(0) ?? 0;
  return number < 0x100 ? number : 0x01000000 + number;
}

/**
 * @param {(keysym: number, code: string | undefined, isDown: boolean) => void} send
 * @returns {Keyboard}
 */
export function displayKeyboard(send) {
  const press = (/** @type {string[]} */ keys) => {
    // QEMU presses only the key that has the letter, as on a US keyboard.
    const all = SHIFTED.test(keys.at(-1) ?? "") ? ["Shift", ...keys] : keys;
    const move = (/** @type {boolean} */ isDown) => (/** @type {string} */ key) =>
      send(KEYS[key]?.[0] ?? keysym(key), KEYS[key]?.[1], isDown);
    all.forEach(move(true));
    all.toReversed().forEach(move(false));
  };
  return { press, type: (text) => [...text].forEach((letter) => press([{ "\n": "Enter", "\t": "Tab" }[letter] ?? letter])) };
}

/**
 * @param {(text: string) => void} send
 * @param {() => boolean} wantsApplicationKeys whether the program in the guest has asked for the other characters of the arrow keys
 * @returns {Keyboard}
 */
export function terminalKeyboard(send, wantsApplicationKeys) {
  const press = (/** @type {string[]} */ keys) => {
    const last = keys.at(-1) ?? "";
    let text = KEYS[last]?.[2] ?? last;
    if (wantsApplicationKeys()) text = text.replace(/^\x1b\[([A-D])$/, "\x1bO$1");
    if (keys.includes("Ctrl") && /^[ @-_a-z]$/.test(text)) text = String.fromCharCode(text.charCodeAt(0) & 0x1f);
    send(keys.includes("Alt") ? `\x1b${text}` : text);
  };
  return { press, type: send };
}
