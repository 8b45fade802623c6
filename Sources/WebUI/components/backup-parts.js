// What the screen of backups and the page of a machine share: the list of backups with its actions, and the words for results.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, fullMoment, size, taskWord, withRemedy } from "../base/words.js";
import { FilesDialog } from "./backup-files.js";
import { Button, Card, ProblemBox, Progress, Time, useReading } from "./basics.js";
import { Confirmation, attempt } from "./confirmation.js";
import { Check, Dialog, Field, FormDialog, Menu } from "./dialog.js";
import { useConfirmation } from "./host-settings.js";
import { Status } from "./icon.js";
import { GroupField, RepositoryField, ownerWish } from "./owner-fields.js";
import { Table } from "./table.js";

/** @type {Record<API.BackupResult["status"] | "unplanned" | "passed", Look>} */
export const BACKUP_LOOKS = {
  overdue: { word: "Overdue", symbol: "error", tone: "bad" },
  failed: { word: "Failed", symbol: "error", tone: "bad" },
  unplanned: { word: "No plan", symbol: "unknown", tone: "warn" },
  none: { word: "No backup yet", symbol: "clock", tone: "quiet" },
  due: { word: "Waiting", symbol: "clock", tone: "quiet" },
  running: { word: "Running", symbol: "busy", tone: "busy" },
  good: { word: "Good", symbol: "done", tone: "good" },
  passed: { word: "Passed", symbol: "done", tone: "good" },
};
/** @type {Record<API.Backup["state"], Look>} */
const STATE_LOOKS = {
  verified: { word: "Verified", symbol: "done", tone: "good" },
  unverified: { word: "Not yet verified", symbol: "clock", tone: "quiet" },
  damaged: { word: "Damaged", symbol: "error", tone: "bad" },
  doubtful: { word: "Doubtful", symbol: "error", tone: "warn" },
};
const CONSISTENCIES = { "crash-consistent": "crash-consistent", frozen: "file systems frozen", "powered-off": "machine was off" };

/** @param {API.Task} task */
const isAboutBackups = (task) => /back-?up|restore/.test(task.kind);
/** @param {API.Task} task */
const isOpen = (task) => task.status === "running" || task.status === "waiting";
/** @param {number} bytes */
const sizeOfBytes = (bytes) => size(Math.ceil(bytes / 1048576));

/** @type {Column<API.Task>[]} */
const TASK_COLUMNS = [
  { id: "name", title: "Task", draw: (task) => `${taskWord(task.kind)} ${task.target}` },
  {
    title: "Progress", draw: (task) => html`<${Progress} permille=${task.progress?.permille} label=${taskWord(task.kind)} />`,
    note: (task) => task.progress?.phase ?? withRemedy(task.cause, task.remedy),
  },
];

/**
 * The tasks about backups that have not ended, and the failure of the newest one.
 * @param {{ view: PoolView, target?: string }} props
 */
export function BackupTasks({ view, target }) {
  const mayCancel = mayAct(useSession(), "user") && !view.blockedReason;
  const tasks = [...view.tasks.values()].filter((task) => isAboutBackups(task) && (!target || task.target === target)).sort((a, b) => b.id - a.id);
  const [dismissed, setDismissed] = useState(0);
  const failed = tasks[0]?.status === "failed" && tasks[0].id !== dismissed ? tasks[0] : undefined;
  const open = tasks.filter(isOpen).slice(0, 8);
  /** @param {API.Task} task */
  const cancel = ({ id, kind, target }) =>
    attempt("cancel-task", [`“${taskWord(kind)} ${target}”`], () => request("DELETE", `/tasks/${part(id)}`));
  return html`
    <${ProblemBox}
      title=${failed && `${taskWord(failed.kind)} ${failed.target}: failed`}
      problem=${failed && { message: failed.cause, remedy: failed.remedy }}
      onDismiss=${() => failed && setDismissed(failed.id)}
    />
    ${open.length > 0 && html`
      <${Card} title="Running">
        <${Table}
          label="Tasks"
          items=${open}
          columns=${TASK_COLUMNS}
          actions=${(task) => mayCancel && html`<${Button} kind="small" onClick=${() => cancel(task)}>Cancel<//>`}
        />
      <//>
    `}
  `;
}

