// The pool's own address, which moves between the servers.
import { html, useState } from "../base/preact.js";
import { request } from "../base/api.js";
import { Button, Card, Facts } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Field, FormDialog } from "../components/dialog.js";

/** @param {{ settings: API.PoolSettings, onClose: () => void }} props */
function AddressDialog({ settings, onClose }) {
  /** @param {Form} form */
  const submit = (form) =>
    request("PATCH", "/pool/settings", { body: { address: form.get("address").trim(), addressName: form.get("name").trim() } });
  return html`
    <${FormDialog} title="Address of the pool" action="Save" onClose=${onClose} onSubmit=${submit}>
      <${Field}
        label="IP address"
        name="address"
        value=${settings.address}
        placeholder="10.0.0.10/24"
        required
        pattern=".+/.+"
        data-focus
        help="A free address in the subnet of the servers, with its prefix length. A former address stops answering."
      />
      <${Field} label="DNS name" name="name" value=${settings.addressName} help="Optional, for the certificate. Add it to your DNS too." />
    <//>
  `;
}

/** @param {{ pool: API.Pool, canAct: boolean }} props */
export function AddressCard({ pool: { address, settings }, canAct }) {
  const [isSetting, setIsSetting] = useState(false);
  const remove = () =>
    attempt("remove-pool-address", [settings.address ?? ""], () => request("PATCH", "/pool/settings", { body: { address: "" } }));
  return html`
    <${Card}
      title="Address of the pool"
      actions=${
        canAct && html`
          <${Button} kind="small" onClick=${() => setIsSetting(true)}>Set address<//>
          ${address && html`<${Button} kind="small" onClick=${remove}>Remove address<//>`}
        `
      }>
      ${address ? html`
        <${Facts}
          facts=${[
            ["These pages", html`<a href=${address.url} target="_blank" rel="noopener">${address.url}</a>`],
            ["IP address", settings.address],
            ["Held by", address.server ?? "No server"],
          ]}
        />
      ` : html`
        <p>With an address of its own, the pool keeps these pages open when a server fails.</p>
      `}
      ${isSetting && html`<${AddressDialog} settings=${settings} onClose=${() => setIsSetting(false)} />`}
    <//>
  `;
}
