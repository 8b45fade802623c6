// A change that waits for the next start of its machine.
import { html } from "../base/preact.js";
import { allows, changeAtOnce } from "../base/actions.js";
import { part, request } from "../base/api.js";
import { size } from "../base/words.js";
import { Button } from "./basics.js";
import { Check } from "./dialog.js";
import { CPU_MODES, FIRMWARES, SYSTEMS } from "./hardware-fields.js";
import { Icon } from "./icon.js";
import { attemptOn } from "./machine-parts.js";
import { bootWords } from "./setting-fields.js";

/** @param {Omit<API.NextStart, "configuration">} values */
const facts = (values) => [
  ["Memory", size(values.memoryMiB)],
  ["Virtual CPUs", values.virtualCPUs],
  ["Maximum memory", size(values.maximumMemoryMiB)],
  ["Maximum CPUs", values.maximumVirtualCPUs],
  ["CPU features", values.cpu && CPU_MODES[values.cpu]],
  ["Boot order", bootWords(values.bootOrder) || "not specified"],
  ["Firmware", values.firmware && FIRMWARES[values.firmware]],
  ["Operating system", values.os ? SYSTEMS[values.os] : "not specified"],
  ["Display", values.asksForDisplay ? "on" : "off"],
  ["Disks", values.disks.map(({ device, path }) => `${device} (${path?.split("/").pop() ?? "empty"})`).join(", ") || "none"],
  ["Networks", values.networks.join(", ") || "none"],
  ["PCI and USB", values.devices?.join(", ") || "none"],
];

/**
 * Lets the change of a device wait. It is absent while nothing can wait.
 * @param {{ machine: API.Machine }} props
 */
export const NextStartCheck = ({ machine }) =>
  Boolean(machine.server || machine.hasNextStart) && html`
    <${Check} name="later" label="At the next start" help="The change waits for a stop or a reboot." />
  `;

/** @param {Form} form */
export const nextStartQuery = (form) => (form.has("later") ? { atNextStart: /** @type {const} */ ("true") } : undefined);

/**
 * `detail`: the answer about the single machine. Only that has the values.
 * @param {{ machine: API.Machine, detail?: API.Machine, canAct?: boolean }} props
 */
export function NextStartNotice({ machine, detail, canAct }) {
  if (!machine.hasNextStart) return null;
  const networks = detail?.requirements.interfaces.map(({ bridge }) => bridge) ?? [];
  const present = detail?.nextStart && facts({ asksForDisplay: false, disks: [], networks, ...detail, ...detail.requirements });
  const lines = present && detail.nextStart && facts(detail.nextStart)
    .map(([word, value], index) => value !== present[index][1] && `${word}: ${present[index][1]} → ${value}`)
    .filter(Boolean);
  const obstacle = detail?.nextStart?.blockedReason;
  const send = () => request("PATCH", `/vms/${part(machine.name)}`, { body: { discardNextStart: true } });
  return html`
    <div class="advice next-start" role="status">
      <${Icon} name="clock" />
      <div>
        <strong>A change waits for the next start.</strong>
        ${lines && (lines.length ? lines : ["The vm.cfg changes."]).map((line) => html`<p key=${line}>${line}</p>`)}
        ${obstacle && html`<p class="obstacle"><b>A reboot would not apply it now.</b> ${obstacle}</p>`}
      </div>
      ${canAct && html`
        <span>
          ${detail?.nextStart && !obstacle && allows(machine, "reboot") && html`
            <${Button} kind="small" icon="reboot" onClick=${() => attemptOn(machine, "reboot", { isOwnPage: true })}>Reboot now<//>
          `}
          <${Button} kind="small" onClick=${() => changeAtOnce(machine, "Discard", send)}>Discard<//>
        </span>
      `}
    </div>
  `;
}
