// Requests to the pool's API. The browser sends the session in a cookie that scripts cannot read.

/** The reason why a request failed. `message` says what happened, and `remedy` what to do. */
export class Problem extends Error {
  /** @param {Partial<Omit<API.Problem, "type">> & { type?: string }} document */
  constructor(document) {
    super(document.detail || document.title);
    this.name = "Problem";
    this.status = document.status ?? 0;
    this.type = document.type?.split(":").pop() ?? "";
    this.title = document.title ?? "The request failed";
    this.remedy = document.remedy;
    this.document = document;
  }
}

const connectionLost = () =>
  new Problem({
    title: "No connection",
    detail: "The server did not answer.",
    remedy: { text: "Try again when the connection is back." },
  });

const outcomeUnknown = () =>
  new Problem({
    type: "outcome-unknown",
    title: "No connection",
    detail: "The server did not answer, so the result is unknown.",
    remedy: { text: "Check the result when the connection is back." },
  });

/**
 * These functions get the warnings of each answer that has some.
 * @type {Set<(warnings: API.Finding[]) => void>}
 */
export const warningListeners = new Set();

/** @type {string | undefined} */
let givenReason;

/**
 * The requests that `work` sends before its first `await` get this reason. Work that sends later asks `presentReason` first.
 * @template Result
 * @param {string | undefined} reason @param {() => Result} work
 */
export function withReason(reason, work) {
  givenReason = reason;
  try {
    return work();
  } finally {
    givenReason = undefined;
  }
}
export const presentReason = () => givenReason;

/** Gets the event `move` when another server answers at the address of this page (see moves.js). */
export const moves = new EventTarget();

/**
 * Fetches a whole answer. Returns nothing after a move, because a server without power would never end the request.
 * @param {string} address @param {RequestInit} options
 */
export async function fetchUntilMove(address, { signal, ...options }) {
  signal?.throwIfAborted();
  const controller = new AbortController();
  const abort = () => controller.abort();
  signal?.addEventListener("abort", abort);
  moves.addEventListener("move", abort);
  try {
    const answer = await fetch(address, { ...options, signal: controller.signal });
    return { answer, text: await answer.text() };
  } catch (error) {
    signal?.throwIfAborted();
    if (controller.signal.aborted) return undefined;
    throw error;
  } finally {
    signal?.removeEventListener("abort", abort);
    moves.removeEventListener("move", abort);
  }
}

/**
 * Sends a request and returns the answer's document. `path` begins after /v1. Throws a Problem.
 * @template {Method} M
 * @template {Path<M>} P
 * @param {M} method
 * @param {P} path
 * @param {{ body?: RequestBody<M, P>, query?: Query<M, P>, reason?: string, match?: string, signal?: AbortSignal }} options
 * @returns {Promise<Answer<M, P>>}
 */
export async function request(method, path, { body, query, reason = givenReason, match, signal } = {}) {
  /** @type {Record<string, string>} */
  const headers = {};
  if (body !== undefined) headers["Content-Type"] = "application/json";
  if (match) headers["If-Match"] = match;
  // A browser sends each character of a header as one byte, and the pool reads UTF-8.
  if (reason?.trim()) headers["Ovm-Reason"] = String.fromCharCode(...new TextEncoder().encode(reason.trim()));
  // The pool does a repeated write only once, so a lost answer does no harm.
  if (method !== "GET" && !path.startsWith("/session")) headers["Idempotency-Key"] = crypto.randomUUID();
  // A list repeats its parameter. URLSearchParams writes a space as +, but the pool reads a + as itself.
  const pairs = Object.entries(query ?? {}).flatMap(([name, values]) => [values].flat().map((one) => [name, String(one)]));
  const address = `/v1${path}${query ? `?${String(new URLSearchParams(pairs)).replaceAll("+", "%20")}` : ""}`;
  const options = { method, headers, signal, body: body === undefined ? undefined : JSON.stringify(body) };
  let whole;
  for (let attempt = 0; !whole; attempt += 1) {
    try {
      whole = await fetchUntilMove(address, options);
    } catch (error) {
      if (error.name === "AbortError") throw error;
      if (!headers["Idempotency-Key"]) throw connectionLost();
      if (attempt > 0) throw outcomeUnknown();
    }
  }
  const { answer, text } = whole;
  const isJSON = /json/.test(answer.headers.get("Content-Type") ?? "");
  const document = isJSON ? JSON.parse(text) : text;
  if (!answer.ok)
    throw new Problem(isJSON ? document : { title: answer.statusText, detail: document, status: answer.status });
  if (document?.meta?.warnings) for (const listener of warningListeners) listener(document.meta.warnings);
  return document;
}

const LONGEST_REPLAY = 30_000;
/** @type {Promise<unknown>} */
let lastReplay = Promise.resolve();

/**
 * A server restores one earlier moment at a time, and refuses a second request. So such requests wait here for their turn.
 * @template {Path<"GET">} P
 * @param {P} path
 * @param {Query<"GET", P>} [query]
 * @param {AbortSignal} [signal]
 * @returns {Promise<Answer<"GET", P>>}
 */
export function get(path, query, signal) {
  if (!(query && "at" in query) && path !== "/pool/diff") return request("GET", path, { query, signal });
  const answer = lastReplay.then(() => {
    signal?.throwIfAborted();
    // A server that was told to stop may still be busy. So only the time limit ends a request that was sent.
    return request("GET", path, { query, signal: /** @type {any} */ (AbortSignal).timeout(LONGEST_REPLAY) });
  });
  lastReplay = answer.catch(() => {});
  return answer;
}

/**
 * Reads all pages of a list. `found` gets each page as soon as it is there.
 * @template {Path<"GET">} P
 * @template {ListName<Answer<"GET", P>>} K
 * @param {P} path
 * @param {K} kind
 * @param {Query<"GET", P>} [query]
 * @param {(page: Answer<"GET", P>[K]) => unknown} found
 * @returns {Promise<{ documents: Answer<"GET", P>[K], index: number }>}
 */
export async function getAll(path, kind, query, found = () => {}) {
  /** @type {any} */
  const documents = [];
  let index = Infinity;
  for (let after = ""; ; ) {
    /** @type {any} All lists have `meta` and `next`, but the type check cannot know that here. */
    const page = await get(path, Object.assign({}, query, { limit: 1000 }, after && { after }));
    documents.push(...page[kind]);
    index = Math.min(index, page.meta?.index ?? 0);
    found(page[kind]);
    after = page.next;
    if (!after) return { documents, index };
  }
}

/**
 * The part of a path that names an object. Its type stands for a parameter, so that the type check finds the operation of a whole path.
 * @param {string | number} name
 */
export const part = (name) => /** @type {"{}"} */ (encodeURIComponent(name));

/**
 * Reads all documents of a kind that the live state has.
 * @param {Kind} kind
 * @param {Query<"GET", "/tasks">} query
 * @param {(page: Listed[]) => unknown} [found]
 * @returns {Promise<{ documents: Listed[], index: number }>}
 */
export const getList = (kind, query, found) => getAll(kind === "machines" ? "/vms" : `/${kind}`, /** @type {never} */ (kind), query, found);
