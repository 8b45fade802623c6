// The tab of a machine with the state of its backups, and the backups themselves.
import { html, useState } from "../base/preact.js";
import { get, getAll, part, request } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { size, withRemedy } from "../base/words.js";
import { BACKUP_LOOKS, BackupList, BackupTasks } from "../components/backup-parts.js";
import { Button, Card, Empty, ProblemBox, Time, useReading } from "../components/basics.js";
import { Check, Dialog, Field, FormDialog } from "../components/dialog.js";
import { Status } from "../components/icon.js";

/** @type {Record<API.BackupResult["reading"], string>} */
const READINGS = {
  changes: "only the changes",
  "no-base": "all, because there was no earlier state to compare with",
  unsupported: "all, because the storage cannot tell what has changed",
  "tracking-wrong": "all, because the list of changes was wrong",
};

/** @param {{ machine: API.Machine, onClose: () => void }} props */
function BackUpDialog({ machine, onClose }) {
  const isAdministrator = mayAct(useSession(), "administrator");
  const { value } = useReading(async () => (isAdministrator ? getAll("/backup-targets", "targets") : undefined), "targets");
  const targets = value?.documents ?? [];
  const submit = (/** @type {Form} */ form) =>
    request("POST", `/vms/${part(machine.name)}/backups`, { body: { target: form.get("target") || undefined, freeze: form.has("freeze") } }).then(arrival);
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
    <//>
  `;
}

/** @param {{ result: API.BackupResult }} props */
const Result = ({ result }) => html`
  <li>
    <${Status} status=${BACKUP_LOOKS[result.status]} />
    <div>
      <b>${result.plans.length ? `Plan ${result.plans.join(", ")}` : "By hand"}${result.target && `, to ${result.target}`}</b>
      ${result.time && html`
        <span>Last good backup: <${Time} at=${result.time} />${result.reading && `. It read ${size(result.readMiB)} (${READINGS[result.reading]}), and added ${size(result.addedMiB)}.`}</span>
      `}
      ${result.fault && html`<span>${withRemedy(result.fault.cause, result.fault.remedy)}</span>`}
    </div>
  </li>
`;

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
  return html`
    <${BackupTasks} view=${view} target=${machine.name} />
    <${Card} title="State" actions=${canAct && html`<${Button} kind="small" icon="backup" onClick=${() => setIsAsking(true)}>Back up now<//>`}>
      <${ProblemBox} problem=${problem} />
      <ul class="devices alerts">
        ${status && !status.hasPlan && html`
          <li>
            <${Status} status=${BACKUP_LOOKS.unplanned} />
            <div><span>No plan backs up this machine. A plan selects machines by their tags.</span></div>
            <a class="button small" href="/ui/backups?tab=plans">Show the plans</a>
          </li>
        `}
        ${status?.results.map((result, index) => html`<${Result} key=${index} result=${result} />`)}
        ${test && html`
          <li>
            <${Status} status=${BACKUP_LOOKS[test.passed ? "passed" : "failed"]} />
            <div>
              <b>Restore test</b>
              <span><${Time} at=${test.testedAt} />${test.cause && `: ${test.cause}`}</span>
            </div>
          </li>
        `}
      </ul>
      <p class="note">
        ${status?.skippedDisks ? `The tags of this machine leave out ${status.skippedDisks.join(", ")}.` : "A tag like no-backup.xvdb leaves a disk out."}
      </p>
    <//>
    <${BackupList} view=${view} vm=${machine.name} />
    ${isAsking && html`<${BackUpDialog} machine=${machine} onClose=${() => setIsAsking(false)} />`}
  `;
}
