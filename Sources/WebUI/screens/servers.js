// All servers with their load, and the rules between machines.
import { html, useState } from "../base/preact.js";
import { listOf, without } from "../base/addresses.js";
import { part, request } from "../base/api.js";
import { rebootNote } from "../base/maintenance.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, isLost, percent, serverStatus, size } from "../base/words.js";
import { Button, Card, Empty, Heading, IconButton, Tabs } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Field, FormDialog, ifChanged } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { MaintenanceTasks, RebootDialog } from "../components/maintenance.js";
import { Rows } from "../components/rows.js";
import { Balance, Failures } from "./capacity.js";

/** @param {API.Server} server @param {keyof API.Resources} field */
const used = (server, field) => (server.capacity[field] ? 1 - server.free[field] / server.capacity[field] : 0);
/** @param {{ server: API.Server, field: keyof API.Resources, free: string }} props */
const Load = ({ server, field, free }) => isLost(server) ? "–" : html`
  <span class="load">
    <span class="share" aria-hidden="true">
      <span style=${{ width: percent(used(server, field)).replace(" ", "") }}></span>
    </span>
    <span>${percent(used(server, field))}</span>
    <small>${free} free</small>
  </span>
`;

/** @type {Column<API.Server>[]} */
const COLUMNS = [
  {
    id: "name",
    width: [120, 1],
    title: "Name",
    draw: (server, tabindex) => html`
      <a href=${`/ui/servers/${part(server.name)}`} tabindex=${tabindex}>
        ${server.name}
      </a>
    `,
  },
  { id: "status", title: "Status", width: [130, 1], draw: (server) => html`<${Status} status=${serverStatus(server.status)} />` },
  {
    id: "machines", title: "Machines", width: [80], rank: 2, kind: "number",
    draw: (server) => (server.roles.length ? digits(server.machineCount) : "Witness"),
  },
  {
    id: "memory",
    width: [150, 1.5],
    title: "Memory",
    draw: (server) => server.roles.length > 0 && html`<${Load} server=${server} field="memoryMiB" free=${size(server.free.memoryMiB)} />`,
  },
  {
    id: "cpus",
    width: [150, 1.5],
    rank: 3,
    title: "Virtual CPUs",
    draw: (server) => server.roles.length > 0 && html`<${Load} server=${server} field="virtualCPUs" free=${digits(server.free.virtualCPUs)} />`,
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
const Servers = ({ view }) =>
  view.servers.size ? html`
    <${Rows}
      label="Servers"
      layout="server-rows"
      items=${view.list("servers")}
      columns=${COLUMNS}
      rowHeight=${56}
      narrowHeight=${104}
    />
  ` : (
    view.isComplete && html`
      <${Empty} icon="servers" title="No servers">
        Create a join token in the settings.
      <//>
    `
  );

/** @param {{ onClose: () => void }} props */
function RuleDialog({ onClose }) {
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
    <//>
  `;
}

/** @param {{ rule: API.Rule, onClose: () => void }} props */
function ChangeRuleDialog({ rule, onClose }) {
  const send = (/** @type {Form} */ form) => {
    const [machines, tags] = [listOf(form.get("machines")), listOf(form.get("tags"))];
    const body = {
      strength: ifChanged(/** @type {API.Rule["strength"]} */ (form.get("strength")), rule.strength),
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
    <//>
  `;
}

/** @param {{ view: PoolView, canAct: boolean }} props */
function Rules({ view, canAct }) {
  const [isCreating, setIsCreating] = useState(false);
  const [edited, setEdited] = useState(/** @type {API.Rule} */ (null));
  const rules = view.list("rules");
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
      ${rules.length ? html`
        <table class="plain">
          <thead>
            <tr>
              <th>Name</th>
              <th>Effect</th>
              <th>Machines</th>
              <th>Now</th>
              <th>
                <span class="hidden">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            ${rules.map((rule) => html`
              <tr key=${rule.id}>
                <td>
                  <b>${rule.name}</b>
                </td>
                <td>
                  ${rule.kind === "affinity" ? "Together" : "Apart"}, ${rule.strength}
                </td>
                <td>${[...rule.machines, ...rule.tags].join(", ")}</td>
                <td>
                  ${rule.broken.length ? html`
                    <${Status}
                      status=${{
                        symbol: "error",
                        tone: "warn",
                        word: `Broken on ${rule.broken.map((breach) => breach.server).join(", ")}`,
                      }}
                    />
                  ` : html`
                    <${Status} status=${{ symbol: "done", tone: "good", word: "Kept" }} />
                  `}
                </td>
                <td>
                  ${canAct && html`
                    <${IconButton} icon="edit" label=${`Change rule ${rule.name}`} onClick=${() => setEdited(rule)} />
                    <${IconButton}
                      icon="trash"
                      label=${`Delete rule ${rule.name}`}
                      onClick=${() => attempt("delete-rule", [rule.name], () => request("DELETE", `/rules/${part(rule.name)}`))}
                    />
                  `}
                </td>
              </tr>
            `)}
          </tbody>
        </table>
      ` : html`
        <${Empty} icon="migrate" title="No rules">
          Rules keep machines on the same server, or apart.
        <//>
      `}
      ${edited && html`<${ChangeRuleDialog} rule=${edited} onClose=${() => setEdited(null)} />`}
      ${isCreating && html`<${RuleDialog} onClose=${() => setIsCreating(false)} />`}
    <//>
  `;
}

export function ServersScreen() {
  const view = usePool();
  const session = useSession();
  const broken = view.list("rules").filter((rule) => rule.broken.length).length;
  const [isRebooting, setIsRebooting] = useState(false);
  const mayChange = mayAct(session, "manager") && !view.blockedReason;
  return html`
    <${Heading}
      title="Servers"
      note=${view.pool && `${count(view.servers.size, "server")}, ${size(view.pool.free.memoryMiB)} free`}>
      ${mayChange && html`<${Button} icon="reboot" onClick=${() => setIsRebooting(true)}>Rolling reboot<//>`}
    <//>
    <${MaintenanceTasks} view=${view} mayChange=${mayChange} />
    ${isRebooting && html`<${RebootDialog} onClose=${() => setIsRebooting(false)} />`}
    <${Tabs}
      label="Servers and rules"
      tabs=${{
        servers: ["Servers", Servers],
        rules: [`Rules${broken ? ` (${broken} broken)` : ""}`, Rules],
        failures: ["Failures", Failures],
        ...(session.account?.seesWholePool && { balance: ["Balance", Balance] }),
      }}
      view=${view}
      canAct=${mayChange}
    />
  `;
}
