// The snapshots of a machine.
import { html, useState } from "../base/preact.js";
import { getAll, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { moment, size, storageStatus } from "../base/words.js";
import { Button, Card, Empty, ProblemBox, useReading } from "../components/basics.js";
import { Confirmation, attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog, Menu } from "../components/dialog.js";
import { CloneDialog } from "../components/machine-dialogs.js";
import { Table } from "../components/table.js";
import { TaskNotes } from "../components/task-notes.js";

const CONSISTENCIES = { "crash-consistent": "crash-consistent", frozen: "frozen", "powered-off": "powered off" };
/** @type {{ [kind in API.Task["kind"]]?: string }} */
const TASKS = { "create-snapshot": "New snapshot", rollback: "Rollback" };
const LIFETIMES = [["", "Never"], ["86400", "After 1 day"], ["604800", "After 7 days"], ["2592000", "After 30 days"]];

/** @param {FormData} form @param {string} name */
const textOf = (form, name) => String(form.get(name) ?? "").trim() || undefined;
/** @param {FormData} form */
const lifetimeOf = (form) => Number(form.get("lifetime")) || undefined;

/** @param {{ snapshot: API.Snapshot }} props */
const Missing = ({ snapshot }) =>
  snapshot.missingPaths.length > 0 && html`<p>These deleted or foreign files are left out: ${snapshot.missingPaths.join(", ")}</p>`;

/** @param {{ machine: API.Machine, view: PoolView, onTask: (task: number) => void, onClose: () => void }} props */
function TakeDialog({ machine, view, onTask, onClose }) {
  const copied = machine.requirements.diskPaths
    .flatMap((path) => view.volumeAt(path) ?? [])
    .filter((volume) => volume.kind === "disk" && view.named("repositories", volume.repository)?.canClone === false)
    .reduce((sum, volume) => sum + volume.sizeMiB, 0);
  const send = async (/** @type {FormData} */ form) => {
    const body = {
      name: textOf(form, "name"),
      description: textOf(form, "description"),
      lifetimeSeconds: lifetimeOf(form),
      freeze: form.has("freeze"),
      memory: form.has("memory"),
    };
    onTask((await request("POST", `/vms/${part(machine.name)}/snapshots`, { body })).task.id);
  };
  return html`
    <${FormDialog} title=${`Take a snapshot of ${machine.name}`} action="Take snapshot" onSubmit=${send} onClose=${onClose}>
      ${copied > 0 && html`<p>The storage cannot clone, so the snapshot is a full copy of up to ${size(copied)}.</p>`}
      <${Field} label="Name" name="name" data-focus help="Without a name, the snapshot is named by its time." />
      <${Field} label="Description" name="description" />
      <${Field} label="Delete automatically" name="lifetime" options=${LIFETIMES} />
      ${machine.status === "Running" && html`
        <${Check} name="freeze" label="Freeze the file systems" help="The guest needs qemu-ga. Otherwise the disks are as after a power cut." />
      `}
      ${["Running", "Suspended"].includes(machine.status) && html`
        <${Check} name="memory" label="Include the memory" help="The machine is suspended until the snapshot is complete." />
      `}
    <//>
  `;
}

/** @param {{ shown: string, machine: API.Machine, snapshot: API.Snapshot, onTask: (task: number) => void, onClose: () => void }} props */
function SnapshotDialog({ shown, machine, snapshot, onTask, onClose }) {
  const { vm, name } = snapshot;
  if (shown === "rollback") {
    const send = async (/** @type {FormData} */ form) => {
      const body = { lifetimeSeconds: lifetimeOf(form), memory: form.has("memory") };
      onTask((await request("POST", `/vms/${part(vm)}/snapshots/${part(name)}/rollback`, { body })).task.id);
    };
    return html`
      <${Confirmation} action="roll-back" names=${[name]} onSubmit=${send} onClose=${onClose}>
        <${Missing} snapshot=${snapshot} />
        <${Field} label="Delete the new snapshot automatically" name="lifetime" options=${LIFETIMES} />
        ${snapshot.memoryMiB && html`
          <${Check}
            name="memory" checked label="Restore the memory"
            help="The machine is then suspended, and you can resume it. Do not choose this for a domain controller."
          />
        `}
      <//>
    `;
  }
  if (shown === "expiry") {
    // The first choice keeps the expiry. Otherwise Save alone would remove it.
    const choices = snapshot.expiresAt ? [["same", `As before: ${moment(snapshot.expiresAt)}`], ...LIFETIMES] : LIFETIMES;
    const send = (/** @type {FormData} */ form) =>
      form.get("lifetime") === "same" ||
      request("PATCH", `/vms/${part(vm)}/snapshots/${part(name)}`, { body: { lifetimeSeconds: lifetimeOf(form) } });
    return html`
      <${FormDialog} title=${`Expiry of snapshot ${name}`} action="Save" onSubmit=${send} onClose=${onClose}>
        <${Field} label="Delete automatically" name="lifetime" options=${choices} data-focus help="A new time counts from now." />
      <//>
    `;
  }
  return html`<${CloneDialog} machine=${machine} snapshot=${name} onClose=${onClose}><${Missing} snapshot=${snapshot} /><//>`;
}

/** @type {Column<API.Snapshot>[]} */
const COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name, note: ({ description }) => description },
  { title: "Status", status: ({ status }) => storageStatus(status) },
  { title: "Time", kind: "time", value: ({ createdAt }) => createdAt },
  { title: "Consistency", value: ({ consistency }) => CONSISTENCIES[consistency], note: ({ memoryMiB }) => memoryMiB && "with memory" },
  { title: "Expires", kind: "time", value: ({ expiresAt }) => expiresAt },
  {
    title: "Size", kind: "number", value: ({ disks, memoryMiB }) => disks.reduce((sum, disk) => sum + disk.sizeMiB, memoryMiB ?? 0),
    format: size,
  },
];

