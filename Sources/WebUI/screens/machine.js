// One machine: its status with the cause, what can be done now, and everything about it in tabs.
import { html, useState } from "../base/preact.js";
import { allows, ask, mainAction, requestOf, setLock, useRequests } from "../base/actions.js";
import { get, part, request } from "../base/api.js";
import { ACTIONS, menuItem } from "../base/dangers.js";
import { arrival, usePool } from "../base/pool.js";
import { go, readRoute } from "../base/route.js";
import { hasConsole, hasDisplay } from "../base/screen-pictures.js";
import { mayAct, useSession } from "../base/session.js";
import { machineReason, size, taskWord, withRemedy } from "../base/words.js";
import { Button, Card, Empty, Heading, IconButton, Progress, Tabs, leaveAfter, useReading } from "../components/basics.js";
import { Confirmation, attempt } from "../components/confirmation.js";
import { DiagnosisCard } from "../components/diagnosis.js";
import { Check, Menu } from "../components/dialog.js";
import { EventList } from "../components/events.js";
import { ExportDialog, Exports } from "../components/export-parts.js";
import { CreationNotes } from "../components/guest-fields.js";
import { Icon } from "../components/icon.js";
import { LoadCard } from "../components/load.js";
import { CloneDialog, ReasonDialog } from "../components/machine-dialogs.js";
import { MachineStatus, MigrateDialog, RequestProblem, attemptOn } from "../components/machine-parts.js";
import { MachineSwitcher } from "../components/machine-switcher.js";
import { Notes } from "../components/network-parts.js";
import { NextStartNotice } from "../components/next-start.js";
import { RemedyButton } from "../components/remedy.js";
import { TemplateDialog } from "../components/volume-parts.js";
import { MachineBackups } from "./machine-backups.js";
import { Configuration } from "./machine-configuration.js";
import { Devices } from "./machine-devices.js";
import { Overview } from "./machine-overview.js";
import { Placement } from "./machine-placement.js";
import { Snapshots } from "./machine-snapshots.js";

/** @type {MachineAction[]} */
const MENU = ["start", "stop", "reboot", "pause", "suspend", "migrate", "reset-status"];

/**
 * What to check if nobody knows whether a machine runs.
 * @param {{ machine: API.Machine, view: PoolView }} props
 */
function Unknown({ machine, view }) {
  const page = machine.server ? `/ui/servers/${part(machine.server)}` : "/ui/servers";
  const server = view.named("servers", machine.server);
  return html`
    <div class="advice">
      <${Icon} name="unknown" />
      <div>
        <strong>Nobody knows whether ${machine.name} runs.</strong>
        <p>
          It was last on server <a href=${page}>${machine.server}</a>
          ${server && `, which is ${server.status}`}.${" "}
          ${machine.protection?.status === "protected"
            ? "It starts on another server as soon as the lease of that server has ended."
            : "It starts nowhere else, so that it never runs twice."}
        </p>
        <ol>
          <li>Check whether the server is on.</li>
          <li>Repair it, or start its agent. The machine then continues.</li>
          <li>
            If the server is off for good, <a href=${page}>declare it dead</a>.
          </li>
        </ol>
      </div>
    </div>
  `;
}

/** @param {{ command: string }} props */
function Command({ command }) {
  const [isCopied, setIsCopied] = useState(false);
  const copy = () => navigator.clipboard.writeText(command).then(() => setIsCopied(true));
  return html`
    <p class="command">
      <code>${command}</code>
      <${IconButton} icon=${isCopied ? "done" : "copy"} label=${isCopied ? "Copied" : "Copy the command"} onClick=${copy} />
    </p>
  `;
}

/**
 * The pool knows no password of a guest, so the page can only say where to find one.
 * @param {{ machine: API.Machine }} props
 */
