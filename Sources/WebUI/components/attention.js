// The answer to "what must I do?": one card for each cause. A card takes in everything that follows from its cause.
import { html, useState } from "../base/preact.js";
import { get, part } from "../base/api.js";
import { maintenanceNote } from "../base/maintenance.js";
import { indexAt } from "../base/past.js";
import { mayAct, useSession } from "../base/session.js";
import { count, machineReason, machineStatus, serverStatus } from "../base/words.js";
import { runningTasks } from "../base/work.js";
import { ALERT_LOOKS, alertVersion } from "../screens/alerts.js";
import { DeadDialog } from "../screens/server.js";
import { Button, Time, useReading } from "./basics.js";
import { Status } from "./icon.js";
import { MaintenanceDialog } from "./maintenance.js";
import { FenceDialog } from "./protection.js";
import { RemedyButton, pageOfRemedy } from "./remedy.js";
import { dismissAll, openDrawer, useFailures } from "./work.js";

/** More machines or failures than these share one further card. Each alert and each server always has its own. */
const MOST_CARDS = 3;
const MOST_NAMES = 8;
const MINUTE = 60_000;
/** The pool needs some seconds to see a cause. */
const DISTANCES = [MINUTE, 10_000, 1];

/**
 * @typedef {object} Concern
 * @property {string} key
 * @property {Look} look
 * @property {string} title
 * @property {string[]} texts
 * @property {API.Remedy} [remedy]
 * @property {string} [page] the screen with the details
 * @property {string} [since]
 * @property {API.Server} [server] a server that is down, or whose maintenance is stuck
 * @property {API.Machine[]} [machines] the machines that the cause has hit
 * @property {Drawing} [actions]
 * @property {number} [weight] the number of things that the card stands for, if it is not one
 */

/** @type {Record<string, [string, string]>} The title and the screen of an alert, by the first part of its subject. */
const SUBJECTS = {
  server: ["Server", "/ui/servers"],
  lease: ["Leases", "/ui/servers"],
  machines: ["Protected machines", "/ui/vms?status=attention"],
  protection: ["Protection", "/ui/vms"],
  room: ["Room for a failure", "/ui/servers?tab=failures"],
  repository: ["Storage", "/ui/storage?tab=repositories"],
  reboot: ["Rolling reboot", "/ui/servers"],
  delivery: ["Delivery of alerts", "/ui/alerts"],
  "web-certificate": ["Certificate", "/ui/settings"],
  "server-certificate": ["Certificate", "/ui/servers"],
  authority: ["Certificate authority", "/ui/settings"],
  "backup-target": ["Backup target", "/ui/backups?tab=targets"],
  "restore-tests": ["Restore tests", "/ui/backups"],
};
const FAILED = { word: "Failed", symbol: "error", tone: "bad" };

/** @param {API.Alert} alert @returns {Concern} */
function ofAlert({ subject, severity, message, remedy, since }) {
  const usual = subject.startsWith("backup") ? ["Backups", "/ui/backups"] : ["Pool", "/ui/alerts"];
  const [title, page] = SUBJECTS[subject.split("/")[0]] ?? usual;
  return { key: subject, look: ALERT_LOOKS[severity], title, texts: [message], remedy, page, since };
}

/**
 * The card of a server is there before its alert, which must first outlast its hold time.
 * @param {API.Server} server @param {Concern | undefined} alert @param {PoolView} view @param {boolean} seesAll
 * @returns {Concern | undefined}
 */
function ofServer(server, alert, view, seesAll) {
  const own = { key: `server/${server.id}`, title: `Server ${server.name}`, page: `/ui/servers/${part(server.name)}` };
  if (server.status !== "active" && server.status !== "maintenance") {
    const machines = view.troubledMachines().filter((machine) => machine.server === server.name);
    if (!seesAll && !machines.length) return undefined;
    const texts = alert?.texts ?? [server.blockedReason];
    const remedy = seesAll ? (server.remedy ?? alert?.remedy) : undefined;
    return { ...alert, ...own, look: serverStatus(server.status), texts, remedy, server, machines };
  }
  if (!seesAll) return undefined;
  const faults = (server.failedChecks ?? []).map(({ cause, remedy }) => `${cause} ${remedy}`);
  if (alert) return { ...alert, ...own, texts: [...alert.texts, ...faults] };
  const isEmptied = runningTasks().some(({ kind, target }) => kind === "reboot-pool" || target === server.name);
  if (server.inMaintenance && view.countMachinesOn(server.name) && !isEmptied && !view.isPast)
    return { ...own, look: serverStatus(server.status), texts: [maintenanceNote(server, view), ...faults], server };
  if (faults.length || server.lease?.reason)
    return { ...own, look: ALERT_LOOKS.warning, texts: [...faults, server.lease?.reason], remedy: server.lease?.remedy };
}

