// The tab of devices: the disks and CD drives of a machine, and the cards about its network.
import { html, useState } from "../base/preact.js";
import { change, changeAtOnce } from "../base/actions.js";
import { Problem, get, part, request } from "../base/api.js";
import { diskCaution, diskChoice } from "../base/disks.js";
import { useSession } from "../base/session.js";
import { size, storageStatus } from "../base/words.js";
import { Button, Card, IconButton } from "../components/basics.js";
import { Confirmation, attempt } from "../components/confirmation.js";
import { Field, FormDialog, SizeField } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { ForceCheck, forceQuery } from "../components/machine-parts.js";
import { NextStartCheck, nextStartQuery } from "../components/next-start.js";
import { GroupField, RepositoryField, ownerWish } from "../components/owner-fields.js";
import { Table } from "../components/table.js";
import { ResizeDialog, MoveDialog, Moves } from "../components/volume-parts.js";
import { CloudInit } from "./machine-cloud-init.js";
import { Firewall, Interfaces } from "./machine-network.js";
import { MachinePassthrough } from "./passthrough.js";

const NEW = "new";

/**
 * A file of the pool's storage, or any other path on the server. `newLabel`: offers a new disk too, and the form then gets its name and size.
 * @param {{ label: string, volumes: API.Volume[], otherLabel: string, newLabel?: string, newName?: string, group?: string,
 *   placeholder: string }} props
 */
function PathField({ label, volumes, otherLabel, newLabel, newName, group, placeholder }) {
  // A disk or a private ISO file may have the data of other people, so only an approved file is proposed.
  const [chosen, setChosen] = useState(newLabel ? NEW : (volumes.find((volume) => volume.approved)?.path ?? ""));
  const isNew = newLabel && chosen === NEW;
  // Somebody else may take the chosen file meanwhile.
  const path = volumes.some((volume) => volume.path === chosen) ? chosen : "";
  const files = volumes.map((volume) => [volume.path, diskChoice(volume)]);
  return html`
    ${(volumes.length > 0 || newLabel) && html`
      <${Field}
        label=${label}
        value=${isNew ? NEW : path}
        help=${diskCaution(volumes.find((volume) => volume.path === path))}
        data-focus
        options=${[...(newLabel ? [[NEW, newLabel]] : []), ...files, ["", otherLabel]]}
        onChange=${(event) => setChosen(event.target.value)}
      />
    `}
    ${isNew && html`
      <${Field} key="name" label="Name" name="name" value=${newName} required />
      <${SizeField} key="size" label="Size" name="size" unit="g" value=${20480} required />
      <${GroupField} value=${group} />
      <${RepositoryField} />
    `}
    ${!isNew && (path ? html`<input type="hidden" name="path" value=${path} />` : html`
      <${Field}
        key="path"
        label=${otherLabel}
        name="path"
        required
        pattern="/.+"
        title="The whole path, which begins with a slash"
        data-focus=${!volumes.length}
        placeholder=${placeholder}
      />
    `)}
  `;
}

/**
 * The first free name: xvda, xvdb and so on. A guest may see xvda and hda as the same disk.
 * @param {Partial<API.MachineDisk>[]} disks
 */
function freeDevice(disks) {
  const used = disks.map((disk) => disk.device?.replace(/^(xvd|hd|sd|vd)/, "")[0]);
  const letter = [..."abcdefghijklmnopqrstuvwxyz"].find((candidate) => !used.includes(candidate));
  return letter ? `xvd${letter}` : "";
}

/**
 * The first name that no volume has: web01-data, web01-data-2 and so on.
 * @param {PoolView} view @param {string} name
 */
function freeName(view, name) {
  for (let number = 1; ; number += 1) {
    const own = number === 1 ? name : `${name}-${number}`;
    if (!view.named("volumes", own)) return own;
  }
}

/**
 * Makes an empty disk, and returns its path as soon as a machine can have it.
 * @param {Form} form
 */
async function makeDisk(form) {
  const name = form.get("name");
  const body = { name, sizeMiB: Number(form.get("size")), ...ownerWish(form) };
  let volume = await request("POST", "/volumes", { body });
  while (volume.status === "creating") {
    await new Promise((end) => setTimeout(end, 300));
    volume = await get(`/volumes/${part(name)}`);
  }
  if (volume.status !== "ready") throw new Problem({ title: "The disk could not be made", detail: volume.cause, remedy: volume.remedy });
  return volume.path;
}

