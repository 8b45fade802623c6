import { html } from "../base/preact.js";

/** An address beside this file, so that browsers keep the picture as long as the pages. */
const LOGO = new URL("../icon.svg", import.meta.url).pathname;

export const Wordmark = () => html`
  <span class="wordmark"><img src=${LOGO} alt="" width="26" height="26" /><b>ovm</b> <span>Manager</span></span>
`;

// Our own symbols, drawn with lines on a field of 20 by 20.
/** @type {Record<string, string>} */
const PATHS = {
  running: "M7 5.2v9.6l7.5-4.8z",
  on: "M10 10m-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0",
  off: "M10 10m-5.5 0a5.5 5.5 0 1 0 11 0a5.5 5.5 0 1 0 -11 0",
  paused: "M7.5 5.5v9M12.5 5.5v9",
  held: "M7.5 5.5v9M12.5 5.5v9",
  suspended: "M14.8 11.8A6 6 0 1 1 8.2 5.2a4.8 4.8 0 0 0 6.6 6.6z",
  error: "M10 2.8 18 17H2zM10 8v4M10 14.4v.2",
  unknown: "M7.4 7.6a2.7 2.7 0 1 1 3.9 2.4c-.9.5-1.3 1-1.3 2M10 14.6v.2",
  busy: "M15.8 10A5.8 5.8 0 1 1 10 4.2",
  done: "M4.5 10.5l3.6 3.6 7.4-8",
  clock: "M10 10m-7 0a7 7 0 1 0 14 0a7 7 0 1 0 -14 0M10 6v4.2l2.8 1.6",
  hint: "M10 10m-7 0a7 7 0 1 0 14 0a7 7 0 1 0 -14 0M10 9.5v4M10 6.6v.2",
  stop: "M5.5 5.5h9v9h-9z",
  reboot: "M15.5 8A6 6 0 1 0 16 11.5M16 4v4h-4",
  pool: "M2.5 4.5h9v3h-9zM13.5 4.5h4v3h-4zM2.5 9h4v3h-4zM8.5 9h9v3h-9zM2.5 13.5h7v3h-7z",
  machines: "M3 4h14v9H3zM7 16.5h6M10 13v3.5",
  servers: "M3 3.5h14v5.5H3zM3 11h14v5.5H3zM6 6.2v.1M6 13.7v.1M9.5 6.2h4.5M9.5 13.7h4.5",
  storage:
    "M4 5.2c0-1.2 2.7-2.2 6-2.2s6 1 6 2.2-2.7 2.2-6 2.2-6-1-6-2.2zM4 5.2v9.6C4 16 6.7 17 10 17s6-1 6-2.2V5.2M4 10c0 1.2 2.7 2.2 6 2.2s6-1 6-2.2",
  network: "M7.5 2.5h5v4h-5zM2.5 13.5h5v4h-5zM12.5 13.5h5v4h-5zM10 6.5V10M5 13.5V10h10v3.5",
  book: "M10 5.5C8.5 4 5.5 3.7 2.5 4v11c3-.3 6 0 7.5 1.5 1.5-1.5 4.5-1.8 7.5-1.5V4c-3-.3-6 0-7.5 1.5v11",
  copy: "M7.5 7.5h9v9h-9zM12.5 7.5v-4h-9v9h4",
  bell: "M3.5 14.5h13L15 12V8a5 5 0 0 0-10 0v4zM8.2 17h3.6",
  tasks: "M3 5l1.3 1.3L6.8 3.8M3 10.3l1.3 1.3 2.5-2.5M3 15.6l1.3 1.3 2.5-2.5M9.5 5.2H17M9.5 10.4H17M9.5 15.6H17",
  history: "M3.2 8A7 7 0 1 1 3 11M3 4v4h4M10 6.2V10l2.6 1.6",
  people:
    "M7.5 9.5a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM2 16.5c0-3 2.3-4.8 5.5-4.8s5.5 1.8 5.5 4.8M13 4a2.8 2.8 0 0 1 0 5.2M15 12c1.9.7 3 2.2 3 4.5",
  settings: "M3 6h7M14 6h3M3 14h3M10 14h7M12 6m-2 0a2 2 0 1 0 4 0a2 2 0 1 0 -4 0M8 14m-2 0a2 2 0 1 0 4 0a2 2 0 1 0 -4 0",
  search: "M8.8 8.8m-5.3 0a5.3 5.3 0 1 0 10.6 0a5.3 5.3 0 1 0 -10.6 0M12.8 12.8 17 17",
  plus: "M10 4v12M4 10h12",
  close: "M5 5l10 10M15 5 5 15",
  more: "M4 10m-1 0a1 1 0 1 0 2 0a1 1 0 1 0 -2 0M10 10m-1 0a1 1 0 1 0 2 0a1 1 0 1 0 -2 0M16 10m-1 0a1 1 0 1 0 2 0a1 1 0 1 0 -2 0",
  down: "M5.5 8l4.5 4.5L14.5 8",
  up: "M5.5 12.5 10 8l4.5 4.5",
  right: "M8 5.5l4.5 4.5L8 14.5",
  back: "M12 5.5 7.5 10l4.5 4.5",
  lock: "M5 9h10v7.5H5zM7 9V6.5a3 3 0 0 1 6 0V9",
  console: "M2.5 4h15v12h-15zM5.5 7.5l2.8 2.5-2.8 2.5M10.5 12.5h4",
  power: "M10 3v7M6.2 5.6a6 6 0 1 0 7.6 0",
  disc: "M10 10m-7 0a7 7 0 1 0 14 0a7 7 0 1 0 -14 0M10 10m-1.8 0a1.8 1.8 0 1 0 3.6 0a1.8 1.8 0 1 0 -3.6 0",
  keyboard: "M2 5h16v10H2zM5 8h.1M8.3 8h.1M11.6 8h.1M15 8h.1M6.5 12h7",
  larger: "M3.5 8V3.5H8M12 3.5h4.5V8M16.5 12v4.5H12M8 16.5H3.5V12",
  window: "M8.5 4.5h-5v12h12v-5M11.5 3.5h5v5M16.5 3.5l-7 7",
  display: "M2.5 3.5h15v10h-15zM7 17h6",
  account: "M10 9.5a3.2 3.2 0 1 0 0-6.4 3.2 3.2 0 0 0 0 6.4zM3.8 17c0-3.3 2.6-5.2 6.2-5.2s6.2 1.9 6.2 5.2",
  theme: "M10 3a7 7 0 1 0 0 14zM10 3a7 7 0 0 1 0 14",
  upload: "M10 13V3.5M6 7l4-4 4 4M3.5 13v3.5h13V13",
  download: "M10 3.5V13M6 9.5l4 4 4-4M3.5 13v3.5h13V13",
  backup: "M2.5 4h15v3.5h-15zM4 7.5v9h12v-9M8 10.5h4",
  trash: "M3.5 5.5h13M8 5.5V3.5h4v2M5 5.5l.8 11h8.4l.8-11",
  edit: "M4 16l.8-3.4L13.4 4l2.6 2.6-8.6 8.6z",
  migrate: "M3 7h11M11 3.5 14.5 7 11 10.5M17 13H6M9 9.8 5.5 13 9 16.4",
  tag: "M3 3.5h6.5L17 11l-6 6-7.5-7.5zM6.5 7v.1",
};
const FILLED = new Set(["running", "on", "stop"]);

/**
 * A symbol beside a word. It carries no meaning of its own, so that screen readers skip it.
 * @param {{ name: string, size?: number }} props
 */
export function Icon({ name, size = 18 }) {
  return html`
    <svg
      class=${`icon ${FILLED.has(name) ? "filled" : ""} ${name === "busy" ? "turning" : ""}`}
      width=${size}
      height=${size}
      viewBox="0 0 20 20"
      aria-hidden="true">
      <path d=${PATHS[name]} />
    </svg>
  `;
}

/**
 * A status as a symbol and a word.
 * @param {{ status: Look, note?: Drawing }} props
 */
export const Status = ({ status, note }) => html`
  <span class=${`status ${status.tone}`}>
    <${Icon} name=${status.symbol} size=${16} />
    <span class="word">${status.word}</span>
    ${note && html`<span class="note">${note}</span>`}
  </span>
`;
