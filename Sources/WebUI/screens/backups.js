// Backups: which machines are safe, the backups themselves, their plans and their targets.
import { html } from "../base/preact.js";
import { getAll, part } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, withRemedy } from "../base/words.js";
import { BACKUP_LOOKS, BackupList, BackupTasks } from "../components/backup-parts.js";
import { Card, Empty, Heading, ProblemBox, Tabs, useReading } from "../components/basics.js";
import { Table } from "../components/table.js";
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

/** @type {Column<API.BackupStatus & { worst: keyof typeof BACKUP_LOOKS, test?: { passed: boolean, cause?: string } }>[]} */
const COLUMNS = [
  { id: "name", title: "Machine", value: ({ vm }) => vm, link: ({ vm }) => `/ui/vms/${part(vm)}?tab=backups` },
  {
    title: "Status", status: ({ worst }) => BACKUP_LOOKS[worst],
    note: ({ results }) => results.map(({ fault }) => withRemedy(fault?.cause, fault?.remedy)).find(Boolean),
  },
  { title: "Last good backup", kind: "time", value: ({ results }) => results.map(({ time }) => time).filter(Boolean).sort().pop() },
  { title: "Plans", value: ({ results }) => [...new Set(results.flatMap(({ plans }) => plans))].join(", ") },
  { title: "Restore test", status: ({ test }) => test && BACKUP_LOOKS[test.passed ? "passed" : "failed"], note: ({ test }) => test?.cause },
];

/** @param {{ view: PoolView }} props */
function Machines({ view }) {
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
  return html`
    <${Card}>
      <${ProblemBox} problem=${problem} />
      ${!value && !problem && html`<div class="skeleton"></div>`}
      <${Table}
        label="Machines"
        items=${value}
        columns=${COLUMNS}
        keyOf=${({ vm }) => vm}
        textOf=${({ vm }) => vm}
        empty=${html`<${Empty} icon="backup" title="No machines">There is nothing to back up yet.<//>`}
      />
    <//>
  `;
}

export function BackupsScreen() {
  const view = usePool();
  const session = useSession();
  const unplanned = view.pool?.machinesWithoutBackupPlan ?? 0;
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
