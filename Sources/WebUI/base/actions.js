// What people ask of machines, from the click to the result. A machine's status changes only when the pool reports it. Until then the page
// shows "requested", and a failure stays beside the machine until somebody dismisses it.
import { useEffect, useState } from "./preact.js";
import { Problem, part, request } from "./api.js";
import { ACTIONS } from "./dangers.js";
import { now } from "./pool.js";
import { dismissTasks } from "./work.js";

/** @param {Pick<API.Machine, "operations">} machine @param {Action} action */
export const allows = (machine, action) => machine.operations.some((operation) => operation === ACTIONS[action].needs);

/**
 * The number of machines that allow each action, as `[action, number]`. Many machines allow the same, so each kind is tested once.
 * @param {API.Machine[]} machines
 * @param {MachineAction[]} actions
 * @returns {Array<[MachineAction, number]>}
 */
export function countAllowed(machines, actions) {
  /** @type {Map<string, { machine: API.Machine, number: number }>} */
  const kinds = new Map();
  for (const machine of machines) {
    const kind = String(machine.operations);
    const known = kinds.get(kind);
    if (known) known.number += 1;
    else kinds.set(kind, { machine, number: 1 });
  }
  return actions.map((action) => {
    const allowed = [...kinds.values()].filter(({ machine }) => allows(machine, action));
    return [action, allowed.reduce((sum, { number }) => sum + number, 0)];
  });
}

/** @type {MachineAction[]} */
const MAIN_ACTIONS = ["resume", "unpause", "start", "stop"];

/**
 * The one action that people most often want now.
 * @param {API.Machine} machine
 */
export const mainAction = (machine) => MAIN_ACTIONS.find((action) => allows(machine, action));

/** @typedef {{ word: string, isWaiting?: boolean, index?: number, task?: number, problem?: Problem }} Asked */

/** @type {Map<number, Asked>} */
const requests = new Map();
/** @type {Set<() => void>} */
const listeners = new Set();
const changed = () => listeners.forEach((listener) => listener());

/** @param {number} id @param {Asked | null} state */
function set(id, state) {
  state ? requests.set(id, state) : requests.delete(id);
  changed();
}

/**
 * What was asked of a machine: `{ word, isWaiting }`, or `{ word, problem }`.
 * @param {API.Machine} machine
 */
export const requestOf = (machine) => requests.get(machine.id);
/** @param {API.Machine} machine */
export function dismiss(machine) {
  const asked = requests.get(machine.id);
  if (asked?.problem && asked.task) dismissTasks([asked.task]);
  set(machine.id, null);
}

/** The requests that the pool has refused or not answered. They have no task that would report their failure. */
export const refusedRequests = () =>
  [...requests].flatMap(([id, { word, problem, task }]) => {
    const machine = now.machines.get(id);
    return problem && !task && machine ? [{ machine, word, problem, dismiss: () => set(id, null) }] : [];
  });

export function useRequests() {
  const [version, setVersion] = useState(0);
  useEffect(() => {
    const listener = () => setVersion((number) => number + 1);
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
  return version;
}

/**
 * Runs an action. Returns the problem if the pool refuses it, and otherwise nothing.
 * @param {API.Machine} machine @param {MachineAction} action @param {ActionBody} [body]
 */
export function act(machine, action, body = ACTIONS[action].body) {
  return ask(machine, ACTIONS[action].word, () => request("POST", `/vms/${part(machine.name)}/${action}`, { body }));
}

/** @param {API.Machine} machine @param {boolean} isLocked */
export const setLock = (machine, isLocked) =>
  ask(machine, ACTIONS[isLocked ? "lock" : "unlock"].word, () => request(isLocked ? "PUT" : "DELETE", `/vms/${part(machine.name)}/lock`));

/**
 * Sends a change of a machine's devices or sizes, and shows its progress there. The answer is the machine, with the number of the task that
 * changes it while it runs. Returns the problem if the pool refuses the change.
 * @param {API.Machine} machine @param {string} word @param {() => Promise<API.Machine & { meta: API.Meta }>} send
 */
export function changeAtOnce(machine, word, send) {
  return ask(machine, word, async () => {
    const { meta, task } = await send();
    return { meta, task: { id: task } };
  });
}

/**
 * The same for a dialog, which shows the problem itself.
 * @param {API.Machine} machine @param {string} word @param {() => Promise<API.Machine & { meta: API.Meta }>} send
 */
export async function change(machine, word, send) {
  const problem = await changeAtOnce(machine, word, send);
  if (!problem) return;
  dismiss(machine);
  throw problem;
}

/**
 * Sends any request about a machine, and shows its progress there.
 * @param {API.Machine} machine @param {string} word
 * @param {() => Promise<{ meta: API.Meta, task?: number | { id?: number } }>} send
 */
export async function ask(machine, word, send) {
  set(machine.id, { word, isWaiting: true });
  try {
    const { meta, task } = await send();
    set(machine.id, { word, isWaiting: true, index: meta.index, task: typeof task === "object" ? task.id : undefined });
    settle();
  } catch (error) {
    const problem = error instanceof Problem ? error : new Problem({ detail: String(error) });
    set(machine.id, { word, problem });
    return problem;
  }
}

/** Ends the requests whose results have arrived with the stream. */
function settle() {
  for (const [id, asked] of requests) {
    if (asked.index === undefined || now.index < asked.index) continue;
    const task = now.task(asked.task);
    if (task?.status === "failed") {
      set(id, {
        word: asked.word,
        task: task.id,
        problem: new Problem({ title: `${asked.word} failed`, detail: task.cause ?? "The task failed.", remedy: task.remedy }),
      });
    } else if (asked.isWaiting) {
      set(id, asked.task ? { ...asked, isWaiting: false } : null);
    } else if (task && task.status !== "running" && task.status !== "waiting") {
      set(id, null);
    }
  }
}
now.subscribe(settle);

/** A guest that hangs holds up the next start order only this long. */
const PATIENCE_MILLISECONDS = 120_000;

/**
 * Waits until the requests for these machines have their results.
 * @param {API.Machine[]} machines
 * @returns {Promise<void>}
 */
export function resultsOf(machines) {
  return new Promise((resolve) => {
    const end = () => {
      listeners.delete(look);
      clearTimeout(timer);
      resolve();
    };
    const look = () => {
      if (machines.every((machine) => !requestOf(machine) || requestOf(machine)?.problem)) end();
    };
    const timer = setTimeout(end, PATIENCE_MILLISECONDS);
    listeners.add(look);
    look();
  });
}
