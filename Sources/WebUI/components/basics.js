// Small parts that many screens use.
import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { usePool } from "../base/pool.js";
import { readRoute, setQuery } from "../base/route.js";
import { fullMoment, moment } from "../base/words.js";
import { Icon } from "./icon.js";
import { RemedyButton } from "./remedy.js";

/**
 * The heading of a screen. It gets the focus when the screen opens, so that screen readers announce it.
 * @param {{ title: string, note?: Drawing, children: Drawing }} props
 */
export function Heading({ title, note, children }) {
  /** @type {Ref<HTMLElement>} */
  const heading = useRef();
  useEffect(() => {
    document.title = `${title} · ovm`;
    if (document.activeElement !== document.body) return;
    /** @type {HTMLElement} */ (document.querySelector("main [data-focus]") ?? heading.current).focus({ preventScroll: true });
  }, [title]);
  return html`
    <header class="heading">
      <div class="words">
        <h1 tabindex="-1" ref=${heading}>
          ${title}
        </h1>
        ${note && html`<p class="note">${note}</p>`}
      </div>
      <div class="actions">${children}</div>
    </header>
  `;
}

/** @param {{ icon?: string, children: Drawing, kind?: string }} props */
export function Button({ icon, children, kind = "", ...rest }) {
  return html`
    <button type="button" class=${`button ${kind}`} ...${rest}>
      ${icon && html`<${Icon} name=${icon} size=${16} />`}
      ${children}
    </button>
  `;
}

/**
 * A button with a symbol only. `label` is for screen readers and for the pointer.
 * @param {{ icon: string, label: string, kind?: string }} props
 */
export const IconButton = ({ icon, label, kind = "", ...rest }) => html`
  <button type="button" class=${`icon-button ${kind}`} aria-label=${label} title=${label} ...${rest}>
    <${Icon} name=${icon} />
  </button>
`;

/** @param {{ at?: string }} props */
export const Time = ({ at }) =>
  at ? html`
    <time datetime=${at} title=${fullMoment(at)}>
      ${moment(at)}
    </time>
  ` : (
    "–"
  );

/** The titles of these problems say only that something is wrong. The sentence with the cause is a better heading, if it is short. */
const GENERAL = new Set(["bad-request", "unauthenticated", "bad-configuration", "conflict", "forbidden"]);

/**
 * Cause and remedy of a failure. It stays until somebody dismisses it. `isAnswer`: it answers a form, and must come into view.
 * @param {{ problem?: Partial<Problem>, title?: string, onDismiss?: () => void, isAnswer?: boolean }} props
 */
export function ProblemBox({ problem, title, onDismiss, isAnswer }) {
  /** @type {Ref<HTMLElement>} */
  const box = useRef();
  // The key Enter sends a long form while its end is outside the window.
  useLayoutEffect(() => {
    if (isAnswer) box.current?.scrollIntoView({ block: "center" });
  }, [problem]);
  if (!problem) return null;
  const cause = problem.message ?? "";
  const isHeading = !title && GENERAL.has(problem.type ?? "") && cause.length < 120;
  const servers = problem.document?.servers?.filter((server) => server.refusal) ?? [];
  return html`
    <div class="problem" role="alert" ref=${box}>
      <${Icon} name="error" />
      <div>
        <strong>${isHeading ? cause : (title ?? problem.title ?? "That did not work")}</strong>
        ${!isHeading && html`<p>${cause}</p>`}
        ${problem.remedy?.text && html`<p class="remedy">${problem.remedy.text}</p>`}
        <${RemedyButton} remedy=${problem.remedy} />
        ${servers.length > 0 && html`
          <ul>
            ${servers.map((server) => html`
              <li key=${server.server}>
                <b>${server.server}</b> ${server.refusal?.message}
              </li>
            `)}
          </ul>
        `}
      </div>
      ${onDismiss && html`<${IconButton} icon="close" label="Dismiss" onClick=${onDismiss} />`}
    </div>
  `;
}

/**
 * What a screen shows instead of an empty list. Before the pool has answered, nobody knows whether the list is empty.
 * @param {{ icon?: string, title: string, children: Drawing }} props
 */
export function Empty({ icon = "pool", title, children }) {
  const view = usePool();
  if (!view.isComplete) return html`<div class="skeleton"></div>`;
  return html`
    <div class="empty">
      <${Icon} name=${icon} size=${32} />
      <h2>${title}</h2>
      <p>${children}</p>
    </div>
  `;
}

/** @param {{ permille?: number, label: string }} props */
export const Progress = ({ permille, label }) => html`
  <div
    class="progress"
    role="progressbar"
    aria-label=${label}
    aria-valuemin="0"
    aria-valuemax="100"
    aria-valuenow=${permille === undefined ? undefined : Math.floor(permille / 10)}>
    <div
      class=${permille === undefined ? "endless" : ""}
      style=${{ width: permille === undefined ? "30%" : `${permille / 10}%` }}></div>
  </div>
`;

/**
 * Tabs that the URL remembers. `tabs`: { id: [title, component] }.
 * @param {{ tabs: Record<string, [string, Function]>, label: string }} props
 */
