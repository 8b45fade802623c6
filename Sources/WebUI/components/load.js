// Load over time: large charts with axes, and the small ones on the page of a machine.
import { html, useEffect, useRef } from "../base/preact.js";
import { readRoute, setQuery } from "../base/route.js";
import { useSession } from "../base/session.js";
import { MEASURING_STEP, PERIODS, readLoad, useTicks } from "../base/usage.js";
import { moment, size } from "../base/words.js";
import { Card, useReading, useStyleSheet } from "./basics.js";

/** @typedef {import("../base/usage.js").Load} Load */
/** @typedef {import("../base/usage.js").Period} Period */
/** @typedef {{ title: string, isShare?: boolean, lines: Array<[import("../base/usage.js").Measure, string]> }} Subject */

const HEIGHT = 180;
const COLOURS = ["--accent", "--second-line"];
/** Only the chart of an hour changes visibly in less time. */
const SLOW_REFRESH = 300000;
const [clock, exactClock, date] = /** @type {Intl.DateTimeFormatOptions[]} */ ([
  { hour: "2-digit", minute: "2-digit", hourCycle: "h23" },
  { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" },
  { day: "numeric", month: "short" },
]).map((options) => new Intl.DateTimeFormat(undefined, options));

/** @type {Record<string, Subject>} */
const SUBJECTS = {
  shares: { title: "CPU and memory", isShare: true, lines: [["processors", "CPU"], ["memory", "Memory"]] },
  cpu: { title: "CPU", isShare: true, lines: [["processors", "used"]] },
  memory: { title: "Memory", isShare: true, lines: [["memory", "allocated"]] },
  disk: { title: "Disk", lines: [["diskRead", "read"], ["diskWritten", "written"]] },
  network: { title: "Network", lines: [["networkReceived", "in"], ["networkSent", "out"]] },
};

/** @param {number} bytes in a second */
function rate(bytes) {
  const power = Math.max(0, Math.min(3, Math.floor(Math.log10(bytes) / 3)));
  const amount = bytes / 1000 ** power;
  return `${amount < 10 ? Math.round(10 * amount) / 10 : Math.round(amount)} ${["B", "kB", "MB", "GB"][power]}/s`;
}

/** @param {Subject} subject @param {number | null | undefined} value */
const wordOf = ({ isShare }, value) => (typeof value !== "number" ? "–" : isShare ? `${Math.round(100 * value)} %` : rate(value));

/**
 * The upper end of a chart. An idle device must not look busy, so it is at least 10 kB/s.
 * @param {Subject} subject @param {number} most
 */
const ceiling = ({ isShare }, most) => (isShare ? 1 : Math.max(10000, 1.15 * most));

/**
 * Reads the load of the period that the address names, and keeps it up to date.
 * @param {Query<"GET", "/usage">} query @param {string} standard the period if the address names none
 */
function useLoad(query, standard) {
  const named = (/** @type {string} */ wanted) => PERIODS.find(({ id }) => id === wanted);
  const chosen = named(readRoute().query.get("period")) ?? named(standard);
  const question = `${chosen.id} ${query.vm} ${query.server}`;
  // A year with only minutes in it is refreshed like an hour, and without the expensive request for the year.
  /** @type {Ref<{ question: string, period: Period, at: number }>} */
  const found = useRef();
  const read = async (/** @type {AbortSignal} */ signal) => {
    const isKnown = found.current?.question === question && Date.now() - found.current.at < SLOW_REFRESH;
    const load = await readLoad(query, isKnown ? found.current.period : chosen, signal);
    found.current = { question, period: load.times.length ? load.period : chosen, at: isKnown ? found.current.at : Date.now() };
    return load;
  };
  const isQuick = useRef(true);
  const { value: load, problem } = useReading(read, question, useTicks(isQuick.current ? MEASURING_STEP : SLOW_REFRESH));
  isQuick.current = !load?.times.length || load.period === PERIODS[0];
  return { load, problem, chosen };
}

/** @param {{ chosen: Period }} props */
const Periods = ({ chosen }) => html`
  <div class="periods" role="group" aria-label="Period">
    ${PERIODS.map(({ id, word }) => html`
      <button key=${id} type="button" aria-pressed=${id === chosen.id} onClick=${() => setQuery({ period: id })}>${word}</button>
    `)}
  </div>
`;

/**
 * The reason why a chart shows less than the chosen period.
 * @param {{ load?: Load, problem?: Problem, chosen: Period }} reading
 */
function noteOf({ load, problem, chosen }) {
  if (problem) return problem.message;
  if (!load) return "";
  if (load.missing) return `The figures of ${load.missing.join(", ")} are missing.`;
  if (!load.times.length) return "No measurements in this period yet.";
  const isShorter = Date.now() / 1000 - load.times[0] < 0.9 * chosen.seconds;
  return isShorter ? `Measured since ${moment(1000 * load.times[0])}` : "";
}

/** Waits until the browser has nothing else to do. A chart takes some time, and must not delay the next click. */
const spareTime = () =>
  new Promise((begin) => {
    if (window.requestIdleCallback) requestIdleCallback(begin, { timeout: 500 });
    else setTimeout(begin);
  });

/** @param {number[]} ticks in seconds since 1970 */
function timeLabels(ticks) {
  const distance = ticks[1] - ticks[0];
  const isMidnight = (/** @type {number} */ seconds) => new Date(1000 * seconds).getHours() === 0;
  const formatOf = (/** @type {number} */ seconds) =>
    distance >= 86400 || (distance >= 3600 && isMidnight(seconds)) ? date : distance < 60 ? exactClock : clock;
  return ticks.map((seconds) => formatOf(seconds).format(1000 * seconds));
}

/** @param {{ load: Load, subject: Subject }} props */
function Chart({ load, subject }) {
  /** @type {Ref<HTMLElement>} */
  const place = useRef();
  /** @type {{ chart?: import("../parts/uplot.js").uPlot, data?: number[][] }} */
  const own = useRef({}).current;
  own.data = [load.times, ...subject.lines.map(([measure]) => load.values(measure))];
  useEffect(() => own.chart?.setData(own.data), [load]);
  useEffect(() => {
    const scheme = window.matchMedia("(prefers-color-scheme: dark)");
    const draw = () => own.chart?.redraw();
    const observer = new ResizeObserver(() => own.chart?.setSize({ width: place.current.clientWidth, height: HEIGHT }));
    Promise.all([import("../parts/uplot.js"), spareTime()]).then(([{ uPlot }]) => {
      if (!place.current) return;
      // A canvas does not know the colours of a style sheet, so the browser computes them.
      const colour = (/** @type {string} */ name) => () => {
        place.current.style.color = `var(${name})`;
        const found = getComputedStyle(place.current).color;
        place.current.style.color = "";
        return found;
      };
      /** @type {import("../parts/uplot.js").Series[]} */
      const lines = subject.lines.map(([, label], at) => ({
        label,
        stroke: colour(COLOURS[at]),
        width: 2,
        value: (_, value) => wordOf(subject, value),
      }));
      const axis = { stroke: colour("--muted"), grid: { stroke: colour("--line"), width: 1 } };
      own.chart = new uPlot(
        {
          width: place.current.clientWidth,
          height: HEIGHT,
          scales: {
            // uPlot would show a single measurement among years.
            x: { range: () => [Math.min(own.data[0][0], own.data[0].at(-1) - 60), own.data[0].at(-1)] },
            y: { range: () => [0, ceiling(subject, Math.max(...own.data.slice(1).flat()))] },
          },
          cursor: { drag: { x: false } },
          padding: [10, 26, 0, 0],
          series: [{ value: (_, seconds) => (seconds ? moment(seconds * 1000) : "–") }, ...lines],
          axes: [
            { ...axis, size: 32, space: 76, values: (_, ticks) => timeLabels(ticks) },
            { ...axis, size: subject.isShare ? 58 : 76, values: (_, ticks) => ticks.map((value) => wordOf(subject, value)) },
          ],
        },
        own.data,
        place.current,
      );
      observer.observe(place.current);
      scheme.addEventListener("change", draw);
      window.addEventListener("theme", draw);
    });
    return () => {
      observer.disconnect();
      scheme.removeEventListener("change", draw);
      window.removeEventListener("theme", draw);
      own.chart?.destroy();
    };
  }, []);
  return html`<div class="chart" ref=${place}></div>`;
}

/** @param {{ query: Query<"GET", "/usage"> }} props */
function Charts({ query }) {
  useStyleSheet("uplot.css");
  const reading = useLoad(query, query.vm ? "hour" : "day");
  const { load } = reading;
  const note = noteOf(reading);
  const rates = query.vm || query.server ? [SUBJECTS.disk, SUBJECTS.network] : [];
  return html`
    <${Card} title="Load" kind="charts" actions=${html`<span class="note">${note}</span><${Periods} chosen=${reading.chosen} />`}>
      ${load?.times.length > 0 && html`
        <${Chart} load=${load} subject=${SUBJECTS.shares} />
        <div class="columns">
          ${rates.map((subject) => html`
            <div key=${subject.title}>
              <h3>${subject.title}</h3>
              <${Chart} load=${load} subject=${subject} />
            </div>
          `)}
        </div>
      `}
    <//>
  `;
}

/**
 * The load of the pool, or of the server or machine that `query` names.
 * @param {{ query?: Query<"GET", "/usage"> }} props
 */
export const LoadCard = ({ query = {} }) => useSession().features.includes("usage") && html`<${Charts} query=${query} />`;

/**
 * The path of a line in a field of 100 by 100. A step without a measurement leaves a gap.
 * @param {number[]} values @param {number} top
 * @returns {string}
 */
function linePath(values, top) {
  if (values.length === 1) return linePath([values[0], values[0]], top);
  const point = (/** @type {number} */ at) =>
    `${((100 * at) / (values.length - 1)).toFixed(1)} ${(100 - (100 * values[at]) / top).toFixed(1)}`;
  const begin = (/** @type {number} */ at) => (typeof values[at - 1] === "number" ? "" : `M${point(at)}`);
  return values.map((value, at) => (value === null ? "" : `${begin(at)}L${point(at)}`)).join("");
}

/** @param {{ subject: Subject, load?: Load, isLive: boolean, word?: (share: number) => string }} props */
function SmallChart({ subject, load, isLive, word }) {
  const lines = subject.lines.map(([measure, label]) => ({ label, values: load?.values(measure) ?? [] }));
  const top = ceiling(subject, Math.max(0, ...lines.flatMap(({ values }) => values)));
  const latest = (/** @type {number[]} */ values) => {
    const value = isLive ? values.at(-1) : undefined;
    return word && value ? word(value) : wordOf(subject, value);
  };
  return html`
    <div class="small-chart" role="group" aria-label=${`${subject.title} load`}>
      <span>${subject.title}</span>
      <p>${lines.map(({ label, values }) => html`<span key=${label}><b>${latest(values)}</b> ${label}</span>`)}</p>
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
        ${lines.map(({ label, values }) => html`<path key=${label} d=${linePath(values, top)} />`)}
      </svg>
    </div>
  `;
}

/**
 * Four small charts, each with its latest value. They need no library, so they do not delay the page.
 * @param {{ machine: API.Machine }} props
 */
export function SmallCharts({ machine }) {
  const reading = useLoad({ vm: machine.name }, "hour");
  const shared = { load: reading.load, isLive: Boolean(machine.server) };
  const memory = (/** @type {number} */ share) => size(Math.round(share * machine.requirements.memoryMiB));
  return html`
    <div class="small-charts">
      <${SmallChart} subject=${SUBJECTS.cpu} ...${shared} />
      <${SmallChart} subject=${SUBJECTS.memory} word=${memory} ...${shared} />
      <${SmallChart} subject=${SUBJECTS.disk} ...${shared} />
      <${SmallChart} subject=${SUBJECTS.network} ...${shared} />
      <div class="below">
        <span class="note">${noteOf(reading)}</span>
        <${Periods} chosen=${reading.chosen} />
      </div>
    </div>
  `;
}
