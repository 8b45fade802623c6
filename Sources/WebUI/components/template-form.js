// The settings of a template.
import { html, useState } from "../base/preact.js";
import { listOf } from "../base/addresses.js";
import { part, request } from "../base/api.js";
import { Field, FormDialog, SizeField } from "./dialog.js";
import { HardwareFields, hardwareWish } from "./hardware-fields.js";

/**
 * Sends only the changed values, so that it undoes no change of somebody else.
 * @param {{ template: API.Template, onClose: () => void }} props
 */
export function TemplateSettingsDialog({ template, onClose }) {
  const [hardware, setHardware] = useState({});
  /** @template Value @param {Value} value @param {Value} former */
  const changed = (value, former) => (String(value) === String(former ?? "") ? undefined : value);
  const send = (/** @type {Form} */ form) => {
    /** @type {API.ChangeTemplate} */
    const body = {
      name: changed(form.get("name"), template.name),
      description: changed(form.get("about"), template.description),
      memoryMiB: changed(Number(form.get("memory")), template.memoryMiB),
      virtualCPUs: changed(Number(form.get("cpus")), template.virtualCPUs),
      networks: changed(listOf(form.get("networks")), template.networks),
      bootOrder: form.has("boot") ? changed(form.get("boot"), template.bootOrder) : undefined,
      ...hardwareWish(hardware, template),
    };
    return Object.values(body).some((value) => value !== undefined) ? request("PATCH", `/templates/${part(template.name)}`, { body }) : null;
  };
  return html`
    <${FormDialog} title=${`Change ${template.name}`} action="Save" onClose=${onClose} onSubmit=${send}>
      <p>Machines that were made from it stay as they are.</p>
      <${Field} label="Name" name="name" value=${template.name} required data-focus />
      <${Field} label="Description" name="about" value=${template.description} />
      <div class="pair">
        <${SizeField} label="Memory" name="memory" least=${32} value=${template.memoryMiB} required />
        <${Field} label="Virtual CPUs" name="cpus" type="number" min="1" value=${template.virtualCPUs} required />
      </div>
      <${Field} label="Networks" name="networks" value=${template.networks?.join(", ")} help="One for each interface, with commas." />
      ${template.domainType === "hvm" && html`
        <${HardwareFields} chosen=${hardware} former=${template} change=${(some) => setHardware({ ...hardware, ...some })} />
        <${Field} label="Boot order" name="boot" value=${template.bootOrder} help="c is the disk, d the CD, and n the network." />
      `}
    <//>
  `;
}
