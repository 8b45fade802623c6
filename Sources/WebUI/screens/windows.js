// The console and the display of a machine, in the full window. Both connect again by themselves, for example after a migration.
import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { allows, mainAction, requestOf, useRequests } from "../base/actions.js";
import { adoptStyles } from "../base/adopted-styles.js";
import { get, part } from "../base/api.js";
import { ACTIONS, menuItem } from "../base/dangers.js";
import { displayKeyboard, terminalKeyboard } from "../base/keys.js";
import { now, useMoves, usePool } from "../base/pool.js";
import { go, readRoute } from "../base/route.js";
import { hasConsole, keepPicture, sightOfCanvas, sightOfText, socketAddress } from "../base/screen-pictures.js";
import { mayAct, useSession } from "../base/session.js";
import { Button, useStyleSheet } from "../components/basics.js";
import { Field, FormDialog, Menu } from "../components/dialog.js";
import { Icon } from "../components/icon.js";
import { MachineStatus, RequestProblem, attemptOn } from "../components/machine-parts.js";
import { CDDialog, KeysDialog, PhoneKeyboard, TypeDialog, pressKeys } from "../components/window-tools.js";

const RETRY = 1500;
const CONNECTED = "Connected";
/** Characters of the log that a console begins with. */
const LOG_LENGTH = 20000;
/** @type {MachineAction[]} */
const POWER = ["start", "resume", "unpause", "stop", "reboot", "pause", "suspend"];

/**
 * The reason why there is no console to connect to. Undefined as long as the page does not know the machine.
 * @param {string} name
 */
function useObstacle(name) {
  const view = usePool();
  const machine = view.named("machines", name);
  if (!mayAct(useSession(), "user")) return "This account may not open consoles.";
  if (view.isPast) return "An earlier moment has no consoles.";
  if (!machine) return view.isComplete ? `There is no machine ${name}.` : undefined;
  return machine.server ? undefined : "The machine does not run.";
}

/** The keyboard of a phone covers the lower part of the window. Returns the height of the rest. */
function useVisibleHeight() {
  const [height, setHeight] = useState(/** @type {number | undefined} */ (undefined));
  useEffect(() => {
    const viewport = window.visualViewport;
    if (!viewport) return undefined;
    const measure = () => setHeight(Math.round(viewport.height * viewport.scale));
    viewport.addEventListener("resize", measure);
    return () => viewport.removeEventListener("resize", measure);
  }, []);
  return height;
}

