// The form of `Table` that draws only the rows in view. A pool can have 10,000 machines, and a whole table of them takes seconds.
import { Component, html, useEffect, useLayoutEffect, useMemo, useRef, useState } from "../base/preact.js";
import { blur } from "../base/route.js";
import { drawCell, drawHeading } from "./table-cells.js";

/** Rows above and below the window, so that fast scrolling shows no gaps. */
const SPARE = 6;
/** They are drawn after this time, because the rows in the window must appear first. */
const SPARE_DELAY = 60;
/** The distance from the top of the page to the first row, as it was last time. So a new table draws the right number of rows at once. */
let usualTop = 230;

/** @param {Listed} item */
const idOf = (item) => item.id;

function useNarrow() {
  const query = window.matchMedia("(max-width: 760px)");
  const [isNarrow, setIsNarrow] = useState(query.matches);
  useEffect(() => {
    const listener = () => setIsNarrow(query.matches);
    query.addEventListener("change", listener);
    return () => query.removeEventListener("change", listener);
  }, []);
  return isNarrow;
}

/** The box of a row, the gap between its cells, and its padding, as in the style sheet. */
const [BOX, GAP, EDGES] = [18, 16, 36];
/** The width of the last table. So a new table draws the right columns at once. */
let usualWidth = Infinity;

/** @param {Column<Listed>} column */
const leastOf = (column) => column.width?.[0] ?? 100;
/** @param {Column<Listed>} column */
const isOnPhone = (column) => column.isOnPhone || ["name", "status", "action"].includes(column.id ?? "");

/**
 * The columns that have room in the table.
 * @param {Ref<HTMLElement>} table @param {Column<Listed>[]} all @param {boolean} hasBoxes @param {boolean} isNarrow
 */
function useFittingColumns(table, all, hasBoxes, isNarrow) {
  const [width, setWidth] = useState(usualWidth);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect }]) => contentRect.width && setWidth((usualWidth = contentRect.width)));
    if (table.current) observer.observe(table.current);
    return () => observer.disconnect();
  }, []);
  let needed = all.reduce((sum, column) => sum + leastOf(column) + GAP, EDGES + (hasBoxes ? BOX : -GAP));
  const left = /** @type {Column<Listed>[]} */ ([]);
  for (const column of all.filter(({ rank }) => rank).sort((a, b) => (b.rank ?? 0) - (a.rank ?? 0))) {
    if (isNarrow || needed <= width) break;
    needed -= leastOf(column) + GAP;
    left.push(column);
  }
  return useMemo(() => all.filter((column) => (isNarrow ? isOnPhone(column) : !left.includes(column))), [all, left.length, isNarrow]);
}

/** @param {Column<Listed>} column */
const trackOf = (column) => (column.width?.[1] ? `minmax(${leastOf(column)}px, ${column.width[1]}fr)` : `${leastOf(column)}px`);

/**
 * The first row to draw, and the one after the last.
 * @param {Ref<HTMLElement>} table @param {number} total @param {number} height
 */
