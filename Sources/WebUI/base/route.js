// The URL holds the whole state of a screen, so that a link shows others the same.
import { useEffect, useState } from "./preact.js";
import { hasTyped, unlessTyped } from "./typed.js";

/** @type {Set<() => void>} */
const listeners = new Set();
const changed = () => listeners.forEach((listener) => listener());

const readAddress = () => location.pathname + location.search;
/** The address of the screen. The button Back changes that of the browser before the page can object. */
let shown = readAddress();
/** Another value of these parts of the query replaces the forms of a screen. */
const FORM_PARTS = ["tab", "from"];
/** A form that opens the next screen after its success does that later than the click. So it needs no question. */
const wouldDiscard = () => ["click", "keydown"].includes(window.event?.type ?? "") && hasTyped();

/** The address bar follows a slider after it has rested for this time. Browsers are slow to change the address, and refuse to do it often. */
const ADDRESS_DELAY = 250;
/**
 * The query that the screen shows and the address bar does not show yet, with the timer that ends the wait.
 * @type {{ query: URLSearchParams, timer: number } | undefined}
 */
let delayed;
const readQuery = () => new URLSearchParams(delayed?.query ?? location.search);

export const blur = () => /** @type {HTMLElement} */ (document.activeElement)?.blur();

function dropDelayed() {
  clearTimeout(delayed?.timer);
  delayed = undefined;
}

/** @param {URLSearchParams} query */
function writeAddress(query, isReplacing = true) {
  dropDelayed();
  history[isReplacing ? "replaceState" : "pushState"](history.state, "", `${location.pathname}${query.size ? `?${query}` : ""}`);
  shown = readAddress();
}

/** The present screen: `path` without /ui, as a list of its parts, and `query`. */
export function readRoute() {
  const path = location.pathname
    .replace(/^\/ui\/?/, "")
    .split("/")
    .filter(Boolean)
    .map(decodeURIComponent);
  return { path, query: readQuery(), key: location.pathname };
}

export function useRoute() {
  const [route, setRoute] = useState(readRoute);
  useEffect(() => {
    const listener = () => setRoute(readRoute());
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
  return route;
}

/**
 * Opens another screen. The moment in time stays the same.
 * @param {string} address @param {{ isReplacing?: boolean }} options
 * @returns {void}
 */
export function go(address, { isReplacing = false } = {}) {
  if (wouldDiscard()) return unlessTyped(() => go(address, { isReplacing }));
  if (delayed) writeAddress(delayed.query);
  const target = new URL(address, location.href);
  const at = readQuery().get("at");
  if (at && !target.searchParams.has("at")) target.searchParams.set("at", at);
  if (target.searchParams.get("at") === "") target.searchParams.delete("at");
  // Each change of the history takes the browser some milliseconds.
  if (window.scrollY !== (history.state?.scroll ?? 0)) history.replaceState({ ...history.state, scroll: window.scrollY }, "");
  const isNewScreen = target.pathname !== location.pathname;
  // The heading of the next screen takes the focus, so that screen readers announce it.
  if (isNewScreen) blur();
  history[isReplacing ? "replaceState" : "pushState"]({}, "", target);
  shown = readAddress();
  changed();
  if (isNewScreen) requestAnimationFrame(() => window.scrollTo(0, 0));
}

/**
 * Changes parts of the query. An empty value removes its part. `isSliding`: more changes will follow at once.
 * @param {Record<string, string>} changes @param {{ isReplacing?: boolean, isSliding?: boolean }} options
 * @returns {void}
 */
export function setQuery(changes, { isReplacing = true, isSliding = false } = {}) {
  const query = readQuery();
  if (FORM_PARTS.some((name) => name in changes && changes[name] !== (query.get(name) ?? "")) && wouldDiscard())
    return unlessTyped(() => setQuery(changes, { isReplacing, isSliding }));
  for (const [name, value] of Object.entries(changes)) value ? query.set(name, value) : query.delete(name);
  dropDelayed();
  if (isSliding) delayed = { query, timer: setTimeout(() => writeAddress(query), ADDRESS_DELAY) };
  else writeAddress(query, isReplacing);
  changed();
}

/**
 * Links within the pages need no request. All others, and clicks with a modifier key, stay with the browser.
 * @param {On<MouseEvent>} event
 */
function innerLink(event) {
  /** @type {HTMLAnchorElement | null} */
  const link = event.target.closest?.("a[href]");
  if (!link || event.defaultPrevented || event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey)
    return;
  if (link.getAttribute("href")?.startsWith("#")) return;
  if (link.target || link.origin !== location.origin || !/^\/ui(\/|$)/.test(link.pathname) || link.hasAttribute("download"))
    return;
  return link;
}

// The question comes before the link's own listener, which may close a dialog.
document.addEventListener("click", (/** @type {On<MouseEvent>} */ event) => {
  const link = innerLink(event);
  if (!link || !hasTyped()) return;
  event.preventDefault();
  event.stopPropagation();
  unlessTyped(() => (link.isConnected ? link.click() : go(link.href)));
}, true);

document.addEventListener("click", (/** @type {On<MouseEvent>} */ event) => {
  const link = innerLink(event);
  if (!link) return;
  event.preventDefault();
  go(link.href);
});

// The browser would restore the position before the rows are drawn.
history.scrollRestoration = "manual";
window.addEventListener("popstate", (event) => {
  if (readAddress() !== shown && hasTyped()) {
    history.pushState({}, "", shown);
    return unlessTyped(() => history.back());
  }
  shown = readAddress();
  dropDelayed();
  blur();
  changed();
  const scroll = event.state?.scroll ?? 0;
  requestAnimationFrame(() => requestAnimationFrame(() => window.scrollTo(0, scroll)));
});
