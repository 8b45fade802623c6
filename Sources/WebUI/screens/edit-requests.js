// Finds out what the form of a machine changes and when that takes effect, and sends it.
import { change } from "../base/actions.js";
import { without } from "../base/addresses.js";
import { Problem, get, part, request } from "../base/api.js";
import { arrival, now as live } from "../base/pool.js";

/** @typedef {{ key: string, value: string | null, isNew?: boolean }} TagChange `null` removes the tag. */
/**
 * @typedef {import("../components/setting-fields.js").Settings & API.AssignMachine
 *   & Pick<API.ChangeMachine, "firmware" | "os" | "display" | "onCrash" | "cpu" | "force">
 *   & { rules?: string[], tags?: TagChange[] }} Values
 */
/**
 * The values of an existing machine.
 * @typedef {Values & Pick<API.Requirements, "memoryMiB" | "virtualCPUs" | "maximumMemoryMiB" | "maximumVirtualCPUs">
 *   & { rules: string[], preferredServers: string[] }} Former
 */
/** @typedef {keyof typeof WORDS} Name */
/** @typedef {{ added: string[], removed: string[] }} Toggles */
/** @typedef {Omit<Values, "rules" | "preferredServers"> & { rules?: Toggles, preferredServers?: Toggles }} Draft */

export const WORDS = {
  name: "name", description: "description", group: "group", owner: "owner", memoryMiB: "memory", virtualCPUs: "virtual CPUs",
  maximumMemoryMiB: "maximum memory", maximumVirtualCPUs: "maximum CPUs", os: "operating system", firmware: "firmware",
  bootOrder: "boot order", display: "display", onCrash: "action after a crash", protect: "protection",
  preferredServers: "preferred servers", autostart: "automatic start", startOrder: "start order", startDelaySeconds: "delay",
  rules: "rules", tags: "tags", cpu: "CPU features", cpuCap: "CPU cap", cpuWeight: "CPU weight", diskIOPS: "limit of disk requests",
  diskMiBPerSecond: "limit of disk traffic", interfaceMbps: "limit of network traffic",
};

/**
 * The value 0 means no limit.
 * @param {API.Machine} machine
 */
const limitsOf = ({ limits }) => ({
  cpuCap: limits?.cpuCap ?? 0,
  cpuWeight: limits?.cpuWeight ?? 0,
  diskIOPS: limits?.diskIOPS ?? 0,
  diskMiBPerSecond: limits?.diskMiBPerSecond ?? 0,
  interfaceMbps: limits?.interfaceMbps ?? 0,
});

/**
 * Whether the machine has a guest whose hardware cannot change.
 * @param {API.Machine} machine
 */
export const isPlaced = (machine) => Boolean(machine.server) || machine.status === "Suspended";

/**
 * The values that the machine has at its next start.
 * @param {API.Machine} machine @param {API.Rule[]} rules
 * @returns {Former}
 */
export function valuesOf(machine, rules) {
  const { name, description = "", group, owner, autostart, startOrder, startDelaySeconds, requirements } = machine;
  const { memoryMiB, virtualCPUs, maximumMemoryMiB, maximumVirtualCPUs } = machine.nextStart ?? requirements;
  const { os, firmware, bootOrder, asksForDisplay, cpu } = machine.nextStart ?? machine;
  return {
    ...{ name, description, group, owner, memoryMiB, virtualCPUs, maximumMemoryMiB, maximumVirtualCPUs, os, firmware, bootOrder },
    ...{ autostart, startOrder, startDelaySeconds, display: Boolean(asksForDisplay), onCrash: requirements.onCrash, cpu },
    ...limitsOf(machine),
    protect: machine.protection?.setting ?? "auto",
    preferredServers: [...machine.preferredServers].sort(),
    rules: rules.filter(({ machines }) => machines.includes(name)).map((rule) => rule.name).sort(),
  };
}

/** @param {string[]} former @param {string[]} wanted @returns {Toggles} */
const togglesOf = (former, wanted) => ({ added: without(wanted, former), removed: without(former, wanted) });

