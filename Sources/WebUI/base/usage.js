// The measured load (GET /v1/usage). The stream does not have it, so the pages ask again and again while the tab is visible.
import { useEffect, useState } from "./preact.js";
import { get, request } from "./api.js";
import { now } from "./pool.js";

/** The servers measure once in this time. */
export const MEASURING_STEP = 15000;

/** @typedef {{ id: string, word: string, seconds: number, step: number }} Period */

/** @type {Period[]} */
export const PERIODS = [
  { id: "hour", word: "Hour", seconds: 3600, step: 15 },
  { id: "day", word: "Day", seconds: 86400, step: 300 },
  { id: "week", word: "Week", seconds: 7 * 86400, step: 3600 },
  { id: "year", word: "Year", seconds: 365 * 86400, step: 86400 },
];
const DAY = PERIODS[1];

/**
 * A number that grows after each `pause`, unless nobody sees the tab.
 * @param {number} pause in milliseconds
 */
export function useTicks(pause) {
  const [ticks, setTicks] = useState(0);
  useEffect(() => {
    const tick = () => document.hidden || setTicks((number) => number + 1);
    const timer = setInterval(tick, pause);
    document.addEventListener("visibilitychange", tick);
    return () => {
      clearInterval(timer);
      document.removeEventListener("visibilitychange", tick);
    };
  }, [pause]);
  return ticks;
}

/** @typedef {"processors" | "memory" | "diskRead" | "diskWritten" | "networkReceived" | "networkSent"} Measure */
/** @typedef {{ period: Period, times: number[], missing?: string[], values: (measure: Measure) => number[] }} Load */

/**
 * Reads the load from its first measurement to its last one. If a shorter period has them all, that period gives finer steps.
 * @param {Query<"GET", "/usage">} query @param {Period} period @param {AbortSignal} signal
 * @returns {Promise<Load>}
 */
export async function readLoad(query, period, signal) {
  const usage = await get("/usage", { ...query, from: `${period.seconds}s`, step: `${period.step}s` }, signal);
  const measured = usage.times.flatMap((_, at) => (usage.processors[at] === null ? [] : [at]));
  const [first, end] = measured.length ? [measured[0], measured.at(-1) + 1] : [0, 0];
  // The longer periods have only complete hours, so they are empty in the first hour.
  const age = measured.length ? usage.times.at(-1) - usage.times[first] + period.step : Math.min(period.seconds, DAY.seconds);
  const enough = PERIODS.find(({ seconds }) => seconds >= age);
  if (enough?.seconds < period.seconds) return readLoad(query, enough, signal);
  const times = usage.times.slice(first, end);
  return { period, times, missing: usage.missing, values: (measure) => usage[measure]?.slice(first, end) ?? times.map(() => null) };
}

const LIST_PAUSE = 2 * MEASURING_STEP;
/** The list asks for single machines only after the scrolling has rested for this time. */
const REST = 400;

/**
 * The used share of the virtual CPUs of the machines in a list, as the average of the last 10 minutes.
 * One answer has the machines of the answering server. Each other machine needs a request, so only the drawn rows get one.
 */
export class ProcessorShares {
  /** @type {Map<number, { share?: number, at: number }>} */ known = new Map();
  /** @type {Set<number>} */ wanted = new Set();
  controller = new AbortController();

  /** @param {() => void} onChange */
  constructor(onChange) {
    this.onChange = onChange;
  }

  /** @param {API.Machine} machine */
  of(machine) {
    if (machine.status !== "Running") return undefined;
    if (this.isOld(machine.id)) this.want(machine.id);
    return this.known.get(machine.id)?.share;
  }

  /** @param {number} id */
  isOld(id) {
    return !(performance.now() - this.known.get(id)?.at < LIST_PAUSE / 2);
  }

  /** @param {number} id */
  want(id) {
    if (this.wanted.has(id)) return;
    this.wanted.add(id);
    // The rows that the scrolling has passed are the oldest ones.
    if (this.wanted.size > MOST_SINGLE_SHARES) this.wanted.delete(this.wanted.values().next().value);
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.read(), REST);
  }

  async read() {
    if (this.isReading) return;
    this.isReading = true;
    const { signal } = this.controller;
    if (!(performance.now() - this.lastRead < LIST_PAUSE / 2)) {
      this.lastRead = performance.now();
      const answer = await request("GET", "/usage/machines", { signal }).catch(() => {});
      for (const { id, processorsPermille } of answer ? answer.machines : []) {
        const cpus = now.machines.get(id)?.requirements.virtualCPUs;
        if (cpus) this.known.set(id, { share: Math.min(1, processorsPermille / 1000 / cpus), at: performance.now() });
      }
      this.onChange();
    }
    while (this.wanted.size && !signal.aborted) {
      const id = [...this.wanted].at(-1);
      if (this.isOld(id)) this.known.set(id, { share: await readShare(now.machines.get(id), signal), at: performance.now() });
      this.wanted.delete(id);
      if (this.wanted.size % 10 === 0) this.onChange();
    }
    this.isReading = false;
  }

  stop() {
    clearTimeout(this.timer);
    this.controller.abort();
  }
}

/** A longer list cannot be ordered by these shares. */
export const MOST_SINGLE_SHARES = 60;

/** @param {API.Machine | undefined} machine @param {AbortSignal} signal */
async function readShare(machine, signal) {
  if (machine?.status !== "Running" || now.blockedReason || !now.named("servers", machine.server)?.isReachable) return undefined;
  const usage = await get("/usage", { vm: machine.name, server: machine.server, from: "600s", step: "60s" }, signal).catch(() => {});
  const shares = usage ? usage.processors.filter((share) => share !== null) : [];
  return shares.length ? shares.reduce((sum, share) => sum + share) / shares.length : undefined;
}

/** Returns the shares, and a number that grows when the rows must be drawn again. */
export function useProcessorShares() {
  const [changes, setChanges] = useState(0);
  const [shares] = useState(() => new ProcessorShares(() => setChanges((number) => number + 1)));
  useEffect(() => () => shares.stop(), []);
  return { shares, version: changes + useTicks(LIST_PAUSE) };
}