/** @typedef {{ backup: API.Backup, view: PoolView, onBegun: (begun: API.Restore) => false, onClose: () => void }} AboutBackup */

/** @param {AboutBackup} props */
function RestoreDialog({ backup, onBegun, onClose }) {
  const [isInPlace, setIsInPlace] = useState(false);
  const { confirm, noting, box } = useConfirmation();
  const submit = (/** @type {Form} */ form) => {
    const choice = isInPlace ? { inPlace: true, keepDisks: form.has("keep") } : { name: form.get("name").trim() || undefined, allowHoles: form.has("holes") };
    return request("POST", `/backups/${part(backup.id)}/restore`, { body: { ...choice, ...ownerWish(form), confirm } }).then(onBegun, noting);
  };
  const ways = [
    ["As a new machine", "Nothing is overwritten. The copy gets new MAC addresses, and stays off."],
    [`In place of ${backup.vm}`, "The machine must be off. It loses all changes since the backup."],
  ];
  return html`
    <${FormDialog}
      title=${`Restore ${backup.name}`}
      action=${isInPlace ? `Replace the disks of ${backup.vm}` : "Restore"}
      kind=${isInPlace ? "danger" : "primary"}
      onClose=${onClose}
      onSubmit=${submit}>
      <p>The backup is from ${fullMoment(backup.time)}.</p>
      ${backup.vm && html`
        <fieldset class="choices">
          <legend class="hidden">How</legend>
          ${ways.map(([title, help], index) => html`
            <label key=${title}>
              <input type="radio" name="way" defaultChecked=${!index} onChange=${() => setIsInPlace(index === 1)} />
              <span>${title}<small>${help}</small></span>
            </label>
          `)}
        </fieldset>
      `}
      ${isInPlace ? html`
        <${Check} name="keep" label="Keep the replaced disks" help="Otherwise the bin keeps them for a day." />
      ` : html`
        <${Field}
          label=${`Name of the new ${backup.kind}`}
          name="name"
          data-focus
          help=${backup.vm || backup.kind === "disk" ? "Optional. By default the former name, with -restored if that is taken." : "Leave it empty to get the machine back with its name and its identity."}
        />
        <${GroupField} standard="The former one" />
        ${backup.state === "damaged" && html`
          <${Check} name="holes" label="Allow holes" help="Pieces that cannot be read become zeros. An event lists them." />
        `}
      `}
      <${RepositoryField} standard="The former one" />
      ${box}
    <//>
  `;
}

/** @param {AboutBackup} props */
function AttachDialog({ backup, onBegun, onClose }) {
  const submit = (/** @type {Form} */ form) =>
    request("POST", `/backups/${part(backup.id)}/attach`, {
      body: { vm: form.get("vm").trim(), disk: form.get("disk"), repository: form.get("repository") || undefined },
    }).then(onBegun);
  return html`
    <${FormDialog} title=${`Attach a backup of ${backup.name}`} action="Attach" onClose=${onClose} onSubmit=${submit}>
      <p>A machine gets one disk of the backup, read-only. Mount it in the guest, and copy the files. Then detach and delete the disk.</p>
      <${Field} label="Machine that gets the disk" name="vm" value=${backup.vm ?? ""} required data-focus />
      <${Field} label="Disk" name="disk" options=${backup.disks.map(({ name, bytes }) => [name, `${name} (${sizeOfBytes(bytes)})`])} />
      <${RepositoryField} standard="That of the machine's first disk" />
    <//>
  `;
}

