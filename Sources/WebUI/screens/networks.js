// The networks of the pool, and one network with its servers and its interfaces.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { arrival, usePool } from "../base/pool.js";
import { go } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits } from "../base/words.js";
import { Button, Card, Empty, Facts, Heading, ProblemBox, leaveAfter, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Menu } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { Notes, describeRule, kindOf, useNetworks } from "../components/network-parts.js";
import { NetworkDialog } from "./network-form.js";

/**
 * The worst first.
 * @type {Record<API.NetworkServer["status"], Look>}
 */
const LOOKS = {
  failed: { word: "Failed", symbol: "error", tone: "bad" },
  unknown: { word: "Unknown", symbol: "unknown", tone: "warn" },
  pending: { word: "Pending", symbol: "clock", tone: "busy" },
  missing: { word: "Missing", symbol: "off", tone: "quiet" },
  ready: { word: "Ready", symbol: "done", tone: "good" },
};
/** The list shows the causes of so many servers. The page of the network has all. */
const MOST_CAUSES = 3;

/** @param {API.Network} network @returns {Look} */
function readiness({ servers }) {
  const worst = Object.entries(LOOKS).find(([word]) => servers.some(({ status }) => status === word))?.[1] ?? LOOKS.missing;
  return { ...worst, word: `Ready on ${servers.filter(({ status }) => status === "ready").length} of ${count(servers.length, "server")}` };
}

/** @param {API.Network} network */
const usersOf = ({ everyone, groups, isDefined }) =>
  everyone ? "Everyone" : groups.join(", ") || (isDefined ? "Managers and administrators" : "Administrators");

/** @param {API.AddressRange} range */
const usage = ({ used, size }) => (size > 1e9 ? `${digits(used)} used` : `${digits(used)} of ${digits(size)} used`);

const NoHistory = () => html`
  <${Empty} icon="network" title="Networks have no earlier moments">The history has their changes. Go back to now to see them.<//>
`;

/** @param {{ network: API.Network }} props */
function Row({ network }) {
  const others = network.servers.filter(({ status }) => status !== "ready");
  return html`
    <tr>
      <td>
        <a href=${`/ui/networks/${part(network.name)}`}><b>${network.name}</b></a>
        <small>${kindOf(network)}</small>
      </td>
      <td>
        <${Status} status=${readiness(network)} />
        ${others.slice(0, MOST_CAUSES).map(({ server, status, cause }) => html`<small key=${server}>${server}: ${cause ?? status}</small>`)}
        ${others.length > MOST_CAUSES && html`<small>and ${digits(others.length - MOST_CAUSES)} more</small>`}
      </td>
      <td>${usersOf(network)}</td>
      <td>
        ${network.ranges.map((range) => html`<div key=${range.range}>${range.range}<small>${usage(range)}</small></div>`)}
        ${!network.ranges.length && "No range"}
      </td>
      <td class="number">${count(network.machineCount, "machine")}</td>
    </tr>
  `;
}

export function NetworksScreen() {
  const view = usePool();
  const isAdministrator = mayAct(useSession(), "administrator");
  const [isCreating, setIsCreating] = useState(false);
  const { value: networks, problem } = useNetworks(view.index);
  if (view.isPast) return html`<${Heading} title="Networks" /><${NoHistory} />`;
  return html`
    <${Heading} title="Networks" note=${networks && count(networks.length, "network")}>
      ${isAdministrator && html`
        <${Button} kind="primary" icon="plus" disabled=${Boolean(view.blockedReason)} onClick=${() => setIsCreating(true)}>New network<//>
      `}
    <//>
    <${ProblemBox} problem=${problem} />
    ${!networks && !problem && html`<div class="skeleton"></div>`}
    ${networks?.length === 0 && html`
      <${Empty} icon="network" title="No networks">
        ${isAdministrator ? "A network connects machines on all servers." : "An administrator can let your group use a network."}
      <//>
    `}
    ${networks?.length > 0 && html`
      <${Card}>
        <table class="plain networks">
          <thead>
            <tr><th>Name</th><th>Status</th><th>Who may use it</th><th>Addresses</th><th class="number">Used by</th></tr>
          </thead>
          <tbody>${networks.map((network) => html`<${Row} key=${network.name} network=${network} />`)}</tbody>
        </table>
      <//>
    `}
    ${isCreating && html`
      <${NetworkDialog}
        bridges=${networks?.filter(({ kind }) => kind === "bridge").map(({ bridge }) => bridge)}
        onDone=${(name) => go(`/ui/networks/${part(name)}`)}
        onClose=${() => setIsCreating(false)}
      />
    `}
  `;
}

/** @typedef {Sending & { result?: API.NetworkCheck }} Checking */

