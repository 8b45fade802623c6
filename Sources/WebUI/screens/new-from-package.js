// A machine from another hypervisor. The page shows the result of the import before the pool makes anything.
import { html, useState } from "../base/preact.js";
import { Problem, part, request } from "../base/api.js";
import { arrival, now } from "../base/pool.js";
import { go, readRoute, setQuery } from "../base/route.js";
import { useSession } from "../base/session.js";
import { beginUpload } from "../base/upload.js";
import { count, size, withRemedy } from "../base/words.js";
import { Button, Card, Facts, ProblemBox, useReading } from "../components/basics.js";
import { Uploads } from "../components/work.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import { FileChoice, PACKAGE_FILES, joined, plainName } from "../components/file-choice.js";
import { keepNotes } from "../components/guest-fields.js";
import { FIRMWARES, HardwareFields, SYSTEMS, hardwareWish } from "../components/hardware-fields.js";
import { Notes, networkOption, usable, useNetworks } from "../components/network-parts.js";

/** @typedef {Omit<API.ImportMachine, "package">} Choices */

/** @param {{ view: PoolView }} props */
function Upload({ view }) {
  const [files, setFiles] = useState(/** @type {File[]} */ ([]));
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState(/** @type {Problem} */ (null));
  // A disk image names its machine by the part before the dot. The rest avoids the names that other accounts have taken.
  const name = () => `${plainName(files[0].name).replace(/^[._-]+/, "").slice(0, 80) || "import"}.${crypto.randomUUID().slice(0, 8)}`;
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    setProblem(null);
    setIsBusy(true);
    try {
      const { volume } = await beginUpload(joined(files), { name: name(), kind: "package" });
      await arrival(volume);
      // Somebody who has left meanwhile finds the upload in the drawer.
      if (readRoute().query.get("from") === "import") setQuery({ package: volume.name });
    } catch (error) {
      setProblem(error);
    }
    setIsBusy(false);
  };
  return html`
    <form onSubmit=${submit}>
      <${Card} title="The files of the machine">
        <div class="fields">
          <p>Import a machine from VMware, XenServer or Oracle VM. After the upload, you see the machine before the pool creates it.</p>
          <${FileChoice} files=${files} kinds=${PACKAGE_FILES} isMultiple onChoice=${setFiles} />
        </div>
        <${ProblemBox} problem=${problem} isAnswer onDismiss=${() => setProblem(null)} />
        <footer>
          <a class="button" href="/ui/vms">Cancel</a>
          <button type="submit" class="button primary" disabled=${!files.length || isBusy || Boolean(view.blockedReason)}>
            Upload
          </button>
        </footer>
      <//>
    </form>
  `;
}

/**
 * Deletes a package as soon as a task has copied its disks. After a failure it stays, so that the next attempt needs no upload.
 * @param {string} name @param {number} [task]
 */
function deleteAfter(name, task) {
  const check = () => {
    const status = task ? now.tasks.get(task)?.status : "done";
    if (!status || status === "running" || status === "waiting") return;
    stop();
    // The storage lists a package that is still there.
    if (status === "done") request("DELETE", `/volumes/${part(name)}`).catch(() => {});
  };
  const stop = now.subscribe(check);
  check();
}

/** @param {{ machine: API.Import }} props */
const Preview = ({ machine }) => html`
  <${Facts}
    facts=${[
      ["Name", machine.name],
      ["Description", machine.description],
      ["Memory", size(machine.memoryMiB)],
      ["Virtual CPUs", machine.virtualCPUs],
      ["Type", machine.domainType.toUpperCase()],
      ["Operating system", SYSTEMS[machine.os]],
      ["Firmware", FIRMWARES[machine.firmware]],
      ["UUID", machine.uuid ?? "A new one"],
      ...machine.disks.map(({ device, source, sizeMiB, isCDROM }) => [
        `${isCDROM ? "CD" : "Disk"} ${device}`,
        `${source ?? "Empty"}${sizeMiB ? `, ${size(sizeMiB)}` : ""}`,
      ]),
      ...machine.interfaces.map(({ network, mac }, index) => [`Interface ${index}`, `${network ?? "No network yet"}, ${mac ?? "a new MAC address"}`]),
    ]}
  />
  <${Notes} notes=${machine.notes} />
`;

