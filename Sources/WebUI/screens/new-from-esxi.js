// Several machines straight from an ESXi host: its certificate first, then the login, then the choice.
import { html, useEffect, useState } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { beginImport, listeners, runs, tryImport } from "../base/esxi.js";
import { mayAct, useSession } from "../base/session.js";
import { Button, Card, ProblemBox, useReading } from "../components/basics.js";
import { Check, Field, FormDialog } from "../components/dialog.js";
import { Notes } from "../components/network-parts.js";
import { GroupField, RepositoryField } from "../components/owner-fields.js";
import { bound } from "../components/setting-fields.js";
import { NetworkMappings, PackageFields, Preview, packageWish } from "./new-from-package.js";

/** @typedef {import("./new-from-package.js").Choices & { isChosen?: boolean }} Choices */

/** @param {API.ESXiLogin} esxi @param {string} name @param {Choices} values */
const wishOf = (esxi, name, values) => ({ esxi, body: { ...packageWish(values), package: name } });

/** @param {{ esxi: API.ESXiLogin, name: string, values: Choices, change: (some: Choices) => void }} props */
function Machine({ esxi, name, values, change }) {
  const wish = wishOf(esxi, name, values);
  const { value: machine, problem } = useReading((signal) => tryImport(wish, signal), name, JSON.stringify(wish.body));
  const obstacles = machine?.blockedReasons.map(({ text }) => text).join(" ");
  return html`
    <div class="fields" role="group" aria-label=${name}>
      <${Check}
        label=${name}
        help=${problem?.message ?? (machine ? obstacles || "Ready for the import." : "Checking …")}
        checked=${values.isChosen ?? false}
        disabled=${!machine}
        onChange=${(event) => change({ isChosen: event.target.checked })}
      />
      ${machine && values.isChosen && html`
        <${Field} label="Name" required ...${bound({ name: values.name ?? machine.name }, change, "name")} />
        <${PackageFields} machine=${machine} values=${values} change=${change} />
        <${NetworkMappings} machine=${machine} values=${values} change=${change} />
        <${Preview} machine=${machine} />
      `}
    </div>
  `;
}

/** @param {{ esxi: API.ESXiLogin, names: string[], onClose: () => void }} props */
function ChoiceDialog({ esxi, names, onClose }) {
  const [common, setCommon] = useState(/** @type {Choices} */ ({}));
  const [own, setOwn] = useState(/** @type {Map<string, Choices>} */ (new Map()));
  const changeCommon = (/** @type {Choices} */ some) => setCommon((old) => ({ ...old, ...some }));
  const changer = (/** @type {string} */ name) => (/** @type {Choices} */ some) => setOwn((old) => new Map(old).set(name, { ...old.get(name), ...some }));
  const values = (/** @type {string} */ name) => ({ ...common, ...own.get(name) });
  const chosen = names.filter((name) => own.get(name)?.isChosen);
  const send = () => {
    for (const name of chosen) beginImport(wishOf(esxi, name, values(name)));
  };
  return html`
    <${FormDialog} title=${`Machines on ${esxi.host}`} action="Import" isDisabled=${!chosen.length} onClose=${onClose} onSubmit=${send}>
      <${GroupField} ...${bound(common, changeCommon, "group")} />
      <${RepositoryField} ...${bound(common, changeCommon, "repository")} />
      ${names.map((name) => html`<${Machine} key=${name} esxi=${esxi} name=${name} values=${values(name)} change=${changer(name)} />`)}
      ${!names.length && html`<p>The host has no machines.</p>`}
    <//>
  `;
}

/** @param {{ onClose: () => void }} props */
function HostDialog({ onClose }) {
  const [shown, setShown] = useState(/** @type {{ host: string, fingerprint: string } | null} */ (null));
  const [list, setList] = useState(/** @type {{ esxi: API.ESXiLogin, names: string[] } | null} */ (null));
  if (list) return html`<${ChoiceDialog} esxi=${list.esxi} names=${list.names} onClose=${onClose} />`;
  const send = async (/** @type {FormData} */ form) => {
    if (shown) {
      const esxi = { ...shown, user: String(form.get("user")), password: String(form.get("password")) };
      setList({ esxi, names: (await request("POST", "/esxi/machines", { body: esxi })).machines });
    } else {
      const host = String(form.get("host")).trim();
      setShown({ host, fingerprint: (await request("POST", "/esxi/certificate", { body: { host } })).fingerprint });
    }
    return false;
  };
  return html`
    <${FormDialog} title="Connect to an ESXi host" action=${shown ? "Log in" : "Show the certificate"} onClose=${onClose} onSubmit=${send}>
      ${!shown && html`<${Field} label="Host" name="host" required help="The name or the address of the host itself, not that of vCenter." />`}
      ${shown && html`
        <p>The certificate of ${shown.host} has this SHA-256 fingerprint:</p>
        <p><code>${shown.fingerprint.slice(0, 48)}<wbr />${shown.fingerprint.slice(48)}</code></p>
        <${Check} label="The host shows the same fingerprint" help="Its console has it under “View Support Information”." required />
        <${Field} label="User" name="user" value="root" required />
        <${Field} label="Password" name="password" type="password" required help="The pool does not store it." />
      `}
    <//>
  `;
}

export function ESXiSource() {
  const session = useSession();
  const [isOpen, setIsOpen] = useState(false);
  const [shown, setShown] = useState([...runs]);
  useEffect(() => {
    const listener = () => setShown([...runs]);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  }, []);
  if (!mayAct(session, "administrator")) return null;
  return html`
    <${Card} title="Straight from ESXi" actions=${html`<${Button} kind="small" onClick=${() => setIsOpen(true)}>Connect to a host<//>`}>
      <p class="note">A server copies the machines that you choose. Keep this tab open meanwhile.</p>
      ${shown.map(([name, { status, made, notes, problem }]) => html`
        <div key=${name}>
          <p role="status">${made ? html`<a href=${`/ui/vms/${part(made)}`}>${made}</a>` : name}: ${status}</p>
          <${Notes} notes=${notes ?? []} />
          <${ProblemBox} problem=${problem} />
        </div>
      `)}
    <//>
    ${isOpen && html`<${HostDialog} onClose=${() => setIsOpen(false)} />`}
  `;
}
