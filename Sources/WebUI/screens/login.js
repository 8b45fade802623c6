import { html, useEffect, useRef, useState } from "../base/preact.js";
import { logIn } from "../base/session.js";
import { ProblemBox } from "../components/basics.js";
import { Field, focusIn } from "../components/dialog.js";
import { LOGO } from "../components/icon.js";

/** @param {{ session: Session, onLogIn: (session: Session) => void }} props */
export function LoginScreen({ session, onLogIn }) {
  const [way, setWay] = useState("password");
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  /** @type {Ref<HTMLElement>} */
  const form = useRef();
  useEffect(() => focusIn(form.current, "[data-focus]"), [way]);
  const submit = async (/** @type {On<Event, HTMLFormElement>} */ event) => {
    event.preventDefault();
    const fields = /** @type {Record<string, string>} */ (Object.fromEntries(new FormData(event.target)));
    setState({ isBusy: true });
    try {
      onLogIn(
        await logIn(way === "password" ? { name: fields.name, password: fields.password } : { token: fields.token.trim() }),
      );
    } catch (problem) {
      setState({ problem });
    }
  };
  const other = way === "password" ? "token" : "password";
  return html`
    <main class="login">
      <form onSubmit=${submit} ref=${form}>
        <img src=${LOGO} alt="" width="44" height="44" />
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
