// PCI and USB devices: those of a server, their names in the pool, and those of a machine.
import { html, useState } from "../base/preact.js";
import { listOf, without } from "../base/addresses.js";
import { get, getAll, part, request } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { Button, Card, Empty, IconButton, ProblemBox, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog, ifChanged } from "../components/dialog.js";
import { Boxes } from "../components/setting-fields.js";
import { Table } from "../components/table.js";
import { isPlaced } from "./edit-requests.js";

/** @type {Record<API.DeviceLocation["status"], Look>} */
const LOOKS = {
  free: { word: "Free", symbol: "done", tone: "good" },
  "in-use": { word: "In use", symbol: "lock", tone: "quiet" },
  unknown: { word: "Unknown", symbol: "unknown", tone: "warn" },
  unavailable: { word: "Unavailable", symbol: "off", tone: "quiet" },
};

/**
 * The stream has no devices.
 * @param {PoolView} view
 */
const useDevices = (view) =>
  useReading(async () => (await getAll("/devices", "devices", { consistency: "stale" })).documents, "devices", view.index);

const NoHistory = () => html`<${Empty} icon="servers" title="Devices have no earlier moments">Go back to now to see them.<//>`;

/** @param {{ device?: API.PoolDevice }} props */
const AccessFields = ({ device }) => html`
  <${Field} label="Groups" name="groups" value=${device?.groups.join(", ")} help="Their machines may use the device." />
  <${Check}
    label="HVM machines may use it"
    name="allowRoot"
    checked=${device?.allowRoot ?? false}
    help="Their QEMU then runs as root. A guest that breaks into it controls the pool. USB works only with HVM."
  />
`;

/** @param {{ server: string, found: API.ServerDevice, view: PoolView, onClose: () => void }} props */
function NameDialog({ server, found, view, onClose }) {
  const { value: devices = [] } = useDevices(view);
  const [existing, setExisting] = useState("");
  const locations = [{ server, address: found.address }];
  const send = (/** @type {Form} */ form) => {
    const allowDifferentData = form.has("allowDifferentData");
    if (existing) return request("PATCH", `/devices/${part(existing)}`, { body: { locations, allowDifferentData } }).then(arrival);
    const settings = { locations, addGroups: listOf(form.get("groups")), allowRoot: form.has("allowRoot") };
    return request("POST", "/devices", { body: { name: form.get("name").trim(), settings } }).then(arrival);
  };
  const former = devices.find(({ name }) => name === existing)?.locations.find((location) => location.server === server);
  return html`
    <${FormDialog} title=${`Name ${found.address} of ${server}`} action="Save" onClose=${onClose} onSubmit=${send}>
      <p>${found.label} (${found.product})</p>
      <${Field}
        label="Device of the pool"
        value=${existing}
        options=${[["", "A new one"], ...devices.map(({ name }) => name)]}
        help=${former ? `This replaces ${former.address}.` : "Devices with one name can replace each other."}
        onChange=${(event) => setExisting(event.target.value)}
      />
      ${existing && html`
        <${Check} label="Allow different data" name="allowDifferentData" help="Only for scratch disks: a guest may find old data." />
      `}
      ${!existing && html`
        <${Field} label="Name" name="name" required data-focus placeholder="dongle" help="It cannot change later." />
        <${AccessFields} />
      `}
    <//>
  `;
}

/** @type {Column<API.ServerDevice>[]} */
const SERVER_COLUMNS = [
  { id: "name", title: "Address", value: ({ address }) => address, note: ({ bus }) => bus.toUpperCase() },
  { title: "Device", value: ({ label }) => label, note: ({ product }) => product },
  {
    title: "Status", status: ({ vm, blockedCode }) => LOOKS[vm ? "in-use" : blockedCode ? "unavailable" : "free"],
    note: ({ vm, blockedReason }) => vm ?? blockedReason,
  },
  { title: "Name in the pool", value: ({ name }) => name },
];

/** @param {{ server: API.Server, view: PoolView }} props */
export function ServerDevices({ server, view }) {
  const canName = mayAct(useSession(), "administrator") && !view.blockedReason;
  const [named, setNamed] = useState(/** @type {API.ServerDevice | null} */ (null));
  const path = /** @type {const} */ (`/servers/${part(server.name)}/devices`);
  const { value, problem } = useReading((signal) => get(path, { consistency: "stale" }, signal), path, view.index);
  if (view.isPast) return html`<${NoHistory} />`;
  return html`
    <${ProblemBox} problem=${problem} />
    ${value && html`
      <${Card}>
        ${!server.isReachable && html`<p class="note">The server does not answer. This is its last report.</p>`}
        <${Table}
          label="PCI and USB devices"
          items=${value.devices}
          columns=${SERVER_COLUMNS}
          keyOf=${({ address }) => address}
          actions=${(found) => canName && !found.blockedCode && !found.vm && html`
            <${IconButton} icon="plus" label=${`Name ${found.address}`} onClick=${() => setNamed(found)} />
          `}
          empty="The server has reported no PCI or USB device."
        />
      <//>
    `}
    ${named && html`<${NameDialog} server=${server.name} found=${named} view=${view} onClose=${() => setNamed(null)} />`}
  `;
}

