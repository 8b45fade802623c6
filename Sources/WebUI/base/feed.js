// The live state of the pool: all documents first, then each change. It runs in a worker that all tabs share, because browsers open only
// six connections to a server.
import { get, getList } from "./api.js";

/** @type {Kind[]} */
const KINDS = ["machines", "servers", "tasks", "rules"];
/** @type {Kind[]} */
const STORAGE_KINDS = ["repositories", "volumes", "templates"];
/** The server sends a pulse every two seconds. After this time without one, the connection is dead. */
const SILENCE = 7000;
const RETRY = 1000;

/** Publishes messages: `{ state }` with connected, lost or signed-out, and `{ change }` with documents, as in GET /v1/watch. */
export class PoolFeed {
  /** @type {ConnectionState} */
  state = "signed-out";
  /** @type {KnownDocuments} */
  documents;
  /** @type {Pick<Change, "index" | "master" | "age">} */
  latest;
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
    this.isComplete = false;
  }

  /**
   * Begins again for the account that is logged in now. `known`: documents that are there already, for each kind.
   * @param {Session["features"]} features @param {KnownDocuments} known
   */
  start(features, known = {}) {
    this.stop();
    this.documents = known;
    this.kinds = features.includes("storage") ? [...KINDS, ...STORAGE_KINDS] : KINDS;
    this.load(this.run);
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

  /** Everything that is known, for a tab that has just opened. */
  whole() {
    const lists = Object.entries(this.documents).map(([kind, known]) => [kind, [...known.values()]]);
    return { ...this.latest, pool: this.pool, isComplete: this.isComplete, ...Object.fromEntries(lists) };
  }

  /** @param {ConnectionState} state */
  report(state) {
    this.state = state;
    this.publish({ state });
  }

  /**
   * Reads all lists. The first time, each page is shown at once. Later only the differences count.
   * @param {number} run
   */
  async load(run) {
    const isCurrent = () => run === this.run;
    try {
      const query = /** @type {const} */ ({ consistency: "stale" });
      const readList = async (/** @type {Kind} */ kind) => {
        const found = (/** @type {Listed[]} */ page) => isCurrent() && !this.isComplete && this.take({ [kind]: page });
        const { documents, index } = await getList(kind, query, found);
        return { kind, documents, index };
      };
      const reading = Promise.all(this.kinds.map(readList));
      const [pool, lists] = await Promise.all([get("/pool", query), reading]);
      if (!isCurrent()) return;
      /** @type {Change & Required<Pick<Change, "gone">>} */
      const change = {
        index: Math.min(pool.meta.index, ...lists.map((list) => list.index)),
        master: pool.meta.master ?? null,
        pool,
        gone: {},
        isComplete: true,
      };
      for (const { kind, documents } of lists) {
        const found = new Set(documents.map((document) => document.id));
        // The first time, all pages were published already.
        if (this.isComplete) Object.assign(change, { [kind]: documents });
        change.gone[kind] = [...(this.documents[kind]?.keys() ?? [])].filter((id) => !found.has(id));
      }
      this.isComplete = true;
      this.take(change);
      this.watch(run);
    } catch (problem) {
      if (!isCurrent()) return;
      if (problem.status === 401 || problem.status === 403) return this.report("signed-out");
      this.report("lost");
      setTimeout(() => isCurrent() && this.load(run), RETRY);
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
      for (const id of change.gone?.[kind] ?? []) known.delete(id);
    }
    if (change.pool) this.pool = change.pool;
    const { index = this.latest.index, master = this.latest.master, age = this.latest.age } = change;
    this.latest = { index, master, age };
    this.publish({ change });
  }
}