export function Tabs({ tabs, label, ...rest }) {
  const shown = readRoute().query.get("tab");
  const ids = Object.keys(tabs);
  const chosen = shown && ids.includes(shown) ? shown : ids[0];
  const move = (/** @type {KeyboardEvent} */ event) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (!step) return;
    const next = ids[(ids.indexOf(chosen) + step + ids.length) % ids.length];
    setQuery({ tab: next === ids[0] ? "" : next, find: "" });
    document.getElementById(`tab-${next}`)?.focus();
  };
  // On a phone, the chosen tab can be outside the window.
  useLayoutEffect(() => {
    const tab = document.getElementById(`tab-${chosen}`);
    const list = tab?.parentElement;
    if (!tab || !list) return;
    list.scrollLeft += tab.getBoundingClientRect().left - list.getBoundingClientRect().left - (list.clientWidth - tab.clientWidth) / 2;
  }, [chosen]);
  const Content = tabs[chosen][1];
  return html`
    <div class="tabs" role="tablist" aria-label=${label} onKeyDown=${move}>
      ${ids.map((id) => html`
        <button
          key=${id}
          type="button"
          role="tab"
          id=${`tab-${id}`}
          aria-selected=${id === chosen}
          aria-controls="tab-panel"
          tabindex=${id === chosen ? 0 : -1}
          onClick=${() => setQuery({ tab: id === ids[0] ? "" : id, find: "" })}>
          ${tabs[id][0]}
        </button>
      `)}
    </div>
    <div role="tabpanel" id="tab-panel" class="tab-panel" aria-labelledby=${`tab-${chosen}`}>
      <${Content} key=${chosen} ...${rest} />
    </div>
  `;
}

/**
 * Names and values, one pair a line. Pairs without a value are left out.
 * @param {{ facts: Array<[string, Drawing]> }} props
 */
export const Facts = ({ facts }) => html`
  <dl class="facts">
    ${facts
      .filter(([, value]) => value !== undefined && value !== null && value !== "")
      .map(([name, value]) => html`
        <div key=${name}>
          <dt>${name}</dt>
          <dd>${value}</dd>
        </div>
      `)}
  </dl>
`;

/** A fast stream must not cause a flood of requests. So a reading is repeated after this time at the earliest. */
const SHORTEST_PAUSE = 1000;

/** @type {Promise<unknown>} */
let deletion = Promise.resolve();

/**
 * Runs `work`, which deletes or renames the object of this screen and then opens another screen. Until then no reading begins: the pool may
 * already have changed the object, and the browser would report an error.
 * @param {() => Promise<unknown>} work
 */
export function leaveAfter(work) {
  const done = work();
  // The next screen is drawn before a timer runs.
  deletion = done.catch(() => {}).then(() => new Promise((drawn) => setTimeout(drawn)));
  return done;
}

/**
 * Reads something of the API that the stream does not have. Another `question` is sent at once.
 * Another `version` only means that the answer may have changed. The old value stays until the new one is there.
 * @template Value
 * @param {(signal: AbortSignal) => Promise<Value>} read
 * @param {unknown} question
 * @param {unknown} version
 */
export function useReading(read, question, version = 0) {
  /** @type {State<{ value?: Value, problem?: Problem }>} */
  const [state, setState] = useState({});
  /** @type {{ lastRead: number, read: typeof read, wanted?: unknown, controller?: AbortController, timer?: number }} */
  const own = useRef({ lastRead: 0, read }).current;
  own.read = read;
  own.wanted = version;
  const run = async () => {
    const controller = new AbortController();
    const at = own.wanted;
    Object.assign(own, { controller, timer: undefined, lastRead: performance.now() });
    await deletion;
    if (controller.signal.aborted) return;
    const result = await own.read(controller.signal).then(
      (value) => ({ value }),
      (problem) => ({ problem }),
    );
    if (controller.signal.aborted) return;
    own.controller = undefined;
    setState((old) => ({ ...old, problem: undefined, ...result }));
    if (at !== own.wanted) again();
  };
  const again = () => {
    if (own.controller || own.timer) return;
    own.timer = setTimeout(run, Math.max(0, SHORTEST_PAUSE - (performance.now() - own.lastRead)));
  };
  const stop = () => {
    clearTimeout(own.timer);
    own.controller?.abort();
    Object.assign(own, { controller: undefined, timer: undefined });
  };
  // The request leaves before the browser draws, so both take their time at once.
  useLayoutEffect(() => {
    run();
    return stop;
  }, [question]);
  useLayoutEffect(again, [version]);
  return state;
}

/**
 * Loads the style sheet of a library while the component is there.
 * @param {string} file
 */
export function useStyleSheet(file) {
  useLayoutEffect(() => {
    // With the digest in its address, the browser has the file in its cache.
    const href = new URL(`../parts/${file}`, import.meta.url);
    const link = Object.assign(document.createElement("link"), { rel: "stylesheet", href });
    document.head.append(link);
    return () => link.remove();
  }, []);
}

/** @param {{ title?: Drawing, children: Drawing, actions?: Drawing, kind?: string }} props */
export const Card = ({ title, children, actions, kind = "" }) => html`
  <section class=${`card ${kind}`}>
    ${title && html`
      <div class="card-head">
        <h2>${title}</h2>
        ${actions}
      </div>
    `}
    ${children}
  </section>
`;
