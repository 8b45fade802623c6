// One server: its machines as a picture, its hardware, and maintenance.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { usePool } from "../base/pool.js";
import { go } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { bandwidth, count, digits, isLost, serverStatus, size, withRemedy } from "../base/words.js";
import { maintenanceNote, rebootNote } from "../base/maintenance.js";
import { Button, Card, Empty, Facts, Heading, ProblemBox, Tabs, Time, leaveAfter, useReading } from "../components/basics.js";
import { Confirmation, Names, attempt } from "../components/confirmation.js";
import { Field, Menu } from "../components/dialog.js";
import { EventList } from "../components/events.js";
import { Icon, Status } from "../components/icon.js";
import { LoadCard } from "../components/load.js";
import { MachineStatus } from "../components/machine-parts.js";
import { MaintenanceDialog, MaintenanceTasks, RebootDialog, UpdateDialog } from "../components/maintenance.js";
import { MemoryBar } from "../components/picture.js";
import { FenceDialog, leaseNote } from "../components/protection.js";
import { RemedyButton } from "../components/remedy.js";
import { RenameDialog } from "../components/rename.js";
import { Table } from "../components/table.js";
import { ServerDevices } from "./passthrough.js";

/** @param {{ server: API.Server, view: PoolView, onClose: () => void }} props */
export function DeadDialog({ server, view, onClose }) {
  const [name, setName] = useState("");
  const machines = view.machinesOn(server.name);
  return html`
    <${Confirmation}
      action="declare-dead"
      names=${[server.name]}
      title=${`Declare ${server.name} dead?`}
      isDisabled=${name !== server.name}
      onClose=${onClose}
      onSubmit=${() =>
        request("POST", `/servers/${part(server.name)}/declare-dead`, { body: { session: server.session?.number ?? 0 } })
      }>
      <p>
        <strong>First see for yourself that the server is off.</strong> If it still runs, its machines run twice, and that
        destroys their disks.
      </p>
      <p>
        ${machines.length
          ? `The pool then starts ${count(machines.length, "machine")} on other servers.`
          : "No machine is on this server."}
      </p>
      <${Names} names=${machines.map((machine) => machine.name)} />
      <${Field}
        label=${`Type ${server.name} to confirm`}
        name="name"
        value=${name}
        onInput=${(event) => setName(event.target.value)}
        data-focus
      />
    <//>
  `;
}

/** @type {Column<API.Machine>[]} */
const MACHINE_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name, link: ({ name }) => `/ui/vms/${part(name)}` },
  { title: "Status", kind: "condition", value: ({ status }) => status, draw: (machine) => html`<${MachineStatus} machine=${machine} />` },
  { title: "Memory", kind: "number", value: ({ requirements }) => requirements.memoryMiB, format: size },
  { title: "CPUs", kind: "number", value: ({ requirements }) => requirements.virtualCPUs },
];

/** @param {{ server: API.Server, view: PoolView }} props */
const Machines = ({ server, view }) => html`
  <${Card}>
    <${Table}
      label="Machines"
      items=${view.machinesOn(server.name)}
      columns=${MACHINE_COLUMNS}
      textOf=${({ name }) => name}
      empty=${html`<${Empty} icon="machines" title="No machines on this server">New machines start where the most resources are free.<//>`}
    />
  <//>
`;
/** @param {{ server: API.Server }} props */
const Load = ({ server }) => html`<${LoadCard} query=${{ server: server.name }} />`;
/** @param {{ server: API.Server, view: PoolView }} props */
const Events = ({ server, view }) => html`
  <${Card}>
    <${EventList} query=${{ object: `server/${server.name}` }} version=${view.index} />
  <//>
