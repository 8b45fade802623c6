// A table that draws only the rows in view. A pool can have 10,000 machines, and a whole table of them takes seconds.
import { Component, html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { Icon } from "./icon.js";

/** Rows above and below the window, so that fast scrolling shows no gaps. */
const SPARE = 6;
/** They are drawn after this time, because the rows in the window must appear first. */
const SPARE_DELAY = 60;
/** The distance from the top of the page to the first row, as it was last time. So a new table draws the right number of rows at once. */
let usualTop = 230;

function useNarrow() {
  const query = window.matchMedia("(max-width: 760px)");
  const [isNarrow, set] = useState(query.matches);
  useEffect(() => {
    const listener = () => set(query.matches);
    query.addEventListener("change", listener);
    return () => query.removeEventListener("change", listener);
  }, []);
  return isNarrow;
}

/** The first row to draw, and the one after the last. */
function useWindowOfRows(table, total, height) {
  const lastAbove = (bottom) => Math.max(1, Math.ceil(bottom / height));
  const [range, set] = useState(() => [0, lastAbove(window.innerHeight - usualTop)]);
  const timer = useRef();
  const measure = (withSpare) => {
    // The timer may run after the table has gone.
    if (!table.current) return;
    const { top } = table.current.getBoundingClientRect();
    usualTop = top + window.scrollY;
    const [first, last] = [Math.max(0, Math.floor(-top / height)), lastAbove(window.innerHeight - top)];
    set((old) => {
      if (!withSpare && first >= old[0] && last <= old[1]) return old;
      // After a long way all rows are new, and those in the window are enough for now.
      const spare = withSpare || (first < old[1] && last > old[0]) ? SPARE : 0;
      const next = [Math.max(0, first - spare), last + spare];
      return next[0] === old[0] && next[1] === old[1] ? old : next;
    });
  };
  const move = () => {
    measure(false);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => measure(true), SPARE_DELAY);
  };
  useLayoutEffect(move, [total, height]);
  useEffect(() => {
    window.addEventListener("scroll", move, { passive: true });
    window.addEventListener("resize", move);
    return () => {
      window.removeEventListener("scroll", move);
      window.removeEventListener("resize", move);
    };
  }, [height]);
  return range;
}

/**
 * Chooses the elements of the rows. A row that stays keeps its element. A new row gets the element of one that has left, because a browser
 * changes texts much faster than it creates elements. `former`: the numbers of the elements by the keys of their rows, from the top.
 */
function assignElements(former, keys) {
  const present = new Set(keys);
  const free = [...former].filter(([key]) => !present.has(key)).map(([, number]) => number);
  let next = Math.max(-1, ...former.values());
  return new Map(keys.map((key) => [key, former.get(key) ?? free.shift() ?? (next += 1)]));
}

/**
 * One row. It is drawn again only if something of it has changed, since most changes of a large pool concern others. Its cells are kept when
 * only the selection or the place has changed.
 */
class Row extends Component {
  shouldComponentUpdate(next) {
    // The focus does not pass to another item.
    if (next.id !== this.props.id && this.base.contains(document.activeElement)) document.activeElement.blur();
    const isOther = (name) => next[name] !== this.props[name];
    if (["item", "columns", "revision", "isActive"].some(isOther)) this.cells = undefined;
    return Object.keys(next).some(isOther);
  }

  drawCells({ item, columns }, tabindex) {
    return columns.map((column) => html`
      <div role="cell" key=${column.id} class=${`${column.kind ?? ""} cell-${column.id}`}>
        ${column.draw(item, tabindex)}
      </div>
    `);
  }

  render({ item, id, index, height, isActive, isChosen, select }) {
    const tabindex = isActive ? 0 : -1;
    this.cells ??= this.drawCells(this.props, tabindex);
    return html`
      <div
        role="row"
        data-row=${index}
        data-id=${id}
        aria-rowindex=${index + 2}
        class=${`${isChosen ? "chosen" : ""} ${isActive ? "active" : ""}`}
        style=${{ top: `${index * height}px`, height: `${height}px` }}>
        ${isChosen !== undefined && html`
          <div role="cell" class="box">
            <input
              type="checkbox"
              aria-label=${`Select ${item.name}`}
              checked=${isChosen}
              tabindex=${tabindex}
              onClick=${(event) => select.current(index, event)}
            />
          </div>
        `}
        ${this.cells}
      </div>
    `;
  }
}

/**
 * `columns`: { id, title, draw(item, tabindex), sort?, kind? }. The tab key reaches only the active row. What a column draws must have no
 * state of its own, because another item can get its elements.
 * `keyOf(item)` is a number or text that never changes.
 * `revision`: changes if the rows must be drawn again although their items are the same.
 * With `selection` and `onSelect`, each row has a box. The keys up and down move through the rows, and the space bar selects.
 */
