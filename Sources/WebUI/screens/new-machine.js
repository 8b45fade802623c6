// The form for a new machine, whatever it is made from. While you type, the picture shows where it would run.
import { html, useState } from "../base/preact.js";
import { get, getAll, part, request } from "../base/api.js";
import { useDraft } from "../base/draft.js";
import { usePool } from "../base/pool.js";
import { go, readRoute, setQuery } from "../base/route.js";
import { savedText } from "../base/saved-text.js";
import { useSession } from "../base/session.js";
import { size, withRemedy } from "../base/words.js";
import { diskCaution, diskChoice } from "../base/disks.js";
import { Card, Empty, Heading, ProblemBox, useReading } from "../components/basics.js";
import { Check, Field, SizeField } from "../components/dialog.js";
import { CloudInitFields, NO_NETWORK, NetworkFields } from "../components/guest-fields.js";
import { HardwareFields } from "../components/hardware-fields.js";
import { Icon } from "../components/icon.js";
import { Notes } from "../components/network-parts.js";
import { GroupField, RepositoryField } from "../components/owner-fields.js";
import { PlacementPicture } from "../components/picture.js";
import {
  BootField, MaximumFields, NameFields, ProtectionField, SizeFields, StartFields, bound, ticked,
} from "../components/setting-fields.js";
import { ESXiSource } from "./new-from-esxi.js";
import { NetworkMappings, PackageFields, PackageSource, Preview, useTrial } from "./new-from-package.js";
import { NONE, USUAL, create } from "./new-requests.js";

/** @typedef {import("./new-requests.js").Values} Values */
/** @typedef {import("./new-requests.js").Way} Way */
/** @typedef {{ values: Values, change: (some: Values) => void }} Editing */
/** @typedef {Partial<Pick<API.Template, "memoryMiB" | "virtualCPUs" | "domainType" | "firmware" | "os">> & { diskMiB?: number }} Origin */

/** @type {Record<Way, string>} */
const WAYS = { template: "Template", iso: "ISO file", import: "Import", config: "vm.cfg" };
/** @type {Origin} */
const BLANK = { memoryMiB: 2048, virtualCPUs: 2, domainType: "hvm", firmware: "bios" };
/** These values belong to one source. Another source begins without them. */
const OF_SOURCE = Object.fromEntries([
  "memoryMiB", "virtualCPUs", "maximumMemoryMiB", "maximumVirtualCPUs", "diskMiB", "volume", "bootOrder", "firmware", "os", "hasCloudInit",
  "machine", "size", "format", "domainType", "mappings", "leaveOut", "newIdentity", "start",
].map((name) => [name, undefined]));

/** @param {string} [name] */
const sample = (name) => `name = "${name || "new-machine"}"\ntype = "hvm"\nmemory = 1024\nvcpus = 1\nvnc = 1\n`;

/**
 * `choices`: [value, icon, title, explanation].
 * @param {{ label: string, choices: string[][], chosen: string, choose: (value: string) => void }} props
 */
const Sources = ({ label, choices, chosen, choose }) => html`
  <${Card}>
    <ul class="templates" role="radiogroup" aria-label=${label}>
      ${choices.map(([value, icon, title, about]) => html`
        <li key=${value} role="none">
          <button type="button" role="radio" aria-checked=${value === chosen} onClick=${() => choose(value)}>
            <${Icon} name=${icon} />
            <b>${title}</b>
            <span>${about}</span>
          </button>
        </li>
      `)}
    </ul>
    ${!choices.some(([value]) => value === chosen) && html`<p class="note">${chosen} is gone. Choose what the machine is made from.</p>`}
    ${choices.length === 1 && chosen === NONE && html`
      <p class="note">Upload an ISO file in <a href="/ui/storage?tab=images">Storage</a>.</p>
    `}
  <//>
`;

/** @param {HTMLInputElement} field @param {Editing["change"]} change */
async function openFile(field, change) {
  const file = field.files?.[0];
  if (!file) return;
  const { text, refusal } = await savedText(file);
  if (refusal) field.closest("label")?.setAttribute("data-refusal", refusal);
  else change({ text });
  // The same file can be chosen again after its repair.
  field.value = "";
}

