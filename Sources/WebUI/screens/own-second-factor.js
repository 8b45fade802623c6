// The second factor of your own account, and the setting that requires one.
import { html, useState } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { count } from "../base/words.js";
import { Button, Card } from "../components/basics.js";
import { attempt, Confirmation } from "../components/confirmation.js";
import { Dialog, Field, FormDialog } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { CodeField, makeSecret, NewSecret, readCode, RecoveryCodes } from "../components/second-factor.js";

const REQUIRED = { word: "Required", symbol: "lock", tone: "good" };
const OPTIONAL = { word: "Optional", symbol: "off", tone: "quiet" };

const PasswordField = () => html`
  <${Field} label="Your password" name="password" type="password" autocomplete="current-password" required />
`;

/** @param {{ account: API.Account, onClose: () => void }} props */
function SetupDialog({ account, onClose }) {
  const [secret] = useState(makeSecret);
  const [codes, setCodes] = useState(/** @type {string[] | null} */ (null));
  const submit = async (/** @type {Form} */ form) => {
    const oldCode = form.has("old") ? readCode(form.get("old")) : undefined;
    const body = { password: form.get("password"), secret, code: readCode(form.get("code")), oldCode };
    setCodes((await request("PUT", `/accounts/${part(account.name)}/second-factor`, { body })).recoveryCodes);
    return false;
  };
  if (codes)
    return html`
      <${Dialog} title="Your recovery codes" kind="shown-once" onClose=${onClose}>
        <div class="fields"><${RecoveryCodes} account=${account.name} codes=${codes} /></div>
        <footer><${Button} kind="primary" onClick=${onClose}>I have stored them<//></footer>
      <//>
    `;
  const action = account.hasSecondFactor ? "Replace" : "Set up";
  return html`
    <${FormDialog} title=${`${action} your second factor`} action=${action} onSubmit=${submit} onClose=${onClose}>
      <${NewSecret} account=${account.name} secret=${secret} />
      <${CodeField} isNew data-focus />
      <${PasswordField} />
      ${account.hasSecondFactor && html`
        <${CodeField} label="Current code" name="old" help="Six digits from the app that you have used so far, or a recovery code." />
      `}
    <//>
  `;
}

/** @param {{ account: API.Account, isRequired: boolean, canAct: boolean, again: () => void }} props */
export function SecondFactorCard({ account, isRequired, canAct, again }) {
  // The dialog keeps the account that it was opened for, because the pool changes that while the recovery codes are shown.
  const [setup, setSetup] = useState(/** @type {API.Account | null} */ (null));
  const [isRemoving, setIsRemoving] = useState(false);
  const close = () => {
    setSetup(null);
    setIsRemoving(false);
    again();
  };
  const remove = (/** @type {Form} */ form) =>
    request("POST", `/accounts/${part(account.name)}/second-factor/remove`, {
      body: { password: form.get("password"), code: readCode(form.get("code")) },
    });
  const left = account.recoveryCodeCount ?? 0;
  return html`
    <${Card} title="Second factor" kind="second-factor">
      ${account.hasSecondFactor ? html`
        <${Status} status=${{ word: "On", symbol: "done", tone: "good" }} />
        <p class=${left > 2 ? "note" : "warn"}>
          You have ${count(left, "recovery code")} left.${left <= 2 && " Replace the second factor to get new ones."}
        </p>
      ` : html`
        <${Status} status=${{ word: "Off", symbol: "off", tone: isRequired && account.hasPassword ? "warn" : "quiet" }} />
        <p class="note">
          ${account.hasPassword
            ? "With a code from an app on your phone, a stolen password is not enough to log in."
            : "It protects the login with a password. Your account has no password."}
        </p>
      `}
      ${account.hasPassword && html`
        <div class="buttons">
          <${Button} disabled=${!canAct} onClick=${() => setSetup(account)}>${account.hasSecondFactor ? "Replace" : "Set up"}<//>
          ${account.hasSecondFactor && html`<${Button} disabled=${!canAct} onClick=${() => setIsRemoving(true)}>Remove<//>`}
        </div>
      `}
      ${setup && html`<${SetupDialog} account=${setup} onClose=${close} />`}
      ${isRemoving && html`
        <${Confirmation} action="remove-second-factor" names=${[account.name]} onSubmit=${remove} onClose=${close}>
          <${CodeField} data-focus />
          <${PasswordField} />
        <//>
      `}
    <//>
  `;
}

/** @param {{ settings: API.PoolSettings, canAct: boolean }} props */
export function RequirementCard({ settings, canAct }) {
  const isRequired = Boolean(settings.requireSecondFactor);
  const change = () =>
    attempt(isRequired ? "waive-second-factor" : "require-second-factor", ["all accounts"], () =>
      request("PATCH", "/pool/settings", { body: { requireSecondFactor: !isRequired } }),
    );
  return html`
    <${Card}
      title="Second factor"
      kind="second-factor"
      actions=${canAct && html`<${Button} kind="small" onClick=${change}>${isRequired ? "Stop requiring" : "Require"}<//>`}>
      <${Status} status=${isRequired ? REQUIRED : OPTIONAL} />
      <p class="note">
        ${isRequired ? "Each login with a password needs a code from an app." : "People can add a code from an app to their login."}
        ${" "}Set up yours in <a href="/ui/people?tab=you">your account</a>.
      </p>
    <//>
  `;
}
