// What surrounds every screen: navigation, the state of the connection, search and account.
import { html, useState } from "../base/preact.js";
import { usePool } from "../base/pool.js";
import { go, readRoute } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { duration } from "../base/words.js";
import { AlertCount } from "./alert-list.js";
import { Icon, Wordmark } from "./icon.js";
import { ManualLink } from "./manual.js";
import { Menu } from "./dialog.js";
import { TimeBar } from "./time-bar.js";
import { Work } from "./work.js";

export const SCREENS = [
  ["", "Pool", "pool"],
  ["vms", "Machines", "machines"],
  ["servers", "Servers", "servers"],
  ["storage", "Storage", "storage"],
  ["networks", "Networks", "network"],
  ["backups", "Backups", "backup"],
  ["alerts", "Alerts", "bell"],
  ["tasks", "Tasks", "tasks"],
  ["history", "History", "history"],
  ["people", "Users", "people"],
  ["settings", "Settings", "settings"],
];
/** The bottom bar of a phone has these screens. "More" shows all. */
const IN_BOTTOM_BAR = ["", "vms", "alerts", "tasks"];
/** @param {OpenSession} session */
export const screensFor = (session) =>
  SCREENS.filter(([path]) => !["storage", "backups"].includes(path) || session.features.includes("storage"));

/** @param {{ view: PoolView }} props */
function Connection({ view }) {
  if (view.isPast)
    return html`
      <span class="connection past">
        <${Icon} name="history" size=${16} />
        Earlier moment
      </span>
    `;
  if (view.connection === "lost")
    return html`
      <span class="connection lost" role="status">
        <${Icon} name="unknown" size=${16} />
        Connection lost. Retrying …
      </span>
    `;
  if (view.connection !== "connected")
    return html`
      <span class="connection" role="status">
        <${Icon} name="busy" size=${16} />
        Connecting …
      </span>
    `;
  if (!view.master)
    return html`
      <span class="connection lost" role="status">
        <${Icon} name="error" size=${16} />
        No master
      </span>
    `;
  return html`
    <span class="connection live" title=${`Server ${view.master} is the Server Pool Master`}>
      <i></i>
      <span>Live · master ${view.master}</span>
    </span>
  `;
}

/**
 * The moments in which the pages show an old state. Nothing disappears, and actions are off.
 * @param {{ view: PoolView }} props
 */
function Difficulty({ view }) {
  if (view.isPast || view.connection === "loading") return null;
  if (view.connection === "lost") {
    const others = view
      .list("servers")
      .filter((server) => !server.apiAddress.endsWith(location.host) && server.status === "active");
    return html`
      <div class="difficulty" role="alert">
        <${Icon} name="unknown" />
        <p>
          <strong>This server does not answer.</strong> ${view.isComplete && "You see the last known state. "}This page cannot
          tell whether virtual machines still run.${" "}
          ${others.length > 0 && html`
            Other servers:${" "}
            ${others.slice(0, 4).map((server, index) => html`
              ${index > 0 && ", "}
              <a
                key=${server.id}
                target="_blank"
                rel="noreferrer"
                href=${`https://${server.apiAddress}${location.pathname}`}>
                ${server.name}
              </a>
            `)}
          `}
        </p>
      </div>
    `;
  }
  if (view.connection === "connected" && !view.master) {
    return html`
      <div class="difficulty" role="alert">
        <${Icon} name="error" />
        <p>
          <strong>The pool has no master.</strong> Nothing can be changed. The status of virtual machines may have changed.
          ${view.age !== null && view.age !== undefined ? ` This state is ${duration(view.age)} old.` : ""} A majority of the
          voting servers must be on.
        </p>
      </div>
    `;
  }
  return null;
}

/** @param {{ children: Drawing, openPalette: (text: string) => void, onLogOut: () => void }} props */
export function Layout({ children, openPalette, onLogOut }) {
  const view = usePool();
  const session = useSession();
  const [first = ""] = readRoute().path;
  const chosen = first === "new-machine" ? "vms" : first;
  const [isUnfolded, setIsUnfolded] = useState(false);
  return html`
    <a class="skip" href="#content">
      Skip to the content
    </a>
    <header class="top">
      <a class="brand" href="/ui/"><${Wordmark} /></a>
      <b class="pool-name">${view.pool?.name}</b>
      <${Connection} view=${view} />
      <button type="button" class="search" onClick=${() => openPalette("")} aria-label="Search, or run a command">
        <${Icon} name="search" size=${16} />
        <span>Search or run a command</span>
        <kbd>Ctrl K</kbd>
      </button>
      <${Work} />
      <${ManualLink} />
      <${Menu}
        label=${`Account ${session.account.name}`}
        icon="account"
        items=${[
          [`${session.account.name} (${session.account.role})`, "account", () => go("/ui/people")],
          ["Log out", "close", onLogOut],
        ]}
      />
    </header>
    <nav class=${`side ${isUnfolded ? "unfolded" : ""}`} aria-label="Screens">
      <ul onClick=${() => setIsUnfolded(false)}>
        ${screensFor(session)
          .filter(([path]) => path !== "people" || mayAct(session, "viewer"))
          .map(([path, word, icon]) => html`
            <li key=${path} data-screen=${path} class=${IN_BOTTOM_BAR.includes(path) ? "" : "folded"}>
              <a href=${`/ui/${path}`} aria-current=${path === chosen ? "page" : undefined}>
                <${Icon} name=${icon} />
                <span>${path || session.account.seesWholePool ? word : "Home"}</span>
                ${path === "alerts" && html`<${AlertCount} />`}
              </a>
            </li>
          `)}
      </ul>
      <button type="button" aria-expanded=${isUnfolded} onClick=${() => setIsUnfolded(!isUnfolded)}>
        <${Icon} name=${isUnfolded ? "down" : "more"} />
        <span>More</span>
      </button>
    </nav>
    <main id="content" tabindex="-1" class=${view.connection === "lost" ? "stale" : ""}>
      <${TimeBar} />
      <${Difficulty} view=${view} />
      ${children}
    </main>
  `;
}
