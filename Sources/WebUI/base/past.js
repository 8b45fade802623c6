// The pool at an earlier moment of its history.
import { useLayoutEffect, useRef, useState } from "./preact.js";
import { get, getList } from "./api.js";
import { now, PoolView } from "./pool.js";
import { setQuery } from "./route.js";

/** The entry that founds the pool. There is no state before it. */
export const FOUNDING = 2;
/** A moment that is at most so many entries old is read as its difference from the live state. For an older one, that saves no time. */
const NEAR = 8000;

/**
 * The state of a moment does not have these lists. Each costs a request, so a screen gets only those that it shows.
 * @type {Kind[]}
 */
const EXTRA_LISTS = ["repositories", "volumes", "templates", "tasks"];
/**
 * Each moment brings these lists whole.
 * @type {Kind[]}
 */
const SMALL_LISTS = ["servers", "rules", ...EXTRA_LISTS];

const emptyView = () => Object.assign(new PoolView({ isPast: true }), { connection: "connected" });

/** Returns a copy of the live state that takes no more changes. Without a master the live state may differ from the history. */
function copyOfNow() {
  if (now.connection !== "connected" || !now.master || !now.isComplete) return undefined;
  const view = Object.assign(emptyView(), { pool: now.pool, index: now.index, time: new Date().toISOString(), isComplete: true });
  view.copy(now, ["machines", ...SMALL_LISTS]);
  view.extras = EXTRA_LISTS;
  return view;
}

/**
 * The view with which the slider opens.
 * @type {PoolView | undefined}
 */
let opening;

/** Opens the slider at the present moment, which needs no request. The server prepares its history before the slider moves. */
export function openSlider() {
  opening = copyOfNow();
  setQuery({ at: String(now.index) }, { isReplacing: false });
}

/**
 * Returns the index of the last event at or before a time. Undefined if the pool has no such event any more.
 * @param {number} time
 */
export async function indexAt(time) {
  const { events } = await get("/events", { consistency: "stale", last: 1, to: new Date(time + 1).toISOString() });
  return events[0]?.index;
}

/**
 * Reads all pages of a moment. With `base`, they have only the machines that differ from those of that moment.
 * @param {number} at @param {number} [base]
 */
async function readPages(at, base) {
  /** @type {API.PoolState[]} */
  const pages = [];
  do {
    const after = pages.at(-1)?.next;
    pages.push(await get("/pool/state", { at, ...(base && { base }), ...(after && { after }) }));
  } while (pages.at(-1)?.next);
  return pages;
}

/**
 * Takes a view to another moment, or makes a new one. A failure leaves the view as it was. The history does not know the master.
 * @param {PoolView | undefined} shown
 * @param {number} index
 * @param {Kind[]} extras
 * @returns {Promise<PoolView>}
 */
async function move(shown, index, extras) {
  let pages;
  try {
    pages = await readPages(index, shown?.index);
  } catch (problem) {
    // The server may have deleted the moment that the view shows.
    if (shown && problem.status === 410) return move(undefined, index, extras);
    throw problem;
  }
  /** @type {{ [K in Kind]?: Listed[] }} */
  const lists = {};
  for (const kind of extras) lists[kind] = (await getList(kind, { at: index, consistency: "stale" })).documents;
  const view = shown ?? emptyView();
  for (const kind of SMALL_LISTS) view.forget(kind);
  view.take(/** @type {Change} */ (lists));
  view.extras = extras;
  for (const { servers, machines, rules, goneMachines, pool, time, firstIndex } of pages) {
    view.take({ servers, machines, rules, gone: { machines: goneMachines }, pool, time, index, isComplete: true });
    view.firstIndex = Math.max(FOUNDING, firstIndex ?? 0);
  }
  return view;
}

/**
 * The state to show: the live one without an index. The former picture stays until the next one is there.
 * `extras`: those of EXTRA_LISTS that the screen shows.
 * @param {number} index @param {Kind[]} extras
 */
export function useMoment(index, extras) {
  /** @type {State<{ view: PoolView, problem?: Problem }>} */
  const [state, setState] = useState({ view: now });
  /** @type {{ wanted?: string, index: number, extras: Kind[], isReading?: boolean, view?: PoolView }} */
  const own = useRef({ index, extras }).current;
  const key = index ? `${index} ${extras}` : "";
  Object.assign(own, { wanted: key, index, extras });
  // A server restores one moment at a time. So a slider that moves skips the moments that it passes during a request.
  const follow = async () => {
    own.isReading = true;
    for (let read = ""; own.wanted && own.wanted !== read; ) {
      read = own.wanted;
      try {
        const base = own.view ?? (now.index - own.index <= NEAR ? copyOfNow() : undefined);
        own.view = await move(base, own.index, own.extras);
        if (own.wanted) setState({ view: own.view });
      } catch (problem) {
        if (own.wanted === read) setState((old) => ({ ...old, problem }));
      }
    }
    own.isReading = false;
    // The account may have other rights at its next look at the history.
    if (!own.wanted) own.view = undefined;
  };
  useLayoutEffect(() => {
    if (!index) setState((old) => (old.view === now && !old.problem ? old : { view: now }));
    if (opening?.index === index) setState({ view: (own.view = opening) });
    opening = undefined;
    if (!own.isReading) follow();
  }, [key]);
  return index ? state : { view: now };
}