/** @param {Editing} props */
const ConfigSource = ({ values, change }) => html`
  <${Card}>
    <div class="fields">
      <${Field}
        label="vm.cfg"
        rows="12"
        class="code"
        help="As for xm, xl and Oracle VM. The text sets the size, the disks and the networks."
        ...${bound(values, change, "text")}
      />
      <label class="button file">
        Open a file
        <input type="file" class="hidden" onChange=${({ target }) => openFile(target, change)} />
      </label>
    </div>
  <//>
`;

/** @param {Editing & { way: Way, origin: Origin, view: PoolView }} props */
function DiskFields({ way, origin, view, values, change }) {
  const free = view.list("volumes").filter(({ kind, status, machines }) => kind === "disk" && status === "ready" && !machines.length);
  const disks = free.map((volume) => [volume.name, diskChoice(volume)]);
  const isTaken = values.volume && values.volume !== NONE && !free.some(({ name }) => name === values.volume);
  return html`
    ${way === "iso" && html`
      <${Field}
        label="Disk"
        options=${[["", "A new disk"], ...disks, ...(isTaken ? [values.volume] : []), [NONE, "None"]]}
        help=${diskCaution(free.find(({ name }) => name === values.volume))}
        ...${bound(values, change, "volume")}
      />
    `}
    ${way !== "import" && !values.volume && html`
      <${SizeField}
        label="Disk size"
        unit="g"
        value=${values.diskMiB}
        least=${origin.diskMiB}
        required=${way === "iso"}
        placeholder=${origin.diskMiB && size(origin.diskMiB)}
        help=${origin.diskMiB && `The template has ${size(origin.diskMiB)}. The disk can be larger.`}
        onAmount=${(/** @type {number} */ diskMiB) => change({ diskMiB })}
      />
    `}
    ${!values.volume && html`
      <${RepositoryField} standard=${way === "template" ? "As for the template" : undefined} ...${bound(values, change, "repository")} />
    `}
  `;
}

/**
 * `imported`: the machine of a dry run.
 * @param {Editing & { way: Way, origin: Origin, imported?: API.Import, view: PoolView }} props
 */
function Fields({ way, origin, imported, view, values, change }) {
  const editing = { values, change };
  const isWritten = way === "config";
  const standard = { template: "As in the template", iso: "The pool chooses", import: "Not specified", config: "As in the vm.cfg" }[way];
  const { maximumMemoryMiB, maximumVirtualCPUs, bootOrder, preferredServers } = values;
  const [wasFilled] = useState(Boolean(maximumMemoryMiB || maximumVirtualCPUs || bootOrder || preferredServers));
  const hasHardware = isWritten || origin.domainType === "hvm";
  const sizes = `${origin.memoryMiB} ${origin.virtualCPUs}`;
  return html`
    <${NameFields} data-focus placeholder=${isWritten ? standard : "web02"} required=${!isWritten} ...${editing} />
    <${GroupField} value=${values.group} onChange=${(event) => change({ group: event.target.value })} />
    ${!isWritten && html`
      <${SizeFields} key=${sizes} ...${editing} />
      <${DiskFields} way=${way} origin=${origin} view=${view} ...${editing} />
    `}
    ${way === "import"
      ? html`<${NetworkMappings} machine=${imported} ...${editing} />`
      : html`<${NetworkFields} guest=${values} change=${change} standard=${standard} isWritten=${isWritten} />`}
    ${hasHardware && html`
      <${HardwareFields} chosen=${values} former=${origin} standard=${way === "iso" ? undefined : standard} change=${change} />
    `}
    <${CloudInitFields} guest=${values} change=${change} />
    <${ProtectionField} ...${editing} />
    <details open=${wasFilled}>
      <summary>${isWritten ? "Servers and start order" : "Limits, boot order and servers"}</summary>
      <div class="fields">
        ${!isWritten && html`
          <${MaximumFields} placeholder=${way === "import" ? "" : "The pool chooses"} ...${editing} />
          ${hasHardware && html`<${BootField} standard=${standard} ...${editing} />`}
        `}
        <${StartFields} ...${editing} />
      </div>
    </details>
    ${way !== "import" && html`<${BackupFields} ...${editing} />`}
    <${Check} label="Start it as soon as it is ready" ...${ticked(values, change, "start")} />
  `;
}

