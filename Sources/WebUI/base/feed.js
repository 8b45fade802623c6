// The live state of the pool: all documents first, then each change. It runs in a worker that all tabs share, because browsers open only
// six connections to a server.
import { get, getList } from "./api.js";

/** @type {Kind[]} */
const KINDS = ["machines", "servers", "tasks", "rules"];
/** @type {Kind[]} */
const STORAGE_KINDS = ["repositories", "volumes", "templates"];
/**
 * The lists that grow with the machines. A feed that begins with the first machines reads them only on demand.
 * @type {Kind[]}
 */
const LONG_KINDS = ["machines", "volumes"];
const STALE = /** @type {const} */ ({ consistency: "stale" });
/** The server sends a pulse every two seconds. After this time without one, the connection is dead. */
const SILENCE = 7000;
const RETRY = 1000;

/** @param {Problem} problem */
const isRefusal = ({ status }) => status === 401 || status === 403;

/**
 * Publishes messages: `{ state }` with connected, lost or signed-out, and `{ change }` with documents, as in GET /v1/watch.
 * An empty message shows that the feed is still reading.
 */
export class PoolFeed {
  /** @type {ConnectionState} */
  state = "signed-out";
  /** @type {{ [K in Kind]?: Map<number, Listed> }} */
  documents;
  /** @type {Pick<Change, "index" | "master" | "age">} */
  latest;
  /** @type {API.Pool | undefined} Undefined until the lists were read. */
  pool;
  /**
   * Set while the feed has only the machines up to `lastName`, and the documents that the stream has brought since. `gone` has the kinds
   * and ids of those that the stream has removed.
   * @type {{ lastName: string, gone: Set<string>, isReading?: boolean } | undefined}
   */
  part;
  kinds = KINDS;

  /** @param {(message: FeedMessage) => void} publish */
  constructor(publish) {
    this.publish = publish;
    this.run = 0;
    this.misses = 0;
    this.clear();
  }

  clear() {
    this.documents = {};
    this.latest = { index: 0, master: null, age: null };
    this.pool = undefined;
    this.part = undefined;
  }

  /**
   * Begins again for the account that is logged in now. `first`: the first page of the machines, if that is enough for now.
   * @param {Session["features"]} features @param {FirstPage} [first]
   */
  start(features, first) {
    this.stop();
    this.kinds = features.includes("storage") ? [...KINDS, ...STORAGE_KINDS] : KINDS;
    this.load(this.run, first);
  }

  stop() {
    this.run += 1;
    this.source?.close();
    clearTimeout(this.silence);
    this.clear();
    this.state = "signed-out";
    this.isPaused = false;
  }

  /** Closes the stream, and keeps what is known. */
  pause() {
    if (this.state !== "connected") return;
    this.isPaused = true;
    this.run += 1;
    this.source?.close();
    clearTimeout(this.silence);
  }

  resume() {
    // A server without a master says of some machines that nobody knows whether they run. No log entry tells that this is over.
    if (this.isPaused) this.latest.master ? this.watch(this.run) : this.load(this.run);
    this.isPaused = false;
  }

  /** Opens the stream again at once, because another server answers now. */
  reconnect() {
    if (this.state === "signed-out" || this.isPaused) return;
    this.run += 1;
    this.misses = 0;
    this.source?.close();
    clearTimeout(this.silence);
    if (this.latest.master) this.watch(this.run);
    else this.load(this.run);
  }

  /** Everything that is known. It replaces all that a tab has. */
  whole() {
    if (!this.pool) return undefined;
    const lists = Object.fromEntries(Object.entries(this.documents).map(([kind, known]) => [kind, [...known.values()]]));
    return this.shown({ ...this.latest, pool: this.pool, lastName: this.part?.lastName ?? null, isComplete: !this.part, ...lists });
  }

  /**
   * Leaves out the documents beyond the part, because their lists have gaps. A machine leaves the part by a new name.
   * @param {Change} change
   * @returns {Change}
   */
  shown(change) {
    if (!this.part) return change;
    const { lastName } = this.part;
    const { machines = [], gone } = change;
    const beyond = machines.filter(({ name }) => name > lastName).map(({ id }) => id);
    return {
      ...change,
      machines: machines.filter(({ name }) => name <= lastName),
      volumes: [],
      gone: { ...gone, machines: [...(gone?.machines ?? []), ...beyond] },
    };
  }

