// The first screen of an account that sees only a part of the pool: its machines, and the limits of its groups.
import { html } from "../base/preact.js";
import { markedAddresses } from "../base/addresses.js";
import { mainAction, useRequests } from "../base/actions.js";
import { get, part } from "../base/api.js";
import { ACTIONS } from "../base/dangers.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits, size } from "../base/words.js";
import { AdviceCard, UrgentAlerts, useAlerts } from "../components/alert-list.js";
import { Button, Card, Empty, Heading, ProblemBox, useReading } from "../components/basics.js";
import { Icon } from "../components/icon.js";
import { MachineStatus, attemptOn } from "../components/machine-parts.js";
import { Table } from "../components/table.js";

const MOST_MACHINES = 25;

/** @param {{ word: string, used: number, limit?: number, write: (amount: number) => string }} props */
const Limit = ({ word, used, limit = 0, write }) => html`
  <div class=${limit && used >= limit ? "reached" : ""}>
    <dt>${word}</dt>
    <dd>
      <b>${write(used)}</b>${limit ? ` of ${write(limit)}` : ", no limit"}${limit && used >= limit ? ", used up" : ""}
      ${limit > 0 && html`
        <div class="share" aria-hidden="true"><div style=${{ width: `${Math.min(100, (100 * used) / limit)}%` }}></div></div>
      `}
    </dd>
  </div>
`;

/** @param {{ view: PoolView }} props */
function Quotas({ view }) {
  const at = view.isPast ? { at: view.index } : {};
  const { value, problem } = useReading((signal) => get("/groups", { consistency: "stale", ...at }, signal), at.at, view.index);
  if (!value) return html`<${ProblemBox} problem=${problem} />`;
  if (!value.groups.length) return html`<${Card} title="Quota"><p class="note">You are in no group, so no quota limits you.</p><//>`;
  return value.groups.map((group) => html`
    <${Card} key=${group.name} title=${`Quota of ${group.name}`}>
      <dl class="quota">
        <${Limit} word="Memory of running machines" used=${group.usedMemoryMiB} limit=${group.memoryLimitMiB} write=${size} />
        <${Limit} word="Virtual CPUs of running machines" used=${group.usedVirtualCPUs} limit=${group.virtualCPULimit} write=${digits} />
        <${Limit} word="Disks" used=${group.usedDiskMiB ?? 0} limit=${group.diskLimitMiB} write=${size} />
      </dl>
    <//>
  `);
}

/** @type {Column<API.Machine>[]} */
const COLUMNS = [
  {
    id: "name", title: "Name", sort: false, value: ({ name }) => name, link: ({ name }) => `/ui/vms/${part(name)}`,
    note: ({ requirements }) => `${size(requirements.memoryMiB)} · ${count(requirements.virtualCPUs, "CPU")}`,
  },
  { id: "status", title: "Status", draw: (machine) => html`<${MachineStatus} machine=${machine} />` },
  { title: "Address", draw: (machine) => markedAddresses(machine)[0] },
];

/** @param {API.Machine} machine */
function drawAction(machine) {
  const action = mainAction(machine);
  return action && html`
    <${Button} kind="small" aria-label=${`${ACTIONS[action].word} ${machine.name}`} onClick=${() => attemptOn(machine, action)}>
      ${ACTIONS[action].word}
    <//>
  `;
}

export function OwnMachinesScreen() {
  const view = usePool();
  useRequests();
  const canAct = mayAct(useSession(), "user") && !view.blockedReason;
  const { summary } = useAlerts();
  const machines = view.list("machines");
  return html`
    <${Heading} title="Your machines" note=${summary}>
      ${canAct && html`<a class="button primary" href="/ui/new-machine"><${Icon} name="plus" size=${16} />New machine</a>`}
    <//>
    <${UrgentAlerts} />
    <div class="columns wide-first">
      <${Card}
        title=${view.isComplete ? count(machines.length, "machine") : "Machines"}
        actions=${html`<a class="more" href="/ui/vms">Show all</a>`}>
        <${Table} label="Your machines" items=${machines.slice(0, MOST_MACHINES)} columns=${COLUMNS} actions=${canAct && drawAction} />
        ${!machines.length && (view.isComplete ? html`
          <${Empty} icon="machines" title="No machines yet">The machines of your groups appear here too.<//>
        ` : html`<div class="skeleton"></div>`)}
      <//>
      <div><${Quotas} view=${view} /><${AdviceCard} /></div>
    </div>
  `;
}
