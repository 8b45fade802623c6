// The one table of all lists. A screen declares the columns (`Column` in pages.d.ts), and has no markup or style for them.
import { html, useLayoutEffect, useMemo, useRef, useState } from "../base/preact.js";
import { readRoute, setQuery } from "../base/route.js";
import { digits, percent } from "../base/words.js";
import { Button } from "./basics.js";
import { Icon } from "./icon.js";
import { drawCell, drawHeading, kindOf, nameOf } from "./table-cells.js";
import { WindowOfRows } from "./table-window.js";

/** A table without a fixed row height shows so many rows at first. */
export const PAGE_ROWS = 100;
/** A shorter list needs no filter. */
const FILTER_FROM = 16;
/** For each kind of column: its track in the grid, and the pixels that it needs. */
const KINDS = {
  text: { track: "minmax(0, auto)", room: 135 },
  condition: { track: "minmax(min-content, auto)", room: 150 },
  number: { track: "minmax(min-content, auto)", room: 90 },
  time: { track: "minmax(min-content, auto)", room: 130 },
  action: { track: "minmax(min-content, max-content)", room: 55 },
};

/**
 * Orders items by a value that many of them may share. Those with the same value keep their order. Those without one come last.
 * @template Item
 * @param {Item[]} items @param {(item: Item) => string | number | undefined} valueOf @param {boolean} isDescending
 */
export function arrange(items, valueOf, isDescending) {
  const groups = Map.groupBy(items, (item) => valueOf(item) ?? "");
  const values = [...groups.keys()].filter((value) => value !== "").sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  if (isDescending) values.reverse();
  return [...values, ""].flatMap((value) => groups.get(value) ?? []);
}

/**
 * @typedef {object} TableProperties
 * @property {string} label
 * @property {any[]} [items] undefined until they are read
 * @property {Column<any>[]} columns
 * @property {Drawing} [empty] a sentence or an `Empty`, for a list without items
 * @property {(item: any) => Drawing} [actions] the buttons or the menu at the end of a row
 * @property {(item: any) => unknown} [keyOf] by default the id, or else the name
 * @property {(item: any) => string} [textOf] the text for the filter, which the URL has as `find`
 * @property {string} [order] the name of a column, with a minus for the descending order
 * @property {(order: string) => void} [onOrder] for a screen that orders the items itself
 * @property {number} [rowHeight] With it, the table draws only the rows in view, and takes the properties of `WindowOfRows`.
 */

/**
 * Rows that are as high as their text. Without room for all columns, the cells of a row stand below each other.
 * @param {TableProperties} props
 */
function FlowingRows({ label, items = [], columns: declared, actions, keyOf = (item) => item.id ?? item.name, order, onOrder }) {
  /** @type {Ref<HTMLElement>} */
  const table = useRef();
  const [most, setMost] = useState(PAGE_ROWS);
  /** @type {Column<any>[]} */
  const columns = actions ? [...declared, { title: "Actions", kind: "action", draw: actions }] : declared;
  const kinds = columns.map((column) => KINDS[kindOf(column)]);
  const needed = kinds.reduce((sum, { room }) => sum + room, 0);
  const [isStacked, setIsStacked] = useState(window.innerWidth < needed);
  useLayoutEffect(() => {
    const element = table.current;
    if (!element) return undefined;
    const measure = () => setIsStacked(element.clientWidth < needed);
    measure();
    // A change of the height inside the observer's call is an error in the browser.
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(element);
    return () => observer.disconnect();
  }, [needed]);
  return html`
    <div
      class=${`rows flowing ${isStacked ? "stacked" : ""}`}
      style=${{ "--columns": kinds.map(({ track }) => track).join(" ") }}
      role="table"
      aria-label=${label}
      ref=${table}>
      <div role="rowgroup" class="rows-head">
        <div role="row">${columns.map((column) => drawHeading(column, order, items.length > 1 ? onOrder : undefined))}</div>
      </div>
      <div role="rowgroup" class="rows-body">
        ${items.slice(0, most).map((item) => html`
          <div role="row" key=${keyOf(item)}>${columns.map((column) => drawCell(column, item))}</div>
        `)}
      </div>
    </div>
    ${items.length > most && html`
      <p class="rows-more">
        ${digits(most)} of ${digits(items.length)}
        <${Button} kind="small" onClick=${() => setMost(most + PAGE_ROWS)}>Show more<//>
      </p>
    `}
  `;
}

/** @param {TableProperties} props */
export function Table({ items, empty, textOf, ...rest }) {
  const [order, setOrder] = useState("");
  const filter = (textOf && readRoute().query.get("find")) ?? "";
  const shown = useMemo(() => {
    const wanted = filter.trim().toLowerCase();
    const found = (wanted ? items?.filter((item) => textOf?.(item).toLowerCase().includes(wanted)) : items) ?? [];
    const column = rest.columns.find((one) => nameOf(one) === order.replace(/^-/, ""));
    return column ? arrange(found, column.value ?? ((item) => column.status?.(item)?.word), order[0] === "-") : found;
  }, [items, order, filter]);
  // The field must not vanish while somebody empties it.
  const hasFilter = useRef(false);
  if (!items) return null;
  if (!items.length) return typeof empty === "string" ? html`<p class="note">${empty}</p>` : empty;
  hasFilter.current ||= Boolean(textOf && (filter || items.length >= FILTER_FROM));
  return html`
    ${hasFilter.current && html`
      <label class="find rows-filter">
        <${Icon} name="search" size=${16} />
        <input
          type="search"
          aria-label="Filter"
          placeholder="Filter"
          value=${filter}
          onInput=${(event) => setQuery({ find: event.target.value })}
        />
      </label>
    `}
    ${shown.length
      ? html`<${rest.rowHeight ? WindowOfRows : FlowingRows} order=${order} onOrder=${setOrder} ...${rest} items=${shown} />`
      : html`<p class="note">Nothing matches the filter.</p>`}
  `;
}

/** @param {{ share: number, note: string }} props */
export const Meter = ({ share, note }) => html`
  <span class="load">
    <span class="share" aria-hidden="true"><span style=${{ width: `${100 * share}%` }}></span></span>
    <span>${percent(share)}</span>
    <small>${note}</small>
  </span>
`;
