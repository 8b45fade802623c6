// A new machine. While you type, the picture shows where it would run.
import { html, useState } from "../base/preact.js";
import { act } from "../base/actions.js";
import { part, request } from "../base/api.js";
import { useDraft } from "../base/draft.js";
import { arrival, usePool } from "../base/pool.js";
import { go, readRoute, setQuery } from "../base/route.js";
import { useSession } from "../base/session.js";
import { size, withRemedy } from "../base/words.js";
import { Card, Heading, ProblemBox, useReading } from "../components/basics.js";
import { Check, Field, SizeField } from "../components/dialog.js";
import { CloudInitFields, NO_NETWORK, NetworkFields, guestWish, keepNotes } from "../components/guest-fields.js";
import { HardwareFields, hardwareWish } from "../components/hardware-fields.js";
import { PlacementPicture } from "../components/picture.js";
import { ProtectionField, protectionWish } from "../components/protection.js";
import { ImportForm } from "./new-from-package.js";
import { TemplateForm } from "./new-from-template.js";

/**
 * @typedef {{ name: string, memory: number, cpus: number, type: string, disk: string, cd: string }
 *   & import("../components/guest-fields.js").Guest & import("../components/hardware-fields.js").Hardware} Values
 */

/** @type {Values & { isStarting: boolean, text?: string, protect?: string }} */
const EMPTY = { name: "", memory: 1024, cpus: 1, type: "hvm", disk: "", cd: "", isStarting: true };
const TYPES = [
  ["hvm", "HVM: any operating system"],
  ["pvh", "PVH: a modern Linux"],
  ["pv", "PV: an older Linux"],
];

/**
 * A vm.cfg for the fields that the form has. Quotes cannot occur in them.
 * @param {Values} values
 */
