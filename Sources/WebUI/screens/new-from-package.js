// A machine from another hypervisor. The page shows the result of the import before the pool makes anything.
import { html, useState } from "../base/preact.js";
import { Problem, part, request } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { readRoute, setQuery } from "../base/route.js";
import { useSession } from "../base/session.js";
import { beginUpload } from "../base/upload.js";
import { count, size, withRemedy } from "../base/words.js";
import { Button, Card, Facts, ProblemBox, useReading } from "../components/basics.js";
import { Uploads } from "../components/work.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import { FileChoice, PACKAGE_FILES, joined, plainName } from "../components/file-choice.js";
import { FIRMWARES, HardwareFields, SYSTEMS, hardwareWish } from "../components/hardware-fields.js";
import { Notes, networkOption, usable, useNetworks } from "../components/network-parts.js";
import { GroupField, RepositoryField, ownerWish, usualGroup } from "../components/owner-fields.js";
import { bound } from "../components/setting-fields.js";

/** @typedef {Omit<WithoutNull<API.ImportMachine>, "package" | "networks"> & { mappings?: API.NetworkMapping[] }} Choices */
/** @typedef {{ values: Choices, change: (some: Choices) => void }} Editing */

const TYPES = [["hvm", "HVM: any operating system"], ["pvh", "PVH: a modern Linux"]];