function useWindowOfRows(table, total, height) {
  const lastAbove = (/** @type {number} */ bottom) => Math.max(1, Math.ceil(bottom / height));
  const [range, setRange] = useState(() => [0, lastAbove(window.innerHeight - usualTop)]);
  const timer = useRef(0);
  const measure = (/** @type {boolean} */ withSpare) => {
    // The timer may run after the table has gone.
    if (!table.current) return;
    const { top } = table.current.getBoundingClientRect();
    usualTop = top + window.scrollY;
    const [first, last] = [Math.max(0, Math.floor(-top / height)), lastAbove(window.innerHeight - top)];
    setRange((old) => {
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
 * @param {Map<number, number>} former @param {number[]} keys
 */
function assignElements(former, keys) {
  const present = new Set(keys);
  const free = [...former].filter(([key]) => !present.has(key)).map(([, number]) => number);
  let next = Math.max(-1, ...former.values());
  return new Map(keys.map((key) => [key, former.get(key) ?? free.shift() ?? (next += 1)]));
}

/**
 * @typedef {object} RowProperties
 * @property {Listed} item
 * @property {number} id
 * @property {number} index
 * @property {number} height
 * @property {Column<Listed>[]} columns
 * @property {boolean} isActive
 * @property {boolean} [isChosen]
 * @property {Ref<(index: number, event: MouseEvent) => void>} select
 */

/**
 * One row. It is drawn again only if something of it has changed, since most changes of a large pool concern others. Its cells are kept
 * when only the selection or the place has changed.
 * @extends {Component<RowProperties>}
 */
class Row extends Component {
  /** @type {Drawing} */ cells;

  /** @param {RowProperties} next */
  shouldComponentUpdate(next) {
    // The focus does not pass to another item.
    if (next.id !== this.props.id && this.base.contains(document.activeElement)) blur();
    const isOther = (/** @type {keyof RowProperties} */ name) => next[name] !== this.props[name];
    if (["item", "columns", "revision", "isActive"].some(isOther)) this.cells = undefined;
    return Object.keys(next).some(isOther);
  }

  /** @param {RowProperties} props */
  render({ item, id, index, height, columns, isActive, isChosen, select }) {
    const tabindex = isActive ? 0 : -1;
    this.cells ??= columns.map((column) => drawCell(column, item, tabindex));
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
              onClick=${(event) => select.current?.(index, event)}
            />
          </div>
        `}
        ${this.cells}
      </div>
    `;
  }
}

/**
 * The drawing of a column must have no state of its own, because another item can get its elements.
 * `revision`: changes if the rows must be drawn again although their items are the same.
 * `total`: the number of rows, if `items` has only the first ones. `onMissing` is called when another row comes near the window.
 * With `selection` and `onSelect`, each row has a box. The keys up and down move through the rows, and the space bar selects.
 * @param {object} props
 * @param {string} props.label
 * @param {Listed[]} props.items
 * @param {number} [props.total]
 * @param {() => void} [props.onMissing]
 * @param {Column<Listed>[]} props.columns
 * @param {string} [props.order]
 * @param {(order: string) => void} [props.onOrder]
 * @param {Set<number>} [props.selection]
 * @param {(ids: Set<number>) => void} [props.onSelect]
 * @param {unknown} [props.revision]
 * @param {number} props.rowHeight
 * @param {number} [props.narrowHeight]
 */
export function WindowOfRows({
  label,
  items,
  total = items.length,
  onMissing,
  columns: allColumns,
  order,
  onOrder,
  selection,
  onSelect,
  revision,
  rowHeight,
  narrowHeight = 64,
}) {
  /** @type {Ref<HTMLElement>} */
  const body = useRef();
  const isNarrow = useNarrow();
  const height = isNarrow ? narrowHeight : rowHeight;
  const columns = useFittingColumns(body, allColumns, Boolean(selection), isNarrow);
  const [first, last] = useWindowOfRows(body, total, height);
  const isPart = items.length < total;
  const isMissing = isPart && last > items.length;
  useEffect(() => void (isMissing && onMissing?.()), [isMissing]);
  const [active, setActive] = useState(0);
  const lastClicked = useRef(0);

  const focus = (/** @type {number} */ index) => {
    if (!body.current) return;
    const target = Math.max(0, Math.min(items.length - 1, index));
    setActive(target);
    const top = body.current.getBoundingClientRect().top + target * height;
    if (top < 130) window.scrollBy(0, top - 130);
    if (top + height > window.innerHeight - 20) window.scrollBy(0, top + height - window.innerHeight + 20);
    requestAnimationFrame(() =>
      requestAnimationFrame(() =>
        /** @type {HTMLElement} */ (body.current?.querySelector(`[data-row="${target}"] .cell-name a`))?.focus({ preventScroll: true }),
      ),
    );
  };
  /** @param {number} index @param {MouseEvent | KeyboardEvent} event */
  const select = (index, event) => {
    if (!selection || !onSelect) return;
    const [from, to] = event.shiftKey ? [lastClicked.current, index].sort((a, b) => a - b) : [index, index];
    const isOn = !selection.has(items[index].id);
    const next = new Set(selection);
    for (const item of items.slice(from, to + 1)) isOn ? next.add(item.id) : next.delete(item.id);
    lastClicked.current = index;
    onSelect(next);
  };
  const selectLatest = useRef();
  selectLatest.current = select;
  const press = (/** @type {On<KeyboardEvent>} */ event) => {
    const index = Number(event.target.closest("[data-row]")?.getAttribute("data-row"));
    const page = Math.floor(window.innerHeight / height) - 4;
    /** @type {Record<string, number>} */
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
  /** @type {Ref<string>} */
  const pressed = useRef();
  const rowOf = (/** @type {On<Event>} */ event) => event.target.closest("[data-row]")?.getAttribute("data-id");
  const checkClick = (/** @type {On<MouseEvent>} */ event) => {
    const isOther = event.detail > 0 && pressed.current !== undefined && rowOf(event) !== pressed.current;
    pressed.current = undefined;
    if (!isOther) return;
    event.preventDefault();
    event.stopPropagation();
  };
  const isAll =
    selection && !isPart && items.length > 0 && selection.size >= items.length && items.every((item) => selection.has(item.id));

  const shown = items.slice(first, last);
  const elements = useRef(new Map());
  elements.current = assignElements(elements.current, shown.map(idOf));
  return html`
    <div
      class="rows windowed"
      style=${{ "--columns": [...(selection ? [`${BOX}px`] : []), ...columns.map(trackOf)].join(" ") }}
      role="table"
      aria-label=${label}
      aria-rowcount=${total + 1}>
      <div role="rowgroup" class="rows-head">
        <div role="row">
          ${selection && html`
            <div role="columnheader" class="box">
              <input
                type="checkbox"
                aria-label="Select all"
                checked=${isAll}
                disabled=${isPart}
                onChange=${() => onSelect?.(isAll ? new Set() : new Set(items.map(idOf)))}
              />
            </div>
          `}
          ${columns.map((column) => drawHeading(column, order, onOrder))}
        </div>
      </div>
      <div
        role="rowgroup"
        class="rows-body"
        ref=${body}
        style=${{ height: `${total * height}px` }}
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
              key=${elements.current.get(item.id)}
              id=${item.id}
              item=${item}
              index=${index}
              height=${height}
              columns=${columns}
              revision=${revision}
              isActive=${index === active}
              isChosen=${selection ? selection.has(item.id) : undefined}
              select=${selectLatest}
            />
          `;
        })}
      </div>
    </div>
  `;
}
