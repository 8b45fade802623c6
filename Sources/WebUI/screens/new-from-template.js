// A machine from a template: the pool copies the disks and sets up the guest.
import { html, useState } from "../base/preact.js";
import { get, part, request } from "../base/api.js";
import { useDraft } from "../base/draft.js";
import { arrival } from "../base/pool.js";
import { go, readRoute, setQuery } from "../base/route.js";
import { size } from "../base/words.js";
import { Card, Empty, ProblemBox, useReading } from "../components/basics.js";
import { Check, Field, SizeField } from "../components/dialog.js";
import { CloudInitFields, NO_NETWORK, NetworkFields, guestWish, keepNotes } from "../components/guest-fields.js";
import { HardwareFields, hardwareWish } from "../components/hardware-fields.js";
import { Icon } from "../components/icon.js";
import { ProtectionField, protectionWish } from "../components/protection.js";

/** @typedef {Pick<API.Template, "name" | "memoryMiB" | "virtualCPUs" | "disks"> & Partial<API.Template> & { isISO?: boolean }} Origin */
/**
 * @typedef {{ [Name in "chosen" | "name" | "cpus" | "protect"]?: string }
 *   & { memory?: number, disk?: number, start?: boolean } & import("../components/guest-fields.js").Guest
 *   & import("../components/hardware-fields.js").Hardware} Draft
 */

/**
 * The request for a machine from a template, or with an empty disk and an ISO file.
 * @param {Form} form
 * @param {Origin} template
 * @param {Draft} guest
 * @returns {API.CreateMachine}
 */
function describe(form, template, guest) {
  const disk = Number(form.get("disk"));
  return {
    name: form.get("name"),
    memoryMiB: Number(form.get("memory")),
    virtualCPUs: Number(form.get("cpus")),
    start: form.has("start"),
    ...protectionWish(form.get("protect")),
    ...(template.isISO ? { cd: template.name } : { template: template.name }),
    ...(disk && { disks: [{ sizeMiB: disk }] }),
    ...hardwareWish(guest),
    ...guestWish(guest),
    networks: guest.network ? [guest.network].filter((name) => name !== NO_NETWORK) : undefined,
    noCloudInit: guest.hasCloudInit ? undefined : true,
  };
}

/**
 * `keep(fields)` remembers what people type.
 * @param {{ template: Origin, detail?: API.Template, draft: Draft, keep: (fields: Draft) => void }} props
 */
function Fields({ template, detail, draft, keep }) {
  const diskSize = template.disks[0]?.sizeMiB ?? 0;
  return html`
    <div
      class="fields"
      onInput=${({ target }) => target.name && keep({ [target.name]: target.type === "checkbox" ? target.checked : target.value })}>
      <${Field} label="Name" name="name" value=${draft.name} required data-focus placeholder="web02" />
      <div class="pair">
        <${SizeField}
          label="Memory"
          name="memory"
          least=${32}
          value=${draft.memory ?? template.memoryMiB}
          onAmount=${(memory) => keep({ memory })}
          required
        />
        <${Field} label="Virtual CPUs" name="cpus" type="number" min="1" value=${draft.cpus ?? template.virtualCPUs} />
      </div>
      <${SizeField}
        label="Disk"
        help=${template.isISO ? undefined : `The template has ${size(diskSize)}. The disk can be larger.`}
        name="disk"
        unit="g"
        value=${draft.disk ?? (template.isISO ? 20480 : undefined)}
        onAmount=${(disk) => keep({ disk })}
        placeholder=${template.isISO ? undefined : size(diskSize)}
        required=${template.isISO}
      />
      ${(template.isISO || template.domainType === "hvm") && html`
        <${HardwareFields}
          chosen=${draft}
          former=${template.isISO ? { firmware: "bios" } : detail}
          standard=${template.isISO ? undefined : "As in the template"}
          change=${keep}
        />
      `}
      <${NetworkFields} guest=${draft} change=${keep} standard=${template.isISO ? "The pool chooses" : "As in the template"} />
      <${CloudInitFields} guest=${draft} change=${keep} />
      <${ProtectionField} value=${draft.protect ?? "auto"} />
      <${Check} label="Start the new machine as soon as its disks are ready" name="start" checked=${draft.start ?? true} />
    </div>
  `;
}

