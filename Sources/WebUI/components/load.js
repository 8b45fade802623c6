// Load over time: charts in plain SVG, each with its scale and its latest values.
import { html, useMemo, useRef, useState } from "../base/preact.js";
import { readRoute, setQuery } from "../base/route.js";
import { useSession } from "../base/session.js";
import { MEASURING_STEP, PERIODS, readLoad, useTicks } from "../base/usage.js";
import { moment, size, timeFormat } from "../base/words.js";
import { Card, useReading } from "./basics.js";

/** @typedef {import("../base/usage.js").Load} Load */
/** @typedef {import("../base/usage.js").Period} Period */
/** @typedef {{ least: number, write: (value: number) => string }} Unit `least` is the lowest upper end of a chart. */
/** @typedef {{ title: string, unit: Unit, lines: Array<[import("../base/usage.js").Measure, string]> }} Subject */

/** Only the chart of an hour changes visibly in less time. */
const SLOW_REFRESH = 300000;
const clock = timeFormat({ hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const date = timeFormat({ day: "numeric", month: "short" });

/** @param {number} amount */
const short = (amount) => (amount < 10 ? Math.round(10 * amount) / 10 : Math.round(amount));

/** @type {Record<string, Unit>} */
export const UNITS = {
  share: { least: 1, write: (share) => `${Math.round(100 * share)} %` },
  bytes: { least: 10000, write: rate },
  memory: { least: 100, write: (mebibytes) => size(Math.round(mebibytes)) },
  time: { least: 10, write: (milliseconds) => `${short(milliseconds)} ms` },
  events: { least: 10, write: (number) => `${short(number)}/s` },
  processors: { least: 1, write: (number) => `${short(number)}` },
};

/** @type {Record<string, Subject>} */
const SUBJECTS = {
  shares: { title: "CPU and memory", unit: UNITS.share, lines: [["processors", "CPU"], ["memory", "Memory"]] },
  cpu: { title: "CPU", unit: UNITS.share, lines: [["processors", "used"]] },
  memory: { title: "Memory", unit: UNITS.share, lines: [["memory", "allocated"]] },
  disk: { title: "Disk", unit: UNITS.bytes, lines: [["diskRead", "read"], ["diskWritten", "written"]] },
  network: { title: "Network", unit: UNITS.bytes, lines: [["networkReceived", "in"], ["networkSent", "out"]] },
};

/**
 * Each of these is shown only if it has a measurement.
 * @type {Subject[]}
 */
const STRAINS = [
  { title: "Backups and copies", unit: UNITS.bytes, lines: [["jobTraffic", "read and written"]] },
  { title: "Waiting CPUs", unit: UNITS.processors, lines: [["waitingProcessors", "on average"]] },
  { title: "Memory in the guest", unit: UNITS.memory, lines: [["guestMemoryMiB", "used"]] },
  { title: "Disk latency", unit: UNITS.time, lines: [["diskLatencyMs", "for a request"]] },
  { title: "Disk requests", unit: UNITS.events, lines: [["diskOperations", "finished"]] },
  { title: "Dropped packets", unit: UNITS.events, lines: [["droppedPackets", "in and out"]] },
  { title: "Domain-0", unit: UNITS.share, lines: [["domain0Processors", "CPU"], ["domain0Memory", "Memory"]] },
];

/** @param {number} bytes in a second */
function rate(bytes) {
  const power = Math.max(0, Math.min(3, Math.floor(Math.log10(bytes) / 3)));
  return `${short(bytes / 1000 ** power)} ${["B", "kB", "MB", "GB"][power]}/s`;
}

/** @param {Subject} subject @param {number | null | undefined} value */
const wordOf = ({ unit }, value) => (typeof value === "number" ? unit.write(value) : "–");

/**
 * The upper end of a chart. An idle device must not look busy, so each unit has a lowest one.
 * @param {Subject} subject @param {number} most
 */
function ceiling({ unit }, most) {
  const power = 10 ** Math.floor(Math.log10(Math.max(unit.least, most)));
  return power * ([1, 2, 4, 6, 8].find((factor) => power * factor >= most) ?? 10);
}

/**
 * Reads the load of the period that the address names, and keeps it up to date.
 * @param {Query<"GET", "/usage">} query @param {string} standard the period if the address names none
 */
function useLoad(query, standard) {
  const named = (/** @type {string | null} */ wanted) => PERIODS.find(({ id }) => id === wanted);
  const chosen = named(readRoute().query.get("period")) ?? named(standard) ?? PERIODS[0];
  const question = `${chosen.id} ${query.vm} ${query.server} ${query.repository}`;
  // A year with only minutes in it is refreshed like an hour, and without the expensive request for the year.
  /** @type {Ref<{ question: string, period: Period, at: number }>} */
  const found = useRef();
  const read = async (/** @type {AbortSignal} */ signal) => {
    const known = found.current?.question === question && Date.now() - found.current.at < SLOW_REFRESH ? found.current : undefined;
    const load = await readLoad(query, known?.period ?? chosen, signal);
    found.current = { question, period: load.times.length ? load.period : chosen, at: known?.at ?? Date.now() };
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

/**
 * The path of a line in a field of 100 by 100. A step without a measurement leaves a gap.
 * @param {Array<number | null>} values @param {number} top
 * @returns {string}
 */
function linePath(values, top) {
  if (values.length === 1) return linePath([values[0], values[0]], top);
  return values.map((value, at) => {
    if (value === null) return "";
    const point = `${((100 * at) / (values.length - 1)).toFixed(1)} ${(100 - (100 * value) / top).toFixed(1)}`;
    return typeof values[at - 1] === "number" ? `L${point}` : `M${point}L${point}`;
  }).join("");
}

/**
 * The area below each unbroken piece of a line.
 * @param {string} line
 */
const areaPath = (line) => line.replace(/M([\d.]+)[^M]*/g, "$&V100H$1Z");

/**
 * The beginning, the middle and the end of the time axis.
 * @param {number[]} times in seconds since 1970
 */
function timeLabels(times) {
  const span = times[times.length - 1] - times[0];
  const write = span > 2 * 86400 ? date : span < 300 ? moment : clock;
  return (span ? [0, 0.5, 1] : [0]).map((share) => write(1000 * (times[0] + share * span)));
}

/**
 * The figures above the chart are the latest ones, or those below the pointer.
 * @param {{ subject: Subject, load: Load, machine?: API.Machine }} props
 */
function Chart({ subject, load, machine }) {
  const [pointed, setPointed] = useState(/** @type {number | undefined} */ (undefined));
  const { lines, top, labels } = useMemo(() => {
    const measured = subject.lines.map(([measure, label]) => ({ label, values: load.values(measure) }));
    const most = ceiling(subject, Math.max(0, ...measured.flatMap(({ values }) => values.filter(Boolean))));
    return { lines: measured.map((line) => ({ ...line, path: linePath(line.values, most) })), top: most, labels: timeLabels(load.times) };
  }, [load]);
  const at = Math.round((pointed ?? 1) * (load.times.length - 1));
  const hasFigures = pointed !== undefined || !machine || machine.server;
  const write = (/** @type {number | null} */ value) =>
    machine && subject === SUBJECTS.memory && value ? size(Math.round(value * machine.requirements.memoryMiB)) : wordOf(subject, value);
  const point = (/** @type {On<PointerEvent>} */ { target, clientX }) => {
    const { left, width } = target.getBoundingClientRect();
    setPointed(Math.max(0, Math.min(1, (clientX - left) / width)));
  };
  return html`
    <div class="chart" role="group" aria-label=${`${subject.title} load`}>
      <div class="keys">
        <h3>${pointed === undefined ? subject.title : moment(1000 * load.times[at])}</h3>
        ${lines.map(({ label, values }, number) => html`
          <span class=${`line-${number}`}><i></i><b>${hasFigures ? write(values[at]) : "–"}</b> ${label}</span>
        `)}
      </div>
      <div class="scale"><span>${write(top)}</span><span>${write(top / 2)}</span><span>0</span></div>
      <svg
        viewBox="0 0 100 100"
        preserveAspectRatio="none"
        aria-hidden="true"
        onPointerMove=${point}
        onPointerLeave=${() => setPointed(undefined)}>
        <path class="grid" d="M0 0H100M0 50H100M0 100H100" />
        <path class="area line-0" d=${areaPath(lines[0].path)} />
        ${lines.map(({ path }, number) => html`<path class=${`line line-${number}`} d=${path} />`)}
        ${pointed !== undefined && html`<path class="pointer" d=${`M${100 * pointed} 0V100`} />`}
      </svg>
      <div class="times">${labels.map((label) => html`<span>${label}</span>`)}</div>
    </div>
  `;
}

/** @param {Query<"GET", "/usage">} query @param {Load} load */
function subjectsOf(query, load) {
  if (!query.vm && !query.server && !query.repository) return [SUBJECTS.shares];
  const strains = STRAINS.filter(({ lines }) => load.values(lines[0][0]).some((value) => value !== null));
  return [...(query.repository ? [SUBJECTS.disk] : [SUBJECTS.cpu, SUBJECTS.memory, SUBJECTS.disk, SUBJECTS.network]), ...strains];
}

/** @param {{ query: Query<"GET", "/usage">, machine?: API.Machine, title: string, children?: Drawing }} props */
function Charts({ query, machine, title, children }) {
  const reading = useLoad(query, query.vm || query.repository ? "hour" : "day");
  const { load } = reading;
  const note = noteOf(reading);
  return html`
    <${Card} title=${title} kind="charts" actions=${html`<span class="note">${note}</span><${Periods} chosen=${reading.chosen} />`}>
      ${children}
      ${load && load.times.length > 0 && html`
        <div class="chart-grid">
          ${subjectsOf(query, load).map((subject) => html`
            <${Chart} key=${subject.title} subject=${subject} load=${load} machine=${machine} />
          `)}
        </div>
      `}
    <//>
  `;
}

/**
 * The load of the pool, or of the server, machine or repository that `query` names.
 * @param {{ query?: Query<"GET", "/usage">, machine?: API.Machine, title?: string, children?: Drawing }} props
 */
export const LoadCard = ({ query = {}, machine, title = "Load", children }) =>
  useSession().features.includes("usage") && html`<${Charts} query=${query} machine=${machine} title=${title}>${children}<//>`;