/** @param {{ machine: API.Machine, view: PoolView }} props */
function Power({ machine, view }) {
  const isBlocked = Boolean(view.blockedReason) || Boolean(requestOf(machine)?.isWaiting);
  const run = (/** @type {MachineAction} */ action) => attemptOn(machine, action, { isOwnPage: true });
  const main = mainAction(machine);
  const items = POWER.filter((action) => allows(machine, action)).map((action) => menuItem(action, () => run(action)));
  return html`
    ${main && main !== "stop" && html`
      <${Button} kind="primary" icon=${ACTIONS[main].icon} disabled=${isBlocked} onClick=${() => run(main)}>${ACTIONS[main].word}<//>
    `}
    ${isBlocked || !items.length
      ? html`<${Button} icon="power" disabled title=${view.blockedReason ?? undefined}>Power<//>`
      : html`<${Menu} label="Power" icon="power" items=${items}>Power<//>`}
  `;
}

/**
 * @param {object} props
 * @param {string} props.name
 * @param {string} props.kind
 * @param {string} props.state
 * @param {Ref<HTMLElement>} props.place
 * @param {import("../base/keys.js").Keyboard} props.keyboard
 * @param {() => void} props.focus gives the keys back to the guest
 * @param {Drawing} props.children
 */
function Frame({ name, kind, state, place, keyboard, focus, children }) {
  const view = usePool();
  useRequests();
  const machine = mayAct(useSession(), "user") && !view.isPast ? view.named("machines", name) : undefined;
  const obstacle = useObstacle(name);
  const height = useVisibleHeight();
  const [dialog, setDialog] = useState(/** @type {string | null} */ (null));
  const [hasKeyboard, setHasKeyboard] = useState(false);
  const [isRefused, setIsRefused] = useState(false);
  useEffect(() => {
    document.title = `${name} ${kind} · ovm`;
  }, [name, kind]);
  useEffect(() => void (dialog || hasKeyboard || document.querySelector("dialog[open]") || focus()), [dialog]);
  const close = () => setDialog(null);
  const page = `/ui/vms/${part(name)}`;
  const isOwn = readRoute().query.get("window") === "own";
  const isDead = Boolean(obstacle) || state !== CONNECTED;
  const openOwn = () => {
    const own = window.open(`${page}/${kind}?window=own`, `ovm ${name} ${kind}`, "popup,width=1060,height=860");
    setIsRefused(!own);
    // This tab gives up its connection.
    if (own) go(page);
  };
  const other = kind === "console" ? "display" : "console";
  /** @type {MenuItems} */
  const more = [
    window.innerWidth <= 760 && !isDead && ["Type a text", "edit", () => setDialog("text")],
    [`Show the ${other}`, other, () => go(`${page}/${other}${location.search}`, { isReplacing: true })],
    kind === "console" && ["Show the log", "history", () => window.open(`/v1/vms/${part(name)}/console/log`)],
    document.fullscreenEnabled && ["Full screen", "larger", () => place.current?.requestFullscreen().then(focus)],
    !isOwn && ["Open in its own window", "window", openOwn],
  ];
  const press = (/** @type {string} */ keys) => {
    close();
    pressKeys(name, keyboard, keys);
  };
  return html`
    <div class=${`window ${kind}`} style=${{ height: height && `${height}px` }}>
      <header>
        ${!isOwn && html`<a class="icon-button" href=${page} aria-label=${`Back to ${name}`} title="Back"><${Icon} name="back" /></a>`}
        <h1>${name}</h1>
        ${machine && html`<span><${MachineStatus} machine=${machine} /></span>`}
        <span class="note" role="status">${isRefused ? "The browser has blocked the new window." : (obstacle ?? state)}</span>
        ${machine && html`
          <div class="actions">
            <${Power} machine=${machine} view=${view} />
            <${Button} icon="disc" disabled=${Boolean(view.blockedReason)} onClick=${() => setDialog("cd")}>CD<//>
            ${kind === "display" && html`
              <${Button} kind="not-on-phones" disabled=${isDead} onClick=${() => press("Ctrl Alt Del")}>Ctrl Alt Del<//>
            `}
            <${Button} disabled=${isDead} onClick=${() => setDialog("keys")}>Keys<//>
            <${Button} kind="not-on-phones" disabled=${isDead} onClick=${() => setDialog("text")}>Type a text<//>
            <${Button} kind="for-touch" icon="keyboard" aria-pressed=${hasKeyboard} onClick=${() => setHasKeyboard(!hasKeyboard)}>
              <span class="hidden">Keyboard</span>
            <//>
            <${Menu} label="More actions" items=${more} />
          </div>
        `}
      </header>
      ${machine && html`<${RequestProblem} machine=${machine} />`}
      <main class=${`place ${isDead ? "dead" : ""}`} ref=${place} aria-label=${kind}></main>
      ${hasKeyboard && !isDead && html`<${PhoneKeyboard} keyboard=${keyboard} />`}
    </div>
    ${dialog === "cd" && machine && html`<${CDDialog} machine=${machine} view=${view} onClose=${close} />`}
    ${dialog === "keys" && html`<${KeysDialog} kind=${kind} onPress=${press} onClose=${close} />`}
    ${dialog === "text" && html`
      <${TypeDialog}
        onType=${(text) => {
          if (isDead) throw new Error("The connection has ended, so nothing was typed.");
          keyboard.type(text);
        }}
        onClose=${close}
      />
    `}
    ${children}
  `;
}

/**
 * The page of the machine gets the last picture, so that it needs no look of its own.
 * @param {OpenSession} session @param {string} name @param {import("../base/screen-pictures.js").Sight} [sight]
 */
function leavePicture(session, name, sight) {
  // After a log-out the pool is empty.
  const machine = now.named("machines", name);
  if (machine && sight && hasConsole(machine)) keepPicture(session, machine, sight);
}

/** @param {import("../parts/xterm.js").Terminal} terminal */
const textOf = ({ rows, buffer: { active } }) =>
  Array.from({ length: rows }, (_, at) => active.getLine(active.baseY + at)?.translateToString(true)).join("\n");

/** @param {{ name: string }} props */
export function ConsoleScreen({ name }) {
  /** @type {Ref<HTMLElement>} */
  const place = useRef();
  /** @type {Ref<WebSocket>} */
  const socket = useRef();
  const session = useSession();
  const [terminal, setTerminal] = useState(/** @type {import("../parts/xterm.js").Terminal | null} */ (null));
  const [state, setState] = useState("Connecting …");
  const isPossible = !useObstacle(name);
  const moveCount = useMoves();
  const send = (/** @type {string} */ text) =>
    socket.current?.readyState === WebSocket.OPEN && socket.current.send(new TextEncoder().encode(text));
  useStyleSheet("xterm.css");
  useLayoutEffect(() => {
    const release = adoptStyles();
    /** @type {{ isOpen: boolean, terminal?: typeof terminal, observer?: ResizeObserver }} */
    const own = { isOpen: true };
    import("../parts/xterm.js").then(async ({ Terminal, FitAddon, WebLinksAddon }) => {
      if (!own.isOpen || !place.current) return;
      own.terminal = new Terminal({
        fontSize: window.innerWidth > 760 ? 14 : 12,
        fontFamily: "ui-monospace, 'DejaVu Sans Mono', Menlo, Consolas, monospace",
        theme: { background: "#0e1116", foreground: "#dfe4ec" },
        screenReaderMode: true,
        scrollback: 5000,
      });
      const fit = new FitAddon();
      own.terminal.loadAddon(fit);
      own.terminal.loadAddon(new WebLinksAddon());
      own.terminal.open(place.current);
      own.terminal.onData(send);
      fit.fit();
      own.terminal.focus();
      own.observer = new ResizeObserver(() => fit.fit());
      own.observer.observe(place.current);
      // The connection has only what is new. So the last lines of the log come first.
      const log = mayAct(session, "user") ? await get(`/vms/${part(name)}/console/log`).catch(() => "") : "";
      if (!own.isOpen) return;
      own.terminal.write(log.slice(-LOG_LENGTH).replace(/\r?\n/g, "\r\n"));
      setTerminal(own.terminal);
    });
    return () => {
      own.isOpen = false;
      if (own.terminal && socket.current?.readyState === WebSocket.OPEN) leavePicture(session, name, sightOfText(textOf(own.terminal)));
      own.observer?.disconnect();
      own.terminal?.dispose();
      release();
    };
  }, [name]);
  useLayoutEffect(() => {
    if (!terminal || !isPossible) return undefined;
    let timer = 0;
    const connect = () => {
      socket.current = Object.assign(new WebSocket(socketAddress(name, "console"), "ovm.console"), { binaryType: "arraybuffer" });
      socket.current.onopen = () => {
        setState(CONNECTED);
        if (!document.querySelector("dialog[open], .phone-keys")) terminal.focus();
      };
      socket.current.onmessage = ({ data }) => terminal.write(typeof data === "string" ? data : new Uint8Array(data));
      socket.current.onclose = ({ reason }) => {
        setState(`${reason || "The connection ended."} Connecting again …`);
        timer = setTimeout(connect, RETRY);
      };
    };
    setState("Connecting …");
    connect();
    return () => {
      clearTimeout(timer);
      if (socket.current) Object.assign(socket.current, { onclose: null, onmessage: null }).close();
    };
  }, [terminal, isPossible, moveCount]);
  const keyboard = terminalKeyboard(send, () => Boolean(terminal?.modes.applicationCursorKeysMode));
  return html`<${Frame} name=${name} kind="console" state=${state} place=${place} keyboard=${keyboard} focus=${() => terminal?.focus()} />`;
}

/** @param {{ name: string }} props */
export function DisplayScreen({ name }) {
  /** @type {Ref<HTMLElement>} */
  const place = useRef();
  /** @type {Ref<import("../parts/novnc.js").default>} */
  const screen = useRef();
  const session = useSession();
  const [state, setState] = useState("Connecting …");
  const [isAsking, setIsAsking] = useState(false);
  const isPossible = !useObstacle(name);
  const moveCount = useMoves();
  useEffect(() => {
    if (!isPossible) return undefined;
    let [isOpen, timer] = [true, 0];
    const element = place.current;
    if (!element) return undefined;
    const connect = async () => {
      const { default: RFB } = await import("../parts/novnc.js");
      if (!isOpen) return;
      const own = new RFB(element, socketAddress(name, "display"), { shared: true });
      const isRunning = now.named("machines", name)?.status === "Running";
      let failure = isRunning ? "The display cannot be opened. The machine may have only a console." : "The display is not ready.";
      screen.current = Object.assign(own, { scaleViewport: true, focusOnClick: true, background: "transparent" });
      own.addEventListener("connect", () => {
        failure = "The connection ended.";
        setState(CONNECTED);
        if (!document.querySelector("dialog[open], .phone-keys")) own.focus();
      });
      own.addEventListener("credentialsrequired", () => setIsAsking(true));
      own.addEventListener("securityfailure", () => (failure = "The display has refused the password."));
      own.addEventListener("disconnect", () => {
        if (!isOpen) return;
        screen.current = undefined;
        setState(`${failure} Connecting again …`);
        timer = setTimeout(connect, RETRY);
      });
    };
    // This version of noVNC notices only a change of the whole window.
    const observer = new ResizeObserver(() => screen.current && Object.assign(screen.current, { scaleViewport: true }));
    observer.observe(element);
    setState("Connecting …");
    connect();
    return () => {
      isOpen = false;
      clearTimeout(timer);
      observer.disconnect();
      leavePicture(session, name, sightOfCanvas(element.querySelector("canvas")));
      screen.current?.disconnect();
      screen.current = undefined;
    };
  }, [name, isPossible, moveCount]);
  const keyboard = displayKeyboard((keysym, code, isDown) => screen.current?.sendKey(keysym, code, isDown));
  return html`
    <${Frame} name=${name} kind="display" state=${state} place=${place} keyboard=${keyboard} focus=${() => screen.current?.focus()}>
      ${isAsking && html`
        <${FormDialog}
          title="Display password"
          action="Connect"
          onClose=${() => setIsAsking(false)}
          onSubmit=${(form) => screen.current?.sendCredentials({ password: form.get("password") })}>
          <${Field} label="Password" name="password" type="password" data-focus help="The vm.cfg sets it as vncpasswd." />
        <//>
      `}
    <//>
  `;
}
