// The choice between the storage of a repository and its old copies.
import { html } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { moment } from "../base/words.js";
import { Field, FormDialog } from "./dialog.js";

/** @param {API.OldCopy} copy */
const copyOption = ({ server, writtenAt }) => [server, `The copy on ${server}, ${writtenAt ? `from ${moment(writtenAt)}` : "of unknown age"}`];

/** @param {API.Repository} repository */
export const hasChoice = ({ oldCopies, strayMachines }) => Boolean(oldCopies || strayMachines);

/** @param {{ repository: API.Repository, onClose: () => void }} props */
export function AcceptDialog({ repository, onClose }) {
  const { name, servers, oldCopies = [], strayMachines = [] } = repository;
  const present = strayMachines.length ? servers.slice(0, 1).map((server) => [server, "The present storage"]) : [];
  return html`
    <${FormDialog}
      title=${`Accept storage for ${name}`}
      action="Accept"
      onClose=${onClose}
      onSubmit=${(form) => request("POST", `/repositories/${part(name)}/accept`, { body: { server: form.get("server") } })}>
      <p>The machines continue with the data of the chosen storage. A copy lacks all later writes, so accept it only if the newer storage is lost.</p>
      ${strayMachines.length > 0 && html`<p>These machines have run on a copy: ${strayMachines.join(", ")}.</p>`}
      <${Field} label="Storage" name="server" options=${[...present, ...oldCopies.map(copyOption)]} required />
    <//>
  `;
}
