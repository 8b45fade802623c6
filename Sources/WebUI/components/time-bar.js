// The slider that takes every screen to an earlier moment.
import { html, useState } from "../base/preact.js";
import { Problem } from "../base/api.js";
import { FOUNDING, indexAt, openSlider } from "../base/past.js";
import { now, useChanges, usePool } from "../base/pool.js";
import { readRoute, setQuery } from "../base/route.js";
import { fullMoment } from "../base/words.js";
import { Button, IconButton } from "./basics.js";
import { Field, FormDialog } from "./dialog.js";
import { Icon } from "./icon.js";

export function SliderButton() {
  if (usePool().isPast) return null;
  return html`<${Button} icon="history" disabled=${!now.isComplete} onClick=${openSlider}>Go to an earlier moment<//>`;
}

/**
 * A time as the field `datetime-local` has it: in the browser's time zone, and without the name of the zone.
 * @param {string | number} time
 */
export function localTime(time) {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

/** @param {{ view: PoolView, first: number, onClose: () => void }} props */
function TimeDialog({ view, first, onClose }) {
  const [shown] = useState(localTime(view.time ?? Date.now()));
  const submit = async (/** @type {Form} */ form) => {
    // The field has whole seconds, and people expect the events of that second too.
    const index = await indexAt(Date.parse(form.get("time")) + 999);
    if (!(index >= first))
      throw new Problem({ title: "No event before that time", detail: "To see the oldest moment, move the slider to its left end." });
    setQuery({ at: String(index) }, { isReplacing: false });
  };
  return html`
    <${FormDialog} title="Go to a time" action="Show" onSubmit=${submit} onClose=${onClose}>
      <${Field}
        label="Date and time"
        help="You will see the pool as it was after the last event before that time."
        name="time"
        type="datetime-local"
        step="1"
        max="9999-12-30T00:00"
        min="1970-01-02T00:00"
        required
        data-focus
        value=${shown}
      />
    <//>
  `;
}

export function TimeBar() {
  const view = usePool();
  const [isAsking, setIsAsking] = useState(false);
  useChanges(now);
  const at = Number(readRoute().query.get("at"));
  if (!at) return null;
  const first = view.firstIndex ?? FOUNDING;
  const isShown = view.isPast && view.index === at;
  /** @param {number} index @param {{ isSliding: boolean }} [options] */
  const move = (index, options) => setQuery({ at: String(Math.max(first, Math.min(now.index, index))) }, options);
  return html`
    <section class="time-bar" aria-label="Moment in time" aria-busy=${!isShown} data-at=${at}>
      <${Icon} name="history" />
      <p>
        <strong>${view.time ? fullMoment(view.time) : "An earlier moment"}</strong>
        <span>
          ${isShown ? "Read-only" : "The chosen moment is not shown yet"}
        </span>
      </p>
      <div class="slider">
        <${IconButton} icon="back" label="One change earlier" onClick=${() => move(at - 1)} />
        <input
          type="range"
          min=${first}
          max=${now.index}
          value=${at}
          aria-label="Point in history"
          aria-valuetext=${view.time ? fullMoment(view.time) : undefined}
          onInput=${(event) => move(Number(event.target.value), { isSliding: true })}
        />
        <${IconButton} icon="right" label="One change later" onClick=${() => move(at + 1)} />
      </div>
      <${Button} onClick=${() => setIsAsking(true)}>Go to a time<//>
      <${Button} kind="primary" onClick=${() => setQuery({ at: "" })}>
        Back to now
      <//>
    </section>
    ${isAsking && html`<${TimeDialog} view=${view} first=${first} onClose=${() => setIsAsking(false)} />`}
  `;
}
