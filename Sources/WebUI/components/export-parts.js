// Exports: the dialog that begins one, and the files that wait for their download.
import { html } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { size, storageStatus, withRemedy } from "../base/words.js";
import { Button, Card, IconButton, ProblemBox, Progress } from "./basics.js";
import { attempt } from "./confirmation.js";
import { Check, Field, FormDialog } from "./dialog.js";
import { Table } from "./table.js";

const FORMATS = [
  ["ova", "OVA", "One file with the disks and the hardware, for VMware, VirtualBox, Proxmox and others."],
  ["qcow2", "qcow2", "One file for each disk, for KVM and OpenStack."],
  ["raw", "Raw", "One file for each disk, with its full size."],
];

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView, onClose: () => void }} props */
export function ExportDialog({ machine, detail, view, onClose }) {
  const disks = (detail?.disks ?? []).filter((disk) => !disk.isCDROM && view.volumeAt(disk.path)?.kind !== "iso");
  const folders = view.list("repositories").filter((repository) => repository.kind === "folder");
  const submit = (/** @type {Form} */ form) =>
    request("POST", `/vms/${part(machine.name)}/export`, {
      body: {
        format: /** @type {API.ExportMachine["format"]} */ (form.get("format")),
        disks: disks.length > 1 ? form.getAll("disks") : undefined,
        repository: form.get("repository") || undefined,
      },
    }).then(arrival);
  return html`
    <${FormDialog} title=${`Export ${machine.name}`} action="Export" onClose=${onClose} onSubmit=${submit}>
      <p>
        The pool makes the files, and this page then offers them for download.
        ${machine.server && " The machine keeps running. The files show its disks as after a power cut."}
      </p>
      <fieldset class="choices">
        <legend class="hidden">Format</legend>
        ${FORMATS.map(([id, title, help], index) => html`
          <label key=${id}>
            <input type="radio" name="format" value=${id} data-focus=${!index} defaultChecked=${!index} />
            <span>${title}<small>${help}</small></span>
          </label>
        `)}
      </fieldset>
      ${disks.length > 1 && html`
        <fieldset class="boxes">
          <legend>Disks</legend>
          ${disks.map(({ device }) => html`<${Check} key=${device} name="disks" value=${device} label=${device} checked />`)}
        </fieldset>
      `}
      ${folders.length > 1 && html`
        <${Field} label="Repository for the files" name="repository" options=${[["", "The pool chooses"], ...folders.map(({ name }) => name)]} />
      `}
    <//>
  `;
}

/**
 * The files of exports. Without such a file and without a failure, it draws nothing.
 * @param {{ view: PoolView, machine?: API.Machine }} props
 */
export function Exports({ view, machine }) {
  const mayUse = mayAct(useSession(), "user") && !view.isPast;
  const all = view.once("exports", () => view.list("volumes").filter((volume) => volume.export?.format));
  const files = all.filter((file) => !machine || file.export?.vm === machine.name);
  // The files of a failed export are gone, so only its task has the cause.
  const last = machine && [...view.tasks.values()].filter((task) => task.kind === "export" && task.target === machine.name).sort((a, b) => b.id - a.id)[0];
  const failure = last?.status === "failed" ? { message: last.cause, remedy: last.remedy } : undefined;
  if (!files.length && !failure) return null;
  /** @param {API.Volume} file */
  const remove = ({ name }) => attempt("delete-export", [name], () => request("DELETE", `/volumes/${part(name)}`));
  /** @param {number} id */
  const cancel = (id) => attempt("cancel-task", [`“Export ${view.tasks.get(id)?.target}”`], () => request("DELETE", `/tasks/${part(id)}`));
  /** @param {API.Volume} file */
  const taskOf = (file) => (file.status === "creating" ? view.tasks.get(file.export?.task ?? 0) : undefined);
  /** @param {API.Volume} file */
  const progress = (file) => {
    const task = taskOf(file);
    if (!task) return file.cause;
    const bar = html`<${Progress} permille=${task.progress?.permille} label=${`Export of ${file.name}`} />`;
    return [task.progress?.phase ?? withRemedy(task.cause, task.remedy), bar];
  };
  /** @type {Column<API.Volume>[]} */
  const columns = [
    { id: "name", title: "Name", value: ({ name }) => name, note: ({ sha256 }) => sha256 && `SHA-256 ${sha256}` },
    { title: "Status", status: ({ status }) => storageStatus(status), note: progress },
    { title: "Time", kind: "time", value: (file) => file.export?.time },
    { title: "Size", kind: "number", value: ({ sizeMiB }) => sizeMiB || undefined, format: size },
    { title: "Repository", value: ({ repository }) => repository },
  ];
  return html`
    <${Card} title="Exports">
      <${ProblemBox} title="The last export failed" problem=${failure} />
      ${files.length > 0 && html`<p class="note">An export uses space in its repository until you delete it. It expires after 7 days, unless its machine is gone.</p>`}
      <${Table}
        label="Exports"
        items=${files}
        columns=${columns}
        actions=${(file) => html`
          ${mayUse && file.status === "ready" && html`
            <a class="button small" href=${`/v1/volumes/${part(file.name)}/content`} download aria-label=${`Download ${file.name}`}>
              Download
            </a>
          `}
          ${mayUse && !view.blockedReason && taskOf(file) && html`
            <${Button} kind="small" onClick=${() => cancel(file.export.task)}>Cancel<//>
          `}
          ${mayUse && !view.blockedReason && !file.task && html`
            <${IconButton} icon="trash" label=${`Delete ${file.name}`} onClick=${() => remove(file)} />
          `}
        `}
      />
    <//>
  `;
}
