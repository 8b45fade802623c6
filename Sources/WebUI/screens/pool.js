// The first screen: what needs attention, then the pool as a picture.
import { html, useEffect, useState } from "../base/preact.js";
import { part } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, percent, serverStatus, size } from "../base/words.js";
import { Concerns, useConcerns } from "../components/attention.js";
import { Card, Empty, Heading, ProblemBox } from "../components/basics.js";
import { EventList } from "../components/events.js";
import { Icon, Status } from "../components/icon.js";
import { LoadCard } from "../components/load.js";
import { MemoryBar } from "../components/picture.js";
import { SliderButton } from "../components/time-bar.js";
import { useRoom } from "./capacity.js";
import { OwnMachinesScreen } from "./own-machines.js";

/** @param {{ value: string, word: string, share?: number, href: string }} props */
const Figure = ({ value, word, share, href }) => html`
  <a class="figure" href=${href}>
    <strong>${value}</strong>
    <span>${word}</span>
    ${share !== undefined && html`
      <div class="share" aria-hidden="true">
        <div style=${{ width: `${100 * share}%` }}></div>
      </div>
    `}
  </a>
`;

/** The first servers are drawn at once, and all others after the first picture. */
const FIRST_SERVERS = 16;

export const PoolScreen = () => html`<${useSession().account.seesWholePool ? WholePool : OwnMachinesScreen} />`;

function WholePool() {
  const [most, setMost] = useState(FIRST_SERVERS);
  useEffect(() => {
    const timer = setTimeout(() => setMost(Infinity), 50);
    return () => clearTimeout(timer);
  }, []);
  const view = usePool();
  const session = useSession();
  const { value: room } = useRoom(view);
  const { concerns, note, problem } = useConcerns(view);
  if (!view.pool)
    return html`
      <${Heading} title="Pool" />
      <div class="skeleton"></div>
    `;
  const { capacity, free } = view.pool;
  const servers = view.list("servers");
  const running = view.census.count((machine) => machine.status === "Running");
  const widest = Math.max(1, ...servers.map((server) => server.capacity.memoryMiB || server.facts?.totalMemoryMiB || 0));
  const used = (/** @type {keyof API.Resources} */ field) => (capacity[field] ? 1 - free[field] / capacity[field] : 0);
  /** @param {"capacityMiB" | "freeMiB"} field */
  const sum = (field) => view.list("repositories").reduce((total, repository) => total + repository[field], 0);
  const diskSpace = { capacity: sum("capacityMiB"), free: sum("freeMiB") };
  return html`
    <${Heading} title="Pool" note=${note}>
      <${SliderButton} />
      ${!view.isPast && html`<a class="button" href="/ui/rehearsal">Rehearse a fault</a>`}
      ${mayAct(session, "user") && !view.isPast && html`
        <a class="button primary" href="/ui/new-machine">
          <${Icon} name="plus" size=${16} />
          New machine
        </a>
      `}
    <//>
    <${ProblemBox} problem=${problem} title="The alerts cannot be read" />
    <${Concerns} concerns=${concerns} view=${view} />
    <div class="figures">
      <${Figure} value=${digits(running)} word=${`of ${count(view.machines.size, "machine")} running`} href="/ui/vms" />
      <${Figure}
        value=${digits(servers.filter((server) => server.status === "active").length)}
        word=${`of ${count(servers.length, "server")} active`}
        href="/ui/servers"
      />
      <${Figure}
        value=${size(free.memoryMiB)}
        word=${`memory free, ${percent(used("memoryMiB"))} used`}
        share=${used("memoryMiB")}
        href="/ui/servers"
      />
      <${Figure}
        value=${digits(free.virtualCPUs)}
        word=${`virtual CPUs free, ${percent(used("virtualCPUs"))} used`}
        share=${used("virtualCPUs")}
        href="/ui/servers"
      />
      ${room?.servers && html`
        <${Figure} value=${room.mayFail ? "Yes" : "No"} word="one server may fail" href="/ui/servers?tab=failures" />
      `}
      ${view.pool.machinesWithoutBackupPlan > 0 && html`
        <${Figure} value=${digits(view.pool.machinesWithoutBackupPlan)} word="without a backup plan" href="/ui/backups" />
      `}
      ${diskSpace.capacity > 0 && html`
        <${Figure}
          value=${size(diskSpace.free)}
          word=${`disk space free, ${percent(1 - diskSpace.free / diskSpace.capacity)} used`}
          share=${1 - diskSpace.free / diskSpace.capacity}
          href="/ui/storage?tab=repositories"
        />
      `}
    </div>
    <${Card}
      title="Memory"
      actions=${
        html`<p class="legend">
          <i class="good"></i>Running <i class="busy"></i>In progress <i class="held"></i>Paused <i class="bad"></i>Error${" "}
          <i class="free"></i>Free
        </p>`
      }>
      ${servers.length === 0 && html`<${Empty} title="No servers">Create a join token in the settings.<//>`}
      <ul class="pool-picture">
        ${servers.slice(0, most).map((server) => html`
          <li key=${server.id}>
            <a class="who" href=${`/ui/servers/${part(server.name)}`}>
              <b>${server.name}</b>
              ${server.status === "active" ? html`
                <small>
                  ${server.isMaster || server.name === view.master ? "master · " : ""}
                  ${server.roles.length ? count(view.countMachinesOn(server.name), "machine") : "witness"}
                </small>
              ` : html`
                <${Status} status=${serverStatus(server.status)} />
              `}
            </a>
            ${server.roles.length > 0 && html`<${MemoryBar} server=${server} machines=${view.machinesOn(server.name)} widest=${widest} />`}
          </li>
        `)}
      </ul>
    <//>
    <${LoadCard} />
    <${Card}
      title="Latest"
      actions=${
        html`<a class="more" href="/ui/history">
          All events
        </a>`
      }>
      <${EventList} version=${view.index} limit=${8} />
    <//>
  `;
}