/** @param {{ values: Values, change: (some: Values) => void }} props */
function BackupFields({ values, change }) {
  const read = async () => (await getAll("/backup-plans", "plans", { consistency: "stale" })).documents.map(({ name }) => name);
  const plans = useReading(read, "names of backup plans").value ?? [];
  return html`
    <${Field} label="Tags" placeholder="env=prod, role=web" ...${bound(values, change, "tags")} />
    ${plans.length > 0 && html`
      <${Field} label="Backup plan" options=${[["", "Those that select the machine"], ...plans]} ...${bound(values, change, "backupPlan")} />
    `}
  `;
}

/** @param {{ way: Way, origin: Origin, values: Values, view: PoolView }} props */
function Placement({ way, origin, values, view }) {
  const { memoryMiB, virtualCPUs, network, preferredServers } = values;
  const vif = way !== "import" && network && network !== NO_NETWORK ? `vif = [ "bridge=${network}" ]` : "";
  const sketch = `name = "new-machine"\ntype = "${origin.domainType}"\nmemory = ${memoryMiB}\nvcpus = ${virtualCPUs}\n${vif}\n`;
  const body = { configuration: way === "config" ? (values.text ?? "") : sketch, preferredServers };
  const { value, problem } = useReading((signal) => request("POST", "/explain", { body, signal }), JSON.stringify(body), view.index);
  return html`
    <${Card} title="Where it would run">
      ${problem ? html`<p class="note">${withRemedy(problem.message, problem.remedy)}</p>` : value && html`
        <p class="note">${value.chosen ? html`It would start on <b>${value.chosen}</b>.` : "No server can start it now."}</p>
        <${PlacementPicture} explanation=${value} />
      `}
      <p class="note">
        ${size(view.pool?.free.memoryMiB)} of memory is free in the pool.
        ${way !== "config" && " A repository that only some servers see can change the choice."}
      </p>
    <//>
  `;
}

/**
 * The kind of the source, its name, and the choices of that kind. A filled form never passes to another source by itself.
 * @param {PoolView} view @param {Way[]} ways @param {Values} draft
 */
function sourceOf(view, ways, draft) {
  const { query } = readRoute();
  const templates = view.list("templates").filter(({ status }) => status === "ready");
  const isos = view.list("volumes").filter(({ kind, status }) => kind === "iso" && status === "ready");
  const wanted = query.get("from") ?? (query.has("template") ? "template" : (draft.way ?? (templates.length ? "template" : "iso")));
  const way = ways.find((one) => one === wanted) ?? ways[0];
  const choices = way === "template"
    ? templates.map(({ name, description, memoryMiB }) => [name, "machines", name, description || `${size(memoryMiB)}, ready to start`])
    : [...isos.map(({ name }) => [name, "storage", name, "Install by yourself"]), [NONE, "off", "No ISO file", "Boot from a disk"]];
  const drafted = draft.way === way ? draft.source : undefined;
  const listed = query.get(way) || drafted || choices[0]?.[0];
  return { way, choices, source: way === "config" ? "text" : way === "import" ? (query.get("package") ?? "") : listed };
}