/** @param {{ machine: API.Machine, view: PoolView, canAct: boolean }} props */
export function Snapshots({ machine, view, canAct }) {
  const [dialog, setDialog] = useState(/** @type {{ shown: string, snapshot?: API.Snapshot } | null} */ (null));
  const [begun, setBegun] = useState(/** @type {number | null} */ (null));
  const { value, problem } = useReading(
    () => getAll("/snapshots", "snapshots", { vm: machine.name, ...(view.isPast && { at: view.index }) }),
    `${machine.id} ${view.isPast && view.index}`,
    view.index,
  );
  const snapshots = value?.documents.toReversed();
  const tasks = [...view.tasks.values()].filter((task) => task.kind in TASKS && task.target === machine.name);
  const isWorking = tasks.some((task) => !task.endedAt);
  /** @param {API.Snapshot} snapshot */
  const menu = (snapshot) => {
    const open = (/** @type {string} */ shown) => () => setDialog({ shown, snapshot });
    const remove = () => request("DELETE", `/vms/${part(machine.name)}/snapshots/${part(snapshot.name)}`);
    return [
      menuItem("roll-back", open("rollback")),
      ["Clone", "plus", open("clone")],
      ["Change expiry", "clock", open("expiry")],
      menuItem("delete-snapshot", () => attempt("delete-snapshot", [snapshot.name], remove)),
    ];
  };
  const props = { ...dialog, machine, view, onTask: setBegun, onClose: () => setDialog(null) };
  return html`
    <${Card}
      title="Snapshots"
      actions=${canAct && html`
        <${Button} kind="small" icon="plus" disabled=${isWorking} onClick=${() => setDialog({ shown: "take" })}>Take a snapshot<//>
      `}>
      <${ProblemBox} problem=${problem} />
      <${TaskNotes} tasks=${tasks} begun=${begun} title=${(/** @type {API.Task} */ task) => TASKS[task.kind]} canAct=${canAct} />
      ${!value && !problem && html`<div class="skeleton"></div>`}
      <${Table}
        label="Snapshots"
        items=${snapshots}
        columns=${COLUMNS}
        textOf=${({ name }) => name}
        actions=${(snapshot) => html`
          <${Menu} label=${`Actions for ${snapshot.name}`} items=${menu(snapshot)} isHidden=${!canAct || snapshot.task} />
        `}
        empty=${html`<${Empty} icon="history" title="No snapshots">A snapshot keeps the disks and the configuration of one moment.<//>`}
      />
    <//>
    ${dialog && (dialog.snapshot ? html`<${SnapshotDialog} ...${props} />` : html`<${TakeDialog} ...${props} />`)}
  `;
}