/** @param {API.Machine} machine @returns {Concern} */
function ofMachine(machine) {
  const { sentence, remedy } = machineReason(machine);
  const page = `/ui/vms/${part(machine.name)}`;
  return { key: `vm/${machine.name}`, look: machineStatus(machine), title: machine.name, texts: [sentence], remedy, page };
}

/**
 * @param {PoolView} view @param {API.Alert[]} alerts @param {import("./work.js").Failure[]} failures @param {boolean} seesAll
 * @returns {Concern[]}
 */
function gather(view, alerts, failures, seesAll) {
  const cards = new Map(alerts.map((alert) => [alert.subject, ofAlert(alert)]));
  const add = (/** @type {Concern | undefined} */ card) => card && cards.set(card.key, card);
  for (const server of view.list("servers")) add(ofServer(server, cards.get(`server/${server.id}`), view, seesAll));

  const troubled = view.troubledMachines();
  if (cards.has("machines"))
    cards.get("machines").machines = troubled.filter(({ server, blockedReason, protection }) => !server && blockedReason && protection);
  const named = new Set([...cards.values()].flatMap(({ machines }) => machines ?? []));
  const others = troubled.filter((machine) => !named.has(machine));
  others.slice(0, MOST_CARDS).map(ofMachine).forEach(add);
  const machines = others.slice(MOST_CARDS);
  if (machines.length) {
    const [title, page] = [count(machines.length, "more machine"), "/ui/vms?status=attention"];
    add({ key: "more machines", look: ALERT_LOOKS.warning, title, texts: [], machines, page, weight: machines.length });
  }

  for (const { id, name, status } of seesAll ? view.list("repositories") : []) {
    if (status !== "unreachable") continue;
    const [texts, page] = [["No server sees this repository. Mount or connect its storage."], "/ui/storage?tab=repositories"];
    add({ key: `unseen/${id}`, look: ALERT_LOOKS.warning, title: `Repository ${name}`, texts, page });
  }
  for (const { id, name, broken } of view.list("rules").filter((rule) => rule.broken.length)) {
    const texts = broken.slice(0, MOST_NAMES).map((breach) => `${breach.machines.join(", ")} on ${breach.server}`);
    add({ key: `rule/${id}`, look: { ...ALERT_LOOKS.warning, word: "Rule broken" }, title: name, texts, page: "/ui/servers?tab=rules" });
  }

  const troubledNames = new Set(failures.length ? troubled.map(({ name }) => name) : []);
  const open = failures.filter(({ task }) => !task || !(cards.has(`reboot/${task.id}`) || troubledNames.has(task.target)));
  for (const { key, title, text, remedy, page, task, dismiss, isUnknown } of open.slice(0, MOST_CARDS)) {
    // The failure explains why the server is not empty.
    const stuck = task?.kind === "evacuate" && [...cards.values()].find(({ server }) => server?.name === task.target && server.isReachable);
    if (stuck) cards.delete(stuck.key);
    const actions = html`<${Button} kind="small" onClick=${dismiss}>Dismiss<//>`;
    const look = isUnknown ? { ...ALERT_LOOKS.warning, word: "Not confirmed" } : FAILED;
    add({ key, look, title, texts: [text], remedy, page, since: task?.startedAt, server: stuck?.server, actions });
  }
  const rest = open.slice(MOST_CARDS);
  if (rest.length) {
    const actions = html`
      <${Button} kind="small" onClick=${openDrawer}>Show them<//>
      <${Button} kind="small" onClick=${() => dismissAll(rest)}>Dismiss them<//>
    `;
    add({ key: "more failures", look: FAILED, title: count(rest.length, "earlier failure"), texts: [], actions, weight: rest.length });
  }

  // These sentences repeat the causes above. They appear only for a cause that this page does not know.
  const reasons = seesAll ? view.pool.blockedReasons : undefined;
  if (!cards.size && reasons?.length) add({ key: "pool", look: ALERT_LOOKS.warning, title: "Pool", texts: reasons, page: "/ui/servers" });
  return [...cards.values()].sort((a, b) => Number(b.look.tone === "bad") - Number(a.look.tone === "bad"));
}

/**
 * The cards of a view, and the sentence that sums them up. The page calls the pool fine only if it knows that.
 * @param {PoolView} view
 */
