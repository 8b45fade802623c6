// Evacuations, updates and rolling reboots: their questions and their progress. The pool does the work, so the page may be closed.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { arrivalNote } from "../base/maintenance.js";
import { count, digits, taskWord, withRemedy } from "../base/words.js";
import { Button, ProblemBox, Progress, useReading } from "./basics.js";
import { Confirmation, ReasonField, attempt } from "./confirmation.js";
import { Check, Dialog } from "./dialog.js";
import { Icon } from "./icon.js";

/** @param {boolean} isSet */
const flag = (isSet) => (isSet ? "true" : "false");

/** @param {{ machines: API.StayingMachine[] }} props */
const Staying = ({ machines }) => html`
  <ul class="names">
    ${machines.map((machine) => html`
      <li key=${machine.name}>
        <${Icon} name="close" size=${16} />
        ${machine.name}
        <span>${withRemedy(machine.cause, machine.remedy)}</span>
      </li>
    `)}
  </ul>
`;

/**
 * Before a server goes into maintenance: which machines cannot leave and why, and where the others go.
 * @param {{ server: API.Server, view: PoolView, onClose: () => void }} props
 */
export function MaintenanceDialog({ server, view, onClose }) {
  const { name } = server;
  const { value: plan, problem } = useReading((signal) => get(`/servers/${part(name)}/evacuation`, undefined, signal), name, view.index);
  const [failure, setFailure] = useState(/** @type {Problem | null} */ (null));
  const [leaving, staying] = [plan?.leaving ?? [], plan?.staying ?? []];
  const arrival = arrivalNote(server, view);
  const [reason, setReason] = useState("");
  const begin = () => request("PUT", `/servers/${part(name)}/maintenance`, { reason }).then(onClose, setFailure);
  const evacuate = () => request("POST", `/servers/${part(name)}/evacuation`, { reason }).then(onClose, setFailure);
  return html`
    <${Dialog} title=${`Maintenance of ${name}`} onClose=${onClose}>
      <div class="fields">
        <${ProblemBox} problem=${problem ?? failure} />
        <p>No machine starts on ${name} during its maintenance. Its machines run on until they leave.</p>
        ${plan?.majorityWarning && html`<p role="alert">${withRemedy(plan.majorityWarning.cause, plan.majorityWarning.remedy)}</p>`}
        ${staying.length > 0 && html`
          <h3>${count(staying.length, "machine")} cannot leave</h3>
          <${Staying} machines=${staying} />
        `}
        ${leaving.length > 0 && html`
          <h3>${count(leaving.length, "machine")} can leave</h3>
          <ul class="names">
            ${leaving.map((machine) => html`
              <li key=${machine.name}>
                <${Icon} name="done" size=${16} />
                ${machine.name}
                <span>
                  to ${machine.to}${machine.repository ? `, with its disks to ${machine.repository}` : ""}${
                    machine.isLive ? "" : ", paused during the migration"
                  }
                </span>
              </li>
            `)}
          </ul>
        `}
        ${arrival && html`<p class="note">${arrival} The maintenance does not stop this migration.</p>`}
        ${plan && !leaving.length && !staying.length && !arrival && html`<p class="note">No machine is on this server.</p>`}
        <${ReasonField} value=${reason} onInput=${(event) => setReason(event.target.value)} />
      </div>
      <footer>
        <${Button} onClick=${onClose}>Cancel<//>
        ${!server.inMaintenance && html`<${Button} kind=${leaving.length ? "" : "primary"} onClick=${begin}>Only begin<//>`}
        ${leaving.length > 0 && html`
          <${Button} kind="primary" onClick=${evacuate}>
            ${server.inMaintenance ? "Migrate" : "Begin, and migrate"} ${digits(leaving.length)}
          <//>
        `}
      </footer>
    <//>
  `;
}

/** @param {{ plan: API.RebootPlan }} props */
const RebootPlan = ({ plan }) => html`
  ${plan.servers.map(({ server, leaving, staying }, place) => html`
    <div key=${server}>
      <h3>${place + 1}. ${server}: ${count(leaving.length, "machine")} to migrate</h3>
      ${staying.length > 0 && html`<${Staying} machines=${staying} />`}
    </div>
  `)}
  ${plan.blockedReasons.map((obstacle) => html`
    <div class="advice" key=${obstacle.text}>
      <${Icon} name="error" />
      <div>${obstacle.text}</div>
    </div>
  `)}
`;

/**
 * Before a rolling reboot: the servers in their order, and all reasons against it.
 * @param {{ name?: string, onClose: () => void }} props `name` chooses one server
 */
export function RebootDialog({ name, onClose }) {
  const [ifNeeded, setIfNeeded] = useState(false);
  const [shutDown, setShutDown] = useState(false);
  const { value: plan, problem } = useReading(
    (signal) => get("/pool/reboot", { ...(name && { servers: name }), ifNeeded: flag(ifNeeded), shutDown: flag(shutDown) }, signal),
    `${name} ${ifNeeded} ${shutDown}`,
  );
  const servers = plan?.servers ?? [];
  return html`
    <${Confirmation}
      action="reboot-servers"
      names=${[name ?? ""]}
      title=${name ? `Reboot server ${name}?` : "Reboot one server after the other?"}
      isDisabled=${!plan || plan.blockedReasons.length > 0}
      onClose=${onClose}
      onSubmit=${() => request("POST", "/pool/reboot", { body: { servers: servers.map((entry) => entry.server), shutDown } })}>
      ${!name && html`
        <${Check} label="Only the servers that need a reboot" checked=${ifNeeded} onChange=${() => setIfNeeded(!ifNeeded)} />
      `}
      <${Check}
        label="Shut down the machines that cannot migrate, and start them again"
        checked=${shutDown}
        onChange=${() => setShutDown(!shutDown)}
      />
      <${ProblemBox} problem=${problem} />
      ${plan && html`<${RebootPlan} plan=${plan} />`}
    <//>
  `;
}

/**
 * Servers with the same updates share one list.
 * @param {{ servers: API.ServerUpdates[] }} props
 */
function UpdateLists({ servers }) {
  const keys = servers.map(({ packages }) => JSON.stringify(packages));
  const names = (/** @type {number} */ place) => servers.filter((_, other) => keys[other] === keys[place]).map(({ server }) => server);
  return servers.map(({ server, packages }, place) => keys.indexOf(keys[place]) === place && html`
    <div key=${server}>
      <h3>${names(place).join(", ")}: ${packages.length ? count(packages.length, "update") : "no updates"}</h3>
      ${packages.length > 0 && html`
        <ul class="names">
          ${packages.map(({ name, version, installedVersion }) => html`
            <li key=${name}>${name} <span>${installedVersion ?? "(new)"} → ${version}</span></li>
          `)}
        </ul>
      `}
    </div>
  `);
}

/**
 * Before an update: it begins a check, and shows the lists of that check and the plan of the reboot.
 * @param {{ name?: string, view: PoolView, onClose: () => void }} props `name` chooses one server
 */
export function UpdateDialog({ name, view, onClose }) {
  const [reboot, setReboot] = useState(true);
  const [shutDown, setShutDown] = useState(false);
  const begun = useReading(() => request("POST", "/pool/updates/check", { body: { servers: name ? [name] : undefined } }), `${name}`);
  const check = begun.value && (view.tasks.get(begun.value.task.id) ?? begun.value.task);
  const isDone = check?.status === "done";
  const lists = useReading(async (signal) => (isDone ? get("/pool/updates", undefined, signal) : undefined), `${isDone}`);
  const { value: plan, problem } = useReading(
    (signal) => get("/pool/reboot", { ...(name && { servers: name }), shutDown: flag(shutDown) }, signal),
    `${name} ${shutDown}`,
  );
  const servers = lists.value && lists.value.check === check?.id ? lists.value.servers : [];
  const hasUpdates = servers.some(({ packages }) => packages.length > 0);
  const due = servers.filter(({ needsReboot }) => needsReboot).map(({ server }) => server);
  const hasWork = hasUpdates || due.length > 0;
  return html`
    <${Confirmation}
      action="update-servers"
      names=${[name ?? ""]}
      title=${name ? `Update server ${name}?` : "Update one server after the other?"}
      isDisabled=${reboot ? !hasWork || plan?.blockedReasons.length !== 0 : !hasUpdates}
      onClose=${onClose}
      onSubmit=${() => check && request("POST", "/pool/updates", { body: { check: check.id, reboot, shutDown: reboot && shutDown } })}>
      <${ProblemBox} problem=${begun.problem ?? lists.problem ?? problem} />
      ${check && !isDone && html`<p role="status">${withRemedy(check.cause, check.remedy)}</p>`}
      ${lists.value && !servers.length && html`<p role="alert">Somebody else has begun a check or an update meanwhile. Check again.</p>`}
      <${UpdateLists} servers=${servers} />
      ${due.length > 0 && html`<p>A reboot is needed already: ${due.join(", ")}.</p>`}
      ${hasWork && html`<${Check} label="Reboot afterwards, if needed" checked=${reboot} onChange=${() => setReboot(!reboot)} />`}
      ${hasWork && reboot && html`
        <${Check}
          label="Shut down the machines that cannot migrate, and start them again"
          checked=${shutDown}
          onChange=${() => setShutDown(!shutDown)}
        />
        ${plan && html`<${RebootPlan} plan=${plan} />`}
        ${Boolean(plan?.blockedReasons.length) && html`<p class="note">You can install the updates without the reboot.</p>`}
      `}
    <//>
  `;
}

/** @type {Set<API.Task["kind"]>} */
export const SERVER_TASKS = new Set(["evacuate", "return", "shut-down-server"]);

/**
 * The newest rolling reboot or update, and the newest task of a server, while it runs or if it has failed within the last hour.
 * @param {{ view: PoolView, name?: string, mayChange: boolean }} props
 */
export function MaintenanceTasks({ view, name, mayChange }) {
  const tasks = view.once("tasks by number", () => [...view.tasks.values()].sort((a, b) => b.id - a.id));
  const shown = [
    tasks.find((task) => task.kind === "reboot-pool" || task.kind === "update-pool"),
    tasks.find((task) => SERVER_TASKS.has(task.kind) && task.target === name),
  ].filter(Boolean).filter(({ status, endedAt }) =>
    status === "running" || (status === "failed" && endedAt && Date.now() - Date.parse(endedAt) < 3_600_000));
  const cancel = (/** @type {API.Task} */ task) =>
    attempt("cancel-task", [`“${taskWord(task.kind)} ${task.target}”`], () => request("DELETE", `/tasks/${part(task.id)}`));
  return shown.map((task) =>
    task.status === "failed" ? html`
      <div class="advice" key=${task.id}>
        <${Icon} name="error" />
        <div><strong>${taskWord(task.kind)} ${task.target}:</strong> ${withRemedy(task.cause, task.remedy)}</div>
      </div>
    ` : html`
      <section class="card state" key=${task.id}>
        <div class="now">
          <strong>${taskWord(task.kind)} ${task.target}</strong>
          <p role="status">${withRemedy(task.cause, task.remedy)}</p>
          ${mayChange && html`<${Button} kind="small ghost" onClick=${() => cancel(task)}>Cancel task<//>`}
        </div>
        <${Progress} permille=${task.progress?.permille} label=${`${taskWord(task.kind)} ${task.target}`} />
      </section>
    `,
  );
}
