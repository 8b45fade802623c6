// The answer to "Why is it slow?": the bottleneck of a machine, and the users of each repository in the last minute.
import { html } from "../base/preact.js";
import { get, part } from "../base/api.js";
import { MEASURING_STEP, useTicks } from "../base/usage.js";
import { Card, Empty, Facts, ProblemBox, useReading } from "./basics.js";
import { LoadCard, UNITS } from "./load.js";

/**
 * The figures of a disk or a repository. Those that are unknown are left out.
 * @param {{ operations?: number, latencyMs?: number }} figures @param {number} traffic
 */
const figuresOf = ({ operations, latencyMs }, traffic) =>
  [
    latencyMs === undefined ? "" : `${UNITS.time.write(latencyMs)} latency`,
    operations === undefined ? "" : `${Math.round(operations)} requests/s`,
    UNITS.bytes.write(traffic),
  ].filter(Boolean).join(", ");

/** @param {{ machine: API.Machine }} props */
export function DiagnosisCard({ machine }) {
  const read = (/** @type {AbortSignal} */ signal) => get(`/vms/${part(machine.name)}/diagnosis`, undefined, signal);
  const { value, problem } = useReading(read, machine.id, useTicks(MEASURING_STEP));
  const diagnosis = problem ? undefined : value;
  const disks = diagnosis?.figures?.disks ?? [];
  return html`
    <${Card} title="Bottleneck" kind="diagnosis">
      ${!diagnosis?.findings.length && html`<p>${problem?.message ?? diagnosis?.summary ?? "–"}</p>`}
      ${diagnosis?.findings.map(({ cause, finding, evidence, remedy }) => html`
        <p key=${cause}><strong>${finding}</strong> ${evidence}<span class="note">${remedy.replaceAll("`", "")}</span></p>
      `)}
      ${diagnosis?.unmeasured.map((sentence) => html`<p key=${sentence} class="note">Not measured: ${sentence}</p>`)}
      ${disks.length > 0 && html`
        <${Facts} facts=${disks.map((disk) => [`Disk ${disk.name}`, figuresOf(disk, (disk.read ?? 0) + (disk.written ?? 0))])} />
      `}
    <//>
  `;
}

/** @param {API.RepositoryUser} user */
function nameOf({ kind, name }) {
  if (kind === "machine") return name;
  if (kind === "others") return "other machines";
  return name ? `${kind} ${kind === "backup" ? "of" : "for"} ${name}` : `a ${kind}`;
}

/** @param {API.RecentRepository} repository */
function usersOf({ users, traffic, operations }) {
  const parts = users.slice(0, 5).filter((user) => user.traffic > 0 || user.operations).map((user) => {
    const ofTraffic = user.traffic > 0 ? user.traffic / traffic : 0;
    const ofRequests = user.operations ? user.operations / Math.max(user.operations, operations ?? 0) : 0;
    return `${nameOf(user)} ${Math.round(100 * Math.max(ofTraffic, ofRequests))} % of ${ofRequests > ofTraffic ? "requests" : "traffic"}`;
  });
  return parts.join(", ") || "–";
}

/**
 * The charts of each repository, with its users.
 * @param {{ view: PoolView }} props
 */
export function RepositoryLoads({ view }) {
  const { value, problem } = useReading((signal) => get("/usage/recent", {}, signal), "recent", useTicks(MEASURING_STEP));
  if (view.isPast) return html`<${Empty} icon="storage" title="No load of the past">Go back to the present to see the load.<//>`;
  if (!view.repositories.size) return html`<${Empty} icon="storage" title="No repositories">Each repository gets its charts here.<//>`;
  return html`
    <${ProblemBox} problem=${problem} />
    ${[...view.repositories.values()].map(({ name }) => {
      const recent = value?.repositories.find((repository) => repository.name === name);
      return html`
        <${LoadCard} key=${name} title=${name} query=${{ repository: name }}>
          ${recent && html`<${Facts} facts=${[["Last minute", figuresOf(recent, recent.traffic)], ["Loaded by", usersOf(recent)]]} />`}
        <//>
      `;
    })}
  `;
}
