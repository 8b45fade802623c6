// The second network between the servers, which carries migrations.
import { html, useState } from "../base/preact.js";
import { request } from "../base/api.js";
import { Button, Card, Facts } from "../components/basics.js";
import { Field, FormDialog } from "../components/dialog.js";

/** @param {{ settings: API.PoolSettings, onClose: () => void }} props */
function SubnetDialog({ settings, onClose }) {
  /** @param {Form} form */
  const submit = (form) => request("PATCH", "/pool/settings", { body: { migrationNetwork: form.get("subnet").trim() } });
  return html`
    <${FormDialog} title="Migration network" action="Save" onClose=${onClose} onSubmit=${submit}>
      <${Field}
        label="Subnet"
        name="subnet"
        value=${settings.migrationNetwork}
        placeholder="10.0.1.0/24"
        data-focus
        help="Each server needs an address in this subnet. Leave the field empty to use the peer addresses again."
      />
    <//>
  `;
}

/** @param {{ settings: API.PoolSettings, canAct: boolean }} props */
export function MigrationNetworkCard({ settings, canAct }) {
  const [isSetting, setIsSetting] = useState(false);
  return html`
    <${Card}
      title="Migration network"
      actions=${canAct && html`<${Button} kind="small" onClick=${() => setIsSetting(true)}>Set subnet<//>`}>
      ${settings.migrationNetwork ? html`
        <${Facts} facts=${[["Subnet", settings.migrationNetwork]]} />
      ` : html`
        <p>Migrations share the network of the elections. A second network keeps them apart.</p>
      `}
      ${isSetting && html`<${SubnetDialog} settings=${settings} onClose=${() => setIsSetting(false)} />`}
    <//>
  `;
}
