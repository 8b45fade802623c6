// What the pages know about the pool. Every screen draws from a PoolView: the live one, or one of an earlier moment.
import { createContext, useContext, useLayoutEffect, useState } from "./preact.js";
import { get, moves } from "./api.js";
import { Census } from "./census.js";
import { firstMachines } from "./first.js";
import { watchMoves } from "./moves.js";
import { openStream } from "./stream.js";

/** @type {Kind[]} */
const KINDS = ["machines", "servers", "tasks", "rules", "repositories", "volumes", "templates"];
/** As soon as the stream runs, screens are drawn at most ten times in a second, however fast the pool changes. */
const SHORTEST_PAUSE = 100;
const LONGEST_PICTURE = 300;
/** @type {Listed[]} */
const NONE = [];
/** @param {Listed} a @param {Listed} b */
const byName = ({ name: a = "" }, { name: b = "" }) => (a < b ? -1 : a > b ? 1 : 0);

/** @typedef {{ documents: Listed[], places: Map<number, number>, names: Map<string, number>, changed: Set<number> }} Order */

export class PoolView {
  /** @type {Map<number, API.Machine>} */ machines;
  /** @type {Map<number, API.Server>} */ servers;
  /** @type {Map<number, API.Task>} */ tasks;
  /** @type {Map<number, API.Rule>} */ rules;
  /** @type {Map<number, API.Repository>} */ repositories;
  /** @type {Map<number, API.Volume>} */ volumes;
  /** @type {Map<number, API.Template>} */ templates;
  /** @type {API.Pool | null} */ pool;
  /** @type {number} */ index;
  /** @type {string | null} */ master;
  /** @type {number | null} The age of the state, in milliseconds. */ age;
  /** @type {ConnectionState} */ connection;
  /** @type {boolean} Whether all lists have arrived. */ isComplete;
  /** @type {string | null} While the view has only the first machines: the last name that belongs to them. */ lastName;
  /** @type {string | undefined} The time of an earlier moment. */ time;
  /** @type {number | undefined} The oldest entry of the history. Only an earlier moment has it. */ firstIndex;
  /** @type {Kind[]} The lists beside servers, machines and rules that an earlier moment has. */ extras = [];
  /** @type {{ [K in Kind]?: Order }} */ orders;
  /** @type {Census} */ census;
  /** @type {Set<() => void>} */ listeners = new Set();
  /** @type {number | undefined} The timer of the next drawing. */ waiting;
  cache = new Map();

  constructor({ isPast = false } = {}) {
    this.isPast = isPast;
    this.version = 0;
    this.lastDrawn = 0;
    this.clear();
  }

  clear() {
    for (const kind of KINDS) this[kind] = new Map();
    Object.assign(this, { pool: null, index: 0, master: null, age: null, connection: "loading", isComplete: false, lastName: null });
    this.orders = {};
    this.cache.clear();
    this.census = new Census();
  }

  /**
   * The documents of any kind by their ids.
   * @param {Kind} kind
   * @returns {Map<number, Listed>}
   */
  table(kind) {
    return this[kind];
  }

  /** @param {Kind} kind */
  forget(kind) {
    this[kind].clear();
    delete this.orders[kind];
    if (kind === "machines") this.census = new Census();
  }

  /**
   * Takes the documents of another view. The order and the census come with them, because they take long to make.
   * @param {PoolView} view @param {Kind[]} kinds
   */
  copy(view, kinds) {
    for (const kind of kinds) {
      Object.assign(this, { [kind]: new Map(view.table(kind)) });
      this.orders[kind] = { ...view.order(kind), changed: new Set() };
    }
    this.census = view.census.copy();
  }

  /**
   * Takes documents of GET /v1/watch.
   * @param {Change} change
   */
  take(change) {
    for (const kind of KINDS) {
      if ("lastName" in change) this.forget(kind);
      for (const document of /** @type {Listed[]} */ (change[kind] ?? [])) {
        const known = this.table(kind).get(document.id);
        if (kind === "machines") this.census.replace(document.id, this.machines.get(document.id), /** @type {API.Machine} */ (document));
        if (known && known.name === document.name) this.orders[kind]?.changed.add(document.id);
        else delete this.orders[kind];
        this.table(kind).set(document.id, document);
      }
      for (const id of change.gone?.[kind] ?? []) {
        if (kind === "machines") this.census.replace(id, this.machines.get(id));
        if (this[kind].delete(id)) delete this.orders[kind];
      }
    }
    for (const field of /** @type {const} */ (["pool", "index", "master", "age", "time", "isComplete", "lastName"]))
      if (field in change) Object.assign(this, { [field]: change[field] });
    this.changed();
  }

