// Your own password, sessions and tokens.
import { html, useState } from "../base/preact.js";
import { getAll, part, request } from "../base/api.js";
import { addToken } from "../base/secrets.js";
import { useSession } from "../base/session.js";
import { Button, Card, IconButton, Time, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Dialog, Field, FormDialog } from "../components/dialog.js";

/** A secret that is shown once. */
export function SecretDialog({ title, text, children, onClose }) {
  const [isCopied, copied] = useState(false);
  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <div class="fields">
        ${children}
        <pre class="code secret" tabindex="0">
          ${text}
        </pre>
      </div>
      <footer>
        <${Button} onClick=${() => navigator.clipboard.writeText(text).then(() => copied(true))}>
          ${isCopied ? "Copied" : "Copy"}
        <//>
        <${Button} kind="primary" onClick=${onClose}>
          I have stored it
        <//>
      </footer>
    <//>
  `;
}

function TokenDialog({ path, onClose }) {
  const [text, show] = useState(null);
  if (text)
    return html`
      <${SecretDialog} title="Your new token" text=${text} onClose=${onClose}>
        <p>Store it now. It is not shown again.</p>
      <//>
    `;
  return html`
    <${FormDialog}
      title="New token"
      action="Create"
      onClose=${onClose}
      onSubmit=${async (form) => {
        const days = Number(form.get("days"));
        show(
          await addToken(path, {
            label: form.get("label"),
            scope: form.get("scope"),
            ...(days && { ttlSeconds: days * 86400 }),
          }),
        );
        return false;
      }}>
      <${Field} label="What it is for" name="label" required data-focus placeholder="nightly report" />
      <${Field}
        label="It may"
        name="scope"
        value="viewer"
        options=${[
          ["viewer", "only read"],
          ["user", "manage your machines"],
          ["administrator", "do everything that you may"],
        ]}
      />
      <${Field} label="Valid for days" name="days" type="number" min="0" value="90" help="0 is without an end." />
    <//>
  `;
}

export function OwnAccount({ again, run, blockedReason }) {
  const { account } = useSession();
  const path = `/accounts/${part(account.name)}`;
  const [dialog, open] = useState(null);
  const [round, next] = useState(0);
  const { value } = useReading(async () => (await getAll(`${path}/tokens`, "tokens")).documents, round);
  const close = () => {
    open(null);
    next(round + 1);
    again();
  };
  const remove = (token) =>
    attempt("end-token", [`${token.isSession ? "session" : "token"} ${token.label || token.number}`], () =>
      run(request("DELETE", `${path}/tokens/${token.number}`).then(() => next(round + 1))),
    );
  const rows = (tokens) => html`
    <ul class="devices">
      ${tokens.map((token) => html`
        <li key=${token.number}>
          <div>
            <b>${token.label || "Without a label"}</b>
            <span>
              ${token.role},${" "}
              ${token.expiresAt ? html`
                until <${Time} at=${token.expiresAt} />
              ` : (
                "without an end"
              )}
            </span>
          </div>
          ${!blockedReason && html`
            <${IconButton} icon="trash" label=${`End ${token.label || `number ${token.number}`}`} onClick=${() => remove(token)} />
          `}
        </li>
      `)}
      ${!tokens.length && html`<li class="note">None</li>`}
    </ul>
  `;
  return html`
    <div class="columns">
      <${Card} title=${account.name}>
        <p>
          You are ${account.role === "administrator" ? "an" : "a"} ${account.role}
          ${account.groups.length ? ` in ${account.groups.join(", ")}` : ""}.
        </p>
        <${Button} disabled=${Boolean(blockedReason)} onClick=${() => open("password")}>
          Change password
        <//>
      <//>
      <${Card} title="Sessions">${value && rows(value.filter((token) => token.isSession))}<//>
      <${Card}
        title="Tokens for scripts"
        actions=${
          !blockedReason && html`
            <${Button} kind="small" icon="plus" onClick=${() => open("token")}>
              New token
            <//>
          `
        }>
        ${value && rows(value.filter((token) => !token.isSession))}
      <//>
    </div>
    ${dialog === "token" && html`<${TokenDialog} path=${path} onClose=${close} />`}
    ${dialog === "password" && html`
      <${FormDialog}
        title="Change your password"
        action="Change"
        onClose=${close}
        onSubmit=${(form) =>
          request("PUT", `${path}/password`, {
            body: { password: form.get("password"), ...(account.hasPassword && { oldPassword: form.get("old") }) },
          })
        }>
        ${account.hasPassword && html`
          <${Field} label="Current password" name="old" type="password" autocomplete="current-password" required data-focus />
        `}
        <${Field}
          label="New password"
          name="password"
          type="password"
          autocomplete="new-password"
          minlength="10"
          required
          help="At least 10 characters. Your other sessions end."
        />
      <//>
    `}
  `;
}