/** @param {{ kind: string, machine: API.Machine, disks: Partial<API.MachineDisk>[], view: PoolView, onClose: () => void }} props */
function AttachDialog({ kind, machine, disks, view, onClose }) {
  const hasStorage = useSession().features.includes("storage");
  /** @param {API.Volume["kind"]} type */
  const ready = (type) => view.list("volumes").filter((volume) => volume.kind === type && volume.status === "ready");
  if (kind === "disk") {
    return html`
      <${FormDialog}
        title="Attach a disk"
        action="Attach"
        onClose=${onClose}
        onSubmit=${async (form) => {
          const device = form.get("device");
          const path = form.get("path") ?? (await makeDisk(form));
          const disk = `${path},raw,${device},${form.get("access")}`;
          await change(machine, "Attach", () =>
            request("POST", `/vms/${part(machine.name)}/disks`, { body: { disk }, query: nextStartQuery(form) }));
        }}>
        <${PathField}
          label="Disk"
          newLabel=${hasStorage && "A new disk"}
          newName=${freeName(view, `${machine.name}-data`)}
          group=${machine.group}
          volumes=${ready("disk").filter((volume) => !volume.machines.length)}
          otherLabel="Another file or device on the server"
          placeholder="/OVS/data.img"
        />
        <${Field}
          label="Device in the guest"
          name="device"
          value=${freeDevice(disks)}
          required
          pattern="(xvd|hd|sd)[a-z]+[0-9]*"
          title="A name such as xvdb"
        />
        <${Field}
          label="Access"
          name="access"
          value="rw"
          options=${[
            ["rw", "Read and write"],
            ["ro", "Read-only"],
          ]}
        />
        <${NextStartCheck} machine=${machine} />
      <//>
    `;
  }
  if (kind === "drive") {
    const isHVM = machine.requirements.domainType === "hvm";
    // The firmware of an hvm machine boots only from an emulated drive.
    const emulated = ["hdc", "hdd", "hdb"].find((name) => !disks.some(({ device }) => device?.endsWith(name.slice(1))));
    const add = (/** @type {Form} */ form) => {
      const disk = `format=raw,vdev=${form.get("device")},access=ro,devtype=cdrom,target=${form.get("path")}`;
      return change(machine, "Attach", () =>
        request("POST", `/vms/${part(machine.name)}/disks`, { body: { disk }, query: nextStartQuery(form) }));
    };
    const files = ready("iso").map(({ path, name }) => [path, name]);
    return html`
      <${FormDialog} title="Add a CD drive" action="Add" onClose=${onClose} onSubmit=${add}>
        ${isHVM && machine.server && html`<p>The machine is on. Its guest may see the drive only after a reboot.</p>`}
        <${Field} label="ISO file" name="path" data-focus options=${[["", "None: the drive stays empty"], ...files]} />
        <${Field}
          label="Device in the guest"
          name="device"
          value=${(isHVM && emulated) || freeDevice(disks)}
          required
          pattern="(xvd|hd|sd)[a-z]+"
          title="A name such as hdc"
        />
        <${NextStartCheck} machine=${machine} />
      <//>
    `;
  }
  return html`
    <${FormDialog}
      title=${`Insert a CD into ${kind}`}
      action="Insert"
      onClose=${onClose}
      onSubmit=${(form) =>
        change(machine, "Insert", () =>
          request("PUT", `/vms/${part(machine.name)}/cds/${part(kind)}`, { body: { path: form.get("path") }, query: nextStartQuery(form) }),
        )
      }>
      <${PathField}
        label="ISO file"
        volumes=${ready("iso")}
        otherLabel="Another file on the server"
        placeholder="/OVS/iso/debian-12.iso"
      />
      <${NextStartCheck} machine=${machine} />
    <//>
  `;
}

/** @typedef {{ name: string, about: string, path: "/vms/{}/disks/{}" }} Leaving */

/**
 * A click on the wrong device would take a running guest its system disk. So the page asks first.
 * @param {{ device: Leaving, machine: API.Machine, onClose: () => void }} props
 */
function DetachDialog({ device, machine, onClose }) {
  return html`
    <${Confirmation}
      action="detach"
      names=${[`${device.name} from ${machine.name}`]}
      onClose=${onClose}
      onSubmit=${(form) =>
        change(machine, "Detach", () => request("DELETE", device.path, { query: { ...forceQuery(form), ...nextStartQuery(form) } }))}>
      <p>
        ${machine.status === "PoweredOff" ? "" : "The machine is on. Its programs may fail without this device. "}
        ${device.about}
      </p>
      <${ForceCheck} machine=${machine} />
      <${NextStartCheck} machine=${machine} />
    <//>
  `;
}