/** @param {AboutBackup} props */
function TestDialog({ backup, onBegun, onClose }) {
  const { confirm, noting, box } = useConfirmation();
  const submit = (/** @type {Form} */ form) =>
    backup.vm && request("POST", `/vms/${part(backup.vm)}/backup-test`, {
      body: {
        backup: backup.id,
        consoleText: form.get("text") || undefined,
        timeoutSeconds: Number(form.get("seconds")) || undefined,
        repository: form.get("repository") || undefined,
        confirm,
      },
    }).then(onBegun, noting);
  return html`
    <${FormDialog} title=${`Test a backup of ${backup.vm}`} action="Test" onClose=${onClose} onSubmit=${submit}>
      <p>The pool restores a copy, starts it without a network, and deletes it again. The test passes when qemu-ga answers, or when the console shows a text.</p>
      <${Field} label="Text on the console" name="text" data-focus help="Optional. By default that of the machine's plan, or login:" />
      <${Field}
        label="Timeout in seconds"
        name="seconds"
        type="number"
        min="1"
        max="3600"
        help="Optional. By default that of the machine's plan, or 300."
      />
      <${RepositoryField} standard="The former one" />
      ${box}
    <//>
  `;
}

/** @param {AboutBackup & { isLast: boolean }} props */
const DeleteDialog = ({ backup, isLast, onClose }) => html`
  <${Confirmation}
    action="delete-backup"
    names=${[backup.id.slice(0, 8)]}
    onClose=${onClose}
    onSubmit=${(form) => request("DELETE", `/backups/${part(backup.id)}`, { query: form.has("force") ? { force: "true" } : undefined })}>
    <p>It has ${backup.name} as of ${fullMoment(backup.time)}.</p>
    ${isLast && html`<${Check} name="force" required label=${`Delete the last backup of ${backup.name}`} />`}
  <//>
`;

/**
 * Each reading makes the server ask the targets. So it is repeated only when a task about backups has ended.
 * @param {PoolView} view @param {string} [vm]
 */
export function useBackups(view, vm) {
  const version = [...view.tasks.values()].filter((task) => isAboutBackups(task) && !isOpen(task)).reduce((sum, task) => sum + task.id, 0);
  const read = async (/** @type {AbortSignal} */ signal) => {
    /** @type {Pick<API.BackupList, "backups" | "faults">} */
    const all = { backups: [], faults: [] };
    for (let after = ""; ; ) {
      const page = await get("/backups", { consistency: "stale", ...(vm && { vm }), ...(after && { after }) }, signal);
      all.backups.push(...page.backups);
      all.faults = page.faults;
      after = page.next ?? "";
      if (!after) return { backups: all.backups.reverse(), faults: all.faults };
    }
  };
  return useReading(read, `backups ${vm}`, version);
}

/** @type {Column<API.Backup>[]} */
const COLUMNS = [
  {
    id: "name", title: "Machine", value: ({ vm, name }) => vm ?? name, link: ({ vm }) => vm && `/ui/vms/${part(vm)}?tab=backups`,
    note: ({ vm, otherPool, kind }) => !vm && (otherPool ? `of pool ${otherPool}` : kind === "disk" ? "disk" : "deleted machine"),
  },
  { title: "Time", kind: "time", value: ({ time }) => time, note: ({ consistency }) => consistency && CONSISTENCIES[consistency] },
  {
    title: "Status", status: ({ state }) => STATE_LOOKS[state],
    note: ({ verifiedAt }) => verifiedAt && html`<${Time} at=${verifiedAt} />`,
  },
  { title: "Plan", value: ({ plan }) => plan ?? "Manual" },
  { id: "target", title: "Target", value: ({ target }) => target },
  { title: "Size", kind: "number", value: ({ disks }) => disks.reduce((sum, disk) => sum + disk.bytes, 0), format: sizeOfBytes },
];

/**
 * The backups of all machines, or of the machine `vm`, the newest first.
 * @param {{ view: PoolView, vm?: string }} props
 */
