// The form that edits a machine. It sends only what people have changed, so it undoes no change of somebody else.
import { html, useEffect, useRef, useState } from "../base/preact.js";
import { get, getAll, part } from "../base/api.js";
import { useDraft } from "../base/draft.js";
import { usePool } from "../base/pool.js";
import { go, readRoute } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { size } from "../base/words.js";
import { Button, Card, Empty, Heading, IconButton, ProblemBox, leaveAfter, useReading } from "../components/basics.js";
import { ReasonField } from "../components/confirmation.js";
import { Check, Field } from "../components/dialog.js";
import { CPU_MODES, CRASH_ACTIONS, HardwareFields } from "../components/hardware-fields.js";
import { Notes } from "../components/network-parts.js";
import { NextStartNotice } from "../components/next-start.js";
import { GroupField } from "../components/owner-fields.js";
import {
  BootField, Boxes, LimitFields, MaximumFields, NameFields, ProtectionField, SizeFields, StartFields, bound, ticked,
} from "../components/setting-fields.js";
import { WORDS, changesOf, draftOf, isPlaced, planOf, save, valuesOf } from "./edit-requests.js";

/** @typedef {import("./edit-requests.js").Values} Values */
/** @typedef {import("./edit-requests.js").TagChange} TagChange */
/** @typedef {{ values: Values, change: (some: Values) => void }} Editing */

/** @param {{ tags: API.Tag[], changes: TagChange[], onChange: (changes: TagChange[]) => void }} props */
function TagFields({ tags, changes, onChange }) {
  const edited = (/** @type {string} */ key) => changes.find((tag) => !tag.isNew && tag.key === key);
  const added = changes.filter((tag) => tag.isNew || !tags.some(({ key }) => key === tag.key));
  /** @type {TagChange[]} */
  const rows = [...tags.map((tag) => edited(tag.key) ?? tag), ...added].filter((tag) => tag.value !== null);
  const differs = (/** @type {TagChange} */ { key, value, isNew }) => isNew || !tags.some((tag) => tag.key === key && tag.value === value);
  /** @param {TagChange} row @param {Partial<TagChange>} some */
  const set = (row, some) =>
    onChange((changes.includes(row) ? changes : [...changes, row]).map((tag) => (tag === row ? { ...row, ...some } : tag)).filter(differs));
  const remove = (/** @type {TagChange} */ row) => (row.isNew ? onChange(changes.filter((tag) => tag !== row)) : set(row, { value: null }));
  return html`
    ${rows.map((row, index) => html`
      <div class="tag-row" key=${row.isNew ? `new ${changes.filter((tag) => tag.isNew).indexOf(row)}` : row.key}>
        <input
          type="text"
          aria-label=${`Key of tag ${index + 1}`}
          placeholder="stage"
          required
          pattern="[A-Za-z0-9._\\/\\-]{1,128}"
          title="Letters, digits, dots, slashes, hyphens and underscores"
          readonly=${!row.isNew}
          value=${row.key}
          onInput=${(event) => set(row, { key: event.target.value })}
        />
        <input
          type="text"
          aria-label=${`Value of tag ${index + 1}`}
          maxlength="1024"
          value=${row.value}
          onInput=${(event) => set(row, { value: event.target.value })}
        />
        <${IconButton} icon="close" label=${`Remove tag ${row.key}`} onClick=${() => remove(row)} />
      </div>
    `)}
    <div>
      <${Button} kind="small" icon="plus" data-field="tags" onClick=${() => onChange([...changes, { key: "", value: "", isNew: true }])}>
        Add a tag
      <//>
    </div>
  `;
}

/** @param {Editing & { former?: string }} props */
function OwnerField({ values, change, former }) {
  const { value } = useReading(() => getAll("/accounts", "accounts", { consistency: "stale" }), "accounts");
  const names = new Set([...(value?.documents.map(({ name }) => name) ?? []), ...(values.owner ? [values.owner] : [])]);
  return html`<${Field} label="Owner" options=${[...(former ? [] : [["", "Nobody"]]), ...names]} ...${bound(values, change, "owner")} />`;
}