/** @param {{ view: PoolView }} props */
export function TemplateForm({ view }) {
  const templates = view.list("templates").filter((template) => template.status === "ready");
  /** @type {Origin[]} */
  const isos = view
    .list("volumes")
    .filter((volume) => volume.kind === "iso" && volume.status === "ready")
    .map((volume) => ({ name: volume.name, isISO: true, memoryMiB: 2048, virtualCPUs: 2, disks: [] }));
  const [draft, change, forget] = useDraft("machine from a template", /** @type {Draft} */ ({}), ["userData"]);
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  /** @type {Origin[]} */
  const all = [...templates, ...isos];
  // A filled form never passes to another template by itself.
  const chosen = readRoute().query.get("template") || draft.chosen;
  const template = chosen ? all.find((candidate) => candidate.name === chosen) : all[0];
  // The stream has neither the firmware nor the operating system.
  const { value } = useReading(async (signal) => template?.id && get(`/templates/${part(template.name)}`, { consistency: "stale" }, signal), template?.id);
  const detail = value && value.id === template?.id ? value : undefined;
  // Another template has its own sizes. An installer on an ISO file seldom has cloud-init, and neither has Windows.
  /** @type {Draft} */
  const sizes = { memory: undefined, cpus: undefined, disk: undefined, hasCloudInit: undefined, firmware: undefined, os: undefined };
  const other = draft.chosen === template?.name ? {} : sizes;
  const shown = { ...draft, ...other };
  shown.hasCloudInit ??= !template?.isISO && (shown.os || detail?.os) !== "windows";
  const keep = (/** @type {Draft} */ fields) => change({ ...other, chosen: template.name, ...fields });
  const choose = (/** @type {string} */ name) => {
    if (name === template?.name) return;
    change({ ...sizes, chosen: name });
    setQuery({ template: "" });
  };
  if (!all.length)
    return html`
      <${Card}>
        <${Empty} icon="storage" title="No templates yet">
          Upload a template or an ISO file in <a href="/ui/storage">Storage</a>.
        <//>
      <//>
    `;
  const submit = async (/** @type {On<Event, HTMLFormElement>} */ event) => {
    event.preventDefault();
    setState({ isBusy: true });
    try {
      const body = describe(/** @type {Form} */ (new FormData(event.target)), template, shown);
      await request("POST", "/vms", { body }).then(keepNotes).then(arrival);
      forget();
      go(`/ui/vms/${part(body.name)}`);
    } catch (problem) {
      setState({ problem });
    }
  };
  return html`
    <form class="columns" onSubmit=${submit}>
      <${Card} title="What it is made from">
        <ul class="templates" role="radiogroup" aria-label="Template">
          ${all.map((candidate) => html`
            <li key=${candidate.name} role="none">
              <button type="button" role="radio" aria-checked=${candidate === template} onClick=${() => choose(candidate.name)}>
                <${Icon} name=${candidate.isISO ? "storage" : "machines"} />
                <b>${candidate.name}</b>
                <span>
                  ${candidate.isISO
                    ? "ISO file: install by yourself"
                    : candidate.description || `${size(candidate.memoryMiB)}, ready to start`}
                </span>
              </button>
            </li>
          `)}
        </ul>
      <//>
      <${Card} title="The machine">
        ${template ? html`
          <${Fields} key=${template.name} template=${template} detail=${detail} draft=${shown} keep=${keep} />
        ` : html`
          <p class="note">${chosen} is gone. Choose what the machine is made from.</p>
        `}
        <${ProblemBox} problem=${state.problem} isAnswer onDismiss=${() => setState({})} />
        <footer>
          <a class="button" href="/ui/vms" onClick=${forget}>
            Cancel
          </a>
          <button type="submit" class="button primary" disabled=${state.isBusy || Boolean(view.blockedReason) || !template}>
            ${state.isBusy ? "Requested …" : "Create"}
          </button>
        </footer>
      <//>
    </form>
  `;
}
