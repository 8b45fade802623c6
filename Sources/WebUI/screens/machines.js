// The live list of machines: filter, select many, then act.
import { html, useMemo, useState } from "../base/preact.js";
import { act, allows, countAllowed, resultsOf, useRequests } from "../base/actions.js";
import { addressFinder } from "../base/addresses.js";
import { getAll, presentReason, withReason } from "../base/api.js";
import { ACTIONS } from "../base/dangers.js";
import { readAllMachines, usePool } from "../base/pool.js";
import { readRoute, setQuery } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { useProcessorShares } from "../base/usage.js";
import { count, digits, machineStatus, needsAttention } from "../base/words.js";
import { MachinesLoading, useAllMachines } from "../components/all-machines.js";
import { Button, Empty, Heading, IconButton, ProblemBox, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Icon } from "../components/icon.js";
import { ColumnChoice, actionColumn, machineColumns, useChosenColumns } from "../components/machine-columns.js";
import { Table, arrange } from "../components/table.js";

/** @type {Record<string, [string, (machine: MachineState) => boolean]>} */
const STATUSES = {
  running: ["Running", (machine) => machine.status === "Running" && !machine.waitsForDisks],
  off: ["Off", (machine) => machine.status === "PoweredOff"],
  held: ["Paused, suspended", (machine) => machine.status === "Paused" || machine.status === "Suspended"],
  busy: ["In progress", (machine) => machineStatus(machine).tone === "busy"],
  attention: ["Needs attention", needsAttention],
};
/** @type {Record<string, ((machine: API.Machine) => string | number) | undefined>} */
const ORDERS = {
  name: undefined,
  status: (machine) => machineStatus(machine).word,
  server: (machine) => machine.server ?? "~",
  memory: (machine) => machine.requirements.memoryMiB,
  cpus: (machine) => machine.requirements.virtualCPUs,
  uptime: (machine) => (machine.server && machine.bootedAt ? -Date.parse(machine.bootedAt) : -Infinity),
  owner: (machine) => machine.group ?? machine.owner ?? "~",
};
/** @type {MachineAction[]} */
const BULK = ["start", "stop", "reboot", "pause", "unpause", "suspend", "resume", "migrate", "reset-status"];

/**
 * The number of all machines, and of those for each of the `STATUSES`. Undefined until it is known.
 * @param {PoolView} view
 * @returns {Record<string, number> | undefined}
 */
function countsOf(view) {
  /** @param {(test: (machine: MachineState) => boolean) => number} countIf */
  const counted = (countIf) => Object.fromEntries(Object.entries(STATUSES).map(([id, [, test]]) => [id, countIf(test)]));
  if (!view.lastName)
    return view.isComplete || view.machines.size ? { ...counted((test) => view.census.count(test)), all: view.machines.size } : undefined;
  if (!view.pool) return undefined;
  // The view has only the first machines, so the pool counts.
  const { total, byStatus, waitingForDisks = 0, needingAttention = 0 } = view.pool.machines;
  const statuses = /** @type {Array<[API.Machine["status"], number]>} */ (Object.entries(byStatus));
  const plain = counted((test) => statuses.reduce((sum, [status, number]) => sum + (test({ status }) ? number : 0), 0));
  return { ...plain, all: total, running: plain.running - waitingForDisks, attention: needingAttention };
}

/**
 * The machines come ordered by name, so that order needs no work.
 * @param {API.Machine[]} machines @param {string} order @param {typeof ORDERS} orders
 */
function inOrder(machines, order, orders) {
  const valueOf = orders[order.replace("-", "")];
  if (!valueOf) return order === "-name" ? machines.toReversed() : machines;
  return arrange(machines, valueOf, order[0] === "-");
}

/** @param {API.Machine[]} machines @param {{ text: string, server: string, status: string, tagged?: Set<number> }} filter */
function select(machines, { text, server, status, tagged }) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const test = STATUSES[status]?.[1];
  if (!words.length && !server && !tagged && !test) return machines;
  /** @param {string | undefined} name @param {string} word */
  const has = (name, word) => name?.toLowerCase().includes(word);
  const finders = words.map(addressFinder);
  return machines.filter(
    (machine) =>
      (!server || machine.server === server) &&
      (!tagged || tagged.has(machine.id)) &&
      (!test || test(machine)) &&
      words.every((word, at) => has(machine.name, word) || has(machine.group, word) || has(machine.owner, word) || finders[at]?.(machine)),
  );
}

const direction = (/** @type {MachineAction} */ action) => (action === "start" ? 1 : action === "stop" ? -1 : 0);

/**
 * Runs an action on many machines. A start follows their start order and its delays, and a stop the reverse order.
 * @param {API.Machine[]} machines @param {MachineAction} action @param {ActionBody} [body]
 */