/** @param {string[]} names @param {Toggles} toggles */
const toggled = (names, { added, removed }) => [...without(names, removed), ...without(added, names)];

/**
 * The part of an input that a draft keeps: no value that the machine has already, and of a list only the boxes that differ.
 * @param {Former} former @param {Values} some
 * @returns {Draft}
 */
export const draftOf = (former, some) =>
  Object.fromEntries(/** @type {Name[]} */ (Object.keys(some)).map((name) => {
    if (name === "rules" || name === "preferredServers") return [name, togglesOf(former[name], some[name] ?? former[name])];
    return [name, some[name] === (former[name] ?? "") ? undefined : some[name]];
  }));

/**
 * The values that a draft asks for.
 * @param {Former} former @param {Draft} draft
 * @returns {Values}
 */
export const changesOf = (former, { rules, preferredServers, ...rest }) => ({
  ...rest,
  rules: rules && toggled(former.rules, rules).sort(),
  preferredServers: preferredServers && toggled(former.preferredServers, preferredServers).sort(),
});

/**
 * `changed`: the values that differ. `now` and `later` have their names, by the time at which they take effect. `keys`: those of
 * the tags in the form. `maxima`: those that the pool sets if the request names none.
 * @param {API.Machine} machine @param {Former} former @param {Values} changes @param {API.Tag[]} tags
 */
export function planOf(machine, former, changes, tags) {
  const valueOf = (/** @type {string} */ key) => tags.find((tag) => tag.key === key)?.value ?? null;
  const edits = changes.tags ?? [];
  const untouched = tags.filter(({ key }) => !edits.some((tag) => !tag.isNew && tag.key === key));
  const kept = [...untouched, ...edits].filter(({ value }) => value !== null);
  const keys = kept.map(({ key }) => key);
  // A tag that somebody has removed and added again only changes its value.
  const differs = (/** @type {TagChange} */ { key, value }) => value !== valueOf(key) && (value !== null || !keys.includes(key));
  const all = { ...changes, tags: edits.filter(differs) };
  const { memoryMiB = former.memoryMiB, virtualCPUs = former.virtualCPUs } = changes;
  const present = machine.requirements;
  const isOn = isPlaced(machine);
  const canResize = machine.operations.includes("resize");
  const losesMuch = isOn && canResize && former.memoryMiB === present.memoryMiB && memoryMiB * 2 < present.memoryMiB;
  // A size that waits for the next start already continues to wait.
  const isWaiting = (/** @type {"memoryMiB" | "virtualCPUs"} */ name) => !canResize || former[name] !== present[name];
  /** @type {{ [name in Name]?: boolean }} */
  const needsRestart = {
    memoryMiB: isWaiting("memoryMiB") || memoryMiB > present.maximumMemoryMiB || (losesMuch && !changes.force),
    virtualCPUs: isWaiting("virtualCPUs") || virtualCPUs > present.maximumVirtualCPUs,
    ...{ maximumMemoryMiB: true, maximumVirtualCPUs: true, bootOrder: true, display: true, firmware: true, os: true, cpu: true },
  };
  // Spare memory can crash a guest that is not paravirtualized. So such a machine gets none by a smaller size.
  const hasNoSpare = present.domainType !== "pv" && former.maximumMemoryMiB === former.memoryMiB;
  const followsDown = hasNoSpare && (!isOn || needsRestart.memoryMiB || Boolean(machine.nextStart));
  const maxima = {
    maximumMemoryMiB: followsDown ? memoryMiB : Math.max(memoryMiB, former.maximumMemoryMiB),
    maximumVirtualCPUs: Math.max(virtualCPUs, former.maximumVirtualCPUs),
  };
  const unasked = { ...former, ...maxima };
  const names = /** @type {Name[]} */ (Object.keys(WORDS))
    .filter((name) => all[name] !== undefined && String(all[name]) !== String(unasked[name] ?? ""));
  /** @type {Values} */
  const changed = Object.fromEntries(names.map((name) => [name, all[name]]));
  const later = names.filter((name) => isOn && needsRestart[name]);
  return { changed, later, now: names.filter((name) => !later.includes(name)), losesMuch, keys, maxima };
}

