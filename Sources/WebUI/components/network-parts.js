// What the screens of networks, of a machine and of the own account share.
import { html } from "../base/preact.js";
import { listOf } from "../base/addresses.js";
import { get, getAll, part } from "../base/api.js";
import { mayAct, useSession } from "../base/session.js";
import { IconButton, useReading } from "./basics.js";
import { Field } from "./dialog.js";
import { Icon } from "./icon.js";

/**
 * The stream has no networks. Another `version` reads them again.
 * @param {unknown} [version]
 */
export const useNetworks = (version) =>
  useReading(async () => (await getAll("/networks", "networks", { consistency: "stale" })).documents, "networks", version);

/**
 * The public SSH keys of the own account. Another `round` reads them at once.
 * @param {number} [round]
 */
export function useAccountKeys(round) {
  const { account } = useSession();
  const path = /** @type {const} */ (`/accounts/${part(account.name)}/ssh-keys`);
  return useReading(async (signal) => (await get(path, { consistency: "stale" }, signal)).keys, round);
}

/**
 * The networks in which the account can give an interface to a machine of this group. The pool checks that again.
 * @param {API.Network[] | undefined} networks @param {OpenSession} session @param {string} [group]
 */
export const usable = (networks, session, group) =>
  (networks ?? []).filter(({ isDefined, everyone, groups }) =>
    mayAct(session, "administrator") || (mayAct(session, "manager") ? isDefined : everyone || (group && groups.includes(group))));

/** @param {API.Network} network */
export const kindOf = ({ kind, vlan, uplink, bridge }) =>
  kind === "vlan" ? `VLAN ${vlan} on ${uplink}` : kind === "private" ? "Private" : `Bridge ${bridge}`;

/**
 * The entry of a network in a list of choices.
 * @param {API.Network} network
 */
export const networkOption = (network) =>
  [network.name, `${network.name} (${network.ranges.map(({ range }) => range).join(", ") || kindOf(network)})`];

/** The word in the field of the gateway for an interface without one. */
export const NO_GATEWAY = "none";

/**
 * The settings of a new interface.
 * @param {string} [address] @param {string} [gateway]
 * @returns {API.InterfaceSettings}
 */
export const addressWish = (address, gateway) => ({
  ...(listOf(address).length && { addresses: listOf(address) }),
  ...(gateway?.trim() === NO_GATEWAY ? { noGateway: true } : listOf(gateway).length && { gateways: listOf(gateway) }),
});

/**
 * The address and the gateway of an interface. `bind` returns the further properties of a field.
 * @param {{ network?: API.Network, bind: (name: "address" | "gateway") => object }} props
 */
export function AddressFields({ network, bind }) {
  const source = !network
    ? "an address of the range, or DHCP"
    : network.ranges.length ? "a free address of the range" : `DHCP, because ${network.name} has no range`;
  const example = network?.ranges.length ? "" : "10.0.0.7/24";
  const hasGateway = network?.ranges.some(({ gateway }) => gateway);
  const help = hasGateway ? `Empty: the router of the range. Type ${NO_GATEWAY} for no gateway.` : "Only with an address.";
  return html`
    <div class="pair">
      <${Field} label="Address" placeholder=${example} help=${`Empty: ${source}.`} ...${bind("address")} />
      <${Field} label="Gateway" help=${help} ...${bind("gateway")} />
    </div>
  `;
}

/**
 * Sentences that need attention, although nothing has failed.
 * @param {{ notes?: string[], onDismiss?: () => void }} props
 */
export const Notes = ({ notes, onDismiss }) =>
  notes && notes.length > 0 && html`
    <div class="advice notes" role="status">
      <${Icon} name="error" />
      <div>${notes.map((note) => html`<p key=${note}>${note}</p>`)}</div>
      ${onDismiss && html`<${IconButton} icon="close" label="Dismiss" onClick=${onDismiss} />`}
    </div>
  `;

/**
 * A public key in a few words: its comment, and its type with the end of its data.
 * @param {string} key
 */
export function describeKey(key) {
  const [type, data = "", ...comment] = key.split(/\s+/);
  return { name: comment.join(" ") || "Without a comment", about: `${type} …${data.slice(-12)}` };
}

/**
 * A firewall rule such as `tcp:22:10.0.0.0/8` in words.
 * @param {string} rule
 */
export function describeRule(rule) {
  const [protocol, ports, ...subnet] = rule.split(":");
  return `${protocol.toUpperCase()} ${ports}${subnet.length ? ` from ${subnet.join(":")}` : ""}`;
}
