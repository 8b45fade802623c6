// The uploads of this tab. Each sends its file in pieces (tus 1.0), and goes on after a lost connection, a click on a link or a reload.
import { Problem, fetchUntilMove, part, request } from "./api.js";
import { now, readAllMachines } from "./pool.js";
import { forgetRecord, keyOf, readCopy, readRecords, saveCopy, saveRecord } from "./upload-store.js";
import { workChanged } from "./work.js";

const PIECE = 8 * 1024 * 1024;
const LONGEST_PAUSE = 10_000;
const VERSION = { "Tus-Resumable": "1.0.0" };
/** The server is busy, or has another offset. */
const PASSING = [408, 409, 429];

/** @type {Map<number, Upload>} The uploads by their tasks. */
export const uploads = new Map();
/** @type {Map<number, Upload>} The uploads that this tab takes over when their tab ends. */
const awaited = new Map();
/** @type {string | undefined} */
let account;

/** @param {BufferSource} bytes */
const sha256 = async (bytes) => btoa(String.fromCharCode(...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes))));

/**
 * Extends the digest of the bytes before `start` by the next piece.
 * @param {string} digest @param {Blob} file @param {number} start
 */
const chain = async (digest, file, start) =>
  sha256(new TextEncoder().encode(digest + (await sha256(await file.slice(start, start + PIECE).arrayBuffer()))));

/** @param {Blob} file */
const nameOf = (file) => (file instanceof File ? file.name : "");
const isFinal = (/** @type {Problem} */ { status }) => status >= 300 && status < 500 && !PASSING.includes(status);
const pause = (/** @type {number} */ failures) => new Promise((end) => setTimeout(end, Math.min(LONGEST_PAUSE, 500 * failures)));
const cancelled = () => new Problem({ type: "cancelled", title: "The upload was cancelled", detail: "The pool keeps nothing." });

export class Upload {
  /** @type {"sending" | "comparing" | "needs-file" | "cancelling" | "sent" | "failed"} */
  state = "needs-file";
  /** The share that has arrived, or that was compared, 0 to 1. */
  share = 0;
  /** @type {Problem | undefined} The reason why the upload waits or has failed. */
  problem;
  /** Whether the browser has a copy of the file for the time after a reload. */
  isKept = false;
  controller = new AbortController();
  /** Lets another tab continue the upload. */
  release = () => {};

  /** @param {import("./upload-store.js").UploadRecord} record */
  constructor(record) {
    this.record = record;
    /** @type {Promise<void>} Ends after the last byte. */
    this.done = new Promise((succeed, fail) => Object.assign(this, { succeed, fail }));
    this.done.catch(() => {});
  }
  /** @type {() => void} */ succeed;
  /** @type {(problem: Problem) => void} */ fail;

  /** @param {Partial<Upload>} some */
  set(some) {
    Object.assign(this, some);
    workChanged();
  }

  /** Ends all work on the upload in this tab. Its record stays. */
  stop(problem = cancelled()) {
    this.controller.abort();
    this.release();
    this.fail(problem);
    uploads.delete(this.record.task);
    workChanged();
  }

  /** @param {Problem} [problem] */
  forget(problem) {
    this.stop(problem);
    forgetRecord(this.record);
  }

  /** Ends the request and the task. Without an answer of the pool, the upload stays in the list, and this asks again. */
  async cancel() {
    this.controller.abort();
    const { signal } = (this.controller = new AbortController());
    this.fail(cancelled());
    saveRecord(Object.assign(this.record, { isCancelled: true }));
    this.set({ state: "cancelling", problem: undefined });
    for (let failures = 1; !signal.aborted; failures += 1) {
      try {
        await request("DELETE", `/tasks/${part(this.record.task)}`);
        return this.forget();
      } catch (problem) {
        this.set({ problem });
        if (isFinal(problem)) return;
        await pause(failures);
      }
    }
  }

  /**
   * Continues with a file that people have chosen again. Each byte that the server may have must be the same in it.
   * @param {Blob} file
   */
  async continueWith(file) {
    const { fileName, bytes, hashed, digest } = this.record;
    const { signal } = this.controller;
    let found = "";
    const isAlike = file.size === bytes && (!fileName || nameOf(file) === fileName);
    this.set({ state: "comparing", problem: undefined });
    for (let start = 0; isAlike && start < hashed && !signal.aborted; start += PIECE) {
      this.set({ share: start / hashed });
      found = await chain(found, file, start).catch(() => "unreadable");
    }
    if (signal.aborted) return;
    if (isAlike && found === digest) return this.send(file);
    const detail = `This is another file: its ${isAlike ? "content" : "name or size"} differs. Nothing of it was sent.`;
    this.set({ state: "needs-file", problem: new Problem({ type: "other-file", detail }) });
  }

