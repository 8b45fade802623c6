// What the storage and the page of a machine share.
import { html } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { size } from "../base/words.js";
import { Field, FormDialog, SizeField } from "./dialog.js";
import { GroupField, RepositoryField, ownerWish } from "./owner-fields.js";
import { TaskNotes } from "./task-notes.js";

/** @param {{ volume: API.Volume, onClose: () => void }} props */
export const ResizeDialog = ({ volume, onClose }) => html`
  <${FormDialog}
    title=${`Resize ${volume.name}`}
    action="Resize"
    onClose=${onClose}
    onSubmit=${(form) =>
      request("PATCH", `/volumes/${part(volume.name)}`, { body: { sizeMiB: Number(form.get("size")) } })
    }>
    <${SizeField}
      label="Size"
      name="size"
      unit="g"
      value=${volume.sizeMiB}
      required
      help=${`It has ${size(volume.sizeMiB)} now. A disk never gets smaller.`}
    />
  <//>
`;

/** @param {{ volume: API.Volume, onClose: () => void }} props */
export const CopyDialog = ({ volume, onClose }) => html`
  <${FormDialog}
    title=${`Copy ${volume.name}`}
    action="Copy"
    onClose=${onClose}
    onSubmit=${(form) => request("POST", "/volumes", { body: { name: form.get("name"), copyOf: volume.name, ...ownerWish(form) } })}>
    <${Field} label="Name of the copy" name="name" value=${`${volume.name}-copy`} required data-focus />
    <${GroupField} />
    <${RepositoryField} />
  <//>
`;

/** @param {{ volume: API.Volume, view: PoolView, onTask: (task: number) => void, onClose: () => void }} props */
export function MoveDialog({ volume, view, onTask, onClose }) {
  const machine = view.named("machines", volume.machines[0]);
  const isOff = machine?.status === "PoweredOff";
  // One server must see both repositories. For a running machine, that is the machine's server.
  const servers = machine?.server && !isOff ? [machine.server] : (view.named("repositories", volume.repository)?.servers ?? []);
  const others = view.list("repositories").filter((repository) => repository.name !== volume.repository && repository.status === "ready");
  const reachable = others.filter((repository) => repository.servers.some((server) => servers.includes(server)));
  const send = async (/** @type {FormData} */ form) =>
    onTask((await request("POST", `/volumes/${part(volume.name)}/move`, { body: { repository: String(form.get("repository")) } })).task.id);
  return html`
    <${FormDialog} title=${`Move ${volume.name}`} action="Move" isDisabled=${!reachable.length} onClose=${onClose} onSubmit=${send}>
      <p>The ${volume.kind === "iso" ? "ISO file" : "disk"} is in repository ${volume.repository}. ${!others.length && "The pool has no other repository that is ready."}</p>
      ${reachable.length > 0 && html`
        <${Field}
          label="To repository"
          name="repository"
          data-focus
          options=${reachable.map(({ name, freeMiB }) => [name, freeMiB === undefined ? name : `${name} (${size(freeMiB)} free)`])}
          help="The former file stays in the bin for a day."
        />
        ${machine?.status === "Running" && html`<p>${machine.name} keeps running.</p>`}
        ${isOff && html`<p>${machine.name} cannot start until the copy is complete.</p>`}
      `}
      ${reachable.length < others.length && html`
        <p class="note">The local repositories of other servers are not offered. To reach them, migrate the running machine.</p>
      `}
    <//>
  `;
}

/**
 * The moves of the disks with these `names`, or of all disks.
 * @param {{ view: PoolView, names?: string[], begun?: number, canAct: boolean }} props
 */
export function Moves({ view, names, begun, canAct }) {
  const tasks = [...view.tasks.values()].filter((task) => task.kind === "move-volume" && (!names || names.includes(task.target)));
  return html`<${TaskNotes} tasks=${tasks} begun=${begun} title=${(/** @type {API.Task} */ task) => `Move of ${task.target}`} canAct=${canAct} />`;
}

/**
 * Makes a template from a machine. With several `machines`, people choose one.
 * @param {{ machines: API.Machine[], onCreated?: () => void, onClose: () => void }} props
 */
export const TemplateDialog = ({ machines, onCreated, onClose }) => html`
  <${FormDialog}
    title=${machines.length === 1 ? `Create template from ${machines[0].name}` : "Template from a machine"}
    action="Create"
    onClose=${onClose}
    onSubmit=${async (form) => {
      const fromMachine = form.get("machine") ?? machines[0].name;
      const body = { name: form.get("name"), fromMachine, description: form.get("about"), ...ownerWish(form) };
      await request("POST", "/templates", { body });
      onCreated?.();
    }}>
    <p>The pool copies its disks. New machines can then begin as copies of them.</p>
    ${machines.length > 1 && html`
      <${Field} label="Machine" name="machine" required options=${[["", "Choose one"], ...machines.map((machine) => machine.name)]} />
    `}
    <${Field} label="Name of the template" name="name" required data-focus />
    <${Field} label="Description" name="about" />
    <${GroupField} />
    <${RepositoryField} standard="As for the machine" />
  <//>
`;
