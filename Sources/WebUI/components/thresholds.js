// The thresholds that open alerts.
import { html, useState } from "../base/preact.js";
import { listOf } from "../base/addresses.js";
import { getAll, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { mayAct, useSession } from "../base/session.js";
import { count, selection } from "../base/words.js";
import { Button, Card, ProblemBox, useReading } from "./basics.js";
import { attempt } from "./confirmation.js";
import { Check, Field, FormDialog, Menu } from "./dialog.js";
import { Table } from "./table.js";

/** @type {Record<API.Threshold["figure"], { title: string, unit: string }>} */
const FIGURES = {
  "cpu-percent": { title: "Use of CPUs", unit: "%" },
  "cpu-wait-percent": { title: "Wait for CPUs", unit: "%" },
  "memory-percent": { title: "Use of memory in the guest", unit: "%" },
  "disk-latency-ms": { title: "Latency of a disk", unit: "ms" },
  "snapshot-days": { title: "Age of a snapshot", unit: "days" },
};

/** @type {Column<API.Threshold>[]} */
const COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  {
    title: "Condition", value: ({ figure, above }) => `${FIGURES[figure].title} above ${above} ${FIGURES[figure].unit}`,
    note: ({ minutes }) => minutes !== undefined && `For ${count(minutes, "minute")}`,
  },
  { title: "Machines", value: selection, note: ({ machineCount }) => count(machineCount, "machine") },
];

/** @param {{ threshold?: API.Threshold, taken: string[], onClose: () => void }} props */
function ThresholdDialog({ threshold, taken, onClose }) {
  const [figure, setFigure] = useState(threshold?.figure ?? "cpu-percent");
  const [all, setAll] = useState(threshold?.all ?? true);
  const [typed, setTyped] = useState("");
  const hasTime = figure !== "snapshot-days";
  const submit = (/** @type {Form} */ form) => {
    const [tags, groups, machines] = ["tags", "groups", "machines"].map((name) => (all ? [] : listOf(form.get(name))));
    const minutes = hasTime ? Number(form.get("minutes")) : undefined;
    return request("PUT", `/alert-thresholds/${part(threshold?.name ?? form.get("name").trim())}`, {
      body: { figure, above: Number(form.get("above")), minutes, all, tags, groups, machines },
    });
  };
  const isReplacing = taken.includes(typed.trim());
  return html`
    <${FormDialog}
      title=${threshold ? `Change threshold ${threshold.name}` : "New threshold"}
      action=${threshold ? "Save" : isReplacing ? "Replace" : "Create"}
      onClose=${onClose}
      onSubmit=${submit}>
      ${!threshold && html`
        <${Field}
          label="Name"
          name="name"
          required
          data-focus
          value=${typed}
          placeholder="busy"
          help=${isReplacing && "The pool has a threshold with this name. These values replace it."}
          onInput=${(/** @type {On<Event, HTMLInputElement>} */ event) => setTyped(event.target.value)}
        />
      `}
      <${Field}
        label="Figure"
        value=${figure}
        options=${Object.entries(FIGURES).map(([word, { title }]) => [word, title])}
        onChange=${(/** @type {On<Event, HTMLSelectElement>} */ event) => setFigure(/** @type {API.Threshold["figure"]} */ (event.target.value))}
      />
      <div class="side-by-side">
        <${Field} label=${`Above, in ${FIGURES[figure].unit}`} name="above" type="number" min="1" value=${threshold?.above} required />
        ${hasTime && html`<${Field} label="For minutes" name="minutes" type="number" min="1" value=${threshold?.minutes ?? 10} required />`}
      </div>
      <${Check} label="All machines" checked=${all} onChange=${(event) => setAll(event.target.checked)} />
      ${!all && html`
        <${Field} label="Tags" name="tags" value=${threshold?.tags.join(", ") ?? ""} placeholder="env=prod" help="It selects each machine with one of these tags." />
        <${Field} label="Groups" name="groups" value=${threshold?.groups.join(", ") ?? ""} placeholder="shop" help="It also selects each machine of these groups." />
        <${Field} label="Single machines" name="machines" value=${threshold?.machines.join(", ") ?? ""} placeholder="db01, db02" />
      `}
    <//>
  `;
}

/** @param {{ view: PoolView }} props */
export function ThresholdsCard({ view }) {
  const canAct = mayAct(useSession(), "manager") && !view.blockedReason;
  const [dialog, setDialog] = useState(/** @type {{ threshold?: API.Threshold } | null} */ (null));
  const read = async () => (await getAll("/alert-thresholds", "thresholds", { consistency: "stale" })).documents;
  const { value, problem } = useReading(read, "thresholds", view.index);
  /** @param {API.Threshold} threshold @returns {MenuItems} */
  const menu = (threshold) => {
    const remove = () => request("DELETE", `/alert-thresholds/${part(threshold.name)}`);
    return [
      ["Change", "edit", () => setDialog({ threshold })],
      menuItem("delete-threshold", () => attempt("delete-threshold", [threshold.name], remove)),
    ];
  };
  return html`
    <${Card} title="Thresholds" actions=${canAct && html`<${Button} kind="small" icon="plus" onClick=${() => setDialog({})}>New threshold<//>`}>
      <${ProblemBox} problem=${problem} />
      <${Table}
        label="Thresholds"
        items=${value}
        columns=${COLUMNS}
        textOf=${({ name }) => name}
        actions=${(threshold) => html`<${Menu} label=${`Actions for ${threshold.name}`} items=${menu(threshold)} isHidden=${!canAct} />`}
        empty=${html`<p>The pool has no threshold. A threshold opens an alert when machines are above a limit, such as the use of CPUs.</p>`}
      />
      ${dialog && html`<${ThresholdDialog} threshold=${dialog.threshold} taken=${value?.map(({ name }) => name) ?? []} onClose=${() => setDialog(null)} />`}
    <//>
  `;
}