  /** @param {ConnectionState} state */
  report(state) {
    this.state = state;
    this.publish({ state });
  }

  /** @param {Kind[]} kinds */
  readLists(kinds) {
    return Promise.all(kinds.map(async (kind) => ({ kind, ...(await getList(kind, STALE, () => this.publish({}))) })));
  }

  /**
   * Reads the lists, and publishes them together. So no screen counts or searches in a list that is still arriving.
   * @param {number} run @param {FirstPage} [first]
   */
  async load(run, first) {
    const isCurrent = () => run === this.run;
    try {
      const kinds = this.kinds.filter((kind) => !(first && LONG_KINDS.includes(kind)));
      const [pool, lists] = await Promise.all([get("/pool", STALE), this.readLists(kinds)]);
      if (!isCurrent()) return;
      if (first) lists.push({ kind: "machines", documents: first.machines, index: first.meta.index });
      this.documents = Object.fromEntries(lists.map(({ kind, documents }) => [kind, new Map(documents.map((one) => [one.id, one]))]));
      this.part = first?.next ? { lastName: first.next, gone: new Set() } : undefined;
      this.pool = pool;
      const index = Math.min(pool.meta.index, ...lists.map((list) => list.index));
      this.latest = { index, master: pool.meta.master ?? null, age: this.latest.age };
      this.publish({ change: this.whole() });
      this.watch(run);
    } catch (problem) {
      if (!isCurrent()) return;
      if (isRefusal(problem)) return this.report("signed-out");
      this.report("lost");
      setTimeout(() => isCurrent() && this.load(run), RETRY);
    }
  }

  /** Reads the documents beyond the part. The stream goes on meanwhile, so it decides about each document that it has mentioned. */
  async readRest() {
    const { part } = this;
    if (!part || part.isReading) return;
    part.isReading = true;
    try {
      const lists = await this.readLists(this.kinds.filter((kind) => LONG_KINDS.includes(kind)));
      if (part !== this.part) return;
      for (const { kind, documents } of lists) {
        const known = (this.documents[kind] ??= new Map());
        for (const one of documents) if (!known.has(one.id) && !part.gone.has(`${kind} ${one.id}`)) known.set(one.id, one);
      }
      this.part = undefined;
      this.publish({ change: this.whole() });
    } catch (problem) {
      if (part !== this.part) return;
      if (isRefusal(problem)) return this.report("signed-out");
      part.isReading = false;
      setTimeout(() => part === this.part && this.readRest(), RETRY);
    }
  }

  /** @param {number} run */
  watch(run) {
    const source = new EventSource(`/v1/watch?since=${this.latest.index}`);
    let hasOpened = false;
    const retry = () => {
      source.close();
      clearTimeout(this.silence);
      if (run !== this.run) return;
      this.report("lost");
      // A stream that does not even open may have an index that is too old, or a session that has ended. Reading the lists tells. If the
      // server has too many streams, only a longer wait helps.
      this.misses = hasOpened ? 0 : this.misses + 1;
      const next = () => (hasOpened && this.latest.master ? this.watch(run) : this.load(run));
      setTimeout(() => run === this.run && next(), RETRY * Math.min(30, 2 ** Math.max(0, this.misses - 1)));
    };
    source.onerror = retry;
    source.onmessage = (message) => {
      if (run !== this.run) return source.close();
      if (!hasOpened) this.report("connected");
      hasOpened = true;
      clearTimeout(this.silence);
      this.silence = setTimeout(retry, SILENCE);
      this.take(JSON.parse(message.data));
    };
    this.silence = setTimeout(retry, SILENCE);
    this.source = source;
  }

  /** @param {Change} change */
  take(change) {
    for (const kind of this.kinds) {
      const known = (this.documents[kind] ??= new Map());
      for (const document of change[kind] ?? []) known.set(document.id, document);
      for (const id of change.gone?.[kind] ?? []) {
        known.delete(id);
        if (LONG_KINDS.includes(kind)) this.part?.gone.add(`${kind} ${id}`);
      }
    }
    if (change.pool) this.pool = change.pool;
    const { index = this.latest.index, master = this.latest.master, age = this.latest.age } = change;
    this.latest = { index, master, age };
    this.publish({ change: this.shown(change) });
  }
}
