// All servers with their load, and the rules between machines.
import { html, useState } from "../base/preact.js";
import { listOf, without } from "../base/addresses.js";
import { part, request } from "../base/api.js";
import { rebootNote } from "../base/maintenance.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, isLost, serverStatus, size } from "../base/words.js";
import { Button, Card, Empty, Heading, IconButton, Tabs } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Field, FormDialog, ifChanged } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { MaintenanceTasks, RebootDialog, UpdateDialog } from "../components/maintenance.js";
import { Meter, Table } from "../components/table.js";
import { Balance, Failures } from "./capacity.js";
import { PoolDevices } from "./passthrough.js";

/** @param {API.Server} server @param {keyof API.Resources} field */
const used = (server, field) => (server.capacity[field] ? 1 - server.free[field] / server.capacity[field] : 0);

/** @type {Column<API.Server>[]} */
const COLUMNS = [
  { id: "name", title: "Name", width: [120, 1], value: ({ name }) => name, link: ({ name }) => `/ui/servers/${part(name)}` },
  { id: "status", title: "Status", width: [130, 1], status: (server) => serverStatus(server.status) },
  {
    id: "machines", title: "Machines", width: [80], rank: 2, kind: "number", value: (server) => server.machineCount,
    draw: (server) => (server.roles.length ? digits(server.machineCount) : "Witness"),
  },
  {
    id: "memory",
    width: [150, 1.5],
    title: "Memory",
    isOnPhone: true,
    value: (server) => used(server, "memoryMiB"),
    draw: (server) => server.roles.length > 0 && !isLost(server) &&
      html`<${Meter} share=${used(server, "memoryMiB")} note=${`${size(server.free.memoryMiB)} free`} />`,
  },
  {
    id: "cpus",
    width: [150, 1.5],
    rank: 3,
    title: "Virtual CPUs",
    value: (server) => used(server, "virtualCPUs"),
    draw: (server) => server.roles.length > 0 && !isLost(server) &&
      html`<${Meter} share=${used(server, "virtualCPUs")} note=${`${digits(server.free.virtualCPUs)} free`} />`,
  },
  {
    id: "versions",
    width: [120, 1.5],
    rank: 1,
    title: "Versions",
    draw: (server) => html`
      <span class="phase">
        <span>Xen ${server.facts?.hypervisor ?? "unknown"}, ovm ${server.session?.agentVersion ?? "unknown"}</span>
        ${rebootNote(server) && html`
          <${Status} status=${{ symbol: "reboot", tone: "warn", word: server.isGoingDown ? "Going down" : "Reboot needed" }} />
        `}
      </span>
    `,
  },
];

/** @param {{ view: PoolView }} props */
const Servers = ({ view }) => html`
  <${Table}
    label="Servers"
    items=${view.list("servers")}
    columns=${COLUMNS}
    rowHeight=${56}
    narrowHeight=${104}
    empty=${html`<${Empty} icon="servers" title="No servers">Create a join token in the settings.<//>`}
  />