async function actOnAll(machines, action, body) {
  const [reason, sign] = [presentReason(), direction(action)];
  const orders = [...new Set(machines.map((machine) => sign * machine.startOrder))].sort((one, other) => one - other);
  /** @type {API.Machine[]} */
  const failed = [];
  for (const order of orders) {
    const wave = machines.filter((machine) => sign * machine.startOrder === order);
    failed.push(...(await actOnEach(wave, action, body, reason)));
    if (order === orders.at(-1)) break;
    await resultsOf(wave);
    const delay = sign > 0 ? wave.reduce((longest, machine) => Math.max(longest, machine.startDelaySeconds), 0) : 0;
    await new Promise((resolve) => setTimeout(resolve, delay * 1000));
  }
  return failed;
}

/**
 * Each machine gets its own result, and eight requests are under way at once.
 * @param {API.Machine[]} machines @param {MachineAction} action @param {ActionBody | undefined} body
 * @param {ReturnType<typeof presentReason>} reason
 */
async function actOnEach(machines, action, body, reason) {
  const waiting = [...machines];
  /** @type {API.Machine[]} */
  const failed = [];
  const send = (/** @type {API.Machine} */ machine) => withReason(reason, () => act(machine, action, body));
  await Promise.all(
    Array.from({ length: 8 }, async () => {
      for (let machine = waiting.pop(); machine; machine = waiting.pop())
        if (await send(machine)) failed.push(machine);
    }),
  );
  return failed;
}

/** @param {{ chosen: API.Machine[], onEnd: (failed: API.Machine[]) => void }} props */
function BulkBar({ chosen, onEnd }) {
  const [result, setResult] = useState(/** @type {string | null} */ (null));
  /** @param {API.Machine[]} machines @param {MachineAction} action @param {ActionBody} [body] */
  const run = async (machines, action, body) => {
    const isOrdered = direction(action) && machines.some((machine) => machine.startOrder !== machines[0].startOrder);
    const advice = isOrdered ? ", by their start order. Keep this tab open." : "";
    setResult(`${ACTIONS[action].word}: requested for ${count(machines.length, "machine")}${advice}`);
    const failed = await actOnAll(machines, action, body);
    const refused = failed.length ? `, ${digits(failed.length)} refused. These stay selected.` : ".";
    setResult(`${ACTIONS[action].word}: ${count(machines.length - failed.length, "machine")} accepted${refused}`);
    onEnd(failed);
  };
  const begin = (/** @type {MachineAction} */ action) => {
    const machines = chosen.filter((machine) => allows(machine, action));
    attempt(action, machines.map((machine) => machine.name), (body) => void run(machines, action, body));
  };
  const possible = countAllowed(chosen, BULK).filter(([, number]) => number);
  if (!chosen.length && !result) return null;
  return html`
    <div class="bulk" role="region" aria-label="Selected machines">
      <strong role="status">${chosen.length ? `${digits(chosen.length)} selected` : result}</strong>
      ${chosen.length > 0 && result && html`<span class="note">${result}</span>`}
      ${possible.map(([action, number]) => html`
        <${Button}
          key=${action}
          kind="small"
          icon=${ACTIONS[action].icon}
          onClick=${() => begin(action)}>
          ${ACTIONS[action].word}
          ${number < chosen.length && ` ${digits(number)}`}
        <//>
      `)}
      <${IconButton}
        icon="close"
        label="Clear the selection"
        onClick=${() => {
          setResult(null);
          onEnd([]);
        }}
      />
    </div>
  `;
}

/** @type {Set<number>} */
const NONE = new Set();

