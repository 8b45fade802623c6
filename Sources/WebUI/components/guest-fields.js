// The network and the cloud-init settings in the forms for a new machine.
import { html, useState } from "../base/preact.js";
import { linesOf, listOf } from "../base/addresses.js";
import { useSession } from "../base/session.js";
import { ProblemBox } from "./basics.js";
import { Check, Field } from "./dialog.js";
import { AddressFields, Notes, addressWish, networkOption, usable, useAccountKeys, useNetworks } from "./network-parts.js";

/**
 * `keys` is absent until somebody changes the field. The pool then takes the keys of the account.
 * @typedef {{ [Name in "group" | "network" | "address" | "gateway" | "keys" | "user" | "names" | "userData"]?: string }
 *   & { hasCloudInit?: boolean }} Guest
 */

/** The choice of no network. No name of a network begins with a hyphen. */
export const NO_NETWORK = "-";

/**
 * The part of the request that all forms share. Each form sends the network in its own way.
 * @param {Guest} guest
 * @returns {Pick<API.CreateMachine, "group" | "interfaces" | "cloudInit">}
 */
export function guestWish({ group, network, address, gateway, hasCloudInit, keys, user, names, userData }) {
  const settings = network === NO_NETWORK ? {} : addressWish(address, gateway);
  /** @type {API.CloudInitSettings} */
  const cloudInit = {
    keys: keys === undefined ? undefined : linesOf(keys),
    user: user?.trim() || undefined,
    nameServers: listOf(names).length ? listOf(names) : undefined,
    userData: userData?.trim() ? userData : undefined,
  };
  return {
    group: group || undefined,
    interfaces: Object.keys(settings).length ? [settings] : undefined,
    cloudInit: hasCloudInit ? cloudInit : undefined,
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
  const { groups } = session.account;
  const networks = usable(value, session, groups.length === 1 ? groups[0] : guest.group);
  const network = networks.find(({ name }) => name === guest.network);
  // The list must show the choice that the form would send, also if that network is gone.
  const isMissing = !network && guest.network && guest.network !== NO_NETWORK;
  const options = [...(standard ? [["", standard]] : []), ...networks.map(networkOption), ...(isMissing ? [guest.network] : [])];
  return html`
    ${groups.length > 1 && html`
      <${Field}
        label="Group"
        value=${guest.group ?? ""}
        options=${[["", "None"], ...groups]}
        help="Its members share the machine, and the machine can use its networks."
        onChange=${(event) => change({ group: event.target.value, network: undefined })}
      />
    `}
    ${!isWritten && html`
      <${Field}
        label="Network"
        value=${guest.network ?? ""}
        options=${[...options, [NO_NETWORK, "None"]]}
        onChange=${(event) => change({ network: event.target.value })}
      />
      <${ProblemBox} problem=${problem} />
    `}
    ${guest.network !== NO_NETWORK && html`<${AddressFields} network=${network} bind=${binder({ guest, change })} />`}
  `;
}

/** @param {Editing} props */
function Settings({ guest, change }) {
  const { value: own } = useAccountKeys();
  const keys = guest.keys ?? own?.join("\n");
  const bind = binder({ guest: { ...guest, keys }, change });
  const [wasFilled] = useState(Boolean(guest.user || guest.names || guest.userData));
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
          <${Field} label="Name servers" help="Empty: those of the network." ...${bind("names")} />
        </div>
        <${Field}
          label="User data"
          rows="5"
          class="code"
          placeholder="#cloud-config"
          help="It is a secret: no page shows it again."
          ...${bind("userData")}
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
  if (answer.notes) creationNotes.set(answer.machine.id, answer.notes);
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
