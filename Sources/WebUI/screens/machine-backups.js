// The tab of a machine with the state of its backups, and the backups themselves.
import { html, useState } from "../base/preact.js";
import { get, getAll, part, request } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { size, withRemedy } from "../base/words.js";
import { BACKUP_LOOKS, BackupList, BackupTasks } from "../components/backup-parts.js";
import { Button, Card, Empty, ProblemBox, Time, useReading } from "../components/basics.js";
import { Check, Dialog, Field, FormDialog } from "../components/dialog.js";
import { Table } from "../components/table.js";

/** @type {Record<NonNullable<API.BackupResult["reading"]>, string>} */
const READINGS = {
  changes: "only the changes",
  "no-base": "all, because there was no earlier state to compare with",
  unsupported: "all, because the server cannot record the writes to a disk",
  "record-lost": "all, because the record of the writes had a gap, as after a power cut",
  "other-use": "all, because a disk was used outside the pool's record",
  "tracking-wrong": "all, because the list of changes was wrong",
};

/** @param {{ machine: API.Machine, onClose: () => void }} props */
function BackUpDialog({ machine, onClose }) {
  const isAdministrator = mayAct(useSession(), "administrator");
  const { value } = useReading(async () => (isAdministrator ? getAll("/backup-targets", "targets") : undefined), "targets");
  const targets = value?.documents ?? [];
  const submit = (/** @type {Form} */ form) =>
    request("POST", `/vms/${part(machine.name)}/backups`, { body: { target: form.get("target") || undefined, freeze: form.has("freeze"), readAll: form.has("readAll") || undefined } }).then(arrival);
  if (value && !targets.length) return html`
    <${Dialog} title=${`Back up ${machine.name}`} onClose=${onClose}>
      <div class="fields"><p>The pool has no backup target. Add one first.</p></div>
      <footer>
        <${Button} onClick=${onClose}>Cancel<//>
        <a class="button primary" href="/ui/backups?tab=targets" data-focus>Show the targets</a>
      </footer>
    <//>
  `;
  return html`
    <${FormDialog} title=${`Back up ${machine.name}`} action="Back up" onClose=${onClose} onSubmit=${submit}>
      <p>The backup belongs to no plan, and stays until somebody deletes it.</p>
      ${targets.length > 1 && html`<${Field} label="Target" name="target" options=${[["", "That of its plan, or the first one"], ...targets.map(({ name }) => name)]} />`}
      ${machine.server && html`<${Check} name="freeze" label="Freeze the file systems of the guest" help="This needs qemu-ga in the guest." />`}
      <${Check} name="readAll" label="Read all data" help="That takes longer, and finds each write that earlier backups have missed." />
    <//>
  `;
}

/** @typedef {{ name: string, look: Look, time?: string, about?: Drawing, cause?: string }} Result */

/** @param {API.BackupResult} result @returns {Result} */
const resultOf = ({ plans, target, status, time, reading, readMiB, addedMiB, fault }) => ({
  name: `${plans.length ? `Plan ${plans.join(", ")}` : "Manual"}${target ? `, to ${target}` : ""}`,
  look: BACKUP_LOOKS[status],
  time,
  about: reading && `The last good backup read ${size(readMiB)} (${READINGS[reading]}), and added ${size(addedMiB)}.`,
  cause: withRemedy(fault?.cause, fault?.remedy),
});

/** @type {Column<Result>[]} */
const COLUMNS = [
  { id: "name", title: "Job", draw: ({ name }) => name, note: ({ about }) => about },
  { title: "Status", status: ({ look }) => look, note: ({ cause }) => cause },
  { title: "Last success", kind: "time", value: ({ time }) => time },
];

/** @param {{ machine: API.Machine, view: PoolView, canAct: boolean }} props */
export function MachineBackups({ machine, view, canAct }) {
  if (view.isPast) return html`<${Empty} icon="backup" title="Only for now">The pool does not know the backups of an earlier moment.<//>`;
  return html`<${PresentBackups} key=${machine.id} machine=${machine} view=${view} canAct=${canAct} />`;
}

/** @param {{ machine: API.Machine, view: PoolView, canAct: boolean }} props */
function PresentBackups({ machine, view, canAct }) {
  const [isAsking, setIsAsking] = useState(false);
  const read = async (/** @type {AbortSignal} */ signal) => {
    const [statuses, tests] = await Promise.all([
      get("/backup-status", { consistency: "stale", vm: machine.name }, signal),
      getAll("/restore-tests", "tests", { consistency: "stale" }),
    ]);
    return { status: statuses.machines[0], test: tests.documents.find(({ vm }) => vm === machine.name) };
  };
  const { value, problem } = useReading(read, machine.name, view.index);
  const [status, test] = [value?.status, value?.test];
  const results = status?.results.map(resultOf) ?? [];
  if (status && !status.hasPlan) {
    const about = html`<span>No plan backs up this machine. <a href="/ui/backups?tab=plans">Show the plans</a></span>`;
    results.unshift({ name: "Scheduled backup", look: BACKUP_LOOKS.unplanned, about });
  }
  if (test?.passed) results.push({ name: "Restore test", look: BACKUP_LOOKS.passed, time: test.testedAt, cause: test.cause });
  else if (test)
    results.push({ name: "Restore test", look: BACKUP_LOOKS.failed, about: html`<${Time} at=${test.testedAt} />`, cause: test.cause });
  return html`
    <${BackupTasks} view=${view} target=${machine.name} />
    <${Card}
      title="Status"
      actions=${canAct && html`<${Button} kind="small" icon="backup" onClick=${() => setIsAsking(true)}>Back up now<//>`}>
      <${ProblemBox} problem=${problem} />
      <${Table} label="Jobs" items=${results} columns=${COLUMNS} />
      <p class="note">
        ${status?.skippedDisks ? `The tags of this machine leave out ${status.skippedDisks.join(", ")}.` : "A tag like no-backup.xvdb leaves a disk out."}
      </p>
    <//>
    <${BackupList} view=${view} vm=${machine.name} />
    ${isAsking && html`<${BackUpDialog} machine=${machine} onClose=${() => setIsAsking(false)} />`}
  `;
}
