// The four questions of the first screen, and its busiest machines.
import { html, useMemo } from "../base/preact.js";
import { getAll, part } from "../base/api.js";
import { useSession } from "../base/session.js";
import { useProcessorShares, useTicks } from "../base/usage.js";
import { backupVerdict, countBackups, failureVerdict, runningVerdict, spaceVerdict } from "../base/verdicts.js";
import { count, digits, percent } from "../base/words.js";
import { useAlerts } from "../components/alert-list.js";
import { Card, Empty, useReading } from "../components/basics.js";
import { Icon } from "../components/icon.js";
import { useRoom } from "./capacity.js";

/** @typedef {import("../base/verdicts.js").Verdict} Verdict */

const MOST_BUSY = 6;
/** @type {Record<string, string>} */
const SYMBOLS = { good: "done", warn: "error", bad: "error", quiet: "off" };

/** @param {{ share: number, tone?: string }} props */
const Share = ({ share, tone = "" }) => html`<span class=${`share ${tone}`}><i style=${{ width: `${100 * share}%` }}></i></span>`;

/** @param {{ question: string, href: string, verdict: Verdict }} props */
function Answer({ question, href, verdict: { tone, word, note, portions = [], gauges } }) {
  const shown = portions.filter(({ amount }) => amount > 0);
  return html`
    <a class="answer" data-tone=${tone} href=${href}>
      <h2>${question}</h2>
      <strong class=${tone}><${Icon} name=${SYMBOLS[tone]} size=${26} />${word}</strong>
      <p>${note}</p>
      ${shown.length > 0 && html`
        <div class="portions">${shown.map((one) => html`<i class=${one.tone} style=${{ flexGrow: one.amount }}></i>`)}</div>
        <div class="keys">${shown.map((one) => html`<span><i class=${one.tone}></i><b>${digits(one.amount)}</b> ${one.word}</span>`)}</div>
      `}
      ${gauges && html`
        <div class="gauges">${gauges.map((one) => html`<span>${one.word}</span><${Share} ...${one} /><b>${percent(one.share)}</b>`)}</div>
      `}
    </a>
  `;
}

/** @param {PoolView} view */
function useBackupCounts(view) {
  const unplanned = view.machines.size;
  const hasPlans = useSession().features.includes("storage") && (view.pool?.machinesWithoutBackupPlan ?? unplanned) < unplanned;
  const read = async () => {
    if (view.isPast) return undefined;
    if (!hasPlans) return { ...countBackups([]), unplanned };
    return countBackups((await getAll("/backup-status", "machines", { consistency: "stale" })).documents);
  };
  // A backup also becomes too old without a change of the pool.
  return useReading(read, view.isPast, `${view.pacedIndex(200)} ${useTicks(60_000)}`);
}

/** @param {{ view: PoolView, pool: API.Pool }} props */
export function Answers({ view, pool }) {
  const room = useRoom(view);
  const backups = useBackupCounts(view);
  const { troubles } = useAlerts();
  /** @param {Verdict | null | undefined} verdict @param {Problem} [problem] @returns {Verdict} */
  const known = (verdict, problem) => {
    const unknown = { tone: "quiet", word: "Unknown" };
    if (view.isPast) return verdict ?? { ...unknown, note: "Known only for the present" };
    if (view.blockedReason) return { ...unknown, note: verdict ? `Last known: ${verdict.word}` : "" };
    if (problem) return { ...unknown, note: problem.message };
    return verdict ?? { tone: "quiet", word: "Checking …" };
  };
  const running = known(runningVerdict(view));
  const failure = known(room.value && failureVerdict(room.value, view), room.problem);
  const backup = known(backups.value && backupVerdict(backups.value, troubles), backups.problem);
  const space = known(spaceVerdict(pool, view.list("repositories"), troubles));
  return html`
    <div class="answers">
      <${Answer}
        question="Does everything run?"
        verdict=${running}
        href=${running.tone === "bad" ? "/ui/vms?status=attention" : "/ui/vms"}
      />
      <${Answer} question="Would we survive a failure?" verdict=${failure} href="/ui/servers?tab=failures" />
      <${Answer} question="Are the backups good?" verdict=${backup} href="/ui/backups" />
      <${Answer} question="What fills up?" verdict=${space} href=${space.note?.startsWith("Storage") ? "/ui/storage" : "/ui/servers"} />
    </div>
  `;
}

/** @param {{ view: PoolView }} props */
export function Busiest({ view }) {
  const { shareOf, version } = useProcessorShares(true);
  const shareIn = (/** @type {API.Machine} */ machine) => shareOf(machine) ?? -1;
  const isMeasured = (/** @type {API.Machine} */ machine) => shareIn(machine) >= 0;
  // Only a new measurement sorts all machines again.
  const ranked = useMemo(
    () => (version ? view.list("machines").filter(isMeasured).sort((a, b) => shareIn(b) - shareIn(a)).slice(0, MOST_BUSY) : []),
    [version],
  );
  const busiest = ranked.flatMap(({ id }) => view.machines.get(id) ?? []).filter(isMeasured);
  return html`
    <${Card} title="Busiest machines" actions=${html`<a class="more" href="/ui/vms?sort=-cpu">All by CPU use</a>`}>
      <ol class="busiest">
        ${busiest.map((machine) => html`
          <li key=${machine.id}>
            <a href=${`/ui/vms/${part(machine.name)}`}>${machine.name}</a>
            <small>${count(machine.requirements.virtualCPUs, "CPU")} · ${machine.server}</small>
            <${Share} share=${shareIn(machine)} />
            <b title="The average of the last 10 minutes">${Math.round(100 * shareIn(machine))} %</b>
          </li>
        `)}
      </ol>
      ${version > 0 && !busiest.length && html`<${Empty} icon="machines" title="No load yet">Running machines appear within a minute.<//>`}
    <//>
  `;
}
