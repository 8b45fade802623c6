// The advice of the pool. A remedy names an action and its target, and the page offers a button for the actions that it knows.
import { html, useContext } from "../base/preact.js";
import { act, allows, dismiss, setLock } from "../base/actions.js";
import { part, request } from "../base/api.js";
import { ACTIONS } from "../base/dangers.js";
import { usePool } from "../base/pool.js";
import { SessionContext, mayAct } from "../base/session.js";
import { attempt } from "./confirmation.js";

/** @type {Map<string, MachineAction>} */
const MACHINE_ACTIONS = new Map([
  ["vm-start", "start"],
  ["vm-stop", "stop"],
  ["vm-force-stop", "stop"],
  ["vm-reboot", "reboot"],
  ["vm-resume", "resume"],
  ["vm-unpause", "unpause"],
]);

/**
 * These actions need more input, or only show something. So the button opens the screen that has them.
 * @type {Array<{ actions: string[], kind: "machines" | "servers", word: string, page: (name: string) => string }>}
 */
const OBJECT_PAGES = [
  { actions: ["vm-show", "vm-set", "vm-rename"], kind: "machines", word: "Open", page: (name) => `/ui/vms/${name}` },
  { actions: ["vm-edit"], kind: "machines", word: "Configuration of", page: (name) => `/ui/vms/${name}?tab=configuration` },
  { actions: ["vm-migrate", "vm-explain"], kind: "machines", word: "Placement of", page: (name) => `/ui/vms/${name}?tab=placement` },
  { actions: ["snapshot-ls"], kind: "machines", word: "Snapshots of", page: (name) => `/ui/vms/${name}?tab=snapshots` },
  { actions: ["vm-console"], kind: "machines", word: "Console of", page: (name) => `/ui/vms/${name}/console` },
  { actions: ["vm-vnc"], kind: "machines", word: "Display of", page: (name) => `/ui/vms/${name}/display` },
  {
    actions: ["server-show", "server-declare-dead", "server-remove", "server-maintenance-on", "server-maintenance-off"],
    kind: "servers",
    word: "Open",
    page: (name) => `/ui/servers/${name}`,
  },
];
const LIST_PAGES = [
  { actions: ["task-watch", "task-show", "task-ls"], word: "Show the tasks", page: "/ui/tasks" },
  { actions: ["rule-ls", "rule-show", "rule-set", "rule-rm"], word: "Show the rules", page: "/ui/servers?tab=rules" },
  {
    actions: ["storage-ls", "storage-add", "storage-show", "storage-set", "storage-empty-bin"],
    word: "Show the repositories",
    page: "/ui/storage?tab=repositories",
  },
  { actions: ["disk-ls", "disk-create", "disk-import", "disk-rm", "disk-show"], word: "Show the disks", page: "/ui/storage?tab=disks" },
  {
    actions: ["template-ls", "template-create", "template-approve", "template-rm"], word: "Show the templates",
    page: "/ui/storage?tab=templates",
  },
  { actions: ["backup-ls", "backup-status", "backup-run", "backup-restore", "backup-test"], word: "Show the backups", page: "/ui/backups" },
  { actions: ["backup-plan-ls", "backup-plan-add", "backup-plan-set", "backup-plan-rm"], word: "Show the plans", page: "/ui/backups?tab=plans" },
  {
    actions: ["backup-target-ls", "backup-target-add", "backup-target-set", "backup-target-check"],
    word: "Show the targets",
    page: "/ui/backups?tab=targets",
  },
  { actions: ["network-ls"], word: "Show the networks", page: "/ui/networks" },
  { actions: ["pool-set", "pool-token-create"], word: "Open the settings", page: "/ui/settings" },
];

/**
 * The change that a remedy proposes. Undefined if it is not possible now, for example because somebody has made it already.
 * @param {API.Remedy} remedy @param {PoolView} view
 * @returns {{ action: Action, run: (body?: ActionBody) => Promise<unknown> } | undefined}
 */
function changeOf({ action: name = "", target }, view) {
  if (name === "task-cancel") {
    const task = view.tasks.get(Number(target));
    return task && !task.endedAt ? { action: "cancel-task", run: () => request("DELETE", `/tasks/${part(task.id)}`) } : undefined;
  }
  const machine = view.named("machines", target);
  if (!machine) return undefined;
  // The question shows a refusal, because the screen may not show this machine.
  const report = (/** @type {Problem | undefined} */ problem) => {
    if (!problem) return;
    dismiss(machine);
    throw problem;
  };
  if (name === "vm-unlock") return machine.isLocked ? { action: "unlock", run: () => setLock(machine, false).then(report) } : undefined;
  const action = MACHINE_ACTIONS.get(name);
  return action && allows(machine, action) ? { action, run: (body) => act(machine, action, body).then(report) } : undefined;
}

/** @param {API.Remedy} remedy @param {PoolView} view */
function linkOf({ action = "", target }, view) {
  const own = OBJECT_PAGES.find(({ actions }) => actions.includes(action));
  if (!own) return LIST_PAGES.find(({ actions }) => actions.includes(action));
  const object = view.named(own.kind, target);
  return object && { word: `${own.word} ${object.name}`, page: own.page(part(object.name)) };
}

/**
 * The screen that the button of a remedy opens, if it opens one.
 * @param {API.Remedy | undefined} remedy @param {PoolView} view
 */
export const pageOfRemedy = (remedy, view) => remedy?.action && linkOf(remedy, view)?.page;

/**
 * A change always asks first, because its target can be another object than that of the screen.
 * @param {{ remedy?: API.Remedy }} props
 */
export function RemedyButton({ remedy }) {
  const view = usePool();
  // The login shows problems too.
  const session = useContext(SessionContext);
  if (!remedy?.action) return null;
  const change = changeOf(remedy, view);
  const { target } = remedy;
  if (change && target && session && mayAct(session, "user") && !view.blockedReason) {
    const way = remedy.action === "vm-force-stop" ? "force" : undefined;
    const begin = () => attempt(change.action, [target], change.run, { isGuess: true, way });
    return html`
      <button type="button" class="button small advised" onClick=${begin}>${ACTIONS[change.action].word} ${target}</button>
    `;
  }
  const link = linkOf(remedy, view);
  if (!link || link.page === location.pathname + location.search) return null;
  return html`<a class="button small advised" href=${link.page}>${link.word}</a>`;
}
