// The network and the cloud-init settings in the forms for a new machine.
import { html, useState } from "../base/preact.js";
import { linesOf, listOf } from "../base/addresses.js";
import { useSession } from "../base/session.js";
import { ProblemBox } from "./basics.js";
import { Check, Field } from "./dialog.js";
import { AddressFields, Notes, addressWish, networkOption, usable, useAccountKeys, useNetworks } from "./network-parts.js";
import { usualGroup } from "./owner-fields.js";

/**
 * `keys` is absent until somebody changes the field. The pool then takes the keys of the account.
 * @typedef {{ [Name in "group" | "network" | "address" | "gateway" | "keys" | "user" | "hostName" | "names" | "userData"]?: string }
 *   & { domains?: string, networkConfig?: string, hasCloudInit?: boolean }} Guest
 */

/** The choice of no network. No name of a network begins with a hyphen. */
export const NO_NETWORK = "-";

/** @param {Guest} guest */
export const networksWish = ({ network }) => (network ? [network].filter((name) => name !== NO_NETWORK) : undefined);

/** @param {Guest} guest */
export function interfacesWish({ network, address, gateway }) {
  const settings = network === NO_NETWORK ? {} : addressWish(address, gateway);
  return Object.keys(settings).length ? [settings] : undefined;
}

/** @param {Guest} guest @returns {API.CloudInitSettings | undefined} */
export function cloudInitWish({ hasCloudInit, keys, user, hostName, names, domains, userData, networkConfig }) {
  if (!hasCloudInit) return undefined;
  return {
    keys: keys === undefined ? undefined : linesOf(keys),
    user: user?.trim() || undefined,
    hostName: hostName?.trim() || undefined,
    nameServers: listOf(names).length ? listOf(names) : undefined,
    searchDomains: listOf(domains).length ? listOf(domains) : undefined,
    userData: userData?.trim() ? userData : undefined,
    networkConfig: networkConfig?.trim() ? networkConfig : undefined,
  };
}

/** @typedef {{ guest: Guest, change: (some: Guest) => void }} Editing */

/** @param {Editing} editing */
const binder = ({ guest, change }) => (/** @type {Exclude<keyof Guest, "hasCloudInit">} */ name) => ({
  value: guest[name] ?? "",
  onInput: (/** @type {On<Event, HTMLInputElement>} */ event) => change({ [name]: event.target.value }),
});

/**
 * `standard`: the words for the choice that leaves the network to the pool. `isWritten`: a vm.cfg names the networks.
 * @param {Editing & { standard?: string, isWritten?: boolean }} props
 */
export function NetworkFields({ guest, change, standard, isWritten }) {
  const session = useSession();
  const { value, problem } = useNetworks();
  const networks = usable(value, session, guest.group || usualGroup(session));
  const network = networks.find(({ name }) => name === guest.network);
  // The list must show the choice that the form would send, also if that network is gone.
  const isMissing = !network && guest.network && guest.network !== NO_NETWORK;
  const options = [...(standard ? [["", standard]] : []), ...networks.map(networkOption), ...(isMissing ? [guest.network] : [])];
  return html`
    ${!isWritten && html`
      <${Field}
        label="Network"
        value=${guest.network ?? ""}
        options=${[...options, [NO_NETWORK, "None"]]}
        onChange=${(event) => change({ network: event.target.value })}
      />
      <${ProblemBox} problem=${problem} />
    `}
    ${(isWritten || guest.network !== NO_NETWORK) && html`
      <${AddressFields} network=${isWritten ? undefined : network} bind=${binder({ guest, change })} />
    `}
  `;
}

/** @param {Editing} props */
function Settings({ guest, change }) {
  const { value: own } = useAccountKeys();
  const keys = guest.keys ?? own?.join("\n");
  const bind = binder({ guest: { ...guest, keys }, change });
  const [wasFilled] = useState([guest.user, guest.hostName, guest.names, guest.domains, guest.userData, guest.networkConfig].some(Boolean));
  const hasNoLogin = keys !== undefined && !keys.trim() && !guest.userData?.trim();
  return html`
    <${Field} label="SSH keys" rows="3" placeholder="ssh-ed25519 …" help="Public keys, one in each line." ...${bind("keys")} />
    <${Notes}
      notes=${hasNoLogin && [html`
        A cloud image needs an SSH key for the login. Paste one here, or store it in <a href="/ui/people?tab=you">your account</a>.
      `]}
    />
    <details open=${wasFilled}>
      <summary>User, name servers and user data</summary>
      <div class="fields">
        <div class="pair">
          <${Field} label="User" placeholder="ovm" help="It gets the keys and sudo." ...${bind("user")} />
          <${Field} label="DNS servers" help="Empty: those of the network." ...${bind("names")} />
        </div>
        <${Field} label="Host name" help="Empty: the name of the machine." ...${bind("hostName")} />
        <${Field} label="Search domains" help="Empty: those of the network." ...${bind("domains")} />
        <${Field}
          label="User data"
          rows="5"
          class="code"
          placeholder="#cloud-config"
          help="It is a secret: no page shows it again."
          ...${bind("userData")}
        />
        <${Field}
          label="Own network-config"
          rows="3"
          class="code"
          placeholder="version: 2"
          help="It is a secret too. Empty: the pool writes one."
          ...${bind("networkConfig")}
        />
      </div>
    </details>
  `;
}

/** @param {Editing} props */
export const CloudInitFields = ({ guest, change }) => html`
  <${Check}
    label="Set up the guest with cloud-init"
    help="A cloud image reads its settings and your keys when it boots."
    checked=${guest.hasCloudInit ?? false}
    onChange=${(event) => change({ hasCloudInit: event.target.checked })}
  />
  ${guest.hasCloudInit && html`<${Settings} guest=${guest} change=${change} />`}
`;

/**
 * The notes in the answer that has created a machine, by its number. Its page shows them until somebody dismisses them.
 * @type {Map<number, string[]>}
 */
const creationNotes = new Map();

/** @template {API.MachineCreated} Created @param {Created} answer */
export function keepNotes(answer) {
  const notes = [...(answer.notes ?? []), ...answer.warnings.map(({ message }) => message)];
  if (notes.length) creationNotes.set(answer.machine.id, notes);
  return answer;
}

/** @param {{ machine: API.Machine }} props */
export function CreationNotes({ machine }) {
  const [, setDismissed] = useState(0);
  const dismiss = () => {
    creationNotes.delete(machine.id);
    setDismissed(machine.id);
  };
  return html`<${Notes} notes=${creationNotes.get(machine.id)} onDismiss=${dismiss} />`;
}
