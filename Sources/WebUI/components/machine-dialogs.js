// The clone of a machine, and its actions with a reason.
import { html, useState } from "../base/preact.js";
import { act, allows, setLock } from "../base/actions.js";
import { part, request, withReason } from "../base/api.js";
import { ACTIONS } from "../base/dangers.js";
import { arrival } from "../base/pool.js";
import { go } from "../base/route.js";
import { useSession } from "../base/session.js";
import { ReasonField } from "./confirmation.js";
import { Check, Field, FormDialog } from "./dialog.js";
import { NetworkFields, interfacesWish, keepNotes, networksWish } from "./guest-fields.js";
import { GroupField, RepositoryField, ownerWish } from "./owner-fields.js";

/**
 * `snapshot`: the name of the snapshot to clone. Without it, the clone gets the present state.
 * @param {{ machine: API.Machine, snapshot?: string, children?: Drawing, onClose: () => void }} props
 */
export function CloneDialog({ machine, snapshot, children, onClose }) {
  const { role, groups } = useSession().account;
  const group = role !== "user" || (machine.group && groups.includes(machine.group)) ? machine.group : undefined;
  const [guest, setGuest] = useState(/** @type {import("./guest-fields.js").Guest} */ ({ group }));
  const change = (/** @type {typeof guest} */ some) => setGuest({ ...guest, ...some });
  const clone = async (/** @type {Form} */ form) => {
    const name = form.get("name").trim();
    const networks = { networks: networksWish(guest), interfaces: interfacesWish(guest) };
    const body = { name, snapshot, ...ownerWish(form), ...networks, start: form.has("start") || undefined };
    await request("POST", `/vms/${part(machine.name)}/clone`, { body }).then(keepNotes).then(arrival);
    go(`/ui/vms/${part(name)}`);
  };
  const title = snapshot ? `Clone snapshot ${snapshot}` : `Clone ${machine.name}`;
  return html`
    <${FormDialog} title=${title} action="Clone" onSubmit=${clone} onClose=${onClose}>
      ${!snapshot && machine.server && html`<p>The machine is on, so the clone boots as after a power cut. That works only within the repository of each disk.</p>`}
      <${Field} label="Name" name="name" required data-focus help="The clone gets its own addresses. cloud-init sets them in the guest." />
      <${GroupField} value=${guest.group} onChange=${(event) => change({ group: event.target.value })} />
      <${RepositoryField} standard="As for the original" />
      <${NetworkFields} guest=${guest} change=${change} standard="As for the original" />
      <${Check} name="start" label="Start it as soon as it is ready" />
      ${children}
    <//>
  `;
}

/** @type {MachineAction[]} */
const UNASKED = ["start", "resume", "unpause", "pause", "suspend", "reset-status"];

/**
 * These actions run without a question. The others have the field for a reason in their question.
 * @param {{ machine: API.Machine, onClose: () => void }} props
 */
export function ReasonDialog({ machine, onClose }) {
  const [actions] = useState(() => [...UNASKED.filter((action) => allows(machine, action)), machine.isLocked ? "unlock" : "lock"]);
  const run = async (/** @type {string} */ action) => {
    if (action.endsWith("lock")) setLock(machine, action === "lock");
    else act(machine, /** @type {MachineAction} */ (action));
  };
  return html`
    <${FormDialog}
      title=${`Act on ${machine.name} with a reason`}
      action="Run"
      onSubmit=${(/** @type {Form} */ form) => withReason(form.get("reason"), () => run(form.get("action")))}
      onClose=${onClose}>
      <${Field} label="Action" name="action" data-focus options=${actions.map((id) => [id, ACTIONS[/** @type {Action} */ (id)].word])} />
      <${ReasonField} label="Reason" required />
    <//>
  `;
}