export function MachinesScreen() {
  const view = usePool();
  const session = useSession();
  const revision = useRequests();
  const { query } = readRoute();
  const filter = {
    text: query.get("q") ?? "",
    server: query.get("server") ?? "",
    status: query.get("status") ?? "",
    tag: query.getAll("tag").join(", "),
  };
  const order = query.get("sort") ?? "name";
  /** @type {State<Set<number>>} */
  const [selection, setSelection] = useState(() => new Set());
  // Lists have no tags, so the pool selects by them.
  const { value: found, problem } = useReading(async () => {
    if (!filter.tag) return undefined;
    /** @type {any} The document of the API has the type of one value. A value can have a comma, so only ", " separates tags. */
    const tag = filter.tag.split(", ").map((one) => one.trim()).filter(Boolean);
    const { documents } = await getAll("/vms", "machines", { tag, consistency: "stale" });
    return { tag: filter.tag, ids: new Set(documents.map((machine) => machine.id)) };
  }, filter.tag);
  // Until the answer is there, no machine matches. Otherwise an action could reach machines without the tag.
  const tagged = filter.tag ? (found?.tag === filter.tag ? found.ids : NONE) : undefined;

  const isFiltered = filter.text || filter.server || filter.status || filter.tag;
  const needsAll = Boolean(isFiltered) || order !== "name" || view.isPast || Boolean(view.lastName && !view.machines.size);
  useAllMachines(needsAll);
  const isWaiting = needsAll && Boolean(view.lastName);
  const all = needsAll ? view.list("machines") : view.firstMachines;
  const { shareOf, version } = useProcessorShares(session.features.includes("usage") && !view.isPast);
  const matching = useMemo(() => select(all, { ...filter, tagged }), [all, location.search, tagged]);
  const shown = useMemo(
    () => inOrder(matching, order, { ...ORDERS, cpu: (machine) => shareOf(machine) ?? -1 }),
    [matching, order, order.endsWith("cpu") && version],
  );
  const counts = countsOf(view);
  const canAct = mayAct(session, "user") && !view.isPast;
  const [chosenIds, chooseColumns] = useChosenColumns();
  const offered = useMemo(() => machineColumns({ shareOf, isPast: view.isPast }), [view.isPast]);
  const columns = useMemo(
    () => [...offered.filter(({ id }) => id === "name" || chosenIds.includes(id)), ...(canAct ? [actionColumn(view.blockedReason)] : [])],
    [offered, chosenIds, canAct, view.blockedReason],
  );
  // A machine that the filter hides does not count as selected.
  const chosen = useMemo(() => (selection.size ? shown.filter((machine) => selection.has(machine.id)) : []), [shown, selection]);
  const keepSelected = (/** @type {API.Machine[]} */ machines) => setSelection(new Set(machines.map((machine) => machine.id)));

  return html`
    <${Heading}
      title="Machines"
      note=${counts && `${isFiltered && !isWaiting ? `${digits(shown.length)} of ` : ""}${count(counts.all, "machine")}`}>
      ${canAct && html`
        <a class="button primary" href="/ui/new-machine">
          <${Icon} name="plus" size=${16} />
          New machine
        </a>
      `}
    <//>
    <div class="filters">
      <label class="find">
        <${Icon} name="search" size=${16} />
        <span class="hidden">Filter by name, IP or MAC address, group or owner</span>
        <input
          type="search"
          value=${filter.text}
          placeholder="Name, address or group"
          onInput=${(event) => setQuery({ q: event.target.value })}
        />
      </label>
      <div class="chips" role="group" aria-label="Status">
        <button type="button" aria-pressed=${!filter.status} onClick=${() => setQuery({ status: "" })}>
          All <b>${counts && digits(counts.all)}</b>
        </button>
        ${Object.entries(STATUSES)
          .filter(([id]) => counts?.[id] || filter.status === id)
          .map(([id, [word]]) => html`
            <button
              key=${id}
              type="button"
              class=${id}
              aria-pressed=${filter.status === id}
              onClick=${() => setQuery({ status: filter.status === id ? "" : id })}>
              ${word} <b>${counts && digits(counts[id])}</b>
            </button>
          `)}
      </div>
      <select aria-label="Server" value=${filter.server} onChange=${(event) => setQuery({ server: event.target.value })}>
        <option value="" selected=${!filter.server}>
          All servers
        </option>
        ${view.list("servers").map((server) => html`
          <option key=${server.id} value=${server.name} selected=${server.name === filter.server}>
            ${server.name}
          </option>
        `)}
      </select>
      <input
        class="tag"
        aria-label="Tag"
        placeholder="Tags: db, env=test"
        value=${filter.tag}
        onInput=${(event) => setQuery({ tag: event.target.value })}
      />
      <${ColumnChoice} columns=${offered} chosen=${chosenIds} onChoose=${chooseColumns} />
    </div>
    <${ProblemBox} problem=${filter.tag && problem} />
    ${canAct && html`<${BulkBar} chosen=${chosen} onEnd=${keepSelected} />`}
    ${isWaiting && html`<${MachinesLoading} />`}
    <${Table}
      label="Machines"
      items=${shown}
      total=${view.lastName ? Math.max(counts?.all ?? 0, shown.length + 1) : undefined}
      onMissing=${readAllMachines}
      columns=${columns}
      order=${order}
      onOrder=${(next) => setQuery({ sort: next === "name" ? "" : next })}
      revision=${revision + version}
      selection=${canAct ? selection : undefined}
      onSelect=${setSelection}
      rowHeight=${44}
      narrowHeight=${76}
      empty=${view.isComplete && (isFiltered ? html`
        <${Empty} icon="search" title="No machine matches">
          <${Button} onClick=${() => setQuery({ q: "", server: "", status: "", tag: "" })}>Show all machines<//>
        <//>
      ` : html`
        <${Empty} icon="machines" title="No machines yet">
          Create the first one. It starts on the server with the most free resources.
        <//>
      `)}
    />
  `;
}
