// The networks of the pool, and one network with its servers and its interfaces.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { arrival, usePool } from "../base/pool.js";
import { go } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, withRemedy } from "../base/words.js";
import { Button, Card, Empty, Facts, Heading, ProblemBox, leaveAfter, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Menu } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { Notes, describeRule, kindOf, useNetworks } from "../components/network-parts.js";
import { Table } from "../components/table.js";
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

/** @param {API.Network} network */
function causes({ servers }) {
  const lines = servers.filter(({ status }) => status !== "ready").map(({ server, status, cause }) => `${server}: ${cause ?? status}`);
  return [...lines.slice(0, MOST_CAUSES), lines.length > MOST_CAUSES && `and ${digits(lines.length - MOST_CAUSES)} more`];
}

/** @type {Column<API.Network>[]} */
const COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name, link: ({ name }) => `/ui/networks/${part(name)}`, note: kindOf },
  { title: "Status", status: readiness, note: causes },
  { title: "Access", value: usersOf },
  {
    title: "IP ranges", value: ({ ranges }) => ranges.map(({ range }) => range).join(", "),
    note: ({ ranges }) => ranges.map(usage).join(", "),
  },
  { title: "Machines", kind: "number", value: ({ machineCount }) => machineCount },
];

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
    ${networks && html`
      <${Card}>
        <${Table}
          label="Networks"
          items=${networks}
          columns=${COLUMNS}
          textOf=${({ name }) => name}
          empty=${html`
            <${Empty} icon="network" title="No networks">
              ${isAdministrator ? "A network connects machines on all servers." : "An administrator can let your group use a network."}
            <//>
          `}
        />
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

/** @type {Column<{ vm: string, mac: string, addresses: string[] }>[]} */
const INTERFACE_COLUMNS = [
  { id: "name", title: "Machine", value: ({ vm }) => vm, link: ({ vm }) => `/ui/vms/${part(vm)}` },
  { title: "IP addresses", value: ({ addresses }) => addresses.join(", ") },
  { title: "MAC address", value: ({ mac }) => mac },
];

/** @param {{ network: API.Network }} props */
const Interfaces = ({ network: { interfaces = [], machineCount } }) => html`
  <${Card} title="Interfaces">
    <${Table} label="Interfaces" items=${interfaces} columns=${INTERFACE_COLUMNS} empty="No machine has an interface in this network." />
    ${new Set(interfaces.map(({ vm }) => vm)).size < machineCount && html`
      <p class="note">These are only the first interfaces of ${count(machineCount, "machine")}.</p>
    `}
  <//>
`;

/** @type {Column<API.NetworkServer>[]} */
const SERVER_COLUMNS = [
  { id: "name", title: "Server", draw: ({ server }) => server },
  { title: "Status", sort: false, status: ({ status }) => LOOKS[status], note: ({ cause }) => cause },
];

/** @param {{ network: API.Network }} props */
const Servers = ({ network }) => html`
  <${Card} title="Servers">
    <${Table} label="Servers" items=${network.servers} columns=${SERVER_COLUMNS} />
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
      <${Notes} notes=${network.warnings?.map(({ cause, remedy }) => withRemedy(cause, remedy))} />
      <${Facts}
        facts=${[
          ["Kind", kindOf(network)],
          ["Access", usersOf(network)],
          ["Addresses", ranges.length ? ranges : "No range"],
          ["Left out", network.ranges.flatMap(({ excluded }) => excluded ?? []).join(", ")],
          ["DHCP", network.dhcp && network.ranges.some(({ range }) => !range.includes(":")) ? "The pool answers" : "Not by the pool"],
          ["Gateways", network.ranges.flatMap(({ gateway }) => gateway ?? []).join(", ")],
          ["DNS servers", network.nameServers.join(", ")],
          ["Search domains", network.searchDomains.join(", ")],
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