/** @type {Column<Partial<API.MachineDisk> & { volume?: API.Volume }>[]} */
const COLUMNS = [
  {
    id: "name", title: "Device", draw: ({ device }) => device ?? "Disk",
    note: (disk) => (disk.isCDROM ? "CD" : disk.isReadOnly && "read-only"),
  },
  {
    title: "Disk",
    draw: ({ volume, path }) => (volume ? `${volume.name}, ${size(volume.sizeMiB)}, in ${volume.repository}` : path || "No medium"),
    note: ({ volume }) => volume && volume.status !== "ready" && html`<${Status} status=${storageStatus(volume.status)} />`,
  },
];

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView, canAct: boolean }} props */
export function Devices({ machine, detail, view, canAct }) {
  const [attaching, setAttaching] = useState(/** @type {string | null} */ (null));
  const [leaving, setLeaving] = useState(/** @type {Leaving | null} */ (null));
  const [growing, setGrowing] = useState(/** @type {API.Volume | null} */ (null));
  const [moving, setMoving] = useState(/** @type {API.Volume | null} */ (null));
  const [begun, setBegun] = useState(/** @type {number | null} */ (null));
  const canChange = canAct && machine.operations.includes("change-devices");
  const eject = (/** @type {string} */ drive) => {
    const send = () => request("DELETE", `/vms/${part(machine.name)}/cds/${part(drive)}`);
    attempt("eject", [drive], () => changeAtOnce(machine, "Eject", send), { isOwnPage: true });
  };
  // Only the whole document names the devices. Without it, the page shows what the machine needs, and can detach nothing.
  /** @type {Partial<API.MachineDisk>[]} */
  const disks = detail?.disks ?? machine.requirements.diskPaths.map((path) => ({ path }));
  return html`
    <div>
      <${Card}
        title="Disks"
        actions=${
          canChange && html`
            <span>
              <${Button} kind="small" icon="plus" onClick=${() => setAttaching("disk")}>Attach<//>${" "}
              <${Button} kind="small" icon="plus" aria-label="Add a CD drive" onClick=${() => setAttaching("drive")}>CD drive<//>
            </span>
          `
        }>
        <${Moves} view=${view} names=${machine.requirements.diskPaths.map((path) => view.volumeAt(path)?.name)} begun=${begun} canAct=${canAct} />
        <${Table}
          label="Devices"
          items=${disks.map((disk) => ({ ...disk, id: disk.device ?? disk.path, volume: view.volumeAt(disk.path) }))}
          columns=${COLUMNS}
          empty="No disks"
          actions=${(disk) => html`
            ${canChange && disk.device && disk.isCDROM && html`
              <${Button}
                kind="small"
                onClick=${() => (disk.path ? eject(disk.device) : setAttaching(disk.device))}>
                ${disk.path ? "Eject" : "Insert"}
              <//>
            `}
            ${canAct && disk.volume?.kind === "disk" && html`
              <${Button} kind="small" disabled=${disk.volume.status !== "ready"} onClick=${() => setGrowing(disk.volume)}>
                Resize
              <//>
              <${Button} kind="small" disabled=${disk.volume.status !== "ready"} onClick=${() => setMoving(disk.volume)}>Move<//>
            `}
            ${canChange && disk.device && html`
              <${IconButton}
                icon="close"
                label=${`Detach ${disk.device}`}
                onClick=${() =>
                  setLeaving({
                    name: disk.device,
                    path: `/vms/${part(machine.name)}/disks/${part(disk.device)}`,
                    about: disk.path ? `${disk.volume?.name ?? disk.path} stays in the storage.` : "",
                  })
                }
              />
            `}
          `}
        />
      <//>
      <${Interfaces} machine=${machine} detail=${detail} canAct=${canAct} />
      ${detail?.firewall && html`
        <div class="columns">
          <${Firewall} machine=${machine} detail=${detail} canAct=${canAct} />
          <${CloudInit} machine=${machine} detail=${detail} canAct=${canAct} />
        </div>
      `}
      <${MachinePassthrough} machine=${machine} detail=${detail} view=${view} canAct=${canAct} />
    </div>
    ${attaching && html`
      <${AttachDialog}
        kind=${attaching}
        machine=${machine}
        disks=${[...disks, ...(detail?.nextStart?.disks ?? [])]}
        view=${view}
        onClose=${() => setAttaching(null)}
      />
    `}
    ${moving && html`<${MoveDialog} volume=${moving} view=${view} onTask=${setBegun} onClose=${() => setMoving(null)} />`}
    ${growing && html`<${ResizeDialog} volume=${growing} onClose=${() => setGrowing(null)} />`}
    ${leaving && html`<${DetachDialog} device=${leaving} machine=${machine} onClose=${() => setLeaving(null)} />`}
  `;
}
