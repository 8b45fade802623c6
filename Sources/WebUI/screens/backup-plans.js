// The plans of backups. Everybody sees them, because a machine gets its plans by its tags.
import { html, useState } from "../base/preact.js";
import { listOf, without } from "../base/addresses.js";
import { getAll, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { count, selection } from "../base/words.js";
import { Button, Card, Empty, ProblemBox, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog, Menu, ifChanged } from "../components/dialog.js";
import { Table } from "../components/table.js";

const DAYS = /** @type {const} */ (["mon", "tue", "wed", "thu", "fri", "sat", "sun"]);
const COUNTS = /** @type {const} */ (["last", "daily", "weekly", "monthly"]);
const HOURS = [24, 12, 8, 6, 4, 3, 2, 1].map((hours) => [String(hours), hours === 24 ? "Once a day" : hours === 1 ? "Every hour" : `Every ${hours} hours`]);

/** @param {string} word */
const capital = (word) => word[0].toUpperCase() + word.slice(1);

/** @param {{ plan?: API.BackupPlan, targets: string[], onClose: () => void }} props */
function PlanDialog({ plan, targets, onClose }) {
  const [isTesting, setIsTesting] = useState(plan?.test ?? false);
  /** @type {API.BackupRetention} */
  const keep = plan?.keep ?? { daily: 7, weekly: 4 };
  const submit = (/** @type {Form} */ form) => {
    // An empty field must not select all machines by mistake, so that has a choice of its own.
    const [tags, machines, groups] = ["tags", "machines", "groups"].map((name) => listOf(form.get(name)));
    const isSameRetention = plan && COUNTS.every((kind) => Number(form.get(kind)) === keep[kind]);
    const body = {
      all: ifChanged(isForAll, plan?.all),
      tags: ifChanged(tags, plan?.tags),
      targets: ifChanged(form.getAll("targets"), plan && targets.filter((name) => plan.targets?.includes(name))),
      at: ifChanged(form.get("at"), plan?.at),
      everyHours: ifChanged(/** @type {API.BackupPlan["everyHours"]} */ (Number(form.get("hours"))), plan?.everyHours),
      days: ifChanged(/** @type {API.BackupPlan["days"]} */ (form.getAll("days")), plan?.days),
      timeZone: ifChanged(form.get("zone").trim(), plan?.timeZone),
      keep: isSameRetention ? undefined : Object.fromEntries(COUNTS.map((kind) => [kind, Number(form.get(kind))])),
      freeze: ifChanged(form.has("freeze"), plan?.freeze),
      notify: ifChanged(form.has("notify"), plan?.notify),
      test: ifChanged(isTesting, plan?.test),
      testText: ifChanged(form.get("text") || undefined, plan?.testText),
      testTimeoutSeconds: ifChanged(Number(form.get("seconds")) || undefined, plan?.testTimeoutSeconds),
      alertAfterHours: ifChanged(Number(form.get("alert")), plan?.alertAfterHours),
    };
    if (!plan) return request("POST", "/backup-plans", { body: { ...body, tags, machines, groups, name: form.get("name").trim() } });
    const names = {
      addMachines: without(machines, plan.machines),
      removeMachines: without(plan.machines, machines),
      addGroups: without(groups, plan.groups),
      removeGroups: without(plan.groups, groups),
    };
    return request("PATCH", `/backup-plans/${part(plan.name)}`, { body: isForAll ? body : { ...body, ...names } });
  };
  const [isForAll, setIsForAll] = useState(plan?.all ?? false);
  return html`
    <${FormDialog} title=${plan ? `Change plan ${plan.name}` : "New backup plan"} action=${plan ? "Save" : "Create"} onClose=${onClose} onSubmit=${submit}>
      ${!plan && html`<${Field} label="Name" name="name" required data-focus placeholder="nightly" />`}
      <${Check} label="All machines" checked=${isForAll} onChange=${(event) => setIsForAll(event.target.checked)} />
      ${!isForAll && html`
        <${Field} label="Tags" name="tags" value=${plan?.tags.join(", ") ?? ""} placeholder="env=prod" help="The plan has each machine with one of these tags." />
        <${Field} label="Groups" name="groups" value=${plan?.groups.join(", ") ?? ""} placeholder="shop" help="It also has each machine of these groups." />
        <${Field} label="Single machines" name="machines" value=${plan?.machines.join(", ") ?? ""} placeholder="db01, db02" />
      `}
      <fieldset class="boxes">
        <legend>Targets</legend>
        ${targets.map((name, index) => html`
          <${Check} key=${name} name="targets" value=${name} label=${name} checked=${plan?.targets?.includes(name) ?? !index} />
        `)}
      </fieldset>
      <div class="side-by-side">
        <${Field} label="Time" name="at" type="time" value=${plan?.at ?? "02:00"} required />
        <${Field} label="Frequency" name="hours" options=${HOURS} value=${String(plan?.everyHours ?? 24)} />
        <${Field} label="Time zone" name="zone" value=${plan?.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone} required />
      </div>
      <fieldset class="boxes">
        <legend>Days</legend>
        ${DAYS.map((day) => html`<${Check} key=${day} name="days" value=${day} label=${capital(day)} checked=${plan?.days.includes(day) ?? true} />`)}
      </fieldset>
      <b>Retention</b>
      <div class="side-by-side">
        ${COUNTS.map((kind) => html`<${Field} key=${kind} label=${`Keep ${kind}`} name=${kind} type="number" min="0" value=${keep[kind] ?? 0} />`)}
      </div>
      ${plan && html`<p class="note">Smaller numbers delete backups after the next run.</p>`}
      <${Field}
        label="Alert after hours without a good backup"
        name="alert"
        type="number"
        min="0"
        value=${plan?.alertAfterHours ?? 0}
        help="With 0, the pool computes the hours from the schedule."
      />
      <${Check} name="freeze" label="Freeze the file systems of guests" help="This needs qemu-ga in each guest." checked=${plan?.freeze ?? false} />
      <${Check} name="notify" label="Send a message after each run" help="It goes to the recipients of alerts." checked=${plan?.notify ?? false} />
      <${Check}
        label="Test the backups each week"
        help="The pool restores each machine, and boots it without a network."
        checked=${isTesting}
        onChange=${(event) => setIsTesting(event.target.checked)}
      />
      ${isTesting && html`
        <div class="side-by-side">
          <${Field} label="Text on the console" name="text" value=${plan?.testText ?? "login:"} required />
          <${Field} label="Timeout in seconds" name="seconds" type="number" min="1" value=${plan?.testTimeoutSeconds ?? 300} required />
        </div>
      `}
    <//>
  `;
}

/** @type {Column<API.BackupPlan>[]} */
const COLUMNS = [
  {
    id: "name", title: "Name", value: ({ name }) => name,
    note: ({ freeze, test }) => [freeze && "Freezes guests", test && "Weekly restore test"],
  },
  {
    title: "Status", note: ({ due }) => due > 0 && `${count(due, "backup")} to go`,
    status: ({ isEnabled }) => (isEnabled ? { word: "Enabled", symbol: "done", tone: "good" } : { word: "Disabled", symbol: "off", tone: "quiet" }),
  },
  {
    title: "Machines", value: selection,
    note: ({ machineCount, targets }) => `${count(machineCount, "machine")}${targets ? `, to ${targets.join(" and ")}` : ""}`,
  },
  {
    title: "Schedule", note: ({ days }) => days.length < 7 && days.map(capital).join(", "),
    value: ({ everyHours, at, timeZone }) => `${everyHours === 24 ? "At" : `Every ${count(everyHours, "hour")} from`} ${at} (${timeZone})`,
  },
  { title: "Retention", draw: ({ keep }) => COUNTS.filter((kind) => keep[kind]).map((kind) => `${keep[kind]} ${kind}`).join(", ") },
  { title: "Next run", kind: "time", value: ({ nextRunAt }) => nextRunAt },
];

/** @param {{ view: PoolView, isAdministrator: boolean, canAct: boolean }} props */
export function Plans({ view, isAdministrator, canAct }) {
  const [dialog, setDialog] = useState(/** @type {{ plan?: API.BackupPlan } | null} */ (null));
  const [refusal, setRefusal] = useState(/** @type {Problem | null} */ (null));
  const read = async () => ({
    plans: (await getAll("/backup-plans", "plans", { consistency: "stale" })).documents,
    targets: isAdministrator ? (await getAll("/backup-targets", "targets", { consistency: "stale" })).documents.map(({ name }) => name) : [],
  });
  const { value, problem } = useReading(read, "backup plans", view.index);
  const run = (/** @type {Promise<unknown>} */ promise) => promise.then(() => setRefusal(null), setRefusal);
  /** @param {API.BackupPlan} plan @returns {MenuItems} */
  const menu = (plan) => {
    const path = /** @type {const} */ (`/backup-plans/${part(plan.name)}`);
    const turn = () => request("PATCH", path, { body: { isEnabled: !plan.isEnabled } });
    return [
      ["Run now", "running", () => run(request("POST", `${path}/run`))],
      ["Change", "edit", () => setDialog({ plan })],
      plan.isEnabled ? menuItem("turn-off-plan", () => attempt("turn-off-plan", [plan.name], turn)) : ["Enable", "done", () => run(turn())],
      menuItem("delete-plan", () => attempt("delete-plan", [plan.name], () => request("DELETE", path))),
    ];
  };
  const advice = value?.targets.length ? "A plan backs up machines on a schedule." : html`First <a href="/ui/backups?tab=targets">add a target</a>.`;
  return html`
    <${Card}
      title="Plans"
      actions=${canAct && value && value.targets.length > 0 && html`
        <${Button} kind="small" icon="plus" onClick=${() => setDialog({})}>New plan<//>
      `}>
      <${ProblemBox} problem=${refusal ?? problem} onDismiss=${refusal && (() => setRefusal(null))} />
      ${!value && !problem && html`<div class="skeleton"></div>`}
      <${Table}
        label="Plans"
        items=${value?.plans}
        columns=${COLUMNS}
        textOf=${({ name }) => name}
        actions=${(plan) => html`<${Menu} label=${`Actions for ${plan.name}`} items=${menu(plan)} isHidden=${!canAct} />`}
        empty=${html`<${Empty} icon="backup" title="No plans">${isAdministrator ? advice : "An administrator can add one."}<//>`}
      />
      ${dialog && value && html`<${PlanDialog} plan=${dialog.plan} targets=${value.targets} onClose=${() => setDialog(null)} />`}
    <//>
  `;
}
