// Typed text that only its field has. A click, a key or the button Back asks before it discards such text. Nothing is stored here.

/** @typedef {HTMLInputElement | HTMLTextAreaElement} TextField */

const TEXTS = "textarea, input:is([type=text], [type=password], [type=url], [type=email], [type=number], :not([type]))";
/** Filters are outside of forms, and the address has their text. A console passes each key on. */
const FORMS = "form, dialog, textarea";
const PASSING = ".palette, .login, .window :not(dialog *)";

/** @type {WeakMap<Element, string>} The text of each field before the first key. */
const beginnings = new WeakMap();
/** @type {Map<TextField, { sent?: string }>} */
const typed = new Map();

/** @param {string} kind @param {(field: TextField) => void} listener */
function onFields(kind, listener) {
  const pass = (/** @type {On<Event, TextField>} */ { target }) =>
    target.matches?.(TEXTS) && target.closest(FORMS) && !target.closest(PASSING) && listener(target);
  document.addEventListener(kind, pass, true);
}
onFields("beforeinput", (field) => typed.has(field) || beginnings.set(field, field.value));
onFields("input", (field) => {
  for (const old of typed.keys()) if (!old.isConnected) typed.delete(old);
  typed.set(field, {});
});
document.addEventListener("submit", ({ target }) => {
  for (const field of typed.keys()) if (field.form === target && !field.closest("dialog")) typed.set(field, { sent: field.value });
}, true);

/**
 * A form on a screen may stay after its success. So its sent text counts only while the form shows a refusal.
 * @param {Node | null} place
 */
const typedIn = (place) =>
  [...typed.keys()].filter((field) => {
    if (!place?.contains(field) || !field.value.trim() || field.value === beginnings.get(field)) return false;
    return field.value !== typed.get(field)?.sent || field.form?.querySelector("[role=alert]");
  });

/** @param {Node | null} place */
export const hasTyped = (place = document) => typedIn(place).length > 0;

/** A draft has the text of the field in which somebody types now. So that field needs no question. */
export const markAsKept = () => typed.delete(/** @type {TextField} */ (window.event?.target));

/** @type {((discard: () => void) => void) | undefined} */
let ask;
/** @param {typeof ask} show shows the question */
export const askWith = (show) => (ask = show);

/**
 * Runs `leave` at once if `place` has no typed text. Otherwise it runs only after people have agreed.
 * @param {() => unknown} leave @param {Node | null} place
 * @returns {void}
 */
export function unlessTyped(leave, place = document) {
  const fields = typedIn(place);
  if (!fields.length || !ask) return void leave();
  ask(() => {
    for (const field of fields) typed.delete(field);
    leave();
  });
}

window.addEventListener("beforeunload", (event) => hasTyped() && event.preventDefault());