/** @param {{ machine: API.Import, choices: Choices, change: (some: Choices) => void }} props */
function Fields({ machine, choices, change }) {
  const session = useSession();
  const { value, problem } = useNetworks();
  const { groups } = session.account;
  const networks = usable(value, session, groups.length === 1 ? groups[0] : choices.group);
  const mapped = choices.networks ?? [];
  const former = new Map(machine.interfaces.map(({ formerNetwork, network }) => [formerNetwork, network]));
  return html`
    ${machine.machines.length > 1 && html`
      <${Field}
        label="Machine"
        value=${choices.machine ?? ""}
        required
        options=${[...(choices.machine === undefined ? [["", "Choose one"]] : []), ...machine.machines]}
        onChange=${(event) => change({ machine: event.target.value, name: undefined, networks: undefined })}
      />
    `}
    <${Field} label="Name" value=${choices.name ?? machine.name} required onInput=${(event) => change({ name: event.target.value })} />
    ${machine.sizes.length > 0 && html`
      <${Field}
        label="Size"
        value=${choices.size ?? machine.size}
        options=${machine.sizes.map(({ name, memoryMiB, virtualCPUs }) => [name, `${name} (${size(memoryMiB)}, ${count(virtualCPUs, "virtual CPU")})`])}
        onChange=${(event) => change({ size: event.target.value })}
      />
    `}
    ${machine.firmware && html`<${HardwareFields} chosen=${choices} former=${machine} change=${change} />`}
    ${groups.length > 1 && html`
      <${Field}
        label="Group"
        value=${choices.group ?? ""}
        options=${[["", "None"], ...groups]}
        onChange=${(event) => change({ group: event.target.value || undefined, networks: undefined })}
      />
    `}
    ${[...former].map(([from, proposed]) => {
      const chosen = mapped.find((mapping) => mapping.from === from)?.to ?? proposed ?? "";
      const isListed = networks.some(({ name }) => name === chosen);
      return html`
        <${Field}
          key=${from}
          label=${`Network for "${from}"`}
          value=${chosen}
          required
          options=${[...(isListed ? [] : [[chosen, chosen || "Choose one"]]), ...networks.map(networkOption)]}
          onChange=${(event) => change({ networks: [...mapped.filter((mapping) => mapping.from !== from), { from, to: event.target.value }] })}
        />
      `;
    })}
    <${ProblemBox} problem=${problem} />
  `;
}

/**
 * The choices for a package, their fields, and the machine that a dry run makes of them.
 * @param {API.Volume} file
 */
function useTrial(file) {
  const [choices, setChoices] = useState(/** @type {Choices} */ ({}));
  const change = (/** @type {Choices} */ some) => setChoices((old) => ({ ...old, ...some }));
  const wish = { ...choices, ...hardwareWish(choices), name: choices.name || undefined };
  const version = JSON.stringify(wish);
  const { value, problem } = useReading(
    async (signal) => ({ version, machine: await request("POST", "/imports", { body: { ...wish, package: file.name, dryRun: true }, signal }) }),
    file.name,
    version,
  );
  const fields = html`
    ${value && html`<${Fields} machine=${value.machine} choices=${choices} change=${change} />`}
    ${file.contents?.members.some((image) => image.unrecognised) && html`
      <${Check}
        label="Use it as raw data"
        help="It has no known and complete partition table or file system."
        checked=${choices.format === "raw"}
        onChange=${(event) => change({ format: event.target.checked ? "raw" : undefined })}
      />
    `}
  `;
  // Nobody imports a machine that the page has not shown.
  return { wish, change, fields, problem, machine: value?.machine, isShown: value?.version === version && !problem };
}

