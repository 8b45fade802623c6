// Opens a screen and presses its buttons for the palette. So an action has one dialog and one rule for its rights: those of its screen.
import { go } from "./route.js";

const STEP = 50;
const TIMEOUT = 15_000;

/** @param {string} name @param {string} [card] the title of the card that has the button */
function buttonNamed(name, card) {
  const buttons =
    /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("main :is(.button, .icon-button, [role=menuitem]):enabled"));
  return [...buttons].find((button) =>
    (button.getAttribute("aria-label") ?? button.innerText.trim().split("\n")[0]) === name &&
    (!card || button.closest(".card")?.querySelector("h2")?.textContent === card));
}

/**
 * `isImmediate`: the last button acts without a question, so it only gets the focus.
 * @param {string} page @param {string[]} names @param {{ card?: string, isImmediate?: boolean }} options
 */
export function pressAt(page, names, { card, isImmediate }) {
  go(page);
  const waiting = [...names];
  const stop = new AbortController();
  const end = performance.now() + TIMEOUT;
  const step = () => {
    const isElsewhere = location.pathname !== page.split("?")[0] || document.querySelector("dialog[open]");
    if (!waiting.length || stop.signal.aborted || isElsewhere || performance.now() > end) return stop.abort();
    const button = buttonNamed(waiting[0], card);
    // A menu gives the focus to its first entry. That must be over before another entry gets it.
    if (button && !button.closest("[role=menu]:not(:focus-within)")) {
      waiting.shift();
      button.focus();
      if (waiting.length || !isImmediate) button.click();
    }
    setTimeout(step, STEP);
  };
  // People who do something else meanwhile must not get a dialog.
  for (const type of ["keydown", "pointerdown"])
    document.addEventListener(type, () => stop.abort(), { capture: true, signal: stop.signal });
  setTimeout(step, STEP);
}