  changed() {
    this.version += 1;
    this.waiting ??= setTimeout(
      () => {
        this.waiting = undefined;
        this.lastDrawn = performance.now();
        this.listeners.forEach((listener) => listener());
      },
      this.connection === "connected" ? Math.max(0, SHORTEST_PAUSE - (performance.now() - this.lastDrawn)) : 0,
    );
  }

  /** @param {() => void} listener */
  subscribe(listener) {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /**
   * All documents of a kind, ordered by name. A list that was returned never changes. A part of the machines is no list.
   * @template {Kind} K
   * @param {K} kind
   */
  list(kind) {
    return /** @type {Documents[K][]} */ (kind === "machines" && this.lastName ? NONE : this.order(kind).documents);
  }

  /** The machines up to `lastName`, or all. Only the list of machines shows a part. */
  get firstMachines() {
    return /** @type {API.Machine[]} */ (this.order("machines").documents);
  }

  /**
   * @template {Kind} K
   * @param {K} kind
   * @param {string | null | undefined} name
   */
  named(kind, name) {
    const place = name ? this.order(kind).names.get(name) : undefined;
    return place === undefined ? undefined : /** @type {Documents[K]} */ (this.order(kind).documents[place]);
  }

  /** @param {number | undefined} id */
  task(id) {
    return id === undefined ? undefined : this.tasks.get(id);
  }

  /**
   * Sorting 10,000 names takes time, so the order is kept until a name changes. Other changes only replace documents.
   * @param {Kind} kind
   */
  order(kind) {
    const known = (this.orders[kind] ??= this.sort(kind));
    if (known.changed.size) {
      known.documents = known.documents.slice();
      for (const id of known.changed) {
        const place = known.places.get(id);
        const document = this[kind].get(id);
        if (place !== undefined && document) known.documents[place] = document;
      }
      known.changed.clear();
    }
    return known;
  }

  /**
   * @param {Kind} kind
   * @returns {Order}
   */
  sort(kind) {
    const documents = [...this.table(kind).values()].sort(byName);
    const places = new Map(documents.map((document, place) => [document.id, place]));
    return { documents, places, names: new Map(documents.map(({ name = "" }, place) => [name, place])), changed: new Set() };
  }

  /**
   * Computes a value once for each version of the state.
   * @template Value
   * @param {string} key
   * @param {() => Value} compute
   * @returns {Value}
   */
  once(key, compute) {
    const known = this.cache.get(key);
    if (known?.version === this.version) return known.value;
    const value = compute();
    this.cache.set(key, { version: this.version, value });
    return value;
  }

  /**
   * The machines of a server, ordered by name.
   * @param {string} server
   */
  machinesOn(server) {
    return this.once(`machines on ${server}`, () => [...(this.census.servers.get(server)?.values() ?? [])].sort(byName));
  }

  /**
   * The version of a reading whose cost grows with the machines. In a large pool it follows the clock instead of each change.
   * @param {number} machinesPerSecond
   */
  pacedIndex(machinesPerSecond) {
    const seconds = Math.floor(this.machines.size / machinesPerSecond);
    return seconds ? Math.floor(Date.now() / 1000 / seconds) : this.index;
  }

  /**
   * The volume that servers open under a path.
   * @param {string | undefined} path
   */
  volumeAt(path) {
    if (!path) return undefined;
    return this.once("volumes by path", () => new Map(this.list("volumes").map((volume) => [volume.path, volume]))).get(path);
  }

  /**
   * Whether a list has not been read yet for this earlier moment. It must not look empty then.
   * @param {Kind} kind
   */
  lacks(kind) {
    return this.isPast && !this.extras.includes(kind);
  }

  /** @param {string} server */
  countMachinesOn(server) {
    return this.census.servers.get(server)?.size ?? 0;
  }

  /** Whether the pool takes changes now. Otherwise `blockedReason` says why not. */
  get blockedReason() {
    if (this.isPast) return "You see an earlier moment. Go back to now to change something.";
    if (this.connection === "lost") return "There is no connection to the pool.";
    if (this.connection === "connected" && !this.master) return "The pool has no master, so nothing can be changed.";
    return null;
  }
}

/** The state of this moment. */
export const now = new PoolView();
export const PoolContext = createContext(now);

/** The state that the screen shows. The component is drawn again after each change. */
export function usePool() {
  const view = useContext(PoolContext);
  useChanges(view);
  return view;
}

/**
 * Draws the component again after each change of a view.
 * @param {PoolView} view
 */
export function useChanges(view) {
  const [, setVersion] = useState(0);
  // An effect after the picture would miss the changes until then.
  useLayoutEffect(() => view.subscribe(() => setVersion((version) => version + 1)), [view]);
}

/**
 * Waits until the stream has the result of a request, so that the next screen can show it.
 * @template {{ meta: API.Meta }} Written
 * @param {Written} answer
 * @returns {Promise<Written>}
 */
export function arrival(answer) {
  return new Promise((arrive) => {
    const check = () => {
      if (now.index < answer.meta.index && now.connection === "connected") return;
      stop();
      arrive(answer);
    };
    const stop = now.subscribe(check);
    check();
  });
}

/** Whether this tab needs more than the first machines. */
let needsAll = false;

/** Lets the feed read the machines and volumes that the first page has left out. */
export function readAllMachines() {
  if (needsAll) return;
  needsAll = true;
  // Otherwise `connect` or `receive` does that.
  if (now.lastName && hasLists()) send({ command: "complete" });
}

// People will probably search or open a machine next, so the reading begins before their click.
for (const kind of ["pointermove", "pointerdown", "keydown", "wheel"])
  addEventListener(kind, readAllMachines, { once: true, passive: true });

/** The stream begins after the first rows are on the screen, because thousands of documents would delay them. A hidden tab draws nothing. */
const nextPicture = () =>
  new Promise((end) => {
    setTimeout(end, LONGEST_PICTURE);
    setTimeout(() => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(end))));
  });

