// What the pages know about the pool. Every screen draws from a PoolView: the live one, or one of an earlier moment.
import { createContext, useContext, useLayoutEffect, useState } from "./preact.js";
import { Census } from "./census.js";
import { firstMachines } from "./first.js";
import { openStream } from "./stream.js";

const KINDS = ["machines", "servers", "tasks", "rules", "repositories", "volumes", "templates"];
/** As soon as everything is there, screens are drawn at most ten times in a second, however fast the pool changes. */
const SHORTEST_PAUSE = 100;
const LONGEST_PICTURE = 300;
const byName = (a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0);

export class PoolView {
  constructor({ isPast = false } = {}) {
    this.isPast = isPast;
    this.listeners = new Set();
    this.version = 0;
    this.lastDrawn = 0;
    this.clear();
  }

  clear() {
    for (const kind of KINDS) this[kind] = new Map();
    Object.assign(this, { pool: null, index: 0, master: null, age: null, connection: "loading", isComplete: false });
    this.orders = {};
    this.cache = new Map();
    this.census = new Census();
  }

  forget(kind) {
    this[kind].clear();
    delete this.orders[kind];
    if (kind === "machines") this.census = new Census();
  }

  /** Takes the documents of another view. The order and the census come with them, because they take long to make. */
  copy(view, kinds) {
    for (const kind of kinds) {
      this[kind] = new Map(view[kind]);
      this.orders[kind] = { ...view.order(kind), changed: new Set() };
    }
    this.census = view.census.copy();
  }

  /** Takes documents of GET /v1/watch. */
  take(change) {
    for (const kind of KINDS) {
      for (const document of change[kind] ?? []) {
        const known = this[kind].get(document.id);
        if (kind === "machines") this.census.replace(document.id, known, document);
        if (known && known.name === document.name) this.orders[kind]?.changed.add(document.id);
        else delete this.orders[kind];
        this[kind].set(document.id, document);
      }
      for (const id of change.gone?.[kind] ?? []) {
        if (kind === "machines") this.census.replace(id, this.machines.get(id));
        if (this[kind].delete(id)) delete this.orders[kind];
      }
    }
    for (const field of ["pool", "index", "master", "age", "time", "isComplete"])
      if (field in change) this[field] = change[field];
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
      this.isComplete ? Math.max(0, SHORTEST_PAUSE - (performance.now() - this.lastDrawn)) : 0,
    );
  }

  subscribe(listener) {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** All documents of a kind, ordered by name. A list that was returned never changes. */
  list(kind) {
    return this.order(kind).documents;
  }

  named(kind, name) {
    const { documents, names } = this.order(kind);
    return documents[names.get(name)];
  }

  /** Sorting 10,000 names takes time, so the order is kept until a name changes. Other changes only replace documents. */
  order(kind) {
    const known = (this.orders[kind] ??= this.sort(kind));
    if (known.changed.size) {
      known.documents = known.documents.slice();
      for (const id of known.changed) known.documents[known.places.get(id)] = this[kind].get(id);
      known.changed.clear();
    }
    return known;
  }

  sort(kind) {
    const documents = [...this[kind].values()].sort(byName);
    const places = new Map(documents.map((document, place) => [document.id, place]));
    return { documents, places, names: new Map(documents.map(({ name }, place) => [name, place])), changed: new Set() };
  }

  /** Computes a value once for each version of the state. */
  once(key, compute) {
    const known = this.cache.get(key);
    if (known?.version === this.version) return known.value;
    const value = compute();
    this.cache.set(key, { version: this.version, value });
    return value;
  }

  /** The machines of a server, ordered by name. */
  machinesOn(server) {
    return this.once(`machines on ${server}`, () => [...(this.census.servers.get(server)?.values() ?? [])].sort(byName));
  }

  /** The machines that somebody should look at, ordered by name. */
  troubledMachines() {
    return this.once("troubled machines", () => [...this.census.attention.values()].sort(byName));
  }

  /** The volume that servers open under a path. */
  volumeAt(path) {
    return this.once("volumes by path", () => new Map(this.list("volumes").map((volume) => [volume.path, volume]))).get(path);
  }

  /** Whether a list has not been read yet for this earlier moment. It must not look empty then. */
  lacks(kind) {
    return this.isPast && !this.extras.includes(kind);
  }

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

/** Draws the component again after each change of a view. */
export function useChanges(view) {
  const [, draw] = useState(0);
  // An effect after the picture would miss the changes until then.
  useLayoutEffect(() => view.subscribe(() => draw((count) => count + 1)), [view]);
}

/** Waits until the stream has the result of a request, so that the next screen can show it. */
export function arrival(answer) {
  return new Promise((arrive) => {
    const check = () => {
      if (now.index < (answer.meta?.index ?? 0) && now.connection === "connected") return;
      stop();
      arrive(answer);
    };
    const stop = now.subscribe(check);
    check();
  });
}

/** Whether the machines are those of `firstMachines`. */
let areFirst = false;

function takeFirst(page) {
  areFirst = true;
  now.take({ machines: page.machines });
}

/** The stream begins after the first rows are on the screen, because thousands of documents would delay them. A hidden tab draws nothing. */
const nextPicture = () =>
  new Promise((end) => {
    setTimeout(end, LONGEST_PICTURE);
    setTimeout(() => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(end))));
  });

function receive({ state, change }) {
  if (areFirst && (change?.machines || change?.isComplete)) {
    // The stream does not know these documents, so it would not report that one is gone.
    areFirst = false;
    now.forget("machines");
  }
  if (change) now.take(change);
  if (state) {
    now.connection = state;
    now.changed();
  }
}

let stream;
const send = (message) => (stream ??= openStream(receive, readKnown))(message);

function readKnown() {
  if (now.isComplete) return Object.fromEntries(KINDS.map((kind) => [kind, new Map(now[kind])]));
}

/** Changes with each login and log-out, so that a late answer never shows the machines of another account. */
let login = 0;

/** Connects this tab with the stream. `isNew`: somebody has just logged in, so the stream must begin again. */
export async function connect(features, isNew) {
  now.clear();
  login += 1;
  const own = login;
  // The stream reports all problems.
  const page = isNew ? undefined : await firstMachines.catch(() => undefined);
  if (page && own === login) {
    takeFirst(page);
    await nextPicture();
  }
  if (own === login) send({ command: isNew ? "start" : "join", features });
}

export function disconnect() {
  send({ command: "stop" });
  login += 1;
  now.clear();
}
