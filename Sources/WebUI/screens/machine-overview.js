// The facts in the first tab of a machine's page, with the picture of its screen. A click on a figure opens the form that changes it.
import { html } from "../base/preact.js";
import { markedAddresses } from "../base/addresses.js";
import { get, part } from "../base/api.js";
import { hasConsole } from "../base/screen-pictures.js";
import { useSession } from "../base/session.js";
import { useTicks } from "../base/usage.js";
import { duration, fullMoment, size } from "../base/words.js";
import { BACKUP_LOOKS } from "../components/backup-parts.js";
import { Facts, useReading } from "../components/basics.js";
import { FIRMWARES, SYSTEMS } from "../components/hardware-fields.js";
import { Icon } from "../components/icon.js";
import { protectionNote } from "../components/protection.js";
import { ScreenPicture } from "../components/screen-picture.js";

/** @param {{ at: string, after?: string }} props */
function Age({ at, after = "" }) {
  const age = Date.now() - Date.parse(at);
  useTicks(age < 100000 ? 1000 : 30000);
  return html`<time datetime=${at} title=${fullMoment(at)}>${duration(age)}${after}</time>`;
}

/** @param {{ machine: API.Machine, view: PoolView }} props */
function LastBackup({ machine, view }) {
  const tasks = [...view.tasks.values()].filter(({ target, kind }) => target === machine.name && /back-?up/.test(kind));
  const read = (/** @type {AbortSignal} */ signal) => get("/backup-status", { consistency: "stale", vm: machine.name }, signal);
  const { value } = useReading(read, machine.id, `${tasks.map(({ status }) => status)} ${useTicks(60000)}`);
  const results = value?.machines[0]?.results;
  if (!results) return "–";
  const time = results.flatMap((result) => result.time ?? []).sort().at(-1);
  const bad = results.find(({ status }) => status === "overdue" || status === "failed");
  const fault = bad && BACKUP_LOOKS[bad.status];
  return html`
    <a href=${`/ui/vms/${part(machine.name)}?tab=backups`}>${time ? html`<${Age} at=${time} after=" ago" />` : "Never"}</a>
    ${fault && html`<div class="bad">${fault.word}</div>`}
  `;
}

/** @type {Record<string, string>} */
const GUARDED = {
  "preferred-servers": "preferred servers", cap: "CPU cap", cpu_weight: "CPU weight", disk_iops: "limit of disk requests",
  disk_mib_per_second: "limit of disk traffic", vif_mbit_per_second: "limit of network traffic",
};

/** @param {API.Limits} limits */
const limitWords = ({ cpuCap, cpuWeight, diskIOPS, diskMiBPerSecond, interfaceMbps }) =>
  [
    cpuCap && `CPU cap ${cpuCap} %`,
    cpuWeight && `CPU weight ${cpuWeight}`,
    diskIOPS && `each disk ${diskIOPS} requests/s`,
    diskMiBPerSecond && `each disk ${diskMiBPerSecond} MiB/s`,
    interfaceMbps && `each interface ${interfaceMbps} Mb/s`,
  ].filter(Boolean).join(", ");

/** @param {string[]} words */
const managersValues = (words) => html`
  ${words.map((word) => GUARDED[word] ?? word.replace(/^tag:/, "tag ")).join(", ")}
  <div class="note">Only a manager can change that.</div>
`;

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView, canAct: boolean, children: Drawing }} props */
export function Overview({ machine, detail, view, canAct, children }) {
  const hasBackups = useSession().features.includes("storage") && !view.isPast;
  /** @param {string} field @param {Drawing} value @param {string} [kind] */
  const changeable = (field, value, kind = "") =>
    canAct && value ? html`
      <a class=${`changeable ${kind}`} href=${`/ui/vms/${part(machine.name)}/edit?field=${field}`} title="Change">
        ${value}<${Icon} name="edit" size=${13} />
      </a>
    ` : value;
  const tags = Object.entries(machine.tags ?? {});
  const further = machine.tagCount - tags.length;
  const isUp = machine.bootedAt && hasConsole(machine) && !view.isPast;
  const isProtecting = view.pool?.highAvailability?.status === "on" && machine.server;
  return html`
    <div class="overview">
      <div class="about">
        ${detail?.description && html`<p class="description">${changeable("description", detail.description)}</p>`}
        <${Facts}
          facts=${[
            ["Server", machine.server && html`<a href=${`/ui/servers/${part(machine.server)}`}>${machine.server}</a>`],
            ["Address", machine.addresses && markedAddresses(machine).map((address) => html`<div key=${address}>${address}</div>`)],
            ["Uptime", isUp ? html`<${Age} at=${machine.bootedAt} />` : undefined],
            ["Memory", changeable("memoryMiB", size(machine.requirements.memoryMiB))],
            ["Virtual CPUs", changeable("virtualCPUs", machine.requirements.virtualCPUs)],
            ["Limits", changeable("cpuCap", detail?.limits && limitWords(detail.limits))],
            ["Last backup", hasBackups ? html`<${LastBackup} machine=${machine} view=${view} />` : undefined],
            ["Type", machine.requirements.domainType.toUpperCase()],
            ["Operating system", changeable("os", detail?.os && SYSTEMS[detail.os])],
            ["Firmware", changeable("firmware", detail?.firmware && FIRMWARES[detail.firmware])],
            ["Protection", isProtecting ? changeable("protect", protectionNote(machine)) : undefined],
            ["Set by a manager", machine.setByManager && managersValues(machine.setByManager)],
            ["Owner", machine.owner],
            ["Group", changeable("group", machine.group)],
            ["Seen outside the pool", machine.unmanagedDomains?.map(({ domain, server }) => `domain ${domain} on ${server}`).join(", ")],
            ["Saved state", machine.savedState && (machine.savedState.sharedRoot ?? `on ${machine.savedState.server}`)],
          ]}
        />
        <div class="tag-list">
          ${tags.map(([key, value]) => html`
            <a key=${key} class="label" href=${`/ui/vms?tag=${part(key)}${value ? part(`=${value}`) : ""}`}><b>${key}</b> ${value}</a>
          `)}
          ${further > 0 && html`<span class="note">and ${further} more</span>`}
          ${canAct && changeable("tags", machine.tagCount ? "Change the tags" : "Add tags", "hint")}
          ${canAct && detail && !detail.description && changeable("description", "Add a description", "hint")}
        </div>
        ${children}
      </div>
      ${canAct && html`<${ScreenPicture} key=${machine.id} machine=${machine} detail=${detail} view=${view} />`}
    </div>
  `;
}
