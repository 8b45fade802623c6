// Two tabs of the servers: whether any one server may fail, and the balance of the load.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, duration, percent, size, withRemedy } from "../base/words.js";
import { Button, Card, Empty, Facts, ProblemBox, useReading } from "../components/basics.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import { Status } from "../components/icon.js";

/**
 * The room for one failure. An earlier moment has none.
 * @param {PoolView} view
 */
export const useRoom = (view) =>
  useReading(async (signal) => (view.isPast ? null : get("/pool/room", { consistency: "stale" }, signal)), view.isPast, view.index);

/** @param {boolean} isGood @param {string} word */
const verdict = (isGood, word) =>
  html`<${Status} status=${isGood ? { symbol: "done", tone: "good", word } : { symbol: "error", tone: "warn", word }} />`;

/** @param {number} permille */
const share = (permille) => percent(permille / 1000);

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
  const { admission, isBalanceAutomatic, balanceThreshold, balanceQuietSeconds } = settings.capacity;
  return html`
    <${FormDialog} title="Room and balance" action="Save" onClose=${onClose} onSubmit=${submit}>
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
  if (!capacity) return null;
  return html`
    <${Card} title="Settings" actions=${canAct && html`<${Button} kind="small" onClick=${() => setIsChanging(true)}>Change<//>`}>
      <${Facts}
        facts=${[
          ["A start that takes the room away", capacity.admission === "refuse" ? "is refused" : "gives a warning"],
          ["Automatic balance", capacity.isBalanceAutomatic ? "On" : "Off"],
          ["Threshold", count(capacity.balanceThreshold, "percentage point")],
          ["Quiet time", duration(capacity.balanceQuietSeconds * 1000)],
        ]}
      />
      ${isChanging && html`<${CapacityDialog} settings=${view.pool.settings} onClose=${() => setIsChanging(false)} />`}
    <//>
  `;
}

/** @param {{ view: PoolView }} props */
export function Failures({ view }) {
  const { value: room, problem } = useRoom(view);
  if (view.isPast) return html`<${OnlyNow} title="Room for one failure" />`;
  return html`
    <${ProblemBox} problem=${problem} />
    ${room?.servers && html`
      <${Card} title=${room.mayFail ? "Any one server may fail" : "Not every server may fail"}>
        ${room.findings.map((finding) => html`<p key=${finding.code}>${withRemedy(finding.cause, finding.remedy)}</p>`)}
        <table class="plain">
          <thead>
            <tr>
              <th>If this server fails</th>
              <th>Majority</th>
              <th>Protected machines</th>
              <th>Other machines</th>
            </tr>
          </thead>
          <tbody>
            ${room.servers.map((server) => html`
              <tr key=${server.name}>
                <td><a href=${`/ui/servers/${part(server.name)}`}>${server.name}</a></td>
                <td>${verdict(!server.isNeededForMajority, server.isNeededForMajority ? "Majority is lost" : "Majority remains")}</td>
                <td>
                  ${verdict(server.hasRoom, server.hasRoom
                    ? `Room for ${count(server.protectedCount, "machine")}`
                    : `No room for ${server.misfitCount ? count(server.misfitCount, "machine") : "machines of others"}`)}
                  ${server.misfits.map((misfit) => html`
                    <p key=${misfit.name} class="note">
                      <a href=${`/ui/vms/${part(misfit.name)}`}>${misfit.name}</a>${` (${size(misfit.memoryMiB)}): ${misfit.cause}`}
                    </p>
                  `)}
                </td>
                <td data-label="Other machines">
                  ${server.unprotectedCount ? `${digits(server.unprotectedCount)} would wait for the server` : "None"}
                </td>
              </tr>
            `)}
          </tbody>
        </table>
      <//>
    `}
    <${CapacitySettings} view=${view} />
  `;
}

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
        ${task && html`<p><a href="/ui/tasks">Task ${task.id}</a>${` is balancing the pool. ${task.cause ?? ""}`}</p>`}
        ${plan.moves.length ? html`
          <table class="plain">
            <thead>
              <tr>
                <th>Machine</th>
                <th>Migration</th>
                <th>Gain</th>
              </tr>
            </thead>
            <tbody>
              ${plan.moves.map((move) => html`
                <tr key=${move.machine}>
                  <td><a href=${`/ui/vms/${part(move.machine)}`}>${move.machine}</a>${` (${size(move.memoryMiB)})`}</td>
                  <td>${`from ${move.source} to ${move.target}`}</td>
                  <td>${`${count(Math.round(move.gainPermille / 10), "point")} less load`}</td>
                </tr>
              `)}
            </tbody>
          </table>
        ` : html`
          <p>No migration is worthwhile now. Locked machines, and those that migrated in the last hour, stay where they are.</p>
        `}
        ${plan.missing && html`<p class="note">${`No measurements from ${plan.missing.join(", ")}. Reservations count instead.`}</p>`}
        ${plan.restsBecause && view.pool?.settings.capacity?.isBalanceAutomatic && html`
          <p class="note">${`The automatic balance rests. ${plan.restsBecause}`}</p>
        `}
      <//>
      <${Card} title="Load">
        <table class="plain">
          <thead>
            <tr>
              <th>Server</th>
              <th>CPUs</th>
              <th>Memory</th>
              <th>Load</th>
            </tr>
          </thead>
          <tbody>
            ${plan.servers.map((server) => html`
              <tr key=${server.name}>
                <td><a href=${`/ui/servers/${part(server.name)}`}>${server.name}</a></td>
                <td>${`${share(server.processorsPermille)} used`}</td>
                <td>${`${share(server.memoryPermille)} reserved`}</td>
                <td>${`${share(server.loadPermille)} now, ${share(server.plannedPermille)} after the plan`}</td>
              </tr>
            `)}
          </tbody>
        </table>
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
