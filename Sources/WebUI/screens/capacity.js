// Two tabs of the servers: whether any one server may fail, and the balance of the load.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, duration, size, withRemedy } from "../base/words.js";
import { Button, Card, Empty, Facts, ProblemBox, useReading } from "../components/basics.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import { Table } from "../components/table.js";

/**
 * The room for one failure. An earlier moment has none.
 * @param {PoolView} view
 */
export const useRoom = (view) =>
  useReading(async (signal) => (view.isPast ? null : get("/pool/failover-capacity", { consistency: "stale" }, signal)), view.isPast, view.index);

/** @param {boolean} isGood @param {string} word */
const verdict = (isGood, word) => (isGood ? { symbol: "done", tone: "good", word } : { symbol: "error", tone: "warn", word });

/**
 * Rounded as in `ovm pool balance`.
 * @param {number} permille
 */
const share = (permille) => `${Math.round(permille / 10)} %`;

/** @param {{ title: string }} props */
const OnlyNow = ({ title }) => html`<${Empty} icon="servers" title=${title}>The pool computes this only for the present.<//>`;

/** @param {{ settings: API.PoolSettings, onClose: () => void }} props */
function CapacityDialog({ settings, onClose }) {
  const submit = (/** @type {Form} */ form) => {
    /** @type {API.CapacitySettings} */
    const capacity = {
      admission: form.get("admission") === "refuse" ? "refuse" : "warn",
      isBalanceAutomatic: Boolean(form.get("automatic")),
      balanceThreshold: Number(form.get("threshold")),
      balanceQuietSeconds: Number(form.get("quiet")),
    };
    return request("PATCH", "/pool/settings", { body: { capacity }, match: `"${settings.changedAt}"` });
  };
  const { admission, isBalanceAutomatic, balanceThreshold, balanceQuietSeconds } = settings.capacity ?? {};
  return html`
    <${FormDialog} title="Capacity settings" action="Save" onClose=${onClose} onSubmit=${submit}>
      <${Field}
        label="A start that takes away the room for one failure"
        name="admission"
        value=${admission}
        options=${[
          ["warn", "gives a warning"],
          ["refuse", "is refused"],
        ]}
        data-focus
      />
      <${Check} label="Balance the load automatically" name="automatic" checked=${isBalanceAutomatic} />
      <${Field}
        label="Threshold in percentage points"
        name="threshold"
        type="number"
        min="5"
        max="90"
        value=${balanceThreshold}
        help="The pool balances when the loads of two servers differ by this much."
      />
      <${Field}
        label="Quiet time in seconds"
        name="quiet"
        type="number"
        min="60"
        max="86400"
        value=${balanceQuietSeconds}
        help="The difference must last for this time, without a migration or a failure."
      />
    <//>
  `;
}

