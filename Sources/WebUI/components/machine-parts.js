// What the list and the page of a machine share.
import { html, useRef, useState } from "../base/preact.js";
import { act, dismiss, mainAction, requestOf } from "../base/actions.js";
import { get, part, withReason } from "../base/api.js";
import { ACTIONS } from "../base/dangers.js";
import { usePool } from "../base/pool.js";
import { machineStatus, withRemedy } from "../base/words.js";
import { Button, ProblemBox, useReading } from "./basics.js";
import { ReasonField, attempt } from "./confirmation.js";
import { Check, Dialog, Field } from "./dialog.js";
import { Icon, Status } from "./icon.js";
import { PlacementPicture } from "./picture.js";

/**
 * Runs an action on one machine, after a question if the action needs one. A problem is shown beside the machine.
 * @param {API.Machine} machine @param {MachineAction} action @param {{ isOwnPage?: boolean }} [options]
 */
export const attemptOn = (machine, action, options) => attempt(action, [machine.name], (body) => void act(machine, action, body), options);

/**
 * A request without an answer may have been carried out.
 * @param {{ problem?: Problem }} asked
 */
const failureWord = ({ problem }) => (problem?.type === "outcome-unknown" ? "not confirmed" : "failed");

/**
 * The status as the pool reports it, and what was requested meanwhile.
 * @param {{ machine: API.Machine }} props
 */
export function MachineStatus({ machine }) {
  const asked = requestOf(machine);
  if (asked?.isWaiting) return html`<${Status} status=${{ word: `${asked.word} requested`, symbol: "busy", tone: "busy" }} />`;
  return html`
    <${Status} status=${machineStatus(machine)} />
    ${machine.isLocked && html`
      <span class="locked" title="Locked">
        <${Icon} name="lock" size=${14} />
        <span class="hidden">Locked</span>
      </span>
    `}
    ${asked?.problem && html`<small class="failed-request">${asked.word} ${failureWord(asked)}</small>`}
  `;
}

/**
 * The most likely action.
 * @param {{ machine: API.Machine, blockedReason?: string, tabindex: number }} props
 */
export function QuickAction({ machine, blockedReason, tabindex }) {
  const action = mainAction(machine);
  if (!action) return null;
  const { word, icon } = ACTIONS[action];
  return html`
    <button
      type="button"
      class="button small ghost"
      tabindex=${tabindex}
      disabled=${Boolean(blockedReason) || requestOf(machine)?.isWaiting}
      title=${blockedReason ?? undefined}
      aria-label=${`${word} ${machine.name}`}
      onClick=${() => attemptOn(machine, action)}>
      <${Icon} name=${icon} size=${14} />
      ${word}
    </button>
  `;
}

/** @param {{ machine: API.Machine }} props */
export const RequestProblem = ({ machine }) => {
  const asked = requestOf(machine);
  return asked?.problem ? html`
    <${ProblemBox}
      title=${`${asked.word} ${machine.name} ${failureWord(asked)}`}
      problem=${asked.problem}
      onDismiss=${() => dismiss(machine)}
    />
  ` : null;
};

/**
 * The choice to take a device from a guest that does not release it.
 * @param {{ machine: API.Machine }} props
 */
export const ForceCheck = ({ machine }) =>
  Boolean(machine.server) && html`
    <${Check} name="force" label="Remove it even if the guest does not release it" help="Data that was not written is lost." />
  `;

/** @param {Form} form */
export const forceQuery = (form) => (form.has("force") ? { force: /** @type {const} */ ("true") } : undefined);

/**
 * Shows where a machine can go, before it goes.
 * @param {{ machine: API.Machine, onClose: () => void }} props
 */
export function MigrateDialog({ machine, onClose }) {
  const [repository, setRepository] = useState(/** @type {string | undefined} */ (undefined));
  const { value, problem } = useReading(
    (signal) => get(`/vms/${part(machine.name)}/migration`, repository ? { repository } : undefined, signal),
    `${machine.server} ${repository}`,
  );
  const [reason, setReason] = useState("");
  const [limit, setLimit] = useState("");
  const [pause, setPause] = useState("");
  /** @type {Ref<HTMLElement>} */
  const fields = useRef();
  const repositories = usePool().list("repositories");
  const offered = repositories.filter(({ servers }) => servers.some((server) => server !== machine.server));
  const go = (/** @type {string} */ server) => {
    if (![...(fields.current?.querySelectorAll("input") ?? [])].every((input) => input.reportValidity())) return;
    const limits = { bandwidthMiB: Number(limit) || undefined, maxPauseMilliseconds: Number(pause) || undefined };
    withReason(reason, () => act(machine, "migrate", { server, repository, ...limits }));
    onClose();
  };
  return html`
    <${Dialog} title=${`Migrate ${machine.name}`} onClose=${onClose}>
      <div class="fields" ref=${fields}>
        <${ProblemBox} problem=${problem} />
        ${value && html`
          ${!value.blockedReason && html`
            <p class="note">${value.isLive ? "It keeps running while it moves." : "The guest is suspended while it moves."}</p>
            ${(value.warnings ?? []).map(({ cause, remedy }) => html`<p class="note">${withRemedy(cause, remedy)}</p>`)}
          `}
          ${(value.repository || repository || !value.chosen) && repositories.length > 1 && html`
            <${Field}
              label="Take its disks along to"
              options=${[["", "A local repository of the server"], ...offered.map((one) => one.name)]}
              value=${repository}
              onChange=${(event) => setRepository(event.currentTarget.value || undefined)}
              help=${value.repository && `These disks are copied to ${value.repository} first: ${value.disks?.join(", ")}.`}
            />
          `}
          <${PlacementPicture} explanation=${value} onChoose=${value.blockedReason ? undefined : go} chooseWord="Migrate here" />
          <div class="pair">
            <${ReasonField} value=${reason} onInput=${(event) => setReason(event.target.value)} />
            <${Field} label="Limit in MiB/s" type="number" min="1" value=${limit} onInput=${({ target }) => setLimit(target.value)} />
          </div>
          ${value.isLive && html`
            <${Field}
              label="Longest pause in ms"
              type="number"
              min="100"
              max="3600000"
              value=${pause}
              onInput=${({ target }) => setPause(target.value)}
              help="Optional. The migration gives up rather than pause the guest for longer."
            />
          `}
        `}
      </div>
      <footer>
        <${Button} onClick=${onClose}>Cancel<//>
        ${value?.chosen && !value.blockedReason && html`
          <${Button} kind="primary" onClick=${() => value.chosen && go(value.chosen)}>
            Migrate to ${value.chosen}
          <//>
        `}
      </footer>
    <//>
  `;
}