`;

/** @type {Column<NonNullable<API.Server["facts"]>["storageRoots"][number]>[]} */
const ROOT_COLUMNS = [
  {
    id: "name", title: "Path", value: ({ path }) => path,
    note: (root) => root.identity ?? `${size(root.capacityMiB)}, ${root.isShared ? "shared" : "local"}`,
  },
];

/** @type {Column<{ name: string, cards: string[] }>[]} */
const BRIDGE_COLUMNS = [
  { id: "name", title: "Bridge", value: ({ name }) => name },
  { title: "NICs", value: ({ cards }) => cards.join(", ") },
];

/** @param {{ server: API.Server, view: PoolView }} props */
function Hardware({ server, view }) {
  const { value: detail } = useReading(
    async (signal) => (view.isPast ? undefined : get(`/servers/${part(server.name)}`, {}, signal)),
    `${server.name} ${view.isPast}`,
  );
  const { facts } = server;
  if (!server.roles.length) return html`<p class="note">This server is a witness. It only votes, and runs no machines.</p>`;
  if (!facts) return html`<p class="note">The server has not reported its hardware yet.</p>`;
  const { processor } = facts;
  return html`
    <div class="columns">
      <${Card} title="CPUs and memory">
        <${Facts}
          facts=${[
            ["CPU", processor?.model],
            ["The baseline hides", detail?.hiddenFeatures?.join(", ")],
            ["Threads", facts.processors],
            ["Memory", size(facts.totalMemoryMiB)],
            ["Reserved for Xen", size(facts.reservedMemoryMiB)],
            ["Hypervisor", facts.hypervisor],
            ["Guest types", facts.domainTypes.join(", ").toUpperCase()],
            ["Disk writes", facts.slowWriteMilliseconds && `slow, ${facts.slowWriteMilliseconds} ms`],
          ]}
        />
      <//>
      <${Card} title="Storage">
        <${Table} label="Storage" items=${facts.storageRoots} columns=${ROOT_COLUMNS} empty="None" />
      <//>
      <${Card} title="Network">
        <${Table} label="Bridges" items=${facts.bridges} columns=${BRIDGE_COLUMNS} empty="None" />
      <//>
      <${Card} title="Identity">
        <${Facts}
          facts=${[
            ["Address", server.apiAddress],
            ["Peer address", server.peerAddress],
            ["Migration address", facts.migrationAddress],
            ["iSCSI initiator", server.initiator],
            ["Votes for the master", server.isVoter === undefined ? undefined : server.isVoter ? "Yes" : "No"],
            ["Agent", server.session?.agentVersion],
            ["Joined", html`<${Time} at=${server.joinedAt} />`],
            ["Roles", server.roles.join(", ") || "Witness: it only votes"],
            ["Key", html`<code class="key">${server.key}</code>`],
          ]}
        />
      <//>
    </div>
  `;
}

/** @param {{ name: string }} props */
export function ServerScreen({ name }) {
  const view = usePool();
  const session = useSession();
  const [dialog, setDialog] = useState(/** @type {string | null} */ (null));
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  const server = view.named("servers", name);
  if (!server)
    return html`
      <${Heading} title=${name} />
      ${view.isComplete && html`
        <${Empty} icon="servers" title=${`There is no server ${name}`}>
          <a href="/ui/servers">Show all servers</a>
        <//>
      `}
    `;
  const mayChange = mayAct(session, "manager") && !view.blockedReason;
  const end = () => request("DELETE", `/servers/${part(name)}/maintenance`).then(() => setProblem(null), setProblem);
  const bringBack = () => request("POST", `/servers/${part(name)}/return`).then(() => setProblem(null), setProblem);
  const rename = (/** @type {string} */ next) => request("PATCH", `/servers/${part(name)}`, { body: { name: next } });
  const remove = () => leaveAfter(() => request("DELETE", `/servers/${part(name)}`).then(() => go("/ui/servers"))).catch(setProblem);
  const machines = view.machinesOn(name);
  const tabs = {
    machines: [`Machines ${machines.length}`, Machines],
    load: ["Load", Load],
    hardware: ["Hardware", Hardware],
    ...(mayAct(session, "manager") && { devices: ["Devices", ServerDevices] }),
    history: ["History", Events],
  };
  const total = server.capacity.memoryMiB || server.facts?.totalMemoryMiB || 1;
  return html`
    <p class="crumbs">
      <a href="/ui/servers">Servers</a>
    </p>
    <${Heading} title=${name} note=${server.isMaster || view.master === name ? "Server Pool Master" : undefined}>
      ${mayChange && server.inMaintenance && machines.length > 0 && html`
        <${Button} onClick=${() => setDialog("maintenance")}>Evacuate<//>
      `}
      ${mayChange && server.evacuated && server.isReachable && html`
        <${Button} kind="primary" onClick=${bringBack}>
          ${server.inMaintenance ? "End, and bring back" : "Bring back"} ${count(server.evacuated.length, "machine")}
        <//>
      `}
      ${mayChange &&
        (server.inMaintenance ? html`
          <${Button} kind=${server.evacuated ? "" : "primary"} onClick=${end}>
            End maintenance
          <//>
        ` : html`
          <${Button} onClick=${() => setDialog("maintenance")}>Maintenance<//>
        `)}
      ${mayChange && html`
        <${Menu}
          label="More actions"
          items=${[
            ["Rename", "edit", () => setDialog("rename")],
            Boolean(server.lease?.protectedMachines) && menuItem("fence", () => setDialog("fence")),
            server.isReachable && menuItem("update-servers", () => setDialog("update")),
            server.isReachable && menuItem("reboot-servers", () => setDialog("reboot")),
            !server.isReachable && server.status !== "dead" && menuItem("declare-dead", () => setDialog("dead")),
            menuItem("remove-server", () => attempt("remove-server", [name], remove)),
          ]}
        />
      `}
    <//>
    <${ProblemBox} problem=${problem} onDismiss=${() => setProblem(null)} />
    <${MaintenanceTasks} view=${view} name=${name} mayChange=${mayChange} />
    ${(server.failedChecks ?? []).map((check) => html`
      <div class="advice" key=${check.code}>
        <${Icon} name="error" />
        <div><strong>${check.cause}</strong> ${check.remedy}</div>
      </div>
    `)}
    <section class="card state">
      <div class="now">
        <${Status} status=${serverStatus(server.status)} />
        <p role="status">
          ${server.inMaintenance && server.isReachable ? maintenanceNote(server, view) : withRemedy(server.blockedReason, server.remedy)}
        </p>
        <${RemedyButton} remedy=${server.remedy} />
      </div>
      <${MemoryBar} server=${server} machines=${machines} widest=${total} />
      <${Facts}
        facts=${[
          [
            "Memory",
            isLost(server) ? size(server.capacity.memoryMiB) : `${size(server.free.memoryMiB)} of ${size(server.capacity.memoryMiB)} free`,
          ],
          [
            "Virtual CPUs",
            isLost(server)
              ? digits(server.capacity.virtualCPUs)
              : `${digits(server.free.virtualCPUs)} of ${digits(server.capacity.virtualCPUs)} free`,
          ],
          ["Network", isLost(server) ? undefined : bandwidth(server.free.networkKbps, server.capacity.networkKbps)],
          ["Lease", leaseNote(server.lease)],
          ["Reboot", rebootNote(server)],
          ["Unmanaged domains", server.unmanagedDomains?.map((domain) => domain.vm).join(", ")],
        ]}
      />
    </section>
    <${Tabs} label=${`About ${name}`} tabs=${tabs} server=${server} view=${view} />
    ${dialog === "maintenance" && html`<${MaintenanceDialog} server=${server} view=${view} onClose=${() => setDialog(null)} />`}
    ${dialog === "update" && html`<${UpdateDialog} name=${name} view=${view} onClose=${() => setDialog(null)} />`}
    ${dialog === "reboot" && html`<${RebootDialog} name=${name} onClose=${() => setDialog(null)} />`}
    ${dialog === "rename" && html`<${RenameDialog} name=${name} list="/ui/servers" send=${rename} onClose=${() => setDialog(null)} />`}
    ${dialog === "fence" && html`<${FenceDialog} server=${server} view=${view} onClose=${() => setDialog(null)} />`}
    ${dialog === "dead" && html`<${DeadDialog} server=${server} view=${view} onClose=${() => setDialog(null)} />`}
  `;
}
