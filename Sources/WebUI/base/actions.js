// What people ask of machines, from the click to the result. A machine's status changes only when the pool reports it. Until then the page
// shows "requested", and a failure stays beside the machine until somebody dismisses it.
import { useEffect, useState } from "./preact.js";
import { Problem, part, request } from "./api.js";
import { ACTIONS } from "./dangers.js";
import { now } from "./pool.js";

export const allows = (machine, action) => machine.operations.includes(ACTIONS[action].needs);

/** The number of machines that allow each action, as `[action, number]`. Many machines allow the same, so each kind is tested once. */
export function countAllowed(machines, actions) {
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

/** The one action that people most often want now. */
export const mainAction = (machine) => ["resume", "unpause", "start", "stop"].find((action) => allows(machine, action));

const requests = new Map();
const listeners = new Set();
const changed = () => listeners.forEach((listener) => listener());

function set(id, state) {
  state ? requests.set(id, state) : requests.delete(id);
  changed();
}

/** What was asked of a machine: `{ word, isWaiting }`, or `{ word, problem }`. */
export const requestOf = (machine) => requests.get(machine.id);
export const dismiss = (machine) => set(machine.id, null);

export function useRequests() {
  const [version, draw] = useState(0);
  useEffect(() => {
    const listener = () => draw((number) => number + 1);
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
  return version;
}

/** Runs an action. Returns the problem if the pool refuses it, and otherwise nothing. */
export function act(machine, action, body = ACTIONS[action].body) {
  return ask(machine, ACTIONS[action].word, () => request("POST", `/vms/${part(machine.name)}/${action}`, { body }));
}

/**
 * Sends a change of a machine's devices or sizes, and shows its progress there. The answer is the machine, with the number of the task that
 * changes it while it runs. Returns the problem if the pool refuses the change.
 */
export function changeAtOnce(machine, word, method, path, options) {
  return ask(machine, word, async () => {
    const { answer, task } = await request(method, `/vms/${part(machine.name)}${path}`, options);
    return { answer, task: { id: task } };
  });
}

/** The same for a dialog, which shows the problem itself. */
export async function change(machine, ...rest) {
  const problem = await changeAtOnce(machine, ...rest);
  if (!problem) return;
  dismiss(machine);
  throw problem;
}

/** Sends any request about a machine, and shows its progress there. */
export async function ask(machine, word, send) {
  set(machine.id, { word, isWaiting: true });
  try {
    const answer = await send();
    set(machine.id, { word, isWaiting: true, index: answer.meta?.index ?? 0, task: answer.task?.id });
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
    const task = asked.task && now.tasks.get(asked.task);
    if (task?.status === "failed") {
      set(id, {
        word: asked.word,
        problem: new Problem({ title: `${asked.word} failed`, detail: task.cause ?? "The task failed." }),
      });
    } else if (asked.isWaiting) {
      set(id, asked.task ? { ...asked, isWaiting: false } : null);
    } else if (task && task.status !== "running" && task.status !== "waiting") {
      set(id, null);
    }
  }
}
now.subscribe(settle);
