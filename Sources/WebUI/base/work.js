// Running tasks, and the failed tasks that still need somebody. The pool has no place for a dismissal, so the browser remembers it.
import { useLayoutEffect, useState } from "./preact.js";
import { now } from "./pool.js";

/** @type {Set<() => void>} */
const listeners = new Set();
export const workChanged = () => listeners.forEach((listener) => listener());

/** Draws the component again after each change of an upload, and after each dismissal. */
export function useWork() {
  const [, setVersion] = useState(0);
  useLayoutEffect(() => {
    const listener = () => setVersion((version) => version + 1);
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
}

const place = () => `dismissed tasks of ${now.pool?.id}`;
/** @returns {number[]} */
const readDismissed = () => JSON.parse(localStorage.getItem(place()) ?? "[]");
const MOST_DISMISSED = 2000;

/** @param {number[]} ids */
export function dismissTasks(ids) {
  const all = [...new Set([...readDismissed(), ...ids])].sort((a, b) => a - b);
  localStorage.setItem(place(), JSON.stringify(all.slice(-MOST_DISMISSED)));
  now.changed();
}
window.addEventListener("storage", ({ key }) => key === place() && now.changed());

export const runningTasks = () => now.once("running tasks", () => [...now.tasks.values()].filter((task) => !task.endedAt));

/** For these tasks, the master migrates machines, each with a task of its own. */
const MIGRATING = ["evacuate", "return", "shut-down-server", "reboot-pool", "update-pool", "balance"];

/** @param {API.Task} task @param {API.Task} whole */
const isPartOf = (task, whole) =>
  task.kind === "migrate" && task.principal.startsWith("master ") && task.id >= whole.id
  && (!whole.endedAt || (task.endedAt !== undefined && task.endedAt <= whole.endedAt));

/** The failures that nobody has dismissed or repeated with success, the newest first. Repeated failures of the same work count once. */
export const failedTasks = () =>
  now.once("failed tasks", () => {
    /** @type {Map<string, API.Task>} */
    const newest = new Map();
    for (const task of now.tasks.values()) {
      const work = `${task.kind} ${task.target}`;
      if ((task.status === "done" || task.status === "failed") && task.id >= (newest.get(work)?.id ?? 0)) newest.set(work, task);
    }
    const failed = [...newest.values()].filter((task) => task.status === "failed");
    if (!failed.length) return failed;
    // A whole that still runs reports the failures of its parts at its end.
    const wholes = [...now.tasks.values()].filter((task) => (task.status === "failed" || !task.endedAt) && MIGRATING.includes(task.kind));
    const dismissed = new Set(readDismissed());
    return failed.filter((task) => !dismissed.has(task.id) && !wholes.some((whole) => isPartOf(task, whole))).sort((a, b) => b.id - a.id);
  });