const LoginHelp = ({ machine }) => html`
  <details class="login-help">
    <summary>How to log in to ${machine.name}</summary>
    <ul>
      <li>In the browser: choose <b>Display</b> for the screen of the machine, or <b>Console</b> for its text terminal.</li>
      <li>
        Use a name and a password of the system inside the machine. Your password for this page does not work there. A machine from a
        template has the accounts of that template.
      </li>
      <li>
        With SSH: a cloud image has no password. Put your public key into the cloud-init settings in the tab <b>Devices</b>, and reboot the
        machine. This page then shows the <code>ssh</code> command.
      </li>
    </ul>
  </details>
`;

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView }} props */
function State({ machine, detail, view }) {
  const asked = requestOf(machine);
  const task = view.task(machine.task) ?? view.task(asked?.task);
  const reason = machineReason(machine);
  const isWorking = task && (task.status === "running" || task.status === "waiting");
  const send = () => task && ask(machine, "Cancel", () => request("DELETE", `/tasks/${part(task.id)}`));
  const cancel = () => task && attempt("cancel-task", [`“${taskWord(task.kind)} ${task.target}”`], send, { isOwnPage: true });
  return html`
    <section class="state">
      <div class="now">
        <${MachineStatus} machine=${machine} />
        <p>${asked?.isWaiting ? "The pool has not answered yet." : withRemedy(reason.sentence, reason.remedy)}</p>
        ${!asked?.isWaiting && html`<${RemedyButton} remedy=${reason.remedy} />`}
      </div>
      ${isWorking && html`
        <div class="task">
          <span>
            ${taskWord(task.kind)}: ${task.progress?.phase ?? (withRemedy(task.cause, task.remedy) || task.status)}
          </span>
          <${Progress} permille=${task.progress?.permille} label=${taskWord(task.kind)} />
          ${(task.status === "waiting" || ["start", "migrate"].includes(task.kind)) && html`
            <${Button} kind="small" disabled=${Boolean(view.blockedReason)} onClick=${cancel}>
              Cancel
            <//>
          `}
        </div>
      `}
      <${RequestProblem} machine=${machine} />
      ${machine.status === "Unknown" && html`<${Unknown} machine=${machine} view=${view} />`}
      <${CreationNotes} machine=${machine} />
      <${Notes} notes=${detail?.notes?.map(({ text }) => text)} />
      <${Notes} notes=${detail?.limitFault && [detail.limitFault.text.replaceAll("`", "")]} />
    </section>
  `;
}

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView }} props */
function OverviewTab({ machine, detail, view }) {
  // The picture and the links stay while a request waits.
  const canAct = mayAct(useSession(), "user") && !view.isPast;
  const command = machine.sshUser && machine.addresses?.[0] && `ssh ${machine.sshUser}@${machine.addresses[0]}`;
  return html`
    <${Card}>
      <${Overview} machine=${machine} detail=${detail} view=${view} canAct=${canAct}>
        ${command && html`<${Command} key=${command} command=${command} />`}
        ${canAct && machine.status === "Running" && html`<${LoginHelp} machine=${machine} />`}
      <//>
    <//>
    ${!view.isPast && machine.status === "Running" && html`<${DiagnosisCard} machine=${machine} />`}
    ${!view.isPast && html`<${LoadCard} query=${{ vm: machine.name }} machine=${machine} />`}
  `;
}

/** @param {{ machine: API.Machine, view: PoolView }} props */
const Events = ({ machine, view }) => html`
  <${Card}>
    <${EventList} query=${{ object: `vm/${machine.name}` }} version=${view.index} />
  <//>
`;

/** @param {{ shown: string, machine: API.Machine, view: PoolView, onClose: () => void }} props */
function Dialogs({ shown, machine, view, onClose }) {
  const path = /** @type {const} */ (`/vms/${part(machine.name)}`);
  const disks = machine.requirements.diskPaths
    .flatMap((disk) => view.volumeAt(disk) ?? [])
    .filter((volume) => volume.madeWith === machine.name && volume.machines.length === 1)
    .map((volume) => `${volume.name} (${size(volume.sizeMiB)})`);
  if (shown === "migrate") return html`<${MigrateDialog} machine=${machine} onClose=${onClose} />`;
  if (shown === "clone") return html`<${CloneDialog} machine=${machine} onClose=${onClose} />`;
  if (shown === "reason") return html`<${ReasonDialog} machine=${machine} onClose=${onClose} />`;
  if (shown === "delete") {
    return html`
      <${Confirmation}
        action="delete-machine"
        names=${[machine.name]}
        onClose=${onClose}
        onSubmit=${(form) =>
          leaveAfter(async () => {
            await request("DELETE", path, { query: form.has("disks") ? { disks: "true" } : undefined }).then(arrival);
            go("/ui/vms", { isReplacing: true });
          })}>
        ${disks.length > 0 && html`
          <${Check}
            name="disks"
            label=${`Also delete its disks: ${disks.join(", ")}`}
            help="Otherwise they stay in the storage. Disks that were only attached always stay. Snapshots are deleted with the disks."
          />
        `}
      <//>
    `;
  }
  if (shown === "template")
    return html`<${TemplateDialog} machines=${[machine]} onCreated=${() => go("/ui/storage?tab=templates")} onClose=${onClose} />`;
  return null;
}

/** @param {{ name: string }} props */
export function MachineScreen({ name }) {
  const view = usePool();
  return html`
    <div class="machine-page"><${MachinePage} name=${name} /></div>
    <${MachineSwitcher} view=${view} name=${name} />
  `;
}

/** @param {{ name: string }} props */
function MachinePage({ name }) {
  const view = usePool();
  const session = useSession();
  useRequests();
  const [dialog, setDialog] = useState(/** @type {string | null} */ (null));
  const machine = view.named("machines", name);
  // The stream has neither the vm.cfg nor the devices, and does not report a change of only these. So the tabs that show them read the
  // whole document again after each change of the pool.
  const followsPool =
    machine?.hasNextStart || ["overview", "devices", "configuration"].includes(readRoute().query.get("tab") ?? "overview");
  const { value: read } = useReading(
    async (signal) => (machine && !view.isPast ? get(`/vms/${part(name)}`, { consistency: "stale" }, signal) : machine),
    `${name} ${view.isPast} ${machine?.requirements.diskPaths}`,
    followsPool ? view.index : machine,
  );
  if (!machine) {
    return html`
      <${Heading} title=${name} />
      ${view.isComplete ? html`
        <${Empty} icon="machines" title=${`There is no machine ${name}`}>
          ${view.isPast ? "It did not exist at this moment." : "It was renamed or deleted, or you may not see it."}
          <br />
          <a href="/ui/vms">Show all machines</a>
        <//>
      ` : html`
        <div class="skeleton"></div>
      `}
    `;
  }
  const detail = read?.id === machine.id ? read : undefined;
  const canAct = mayAct(session, "user") && !view.isPast;
  const isOff = Boolean(view.blockedReason) || Boolean(requestOf(machine)?.isWaiting);
  const main = mainAction(machine);
  /** @param {MachineAction} action */
  const run = (action) => (action === "migrate" ? setDialog(action) : attemptOn(machine, action, { isOwnPage: true }));
  const menu = MENU
    .filter((action) => action !== main && allows(machine, action) && !isOff)
    .map((action) => menuItem(action, () => run(action)));
  const locking = machine.isLocked ? "unlock" : "lock";
  const lock = () => setLock(machine, !machine.isLocked);
  if (!isOff) menu.push(menuItem(locking, () => attempt(locking, [name], lock, { isOwnPage: true })));
  if (!isOff) menu.push(["Act with a reason", "history", () => setDialog("reason")]);
  if (session.features.includes("storage") && !isOff) menu.push(["Clone", "copy", () => setDialog("clone")]);
  if (session.features.includes("storage") && machine.status === "PoweredOff" && machine.requirements.diskPaths.length && !isOff)
    menu.push(["Create template", "storage", () => setDialog("template")]);
  if (session.features.includes("storage") && machine.requirements.diskPaths.length && !isOff)
    menu.push(["Export", "download", () => setDialog("export"), "", "Download it as OVA, qcow2 or raw"]);
  if (machine.operations.includes("delete") && !isOff) menu.push(menuItem("delete-machine", () => setDialog("delete")));
  const screens = [
    ["console", "Console"],
    ["display", "Display"],
  ];
  if (hasDisplay(machine, detail)) screens.reverse();
  /** @type {Record<string, [string, Function]>} */
  const tabs = {
    overview: ["Overview", OverviewTab],
    devices: ["Devices", Devices],
    placement: ["Placement", Placement],
    history: ["History", Events],
    configuration: ["Configuration", Configuration],
  };
  if (session.features.includes("storage")) tabs.snapshots = ["Snapshots", Snapshots];
  if (session.features.includes("storage")) tabs.backups = ["Backups", MachineBackups];
  return html`
    <p class="crumbs">
      <a href="/ui/vms">Machines</a>
    </p>
    <${Heading} title=${machine.name}>
      ${canAct && html`
        ${hasConsole(machine) &&
          screens.map(([id, word]) => html`
            <a key=${id} class="button" href=${`/ui/vms/${part(name)}/${id}`}>
              <${Icon} name=${id} size=${16} />
              ${word}
            </a>
          `)}
        <a class="button" href=${`/ui/vms/${part(name)}/edit`}><${Icon} name="edit" size=${16} />Edit</a>
        ${main && html`
          <${Button}
            kind=${main === "stop" ? "" : "primary"}
            icon=${ACTIONS[main].icon}
            disabled=${isOff}
            title=${view.blockedReason ?? undefined}
            onClick=${() => run(main)}>
            ${ACTIONS[main].word}
          <//>
        `}
        <${Menu} label="More actions" items=${menu} />
      `}
    <//>
    <${State} machine=${machine} detail=${detail} view=${view} />
    <${NextStartNotice} machine=${machine} detail=${detail} canAct=${canAct && !isOff} />
    <${Exports} machine=${machine} view=${view} />
    ${dialog === "export" && html`<${ExportDialog} machine=${machine} detail=${detail} view=${view} onClose=${() => setDialog(null)} />`}
    <${Tabs} label=${`About ${name}`} tabs=${tabs} machine=${machine} detail=${detail} view=${view} canAct=${canAct && !isOff} />
    <${Dialogs} shown=${dialog} machine=${machine} view=${view} onClose=${() => setDialog(null)} />
  `;
}
