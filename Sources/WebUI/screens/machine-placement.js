// Where the machine would run, as a picture, and what decides it.
import { html } from "../base/preact.js";
import { act, allows } from "../base/actions.js";
import { get, part } from "../base/api.js";
import { Card, ProblemBox, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { PlacementPicture } from "../components/picture.js";
import { protectionNote } from "../components/protection.js";

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView, canAct: boolean }} props */
export function Placement({ machine, detail, view, canAct }) {
  const isMoving = allows(machine, "migrate");
  const path = /** @type {const} */ (`/vms/${part(machine.name)}/${isMoving ? "migration" : "explain"}`);
  const { value, problem } = useReading(
    async (signal) => (view.isPast ? undefined : get(path, { consistency: "linearizable" }, signal)),
    `${path} ${machine.server}`,
    view.index,
  );
  const rules = detail?.rules ?? [];
  /** @param {string} server */
  const migrate = (server) => attempt("migrate", [machine.name], () => void act(machine, "migrate", { server }), { isOwnPage: true });
  const choose = canAct && isMoving && !value?.blockedReason ? migrate : undefined;
  return html`
    <div class="columns wide-first">
      <${Card} title=${isMoving ? "Where it could migrate" : "Where it would start"}>
        <${ProblemBox} problem=${problem} />
        ${view.isPast && html`<p class="note">Only the present state can be explained.</p>`}
        ${isMoving && html`
          <p class="note">
            It runs on ${machine.server}. <a href=${`/ui/vms/${part(machine.name)}?tab=history`}>The history</a> shows why this server was
            chosen.
          </p>
        `}
        ${value && "repository" in value && html`
          <p class="note">A migration to ${value.chosen} first copies these disks to ${value.repository}: ${value.disks?.join(", ")}.</p>
        `}
        ${value && html`<${PlacementPicture} explanation=${value} onChoose=${choose} chooseWord="Migrate here" bestWord=${isMoving ? "best other server" : "best"} />`}
      <//>
      <${Card}
        title="What decides"
        actions=${canAct && html`<a class="button small" href=${`/ui/vms/${part(machine.name)}/edit?field=protect`}>Change</a>`}>
        <dl class="facts stacked">
          <div>
            <dt>Preferred servers</dt>
            <dd>${machine.preferredServers.join(", ") || "All"}</dd>
          </div>
          <div>
            <dt>Rules</dt>
            <dd>${rules.length ? rules.join(", ") : "None"}</dd>
          </div>
          <div>
            <dt>If its server fails</dt>
            <dd>${protectionNote(machine, detail)}</dd>
          </div>
          <div>
            <dt>After its server was off</dt>
            <dd>${machine.autostart || machine.protection?.status === "protected" || machine.protection?.keepsLease ? `It starts again, in order ${machine.startOrder}` : "It stays off"}</dd>
          </div>
        </dl>
      <//>
    </div>
  `;
}