/** @param {{ check: Checking, onDismiss: () => void }} props */
function CheckResult({ check: { problem, result }, onDismiss }) {
  if (problem) return html`<${ProblemBox} problem=${problem} onDismiss=${onDismiss} />`;
  if (!result) return null;
  if (result.findings.length) return html`<${Notes} notes=${result.findings} onDismiss=${onDismiss} />`;
  const note = result.servers.length > 1
    ? `Small and large frames pass between ${result.servers.join(", ")}.`
    : "It had no second server, so no frame has crossed a switch.";
  return html`<p class="task-note" role="status"><${Status} status=${{ ...LOOKS.ready, word: "The check has passed" }} /> ${note}</p>`;
}

/** @param {{ network: API.Network }} props */
const Interfaces = ({ network: { interfaces = [], machineCount } }) => html`
  <${Card} title="Interfaces">
    ${interfaces.length ? html`
      <table class="plain">
        <thead>
          <tr><th>Machine</th><th>Addresses</th><th>MAC address</th></tr>
        </thead>
        <tbody>
          ${interfaces.map(({ vm, mac, addresses }) => html`
            <tr key=${`${vm} ${mac}`}>
              <td><a href=${`/ui/vms/${part(vm)}`}>${vm}</a></td>
              <td class=${addresses.length ? "" : "none"}>${addresses.join(", ") || "–"}</td>
              <td>${mac}</td>
            </tr>
          `)}
        </tbody>
      </table>
    ` : html`<p class="note">No machine has an interface in this network.</p>`}
    ${new Set(interfaces.map(({ vm }) => vm)).size < machineCount && html`
      <p class="note">These are only the first interfaces of ${count(machineCount, "machine")}.</p>
    `}
  <//>
`;

/** @param {{ network: API.Network }} props */
const Servers = ({ network }) => html`
  <${Card} title="Servers">
    <ul class="devices">
      ${network.servers.map(({ server, status, cause }) => html`
        <li key=${server}>
          <div>
            <b>${server}</b>
            ${cause && html`<span>${cause}</span>`}
          </div>
          <${Status} status=${LOOKS[status]} />
        </li>
      `)}
    </ul>
  <//>
`;

/** @param {{ name: string }} props */
export function NetworkScreen({ name }) {
  const view = usePool();
  const isAdministrator = mayAct(useSession(), "administrator");
  const [isChanging, setIsChanging] = useState(false);
  const [round, setRound] = useState(0);
  const [check, setCheck] = useState(/** @type {Checking} */ ({}));
  const path = /** @type {const} */ (`/networks/${part(name)}`);
  const { value: network, problem } = useReading((signal) => get(path, { consistency: "stale" }, signal), round, view.index);
  const crumbs = html`<p class="crumbs"><a href="/ui/networks">Networks</a></p>`;
  if (view.isPast || !network || problem?.status === 404) {
    const reason = problem ? html`<${ProblemBox} problem=${problem} />` : html`<div class="skeleton"></div>`;
    return html`${crumbs}<${Heading} title=${name} />${view.isPast ? html`<${NoHistory} />` : reason}`;
  }
  const isOff = Boolean(view.blockedReason);
  const runCheck = () => {
    setCheck({ isBusy: true });
    request("POST", `${path}/check`).then((result) => setCheck({ result }), (refusal) => setCheck({ problem: refusal }));
  };
  const remove = () =>
    leaveAfter(async () => {
      await request("DELETE", path).then(arrival);
      go("/ui/networks", { isReplacing: true });
    });
  const deletion = network.isDefined && !isOff && menuItem("delete-network", () => attempt("delete-network", [name], remove));
  const ranges = network.ranges.map((range) => html`<div key=${range.range}>${range.range}<p class="note">${usage(range)}</p></div>`);
  return html`
    ${crumbs}
    <${Heading} title=${name}>
      ${isAdministrator && html`
        <${Button} icon=${check.isBusy ? "busy" : "done"} disabled=${isOff || check.isBusy} onClick=${runCheck}>Check<//>
        <${Button} icon="edit" disabled=${isOff} onClick=${() => setIsChanging(true)}>Change<//>
        <${Menu} label="More actions" items=${[deletion]} />
      `}
    <//>
    <${ProblemBox} problem=${problem} />
    <section class="card state network">
      <div class="now"><${Status} status=${readiness(network)} /></div>
      <${CheckResult} check=${check} onDismiss=${() => setCheck({})} />
      <${Notes} notes=${network.warnings} />
      <${Facts}
        facts=${[
          ["Kind", kindOf(network)],
          ["Who may use it", usersOf(network)],
          ["Addresses", ranges.length ? ranges : "No range"],
          ["Gateways", network.ranges.flatMap(({ gateway }) => gateway ?? []).join(", ")],
          ["Name servers", network.nameServers.join(", ")],
          ["MTU", network.mtu],
          ["Open ports", network.firewall.length ? network.firewall.map((rule) => html`<div>${describeRule(rule)}</div>`) : "All"],
        ]}
      />
    </section>
    <div class="columns wide-first">
      <${Interfaces} network=${network} />
      <${Servers} network=${network} />
    </div>
    ${isChanging && html`<${NetworkDialog} network=${network} onDone=${() => setRound(round + 1)} onClose=${() => setIsChanging(false)} />`}
  `;
}
