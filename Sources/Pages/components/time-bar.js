// The slider that takes every screen to an earlier moment.
import { html } from "../base/preact.js";
import { FOUNDING } from "../base/past.js";
import { now, useChanges, usePool } from "../base/pool.js";
import { readRoute, setQuery } from "../base/route.js";
import { fullMoment } from "../base/words.js";
import { Button, IconButton } from "./basics.js";
import { Icon } from "./icon.js";

export function TimeBar() {
  const view = usePool();
  useChanges(now);
  const at = Number(readRoute().query.get("at"));
  if (!at) return null;
  const first = view.firstIndex ?? FOUNDING;
  const isShown = view.isPast && view.index === at;
  const move = (index, options) => setQuery({ at: String(Math.max(first, Math.min(now.index, index))) }, options);
  return html`
    <section class="time-bar" aria-label="Moment in time" aria-busy=${!isShown}>
      <${Icon} name="history" />
      <p>
        <strong>${view.time ? fullMoment(view.time) : "An earlier moment"}</strong>
        <span>
          ${isShown ? `Entry ${at} of ${now.index}. You can look, but not change.` : `Entry ${at} of ${now.index} is not shown yet.`}
        </span>
      </p>
      <${IconButton} icon="back" label="One entry earlier" onClick=${() => move(at - 1)} />
      <input
        type="range"
        min=${first}
        max=${now.index}
        value=${at}
        aria-label="Entry of the log"
        aria-valuetext=${view.time ? fullMoment(view.time) : undefined}
        onInput=${(event) => move(Number(event.target.value), { isSliding: true })}
      />
      <${IconButton} icon="right" label="One entry later" onClick=${() => move(at + 1)} />
      <${Button} kind="primary" onClick=${() => setQuery({ at: "" })}>
        Back to now
      <//>
    </section>
  `;
}
