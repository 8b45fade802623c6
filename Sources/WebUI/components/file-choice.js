// The files of an upload.
import { html } from "../base/preact.js";
import { tar } from "../base/tar.js";
import { count, percent, size } from "../base/words.js";
import { Progress } from "./basics.js";
import { Icon } from "./icon.js";

export const PACKAGE_FILES = "An OVA, XVA or .tgz file, a disk image, or an .ovf or .vmx file together with its disks";

/** @param {string} file */
export const plainName = (file) => file.replace(/\.[^.]*$/, "").replace(/[^A-Za-z0-9._-]+/g, "-");

/**
 * One file as it is, or several as one archive.
 * @param {File[]} files
 */
export const joined = (files) => (files.length === 1 ? files[0] : tar(files));

/** The descriptor gives the name, and an OVA has it as its first member. */
const isDescriptor = (/** @type {File} */ file) => Number(/\.(ovf|vmx)$/i.test(file.name));

/** @param {{ files: File[], kinds: string, isMultiple: boolean, onChoice: (files: File[]) => void }} props */
export function FileChoice({ files, kinds, isMultiple, onChoice }) {
  const amount = size(Math.ceil(files.reduce((sum, file) => sum + file.size, 0) / 1048576));
  const others = files.length > 1 ? ` and ${count(files.length - 1, "other file")}` : "";
  return html`
    <label class="drop">
      <${Icon} name="upload" size=${28} />
      <b>${files.length ? `${files[0].name}${others}, ${amount}` : isMultiple ? "Choose one file, or several" : "Choose a file"}</b>
      <span>${kinds}</span>
      <input
        type="file"
        class="hidden"
        multiple=${isMultiple}
        onChange=${({ target }) => onChoice([...target.files].sort((a, b) => isDescriptor(b) - isDescriptor(a)))}
      />
    </label>
  `;
}

/** @param {{ share: number | null }} props */
export const UploadProgress = ({ share }) =>
  share !== null && html`
    <${Progress} permille=${share * 1000} label="Upload" />
    <p class="note" role="status">
      ${percent(share)} sent. Keep this page open.
    </p>
  `;