/** @param {{ device: API.PoolDevice, onClose: () => void }} props */
function ChangeDialog({ device, onClose }) {
  const servers = device.locations.map(({ server }) => server);
  const [kept, setKept] = useState(servers);
  const send = (/** @type {Form} */ form) => {
    const groups = listOf(form.get("groups"));
    const body = {
      addGroups: without(groups, device.groups),
      removeGroups: without(device.groups, groups),
      removeServers: without(servers, kept),
      allowRoot: ifChanged(form.has("allowRoot"), device.allowRoot),
    };
    return request("PATCH", `/devices/${part(device.name)}`, { body }).then(arrival);
  };
  return html`
    <${FormDialog} title=${`Change device ${device.name}`} action="Save" onClose=${onClose} onSubmit=${send}>
      <${AccessFields} device=${device} />
      <${Boxes} legend="Servers" field="servers" names=${servers} chosen=${kept} onChoice=${setKept} />
      <p class="note">To add a server, open the tab Devices of that server.</p>
    <//>
  `;
}

/** @param {API.DeviceLocation} location */
const describe = ({ server, bus, address, status, vm, blockedReason }) =>
  `${server}, ${bus.toUpperCase()} ${address}: ${vm ? `In use by ${vm}` : (blockedReason ?? LOOKS[status].word)}`;

/** @type {Column<API.PoolDevice>[]} */
const COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  {
    title: "Status",
    status: ({ locations }) =>
      Object.entries(LOOKS).find(([word]) => locations.some(({ status }) => status === word))?.[1] ?? LOOKS.unavailable,
    note: ({ locations }) => locations.map(describe),
  },
  {
    title: "Access", value: ({ groups }) => groups.join(", ") || "Administrators",
    note: ({ allowRoot }) => (allowRoot ? "QEMU may run as root" : "Not for HVM machines"),
  },
];

/** @param {{ view: PoolView }} props */
export function PoolDevices({ view }) {
  const canChange = mayAct(useSession(), "administrator") && !view.blockedReason;
  const [edited, setEdited] = useState(/** @type {API.PoolDevice | null} */ (null));
  const { value: devices, problem } = useDevices(view);
  if (view.isPast) return html`<${NoHistory} />`;
  return html`
    <${ProblemBox} problem=${problem} />
    ${devices && html`
      <${Card}>
        <${Table}
          label="Devices"
          items=${devices}
          columns=${COLUMNS}
          textOf=${({ name }) => name}
          actions=${(device) => canChange && html`
            <${IconButton} icon="edit" label=${`Change device ${device.name}`} onClick=${() => setEdited(device)} />
            <${IconButton}
              icon="trash"
              label=${`Delete device ${device.name}`}
              onClick=${() => attempt("delete-device", [device.name], () => request("DELETE", `/devices/${part(device.name)}`))}
            />
          `}
          empty=${html`
            <${Empty} icon="servers" title="No devices">An administrator names a PCI or USB device on the tab Devices of its server.<//>
          `}
        />
      <//>
    `}
    ${edited && html`<${ChangeDialog} device=${edited} onClose=${() => setEdited(null)} />`}
  `;
}

/** @param {API.Machine} machine */
const wantedBy = (machine) => (machine.nextStart ?? machine.requirements).devices ?? [];

/** @param {{ machine: API.Machine, view: PoolView, onClose: () => void }} props */
function ChoiceDialog({ machine, view, onClose }) {
  const { value, problem } = useDevices(view);
  const [former] = useState(wantedBy(machine));
  const [chosen, setChosen] = useState(former);
  const path = /** @type {const} */ (`/vms/${part(machine.name)}`);
  const isLater = isPlaced(machine) || machine.hasNextStart;
  const send = async () => {
    // The pool takes only the whole list, and somebody else may have changed it.
    const kept = without(wantedBy(await get(path)), without(former, chosen));
    const devices = [...new Set([...kept, ...without(chosen, former)])];
    await request("PATCH", path, { body: { devices, atNextStart: isLater || undefined } }).then(arrival);
  };
  const names = [...former, ...(value ?? []).map(({ name }) => name)];
  return html`
    <${FormDialog}
      title=${`PCI and USB devices of ${machine.name}`}
      action=${isLater ? "Save for the next start" : "Save"}
      isDisabled=${String(chosen) === String(former)}
      onClose=${onClose}
      onSubmit=${send}>
      <${ProblemBox} problem=${problem} />
      <${Boxes} legend="Devices" field="devices" names=${names} chosen=${chosen} onChoice=${setChosen} />
      ${value?.length === 0 && html`<p>No device is available. An administrator can name one, and grant it to your group.</p>`}
      <p class="note">A machine with a device cannot migrate, be suspended, or have a snapshot with its memory.</p>
    <//>
  `;
}

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView, canAct: boolean }} props */
export function MachinePassthrough({ machine, detail, view, canAct }) {
  const [isChoosing, setIsChoosing] = useState(false);
  const button = canAct && detail && html`<${Button} kind="small" icon="edit" onClick=${() => setIsChoosing(true)}>Choose<//>`;
  return html`
    <${Card} title="PCI and USB" actions=${button}>
      <p>${machine.requirements.devices?.join(", ") || "The machine gets no device of its server."}</p>
      ${isChoosing && detail && html`<${ChoiceDialog} machine=${detail} view=${view} onClose=${() => setIsChoosing(false)} />`}
    <//>
  `;
}
