// The console and the display of a machine, in the full window. Both connect again by themselves, for example after a migration.
import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { adoptStyles } from "../base/adopted-styles.js";
import { get, part } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { machineStatus } from "../base/words.js";
import { Button, useStyleSheet } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Field, FormDialog } from "../components/dialog.js";
import { Icon, Status } from "../components/icon.js";

const RETRY = 1500;
/** Characters of the log that a console begins with. */
const LOG_LENGTH = 20000;
/** @param {string} name @param {string} kind */
const socketAddress = (name, kind) =>
  `${location.protocol === "https:" ? "wss" : "ws"}://${location.host}/v1/vms/${part(name)}/${kind}`;

/** @param {{ name: string, kind: string, state: string, place: Ref<HTMLElement>, children: Drawing }} props */
function Frame({ name, kind, state, place, children }) {
  const view = usePool();
  const machine = view.named("machines", name);
  useEffect(() => {
    document.title = `${name} ${kind} · ovm`;
  }, [name, kind]);
  return html`
    <div class=${`window ${kind}`}>
      <header>
        <a class="icon-button" href=${`/ui/vms/${part(name)}`} aria-label=${`Back to ${name}`} title="Back">
          <${Icon} name="back" />
        </a>
        <h1>${name}</h1>
        ${machine && html`<${Status} status=${machineStatus(machine)} />`}
        <span class="note" role="status">
          ${state}
        </span>
        <div class="actions">${children}</div>
      </header>
      <main class="place" ref=${place} aria-label=${kind}></main>
    </div>
  `;
}

/**
 * Types a text that people have on their computer, such as a long password.
 * @param {{ onType: (text: string) => void, onClose: () => void }} props
 */
const TypeDialog = ({ onType, onClose }) => html`
  <${FormDialog}
    title="Type a text"
    action="Type"
    onClose=${onClose}
    onSubmit=${(form) => {
      onType(form.get("text"));
    }}>
    <${Field} label="Text" name="text" rows="4" required data-focus help="It is typed as if you pressed the keys." />
  <//>
`;

/** @param {{ name: string }} props */
export function ConsoleScreen({ name }) {
  /** @type {Ref<HTMLElement>} */
  const place = useRef();
  /**
   * @type {Ref<{ isOpen?: boolean, terminal?: import("../parts/xterm.js").Terminal, socket?: WebSocket, timer?: number,
   *   send?: (text: string) => void, resize?: () => void }>}
   */
  const connection = useRef({});
  const [state, setState] = useState("Connecting …");
  const [isTyping, setIsTyping] = useState(false);
  useStyleSheet("xterm.css");
  useLayoutEffect(() => {
    const own = connection.current;
    own.isOpen = true;
    const release = adoptStyles();
    const encoder = new TextEncoder();
    // The connection has only what is new. So the last lines of the log come first.
    const showLog = async () => {
      const log = await get(`/vms/${part(name)}/console/log`).catch(() => "");
      if (own.isOpen) own.terminal.write(log.slice(-LOG_LENGTH).replace(/\r?\n/g, "\r\n"));
    };
    const connect = () => {
      if (!own.isOpen) return;
      const socket = new WebSocket(socketAddress(name, "console"), "ovm.console");
      own.socket = socket;
      socket.binaryType = "arraybuffer";
      socket.onopen = () => setState("Connected");
      socket.onmessage = ({ data }) => own.terminal.write(typeof data === "string" ? data : new Uint8Array(data));
      socket.onclose = ({ reason }) => {
        setState(`${reason || "The connection ended."} Connecting again …`);
        own.timer = setTimeout(connect, RETRY);
      };
    };
    own.send = (text) => own.socket?.readyState === WebSocket.OPEN && own.socket.send(encoder.encode(text));
    import("../parts/xterm.js").then(({ Terminal, FitAddon, WebLinksAddon }) => {
      if (!own.isOpen) return;
      own.terminal = new Terminal({
        fontSize: 14,
        fontFamily: "ui-monospace, 'DejaVu Sans Mono', Menlo, Consolas, monospace",
        theme: { background: "#0e1116", foreground: "#dfe4ec" },
        screenReaderMode: true,
        scrollback: 5000,
      });
      const fit = new FitAddon();
      own.terminal.loadAddon(fit);
      own.terminal.loadAddon(new WebLinksAddon());
      own.terminal.open(place.current);
      own.terminal.onData(own.send);
      fit.fit();
      own.terminal.focus();
      own.resize = () => fit.fit();
      window.addEventListener("resize", own.resize);
      showLog().then(connect);
    });
    return () => {
      own.isOpen = false;
      clearTimeout(own.timer);
      own.socket?.close();
      own.terminal?.dispose();
      window.removeEventListener("resize", own.resize);
      release();
    };
  }, [name]);
  return html`
    <${Frame} name=${name} kind="console" state=${state} place=${place}>
      <${Button} kind="small" onClick=${() => setIsTyping(true)}>
        Type a text
      <//>
      <a class="button small" href=${`/v1/vms/${part(name)}/console/log`} target="_blank">
        Log
      </a>
      ${isTyping && html`<${TypeDialog} onType=${(text) => connection.current.send(text)} onClose=${() => setIsTyping(false)} />`}
    <//>
  `;
}

