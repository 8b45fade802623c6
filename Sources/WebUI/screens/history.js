// Who did what, when and why. Two moments can be compared.
import { html, useState } from "../base/preact.js";
import { get } from "../base/api.js";
import { FOUNDING, indexAt } from "../base/past.js";
import { usePool } from "../base/pool.js";
import { readRoute, setQuery } from "../base/route.js";
import { count, principalName } from "../base/words.js";
import { Card, Empty, Heading, ProblemBox, Tabs, Time, useReading } from "../components/basics.js";
import { EventList } from "../components/events.js";
import { Icon } from "../components/icon.js";
import { Table } from "../components/table.js";
import { SliderButton, localTime } from "../components/time-bar.js";

const KINDS = [
  ["", "Everything"],
  ["vm/", "Machines"],
  ["server/", "Servers"],
  ["volume/", "Disks and ISO files"],
  ["template/", "Templates"],
  ["repository/", "Repositories"],
  ["account/", "Accounts"],
  ["group/", "Groups"],
  ["rule/", "Rules"],
  ["device/", "Devices"],
  ["pool/", "Pool"],
  ["token/", "Join tokens"],
];

/** @param {{ view: PoolView }} props */
function Events({ view }) {
  const { query } = readRoute();
  const [object, principal] = [query.get("object") ?? "", query.get("by") ?? ""];
  const text = query.get("text") ?? "";
  const wanted = {
    ...(object && { object }),
    ...(principal && { principal: `operator/${principal.trim()}` }),
    ...(text.trim() && { text: text.trim() }),
  };
  return html`
    <div class="filters">
      <input
        type="search"
        class="words-field"
        aria-label="Search the events"
        placeholder="Search the events"
        value=${text}
        onInput=${(event) => setQuery({ text: event.target.value }, { isSliding: true })}
      />
      <select aria-label="Kind" onChange=${(event) => setQuery({ object: event.target.value })}>
        ${KINDS.map(([value, word]) => html`
          <option key=${value} value=${value} selected=${value === object}>
            ${word}
          </option>
        `)}
        ${!KINDS.some(([value]) => value === object) && html`
          <option value=${object} selected>
            ${object}
          </option>
        `}
      </select>
      <input
        aria-label="By account"
        placeholder="By account"
        value=${principal}
        onInput=${(event) => setQuery({ by: event.target.value })}
      />
      <${SliderButton} />
    </div>
    <${Card}>
      <${EventList} query=${wanted} version=${view.index} limit=${500} />
    <//>
  `;
}

const CHANGES = { added: ["plus", "good"], removed: ["close", "bad"], changed: ["edit", "busy"] };

/** @type {Column<{ name: string, before?: string, after?: string }>[]} */
const COLUMNS = [
  { title: "Field", draw: ({ name }) => name },
  { title: "Before", draw: ({ before }) => before && html`<span class="before">${before}</span>` },
  { title: "After", draw: ({ after }) => after && html`<span class="after">${after}</span>` },
];

/** @param {{ view: PoolView }} props */
function Compare({ view }) {
  const { query } = readRoute();
  const to = Number(query.get("to")) || view.index;
  const from = Number(query.get("from")) || Math.max(1, to - 20);
  const { value, problem } = useReading(
    async (signal) => (view.index ? get("/pool/diff", { from, to }, signal) : undefined),
    `${query.get("from")} ${query.get("to")}`,
    `${from} ${to}`,
  );
  const [refusal, setRefusal] = useState(/** @type {Problem | null} */ (null));
  /** @param {string} name */
  const set = (name) => (/** @type {On<Event, HTMLInputElement>} */ { target }) => {
    if (!target.value || !target.validity.valid) return;
    setRefusal(null);
    // The field has whole seconds, and people expect the events of that second too.
    indexAt(Date.parse(target.value) + 999).then((index) => setQuery({ [name]: String(index ?? FOUNDING) }), setRefusal);
  };
  /** @param {string} name @param {string} [time] */
  const field = (name, time) => html`
    <input
      type="datetime-local"
      step="1"
      min="1970-01-02T00:00"
      max="9999-12-30T00:00"
      defaultValue=${time && localTime(time)}
      onChange=${set(name)}
    />
  `;
  return html`
    <div class="filters compare">
      <label>From ${field("from", value?.fromTime)}</label>
      <label>to ${field("to", value?.toTime)}</label>
      ${value && html`<span class="note">${count(value.objectCount, "object")} changed</span>`}
    </div>
    <${ProblemBox} problem=${refusal ?? problem} />
    ${value?.objects.map((object) => html`
      <${Card}
        key=${`${object.kind} ${object.name}`}
        kind="difference"
        title=${
          html`<span class=${CHANGES[object.change][1]}>
            <${Icon} name=${CHANGES[object.change][0]} size=${16} />
          </span>${" "}
          ${object.kind} ${object.name} <small>${object.change}</small>`
        }>
        <details open=${object.change === "changed"}>
          <summary>${count(object.fields.length, "field")}</summary>
          <${Table} label="Fields" items=${object.fields} columns=${COLUMNS} />
        </details>
        <ul class="reasons">
          ${object.entries.map((entry) => html`
            <li key=${entry.index}>
              <b>${principalName(entry.principal)}</b> <${Time} at=${entry.time} /> ${entry.message}
              ${entry.reason && ` “${entry.reason}”`}
            </li>
          `)}
        </ul>
      <//>
    `)}
    ${value && !value.objects.length && html`
      <${Empty} icon="history" title="No difference">
        Choose moments that are further apart.
      <//>
    `}
  `;
}

export function HistoryScreen() {
  const view = usePool();
  return html`
    <${Heading} title="History" />
    <${Tabs} label="History" tabs=${{ events: ["Events", Events], compare: ["Compare two moments", Compare] }} view=${view} />
  `;
}