export function useConcerns(view) {
  const seesAll = useSession().account.seesWholePool;
  const failures = useFailures();
  const hasAlerts = seesAll && !view.isPast && Boolean(view.pool?.openAlerts || (view.connection === "connected" && !view.master));
  const { value, problem } = useReading(
    async (signal) => (hasAlerts ? get("/alerts", { consistency: "stale" }, signal) : undefined),
    hasAlerts,
    hasAlerts && alertVersion(view),
  );
  if (!view.pool) return { concerns: /** @type {Concern[]} */ ([]) };
  const concerns = gather(view, (hasAlerts && value?.alerts) || [], view.isPast ? [] : failures, seesAll);
  const number = concerns.reduce((sum, { weight = 1 }) => sum + weight, 0);
  const resting = view.list("servers").filter((server) => server.inMaintenance).length;
  let note;
  if (number) note = `${count(number, "thing")} ${number === 1 ? "needs" : "need"} attention`;
  else if (hasAlerts && view.pool.openAlerts) note = count(view.pool.openAlerts, "open alert");
  else if (resting && seesAll) note = `${count(resting, "server")} in maintenance`;
  else if (view.isComplete && !view.blockedReason) note = "Everything is fine";
  return { concerns, note, problem: hasAlerts && !value ? problem : undefined };
}

/**
 * A young pool has no moment that is one minute older. The link then leads to a later one.
 * @param {{ since: string }} props
 */
function Before({ since }) {
  const { value } = useReading(async () => {
    for (const distance of DISTANCES) {
      const index = await indexAt(Date.parse(since) - distance);
      if (index) return { index, word: distance === MINUTE ? "one minute" : "just" };
    }
  }, since);
  return value?.index && html`<a class="before" href=${`/ui/?at=${value.index}`}>The pool ${value.word} before</a>`;
}

/** @param {{ machines: API.Machine[] }} props */
const Hit = ({ machines }) => html`
  <ul class="hit">
    ${machines.slice(0, MOST_NAMES).map((machine) => html`
      <li key=${machine.id}>
        <a href=${`/ui/vms/${part(machine.name)}`}>${machine.name}</a> <small>${machineStatus(machine).word}</small>
      </li>
    `)}
    ${machines.length > MOST_NAMES && html`<li><a href="/ui/vms?status=attention">and ${machines.length - MOST_NAMES} more</a></li>`}
  </ul>
`;

/**
 * The word and the dialog of the next step for a server. A server that renews its lease is alive, so nobody may declare it dead.
 * @param {API.Server} server @param {PoolView} view
 * @returns {[string, Function] | undefined}
 */
function stepFor(server, view) {
  if (server.status === "maintenance") return ["Evacuate", MaintenanceDialog];
  if (server.isReachable || server.status === "dead" || !view.countMachinesOn(server.name)) return undefined;
  if (server.lease?.renewal !== "storage") return ["Declare dead", DeadDialog];
  return server.lease.protectedMachines > 0 ? ["Fence", FenceDialog] : undefined;
}

/** @param {{ concern: Concern, view: PoolView, onStep: (step: { id: number, Dialog: Function }) => void }} props */
function ConcernCard({ concern, view, onStep }) {
  const { look, title, texts, remedy, page, since, server, machines, actions } = concern;
  const session = useSession();
  const step = server && mayAct(session, "manager") && !view.blockedReason && stepFor(server, view);
  return html`
    <li class="card concern" data-tone=${look.tone} data-subject=${concern.key}>
      <div class="concern-head">
        <h3>${title}</h3>
        <${Status} status=${look} />
        ${since && html`<small>since <${Time} at=${since} /></small>`}
      </div>
      ${texts.filter(Boolean).map((text) => html`<p key=${text}>${text}</p>`)}
      ${remedy?.text && html`<p class="note">${remedy.text}</p>`}
      ${machines?.length > 0 && html`<${Hit} machines=${machines} />`}
      <div class="concern-actions">
        ${step && html`<${Button} kind="small" onClick=${() => onStep({ id: server.id, Dialog: step[1] })}>${step[0]} …<//>`}
        <${RemedyButton} remedy=${remedy} />
        ${page && pageOfRemedy(remedy, view) !== page && html`<a class="button small" href=${page}>Details</a>`}
        ${actions}
        ${since && html`<${Before} since=${since} />`}
      </div>
    </li>
  `;
}

/** @param {{ concerns: Concern[], view: PoolView }} props */
export function Concerns({ concerns, view }) {
  const [step, setStep] = useState(/** @type {{ id: number, Dialog: Function }} */ (null));
  const server = view.servers.get(step?.id);
  return html`
    ${concerns.length > 0 && html`
      <section class="concerns">
        <h2>Needs attention</h2>
        <ul>${concerns.map((concern) => html`<${ConcernCard} key=${concern.key} concern=${concern} view=${view} onStep=${setStep} />`)}</ul>
      </section>
    `}
    ${server && html`<${step.Dialog} server=${server} view=${view} onClose=${() => setStep(null)} />`}
  `;
}
