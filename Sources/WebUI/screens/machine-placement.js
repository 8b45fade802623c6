// Where the machine would run, as a picture, and what decides it.
import { html, useState } from "../base/preact.js";
import { act, allows } from "../base/actions.js";
import { get, part, request } from "../base/api.js";
import { Button, Card, ProblemBox, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import { PlacementPicture } from "../components/picture.js";
import { ProtectionField, protectionNote } from "../components/protection.js";

/**
 * A pool with an older data format refuses the field, so it is sent only with a change.
 * @param {API.Machine} machine @param {Form} form
 */
function changedWish(machine, form) {
  const wish = /** @type {API.ChangeMachine["protect"]} */ (form.get("protect"));
  return wish === machine.protection?.setting ? undefined : wish;
}

/** @param {{ machine: API.Machine, view: PoolView, onClose: () => void }} props */
function StartDialog({ machine, view, onClose }) {
  return html`
    <${FormDialog}
      title="Where and when it starts"
      action="Save"
      onClose=${onClose}
      onSubmit=${(form) =>
        request("PATCH", `/vms/${part(machine.name)}`, {
          body: {
            preferredServers: form.getAll("server"),
            autostart: form.has("autostart"),
            protect: changedWish(machine, form),
            startOrder: Number(form.get("order")),
            startDelaySeconds: Number(form.get("delay")),
          },
        })
      }>
      <fieldset class="boxes">
        <legend>Preferred servers (none: all of them)</legend>
        ${view.list("servers").map((server) => html`
          <${Check}
            key=${server.id}
            name="server"
            value=${server.name}
            label=${server.name}
            checked=${machine.preferredServers.includes(server.name)}
          />
        `)}
      </fieldset>
      <${ProtectionField} value=${machine.protection?.setting} />
      <${Check} name="autostart" label="Start it again after its server was off" checked=${machine.autostart} />
      <${Field}
        label="Order, from 0 (first) to 9 (last)"
        name="order"
        type="number"
        min="0"
        max="9"
        value=${machine.startOrder}
      />
      <${Field}
        label="Seconds until the next order begins"
        name="delay"
        type="number"
        min="0"
        value=${machine.startDelaySeconds}
      />
    <//>
  `;
}

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView, canAct: boolean }} props */
export function Placement({ machine, detail, view, canAct }) {
  const [isChanging, setIsChanging] = useState(false);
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
          <p class="note">A migration to ${value.chosen} first copies these disks to ${value.repository}: ${value.disks.join(", ")}.</p>
        `}
        ${value && html`<${PlacementPicture} explanation=${value} onChoose=${choose} chooseWord="Migrate here" bestWord=${isMoving ? "best other server" : "best"} />`}
      <//>
      <${Card}
        title="What decides"
        actions=${
          canAct && html`
            <${Button} kind="small" onClick=${() => setIsChanging(true)}>
              Change
            <//>
          `
        }>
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
            <dd>${machine.autostart || machine.protection?.status === "protected" ? `It starts again, in order ${machine.startOrder}` : "It stays off"}</dd>
          </div>
        </dl>
      <//>
    </div>
    ${isChanging && html`<${StartDialog} machine=${machine} view=${view} onClose=${() => setIsChanging(false)} />`}
  `;
}
