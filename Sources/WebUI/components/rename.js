import { html } from "../base/preact.js";
import { part } from "../base/api.js";
import { arrival } from "../base/pool.js";
import { go } from "../base/route.js";
import { leaveAfter } from "./basics.js";
import { Field, FormDialog } from "./dialog.js";

/**
 * Renames the object of this screen, and opens its new address.
 * @param {object} props
 * @param {string} props.name
 * @param {string} props.list the address of the list of such objects, for example `/ui/vms`
 * @param {(name: string) => Promise<{ meta: API.Meta }>} props.send sends the request with the new name
 * @param {string} [props.help]
 * @param {() => void} props.onClose
 */
export function RenameDialog({ name, list, send, help, onClose }) {
  const submit = (/** @type {Form} */ form) =>
    leaveAfter(async () => {
      await send(form.get("name")).then(arrival);
      go(`${list}/${part(form.get("name"))}`, { isReplacing: true });
    });
  return html`
    <${FormDialog} title=${`Rename ${name}`} action="Rename" onClose=${onClose} onSubmit=${submit}>
      <${Field} label="New name" name="name" value=${name} required data-focus help=${help} />
    <//>
  `;
}
