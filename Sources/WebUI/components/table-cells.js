// The headings and the cells of a table, from its declared columns.
import { html } from "../base/preact.js";
import { digits } from "../base/words.js";
import { Time } from "./basics.js";
import { Icon, Status } from "./icon.js";

/** @param {Column<any>} column */
export const nameOf = (column) => column.id ?? String(column.title);
/** @param {Column<any>} column */
export const kindOf = (column) => column.kind ?? (column.status ? "condition" : "text");
/** @param {unknown} content */
const isNothing = (content) => !content && content !== 0;

/** @template Item @param {Column<Item>} column @param {Item} item @param {number} [tabindex] */
function contentOf({ draw, status, value, format, link, kind }, item, tabindex) {
  if (draw) return draw(item, tabindex);
  const look = status?.(item);
  if (look) return html`<${Status} status=${look} />`;
  const plain = value?.(item);
  if (isNothing(plain)) return undefined;
  const text = typeof plain === "number" ? (format ?? digits)(plain) : plain;
  const shown = kind === "time" ? html`<${Time} at=${plain} />` : text;
  const page = link?.(item);
  return page ? html`<a href=${page} tabindex=${tabindex}>${shown}</a>` : shown;
}

/** @template Item @param {Column<Item>} column @param {Item} item @param {number} [tabindex] */
export function drawCell(column, item, tabindex) {
  const content = contentOf(column, item, tabindex);
  const notes = column.note && [column.note(item)].flat().filter(Boolean);
  const isBlank = isNothing(content) && !notes?.length && column.kind !== "action";
  return html`
    <div
      role="cell"
      key=${nameOf(column)}
      class=${`${kindOf(column)} ${column.id ? `cell-${column.id}` : ""} ${isBlank ? "none" : ""}`}
      data-label=${column.title}>
      ${isBlank ? "–" : content}
      ${notes?.map((note) => html`<small class="detail">${note}</small>`)}
    </div>
  `;
}

/** @param {Column<any>} column @param {string} [order] @param {(order: string) => void} [onOrder] */
export function drawHeading(column, order, onOrder) {
  const name = nameOf(column);
  const kind = kindOf(column);
  if (!onOrder || !(column.sort ?? column.value ?? column.status))
    return html`
      <div role="columnheader" key=${name} class=${kind}><span class=${kind === "action" ? "hidden" : ""}>${column.title}</span></div>
    `;
  const direction = order === name ? "ascending" : order === `-${name}` ? "descending" : "none";
  return html`
    <div role="columnheader" key=${name} class=${kind} aria-sort=${direction}>
      <button type="button" onClick=${() => onOrder(direction === "ascending" ? `-${name}` : name)}>
        ${column.title}
        ${direction !== "none" && html`<${Icon} name=${direction === "ascending" ? "up" : "down"} size=${13} />`}
      </button>
    </div>
  `;
}
