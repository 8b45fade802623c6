// Backups: which machines are safe, the backups themselves, their plans and their targets.
import { html, useState } from "../base/preact.js";
import { getAll, part } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, withRemedy } from "../base/words.js";
import { BACKUP_LOOKS, BackupList, BackupTasks, MOST_ROWS } from "../components/backup-parts.js";
import { Card, Empty, Heading, ProblemBox, Tabs, Time, useReading } from "../components/basics.js";
import { Field } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { Plans } from "./backup-plans.js";
import { Targets } from "./backup-targets.js";

/** The worst first. */
const ORDER = /** @type {Array<keyof typeof BACKUP_LOOKS>} */ (Object.keys(BACKUP_LOOKS));
/** Large pools have many pages of results, so a busy pool must not make the page read them all the time. */
const MACHINES_PER_SECOND = 200;

/** @param {API.BackupStatus} status */
function worstOf({ hasPlan, results }) {
  const words = [...results.map((result) => result.status), hasPlan ? undefined : "unplanned"];
  return ORDER.find((word) => words.includes(word)) ?? "none";
}

/** @param {{ view: PoolView }} props */
function Machines({ view }) {
  const [filter, setFilter] = useState("");
  const read = async () => {
    const [statuses, tests] = await Promise.all([
      getAll("/backup-status", "machines", { consistency: "stale" }),
      getAll("/restore-tests", "tests", { consistency: "stale" }),
    ]);
    const tested = new Map(tests.documents.map((test) => [test.vm, test]));
    const rows = statuses.documents.map((status) => ({ ...status, worst: worstOf(status), test: tested.get(status.vm) }));
    return rows.sort((a, b) => ORDER.indexOf(a.worst) - ORDER.indexOf(b.worst));
  };
  const seconds = view.machines.size / MACHINES_PER_SECOND;
  const { value, problem } = useReading(read, "backup status", seconds > 1 ? Math.floor(Date.now() / 1000 / seconds) : view.index);
  const rows = value?.filter(({ vm }) => vm.toLowerCase().includes(filter.trim().toLowerCase())) ?? [];
  return html`
    <${Card}>
      <${ProblemBox} problem=${problem} />
      ${!value && !problem && html`<div class="skeleton"></div>`}
      ${value?.length === 0 && html`<${Empty} icon="backup" title="No machines">There is nothing to back up yet.<//>`}
      ${value?.length > 20 && html`<${Field} label="Machine" type="search" value=${filter} onInput=${(event) => setFilter(event.target.value)} />`}
      ${rows.length > 0 && html`
        <table class="plain">
          <thead>
            <tr><th>Machine</th><th>Status</th><th>Last good backup</th><th>Plans</th><th>Restore test</th></tr>
          </thead>
          <tbody>
            ${rows.slice(0, MOST_ROWS).map(({ vm, worst, results, test }) => {
              const fault = results.find((result) => result.fault)?.fault;
              const last = results.map(({ time }) => time).filter(Boolean).sort().pop();
              const planNames = [...new Set(results.flatMap(({ plans }) => plans))].join(", ");
              return html`
                <tr key=${vm}>
                  <td><a href=${`/ui/vms/${part(vm)}?tab=backups`}>${vm}</a></td>
                  <td><${Status} status=${BACKUP_LOOKS[worst]} note=${fault && withRemedy(fault.cause, fault.remedy)} /></td>
                  <td class=${last ? "" : "none"}><${Time} at=${last} /></td>
                  <td class=${planNames ? "" : "none"}>${planNames || "–"}</td>
                  <td class=${test ? "" : "none"}>
                    ${test ? html`<${Status} status=${BACKUP_LOOKS[test.passed ? "passed" : "failed"]} note=${test.cause} />` : "–"}
                  </td>
                </tr>
              `;
            })}
          </tbody>
        </table>
      `}
      ${rows.length > MOST_ROWS && html`<p class="note">These are the first ${MOST_ROWS} of ${digits(rows.length)}. The worst come first.</p>`}
    <//>
  `;
}

export function BackupsScreen() {
  const view = usePool();
  const session = useSession();
  const unplanned = view.pool?.machinesWithoutBackupPlan;
  if (view.isPast || !session.features.includes("storage")) {
    return html`
      <${Heading} title="Backups" />
      <${Empty} icon="backup" title="No backups here">
        ${view.isPast ? "The pool does not know the backups of an earlier moment." : "Update the agent of this server."}
      <//>
    `;
  }
  const isAdministrator = mayAct(session, "administrator");
  /** @type {Record<string, [string, Function]>} */
  const tabs = { machines: ["Machines", Machines], all: ["All backups", BackupList], plans: ["Plans", Plans] };
  if (isAdministrator) tabs.targets = ["Targets", Targets];
  return html`
    <${Heading} title="Backups" note=${unplanned > 0 && `${count(unplanned, "machine")} without a plan`} />
    <${BackupTasks} view=${view} />
    <${Tabs} label="Backups" tabs=${tabs} view=${view} isAdministrator=${isAdministrator} canAct=${isAdministrator && !view.blockedReason} />
  `;
}