export function Rows({
  label,
  items,
  columns,
  keyOf,
  order,
  onOrder,
  selection,
  onSelect,
  revision,
  rowHeight = 44,
  narrowHeight = 64,
  layout,
}) {
  const body = useRef();
  const height = useNarrow() ? narrowHeight : rowHeight;
  const [first, last] = useWindowOfRows(body, items.length, height);
  const [active, setActive] = useState(0);
  const lastClicked = useRef(0);

  const focus = (index) => {
    const target = Math.max(0, Math.min(items.length - 1, index));
    setActive(target);
    const top = body.current.getBoundingClientRect().top + target * height;
    if (top < 130) window.scrollBy(0, top - 130);
    if (top + height > window.innerHeight - 20) window.scrollBy(0, top + height - window.innerHeight + 20);
    requestAnimationFrame(() =>
      requestAnimationFrame(() =>
        body.current?.querySelector(`[data-row="${target}"] .cell-name a`)?.focus({ preventScroll: true }),
      ),
    );
  };
  const select = (index, event) => {
    const [from, to] = event.shiftKey ? [lastClicked.current, index].sort((a, b) => a - b) : [index, index];
    const isOn = !selection.has(keyOf(items[index]));
    const next = new Set(selection);
    for (const item of items.slice(from, to + 1)) isOn ? next.add(keyOf(item)) : next.delete(keyOf(item));
    lastClicked.current = index;
    onSelect(next);
  };
  const selectLatest = useRef();
  selectLatest.current = select;
  const press = (event) => {
    const index = Number(event.target.closest("[data-row]")?.dataset.row);
    const page = Math.floor(window.innerHeight / height) - 4;
    const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -items.length, End: items.length };
    if (steps[event.key]) {
      event.preventDefault();
      focus(index + steps[event.key]);
    }
    if (event.key === " " && selection && event.target.tagName === "A") {
      event.preventDefault();
      select(index, event);
    }
  };
  // A click must not reach another item than the one that was pressed.
  const pressed = useRef();
  const rowOf = (event) => event.target.closest("[data-row]")?.dataset.id;
  const checkClick = (event) => {
    const isOther = event.detail > 0 && pressed.current !== undefined && rowOf(event) !== pressed.current;
    pressed.current = undefined;
    if (!isOther) return;
    event.preventDefault();
    event.stopPropagation();
  };
  const isAll =
    selection && items.length > 0 && selection.size >= items.length && items.every((item) => selection.has(keyOf(item)));

  const head = (column) => {
    const direction = order?.replace("-", "") === column.id ? (order[0] === "-" ? "descending" : "ascending") : undefined;
    if (!column.sort)
      return html`
        <div role="columnheader" key=${column.id} class=${column.kind}>
          ${column.title}
        </div>
      `;
    return html`
      <div role="columnheader" key=${column.id} class=${column.kind} aria-sort=${direction ?? "none"}>
        <button type="button" onClick=${() => onOrder(direction === "ascending" ? `-${column.id}` : column.id)}>
          ${column.title}
          ${direction && html`<${Icon} name=${direction === "ascending" ? "up" : "down"} size=${13} />`}
        </button>
      </div>
    `;
  };
  const shown = items.slice(first, last);
  const elements = useRef(new Map());
  elements.current = assignElements(elements.current, shown.map(keyOf));
  return html`
    <div
      class=${`rows ${layout} ${selection ? "selectable" : ""}`}
      role="table"
      aria-label=${label}
      aria-rowcount=${items.length + 1}>
      <div role="rowgroup" class="rows-head">
        <div role="row">
          ${selection && html`
            <div role="columnheader" class="box">
              <input
                type="checkbox"
                aria-label="Select all"
                checked=${isAll}
                onChange=${() => onSelect(isAll ? new Set() : new Set(items.map(keyOf)))}
              />
            </div>
          `}
          ${columns.map(head)}
        </div>
      </div>
      <div
        role="rowgroup"
        class="rows-body"
        ref=${body}
        style=${{ height: `${items.length * height}px` }}
        onKeyDown=${press}
        onPointerDown=${(event) => (pressed.current = rowOf(event))}
        onClickCapture=${checkClick}
        onFocusIn=${(event) => {
          const row = event.target.closest("[data-row]");
          if (row) setActive(Number(row.dataset.row));
        }}>
        ${shown.map((item, offset) => {
          const index = first + offset;
          return html`
            <${Row}
              key=${elements.current.get(keyOf(item))}
              id=${keyOf(item)}
              item=${item}
              index=${index}
              height=${height}
              columns=${columns}
              revision=${revision}
              isActive=${index === active}
              isChosen=${selection ? selection.has(keyOf(item)) : undefined}
              select=${selectLatest}
            />
          `;
        })}
      </div>
    </div>
  `;
}
