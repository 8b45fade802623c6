// Who did what, when and why.
import { Component, html, useContext } from "../base/preact.js";
import { get } from "../base/api.js";
import { PoolContext } from "../base/pool.js";
import { principalName, withRemedy } from "../base/words.js";
import { Empty, ProblemBox, Time, useReading } from "./basics.js";
import { Icon } from "./icon.js";

/** @type {Record<string, string>} */
const ICONS = {
  vm: "machines",
  server: "servers",
  pool: "pool",
  rule: "migrate",
  account: "account",
  group: "people",
  token: "lock",
  task: "tasks",
};
const BAD = /(failed|lost|dead|blocked|seen-twice|error)$/;

/** @param {API.Event} event */
const isBad = (event) => BAD.test(event.kind) || (event.code === "machine-has-status" && event.arguments?.status === "Error");

/**
 * The pool stores a rename under both names, because people search for either of them.
 * @param {API.Event} event @param {API.Event | undefined} last
 */
const isRepetition = (event, last) => event.index === last?.index && event.kind === last.kind && event.message === last.message;

/**
 * An event never changes, and a busy pool draws its 500 events ten times in a second. Only midnight adds the date to its time.
 * @extends {Component<{ event: API.Event, today: string }>}
 */
class EventRow extends Component {
  /** @param {EventRow["props"]} props */
  shouldComponentUpdate({ event, today }) {
    return event.message !== this.props.event.message || today !== this.props.today;
  }

  /** @param {EventRow["props"]} props */
  render({ event }) {
    return html`
      <li class=${isBad(event) ? "bad" : ""}>
        <${Icon} name=${ICONS[event.target.split(" ")[0]] ?? "pool"} size=${16} />
        <div>
          <p>${withRemedy(event.message, event.remedy)}</p>
          <small>
            <b>${principalName(event.principal)}</b> · <${Time} at=${event.time} />
            ${event.reason && html`· “${event.reason}”`}
          </small>
        </div>
        <a class="at" href=${`?at=${event.index}`} title="Show the pool at this moment">
          ${event.index}
        </a>
      </li>
    `;
  }
}

/**
 * At an earlier moment, the list ends with the events of that entry.
 * @param {{ query?: Query<"GET", "/events">, version: unknown, limit?: number }} props
 */
export function EventList({ query = {}, version, limit = 200 }) {
  const view = useContext(PoolContext);
  // The pool leaves out the events at the time `to`. Later entries can have the same time as the shown one.
  const wanted = view.isPast ? { ...query, to: new Date(Date.parse(view.time) + 1).toISOString() } : query;
  const { value, problem } = useReading(
    (signal) => get("/events", { consistency: "stale", last: limit, ...wanted }, signal),
    JSON.stringify(wanted),
    version,
  );
  // The events of an earlier search must not look like the answer to a refused one.
  if (!value || problem?.status === 400) return problem ? html`<${ProblemBox} problem=${problem} />` : html`<div class="skeleton"></div>`;
  const events = value.events.filter((event, at, all) => (!view.isPast || event.index <= view.index) && !isRepetition(event, all[at - 1]));
  if (!events.length)
    return html`
      <${Empty} icon="history" title="No events">
        ${"text" in query ? "No stored event has all these words." : "Nothing of this kind is stored."}
      <//>
    `;
  const today = new Date().toDateString();
  return html`
    <ol class="events">
      ${events.reverse().map((event) => html`
        <${EventRow} key=${`${event.index}.${event.ordinal}`} event=${event} today=${today} />
      `)}
    </ol>
  `;
}