/** @param {{ view: PoolView, ways: Way[] }} props */
function Form({ view, ways }) {
  const [draft, keep, forget] = useDraft("machine", /** @type {Values} */ ({}), ["userData", "networkConfig"]);
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  const { way, source, choices } = sourceOf(view, ways, draft);
  const fresh = draft.way === way && draft.source === source ? {} : OF_SOURCE;
  const change = (/** @type {Values} */ some) => keep({ ...fresh, way, source, ...some });
  const template = way === "template" ? view.named("templates", source) : undefined;
  const file = way === "import" && view.named("volumes", source)?.status === "ready" ? view.named("volumes", source) : undefined;
  /** @type {Values} */
  const chosen = { ...draft, ...fresh, group: draft.group ?? file?.group };
  const trial = useTrial(file, chosen);
  // The stream has neither the firmware nor the operating system.
  const read = async (/** @type {AbortSignal} */ signal) => template && get(`/templates/${part(source)}`, { consistency: "stale" }, signal);
  const { value: detail } = useReading(read, template?.id);
  /** @type {Origin | undefined} */
  const origin = {
    template: template && { ...template, ...(detail?.id === template.id && detail), diskMiB: template.disks[0]?.sizeMiB },
    iso: choices.some(([value]) => value === source) ? BLANK : undefined,
    import: trial.machine,
    config: {},
  }[way];
  /** @type {Values} */
  const values = {
    ...USUAL,
    name: trial.machine?.name,
    description: trial.machine?.description,
    memoryMiB: origin?.memoryMiB,
    virtualCPUs: origin?.virtualCPUs,
    diskMiB: way === "iso" ? 20480 : undefined,
    text: sample(chosen.name),
    // An installer on an ISO file seldom has cloud-init, and neither has Windows.
    hasCloudInit: way === "template" && (chosen.os || origin?.os) !== "windows",
    // The original of an import may still run.
    start: way !== "import",
    ...Object.fromEntries(Object.entries(chosen).filter(([, value]) => value !== undefined)),
  };
  const editing = { values, change };
  const choose = (/** @type {string} */ name) => {
    if (name !== source) keep({ ...OF_SOURCE, way, source: name });
    setQuery({ [way]: "", from: way });
  };
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    setState({ isBusy: true });
    const open = (/** @type {string} */ name) => {
      forget();
      go(`/ui/vms/${part(name)}`);
      setState({});
    };
    await create(way, source, values, trial.machine, open).catch((problem) => setState({ problem }));
  };
  // The browser cannot show its message for a field in a closed part.
  const reveal = (/** @type {On<Event>} */ event) => event.target.closest("details")?.setAttribute("open", "");
  const isReady = origin && (way !== "import" || trial.isShown) && !state.isBusy && !view.blockedReason;
  return html`
    <div class="chips" role="group" aria-label="Made from">
      ${ways.map((id) => html`
        <button key=${id} type="button" aria-pressed=${way === id} onClick=${() => setQuery({ from: id })}>${WAYS[id]}</button>
      `)}
    </div>
    <div class="columns wide-first machine-form">
      <div>
        ${way === "config" && html`<${ConfigSource} ...${editing} />`}
        ${way === "import" && html`<${PackageSource} view=${view} name=${source} />`}
        ${way === "import" && !source && html`<${ESXiSource} />`}
        ${(way === "template" || way === "iso") && (source ? html`
          <${Sources} label=${WAYS[way]} choices=${choices} chosen=${source} choose=${choose} />
        ` : html`
          <${Card}>
            <${Empty} icon="storage" title="No templates yet">Upload one in <a href="/ui/storage?tab=templates">Storage</a>.<//>
          <//>
        `)}
        ${(origin || file) && html`
          <form key=${`${way} ${source}`} onSubmit=${submit} oninvalidCapture=${reveal}>
            <${Card} title="The machine">
              <div class="fields">
                ${file && html`<${PackageFields} file=${file} machine=${trial.machine} ...${editing} />`}
                ${origin && html`<${Fields} way=${way} origin=${origin} imported=${trial.machine} view=${view} ...${editing} />`}
                ${file && html`
                  <${Check}
                    label="Give it a new UUID and new MAC addresses"
                    help="Choose this if the original keeps running."
                    ...${ticked(values, change, "newIdentity")}
                  />
                  <p class="note">
                    Keep this tab open until the disks are ready. It then deletes the uploaded file, or after a failure the machine.
                  </p>
                `}
              </div>
              <${Notes} notes=${trial.isShown && !state.problem && trial.machine?.blockedReasons.map(({ text }) => text)} />
              <${ProblemBox} problem=${state.problem} isAnswer onDismiss=${() => setState({})} />
              <${ProblemBox} problem=${!state.problem && trial.problem} />
              <footer>
                <a class="button" href="/ui/vms" onClick=${forget}>Cancel</a>
                <button type="submit" class="button primary" disabled=${!isReady}>
                  ${state.isBusy ? "Requested …" : file ? "Import" : "Create"}
                </button>
              </footer>
            <//>
          </form>
        `}
      </div>
      <div>
        ${trial.machine && html`<${Card} title="In the package"><${Preview} machine=${trial.machine} /><//>`}
        ${origin && html`<${Placement} way=${way} origin=${origin} values=${values} view=${view} />`}
      </div>
    </div>
  `;
}

export function NewMachineScreen() {
  const view = usePool();
  const ways = useSession().features.includes("storage") ? Object.keys(WAYS) : ["config"];
  return html`
    <p class="crumbs">
      <a href="/ui/vms">Machines</a>
    </p>
    <${Heading} title="New machine" />
    ${view.isComplete ? html`<${Form} view=${view} ways=${ways} />` : html`<div class="skeleton"></div>`}
  `;
}