/** @param {{ file: API.Volume, onNotes: (notes?: string[]) => void, onClose: () => void }} props */
export function TemplateImportDialog({ file, onNotes, onClose }) {
  const { wish, fields, problem, machine, isShown } = useTrial(file);
  const send = async () => onNotes((await request("POST", "/templates", { body: { ...wish, name: machine.name, fromPackage: file.name } })).notes);
  return html`
    <${FormDialog} title=${`Make a template from ${file.name}`} action="Create" isDisabled=${!isShown} onClose=${onClose} onSubmit=${send}>
      ${fields}
      <${ProblemBox} problem=${problem} />
    <//>
  `;
}

/** @param {{ file: API.Volume, view: PoolView, discard: Drawing }} props */
function Choice({ file, view, discard }) {
  const { wish, change, fields, problem, machine, isShown } = useTrial(file);
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    setState({ isBusy: true });
    try {
      const made = await request("POST", "/imports", { body: { ...wish, package: file.name } }).then(arrival);
      const created = now.named("machines", made.name);
      if (created) keepNotes({ machine: created, warnings: [], notes: made.notes });
      go(`/ui/vms/${part(made.name)}`);
      // The other machines still need the package.
      if (made.machines.length <= 1) deleteAfter(file.name, made.task);
    } catch (refusal) {
      setState({ problem: refusal });
    }
  };
  return html`
    <form class="columns" onSubmit=${submit}>
      <${Card} title="Your choices">
        <div class="fields">
          ${fields}
          <${Check}
            label="Give it a new UUID and new MAC addresses"
            help="Choose this if the original keeps running."
            checked=${wish.newIdentity ?? false}
            onChange=${(event) => change({ newIdentity: event.target.checked })}
          />
          <p class="note">The page deletes the uploaded file when the disks are ready. Keep this tab open until then.</p>
        </div>
        <${Notes} notes=${isShown && !state.problem && machine.obstacles} />
        <${ProblemBox} problem=${state.problem ?? problem} isAnswer onDismiss=${state.problem && (() => setState({}))} />
        <footer>
          ${discard}
          <button type="submit" class="button primary" disabled=${!isShown || state.isBusy || Boolean(view.blockedReason)}>
            ${state.isBusy ? "Requested …" : "Import"}
          </button>
        </footer>
      <//>
      ${machine && html`<${Card} title="The machine"><${Preview} machine=${machine} /><//>`}
    </form>
  `;
}

/** @param {{ view: PoolView }} props */
export function ImportForm({ view }) {
  const name = readRoute().query.get("package");
  const file = view.named("volumes", name);
  const leave = () => setQuery({ package: "" });
  if (!name) return html`<${Upload} view=${view} />`;
  if (!view.isComplete) return html`<div class="skeleton"></div>`;
  const remove = () => attempt("delete-volume", [name], () => request("DELETE", `/volumes/${part(name)}`).then(leave));
  const discard = html`<${Button} onClick=${remove}>Delete the file<//>`;
  if (file?.status === "ready") return html`<${Choice} key=${name} file=${file} view=${view} discard=${discard} />`;
  // A package that cannot be read may disappear. Its task has the reason.
  const task = [...view.tasks.values()].find(({ target, status }) => target === name && status === "failed");
  return html`
    <${Card} title=${name}>
      ${file?.status === "making" ? html`<${Uploads} volume=${name}><p role="status">The pool is reading the file.</p><//>` : html`
        <p role="alert">${file?.cause ?? (task ? withRemedy(task.cause, task.remedy) : "The file is no longer in the pool.")}</p>
        <footer>${file ? discard : html`<${Button} onClick=${leave}>Choose another file<//>`}</footer>
      `}
    <//>
  `;
}
