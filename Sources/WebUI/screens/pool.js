// The first screen: the alerts, four answers, the busiest machines, then the pool as a picture.
import { html, useEffect, useState } from "../base/preact.js";
import { part } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, serverStatus } from "../base/words.js";
import { AdviceCard, UrgentAlerts, useAlerts } from "../components/alert-list.js";
import { Card, Empty, Heading } from "../components/basics.js";
import { EventList } from "../components/events.js";
import { Icon, Status } from "../components/icon.js";
import { LoadCard } from "../components/load.js";
import { MemoryBar } from "../components/picture.js";
import { SliderButton } from "../components/time-bar.js";
import { OwnMachinesScreen } from "./own-machines.js";
import { Answers, Busiest } from "./pool-answers.js";

/** The first servers are drawn at once, and all others after the first picture. */
const FIRST_SERVERS = 4;

export const PoolScreen = () => html`<${useSession().account.seesWholePool ? WholePool : OwnMachinesScreen} />`;

function WholePool() {
  const [most, setMost] = useState(FIRST_SERVERS);
  useEffect(() => {
    const timer = setTimeout(() => setMost(Infinity), 50);
    return () => clearTimeout(timer);
  }, []);
  const view = usePool();
  const session = useSession();
  const { summary } = useAlerts();
  if (!view.pool)
    return html`
      <${Heading} title="Pool" />
      <div class="skeleton"></div>
    `;
  const servers = view.list("servers");
  const widest = Math.max(1, ...servers.map((server) => server.capacity.memoryMiB || server.facts?.totalMemoryMiB || 0));
  return html`
    <${Heading} title="Pool" note=${summary}>
      <${SliderButton} />
      ${!view.isPast && html`<a class="button" href="/ui/rehearsal">Rehearse a fault</a>`}
      ${mayAct(session, "user") && !view.isPast && html`
        <a class="button primary new-in-pool" href="/ui/new-machine">
          <${Icon} name="plus" size=${16} />
          New machine
        </a>
      `}
    <//>
    <${UrgentAlerts} />
    <${Answers} view=${view} pool=${view.pool} />
    ${session.features.includes("usage") && !view.isPast && view.machines.size > 0 && html`
      <div class="columns even"><${Busiest} view=${view} /><${LoadCard} /></div>
    `}
    <${AdviceCard} />
    <${Card}
      title="Memory of the servers"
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
