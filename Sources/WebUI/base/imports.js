// The imports that this tab has begun. The tab ends them as the command line does, also after a reload.
import { act } from "./actions.js";
import { part, request } from "./api.js";
import { now, readAllMachines } from "./pool.js";
import { go } from "./route.js";

/**
 * `machine`: its number. `keepsFile`: other machines still need the package.
 * @typedef {{ machine?: number, name: string, task?: number, file: string, keepsFile: boolean, start: boolean }} Begun
 */

const PLACE = "imports";
/** @type {Begun[]} */
let begun = JSON.parse(sessionStorage.getItem(PLACE) ?? "[]");

/** @param {Begun[]} imports */
function store(imports) {
  begun = imports;
  sessionStorage.setItem(PLACE, JSON.stringify(imports));
}

/** @param {Begun} ended @param {boolean} isDone */
async function end({ machine: id, name, task, file, keepsFile, start }, isDone) {
  const machine = id === undefined ? undefined : now.machines.get(id);
  if (isDone) {
    if (machine && start) act(machine, "start");
    if (!keepsFile) await request("DELETE", `/volumes/${part(file)}`);
  } else if (location.pathname === `/ui/vms/${part(name)}`) {
    // The pool has deleted the machine. The package stays, so the next attempt needs no upload.
    go(`/ui/new-machine?from=import&package=${part(file)}&failed=${task}`);
  }
}

function check() {
  for (const one of begun) {
    const task = now.task(one.task);
    if (one.task && !(now.isComplete && task?.endedAt)) continue;
    store(begun.filter((other) => other !== one));
    // After a refusal, the list still shows the package, and people can delete it there.
    end(one, !task || task.status === "done").catch(() => {});
  }
}
now.subscribe(check);
if (begun.length) readAllMachines();

/** @param {Begun} one */
export function followImport(one) {
  store([...begun, one]);
  check();
}