/** @param {FeedMessage} message */
function receive({ state, change }) {
  if (change?.lastName && needsAll) send({ command: "complete" });
  if (change) now.take(change);
  if (state) {
    now.connection = state;
    now.changed();
  }
}

/** @type {(message: FeedCommand) => void} */
let stream;
/** @param {FeedCommand} message */
const send = (message) => (stream ??= openStream(receive, hasLists))(message);

watchMoves(() => Boolean(now.pool?.address) && now.connection !== "signed-out");
moves.addEventListener("move", () => send({ command: "reconnect" }));

/** A number that grows with each move of the pool's address. An effect that depends on it opens its socket again. */
export function useMoves() {
  const [count, setCount] = useState(0);
  useLayoutEffect(() => {
    const note = () => setCount((former) => former + 1);
    moves.addEventListener("move", note);
    return () => moves.removeEventListener("move", note);
  }, []);
  return count;
}

/** Only the feed sets the index. */
const hasLists = () => now.index > 0;

/** Changes with each login and log-out, so that a late answer never shows the machines of another account. */
let login = 0;

/**
 * Connects this tab with the stream. `isNew`: somebody has just logged in, so the stream must begin again.
 * @param {Session["features"]} features @param {boolean} isNew
 */
export async function connect(features, isNew) {
  now.clear();
  login += 1;
  const own = login;
  // The stream reports all problems.
  const page = isNew ? undefined : await firstMachines.catch(() => undefined);
  if (page && own === login) {
    if (page.next) readCounts(own);
    now.take({ machines: page.machines, lastName: page.next ?? null });
    await nextPicture();
  }
  // Without a master, the page may soon have nothing but its last known state.
  const first = page?.next && page.meta.master && !needsAll ? page : undefined;
  if (own === login) send({ command: isNew ? "start" : "join", features, first });
}

/**
 * The counts of the first picture must not wait for the feed.
 * @param {number} own
 */
async function readCounts(own) {
  const pool = await get("/pool", { consistency: "stale" }).catch(() => undefined);
  if (pool && own === login && !hasLists()) now.take({ pool });
}

export function disconnect() {
  send({ command: "stop" });
  login += 1;
  now.clear();
}