/** @param {{ view: PoolView }} props */
function CapacitySettings({ view }) {
  const [isChanging, setIsChanging] = useState(false);
  const canAct = mayAct(useSession(), "administrator") && !view.blockedReason;
  const capacity = view.pool?.settings.capacity;
  if (!view.pool || !capacity) return null;
  const { balanceThreshold: threshold, balanceQuietSeconds: quietSeconds } = capacity;
  return html`
    <${Card} title="Settings" actions=${canAct && html`<${Button} kind="small" onClick=${() => setIsChanging(true)}>Change<//>`}>
      <${Facts}
        facts=${[
          ["A start that takes the room away", capacity.admission === "refuse" ? "is refused" : "gives a warning"],
          ["Automatic balance", capacity.isBalanceAutomatic ? "On" : "Off"],
          ["Threshold", typeof threshold === "number" ? count(threshold, "percentage point") : undefined],
          ["Quiet time", typeof quietSeconds === "number" ? duration(quietSeconds * 1000) : undefined],
        ]}
      />
      ${isChanging && html`<${CapacityDialog} settings=${view.pool.settings} onClose=${() => setIsChanging(false)} />`}
    <//>
  `;
}

/** @type {Column<Answer<"GET", "/pool/failover-capacity">["servers"][number]>[]} */
const FAILURE_COLUMNS = [
  { id: "name", title: "If this server fails", value: ({ name }) => name, link: ({ name }) => `/ui/servers/${part(name)}` },
  { title: "Majority", status: ({ isNeededForMajority: isLost }) => verdict(!isLost, isLost ? "Majority is lost" : "Majority remains") },
  {
    title: "Protected machines",
    status: ({ hasCapacity, protectedCount, unplaceableCount }) =>
      verdict(
        hasCapacity, hasCapacity ? `Room for ${count(protectedCount, "machine")}` : `No room for ${unplaceableCount ? digits(unplaceableCount) : "others"}`,
      ),
    note: ({ unplaceable }) => unplaceable.map(({ name, memoryMiB, cause }) => html`
      <a href=${`/ui/vms/${part(name)}`}>${name}</a> (${size(memoryMiB)}): ${cause}
    `),
  },
  {
    title: "Other machines",
    draw: ({ unprotectedCount }) => (unprotectedCount ? `${digits(unprotectedCount)} would wait for the server` : "None"),
  },
];

/** @param {{ view: PoolView }} props */
export function Failures({ view }) {
  const { value: room, problem } = useRoom(view);
  if (view.isPast) return html`<${OnlyNow} title="Room for one failure" />`;
  return html`
    <${ProblemBox} problem=${problem} />
    ${room?.servers && html`
      <${Card} title=${room.mayFail ? "Any one server may fail" : "Not every server may fail"}>
        ${room.findings.map((finding) => html`<p key=${finding.code}>${withRemedy(finding.cause, finding.remedy)}</p>`)}
        <${Table} label="Failures" items=${room.servers} columns=${FAILURE_COLUMNS} />
      <//>
    `}
    <${CapacitySettings} view=${view} />
  `;
}

/** @type {Column<Answer<"GET", "/pool/balance">["moves"][number]>[]} */
const MOVE_COLUMNS = [
  { id: "name", title: "Machine", value: ({ vm }) => vm, link: ({ vm }) => `/ui/vms/${part(vm)}` },
  { title: "From", value: ({ source }) => source },
  { title: "To", value: ({ target }) => target },
  { title: "Memory", kind: "number", value: ({ memoryMiB }) => memoryMiB, format: size },
  {
    title: "Less load", kind: "number", value: ({ gainPermille }) => Math.round(gainPermille / 10),
    format: (gain) => count(gain, "point"),
  },
];

/** @type {Column<Answer<"GET", "/pool/balance">["servers"][number]>[]} */
const LOAD_COLUMNS = [
  { id: "name", title: "Server", value: ({ name }) => name, link: ({ name }) => `/ui/servers/${part(name)}` },
  { title: "CPU use", kind: "number", value: (server) => server.processorsPermille, format: share },
  { title: "Memory", kind: "number", value: (server) => server.memoryPermille, format: share },
  { title: "Load now", kind: "number", value: (server) => server.loadPermille, format: share },
  { title: "After the plan", kind: "number", value: (server) => server.plannedPermille, format: share },
];

/** @param {{ view: PoolView, canAct: boolean }} props */
export function Balance({ view, canAct }) {
  const [isAsking, setIsAsking] = useState(false);
  const { value: plan, problem } = useReading(
    async (signal) => (view.isPast ? null : get("/pool/balance", { consistency: "stale" }, signal)),
    view.isPast,
    view.index,
  );
  if (view.isPast) return html`<${OnlyNow} title="Balance" />`;
  const task = view.list("tasks").find(({ kind, endedAt }) => kind === "balance" && !endedAt);
  return html`
    <${ProblemBox} problem=${problem} />
    ${plan?.moves && html`
      <${Card}
        title="Plan"
        actions=${canAct && !task && plan.moves.length > 0 && html`
          <${Button} kind="small primary" icon="migrate" onClick=${() => setIsAsking(true)}>Apply<//>
        `}>
        ${task && html`<p><a href="/ui/tasks">A task</a>${` is balancing the pool. ${task.cause ?? ""}`}</p>`}
        <${Table}
          label="Migrations"
          items=${plan.moves}
          columns=${MOVE_COLUMNS}
          empty="No migration is worthwhile now. Machines stay if they are locked, have more than 32 GiB, or migrated in the last hour."
        />
        ${plan.missing && html`<p class="note">${`No measurements from ${plan.missing.join(", ")}. Reservations count instead.`}</p>`}
        ${plan.blockedReason && view.pool?.settings.capacity?.isBalanceAutomatic && html`
          <p class="note">${`The automatic balance rests. ${plan.blockedReason}`}</p>
        `}
      <//>
      <${Card} title="Load">
        <${Table} label="Load" items=${plan.servers} columns=${LOAD_COLUMNS} />
      <//>
    `}
    <${CapacitySettings} view=${view} />
    ${isAsking && html`
      <${FormDialog}
        title="Balance the pool"
        action="Migrate"
        onClose=${() => setIsAsking(false)}
        onSubmit=${() => request("POST", "/pool/balance")}>
        <p>The pool makes the plan again from the newest loads. Then it migrates up to five machines, one after the other.</p>
      <//>
    `}
  `;
}