const KEYSYM_RETURN = 0xff0d;
const KEYSYM_SHIFT = 0xffe1;
/** The characters that need the Shift key on a US keyboard. */
const SHIFTED = /[A-Z~!@#$%^&*()_+{}|:"<>?]/;

/** @param {{ name: string }} props */
export function DisplayScreen({ name }) {
  /** @type {Ref<HTMLElement>} */
  const place = useRef();
  /** @type {Ref<{ isOpen?: boolean, screen?: import("../parts/novnc.js").default, timer?: number }>} */
  const connection = useRef({});
  const [state, setState] = useState("Connecting …");
  const [dialog, setDialog] = useState(/** @type {string} */ (null));
  useEffect(() => {
    const own = connection.current;
    own.isOpen = true;
    const connect = async () => {
      const { default: RFB } = await import("../parts/novnc.js");
      if (!own.isOpen) return;
      const screen = new RFB(place.current, socketAddress(name, "display"), { shared: true });
      own.screen = screen;
      Object.assign(screen, { scaleViewport: true, focusOnClick: true, background: "transparent" });
      screen.addEventListener("connect", () => {
        setState("Connected");
        screen.focus();
      });
      screen.addEventListener("credentialsrequired", () => setDialog("password"));
      screen.addEventListener("disconnect", () => {
        if (own.isOpen) {
          setState("The connection ended. Connecting again …");
          own.timer = setTimeout(connect, RETRY);
        }
      });
    };
    connect();
    return () => {
      own.isOpen = false;
      clearTimeout(own.timer);
      own.screen?.disconnect();
    };
  }, [name]);
  const typeText = (/** @type {string} */ text) => {
    const { screen } = connection.current;
    for (const letter of text) {
      // QEMU presses only the key that has the letter, as on a US keyboard.
      const isShifted = SHIFTED.test(letter);
      if (isShifted) screen.sendKey(KEYSYM_SHIFT, "ShiftLeft", true);
      screen.sendKey(letter === "\n" ? KEYSYM_RETURN : keysym(letter));
      if (isShifted) screen.sendKey(KEYSYM_SHIFT, "ShiftLeft", false);
    }
  };
  return html`
    <${Frame} name=${name} kind="display" state=${state} place=${place}>
      <${Button} kind="small" onClick=${() => attempt("ctrl-alt-del", [name], () => connection.current.screen?.sendCtrlAltDel())}>
        Ctrl Alt Del
      <//>
      <${Button} kind="small" onClick=${() => setDialog("text")}>
        Type a text
      <//>
      <${Button} kind="small" onClick=${() => place.current.requestFullscreen()}>
        Full screen
      <//>
      ${dialog === "text" && html`<${TypeDialog} onType=${typeText} onClose=${() => setDialog(null)} />`}
      ${dialog === "password" && html`
        <${FormDialog}
          title="Password of the display"
          action="Connect"
          onClose=${() => setDialog(null)}
          onSubmit=${(form) => {
            connection.current.screen.sendCredentials({ password: form.get("password") });
          }}>
          <${Field} label="Password" name="password" type="password" data-focus help="The vm.cfg sets it as vncpasswd." />
        <//>
      `}
    <//>
  `;
}

/**
 * The key of a character in X11. Characters of Latin-1 have their own number, all others a range of their own.
 * @param {string} letter
 */
const keysym = (letter) => (letter.codePointAt(0) < 0x100 ? letter.codePointAt(0) : 0x01000000 + letter.codePointAt(0));