/** @param {import("../components/setting-fields.js").Settings} values */
export function checkMaxima({ memoryMiB = 0, virtualCPUs = 0, maximumMemoryMiB = Infinity, maximumVirtualCPUs = Infinity }) {
  if (maximumMemoryMiB < memoryMiB || maximumVirtualCPUs < virtualCPUs)
    throw new Problem({ title: "A maximum is below the size", detail: "Choose a higher maximum, or a smaller size." });
}

/** @param {object} body */
const hasValues = (body) => Object.values(body).some((value) => value !== undefined);

const SETTINGS = /** @type {const} */ ([
  "description", "memoryMiB", "virtualCPUs", "maximumMemoryMiB", "maximumVirtualCPUs", "os", "firmware", "bootOrder", "display", "onCrash",
  "protect", "preferredServers", "autostart", "startOrder", "startDelaySeconds", "cpu",
]);

/** @param {Values} values @param {Name[]} names @returns {API.ChangeMachine} */
const settingsOf = (values, names) => Object.fromEntries(SETTINGS.map((name) => [name, names.includes(name) ? values[name] : undefined]));

/**
 * The pool takes the changes in several requests. If it refuses one of them, the problem says that the earlier ones are saved.
 * @param {API.Machine} machine @param {Former} former @param {ReturnType<typeof planOf>} plan @param {string} reason
 */
export async function save(machine, former, { changed, now, later, losesMuch, keys }, reason) {
  const path = /** @type {const} */ (`/vms/${part(machine.name)}`);
  const { name, group, owner, rules, tags = [] } = changed;
  if (name && live.named("machines", name)) throw new Problem({ title: "The name is taken", detail: `Another machine is called ${name}.` });
  if (new Set(keys).size < keys.length) throw new Problem({ title: "Two tags have the same key", detail: "Remove one of them." });
  const { memoryMiB, virtualCPUs } = { ...former, ...changed };
  checkMaxima({ ...changed, memoryMiB, virtualCPUs });
  // The pool takes only the whole list, and the form can be a moment behind.
  const preferredServers = changed.preferredServers
    && toggled((await get(path)).preferredServers, togglesOf(former.preferredServers, changed.preferredServers));
  const { cpuCap, cpuWeight, diskIOPS, diskMiBPerSecond, interfaceMbps } = changed;
  const limits = { cpuCap, cpuWeight, diskIOPS, diskMiBPerSecond, interfaceMbps };
  const direct = {
    limits: hasValues(limits) ? limits : undefined,
    ...settingsOf({ ...changed, preferredServers }, now),
    ...(rules && { addRules: without(rules, former.rules), removeRules: without(former.rules, rules) }),
    force: (losesMuch && now.includes("memoryMiB")) || undefined,
  };
  const steps = [
    hasValues(direct) && (() => change(machine, "Change", () => request("PATCH", path, { body: direct, reason }))),
    later.length > 0 && (() => request("PATCH", path, { body: { ...settingsOf(changed, later), atNextStart: true }, reason })),
    ...tags.map(({ key, value }) => () =>
      value === null
        ? request("DELETE", `${path}/tags/${part(key)}`, { reason })
        : request("PUT", `${path}/tags/${part(key)}`, { body: value, reason })),
    (group || owner) && (() => request("POST", `${path}/assign`, { body: { group, owner }, reason })),
    name && (() => request("PATCH", path, { body: { name }, reason })),
  ].filter(Boolean);
  let last;
  for (const [done, step] of steps.entries()) {
    try {
      last = await step();
    } catch (problem) {
      if (done) problem.message += " Some of your other changes are saved. The form lists the remaining ones.";
      throw problem;
    }
  }
  if (last) await arrival(last);
}