function writeConfig({ name, memory, cpus, type, disk, cd, network }) {
  const clean = (/** @type {string} */ text) => text.trim().replace(/["\\\n]/g, "");
  const disks = [
    disk && `"${clean(disk)},raw,xvda,rw"`,
    cd && `"${clean(cd)},raw,${type === "hvm" ? "hdc" : "xvdc"},cdrom"`,
  ].filter(Boolean);
  const lines = [`name = "${clean(name)}"`, `type = "${type}"`, `memory = ${memory}`, `vcpus = ${cpus}`];
  if (disks.length) lines.push(`disk = [ ${disks.join(", ")} ]`);
  if (network && network !== NO_NETWORK) lines.push(`vif = [ "bridge=${clean(network)}" ]`);
  if (type === "hvm") lines.push(`vnc = 1`, `boot = "${cd ? "dc" : "c"}"`);
  return `${lines.join("\n")}\n`;
}

/**
 * Asks where a machine with this vm.cfg would start.
 * @param {string} configuration @param {number} index
 */
function usePlacement(configuration, index) {
  const explain = (/** @type {AbortSignal} */ signal) => request("POST", "/explain", { body: { configuration }, signal });
  const { value, problem } = useReading(explain, configuration, index);
  return problem ? { problem } : { explanation: value };
}

/** @param {{ values: Values, change: (some: Partial<Values>) => void }} props */
function Fields({ values, change }) {
  /** @param {keyof Values} name */
  const set = (name) => (/** @type {On<Event, HTMLInputElement>} */ event) => change({ [name]: event.target.value });
  return html`
    <${Field}
      label="Name"
      value=${values.name}
      onInput=${set("name")}
      data-focus
      required
      pattern="[A-Za-z0-9][A-Za-z0-9._\\-]*"
      placeholder="web02"
    />
    <div class="pair">
      <${SizeField}
        label="Memory"
        least=${32}
        required
        value=${values.memory}
        onAmount=${(memory) => memory && change({ memory })}
      />
      <${Field} label="Virtual CPUs" type="number" min="1" value=${values.cpus} onInput=${set("cpus")} />
    </div>
    <${Field} label="Type" value=${values.type} options=${TYPES} onChange=${set("type")} />
    ${values.type === "hvm" && html`<${HardwareFields} chosen=${values} former=${{ firmware: "bios" }} change=${change} />`}
    <${Field}
      label="Disk"
      value=${values.disk}
      onInput=${set("disk")}
      placeholder="/OVS/disks/web02.img"
      help="A file or device on the servers."
    />
    <${Field}
      label="ISO file"
      value=${values.cd}
      onInput=${set("cd")}
      placeholder="/OVS/iso/debian-12.iso"
      help="It starts from the CD if there is one."
    />
  `;
}

/**
 * Creates the machine, and starts it if wanted. A refused start leaves the machine, and its page says why.
 * @param {API.CreateMachine} body @param {boolean} isStarting @param {() => void} onCreated
 */
async function create(body, isStarting, onCreated) {
  const { machine } = await request("POST", "/vms", { body }).then(keepNotes).then(arrival);
  onCreated();
  if (isStarting) await act(machine, "start");
  go(`/ui/vms/${part(machine.name)}`);
}

/** @param {{ way: string, view: PoolView }} props */
function ConfigForm({ way, view }) {
  const [{ text, isStarting, protect, ...values }, change, forget] = useDraft("machine", EMPTY, ["userData"]);
  const guest = { ...values, network: way === "config" ? undefined : values.network || NO_NETWORK };
  const write = (/** @type {string} */ written) => change({ text: written });
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  const configuration =
    way === "config" && text !== undefined ? text : writeConfig({ ...values, name: values.name || "new-machine" });
  const { explanation, problem } = usePlacement(configuration, view.index);
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    setState({ isBusy: true });
    const hardware = way !== "config" && values.type === "hvm" ? hardwareWish(values) : {};
    const body = { configuration, ...hardware, ...protectionWish(protect), ...guestWish(guest) };
    await create(body, isStarting, forget).catch((refusal) => setState({ problem: refusal }));
  };
  return html`
    <form class="columns wide-first" onSubmit=${submit}>
      <${Card}>
        <div class="fields">
          ${way === "config" ? html`
            <${Field}
              label="vm.cfg"
              rows="16"
              class="code"
              value=${configuration}
              onInput=${(event) => write(event.target.value)}
              help="As for xm, xl and Oracle VM."
            />
            <label class="button file">
              Open a file
              <input type="file" class="hidden" onChange=${async (event) => write(await event.target.files[0].text())} />
            </label>
          ` : html`
            <${Fields} values=${values} change=${change} />
          `}
          <${NetworkFields} guest=${guest} change=${change} isWritten=${way === "config"} />
          <${CloudInitFields} guest=${guest} change=${change} />
          <${ProtectionField} value=${protect ?? "auto"} onChange=${(event) => change({ protect: event.target.value })} />
          <${Check} label="Start it now" checked=${isStarting} onChange=${(event) => change({ isStarting: event.target.checked })} />
        </div>
        <${ProblemBox} problem=${state.problem} isAnswer onDismiss=${() => setState({})} />
        <footer>
          <a class="button" href="/ui/vms" onClick=${forget}>
            Cancel
          </a>
          <button
            type="submit"
            class="button primary"
            disabled=${state.isBusy || Boolean(view.blockedReason) || (way !== "config" && !values.name)}>
            ${state.isBusy ? "Requested …" : "Create"}
          </button>
        </footer>
      <//>
      <${Card} title="Where it would run">
        ${explanation && html`
          <p class="note">
            ${explanation.chosen ? html`
              It would start on <b>${explanation.chosen}</b>.
            ` : (
              "No server can start it now. You can create it anyway."
            )}
          </p>
          <${PlacementPicture} explanation=${explanation} />
        `}
        ${problem && html`<p class="note">${withRemedy(problem.message, problem.remedy)}</p>`}
        <p class="note">${size(view.pool?.free.memoryMiB)} of memory is free in the pool.</p>
      <//>
    </form>
  `;
}

export function NewMachineScreen() {
  const view = usePool();
  const { features } = useSession();
  const ways = [
    ...(features.includes("storage") ? [["template", "From a template or CD"]] : []),
    ["form", "By hand"],
    ["config", "From a vm.cfg"],
    ...(features.includes("storage") ? [["import", "Import"]] : []),
  ];
  const way = readRoute().query.get("from") ?? ways[0][0];
  return html`
    <p class="crumbs">
      <a href="/ui/vms">Machines</a>
    </p>
    <${Heading} title="New machine" />
    <div class="chips" role="group" aria-label="Made from">
      ${ways.map(([id, word]) => html`
        <button key=${id} type="button" aria-pressed=${way === id} onClick=${() => setQuery({ from: id })}>
          ${word}
        </button>
      `)}
    </div>
    <${way === "template" ? TemplateForm : way === "import" ? ImportForm : ConfigForm} way=${way} view=${view} />
  `;
}
