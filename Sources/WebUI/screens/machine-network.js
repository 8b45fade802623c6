// The network interfaces of a machine, and its firewall.
import { html, useState } from "../base/preact.js";
import { change } from "../base/actions.js";
import { listOf, without } from "../base/addresses.js";
import { part, request } from "../base/api.js";
import { mayAct, useSession } from "../base/session.js";
import { Button, Card, IconButton, ProblemBox } from "../components/basics.js";
import { Confirmation, attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import {
  AddressFields, NO_GATEWAY, Notes, addressWish, describeRule, networkOption, usable, useNetworks,
} from "../components/network-parts.js";
import { NextStartCheck, nextStartQuery } from "../components/next-start.js";
import { Table } from "../components/table.js";
import { isPlaced } from "./edit-requests.js";

/** @type {Record<NonNullable<API.MachineInterface["filter"]>, Look>} */
const FILTERS = {
  protected: { word: "Filtered", symbol: "lock", tone: "good" },
  trusted: { word: "Trusted", symbol: "done", tone: "held" },
  unprotected: { word: "No filter", symbol: "error", tone: "warn" },
};

/** @param {{ checked: boolean }} props */
const Trusted = ({ checked }) => html`
  <${Check} name="trusted" label="Trusted" help="The guest may forge frames, answer DHCP and advertise a router." checked=${checked} />
`;

/** @param {{ machine: API.Machine, onClose: () => void }} props */
function AttachDialog({ machine, onClose }) {
  const session = useSession();
  const { value, problem } = useNetworks();
  const [chosen, setChosen] = useState("");
  const networks = usable(value, session, machine.group);
  const network = networks.find(({ name }) => name === chosen) ?? (networks.length === 1 ? networks[0] : undefined);
  const submit = (/** @type {Form} */ form) => {
    if (!network) return false;
    const settings = { ...addressWish(form.get("address"), form.get("gateway")), trusted: form.has("trusted") };
    const body = { interface: `bridge=${network.name}`, settings };
    return change(machine, "Attach", () => request("POST", `/vms/${part(machine.name)}/interfaces`, { body, query: nextStartQuery(form) }));
  };
  return html`
    <${FormDialog} title="Attach a network interface" action="Attach" isDisabled=${!network} onClose=${onClose} onSubmit=${submit}>
      <${Field}
        label="Network"
        options=${[...(network ? [] : [["", "Choose one"]]), ...networks.map(networkOption)]}
        value=${network?.name ?? ""}
        data-focus
        onChange=${(event) => setChosen(event.target.value)}
      />
      <${ProblemBox} problem=${problem} />
      <${Notes} notes=${value && !networks.length && [`${machine.name} may use no network. An administrator can let its group use one.`]} />
      <${AddressFields} network=${network} bind=${(name) => ({ name })} />
      ${mayAct(session, "administrator") && html`<${Trusted} checked=${false} />`}
      <${NextStartCheck} machine=${machine} />
    <//>
  `;
}

/** @param {{ machine: API.Machine, entry: API.MachineInterface, position: number, onClose: () => void }} props */
function ChangeDialog({ machine, entry, position, onClose }) {
  const isAdministrator = mayAct(useSession(), "administrator");
  const { value, problem } = useNetworks();
  const network = value?.find(({ name }) => name === entry.bridge);
  const { addresses = [], sharedAddresses = [], vlans = [], ownAddress = false, unplugged = false, noGateway = false } = entry;
  const gateways = noGateway ? [NO_GATEWAY] : (entry.gateways ?? []);
  const wasTrusted = entry.filter === "trusted";
  const submit = (/** @type {Form} */ form) => {
    const [own, routers, shared] = ["address", "gateway", "shared"].map((name) => listOf(form.get(name)));
    const isChanged = String([own, routers]) !== String([addresses, gateways]) || form.has("range");
    // An interface without a gateway of its own follows the gateway of the range.
    const usual = network?.ranges.flatMap(({ gateway }) => gateway ?? []) ?? [];
    const wantsNone = String(routers) === NO_GATEWAY;
    /** @type {API.ChangeInterface} */
    const body = {
      addresses: isChanged ? own : undefined,
      gateways: isChanged && !wantsNone ? without(routers, own.length ? usual : gateways) : undefined,
      noGateway: wantsNone === noGateway ? undefined : wantsNone,
      addSharedAddresses: without(shared, sharedAddresses),
      removeSharedAddresses: without(sharedAddresses, shared),
      trusted: isAdministrator && form.has("trusted") !== wasTrusted ? !wasTrusted : undefined,
      ownAddress: isChanged || form.has("own") !== ownAddress ? form.has("own") : undefined,
      unplugged: form.has("unplugged") === unplugged ? undefined : !unplugged,
      vlans: String(listOf(form.get("vlans"))) === String(vlans) ? undefined : listOf(form.get("vlans")),
    };
    return change(machine, "Change", () => request("PATCH", `/vms/${part(machine.name)}/interfaces/${part(entry.mac)}`, { body }));
  };
  // A guest with DHCP loses its traffic when its interface gets an address. So that needs a choice of its own.
  const isOlderThanRange = !ownAddress && !addresses.length && Boolean(network?.ranges.length);
  const staysEmpty = isOlderThanRange || ownAddress;
  const address = { value: addresses.join(", "), "data-focus": true, ...(staysEmpty && { help: "Empty: no fixed address." }) };
  const bind = (/** @type {string} */ name) => ({ name, ...(name === "address" ? address : { value: gateways.join(", ") }) });
  return html`
    <${FormDialog}
      title=${`Change interface ${position} in ${entry.bridge}`}
      action="Save"
      isDisabled=${!value && !problem}
      onClose=${onClose}
      onSubmit=${submit}>
      <p>The guest loses a former address at once. cloud-init sets a new address at the next boot.</p>
      <${AddressFields} network=${network} bind=${bind} />
      ${isOlderThanRange && html`<${Check} name="range" label="Take a free address of the range" />`}
      <${Field}
        label="Shared addresses"
        name="shared"
        value=${sharedAddresses.join(", ")}
        help="The guest may use these too, for example for a failover between two machines."
      />
      <${Field} label="Tagged VLANs" name="vlans" value=${vlans.join(", ")} help="The names of further networks, for a firewall guest." />
      <${Check} name="own" label="The guest sets its own address" help="The interface releases those of the pool." checked=${ownAddress} />
      <${Check} name="unplugged" label="Unplugged" help="No frame passes, in either direction." checked=${unplugged} />
      ${isAdministrator && html`<${Trusted} checked=${wasTrusted} />`}
    <//>
  `;
}

/** @param {{ machine: API.Machine, entry: API.MachineInterface, position: number, onClose: () => void }} props */
function MoveDialog({ machine, entry, position, onClose }) {
  const { value, problem } = useNetworks();
  const networks = usable(value, useSession(), machine.group).filter(({ name }) => name !== entry.bridge);
  const obstacle = value && !networks.length && `${machine.name} may use no other network.`;
  const submit = (/** @type {Form} */ form) => {
    const body = { network: form.get("network") };
    return change(machine, "Move", () => request("PATCH", `/vms/${part(machine.name)}/interfaces/${part(entry.mac)}`, { body }));
  };
  return html`
    <${FormDialog}
      title=${`Move interface ${position} to another network`}
      action="Move"
      isDisabled=${!value || Boolean(obstacle)}
      onClose=${onClose}
      onSubmit=${submit}>
      ${obstacle ? html`<${Notes} notes=${[obstacle]} />` : html`
        <p>The interface leaves ${entry.bridge}, and keeps its MAC address.</p>
        ${!entry.ownAddress && html`<p>It gets its IP addresses as a new interface does.</p>`}
        ${isPlaced(machine) && html`<p>The running guest does not notice the move. Renew its address, or reboot it.</p>`}
        <${Field} label="Network" name="network" required options=${[["", "Choose one"], ...networks.map(networkOption)]} data-focus />
      `}
      <${ProblemBox} problem=${problem} />
    <//>
  `;
}

/** @param {Partial<API.MachineInterface>} entry */
const describe = ({ addresses, gateways, sharedAddresses, seenAddresses, mac, ownAddress, needsLease, unplugged, vlans }) => [
  unplugged && "Unplugged",
  addresses?.length && `Reserved: ${addresses.join(", ")}${gateways?.length ? `, gateway ${gateways.join(", ")}` : ""}`,
  sharedAddresses?.length && `Shared: ${sharedAddresses.join(", ")}`,
  seenAddresses?.length && `Seen: ${seenAddresses.join(", ")}`,
  ownAddress && "The guest sets its own address",
  needsLease && "Address only by DHCP",
  vlans?.length && `Tagged: ${vlans.join(", ")}`,
  mac,
].filter(Boolean);

/** @type {Column<{ entry: Partial<API.MachineInterface>, position: number }>[]} */
const COLUMNS = [
  { id: "name", title: "Interface", draw: ({ entry, position }) => `${position}: ${entry.bridge}`, note: ({ entry }) => describe(entry) },
  { title: "Filter", sort: false, status: ({ entry }) => entry.filter && FILTERS[entry.filter] },
];

/**
 * Interfaces have numbers from 0, as in the sentences of the pool.
 * @param {{ machine: API.Machine, detail?: API.Machine, canAct: boolean }} props
 */
export function Interfaces({ machine, detail, canAct }) {
  const [dialog, setDialog] =
    useState(/** @type {{ Form: Function, entry?: Partial<API.MachineInterface>, position?: number } | null} */ (null));
  const canChange = canAct && machine.operations.includes("change-devices");
  /** @type {Partial<API.MachineInterface>[]} */
  const interfaces = detail?.interfaces ?? machine.requirements.interfaces;
  /** @param {Partial<API.MachineInterface>} entry @param {number} position */
  const detach = ({ mac, bridge }, position) => {
    const warning = machine.status === "PoweredOff" ? "" : "The machine is on. Its programs may fail without this device. ";
    const send = (/** @type {Form} */ form) =>
      change(machine, "Detach", () =>
        request("DELETE", `/vms/${part(machine.name)}/interfaces/${part(mac ?? position)}`, { query: nextStartQuery(form) }));
    const Form = () => html`
      <${Confirmation} action="detach" names=${[`interface ${position} from ${machine.name}`]} onClose=${close} onSubmit=${send}>
        <p>${warning}It is connected to ${bridge}.</p>
        <${NextStartCheck} machine=${machine} />
      <//>
    `;
    setDialog({ Form });
  };
  const close = () => setDialog(null);
  const attach = () => setDialog({ Form: AttachDialog });
  return html`
    <${Card} title="Network" actions=${canChange && html`<${Button} kind="small" icon="plus" onClick=${attach}>Attach<//>`}>
      <${Table}
        label="Interfaces"
        items=${interfaces.map((entry, position) => ({ id: entry.mac, entry, position }))}
        columns=${COLUMNS}
        empty="No network"
        actions=${({ entry, position }) => html`
          ${canAct && !machine.isLocked && entry.filter && html`
            <${IconButton}
              icon="edit"
              label=${`Change interface ${position}`}
              onClick=${() => setDialog({ Form: ChangeDialog, entry, position })}
            />
            <${IconButton}
              icon="migrate"
              label=${`Move interface ${position} to another network`}
              onClick=${() => setDialog({ Form: MoveDialog, entry, position })}
            />
          `}
          ${canChange && entry.mac && html`
            <${IconButton} icon="close" label=${`Detach interface ${position}`} onClick=${() => detach(entry, position)} />
          `}
        `}
      />
      ${dialog && html`<${dialog.Form} machine=${machine} ...${dialog} onClose=${close} />`}
    <//>
  `;
}

/** @type {Column<{ rule: string, network?: string }>[]} */
const RULE_COLUMNS = [
  { title: "Allowed", draw: ({ rule }) => describeRule(rule), note: ({ network }) => network && `Rule of network ${network}` },
];

/** @param {{ machine: API.Machine, detail: API.Machine, canAct: boolean }} props */
export function Firewall({ machine, detail: { firewall = [], interfaces = [] }, canAct }) {
  const [isAdding, setIsAdding] = useState(false);
  const canChange = canAct && !machine.isLocked;
  const send = (/** @type {API.ChangeFirewall} */ body) =>
    change(machine, "Change", () => request("PATCH", `/vms/${part(machine.name)}/firewall`, { body }));
  const networks = [...new Map(interfaces.map(({ bridge, networkFirewall = [] }) => [bridge, networkFirewall]))];
  // An interface is open if neither the machine nor its network has a rule.
  const open = networks.filter(([, rules]) => !rules.length).map(([name]) => name).join(", ");
  const hasRules = firewall.length > 0 || networks.some(([, rules]) => rules.length);
  const others = open && !firewall.length ? `All ports are open in ${open}.` : "All other ports are closed.";
  const remove = (/** @type {string} */ rule) => {
    const isLast = firewall.length === 1 && open;
    const effect = isLast ? `This is the last rule. All ports are then open in ${open}.` : "Open connections stay.";
    attempt("remove-firewall-rule", [describeRule(rule)], () => send({ remove: [rule] }), { details: html`<p>${effect}</p>` });
  };
  const add = (/** @type {Form} */ form) =>
    send({ add: [["protocol", "ports", "from"].map((name) => form.get(name).trim()).filter(Boolean).join(":")] });
  return html`
    <${Card}
      title="Firewall"
      actions=${canChange && html`<${Button} kind="small" icon="plus" onClick=${() => setIsAdding(true)}>Open a port<//>`}>
      <${Table}
        label="Firewall"
        items=${[
          ...firewall.map((rule) => ({ rule })), ...networks.flatMap(([network, rules]) => rules.map((rule) => ({ rule, network }))),
        ]}
        columns=${RULE_COLUMNS}
        keyOf=${({ rule, network }) => `${network} ${rule}`}
        actions=${({ rule, network }) => canChange && !network && html`
          <${IconButton} icon="close" label=${`Remove ${describeRule(rule)}`} onClick=${() => remove(rule)} />
        `}
      />
      <p class="note">${hasRules ? others : "No rules. All ports are open."}</p>
      ${isAdding && html`
        <${FormDialog} title="Open a port" action="Open" onClose=${() => setIsAdding(false)} onSubmit=${add}>
          <${Notes} notes=${!firewall.length && open && [`The first rule closes all other ports in ${open}, also port 22 for SSH.`]} />
          <div class="pair">
            <${Field} label="Protocol" name="protocol" options=${[["tcp", "TCP"], ["udp", "UDP"]]} value="tcp" />
            <${Field} label="Ports" name="ports" required data-focus pattern="[0-9]+(-[0-9]+)?" placeholder="443, or 5000-5010" />
          </div>
          <${Field} label="From" name="from" placeholder="10.0.0.0/8" help="The subnet of the senders. Empty: all senders." />
        <//>
      `}
    <//>
  `;
}