  /** @param {Blob} file */
  async send(file) {
    const { signal } = this.controller;
    this.set({ state: "sending", share: 0, problem: undefined });
    if (!this.isKept && file.size > 0) saveCopy(this.record, file).then((isKept) => this.set({ isKept }));
    try {
      await this.sendPieces(file, signal);
      forgetRecord(this.record);
      this.release();
      this.set({ state: "sent" });
      this.succeed();
    } catch (problem) {
      if (signal.aborted) return;
      // The next login continues the upload.
      if (problem.status === 401) return this.stop(problem);
      if (!(problem instanceof Problem)) {
        const detail = "The browser cannot read the file any more.";
        return this.set({ state: "needs-file", isKept: false, problem: new Problem({ detail }) });
      }
      // The task has ended, and has the cause.
      if (problem.status === 410) return this.forget(problem);
      forgetRecord(this.record);
      this.release();
      this.set({ state: "failed", problem });
      this.fail(problem);
      // Without a connection, people can still cancel the task later.
      request("DELETE", `/tasks/${part(this.record.task)}`).catch(() => {});
    }
  }

  /** @param {Blob} file @param {AbortSignal} signal */
  async sendPieces(file, signal) {
    /** @param {number} end */
    const hashThrough = async (end) => {
      const { record } = this;
      while (record.hashed < Math.min(end, file.size)) {
        const digest = await chain(record.digest, file, record.hashed);
        signal.throwIfAborted();
        saveRecord(Object.assign(record, { digest, hashed: Math.min(file.size, record.hashed + PIECE) }));
      }
    };
    /** @type {number | undefined} Only the server knows how much of an interrupted piece has arrived. */
    let offset;
    for (let failures = 0; offset !== file.size; ) {
      if (offset !== undefined) await hashThrough(offset + PIECE);
      // The next piece is read while this one is on its way.
      const [answer] = await Promise.all([this.exchange(file, offset, signal), hashThrough((offset ?? -PIECE) + 2 * PIECE)]);
      signal.throwIfAborted();
      if (answer instanceof Problem) {
        if (isFinal(answer)) throw answer;
        // A file that was changed or removed looks like a lost connection. This throws then.
        await file.slice(offset ?? 0, (offset ?? 0) + 1).arrayBuffer();
        offset = undefined;
        this.set({ problem: answer });
        await pause((failures += 1));
      } else {
        if (offset !== undefined) failures = 0;
        offset = answer;
        this.set({ share: offset / file.size, problem: undefined });
      }
    }
  }

  /**
   * Sends the piece at `offset`. Without an offset, it only asks. Returns the number of bytes that the server has.
   * @param {Blob} file @param {number | undefined} offset @param {AbortSignal} signal
   */
  async exchange(file, offset, signal) {
    const piece = offset !== undefined && {
      method: "PATCH",
      headers: { ...VERSION, "Content-Type": "application/offset+octet-stream", "Upload-Offset": String(offset) },
      body: file.slice(offset, offset + PIECE),
    };
    try {
      const whole = await fetchUntilMove(`/v1/uploads/${this.record.task}`, { headers: VERSION, redirect: "manual", signal, ...piece });
      if (!whole) return new Problem({ detail: "Another server answers now." });
      const { answer, text } = whole;
      if (answer.type === "opaqueredirect")
        return new Problem({ status: 307, detail: "This server cannot pass the file on. Open a server that sees the repository." });
      if (answer.ok) return Number(answer.headers.get("Upload-Offset") ?? JSON.parse(text).offset);
      const isJSON = /json/.test(answer.headers.get("Content-Type") ?? "");
      return new Problem(isJSON ? JSON.parse(text) : { title: `The server answered with ${answer.status}.`, status: answer.status });
    } catch {
      return new Problem({ detail: "The server does not answer." });
    }
  }

