// The cloud-init settings of a machine. No answer has the user data or the network-config: the form only replaces or removes them.
import { html, useState } from "../base/preact.js";
import { change } from "../base/actions.js";
import { linesOf, listOf } from "../base/addresses.js";
import { part, request } from "../base/api.js";
import { count } from "../base/words.js";
import { Button, Card, Facts, IconButton } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog, ifChanged } from "../components/dialog.js";
import { describeKey, useAccountKeys } from "../components/network-parts.js";

/** @param {{ label: string, name: string, placeholder: string, bytes?: number }} props */
function SecretField({ label, name, placeholder, bytes }) {
  const [isRemoving, setIsRemoving] = useState(false);
  const noun = label.toLowerCase();
  return html`
    <${Field}
      label=${bytes ? `New ${noun}` : label}
      name=${name}
      rows="4"
      class="code"
      placeholder=${placeholder}
      disabled=${isRemoving}
      help=${`It is a secret: no page shows it again.${bytes ? ` Empty: the present ${noun} stays.` : ""}`}
    />
    ${Boolean(bytes) && html`
      <${Check}
        label=${`Remove the ${noun}`}
        name=${`remove-${name}`}
        checked=${isRemoving}
        onChange=${(event) => setIsRemoving(event.target.checked)}
      />
    `}
  `;
}

/** @param {Form} form @param {string} name */
const secretOf = (form, name) => (form.has(`remove-${name}`) ? "" : form.get(name).trim() ? form.get(name) : undefined);

/** @param {{ machine: API.Machine, settings?: API.CloudInit, onClose: () => void }} props */
function SettingsDialog({ machine, settings: present, onClose }) {
  const [settings] = useState(present);
  const { value: own } = useAccountKeys();
  const [keys, setKeys] = useState(settings?.keys.join("\n"));
  const submit = (/** @type {Form} */ form) => {
    /** @type {API.CloudInitSettings} */
    const body = {
      hostName: ifChanged(form.get("host").trim() || undefined, settings?.hostName),
      user: ifChanged(form.get("user").trim() || undefined, settings?.user),
      keys: keys === undefined ? undefined : ifChanged(linesOf(keys), settings?.keys),
      nameServers: ifChanged(listOf(form.get("names")), settings?.nameServers),
      searchDomains: ifChanged(listOf(form.get("domains")), settings?.searchDomains),
      userData: secretOf(form, "data"),
      networkConfig: secretOf(form, "network"),
    };
    return change(machine, "Change", () => request("PATCH", `/vms/${part(machine.name)}/cloud-init`, { body }));
  };
  return html`
    <${FormDialog} title=${`cloud-init settings of ${machine.name}`} action="Save" onClose=${onClose} onSubmit=${submit}>
      <p>The guest reads the settings at its next boot.</p>
      <div class="pair">
        <${Field} label="Host name" name="host" value=${settings?.hostName} placeholder=${machine.name} required=${!!settings} data-focus />
        <${Field} label="User" name="user" value=${settings?.user} placeholder="ovm" required=${!!settings} />
      </div>
      <${Field}
        label="SSH keys"
        rows="3"
        value=${keys ?? own?.join("\n") ?? ""}
        onInput=${(event) => setKeys(event.target.value)}
        placeholder="ssh-ed25519 …"
        help="Public keys, one in each line."
      />
      <${Field} label="DNS servers" name="names" value=${settings?.nameServers.join(", ")} help="Empty: those of the networks." />
      <${Field} label="Search domains" name="domains" value=${settings?.searchDomains.join(", ")} help="Empty: those of the networks." />
      <${SecretField} label="User data" name="data" placeholder="#cloud-config" bytes=${settings?.userDataBytes} />
      <${SecretField} label="Own network-config" name="network" placeholder="version: 2" bytes=${settings?.networkConfigBytes} />
    <//>
  `;
}

/** @param {{ machine: API.Machine, detail: API.Machine, canAct: boolean }} props */
export function CloudInit({ machine, detail: { cloudInit: settings }, canAct }) {
  const [isChanging, setIsChanging] = useState(false);
  const canChange = canAct && !machine.isLocked;
  // The settings are a disk of the guest, which cannot come or go while it runs.
  const isOff = machine.status === "PoweredOff";
  const send = () => change(machine, "Remove", () => request("DELETE", `/vms/${part(machine.name)}/cloud-init`));
  const actions = canChange && (settings || isOff) && html`
    <span class="device-actions">
      <${Button} kind="small" icon=${settings ? "edit" : "plus"} onClick=${() => setIsChanging(true)}>${settings ? "Change" : "Set up"}<//>
      ${settings && html`
        <${IconButton}
          icon="trash"
          kind="small"
          label=${isOff ? "Remove the cloud-init settings" : "Stop the machine to remove the cloud-init settings"}
          disabled=${!isOff}
          onClick=${() => attempt("remove-cloud-init", [machine.name], send)}
        />
      `}
    </span>
  `;
  const keys = settings?.keys.map(describeKey).map(({ name, about }) => html`<div title=${about}>${name}</div>`);
  return html`
    <${Card} title="cloud-init" actions=${actions}>
      ${settings ? html`
        <${Facts}
          facts=${[
            ["Host name", settings.hostName],
            ["User", settings.user],
            ["SSH keys", keys?.length ? keys : "None"],
            ["DNS servers", settings.nameServers.join(", ")],
            ["Search domains", settings.searchDomains.join(", ")],
            ["User data", settings.userDataBytes ? `${count(settings.userDataBytes, "byte")}, secret` : "None"],
            ["Own network-config", settings.networkConfigBytes ? `${count(settings.networkConfigBytes, "byte")}, secret` : ""],
          ]}
        />
      ` : html`
        <p class="note">
          No settings. They give a cloud image its address and your SSH keys.${canChange && !isOff && " Stop the machine to add them."}
        </p>
      `}
      ${isChanging && html`<${SettingsDialog} machine=${machine} settings=${settings} onClose=${() => setIsChanging(false)} />`}
    <//>
  `;
}
