// Settings of the pool, join tokens for servers, and how these pages look.
import { html, useState } from "../base/preact.js";
import { getAll, part, request } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { readTheme, setTheme } from "../base/theme.js";
import { duration } from "../base/words.js";
import { Button, Card, Facts, Heading, IconButton, ProblemBox, Time, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import { AvailabilityCard } from "../components/protection.js";
import { Table } from "../components/table.js";
import { CertificateCard } from "./certificate.js";
import { MigrationNetworkCard } from "./migration-network.js";
import { SecretDialog } from "./own-account.js";
import { RequirementCard } from "./own-second-factor.js";
import { AddressCard } from "./pool-address.js";

/** @param {string} text */
const lines = (text) =>
  text
    .split("\n")
    .map((line) => line.trim())
    .filter(Boolean);
/** @type {Record<API.Token["status"], Look>} */
const TOKENS = {
  unused: { word: "Unused", symbol: "clock", tone: "busy" },
  used: { word: "Used", symbol: "done", tone: "good" },
  revoked: { word: "Revoked", symbol: "close", tone: "quiet" },
  expired: { word: "Expired", symbol: "clock", tone: "quiet" },
};

/**
 * The paths that were added and those that were removed, since the pool takes only these.
 * @param {string[]} before @param {string[]} after
 */
const difference = (before, after) => [
  after.filter((path) => !before.includes(path)),
  before.filter((path) => !after.includes(path)),
];

/** @param {{ settings: API.PoolSettings, onClose: () => void }} props */
function SettingsDialog({ settings, onClose }) {
  // A path that somebody adds meanwhile must not count as removed.
  const [paths] = useState(settings.allowedDiskPaths ?? []);
  const submit = (/** @type {Form} */ form) => {
    const [added, removed] = difference(paths, lines(form.get("paths")));
    /** @type {API.ChangeSettings} */
    const changes = {
      overcommitRatio: Number(form.get("ratio")),
      voterLimit: /** @type {API.PoolSettings["voterLimit"]} */ (Number(form.get("voters"))),
      voterReplacementSeconds: Number(form.get("replacement")),
      voters: form.get("chosen").split(/[\s,]+/).filter(Boolean),
      allowDiskPaths: added.length ? added : undefined,
      disallowDiskPaths: removed.length ? removed : undefined,
      correctTime: form.has("time") || undefined,
    };
    return request("PATCH", "/pool/settings", { body: changes, match: `"${settings.changedAt}"` });
  };
  return html`
    <${FormDialog} title="Pool settings" action="Save" onClose=${onClose} onSubmit=${submit}>
      <${Field}
        label="CPU overcommit ratio"
        name="ratio"
        type="number"
        min="1"
        value=${settings.overcommitRatio}
        data-focus
      />
      <${Field} label="Voting servers" name="voters" value=${String(settings.voterLimit)} options=${["1", "3", "5", "7"]} />
      <${Field}
        label="Chosen voters"
        name="chosen"
        value=${settings.voters?.join(", ")}
        help="The names of 1, 3, 5 or 7 servers. Leave it empty to let the pool choose."
      />
      <${Field}
        label="Seconds until a silent voter is replaced"
        name="replacement"
        type="number"
        min="0"
        value=${settings.voterReplacementSeconds}
      />
      <${Field}
        label="User disk paths, one on each line"
        name="paths"
        rows="3"
        value=${paths.join("\n")}
        help="Users may use every file there as a disk."
      />
      <${Check} name="time" label="Correct the time of the pool" help="Only after a wrong clock has put it ahead." />
    <//>
  `;
}

/** @type {Column<API.Token>[]} */
const TOKEN_COLUMNS = [
  {
    id: "name", title: "Token", draw: ({ id }) => `Token ${id}`,
    note: ({ usedBy, expiresAt }) => (usedBy ? `Server ${usedBy}` : html`<span>Until <${Time} at=${expiresAt} /></span>`),
  },
  { title: "Status", status: ({ status }) => TOKENS[status] },
];

/** @param {{ canAct: boolean, index: number }} props */
function JoinTokens({ canAct, index }) {
  const [secret, setSecret] = useState(/** @type {string | null} */ (null));
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  const { value } = useReading(
    async () => (await getAll("/tokens", "tokens", { consistency: "stale" })).documents,
    "tokens",
    index,
  );
  const create = () =>
    request("POST", "/tokens", { body: {} }).then((answer) => {
      setSecret(answer.token);
      setProblem(null);
    }, setProblem);
  const shown = [...(value ?? [])].reverse().slice(0, 10);
  return html`
    <${Card}
      title="Add a server"
      actions=${
        canAct && html`
          <${Button} kind="small" icon="plus" onClick=${create}>
            New join token
          <//>
        `
      }>
      <${ProblemBox} problem=${problem} />
      <p>
        Each server joins with a token of its own. The installer of the ISO file can also fetch one with your login.
      </p>
      <${Table}
        label="Join tokens"
        items=${shown}
        columns=${TOKEN_COLUMNS}
        actions=${(token) => canAct && token.status === "unused" && html`
          <${IconButton}
            icon="trash"
            label=${`Revoke token ${token.id}`}
            onClick=${() => attempt("revoke-join-token", [String(token.id)], () => request("DELETE", `/tokens/${part(token.id)}`))}
          />
        `}
      />
      ${secret && html`
        <${SecretDialog} title="Join token" text=${secret} onClose=${() => setSecret(null)}>
          <p>Give the token to the installer or to <code>ovm pool join</code> within three hours. It is not shown again.</p>
        <//>
      `}
    <//>
  `;
}

export function SettingsScreen() {
  const view = usePool();
  const session = useSession();
  const [isChanging, setIsChanging] = useState(false);
  const [shownTheme, setShownTheme] = useState(readTheme);
  const canAct = mayAct(session, "administrator") && !view.blockedReason;
  const settings = view.pool?.settings;
  const pick = (/** @type {string} */ next) => {
    setTheme(next);
    setShownTheme(next);
  };
  return html`
    <${Heading} title="Settings" note=${view.pool?.name} />
    <div class="flow">
      <${Card} title="Appearance">
        <div class="chips" role="group" aria-label="Theme">
          ${[
            ["system", "System"],
            ["light", "Light"],
            ["dark", "Dark"],
          ].map(([id, word]) => html`
            <button key=${id} type="button" aria-pressed=${shownTheme === id} onClick=${() => pick(id)}>
              ${word}
            </button>
          `)}
        </div>
        <p class="note">
          Keys: <kbd>/</kbd> or <kbd>Ctrl K</kbd> search, <kbd>↑</kbd> <kbd>↓</kbd> move in lists, <kbd>Space</kbd> selects.
        </p>
      <//>
      ${settings && html`
        <${Card}
          title="Pool"
          actions=${
            canAct && html`
              <${Button} kind="small" onClick=${() => setIsChanging(true)}>
                Change
              <//>
            `
          }>
          <${Facts}
            facts=${[
              ["CPU overcommit ratio", settings.overcommitRatio],
              ["Voting servers", settings.voters?.join(", ") ?? `at most ${settings.voterLimit}`],
              ["Voters now", view.list("servers").filter((server) => server.isVoter).map((server) => server.name).join(", ")],
              ["A silent voter is replaced after", duration(settings.voterReplacementSeconds * 1000)],
              ["User disk paths", settings.allowedDiskPaths?.join(", ") || "None"],
              ["Pool", html`<code>${view.pool?.id}</code>`],
            ]}
          />
        <//>
      `}
      ${view.pool && html`<${AvailabilityCard} pool=${view.pool} canAct=${canAct} />`}
      ${view.pool && html`<${AddressCard} pool=${view.pool} canAct=${canAct} />`}
      ${settings && html`<${MigrationNetworkCard} settings=${settings} canAct=${canAct} />`}
      ${settings && html`<${RequirementCard} settings=${settings} canAct=${canAct} />`}
      <${JoinTokens} canAct=${canAct} index=${view.index} />
      <${CertificateCard} canAct=${canAct} index=${view.index} />
    </div>
    ${isChanging && html`<${SettingsDialog} settings=${settings} onClose=${() => setIsChanging(false)} />`}
  `;
}
