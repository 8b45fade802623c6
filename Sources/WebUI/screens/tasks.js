// What runs now, and what has ended.
import { html } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { readRoute, setQuery } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, duration, principalName, taskStatus, taskWord, withRemedy } from "../base/words.js";
import { Button, Empty, Heading, Progress, Time } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { SERVER_TASKS } from "../components/maintenance.js";
import { Table } from "../components/table.js";

/** @param {API.Task} task */
const isOpen = (task) => task.status === "running" || task.status === "waiting";
/** @type {Record<string, [string, (task: API.Task) => boolean]>} */
const FILTERS = {
  open: ["Running", isOpen],
  failed: ["Failed", (task) => task.status === "failed"],
  done: ["Done", (task) => task.status === "done"],
};
/**
 * The pool can stop these at any time. Others only wait, or run to their end.
 * @type {Set<API.Task["kind"]>}
 */
const CANCELLABLE = new Set([
  "start",
  "migrate",
  "prepare-repository",
  "create-volume",
  "resize-volume",
  "move-volume",
  "create-disks",
  "create-snapshot",
  "rollback",
  "export",
  "create-template",
  "reboot-pool",
  "check-updates",
  "update-pool",
  "balance",
  ...SERVER_TASKS,
]);
/** @type {{ [kind in API.Volume["kind"]]?: string }} */
const TABS = { disk: "disks", iso: "images", package: "templates" };

/**
 * The page with the object of a task. Nothing if the object does not exist any more.
 * @param {API.Task} task @param {PoolView} view
 */
export function pageOf(task, view) {
  if (["reboot-pool", "check-updates", "update-pool", "balance"].includes(task.kind)) return "/ui/servers";
  if (SERVER_TASKS.has(task.kind)) return view.named("servers", task.target) && `/ui/servers/${part(task.target)}`;
  if (task.kind.endsWith("-repository") || task.kind === "empty-bin") return "/ui/storage?tab=repositories";
  if (task.kind.endsWith("-template")) return "/ui/storage?tab=templates";
  if (task.kind.endsWith("-volume")) {
    const volume = view.named("volumes", task.target);
    return volume && `/ui/storage?tab=${TABS[volume.kind] ?? "disks"}`;
  }
  return view.named("machines", task.target) && `/ui/vms/${part(task.target)}`;
}

/** @param {API.Task} task */
export const isCancellable = (task) => task.status === "waiting" || (isOpen(task) && CANCELLABLE.has(task.kind));
/** @param {API.Task} task */
export const cancelTask = (task) =>
  attempt("cancel-task", [`“${taskWord(task.kind)} ${task.target}”`], () => request("DELETE", `/tasks/${part(task.id)}`));

export function TasksScreen() {
  const view = usePool();
  const session = useSession();
  const chosen = readRoute().query.get("status") ?? "";
  const tasks = view.once("tasks by age", () =>
    [...view.tasks.values()].sort((a, b) => Number(isOpen(b)) - Number(isOpen(a)) || b.id - a.id),
  );
  const shown = FILTERS[chosen] ? tasks.filter(FILTERS[chosen][1]) : tasks;
  /** @type {Column<API.Task>[]} */
  const columns = [
    {
      id: "name", title: "Task", width: [130, 1.2],
      value: (task) => `${taskWord(task.kind)} ${task.target}`, link: (task) => pageOf(task, view),
    },
    { id: "status", title: "Status", width: [110], status: (task) => taskStatus(task.status) },
    {
      id: "cause",
      width: [110, 2],
      title: "Result",
      draw: (task) =>
        isOpen(task) && task.progress ? html`
          <span class="phase">
            ${task.progress.phase}
            <${Progress} permille=${task.progress.permille} label=${`${task.kind} ${task.target}`} />
          </span>
        ` : html`
          <span title=${withRemedy(task.cause, task.remedy)}>${withRemedy(task.cause, task.remedy)}</span>
        `,
    },
    { id: "who", title: "By", width: [90], rank: 2, value: (task) => principalName(task.principal) },
    {
      id: "time",
      width: [150],
      rank: 1,
      title: "Started",
      value: (task) => task.startedAt,
      draw: (task) => html`
        <span>
          <${Time} at=${task.startedAt} />${" "}
          ${task.endedAt && html`<small>${duration(Date.parse(task.endedAt) - Date.parse(task.startedAt))}</small>`}
        </span>
      `,
    },
    {
      id: "action",
      width: [80],
      title: "Action",
      kind: "action",
      draw: (task) =>
        mayAct(session, "user") && !view.blockedReason && isCancellable(task) ? html`
          <${Button} kind="small ghost" onClick=${() => cancelTask(task)}>
            Cancel
          <//>
        ` : (
          ""
        ),
    },
  ];
  const running = tasks.filter(isOpen).length;
  return html`
    <${Heading} title="Tasks" note=${running ? `${count(running, "task")} running` : view.isComplete && "Nothing is running"} />
    <div class="filters">
      <div class="chips" role="group" aria-label="Status">
        <button type="button" aria-pressed=${!chosen} onClick=${() => setQuery({ status: "" })}>
          All <b>${digits(tasks.length)}</b>
        </button>
        ${Object.entries(FILTERS).map(([id, [word, test]]) => html`
          <button
            key=${id}
            type="button"
            aria-pressed=${chosen === id}
            onClick=${() => setQuery({ status: chosen === id ? "" : id })}>
            ${word} <b>${digits(tasks.filter(test).length)}</b>
          </button>
        `)}
      </div>
    </div>
    <${Table}
      label="Tasks"
      items=${view.isComplete && !view.lacks("tasks") ? shown : undefined}
      columns=${columns}
      rowHeight=${44}
      empty=${html`<${Empty} icon="tasks" title="No tasks">Starts, stops and migrations appear here.<//>`}
    />
  `;
}