/** @param {{ view: PoolView }} props */
function Upload({ view }) {
  const [files, setFiles] = useState(/** @type {File[]} */ ([]));
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  // A disk image names its machine by the part before the dot. The rest avoids the names that other accounts have taken.
  const name = () => `${plainName(files[0].name).replace(/^[._-]+/, "").slice(0, 80) || "import"}.${crypto.randomUUID().slice(0, 8)}`;
  const submit = async (/** @type {On<Event, HTMLFormElement>} */ event) => {
    event.preventDefault();
    const owner = ownerWish(/** @type {Form} */ (new FormData(event.target)));
    setProblem(null);
    setIsBusy(true);
    try {
      const { volume } = await beginUpload(joined(files), { name: name(), kind: "package", ...owner });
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
          <${GroupField} />
          <${RepositoryField} />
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

/** @param {{ machine: API.Import }} props */
export const Preview = ({ machine }) => html`
  <${Facts}
    facts=${[
      ["Name", machine.name],
      ["Description", machine.description],
      ["Memory", size(machine.memoryMiB)],
      ["Virtual CPUs", machine.virtualCPUs],
      ["Type", machine.domainType.toUpperCase()],
      ["Operating system", machine.os && SYSTEMS[machine.os]],
      ["Firmware", machine.firmware && FIRMWARES[machine.firmware]],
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

/**
 * The choices within a package. `machine`: the result of the last dry run.
 * @param {Editing & { file?: API.Volume, machine?: API.Import }} props
 */
export const PackageFields = ({ file, machine, values, change }) => html`
  ${machine && machine.machines.length > 1 && html`
    <${Field}
      label="Machine"
      value=${values.machine ?? ""}
      required
      options=${[...(values.machine === undefined ? [["", "Choose one"]] : []), ...machine.machines]}
      onChange=${(event) => change({ machine: event.target.value, name: undefined, mappings: undefined, leaveOut: undefined })}
    />
  `}
  ${machine && machine.sizes.length > 0 && html`
    <${Field}
      label="Size"
      options=${machine.sizes.map((one) => [one.name, `${one.name} (${size(one.memoryMiB)}, ${count(one.virtualCPUs, "virtual CPU")})`])}
      ...${bound({ size: values.size ?? machine.size }, (/** @type {Choices} */ some) => change({ ...some, leaveOut: undefined }), "size")}
    />
  `}
  ${machine && (machine.domainType !== "pv" || values.domainType) && html`
    <${Field}
      label="Type"
      value=${values.domainType ?? machine.domainType}
      options=${TYPES}
      onChange=${(event) => change({ domainType: event.target.value, firmware: undefined, os: undefined })}
    />
  `}
  ${machine?.unusableParts.map(({ name, cause }) => {
    const others = values.leaveOut?.filter((other) => other !== name) ?? [];
    return html`
      <${Check}
        key=${name}
        label=${`Leave out "${name}"`}
        help=${cause}
        required
        checked=${values.leaveOut?.includes(name) ?? false}
        onChange=${(event) => change({ leaveOut: event.target.checked ? [...others, name] : others })}
      />
    `;
  })}
  ${file?.contents?.members.some((image) => image.unrecognised) && html`
    <${Check}
      label="Use it as raw data"
      help="It has no known and complete partition table or file system."
      checked=${values.format === "raw"}
      onChange=${(event) => change({ format: event.target.checked ? "raw" : undefined })}
    />
  `}
`;

/** @param {Editing & { machine: API.Import }} props */
export function NetworkMappings({ machine, values, change }) {
  const session = useSession();
  const { value, problem } = useNetworks();
  const networks = usable(value, session, values.group || usualGroup(session));
  const mapped = values.mappings ?? [];
  const former = new Map(machine.interfaces.map(({ formerNetwork, network }) => [formerNetwork, network]));
  return html`
    ${[...former].map(([from, proposed]) => {
      const chosen = mapped.find((mapping) => mapping.from === from)?.to ?? proposed ?? "";
      const isListed = networks.some(({ name }) => name === chosen);
      const others = mapped.filter((mapping) => mapping.from !== from);
      return html`
        <${Field}
          key=${from}
          label=${`Network for "${from}"`}
          value=${chosen}
          required
          options=${[...(isListed ? [] : [[chosen, chosen || "Choose one"]]), ...networks.map(networkOption)]}
          onChange=${(event) => change({ mappings: [...others, { from, to: event.target.value }] })}
        />
      `;
    })}
    <${ProblemBox} problem=${problem} />
  `;
}

/**
 * The part of the request that a machine and a template share.
 * @param {Choices} choices
 */
export const packageWish = ({ name, machine, size: offer, domainType, format, group, repository, mappings, leaveOut, ...rest }) => ({
  ...{ name: name || undefined, group: group || undefined, repository: repository || undefined },
  ...{ machine, size: offer, domainType, format, leaveOut, networks: mappings },
  ...hardwareWish(rest),
});

/**
 * The machine that a dry run makes of a package with these choices. Without a file, nothing is asked.
 * @param {API.Volume | undefined} file @param {Choices} choices
 */
export function useTrial(file, choices) {
  const body = file && { ...packageWish(choices), newIdentity: choices.newIdentity, package: file.name, dryRun: true };
  const version = JSON.stringify(body);
  const { value, problem } = useReading(
    async (signal) => file && { version, id: file.id, machine: await request("POST", "/imports", { body, signal }) },
    file?.id,
    version,
  );
  const machine = file && value?.id === file.id ? value.machine : undefined;
  // Nobody imports a machine that the page has not shown.
  return { machine, problem: file && problem, isShown: Boolean(machine) && value?.version === version && !problem };
}

/** @param {{ file: API.Volume, onNotes: (notes?: string[]) => void, onClose: () => void }} props */
export function TemplateImportDialog({ file, onNotes, onClose }) {
  const [values, setValues] = useState(/** @type {Choices} */ ({ group: file.group }));
  const change = (/** @type {Choices} */ some) => setValues((old) => ({ ...old, ...some }));
  const { machine, problem, isShown } = useTrial(file, values);
  const send = async () => {
    if (!machine) return false;
    const body = { ...packageWish(values), name: machine.name, fromPackage: file.name };
    onNotes((await request("POST", "/templates", { body })).notes);
  };
  return html`
    <${FormDialog} title=${`Create template from ${file.name}`} action="Create" isDisabled=${!isShown} onClose=${onClose} onSubmit=${send}>
      <${PackageFields} file=${file} machine=${machine} values=${values} change=${change} />
      ${machine && html`
        <${Field} label="Name" required ...${bound({ name: values.name ?? machine.name }, change, "name")} />
        <${GroupField} ...${bound(values, change, "group")} />
        <${RepositoryField} ...${bound(values, change, "repository")} />
        <${NetworkMappings} machine=${machine} values=${values} change=${change} />
        ${machine.firmware && html`<${HardwareFields} chosen=${values} former=${machine} change=${change} />`}
      `}
      <${ProblemBox} problem=${problem} />
    <//>
  `;
}

/**
 * The upload of a package, and afterwards its state.
 * @param {{ view: PoolView, name?: string }} props
 */
export function PackageSource({ view, name }) {
  const file = view.named("volumes", name);
  const leave = () => setQuery({ package: "", failed: "" });
  if (!name) return html`<${Upload} view=${view} />`;
  const remove = () => attempt("delete-volume", [name], () => request("DELETE", `/volumes/${part(name)}`).then(leave));
  const discard = html`<${Button} kind="small" onClick=${remove}>Delete the file<//>`;
  if (file?.status === "ready") {
    const failed = view.tasks.get(Number(readRoute().query.get("failed")));
    const problem = failed && { title: "The import did not complete", message: failed.cause ?? "It was cancelled.", remedy: failed.remedy };
    return html`
      <${Card} title=${name} actions=${discard}>
        <p class="note">The file is in repository ${file.repository}.</p>
        <${ProblemBox} problem=${problem} onDismiss=${() => setQuery({ failed: "" })} />
      <//>
    `;
  }
  // A package that cannot be read may disappear. Its task has the reason.
  const task = [...view.tasks.values()].find(({ target, status }) => target === name && status === "failed");
  return html`
    <${Card} title=${name}>
      ${file?.status === "creating" ? html`<${Uploads} volume=${name}><p role="status">The pool is reading the file.</p><//>` : html`
        <p role="alert">${file?.cause ?? (task ? withRemedy(task.cause, task.remedy) : "The file is no longer in the pool.")}</p>
        <footer>${file ? discard : html`<${Button} onClick=${leave}>Choose another file<//>`}</footer>
      `}
    <//>
  `;
}