/** @param {{ plan: ReturnType<typeof planOf> }} props */
function Summary({ plan: { now, later } }) {
  const words = (/** @type {Array<keyof typeof WORDS>} */ names) => names.map((name) => WORDS[name]).join(", ");
  return html`
    <p role="status">
      ${!now.length && !later.length && "Nothing is changed yet."}
      ${now.length > 0 && html`<span><b>At once:</b> ${words(now)}</span>`}
      ${later.length > 0 && html`<span><b>At the next start:</b> ${words(later)}</span>`}
    </p>
  `;
}

/** @param {{ machine: API.Machine, tags: API.Tag[], view: PoolView }} props */
function Form({ machine, tags, view }) {
  const isManager = mayAct(useSession(), "manager");
  const [draft, keep, forget] = useDraft(`changes of machine ${machine.id}`, /** @type {import("./edit-requests.js").Draft} */ ({}));
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  /** @type {Ref<HTMLElement>} */
  const form = useRef();
  useEffect(() => {
    /** @type {HTMLElement | null | undefined} */
    const field = form.current?.querySelector(`[data-field="${CSS.escape(readRoute().query.get("field") ?? "")}"]`);
    field?.focus({ preventScroll: true });
    field?.scrollIntoView({ block: "center" });
  }, []);
  const rules = view.list("rules");
  const former = valuesOf(machine, rules);
  const changes = changesOf(former, draft);
  const plan = planOf(machine, former, changes, tags);
  /** @type {Values} */
  const values = { ...former, ...plan.maxima, ...Object.fromEntries(Object.entries(changes).filter(([, value]) => value !== undefined)) };
  const change = (/** @type {Values} */ some) => keep(draftOf({ ...former, ...plan.maxima }, some));
  const editing = { values, change };
  const page = `/ui/vms/${part(machine.name)}`;
  const submit = (/** @type {On<Event, HTMLFormElement>} */ event) => {
    event.preventDefault();
    setState({ isBusy: true });
    leaveAfter(async () => {
      await save(machine, former, plan, String(new FormData(event.target).get("reason")));
      forget();
      go(`/ui/vms/${part(plan.changed.name ?? machine.name)}`, { isReplacing: true });
    }).catch((problem) => setState({ problem }));
  };
  const { requirements } = machine;
  const isOn = isPlaced(machine);
  const restart = isOn ? "A change needs a restart." : undefined;
  const canGrow = isOn && machine.operations.includes("resize");
  const follows = changes.maximumMemoryMiB === undefined && values.maximumMemoryMiB !== former.maximumMemoryMiB;
  const help = {
    name: machine.operations.includes("rename") ? "Rules follow it." : "It can change only while the machine runs or is off.",
    memoryMiB: canGrow ? `Up to ${size(requirements.maximumMemoryMiB)} without a restart.` : restart,
    virtualCPUs: canGrow ? `Up to ${requirements.maximumVirtualCPUs} without a restart.` : restart,
    maximumMemoryMiB: follows ? "It follows the memory." : (restart ?? "It can grow up to this while it runs."),
    maximumVirtualCPUs: restart,
    bootOrder: restart,
  };
  const changeTags = (/** @type {TagChange[]} */ all) => change({ tags: all });
  const isEmpty = !plan.now.length && !plan.later.length;
  return html`
    <form class="machine-form" ref=${form} onSubmit=${submit}>
      <${Notes} notes=${machine.isLocked && ["The machine is locked, so the pool refuses most changes. Unlock it on its page."]} />
      <${NextStartNotice} machine=${machine} detail=${machine} />
      <div class="columns">
        <div>
          <${Card} title="General">
            <div class="fields">
              <${NameFields} readonly=${!machine.operations.includes("rename")} help=${help} ...${editing} />
              <${GroupField}
                key=${former.group}
                standard=${former.group ? undefined : "None"}
                isKept=${Boolean(former.group)}
                ...${bound(values, change, "group")}
              />
              ${isManager && html`<${OwnerField} former=${former.owner} ...${editing} />`}
            </div>
          <//>
          <${Card} title="Size">
            <div class="fields">
              <${SizeFields} help=${help} ...${editing} />
              ${plan.losesMuch && html`
                <${Check}
                  label="Take more than half of its memory away while it runs"
                  help="The guest ends programs if its memory is full."
                  ...${ticked(values, change, "force")}
                />
              `}
              <${MaximumFields} required help=${help} ...${editing} />
            </div>
          <//>
          <${Card} title="Limits">
            <div class="fields">
              <p class="note">0 means no limit. The limits of disks and interfaces count for each direction.</p>
              <${LimitFields} ...${editing} />
            </div>
          <//>
          <${Card} title="Tags">
            <div class="fields">
              <p class="note">Tags select machines in lists, rules and backup plans.</p>
              <${TagFields} tags=${tags} changes=${changes.tags ?? []} onChange=${changeTags} />
            </div>
          <//>
        </div>
        <div>
          <${Card} title="Hardware">
            <div class="fields">
              ${requirements.domainType === "hvm" && html`
                <${HardwareFields} chosen=${changes} former=${former} change=${change} note=${restart} />
                <${BootField} former=${former.bootOrder} help=${help} ...${editing} />
              `}
              <${Check} label="It has a display" help=${restart} ...${ticked(values, change, "display")} />
              <${Field}
                label="CPU features"
                options=${Object.entries(CPU_MODES)}
                help=${`With all of its own server, it cannot migrate to older CPUs. ${restart ?? ""}`}
                ...${bound(values, change, "cpu")}
              />
              <${Field} label="After a crash" options=${Object.entries(CRASH_ACTIONS)} ...${bound(values, change, "onCrash")} />
              <p class="note">Disks, CDs and networks are on the tab <a href=${`${page}?tab=devices`}>Devices</a>.</p>
            </div>
          <//>
          <${Card} title="Where and when it starts">
            <div class="fields">
              <${ProtectionField} ...${editing} />
              <${StartFields} ...${editing} />
              ${isManager && rules.length > 0 && html`
                <${Boxes}
                  legend="Rules that name it"
                  field="rules"
                  names=${rules.map(({ name }) => name)}
                  chosen=${values.rules}
                  onChoice=${(/** @type {string[]} */ names) => change({ rules: names })}
                />
              `}
            </div>
          <//>
        </div>
      </div>
      <div class="card save-bar">
        <${ProblemBox} problem=${state.problem} isAnswer onDismiss=${() => setState({})} />
        <${Summary} plan=${plan} />
        <${ReasonField} />
        <footer>
          <a class="button" href=${page} onClick=${forget}>Cancel</a>
          <button type="submit" class="button primary" disabled=${isEmpty || state.isBusy || Boolean(view.blockedReason)}>
            ${state.isBusy ? "Requested …" : plan.later.length && !plan.now.length ? "Save for the next start" : "Save"}
          </button>
        </footer>
      </div>
    </form>
  `;
}

