// The dialog that shows the folders of a backup, and offers their files for download.
import { html, useState } from "../base/preact.js";
import { get, part } from "../base/api.js";
import { digits, fullMoment, size } from "../base/words.js";
import { Button, ProblemBox, useReading } from "./basics.js";
import { Dialog, Field } from "./dialog.js";
import { Table } from "./table.js";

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
  /** @type {Column<API.BackupFile>[]} */
  const columns = [
    { title: "Name", value: ({ name }) => name, draw: entry },
    { title: "Size", kind: "number", value: ({ bytes }) => bytes, format: sizeOfFile },
  ];
  return html`
    ${value.notes.map((note) => html`<p class="note" key=${note}>${note}</p>`)}
    ${value.files.length > 20 && html`<${Field} label="Name" type="search" value=${filter} onInput=${(event) => setFilter(event.target.value)} />`}
    <${Table} label="Files" items=${files} columns=${columns} empty="There are no files." />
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
