// Imports from an ESXi host. Only this tab has the password, so it asks a server for one part of each copy after the other.
import { Problem, part, request } from "./api.js";
import { followImport } from "./imports.js";
import { arrival } from "./pool.js";

/**
 * `body`: the request of its dry run. `made`: the name of the new machine.
 * @typedef {{ esxi: API.ESXiLogin, body: API.ImportMachine }} Wish
 * @typedef {{ status: string, made?: string, notes?: string[], problem?: Problem }} Run
 */

const TIMEOUT = 300_000;
const LONGEST_PAUSE = 30_000;

/** The imports of this tab, by the name on the host. They go on while another screen is open. @type {Map<string, Run>} */
export const runs = new Map();
/** @type {Set<() => void>} */
export const listeners = new Set();

/** ESXi refuses clients that ask for much at once, so requests wait for their turn. */
function queue() {
  /** @type {Promise<unknown>} */
  let last = Promise.resolve();
  /** @template Value @param {() => Promise<Value>} work */
  function add(work) {
    const result = last.then(work);
    last = result.catch(() => {});
    return result;
  }
  return add;
}
const trials = queue();
const copies = queue();

const sleep = (/** @type {number} */ time) => new Promise((wake) => setTimeout(wake, time));

/** @param {Wish} wish @param {AbortSignal} [signal] */
export const tryImport = ({ esxi, body }, signal) => trials(() => request("POST", "/imports", { body: { ...body, esxi, dryRun: true }, signal }));

/** @param {string} name */
async function discard(name) {
  let { task } = await request("GET", `/volumes/${part(name)}`);
  if (task) await request("DELETE", `/tasks/${part(task)}`);
  else task = (await request("DELETE", `/volumes/${part(name)}`)).task;
  while (task && !(await request("GET", `/tasks/${part(task)}`)).endedAt) await sleep(500);
}

/** @param {API.ESXiCopy} body @param {number} bytes @param {(run: Run) => void} show */
async function copy(body, bytes, show) {
  let arrived = 0;
  let lastSuccess = Date.now();
  let pause = 1000;
  for (;;) {
    const { offset, isReady, cause } = await request("POST", "/esxi/copies", { body }).catch((/** @type {Problem} */ problem) => {
      if (problem.status >= 400 && problem.status < 500) throw problem;
      return { offset: 0, isReady: false, cause: problem.message };
    });
    if (isReady) return;
    if (!cause || offset > arrived) {
      arrived = offset;
      lastSuccess = Date.now();
      pause = 1000;
    }
    if (Date.now() - lastSuccess > TIMEOUT) throw new Problem({ title: "The copy has stopped", detail: `${cause} To continue, import it again.` });
    show({ status: `${Math.floor((100 * arrived) / bytes)} % copied. ${cause ?? ""}` });
    if (!cause && arrived < bytes) continue;
    await sleep(pause);
    pause = Math.min(2 * pause, LONGEST_PAUSE);
  }
}

/** @param {Wish} wish @param {(run: Run) => void} show */
async function run(wish, show) {
  const { esxi, body } = wish;
  show({ status: "Copying." });
  // The imports before this one have taken space and names.
  let machine = await tryImport(wish);
  const outdated = machine.copy?.outdated ?? [];
  for (const name of outdated) await discard(name);
  if (outdated.length) machine = await tryImport(wish);
  if (!machine.copy || machine.blockedReasons.length)
    throw new Problem({ title: "The import is refused", detail: machine.blockedReasons.map(({ text }) => text).join(" ") });
  const { package: name, bytes } = machine.copy;
  try {
    await request("POST", "/volumes", { body: { name, kind: "package", upload: { bytes }, group: body.group, repository: body.repository } });
  } catch (problem) {
    // The package of an interrupted copy is continued.
    if (problem.document?.refusal !== "volume-name-taken") throw problem;
  }
  await copy({ esxi, machine: body.package, package: name }, bytes, show);
  const made = await request("POST", "/imports", { body: { ...body, package: name } }).then(arrival);
  followImport({ name: made.name, task: made.task, file: name, keepsFile: false, start: false });
  show({ status: "The pool makes the disks." });
  while (made.task) {
    const task = await request("GET", `/tasks/${part(made.task)}`);
    if (task.status === "done") break;
    if (task.endedAt) throw new Problem({ title: "The import did not complete", detail: task.cause ?? "It was cancelled.", remedy: task.remedy });
    await sleep(1000);
  }
  show({ status: "Imported.", made: made.name, notes: made.notes });
}

/** @param {Wish} wish */
export async function beginImport(wish) {
  const show = (/** @type {Run} */ state) => {
    runs.set(wish.body.package, state);
    for (const listener of listeners) listener();
  };
  const warn = (/** @type {Event} */ event) => event.preventDefault();
  addEventListener("beforeunload", warn);
  show({ status: "Waiting for its turn." });
  await copies(() => run(wish, show)).catch((problem) => show({ status: "Not imported.", problem }));
  removeEventListener("beforeunload", warn);
}