/** @param {{ name: string }} props */
export function EditMachineScreen({ name }) {
  const view = usePool();
  const machine = view.named("machines", name);
  const canEdit = mayAct(useSession(), "user") && !view.isPast;
  const read = async (/** @type {AbortSignal} */ signal) => {
    if (!machine || !canEdit) return undefined;
    const path = /** @type {const} */ (`/vms/${part(name)}`);
    const [detail, { documents: tags }] = await Promise.all([get(path, undefined, signal), getAll(`${path}/tags`, "tags")]);
    return { detail, tags };
  };
  const { value, problem } = useReading(read, `${machine?.id} ${canEdit}`, view.index);
  const isMissing = !machine && view.isComplete;
  return html`
    <p class="crumbs">
      <a href="/ui/vms">Machines</a> / <a href=${`/ui/vms/${part(name)}`}>${name}</a>
    </p>
    <${Heading} title=${`Edit ${name}`} />
    ${isMissing ? html`
      <${Empty} icon="machines" title=${`There is no machine ${name}`}>It was renamed or deleted, or you may not see it.<//>
    ` : !canEdit ? html`
      <${Empty} icon="lock" title="You cannot edit it">${view.isPast ? "This is an earlier moment." : "Your account can only read."}<//>
    ` : value && value.detail.id === machine?.id ? html`
      <${Form} key=${machine.id} machine=${value.detail} tags=${value.tags} view=${view} />
    ` : problem ? html`<${ProblemBox} problem=${problem} />` : html`<div class="skeleton"></div>`}
  `;
}
