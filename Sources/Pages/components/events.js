// Who did what, when and why.
import { html } from "../base/preact.js";
import { get } from "../base/api.js";
import { Empty, ProblemBox, Time, useReading } from "./basics.js";
import { Icon } from "./icon.js";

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

/** "operator anna" is what the log has. People know the name. */
const who = (principal) => principal.replace(/^operator /, "");

export function EventList({ query, version, limit = 200 }) {
  const { value, problem } = useReading(
    (signal) => get("/events", { consistency: "stale", last: limit, ...query }, signal),
    JSON.stringify(query),
    version,
  );
  if (!value) return problem ? html`<${ProblemBox} problem=${problem} />` : html`<div class="skeleton"></div>`;
  if (!value.events.length)
    return html`
      <${Empty} icon="history" title="No events">
        Nothing of this kind is stored.
      <//>
    `;
  return html`
    <ol class="events">
      ${[...value.events].reverse().map((event) => html`
        <li
          key=${`${event.index}.${event.ordinal}`}
          class=${BAD.test(event.kind) || /has the status Error/.test(event.message) ? "bad" : ""}>
          <${Icon} name=${ICONS[event.target.split(" ")[0]] ?? "pool"} size=${16} />
          <div>
            <p>${event.message}</p>
            <small>
              <b>${who(event.principal)}</b> · <${Time} at=${event.time} />
              ${event.reason && html`· “${event.reason}”`}
            </small>
          </div>
          <a class="at" href=${`?at=${event.index}`} title="Show the pool at this moment">
            ${event.index}
          </a>
        </li>
      `)}
    </ol>
  `;
}
