// The files of an upload.
import { html } from "../base/preact.js";
import { tar } from "../base/tar.js";
import { count, size } from "../base/words.js";
import { Icon } from "./icon.js";

export const PACKAGE_FILES =
  "An OVA, XVA or .tgz file, a disk image, or an .ovf or .vmx file together with its disks. " +
  "The pool sees only the chosen files. Merge snapshots (-000001.vmdk, .avhdx) first, or you get old data.";

/** @param {string} file */
export const plainName = (file) => file.replace(/\.[^.]*$/, "").replace(/[^A-Za-z0-9._-]+/g, "-");

/** @param {File[]} files */
const nameOf = (files) => `${files[0].name}${files.length > 1 ? ` and ${count(files.length - 1, "other file")}` : ""}`;

/**
 * One file as it is, or several as one archive.
 * @param {File[]} files
 */
export const joined = (files) => (files.length === 1 ? files[0] : new File([tar(files)], nameOf(files)));

/** The descriptor gives the name, and an OVA has it as its first member. */
const isDescriptor = (/** @type {File} */ file) => Number(/\.(ovf|vmx)$/i.test(file.name));

/**
 * The same files always make the same archive, so an upload can continue with them.
 * @param {FileList} files
 */
export const inOrder = (files) => [...files].sort((a, b) => isDescriptor(b) - isDescriptor(a) || (a.name < b.name ? -1 : 1));

/** @param {{ files: File[], kinds: string, isMultiple: boolean, onChoice: (files: File[]) => void }} props */
export function FileChoice({ files, kinds, isMultiple, onChoice }) {
  const amount = size(Math.ceil(files.reduce((sum, file) => sum + file.size, 0) / 1048576));
  const prompt = isMultiple ? "Choose files, or drop them here" : "Choose a file, or drop it here";
  return html`
    <label class="drop">
      <${Icon} name="upload" size=${28} />
      <b>${files.length ? `${nameOf(files)}, ${amount}` : prompt}</b>
      <span>${kinds}</span>
      <input
        type="file"
        class="hidden"
        multiple=${isMultiple}
        onChange=${({ target }) => target.files.length && onChoice(inOrder(target.files))}
      />
    </label>
  `;
}
