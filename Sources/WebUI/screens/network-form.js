// The form that creates or changes a network.
import { html, useState } from "../base/preact.js";
import { listOf, without } from "../base/addresses.js";
import { part, request } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { Check, Field, FormDialog } from "../components/dialog.js";

const KINDS = [
  ["vlan", "VLAN: your switches carry it to each server"],
  ["private", "Private: only guests of the pool reach each other"],
  ["bridge", "Bridge: you have made it on each server"],
];

/**
 * The lists of a network, as the form shows them.
 * @param {API.Network} [network]
 */
const listsOf = (network) => ({
  groups: network?.groups ?? [],
  excluded: network?.ranges.flatMap(({ excluded }) => excluded ?? []) ?? [],
  ranges: network?.ranges.map(({ range }) => range) ?? [],
  gateways: network?.ranges.flatMap(({ gateway }) => gateway ?? []) ?? [],
  nameServers: network?.nameServers ?? [],
  searchDomains: network?.searchDomains ?? [],
  firewall: network?.firewall ?? [],
});

/**
 * Only the settings that the form has changed. So it does not undo what another administrator has changed meanwhile.
 * @param {Form} form @param {API.Network} [network]
 * @returns {API.NetworkSettings}
 */
function changesOf(form, network) {
  const former = listsOf(network);
  const typed = (/** @type {keyof typeof former} */ name) => listOf(form.get(name));
  const changed = (/** @type {keyof typeof former} */ name) => (String(typed(name)) === String(former[name]) ? undefined : typed(name));
  const mtu = Number(form.get("mtu")) || undefined;
  return {
    addGroups: without(typed("groups"), former.groups),
    removeGroups: without(former.groups, typed("groups")),
    everyone: form.has("everyone") === Boolean(network?.everyone) ? undefined : form.has("everyone"),
    dhcp: form.has("dhcp") === (network?.dhcp ?? true) ? undefined : form.has("dhcp"),
    ranges: changed("ranges"),
    excluded: changed("excluded"),
    // A range in another subnet would lose the gateway that the form still shows.
    gateways: changed("ranges") ? typed("gateways") : changed("gateways"),
    nameServers: changed("nameServers"),
    searchDomains: changed("searchDomains"),
    mtu: mtu === network?.mtu ? undefined : mtu,
    firewall: { add: without(typed("firewall"), former.firewall), remove: without(former.firewall, typed("firewall")) },
  };
}

/**
 * Without `network`, it creates one. `bridges`: the servers' own bridges.
 * @param {{ network?: API.Network, bridges?: string[], onDone: (name: string) => void, onClose: () => void }} props
 */
export function NetworkDialog({ network: shown, bridges = [], onDone, onClose }) {
  // The changes are relative to the network as it was when the form opened.
  const [network] = useState(shown);
  const [kind, setKind] = useState(network?.kind ?? "vlan");
  const lists = listsOf(network);
  const list = (/** @type {keyof typeof lists} */ name) => ({ name, value: lists[name].join(", ") });
  const submit = async (/** @type {Form} */ form) => {
    const settings = changesOf(form, network);
    const place = { bridge: form.get("bridge")?.trim() || undefined, vlan: Number(form.get("vlan")) || undefined };
    const sent = network
      ? request("PATCH", `/networks/${part(network.name)}`, { body: settings })
      : request("POST", "/networks", { body: { name: form.get("name").trim(), kind, ...place, settings } });
    onDone((await sent.then(arrival)).name);
  };
  return html`
    <${FormDialog}
      title=${network ? `Change network ${network.name}` : "New network"}
      action=${network ? "Save" : "Create"}
      onClose=${onClose}
      onSubmit=${submit}>
      ${!network && html`
        <${Field} label="Name" name="name" required maxlength="15" data-focus placeholder="shop" help="It cannot change later." />
        <${Field} label="Kind" options=${KINDS} value=${kind} onChange=${(event) => setKind(event.target.value)} />
        ${kind === "vlan" && html`
          <div class="pair">
            <${Field} label="VLAN ID" name="vlan" type="number" min="1" max="4094" required placeholder="20" />
            <${Field} label="On bridge, card or bond" name="bridge" list="bridges" help="Empty: the bridge that most servers have." />
          </div>
        `}
        ${kind === "bridge" && html`<${Field} label="Bridge" name="bridge" list="bridges" required placeholder="xenbr1" />`}
        <datalist id="bridges">${bridges.map((name) => html`<option key=${name} value=${name} />`)}</datalist>
      `}
      <${Field} label="Groups" ...${list("groups")} data-focus=${Boolean(network)} help="Their machines may use the network." />
      <${Check} label="The machines of everyone may use it" name="everyone" checked=${network?.everyone ?? false} />
      <${Field}
        label="Ranges"
        ...${list("ranges")}
        placeholder="10.0.20.50-250/24"
        help=${network
          ? "One for IPv4 and one for IPv6. Present interfaces keep their addresses. A guest with DHCP in a new range loses its traffic."
          : "The pool gives out these addresses. One range for IPv4 and one for IPv6. Empty: guests ask your DHCP server."}
      />
      <${Field} label="Left out" ...${list("excluded")} placeholder="10.0.20.60-69" help="The pool does not give out these addresses." />
      <${Check} label="The pool answers DHCP for IPv4" name="dhcp" checked=${network?.dhcp ?? true} />
      <div class="pair">
        <${Field} label="Gateways" ...${list("gateways")} help="One for each range." />
        <${Field} label="DNS servers" ...${list("nameServers")} />
      </div>
      <${Field} label="Search domains" ...${list("searchDomains")} placeholder="example.org" />
      <${Field}
        label="Open ports"
        ...${list("firewall")}
        placeholder="tcp:443, tcp:22:10.0.0.0/8"
        help="With a rule, all other ports of the guests are closed. The rules of a machine add to these."
      />
      ${kind !== "bridge" && html`
        <${Field} label="MTU" name="mtu" type="number" value=${network?.mtu} placeholder=${kind === "vlan" ? 1500 : 1390} />
      `}
    <//>
  `;
}