  /** Only one tab sends an upload. Waits for the turn of this tab. Returns false if the upload stops before. */
  claim() {
    return new Promise((answer) => {
      const { signal } = this.controller;
      const hold = () => new Promise((release) => answer(Boolean((this.release = () => release(undefined)))));
      navigator.locks.request(keyOf(this.record), { signal }, hold).catch(() => answer(false));
    });
  }
}

/**
 * Creates a volume, and begins to send its file. Throws if the pool refuses the volume. `signal` cancels the upload.
 * @param {Blob} file @param {API.CreateVolume} fields @param {AbortSignal} [signal]
 */
export async function beginUpload(file, fields, signal) {
  const volume = await request("POST", "/volumes", { body: { ...fields, upload: { bytes: file.size } } });
  const { task, name, kind } = volume;
  if (task === undefined) throw new Problem({ title: "The upload failed", detail: "The pool no longer waits for the file." });
  const record = { pool: now.pool?.id, account, task, volume: name, kind, fileName: nameOf(file), bytes: file.size, hashed: 0, digest: "" };
  const begun = new Upload(record);
  await begun.claim();
  saveRecord(record);
  uploads.set(task, begun);
  signal?.addEventListener("abort", () => uploads.has(task) && begun.state !== "sent" && begun.cancel());
  if (signal?.aborted) begun.cancel();
  else begun.send(file);
  return { volume, begun };
}

/** @param {import("./upload-store.js").UploadRecord} known */
async function resume(known) {
  if (uploads.has(known.task) || awaited.has(known.task)) return;
  const found = new Upload(known);
  awaited.set(known.task, found);
  const file = (await found.claim()) && (await readCopy(known));
  if (found.controller.signal.aborted) return;
  awaited.delete(known.task);
  // Another tab may have sent more meanwhile.
  const latest = readRecords().find((record) => keyOf(record) === keyOf(known));
  if (!latest) return found.release();
  found.record = latest;
  if (now.tasks.get(known.task)?.endedAt) return found.forget();
  // The request for the file belongs into a tab that people see.
  if (!file && !found.record.isCancelled && document.hidden) return found.release();
  uploads.set(known.task, found);
  found.set({ isKept: Boolean(file) });
  if (found.record.isCancelled) found.cancel();
  else if (file) found.send(file);
}

/** The task has the last word. A package stays in the list, because people still want to make something of it. */
function followTasks() {
  for (const [id, known] of uploads) {
    const task = now.tasks.get(id);
    if (!task?.endedAt || known.state === "failed") continue;
    if (task.status === "failed") known.forget(new Problem({ title: "The upload failed", detail: task.cause, remedy: task.remedy }));
    else if (task.status === "cancelled") known.forget();
    else if (known.state === "sending") continue;
    else if (known.state !== "sent" || known.record.kind !== "package" || !now.named("volumes", known.record.volume)) known.forget();
  }
}

/**
 * Continues the unfinished uploads of an account. Returns the function that stops them at the end of the session.
 * @param {string} name
 */
export function runUploads(name) {
  account = name;
  let hasResumed = false;
  if (readRecords().length) readAllMachines();
  const resumeAll = () => {
    if (hasResumed) for (const record of readRecords()) if (record.pool === now.pool?.id && record.account === name) resume(record);
  };
  window.addEventListener("storage", resumeAll);
  document.addEventListener("visibilitychange", resumeAll);
  const unsubscribe = now.subscribe(() => {
    if (!now.isComplete) return;
    followTasks();
    if (hasResumed) return;
    hasResumed = true;
    for (const record of readRecords()) {
      const task = now.tasks.get(record.task);
      // A missing task is older than the list, or newer than the state of this server.
      const isOver = task ? task.endedAt : record.account === name && record.task <= now.index;
      if (record.pool !== now.pool?.id || isOver) forgetRecord(record);
    }
    resumeAll();
  });
  return () => {
    unsubscribe();
    window.removeEventListener("storage", resumeAll);
    document.removeEventListener("visibilitychange", resumeAll);
    account = undefined;
    const problem = new Problem({ title: "The session has ended", detail: "Log in to continue the upload." });
    for (const known of [...uploads.values(), ...awaited.values()]) known.stop(problem);
    awaited.clear();
  };
}

window.addEventListener("beforeunload", (event) => {
  if ([...uploads.values()].some(({ state, isKept }) => state === "sending" && !isKept)) event.preventDefault();
});
