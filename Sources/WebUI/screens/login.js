import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { logIn } from "../base/session.js";
import { Button, ProblemBox } from "../components/basics.js";
import { Field, focusIn } from "../components/dialog.js";
import { Wordmark } from "../components/icon.js";
import { CodeField, makeSecret, NewSecret, readCode, RecoveryCodes } from "../components/second-factor.js";

const Product = () => html`
  <div class="product">
    <${Wordmark} />
    <p>Virtual machines on a pool of Xen servers.</p>
    <small>${location.host}</small>
  </div>
`;

/**
 * The second step of a login whose password was right. `secret`: the account must first set up its second factor.
 * @param {{ name: string, password: string, secret?: string, onLogIn: (session: Session) => void, onBack: () => void }} props
 */
function SecondStep({ name, password, secret, onLogIn, onBack }) {
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  const [begun, setBegun] = useState(/** @type {Session | null} */ (null));
  /** @type {Ref<HTMLElement>} */
  const form = useRef();
  useLayoutEffect(() => focusIn(form.current, "[data-focus]"), [begun]);
  const submit = async (/** @type {On<Event, HTMLFormElement>} */ event) => {
    event.preventDefault();
    setState({ isBusy: true });
    try {
      const session = await logIn({ name, password, secret, code: readCode(new FormData(event.target).get("code")) });
      if (session.recoveryCodes) setBegun(session);
      else onLogIn(session);
    } catch (problem) {
      setState({ problem });
      /** @type {HTMLInputElement | null | undefined} */ (form.current?.querySelector("[data-focus]"))?.select();
    }
  };
  return html`
    <main class="login">
      <${Product} />
      <form onSubmit=${submit} ref=${form}>
        ${begun ? html`
          <h1 tabindex="-1" data-focus>Your recovery codes</h1>
          <${RecoveryCodes} account=${name} codes=${begun.recoveryCodes} />
          <${Button} kind="primary wide" onClick=${() => onLogIn({ ...begun, recoveryCodes: undefined })}>I have stored them<//>
        ` : html`
          <h1>${secret ? "Set up a second factor" : "Enter your code"}</h1>
          ${secret && html`
            <p class="note">This pool requires one for each login with a password.</p>
            <${NewSecret} account=${name} secret=${secret} />
          `}
          <${CodeField} isNew=${Boolean(secret)} data-focus />
          <${ProblemBox} problem=${state.problem} />
          <button type="submit" class="button primary wide" disabled=${state.isBusy}>${state.isBusy ? "Logging in …" : "Log in"}</button>
          <button type="button" class="quiet-link" onClick=${onBack}>Back</button>
        `}
      </form>
    </main>
  `;
}

/** @param {{ session: Session, onLogIn: (session: Session) => void }} props */
export function LoginScreen({ session, onLogIn }) {
  const [way, setWay] = useState("password");
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  /** @type {Ref<HTMLElement>} */
  const form = useRef();
  const [step, setStep] = useState(/** @type {{ name: string, password: string, secret?: string } | null} */ (null));
  useEffect(() => void (step || focusIn(form.current, "[data-focus]")), [way, step]);
  const submit = async (/** @type {On<Event, HTMLFormElement>} */ event) => {
    event.preventDefault();
    const fields = /** @type {Record<string, string>} */ (Object.fromEntries(new FormData(event.target)));
    setState({ isBusy: true });
    try {
      onLogIn(
        await logIn(way === "password" ? { name: fields.name, password: fields.password } : { token: fields.token.trim() }),
      );
    } catch (problem) {
      const code = problem.document?.code;
      const secret = code === "second-factor-setup-needed" ? makeSecret() : undefined;
      const needsCode = secret || code === "second-factor-needed";
      if (needsCode) setStep({ name: fields.name, password: fields.password, secret });
      setState(needsCode ? {} : { problem });
    }
  };
  if (step) return html`<${SecondStep} ...${step} onLogIn=${onLogIn} onBack=${() => setStep(null)} />`;
  const other = way === "password" ? "token" : "password";
  return html`
    <main class="login">
      <${Product} />
      <form onSubmit=${submit} ref=${form}>
        <h1>Log in to the pool</h1>
        ${session.hasEnded && !state.problem && html`
          <p class="note" role="status">
            Your session has ended. Log in again; this page stays where it is.
          </p>
        `}
        ${way === "password" ? html`
          <${Field} key="name" label="Name" name="name" autocomplete="username" data-focus required autocapitalize="none" />
          <${Field} key="password" label="Password" name="password" type="password" autocomplete="current-password" required />
        ` : html`
          <${Field}
            key="token"
            label="Token"
            name="token"
            type="password"
            data-focus
            required
            help="An account's token, as in a pool file."
          />
        `}
        <${ProblemBox} problem=${state.problem} />
        <button type="submit" class="button primary wide" disabled=${state.isBusy}>
          ${state.isBusy ? "Logging in …" : "Log in"}
        </button>
        ${session.singleSignOn && html`
          <a class="button wide" href=${`/v1/sso/login?${new URLSearchParams({ to: location.pathname + location.search })}`}>
            Log in with your organisation
          </a>
        `}
        <button
          type="button"
          class="quiet-link"
          onClick=${() => {
            setWay(other);
            setState({});
          }}>
          Use a ${other} instead
        </button>
        <a class="quiet-link" href="/ui/licences">
          Licences
        </a>
      </form>
    </main>
  `;
}
