// Load over time, as soon as the pool records it (GET /v1/usage).
import { html, useEffect, useRef } from "../base/preact.js";
import { get } from "../base/api.js";
import { useSession } from "../base/session.js";
import { moment } from "../base/words.js";
import { Card, useReading, useStyleSheet } from "./basics.js";

const DAY = 86400;
const HEIGHT = 180;
/** The chart is read again after this time. */
const REFRESH = 300000;
const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });

/** Waits until the browser has nothing else to do. A chart takes some time, and must not delay the next click. */
const spareTime = () =>
  new Promise((begin) => {
    if (window.requestIdleCallback) requestIdleCallback(begin, { timeout: 500 });
    else setTimeout(begin);
  });

/**
 * Draws the answer `{ times: [seconds], processors: [0…1], memory: [0…1] }`.
 * @param {{ usage: { times: number[], processors: number[], memory: number[] } }} props
 */
function Chart({ usage }) {
  /** @type {Ref<HTMLElement>} */
  const place = useRef();
  useStyleSheet("uplot.css");
  useEffect(() => {
    /** @type {import("../parts/uplot.js").uPlot} */
    let chart;
    const scheme = window.matchMedia("(prefers-color-scheme: dark)");
    const draw = () => chart?.redraw();
    const observer = new ResizeObserver(() => chart?.setSize({ width: place.current.clientWidth, height: HEIGHT }));
    Promise.all([import("../parts/uplot.js"), spareTime()]).then(([{ uPlot }]) => {
      if (!place.current) return;
      // A canvas does not know the colours of a style sheet, so the browser computes them.
      const colour = (/** @type {string} */ name) => () => {
        place.current.style.color = `var(${name})`;
        const found = getComputedStyle(place.current).color;
        place.current.style.color = "";
        return found;
      };
      /** @param {string} label @param {string} name @returns {import("../parts/uplot.js").Series} */
      const line = (label, name) => ({
        label,
        stroke: colour(name),
        width: 2,
        value: (_, share) => (share === null ? "–" : `${Math.round(100 * share)} %`),
      });
      const axis = { stroke: colour("--muted"), grid: { stroke: colour("--line"), width: 1 } };
      chart = new uPlot(
        {
          width: place.current.clientWidth,
          height: HEIGHT,
          scales: { y: { range: [0, 1] } },
          series: [{ value: (_, seconds) => (seconds ? moment(seconds * 1000) : "–") }, line("CPU", "--accent"), line("Memory", "--held")],
          axes: [
            { ...axis, values: (_, times) => times.map((seconds) => clock.format(seconds * 1000)) },
            { ...axis, size: 58, values: (_, shares) => shares.map((share) => `${Math.round(100 * share)} %`) },
          ],
        },
        [usage.times, usage.processors, usage.memory],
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
      chart?.destroy();
    };
  }, [usage]);
  return html`<div class="chart" ref=${place}></div>`;
}

/** @param {{ title: string, query?: Query<"GET", "/usage"> }} props */
export function LoadCard({ title, query = {} }) {
  const { features } = useSession();
  const { value } = useReading(
    async (signal) => features.includes("usage") && get("/usage", { from: `${DAY}s`, step: "300s", ...query }, signal),
    0,
    Math.floor(Date.now() / REFRESH),
  );
  return value ? html`
    <${Card} title=${title}>
      <${Chart} usage=${value} />
    <//>
  ` : null;
}
