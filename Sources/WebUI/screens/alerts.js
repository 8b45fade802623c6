// The pool's alerts, and where it sends them.
import { html, useState } from "../base/preact.js";
import { get, request } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { withRemedy } from "../base/words.js";
import { AlertList, groupAlerts, useAlertVersion } from "../components/alert-list.js";
import { Button, Card, Empty, Facts, Heading, ProblemBox, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Field, FormDialog, ifChanged } from "../components/dialog.js";
import { Table } from "../components/table.js";
import { ThresholdsCard } from "../components/thresholds.js";

/** @type {Record<string, Look>} */
const WAY_LOOKS = {
  failed: { word: "Failed", symbol: "error", tone: "bad" },
  sent: { word: "Sent", symbol: "done", tone: "good" },
};
const CHANNELS = { mail: "Mail", webhook: "Webhook" };
/** @type {Column<API.ExposedSecret>[]} */
const SECRET_COLUMNS = [{ title: "Secret", value: ({ message }) => message, note: ({ remedy }) => remedy?.text }];

/** @param {{ channels: API.AlertChannel[], server?: string }} props */
function ChannelList({ channels, server }) {
  /** @type {Column<API.AlertChannel>[]} */
  const columns = [
    { id: "name", title: "Channel", value: ({ channel }) => CHANNELS[channel] },
    {
      title: "Status", status: ({ cause }) => WAY_LOOKS[cause ? "failed" : "sent"],
      note: ({ cause, remedy }) => (cause ? withRemedy(cause, remedy) : `Server ${server} has sent a test message.`),
    },
  ];
  return html`<div aria-live="polite"><${Table} label="Deliveries" items=${channels} columns=${columns} keyOf=${({ channel }) => channel} /></div>`;
}

/** @param {{ settings: API.AlertSettings, onClose: () => void }} props */
function DeliveryDialog({ settings: present, onClose }) {
  // The changes are relative to the settings as they were when the form opened.
  const [settings] = useState(present);
  const [isPosting, setIsPosting] = useState(settings.hasWebhook);
  const [usesOAuth, setUsesOAuth] = useState(Boolean(settings.mailClientID));
  const keepsLogin = Boolean(settings.mailUser) && usesOAuth === Boolean(settings.mailClientID);
  // The pool never shows a secret, so an empty field keeps the stored one.
  const login = (/** @type {Form} */ form) =>
    usesOAuth
      ? {
        mailTokenURL: ifChanged(form.get("tokenURL").trim(), settings.mailTokenURL ?? ""),
        mailClientID: ifChanged(form.get("clientID").trim(), settings.mailClientID ?? ""),
        mailScope: ifChanged(form.get("scope").trim(), settings.mailScope ?? ""),
        mailClientSecret: form.get("clientSecret") || undefined,
      }
      : { mailPassword: form.get("password") || (settings.mailClientID ? "" : undefined) };
  const submit = (/** @type {Form} */ form) =>
    request("PATCH", "/alerts/settings", {
      body: {
        mailTo: ifChanged(form.get("to").split(/[\s,]+/).filter(Boolean), settings.mailTo),
        mailFrom: ifChanged(form.get("from").trim(), settings.mailFrom ?? ""),
        mailServer: ifChanged(form.get("server").trim(), settings.mailServer ?? ""),
        mailUser: ifChanged(form.get("user").trim(), settings.mailUser ?? ""),
        ...login(form),
        webhook: isPosting ? form.get("webhook").trim() || undefined : settings.hasWebhook ? "" : undefined,
        proxy: isPosting || usesOAuth ? ifChanged(form.get("proxy").trim(), settings.proxy ?? "") : undefined,
      },
    });
  return html`
    <${FormDialog} title="Delivery of alerts" action="Save" onClose=${onClose} onSubmit=${submit}>
      <${Field} label="Recipients" name="to" value=${settings.mailTo.join(", ")} data-focus help="Leave it empty to send no mail." />
      <${Field} label="Sender" name="from" value=${settings.mailFrom} help="Optional. By default the user, or the first recipient." />
      <${Field}
        label="Mail server"
        name="server"
        value=${settings.mailServer}
        help="Such as smtp://mail.example.org:587 or smtps://mail.example.org. Leave it empty to use the sendmail of each server."
      />
      <${Field}
        label="Login"
        value=${usesOAuth ? "OAuth" : "Password"}
        options=${["Password", "OAuth"]}
        help="Microsoft 365 needs OAuth."
        onChange=${(/** @type {On<Event, HTMLSelectElement>} */ event) => setUsesOAuth(event.target.value === "OAuth")}
      />
      <${Field}
        label="User"
        name="user"
        value=${settings.mailUser}
        autocomplete="off"
        required=${usesOAuth}
        help=${usesOAuth ? "The address of the mailbox." : "Leave it empty to send without a login."}
      />
      ${!usesOAuth && html`
        <${Field} label="Password" name="password" type="password" autocomplete="new-password" help=${keepsLogin && "Leave it empty to keep the stored password."} />
      `}
      ${usesOAuth && html`
        <${Field} label="Token URL" name="tokenURL" value=${settings.mailTokenURL} required help="Such as https://login.microsoftonline.com/TENANT/oauth2/v2.0/token." />
        <${Field} label="Client ID" name="clientID" value=${settings.mailClientID} autocomplete="off" required />
        <${Field}
          label="Client secret"
          name="clientSecret"
          type="password"
          autocomplete="new-password"
          required=${!keepsLogin}
          help=${keepsLogin && "Leave it empty to keep the stored secret."}
        />
        <${Field} label="Scope" name="scope" value=${settings.mailScope} help="Optional. By default that of Microsoft 365." />
      `}
      <${Field}
        label="Webhook"
        value=${isPosting ? "On" : "Off"}
        options=${["Off", "On"]}
        onChange=${(/** @type {On<Event, HTMLSelectElement>} */ event) => setIsPosting(event.target.value === "On")}
      />
      ${isPosting && html`
        <${Field}
          label="URL of the webhook"
          name="webhook"
          type="password"
          autocomplete="new-password"
          required=${!settings.hasWebhook}
          help=${settings.hasWebhook ? "Leave it empty to keep the stored URL." : "It gets JSON with a text, as Slack and Mattermost want it."}
        />
      `}
      ${(isPosting || usesOAuth) && html`
        <${Field} label="Proxy" name="proxy" value=${settings.proxy} help="Optional, such as http://proxy.example.org:3128. Mail does not pass it." />
      `}
    <//>
  `;
}