`;

const SCOPES = [["group", "within each group separately"], ["pool", "across groups"]];
const SCOPE_HELP = "Only a manager can set or remove the tags of a rule across groups.";

/** @param {{ onClose: () => void }} props */
function RuleDialog({ onClose }) {
  const isManager = mayAct(useSession(), "manager");
  const list = (/** @type {string} */ text) => text.split(/[\s,]+/).filter(Boolean);
  return html`
    <${FormDialog}
      title="New rule"
      action="Create"
      onClose=${onClose}
      onSubmit=${(form) =>
        request("POST", "/rules", {
          body: {
            name: form.get("name"),
            kind: form.get("kind"),
            strength: form.get("strength"),
            machines: list(form.get("machines")),
            tags: list(form.get("tags")),
            scope: form.get("scope") || undefined,
          },
        })
      }>
      <${Field} label="Name" name="name" required data-focus placeholder="web-apart" />
      <${Field}
        label="The machines run"
        name="kind"
        value="anti-affinity"
        options=${[
          ["anti-affinity", "on different servers"],
          ["affinity", "on the same server"],
        ]}
      />
      <${Field}
        label="If that is not possible"
        name="strength"
        value="hard"
        options=${[
          ["hard", "they do not start"],
          ["soft", "they start anyway"],
        ]}
      />
      <${Field} label="Machines" name="machines" placeholder="web01, web02" />
      <${Field} label="Or all machines with a tag" name="tags" placeholder="role=web" />
      ${isManager && html`
        <${Field}
          label="The rule applies"
          name="scope"
          value=""
          options=${[["", "automatic: a tag counts within each group"], ...SCOPES]}
          help=${SCOPE_HELP}
        />
      `}
    <//>
  `;
}

/** @param {{ rule: API.Rule, onClose: () => void }} props */
function ChangeRuleDialog({ rule, onClose }) {
  const hasScope = mayAct(useSession(), "manager") && Boolean(rule.scope);
  const send = (/** @type {Form} */ form) => {
    const strength = /** @type {API.Rule["strength"]} */ (form.get("strength"));
    const [machines, tags] = [listOf(form.get("machines")), listOf(form.get("tags"))];
    const body = {
      // The pool takes a request that names the strength as the confirmation.
      strength: rule.isUnconfirmed ? strength : ifChanged(strength, rule.strength),
      scope: hasScope ? ifChanged(/** @type {API.Rule["scope"]} */ (form.get("scope")), rule.scope) : undefined,
      ...{ addMachines: without(machines, rule.machines), removeMachines: without(rule.machines, machines) },
      ...{ addTags: without(tags, rule.tags), removeTags: without(rule.tags, tags) },
    };
    return request("PATCH", `/rules/${part(rule.name)}`, { body });
  };
  const strengths = [["hard", "Hard: it prevents starts"], ["soft", "Soft: it only influences the choice of the server"]];
  return html`
    <${FormDialog} title=${`Change rule ${rule.name}`} action="Save" onClose=${onClose} onSubmit=${send}>
      <${Field} label="Strength" name="strength" value=${rule.strength} options=${strengths} />
      <${Field} label="Machines" name="machines" value=${rule.machines.join(", ")} data-focus />
      <${Field} label="And all machines with a tag" name="tags" value=${rule.tags.join(", ")} />
      ${hasScope && html`<${Field} label="The rule applies" name="scope" value=${rule.scope} options=${SCOPES} help=${SCOPE_HELP} />`}
    <//>
  `;
}

/** @type {Column<API.Rule>[]} */
const RULE_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  {
    title: "Status",
    status: ({ broken }) =>
      (broken.length ? { symbol: "error", tone: "warn", word: "Violated" } : { symbol: "done", tone: "good", word: "Met" }),
    note: ({ broken }) => broken.length > 0 && `on ${broken.map(({ server }) => server).join(", ")}`,
  },
  {
    title: "Type",
    value: ({ kind, strength, scope, tags, isUnconfirmed }) =>
      [
        kind === "affinity" ? "Affinity" : "Anti-affinity",
        strength,
        tags.length > 0 && SCOPES.find(([word]) => word === scope)?.[1],
        isUnconfirmed && "weakened by the upgrade",
      ].filter(Boolean).join(", "),
  },
  { title: "Set by", value: ({ author }) => author && `a ${author}` },
  { title: "Machines", value: ({ machines, tags }) => [...machines, ...tags].join(", ") },
];

/** @param {{ view: PoolView, canAct: boolean }} props */
function Rules({ view, canAct }) {
  const [isCreating, setIsCreating] = useState(false);
  const [edited, setEdited] = useState(/** @type {API.Rule | null} */ (null));
  const rules = view.list("rules");
  const isManager = mayAct(useSession(), "manager");
  return html`
    <${Card}
      title="Rules"
      actions=${
        canAct && html`
          <${Button} kind="small" icon="plus" onClick=${() => setIsCreating(true)}>
            New rule
          <//>
        `
      }>
      <${Table}
        label="Rules"
        items=${rules}
        columns=${RULE_COLUMNS}
        textOf=${({ name }) => name}
        actions=${(rule) => canAct && (isManager || rule.author !== "manager") && html`
          <${IconButton} icon="edit" label=${`Change rule ${rule.name}`} onClick=${() => setEdited(rule)} />
          <${IconButton}
            icon="trash"
            label=${`Delete rule ${rule.name}`}
            onClick=${() => attempt("delete-rule", [rule.name], () => request("DELETE", `/rules/${part(rule.name)}`))}
          />
        `}
        empty=${html`<${Empty} icon="migrate" title="No rules">Rules keep machines on the same server, or apart.<//>`}
      />
      ${edited && html`<${ChangeRuleDialog} rule=${edited} onClose=${() => setEdited(null)} />`}
      ${isCreating && html`<${RuleDialog} onClose=${() => setIsCreating(false)} />`}
    <//>
  `;
}

export function ServersScreen() {
  const view = usePool();
  const session = useSession();
  const broken = view.list("rules").filter((rule) => rule.broken.length).length;
  const [isUpdating, setIsUpdating] = useState(false);
  const [isRebooting, setIsRebooting] = useState(false);
  const mayChange = mayAct(session, "manager") && !view.blockedReason;
  return html`
    <${Heading}
      title="Servers"
      note=${view.pool && `${count(view.servers.size, "server")}, ${size(view.pool.free.memoryMiB)} free`}>
      ${mayChange && html`<${Button} icon="download" onClick=${() => setIsUpdating(true)}>Check for updates<//>`}
      ${mayChange && html`<${Button} icon="reboot" onClick=${() => setIsRebooting(true)}>Rolling reboot<//>`}
      ${mayChange && mayAct(session, "administrator") && html`<a class="button" href="/ui/self-test">Self-test</a>`}
    <//>
    <${MaintenanceTasks} view=${view} mayChange=${mayChange} />
    ${isUpdating && html`<${UpdateDialog} view=${view} onClose=${() => setIsUpdating(false)} />`}
    ${isRebooting && html`<${RebootDialog} onClose=${() => setIsRebooting(false)} />`}
    <${Tabs}
      label="Servers and rules"
      tabs=${{
        servers: ["Servers", Servers],
        rules: [`Rules${broken ? ` (${broken} violated)` : ""}`, Rules],
        failures: ["Failures", Failures],
        ...(session.account?.seesWholePool && { balance: ["Balance", Balance] }),
        devices: ["Devices", PoolDevices],
      }}
      view=${view}
      canAct=${mayChange}
    />
  `;
}
