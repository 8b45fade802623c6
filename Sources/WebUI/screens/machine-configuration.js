// The vm.cfg text, and the most important values in it.
import { html, useState } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { size } from "../base/words.js";
import { Button, Card, Facts, ProblemBox } from "../components/basics.js";
import { Confirmation } from "../components/confirmation.js";
import { CPU_MODES, CRASH_ACTIONS, FIRMWARES, SYSTEMS } from "../components/hardware-fields.js";
import { Icon } from "../components/icon.js";
import { bootWords } from "../components/setting-fields.js";
import { isPlaced } from "./edit-requests.js";

/**
 * The vm.cfg. Without own changes, the text follows the pool. With them, it stays, and a change by others is shown beside it. The pool
 * refuses a text that was written for another version.
 * @param {{ machine: API.Machine, detail?: API.Machine, canAct: boolean }} props
 */
function Text({ machine, detail, canAct }) {
  const [text, setText] = useState(/** @type {{ text: string, version?: string, former: string } | null} */ (null));
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  const canEdit = canAct && !machine.isLocked;
  const isOn = isPlaced(machine);
  const present = detail && { text: (detail.nextStart ?? detail).configuration ?? "", version: detail.configurationVersion };
  const isChanged = text && text.text !== text.former;
  const isOld = isChanged && present && present.version !== text.version && present.text !== text.text;
  const load = () => {
    if (present) setText({ ...present, former: present.text });
    setProblem(null);
  };
  const end = () => {
    setText(null);
    setProblem(null);
  };
  const save = async () => {
    if (!isChanged) return end();
    try {
      const body = { configuration: text.text, configurationVersion: text.version, atNextStart: isOn || undefined };
      await request("PATCH", `/vms/${part(machine.name)}`, { body });
      return end();
    } catch (error) {
      return setProblem(error);
    }
  };
  return html`
    <${Card}
      title="vm.cfg"
      actions=${
        text ? html`
          <span>
            <${Button} kind="small" onClick=${end}>
              Discard
            <//>${" "}
            <${Button} kind="small primary" disabled=${isOld} onClick=${save}>
              Save
            <//>
          </span>
        ` : (
          canEdit && present && html`
            <${Button} kind="small" icon="edit" onClick=${load}>
              Edit
            <//>
          `
        )
      }>
      <${ProblemBox} problem=${isOld ? null : problem} />
      ${isOld && html`
        <div class="advice" role="alert">
          <${Icon} name="unknown" />
          <div>
            <strong>The machine was changed meanwhile.</strong>
            <p>Your text does not have this change. This is the text of the pool now:</p>
            <pre class="code" tabindex="0" aria-label="vm.cfg of the pool">
              ${present.text}
            </pre>
            <${Button} kind="small" onClick=${load}>
              Use the text of the pool
            <//>${" "}
            <${Button} kind="small" onClick=${() => setText({ ...text, version: present.version })}>
              Keep my text
            <//>
          </div>
        </div>
      `}
      ${text ? html`
        <textarea
          class="code"
          aria-label="vm.cfg"
          rows="18"
          spellcheck=${false}
          value=${isChanged ? text.text : (present?.text ?? text.text)}
          onInput=${(event) =>
            setText({ ...(isChanged || !present ? text : { ...present, former: present.text }), text: event.target.value })
          }></textarea>
      ` : html`
        <pre class="code" tabindex="0" aria-label="vm.cfg">
          ${detail?.configuration ?? "…"}
        </pre>
      `}
      ${text && isOn && html`<p class="note">This text takes effect at the next start.</p>`}
      ${detail?.nextStart?.warnings?.map((warning) => html`
        <p class="note" key=${warning.message}>
          Line ${warning.line} of the text for the next start: ${warning.message}
        </p>
      `)}
      ${detail?.warnings?.map((warning) => html`
        <p class="note" key=${warning.message}>
          Line ${warning.line}: ${warning.message}
        </p>
      `)}
    <//>
  `;
}

/** @param {API.MigrationTargets} reach */
const reachWords = ({ server, targets }) =>
  `From ${server}, it ${targets.length ? `can migrate only to ${targets.join(", ")}` : "cannot migrate"}.`;

/** @param {{ machine: API.Machine, detail?: API.Machine, canAct: boolean }} props */
export function Configuration({ machine, detail, canAct }) {
  const { requirements } = machine;
  const [isRenewing, setRenewing] = useState(false);
  const renew = () => request("PATCH", `/vms/${part(machine.name)}`, { body: { newGenerationID: true } });
  const edit = html`<a class="button small" href=${`/ui/vms/${part(machine.name)}/edit?field=memoryMiB`}>Change</a>`;
  return html`
    <div class="columns wide-first">
      <${Text} machine=${machine} detail=${detail} canAct=${canAct} />
      <${Card} title="Hardware" actions=${canAct && edit}>
        <${Facts}
          facts=${[
            ["Memory", size(requirements.memoryMiB)],
            ["At most", size(requirements.maximumMemoryMiB)],
            ["Virtual CPUs", `${requirements.virtualCPUs} of ${requirements.maximumVirtualCPUs}`],
            ["CPU features", detail?.cpu && CPU_MODES[detail.cpu]],
            ["Hidden features", detail?.hiddenFeatures?.join(", ")],
            ["Cannot migrate to", detail?.processorGaps?.map(({ server }) => server).join(", ")],
            ["After its next start", detail?.migrationTargets?.map(reachWords).join(" ") || undefined],
            ["Operating system", detail?.os && SYSTEMS[detail.os]],
            ["Firmware", detail?.firmware && FIRMWARES[detail.firmware]],
            ["Boot order", bootWords(detail?.bootOrder)],
            ["After a crash", CRASH_ACTIONS[requirements.onCrash]],
            ["After its watchdog fires", requirements.onWatchdog && CRASH_ACTIONS[requirements.onWatchdog]],
            ["UUID", html`<code>${machine.uuid}</code>`],
            ["Generation ID", detail?.generationID && html`<code>${detail.generationID}</code>`],
          ]}
        />
        ${canAct && detail?.generationID && machine.status === "PoweredOff" && html`
          <${Button} kind="small" onClick=${() => setRenewing(true)}>Renew the generation ID<//>
        `}
        ${isRenewing && html`
          <${Confirmation} action="renew-generation" names=${[machine.name]} onSubmit=${renew} onClose=${() => setRenewing(false)} />
        `}
      <//>
    </div>
  `;
}
