// High availability: the words for machines and servers, the pool's settings, and the question before a server is fenced.
import { html, useState } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { count, withRemedy } from "../base/words.js";
import { Button, Card, Facts } from "./basics.js";
import { Confirmation, Names } from "./confirmation.js";
import { Check, Field, FormDialog } from "./dialog.js";

const STATUSES = { protected: "Protected", pending: "Not confirmed yet", unprotected: "Not protected" };
const RENEWALS = {
  both: "renewed through the master and on the storage",
  master: "renewed only through the master",
  storage: "renewed only on the storage",
  "other-storage": "renewed on other storage than the master reads",
  none: "not renewed",
  unknown: "no beat found in the slots",
};

/**
 * `detail` is the answer about the single machine. Only that has the reason.
 * @param {API.Machine} machine @param {API.Machine} [detail]
 */
export function protectionNote({ protection }, detail) {
  if (!protection) return undefined;
  const reason = protection.status === "protected" ? "" : withRemedy(detail?.protection?.reason, detail?.protection?.remedy);
  if (protection.status === "not-running") return reason || (detail && "Protected when it runs");
  return [STATUSES[protection.status], reason].filter(Boolean).join(". ");
}

/** @param {API.ServerLease} [lease] */
export function leaseNote(lease) {
  if (!lease) return undefined;
  if (lease.fenced) return "Ended";
  const state = [count(lease.protectedMachines, "protected machine"), lease.renewal && RENEWALS[lease.renewal]].filter(Boolean).join(", ");
  return withRemedy(lease.reason, lease.remedy) || state;
}

/** @param {{ server: API.Server, view: PoolView, onClose: () => void }} props */
export function FenceDialog({ server, view, onClose }) {
  const [name, setName] = useState("");
  const machines = view.machinesOn(server.name).filter(({ protection }) => protection?.status === "protected" || protection?.keepsLease);
  return html`
    <${Confirmation}
      action="fence"
      names=${[server.name]}
      title=${`Fence ${server.name}?`}
      isDisabled=${name !== server.name}
      onClose=${onClose}
      onSubmit=${() => request("POST", `/servers/${part(server.name)}/fence`, { body: { session: server.session?.number ?? 0 } })}>
      <p>
        <strong>Its protected machines end as in a power cut,</strong> and start on other servers. None of them runs twice. The server may
        reboot, which also ends its other machines.
      </p>
      <${Names} names=${machines.map((machine) => machine.name)} />
      <${Field}
        label=${`Type ${server.name} to confirm`}
        name="name"
        value=${name}
        onInput=${(event) => setName(event.target.value)}
        data-focus
      />
    <//>
  `;
}

/** @param {{ settings: API.PoolSettings, onClose: () => void }} props */
function AvailabilityDialog({ settings, onClose }) {
  const present = settings.highAvailability;
  const submit = (/** @type {Form} */ form) => {
    const slots = form.get("slots").trim();
    // The pool would choose its place again for `auto`, so an unchanged value is not sent.
    const changedSlots = slots === present?.slots ? undefined : slots;
    const highAvailability = { isEnabled: form.has("on"), leaseSeconds: Number(form.get("lease")), slots: changedSlots };
    return request("PATCH", "/pool/settings", { body: { highAvailability }, match: `"${settings.changedAt}"` });
  };
  return html`
    <${FormDialog} title="High availability" action="Save" onClose=${onClose} onSubmit=${submit}>
      <${Check} name="on" label="Start the machines of a failed server elsewhere" checked=${present?.isEnabled} />
      <${Field}
        label="Lease time in seconds"
        name="lease"
        type="number"
        min="3"
        max="60"
        value=${present?.leaseSeconds}
        help="10 is normal. 3 is for redundant networks, and 45 for one network with spanning tree."
        data-focus
      />
      <${Field}
        label="Place of the slots"
        name="slots"
        value=${present?.slots}
        help="auto, a shared repository, or an empty disk of the SAN. With none, a network failure freezes all protected machines."
      />
    <//>
  `;
}

/** @param {{ pool: API.Pool, canAct: boolean }} props */
export function AvailabilityCard({ pool, canAct }) {
  const [isChanging, setIsChanging] = useState(false);
  const { highAvailability: state, settings } = pool;
  if (!state || !settings.highAvailability) return null;
  const { leaseSeconds, slotsPath } = settings.highAvailability;
  return html`
    <${Card} title="High availability" actions=${canAct && html`<${Button} kind="small" onClick=${() => setIsChanging(true)}>Set up<//>`}>
      ${state.reason && html`<p class="note">${withRemedy(state.reason, state.remedy)}</p>`}
      <${Facts}
        facts=${[
          ["Protected machines", `${state.protectedMachines} of ${state.protectedMachines + state.unprotectedMachines}`],
          ["They start elsewhere after", `${leaseSeconds + 5} s`],
          ["Slots", slotsPath ?? "None"],
        ]}
      />
    <//>
    ${isChanging && html`<${AvailabilityDialog} settings=${settings} onClose=${() => setIsChanging(false)} />`}
  `;
}