/**
 * The secrets that a removed server knows.
 * @param {{ view: PoolView }} props
 */
function SecretsCard({ view }) {
  const session = useSession();
  const { value } = useReading(
    async (signal) => (mayAct(session, "manager") ? get("/pool/exposed-secrets", { consistency: "stale" }, signal) : undefined),
    "exposed secrets",
    view.index,
  );
  const dismiss = () => attempt("dismiss-secrets", ["the secrets"], () => request("DELETE", "/pool/exposed-secrets"));
  const mayDismiss = mayAct(session, "administrator") && !view.blockedReason;
  return value && value.secrets.length > 0 && html`
    <${Card} title="Secrets that a removed server knows" actions=${mayDismiss && html`<${Button} kind="small" onClick=${dismiss}>Dismiss<//>`}>
      <${Table} label="Secrets" items=${value.secrets} columns=${SECRET_COLUMNS} keyOf=${({ message }) => message} />
    <//>
  `;
}

/** @param {{ channels: API.AlertChannel[], view: PoolView }} props */
function DeliveryCard({ channels, view }) {
  const isAdministrator = mayAct(useSession(), "administrator");
  const [isChanging, setIsChanging] = useState(false);
  const [test, setTest] = useState(/** @type {{ isBusy?: boolean, result?: API.AlertTest, problem?: Problem }} */ ({}));
  const { value: settings } = useReading(
    async (signal) => (isAdministrator ? get("/alerts/settings", { consistency: "stale" }, signal) : undefined),
    "alert settings",
    view.index,
  );
  const tryChannels = () => {
    setTest({ isBusy: true });
    request("POST", "/alerts/test").then((result) => setTest({ result }), (problem) => setTest({ problem }));
  };
  const change = () => {
    setTest({});
    setIsChanging(true);
  };
  return html`
    <${Card}
      title="Delivery"
      actions=${
        settings && html`
          <div class="alert-actions">
            ${channels.length > 0 && html`<${Button} kind="small" disabled=${test.isBusy} onClick=${tryChannels}>${test.isBusy ? "Sending …" : "Send a test"}<//>`}
            ${!view.blockedReason && html`<${Button} kind="small" onClick=${change}>Change<//>`}
          </div>
        `
      }>
      <${ProblemBox} problem=${test.problem} />
      <p>
        ${channels.length ? `The pool sends alerts by ${channels.map(({ channel }) => channel).join(" and ")}.` : "The pool sends its alerts nowhere. An administrator can change that."}
      </p>
      ${settings && html`
        <${Facts}
          facts=${[
            ["Recipients", settings.mailTo.join(", ")],
            ["Sender", settings.mailFrom],
            ["Mail server", settings.mailServer ?? (settings.mailTo.length ? "The sendmail of the sending server" : "")],
            ["User", settings.mailUser],
            ["Token URL", settings.mailTokenURL],
            ["Client ID", settings.mailClientID],
            ["Scope", settings.mailScope],
            ["Proxy", settings.proxy],
          ]}
        />
      `}
      <${ChannelList} channels=${test.result?.channels ?? channels.filter((channel) => channel.cause)} server=${test.result?.server} />
      ${isChanging && html`<${DeliveryDialog} settings=${settings} onClose=${() => setIsChanging(false)} />`}
    <//>
  `;
}

export function AlertsScreen() {
  const view = usePool();
  const { seesWholePool } = useSession().account;
  const reading = useReading((signal) => get("/alerts", { consistency: "stale", all: "true" }, signal), "alerts", useAlertVersion(view));
  const { value, problem } = reading;
  const { troubles, advice, mayHandle, summary } = groupAlerts(reading);
  const resolved = value?.alerts.filter((alert) => alert.endedAt) ?? [];
  /** @param {string} title @param {API.Alert[]} alerts */
  const group = (title, alerts) =>
    alerts.length > 0 && html`<${Card} title=${title}><${AlertList} alerts=${alerts} mayHandle=${mayHandle} /><//>`;
  return html`
    <${Heading} title="Alerts" note=${summary} />
    <${ProblemBox} problem=${problem} />
    ${value && html`
      <div>
        ${group("Open", troubles) || (!problem && html`
          <${Card}><${Empty} icon="bell" title="Nothing is open">An alert ends by itself when its cause is gone.<//><//>
        `)}
        ${troubles.some((alert) => alert.subject === "secrets") && html`<${SecretsCard} view=${view} />`}
        ${group("Advice", advice)}
        ${seesWholePool && html`<${DeliveryCard} channels=${value.channels} view=${view} />`}
        ${seesWholePool && html`<${ThresholdsCard} view=${view} />`}
        ${group("Resolved", resolved)}
      </div>
    `}
  `;
}
