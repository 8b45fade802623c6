// The dialog that shows the folders of a backup, and offers their files for download.
import { html, useState } from "../base/preact.js";
import { get, part } from "../base/api.js";
import { digits, fullMoment, size } from "../base/words.js";
import { Button, ProblemBox, useReading } from "./basics.js";
import { Dialog, Field } from "./dialog.js";

const MOST_FILES = 200;

/** @param {number} bytes */
const sizeOfFile = (bytes) => (bytes < 1048576 ? `${digits(bytes)} B` : size(Math.round(bytes / 1048576)));

/** @param {{ id: string, path: string, onOpen: (path: string) => void }} props */
function Folder({ id, path, onOpen }) {
  const { value, problem } = useReading((signal) => get(`/backups/${part(id)}/files`, { consistency: "stale", path }, signal), path);
  const [filter, setFilter] = useState("");
  if (!value) return problem ? html`<${ProblemBox} problem=${problem} />` : html`<div class="skeleton"></div>`;
  const files = value.files.filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase()));
  /** @param {API.BackupFile} file */
  const entry = ({ name, kind }) => {
    if (kind === "folder") return html`<${Button} kind="small advised" onClick=${() => onOpen(`${path}${name}/`)}>${name}/<//>`;
    if (kind === "other") return name;
    return html`<a href=${`/v1/backups/${part(id)}/content?path=${encodeURIComponent(path + name)}`} download aria-label=${`Download ${name}`}>${name}</a>`;
  };
  return html`
    ${value.notes.map((note) => html`<p class="note" key=${note}>${note}</p>`)}
    ${value.files.length > 20 && html`<${Field} label="Name" type="search" value=${filter} onInput=${(event) => setFilter(event.target.value)} />`}
    ${files.length === 0 ? html`<p>There are no files.</p>` : html`
      <table class="plain">
        <thead><tr><th>Name</th><th class="number">Size</th></tr></thead>
        <tbody>
          ${files.slice(0, MOST_FILES).map((file) => html`
            <tr><td>${entry(file)}</td><td class="number">${file.bytes === undefined ? "" : sizeOfFile(file.bytes)}</td></tr>
          `)}
        </tbody>
      </table>
    `}
    ${files.length > MOST_FILES && html`<p class="note">These are the first ${MOST_FILES} of ${digits(files.length)}.</p>`}
  `;
}

/** @param {{ backup: API.Backup, onClose: () => void }} props */
export function FilesDialog({ backup, onClose }) {
  const [path, setPath] = useState("/");
  return html`
    <${Dialog} title=${`Files of ${backup.name}`} onClose=${onClose}>
      <div class="fields">
        <p aria-live="polite"><b>${path}</b> as of ${fullMoment(backup.time)}</p>
        <${Folder} key=${path} id=${backup.id} path=${path} onOpen=${setPath} />
      </div>
      <footer>
        <${Button} disabled=${path === "/"} onClick=${() => setPath(path.replace(/[^/]+\/$/, ""))}>Parent folder<//>
        <${Button} kind="primary" data-focus onClick=${onClose}>Done<//>
      </footer>
    <//>
  `;
}
