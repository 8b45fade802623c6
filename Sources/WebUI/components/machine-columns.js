// The columns of the list of machines. People choose them, and the browser keeps the choice.
import { html, useState } from "../base/preact.js";
import { markedAddresses } from "../base/addresses.js";
import { part } from "../base/api.js";
import { hasConsole, hasDisplay } from "../base/screen-pictures.js";
import { duration, size } from "../base/words.js";
import { Button } from "./basics.js";
import { Check, Dialog } from "./dialog.js";
import { Icon } from "./icon.js";
import { MachineStatus, QuickAction } from "./machine-parts.js";

const KEY = "ovm.columns";
/** @typedef {Column<API.Machine> & { id: string }} MachineColumn */

/** @param {string} [text] */
const words = (text) => (text ? html`<span title=${text}>${text}</span>` : undefined);

/** @param {API.Machine} machine */
function drawTags({ tags = {} }) {
  const all = Object.entries(tags).map(([key, value]) => (value ? `${key}=${value}` : key));
  if (!all.length) return undefined;
  return html`<span title=${all.join(", ")}>${all.slice(0, 4).map((tag) => html`<span class="label">${tag}</span>`)}</span>`;
}

/** @param {number} [share] */
const drawShare = (share) =>
  share === undefined ? undefined : html`
    <span class="use" title="The average of the last 10 minutes">
      <span class="share"><i style=${{ width: `${100 * share}%` }}></i></span>
      ${`${Math.round(100 * share)} %`}
    </span>
  `;

/**
 * The name, and all columns that people can choose.
 * @param {{ shareOf: (machine: API.Machine) => number | undefined, isPast: boolean }} sources
 * @returns {MachineColumn[]}
 */
export const machineColumns = ({ shareOf, isPast }) => [
  {
    id: "name", title: "Name", width: [96, 1.6], sort: true,
    draw: (machine, tabindex) => html`<a href=${`/ui/vms/${part(machine.name)}`} tabindex=${tabindex}>${machine.name}</a>`,
  },
  { id: "status", title: "Status", width: [90, 1.4], sort: true, draw: (machine) => html`<${MachineStatus} machine=${machine} />` },
  {
    id: "address", title: "Address", width: [124, 1.3], rank: 1, isOnPhone: true,
    draw: ({ addresses, reservedAddresses }) => {
      if (!addresses?.length) return undefined;
      const first = reservedAddresses?.includes(addresses[0]) ? html`<i>${addresses[0]}</i>` : addresses[0];
      const title = markedAddresses({ addresses, reservedAddresses }).join(", ");
      return html`<span title=${title}>${first}${addresses.length > 1 && ` +${addresses.length - 1}`}</span>`;
    },
  },
  { id: "server", title: "Server", width: [64, 0.8], rank: 2, sort: true, draw: (machine) => words(machine.server) },
  { id: "cpu", title: "CPU use", width: [78], rank: 3, sort: true, kind: "number", draw: (machine) => drawShare(shareOf(machine)) },
  { id: "cpus", title: "CPUs", width: [50], rank: 5, sort: true, kind: "number", draw: (machine) => machine.requirements.virtualCPUs },
  {
    id: "memory", title: "Memory", width: [70], rank: 4, sort: true, kind: "number",
    draw: (machine) => size(machine.requirements.memoryMiB),
  },
  {
    id: "uptime", title: "Uptime", width: [68], rank: 6, sort: true, kind: "number",
    draw: (machine) =>
      machine.bootedAt && hasConsole(machine) && !isPast ? duration(Date.now() - Date.parse(machine.bootedAt)) : undefined,
  },
  { id: "owner", title: "Group or owner", width: [112, 1.1], rank: 7, sort: true, draw: ({ group, owner }) => words(group ?? owner) },
  { id: "tags", title: "Tags", width: [90, 1.6], rank: 8, draw: drawTags },
];

/**
 * @param {string | null} blockedReason
 * @returns {MachineColumn}
 */
export const actionColumn = (blockedReason) => ({
  id: "action",
  title: "Action",
  width: [138],
  kind: "action",
  draw: (machine, tabindex) => {
    const kind = hasDisplay(machine) ? "display" : "console";
    return html`
      <${QuickAction} machine=${machine} tabindex=${tabindex} blockedReason=${blockedReason} />
      <a
        class="icon-button"
        hidden=${!hasConsole(machine)}
        href=${`/ui/vms/${part(machine.name)}/${kind}`}
        tabindex=${tabindex}
        aria-label=${`Open the ${kind}`}
        title=${`Open the ${kind} of ${machine.name}`}>
        ${hasConsole(machine) && html`<${Icon} name=${kind} />`}
      </a>
    `;
  },
});

const STANDARD = ["status", "address", "server", "cpu", "memory", "tags"];

/**
 * The ids of the chosen columns, and a function that changes them. Undefined brings back the standard ones.
 * @returns {[string[], (ids?: string[]) => void]}
 */
export function useChosenColumns() {
  const read = () => localStorage.getItem(KEY)?.split(" ") ?? STANDARD;
  const [ids, setIds] = useState(read);
  const choose = (/** @type {string[] | undefined} */ next) => {
    if (next) localStorage.setItem(KEY, next.join(" "));
    else localStorage.removeItem(KEY);
    setIds(read());
  };
  return [ids, choose];
}

/** @param {{ columns: MachineColumn[], chosen: string[], onChoose: (ids?: string[]) => void }} props */
export function ColumnChoice({ columns, chosen, onChoose }) {
  const [isOpen, setIsOpen] = useState(false);
  const toggle = (/** @type {string} */ id) => onChoose(chosen.includes(id) ? chosen.filter((other) => other !== id) : [...chosen, id]);
  return html`
    <${Button} kind="column-choice" icon="settings" onClick=${() => setIsOpen(true)}>Columns<//>
    ${isOpen && html`
      <${Dialog} title="Columns" onClose=${() => setIsOpen(false)}>
        <div class="fields">
          <div class="pair">
            ${columns.slice(1).map(({ id, title }) => html`
              <${Check} key=${id} label=${title} checked=${chosen.includes(id)} onChange=${() => toggle(id)} />
            `)}
          </div>
          <p class="note">This browser keeps your choice. A narrow list leaves out some columns.</p>
        </div>
        <footer>
          <${Button} onClick=${() => onChoose()}>Standard columns<//>
          <${Button} kind="primary" onClick=${() => setIsOpen(false)}>Done<//>
        </footer>
      <//>
    `}
  `;
}
