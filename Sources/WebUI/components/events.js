// Who did what, when and why.
import { html, useContext, useMemo } from "../base/preact.js";
import { get } from "../base/api.js";
import { PoolContext } from "../base/pool.js";
import { principalName, withRemedy } from "../base/words.js";
import { Empty, ProblemBox, Time, useReading } from "./basics.js";
import { Icon } from "./icon.js";
import { Table } from "./table.js";

const BAD = /(failed|lost|dead|blocked|duplicate-found|error)$/;

/** @param {API.Event} event */
const isBad = (event) => BAD.test(event.kind) || (event.code === "machine-has-status" && event.arguments?.status === "Error");

/**
 * The pool stores a rename under both names, because people search for either of them.
 * @param {API.Event} event @param {API.Event | undefined} last
 */
const isRepetition = (event, last) => event.index === last?.index && event.kind === last.kind && event.message === last.message;

/** @type {Column<API.Event>[]} */
const COLUMNS = [
  {
    title: "Event", note: ({ reason }) => reason && `“${reason}”`,
    draw: (event) => html`
      <p>
        ${isBad(event) && html`<span class="bad"><${Icon} name="error" size=${16} /> </span>`}
        ${withRemedy(event.message, event.remedy)}
      </p>
    `,
  },
  { title: "By", value: ({ principal }) => principalName(principal) },
  {
    title: "Time", kind: "time", value: ({ index }) => index,
    draw: ({ index, time }) => html`<a class="at" href=${`?at=${index}`} title="Show the pool at this moment"><${Time} at=${time} /></a>`,
  },
];

/**
 * At an earlier moment, the list ends with the events of that entry.
 * @param {{ query?: Query<"GET", "/events">, version: unknown, limit?: number }} props
 */
export function EventList({ query = {}, version, limit = 200 }) {
  const view = useContext(PoolContext);
  // The pool leaves out the events at the time `to`. Later entries can have the same time as the shown one.
  const wanted = view.isPast && view.time ? { ...query, to: new Date(Date.parse(view.time) + 1).toISOString() } : query;
  const { value, problem } = useReading(
    (signal) => get("/events", { consistency: "stale", last: limit, ...wanted }, signal),
    JSON.stringify(wanted),
    version,
  );
  // A busy pool draws ten times in a second, but an event never changes. Only midnight adds the date to its time.
  const table = useMemo(() => html`
    <div class="events">
      <${Table}
        label="Log"
        items=${value?.events.filter((event, at, all) =>
          (!view.isPast || event.index <= view.index) && !isRepetition(event, all[at - 1])).reverse()}
        columns=${COLUMNS}
        keyOf=${({ index, ordinal }) => `${index}.${ordinal}`}
        empty=${html`
          <${Empty} icon="history" title="No events">
            ${"text" in query ? "No stored event has all these words." : "Nothing of this kind is stored."}
          <//>
        `}
      />
    </div>
  `, [value, view.isPast && view.index, new Date().toDateString()]);
  // The events of an earlier search must not look like the answer to a refused one.
  if (!value || problem?.status === 400) return problem ? html`<${ProblemBox} problem=${problem} />` : html`<div class="skeleton"></div>`;
  return table;
}
