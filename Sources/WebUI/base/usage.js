// The measured load (GET /v1/usage). The stream does not have it, so the pages ask again and again while the tab is visible.
import { useEffect, useState } from "./preact.js";
import { get } from "./api.js";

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

/** @typedef {Exclude<keyof API.Usage, "times" | "missing">} Measure */
/** @typedef {{ period: Period, times: number[], missing?: string[], values: (measure: Measure) => Array<number | null> }} Load */

/**
 * Reads the load from its first measurement to its last one. If a shorter period has them all, that period gives finer steps.
 * @param {Query<"GET", "/usage">} query @param {Period} period @param {AbortSignal} signal
 * @returns {Promise<Load>}
 */
export async function readLoad(query, period, signal) {
  const usage = await get("/usage", { ...query, from: `${period.seconds}s`, step: `${period.step}s` }, signal);
  const always = query.repository ? usage.jobTraffic : usage.processors;
  const measured = usage.times.flatMap((_, at) => (typeof always?.[at] === "number" ? [at] : []));
  const [first, end] = measured.length ? [measured[0], measured[measured.length - 1] + 1] : [0, 0];
  // The longer periods have only complete hours, so they are empty in the first hour.
  const latest = usage.times.at(-1);
  const age = latest && measured.length ? latest - usage.times[first] + period.step : Math.min(period.seconds, DAY.seconds);
  const enough = PERIODS.find(({ seconds }) => seconds >= age);
  if (enough && enough.seconds < period.seconds) return readLoad(query, enough, signal);
  const times = usage.times.slice(first, end);
  return { period, times, missing: usage.missing, values: (measure) => usage[measure]?.slice(first, end) ?? times.map(() => null) };
}

/**
 * Reads the used share of the virtual CPUs of all running machines, as the average of the last 10 minutes.
 * `version` grows when the rows must be drawn again.
 * @param {boolean} isMeasured
 */
export function useProcessorShares(isMeasured) {
  const [permilles] = useState(() => /** @type {Map<number, number>} */ (new Map()));
  const [version, setVersion] = useState(0);
  const ticks = useTicks(MEASURING_STEP);
  useEffect(() => {
    if (!isMeasured) return undefined;
    const controller = new AbortController();
    // The first rows come first. After a failure, the former values stay until the next answer.
    const timer = setTimeout(async () => {
      const answer = await get("/usage/machines", { wholePool: "true" }, controller.signal).catch(() => {});
      if (!answer) return;
      permilles.clear();
      for (const { id, processorsPermille } of answer.machines) permilles.set(id, processorsPermille);
      setVersion((number) => number + 1);
    }, 400);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [ticks, isMeasured]);
  /** @param {API.Machine} machine */
  const shareOf = ({ id, status, requirements }) => {
    const permille = isMeasured && status === "Running" ? permilles.get(id) : undefined;
    return permille === undefined ? undefined : Math.min(1, permille / 1000 / requirements.virtualCPUs);
  };
  return { shareOf, version };
}
