// The entry: session, route and the screen.
import { firstSession } from "./first.js";
import "./drop.js";
import "./theme.js";
import "./cut-text.js";
import { html, render, useEffect, useErrorBoundary, useLayoutEffect, useState } from "./preact.js";
import { now, PoolContext } from "./pool.js";
import { useMoment } from "./past.js";
import { useRoute } from "./route.js";
import { logOut, readSession, SessionContext, useSession } from "./session.js";
import { unlessTyped } from "./typed.js";
import { runUploads } from "./upload.js";
import { AlertSource } from "../components/alert-list.js";
import { WithAllMachines } from "../components/all-machines.js";
import { Empty, Heading, ProblemBox, leaveAfter } from "../components/basics.js";
import { Question } from "../components/confirmation.js";
import { DiscardQuestion } from "../components/dialog.js";
import { Layout } from "../components/layout.js";
import { Palette } from "../components/palette.js";
import { Warnings, useWarnings } from "../components/warnings.js";
import { Work } from "../components/work.js";
import { EXTRAS, screenAt } from "../screens/all.js";
import { LicencesScreen } from "../screens/licences.js";
import { LoginScreen } from "../screens/login.js";
import { MachinesScreen } from "../screens/machines.js";

/**
 * An error in one screen must not empty the whole page.
 * @param {{ children: Drawing }} props
 */
function Guard({ children }) {
  const [error, retry] = useErrorBoundary((reason) => console.error(reason));
  if (!error) return children;
  return html`
    <${Heading} title="This screen has an error" />
    <${ProblemBox} problem=${{ title: "This screen has an error", message: String(error) }} />
    <button type="button" class="button" onClick=${retry}>
      Try again
    </button>
  `;
}

/** @param {(text: string) => void} openPalette */
function useKeys(openPalette) {
  useEffect(() => {
    const press = (/** @type {On<KeyboardEvent, HTMLInputElement>} */ event) => {
      const isTyping = /^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName) && event.target.type !== "checkbox";
      if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k") {
        event.preventDefault();
        openPalette("");
      }
      if (event.key === "/" && !isTyping && !document.querySelector("dialog[open]")) {
        event.preventDefault();
        openPalette("");
      }
    };
    document.addEventListener("keydown", press);
    return () => document.removeEventListener("keydown", press);
  }, []);
}

/** @param {{ onLogOut: () => Promise<void> }} props */
function Screens({ onLogOut }) {
  const route = useRoute();
  const [palette, setPalette] = useState(/** @type {string | null} */ (null));
  const [refusal, setRefusal] = useState(/** @type {Problem | null} */ (null));
  const { Screen, isFullWindow, ...rest } = screenAt(route.path);
  const hasStorage = useSession().features.includes("storage");
  const extras = ((Screen && EXTRAS.get(Screen)) ?? []).filter((kind) => hasStorage || kind === "tasks");
  const { view, problem } = useMoment(Number(route.query.get("at")) || 0, extras);
  useKeys(setPalette);
  const warnings = useWarnings();
  const { name } = useSession().account;
  useLayoutEffect(() => runUploads(name), [name]);
  const leave = () => unlessTyped(() => onLogOut().catch(setRefusal));
  const content = html`
    <${Guard} key=${route.key}>
      ${Screen === MachinesScreen ? html`
        <${Screen} />
      ` : Screen ? html`
        <${WithAllMachines}><${Screen} ...${rest} /><//>
      ` : html`
        <${Heading} title="Not found" />
        <${Empty} title="There is no such page">Choose a screen, or search with Ctrl K.<//>
      `}
    <//>
  `;
  return html`
    <${PoolContext.Provider} value=${view}>
      ${isFullWindow && html`<div class="corner"><${Work} /></div>`}
      ${isFullWindow ? (
        content
      ) : html`
        <${Layout} openPalette=${setPalette} onLogOut=${leave}>
          <${ProblemBox} problem=${refusal} title="You are still logged in" onDismiss=${() => setRefusal(null)} />
          <${ProblemBox} problem=${problem} />
          <${Warnings} ...${warnings} />
          ${content}
        <//>
      `}
      ${palette !== null && html`<${Palette} start=${palette} onLogOut=${leave} onClose=${() => setPalette(null)} />`}
      <${Question} screen=${`${route.path} ${view.isPast}`} />
      <${DiscardQuestion} />
    <//>
  `;
}

/**
 * Without a login there are only the licences, because everybody gets the code of the pages.
 * @param {{ session: Session, onLogIn: (session: Session) => void }} props
 */
function Door({ session, onLogIn }) {
  const { path } = useRoute();
  if (path[0] === "licences")
    return html`
      <main class="open">
        <${LicencesScreen} />
      </main>
    `;
  return html`<${LoginScreen} session=${session} onLogIn=${onLogIn} />`;
}

function App() {
  const [session, setSession] = useState(/** @type {Session | null} */ (null));
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  const wait = (/** @type {Promise<Session>} */ reading) =>
    reading.then(
      (found) => {
        setSession(found);
        setProblem(null);
      },
      (error) => {
        setProblem(error);
        setTimeout(() => wait(readSession()), 2000);
      },
    );
  useLayoutEffect(() => {
    wait(readSession(firstSession));
    // The session can end at any time, for example because an administrator locks the account.
    return now.subscribe(
      () =>
        now.connection === "signed-out" &&
        setSession((old) => (old?.account ? { ...old, account: undefined, hasEnded: true } : old)),
    );
  }, []);
  if (!session)
    return (
      problem && html`
        <main class="login">
          <${ProblemBox} problem=${problem} />
        </main>
      `
    );
  if (!session.account) return html`<${Door} session=${session} onLogIn=${setSession} />`;
  const end = () => logOut().then(() => setSession({ ...session, account: undefined, hasEnded: false }));
  return html`
    <${SessionContext.Provider} value=${session}>
      <${AlertSource}><${Screens} onLogOut=${() => leaveAfter(end)} /><//>
    <//>
  `;
}

const place = document.getElementById("app");
if (place) render(html`<${App} />`, place);