export function BackupList({ view, vm }) {
  const session = useSession();
  const canAct = mayAct(session, "user") && !view.blockedReason;
  const { value, problem } = useBackups(view, vm);
  const [dialog, setDialog] = useState(/** @type {{ Shown?: Function, backup?: API.Backup, begun?: API.Restore } | null} */ (null));
  const all = value?.backups.filter((backup) => backup.kind !== "pool") ?? [];
  const isLast = (/** @type {API.Backup} */ { id, uuid, target }) =>
    !all.some((other) => other.id !== id && other.uuid === uuid && other.target === target);
  const hasTargets = all.some((backup) => backup.target);
  /** @param {API.Backup} backup @returns {MenuItems} */
  const menu = (backup) => [
    ["Restore", "history", () => setDialog({ Shown: RestoreDialog, backup })],
    backup.disks.length > 0 && ["Browse files", "download", () => setDialog({ Shown: FilesDialog, backup }), "", "Download a single file"],
    backup.kind === "machine" && backup.disks.length > 0 && ["Attach a disk", "storage", () => setDialog({ Shown: AttachDialog, backup }), "", "To fetch many files"],
    backup.vm && ["Test", "done", () => setDialog({ Shown: TestDialog, backup }), "", "Boot a copy without a network"],
    ((!backup.plan && backup.kind === "machine") || mayAct(session, "administrator")) && ["Delete", "trash", () => setDialog({ Shown: DeleteDialog, backup }), "danger"],
  ];
  const onBegun = async (/** @type {API.Restore & { meta: API.Meta }} */ begun) => {
    await arrival(begun);
    setDialog({ begun });
    return false;
  };
  return html`
    <${Card} title=${value ? count(all.length, "backup") : "Backups"}>
      <${ProblemBox} problem=${problem} />
      ${value?.faults.map((fault) => html`
        <${ProblemBox} key=${fault.cause} title="Some backups may be missing here" problem=${{ message: fault.cause, remedy: fault.remedy }} />
      `)}
      ${!value && !problem && html`<div class="skeleton"></div>`}
      <${Table}
        label="Backups"
        items=${all}
        columns=${COLUMNS.filter(({ id }) => (id !== "name" || !vm) && (id !== "target" || hasTargets))}
        keyOf=${({ target, id }) => `${target} ${id}`}
        textOf=${(backup) => [backup.name, backup.vm, backup.plan, backup.id.slice(0, 8)].join(" ")}
        actions=${(backup) => html`
          <${Menu} label=${`Actions for backup ${backup.id.slice(0, 8)}`} items=${menu(backup)} isHidden=${!canAct} />
        `}
      />
      ${dialog?.Shown && html`
        <${dialog.Shown}
          backup=${dialog.backup}
          isLast=${dialog.backup && isLast(dialog.backup)}
          view=${view}
          onBegun=${onBegun}
          onClose=${() => setDialog(null)}
        />
      `}
      ${dialog?.begun && html`<${BegunDialog} begun=${dialog.begun} view=${view} onClose=${() => setDialog(null)} />`}
    <//>
  `;
}

/**
 * Follows a restore, an attachment or a test to its end.
 * @param {{ begun: API.Restore, view: PoolView, onClose: () => void }} props
 */
function BegunDialog({ begun, view, onClose }) {
  const task = view.task(begun.task);
  return html`
    <${Dialog} title=${`${task ? taskWord(task.kind) : "Restore"} ${begun.vm ?? begun.disk}`} onClose=${onClose}>
      <div class="fields" aria-live="polite">
        ${task && isOpen(task) && html`
          <p>${task.progress?.phase ?? withRemedy(task.cause, task.remedy)}</p>
          <${Progress} permille=${task.progress?.permille} label=${taskWord(task.kind)} />
          <p class="note">The task continues if you close this window.</p>
        `}
        ${task?.status === "failed" && html`<${ProblemBox} problem=${{ message: task.cause, remedy: task.remedy }} />`}
        ${task?.status === "cancelled" && html`<p>${task.cause}</p>`}
        ${(!begun.task || task?.status === "done") && html`
          <${Status} status=${{ ...BACKUP_LOOKS.good, word: "Done" }} />
          <p>${withRemedy(task?.cause, task?.remedy)}</p>
        `}
        ${begun.notes.map((note) => html`<p key=${note}>${note}</p>`)}
      </div>
      <footer>
        ${begun.vm && view.named("machines", begun.vm) && html`<a class="button" href=${`/ui/vms/${part(begun.vm)}`} onClick=${onClose}>Open ${begun.vm}</a>`}
        <${Button} kind="primary" data-focus onClick=${onClose}>OK<//>
      </footer>
    <//>
  `;
}
