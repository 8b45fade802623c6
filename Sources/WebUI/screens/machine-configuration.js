// The vm.cfg text, and the sizes that can change while the machine runs.
import { html, useState } from "../base/preact.js";
import { change } from "../base/actions.js";
import { part, request } from "../base/api.js";
import { size } from "../base/words.js";
import { Button, Card, Facts, ProblemBox } from "../components/basics.js";
import { Check, Field, FormDialog, SizeField } from "../components/dialog.js";
import { FIRMWARES, HardwareFields, SYSTEMS, hardwareWish } from "../components/hardware-fields.js";
import { Icon } from "../components/icon.js";

/**
 * What Xen calls `destroy` only ends the machine. Its disks stay.
 * @type {{ [action in API.Requirements["onCrash"]]?: string }}
 */
const CRASH_ACTIONS = {
  destroy: "It is switched off",
  restart: "It starts again",
  preserve: "It stays as it is, for an analysis",
  "coredump-destroy": "Its memory is stored, then it is switched off",
  "coredump-restart": "Its memory is stored, then it starts again",
};

/** @param {{ machine: API.Machine, onClose: () => void }} props */
function SizeDialog({ machine, onClose }) {
  const { memoryMiB, virtualCPUs, maximumMemoryMiB, maximumVirtualCPUs } = machine.requirements;
  const isOff = machine.status === "PoweredOff";
  return html`
    <${FormDialog}
      title="Memory and virtual CPUs"
      action="Change"
      onClose=${onClose}
      onSubmit=${(form) =>
        change(machine, "Change", () =>
          request("PATCH", `/vms/${part(machine.name)}`, {
            body: { memoryMiB: Number(form.get("memory")), virtualCPUs: Number(form.get("cpus")), force: form.has("force") || undefined },
          }),
        )
      }>
      <${SizeField}
        label="Memory"
        name="memory"
        least=${32}
        required
        value=${memoryMiB}
        data-focus
        help=${isOff ? undefined : `While it runs, up to ${size(maximumMemoryMiB)}.`}
      />
      <${Field}
        label="Virtual CPUs"
        name="cpus"
        type="number"
        min="1"
        value=${virtualCPUs}
        help=${isOff ? undefined : `While it runs, up to ${maximumVirtualCPUs}.`}
      />
      ${!isOff && html`
        <${Check}
          name="force"
          label="It may lose more than half of its memory"
          help="The guest ends programs if its memory is full."
        />
      `}
    <//>
  `;
}

/** @param {{ machine: API.Machine, onClose: () => void }} props */
function HardwareDialog({ machine, onClose }) {
  const [chosen, setChosen] = useState({});
  const body = hardwareWish(chosen, machine);
  return html`
    <${FormDialog}
      title="Operating system and firmware"
      action="Change"
      isDisabled=${!body.firmware && !body.os}
      onClose=${onClose}
      onSubmit=${() => request("PATCH", `/vms/${part(machine.name)}`, { body })}>
      <${HardwareFields} chosen=${chosen} former=${machine} change=${(some) => setChosen({ ...chosen, ...some })} />
    <//>
  `;
}

/** @param {{ machine: API.Machine, detail: API.Machine, canAct: boolean }} props */
function Hardware({ machine, detail, canAct }) {
  const [isOpen, setIsOpen] = useState(false);
  const canEdit = canAct && machine.status === "PoweredOff" && machine.operations.includes("change-devices");
  return html`
    <${Card} title="Hardware" actions=${canEdit && html`<${Button} kind="small" onClick=${() => setIsOpen(true)}>Choose<//>`}>
      <${Facts} facts=${[["Operating system", SYSTEMS[detail.os] ?? "Not specified"], ["Firmware", FIRMWARES[detail.firmware]]]} />
      ${isOpen && html`<${HardwareDialog} machine=${detail} onClose=${() => setIsOpen(false)} />`}
    <//>
  `;
}

/**
 * The vm.cfg. Without own changes, the text follows the pool. With them, it stays, and a change by others is shown beside it. The pool
 * refuses a text that was written for another version.
 * @param {{ machine: API.Machine, detail?: API.Machine, canAct: boolean }} props
 */
function Text({ machine, detail, canAct }) {
  const [text, setText] = useState(/** @type {{ text: string, version: string, former: string }} */ (null));
  const [problem, setProblem] = useState(/** @type {Problem} */ (null));
  const canEdit = canAct && machine.status === "PoweredOff" && machine.operations.includes("change-devices");
  const present = detail && { text: detail.configuration, version: detail.configurationVersion };
  const isChanged = text && text.text !== text.former;
  const isOld = isChanged && present && present.version !== text.version && present.text !== text.text;
  const load = () => {
    setText({ ...present, former: present.text });
    setProblem(null);
  };
  const end = () => {
    setText(null);
    setProblem(null);
  };
  const save = async () => {
    if (!isChanged) return end();
    try {
      await request("PATCH", `/vms/${part(machine.name)}`, { body: { configuration: text.text, configurationVersion: text.version } });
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
      ${!canEdit && canAct && html`<p class="note">The text can change while the machine is off.</p>`}
      ${detail?.warnings?.map((warning) => html`
        <p class="note" key=${warning.message}>
          Line ${warning.line}: ${warning.message}
        </p>
      `)}
    <//>
  `;
}

/** @param {{ machine: API.Machine, detail?: API.Machine, canAct: boolean }} props */
export function Configuration({ machine, detail, canAct }) {
  const [isSizing, setIsSizing] = useState(false);
  const { requirements } = machine;
  return html`
    <div class="columns wide-first">
      <${Text} machine=${machine} detail=${detail} canAct=${canAct} />
      <div>
        <${Card}
          title="Size"
          actions=${
            canAct && machine.operations.includes("resize") && html`
              <${Button} kind="small" onClick=${() => setIsSizing(true)}>
                Change
              <//>
            `
          }>
          <${Facts}
            facts=${[
              ["Memory", size(requirements.memoryMiB)],
              ["At most", size(requirements.maximumMemoryMiB)],
              ["Virtual CPUs", `${requirements.virtualCPUs} of ${requirements.maximumVirtualCPUs}`],
              ["After a crash", CRASH_ACTIONS[requirements.onCrash] ?? requirements.onCrash],
              ["UUID", html`<code>${machine.uuid}</code>`],
            ]}
          />
        <//>
        ${detail?.firmware && html`<${Hardware} machine=${machine} detail=${detail} canAct=${canAct} />`}
      </div>
    </div>
    ${isSizing && html`<${SizeDialog} machine=${machine} onClose=${() => setIsSizing(false)} />`}
  `;
}
