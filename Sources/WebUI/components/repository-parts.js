// The actions on one repository: its bin, its name and limit, the check of its files, and the adoption of its content.
import { html, useEffect, useState } from "../base/preact.js";
import { Problem, get, getAll, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { mayAct, useSession } from "../base/session.js";
import { count, size } from "../base/words.js";
import { Button, ProblemBox } from "./basics.js";
import { attempt } from "./confirmation.js";
import { Dialog, Field, FormDialog, Menu } from "./dialog.js";
import { useConfirmation } from "./host-settings.js";
import { networkOption, useNetworks } from "./network-parts.js";
import { AcceptDialog, hasChoice } from "./old-copies.js";
import { GroupField } from "./owner-fields.js";
import { ConnectionsDialog, SourceDialog } from "./storage-source.js";
import { PAGE_ROWS, Table } from "./table.js";

/**
 * Loads a document when a dialog opens. Returns it, the problem, and functions that set them.
 * @template Found
 * @param {API.Repository} repository
 * @param {() => Promise<Found>} load
 * @param {unknown} [question] Another value loads the document again.
 */
function useLoaded(repository, load, question) {
  const [found, setFound] = /** @type {State<Found>} */ (useState(null));
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  // A browser cannot follow the answer that names another server.
  const remedy = `Open this page on a server that sees the repository: ${repository.servers.join(", ")}.`;
  const fail = (/** @type {Problem} */ error) => setProblem(error.status ? error : new Problem({ title: error.title, detail: remedy }));
  useEffect(() => {
    let isWanted = true;
    setProblem(null);
    load().then((document) => isWanted && setFound(document), fail);
    return () => void (isWanted = false);
  }, [question]);
  return { found, problem, setFound, setProblem };
}

/** @type {Column<API.DeletedVolume>[]} */
const BIN_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  { title: "Deleted", kind: "time", value: ({ deletedAt }) => deletedAt },
  { title: "Size", kind: "number", value: ({ bytes }) => Math.ceil(bytes / 1048576), format: size },
];

/** @param {{ repository: API.Repository, onClose: () => void }} props */
function BinDialog({ repository, onClose }) {
  const { found, problem, setProblem } = useLoaded(repository, () => get(`/repositories/${part(repository.name)}/bin`));
  /** @param {API.DeletedVolume} volume */
  const restore = ({ entry, name, kind }) => {
    /** @type {API.CreateVolume} */
    const body = { name, kind: kind === "iso" || kind === "package" ? kind : "disk", repository: repository.name, restoreFrom: entry };
    request("POST", "/volumes", { body }).then(onClose, setProblem);
  };
  const empty = () => {
    onClose();
    attempt("empty-bin", [repository.name], () => request("DELETE", `/repositories/${part(repository.name)}/bin`));
  };
  return html`
    <${Dialog} title=${`Bin of ${repository.name}`} onClose=${onClose}>
      <div class="fields">
        <${ProblemBox} problem=${problem} onDismiss=${() => setProblem(null)} />
        ${found && html`
          <p>${count(found.volumes.length, "deleted file")}. Each stays for a day.</p>
          <${Table}
            label="Deleted files"
            items=${found.volumes}
            columns=${BIN_COLUMNS}
            keyOf=${({ entry }) => entry}
            actions=${(volume) => html`<${Button} kind="small" onClick=${() => restore(volume)}>Restore<//>`}
          />
          ${found.volumes.length > 0 && html`<${Button} onClick=${empty}>Empty the bin<//>`}
        `}
      </div>
    <//>
  `;
}

/** @type {Column<API.AdoptedObject>[]} */
const ADOPTION_COLUMNS = [
  { id: "name", title: "Name", draw: ({ name, source }) => name ?? source, note: ({ notes }) => notes },
  { title: "Type", draw: ({ kind, status }) => `${kind === "vm" ? "machine" : kind}${status === "left-out" ? ", left out" : ""}` },
];

/** @param {{ repository: API.Repository, onClose: () => void }} props */
function AdoptionDialog({ repository, onClose }) {
  // The chosen network of each bridge of Oracle VM.
  const [networks, setNetworks] = useState(/** @type {API.NetworkMapping[]} */ ([]));
  const [group, setGroup] = useState("");
  const { confirm, offer, box } = useConfirmation();
  const ask = (/** @type {boolean} */ dryRun) => {
    /** @type {API.AdoptRepository} */
    const body = { dryRun, networks, group: group || undefined, confirm };
    return request("POST", `/repositories/${part(repository.name)}/adopt`, { body });
  };
  const { found, problem, setFound } = useLoaded(repository, () => ask(true), JSON.stringify([networks, group, confirm]));
  const options = (useNetworks().value ?? []).map(networkOption);
  const choose = (/** @type {string} */ from, /** @type {string} */ to) =>
    setNetworks([...networks.filter((mapping) => mapping.from !== from), ...(to ? [{ from, to }] : [])]);
  const isLeftOut = (/** @type {API.AdoptedObject} */ object) => object.status === "left-out";
  // A long list is cut, so the objects that need attention come first.
  const lacking = found?.objects.filter((object) => object.status !== "present") ?? [];
  const shown = [...lacking.filter(isLeftOut), ...lacking.filter((object) => !isLeftOut(object))];
  useEffect(() => offer(shown.slice(0, PAGE_ROWS).map((object) => object.confirmation)), [found]);
  const adopt = async () => {
    // One request adopts only some objects.
    let [before, answer] = [Infinity, await ask(false)];
    while (answer.remaining > 0 && answer.remaining < before) [before, answer] = [answer.remaining, await ask(false)];
    const refused = answer.objects.find((object) => isLeftOut(object) && object.kind !== "file");
    setFound(answer);
    if (refused) throw new Problem({ title: `${refused.name ?? refused.source} was left out`, detail: refused.notes.join(" ") });
  };
  return html`
    <${FormDialog} title=${`Adopt from ${repository.name}`} action="Adopt" isDisabled=${!found?.remaining} onClose=${onClose} onSubmit=${adopt}>
      <${ProblemBox} problem=${problem} />
      ${found && html`
        <p>The repository has ${count(found.remaining, "object")} that the pool lacks and can adopt. Adopted machines stay off.</p>
      `}
      <${GroupField}
        value=${group}
        standard="The former one"
        help="An object keeps its former group if this pool has that group."
        onChange=${(event) => setGroup(event.target.value)}
      />
      ${found?.bridges.map((bridge) => html`
        <${Field}
          key=${bridge.name}
          label=${`Network for the bridge ${bridge.name}`}
          options=${[["", bridge.network === bridge.name ? "Keep the bridge" : "Not chosen"], ...options]}
          value=${networks.find((mapping) => mapping.from === bridge.name)?.to ?? ""}
          onChange=${(/** @type {On<Event, HTMLSelectElement>} */ event) => choose(bridge.name, event.target.value)}
          help=${`Used by ${bridge.usedBy.slice(0, 5).join(", ")}${bridge.usedBy.length > 5 ? " and others" : ""}.`}
        />
      `)}
      <${Table} label="Objects" items=${shown} columns=${ADOPTION_COLUMNS} keyOf=${({ source }) => source} />
      ${box}
    <//>
  `;
}

/** A volume with another status has no file yet, or loses it just now. */
const WITH_FILE = ["ready", "resizing", "moving", "missing"];

/**
 * The fault of a file. Undefined if it is the file that the pool has recorded.
 * @param {API.File} file
 */
function faultOf({ volume, expectedMiB, note = "own", machines }) {
  if (!volume) return `The pool does not know this file, and never deletes it.${machines ? ` Used by ${machines.join(", ")}.` : ""}`;
  if (expectedMiB !== undefined) return `Its size differs from that of ${volume}, which should have ${size(expectedMiB)}.`;
  return note === "own" ? undefined : `The pool did not make this file for ${volume}.`;
}

/** @type {Column<{ name: string, fault?: string }>[]} */
const FINDING_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  { title: "Finding", value: ({ fault }) => fault },
];

/** @param {{ repository: API.Repository, onClose: () => void }} props */
function CheckDialog({ repository, onClose }) {
  const [round, setRound] = useState(0);
  const mayAdopt = mayAct(useSession(), "administrator");
  const path = /** @type {const} */ (`/repositories/${part(repository.name)}`);
  const { found, problem, setProblem } = useLoaded(repository, async () => {
    const { documents: volumes } = await getAll("/volumes", "volumes", { repository: repository.name });
    const { documents: files } = await getAll(`${path}/files`, "files");
    const present = new Set(files.map(({ volume }) => volume));
    const missing = volumes.filter(({ name, status }) => WITH_FILE.includes(status) && !present.has(name));
    return { files, missing };
  }, round);
  const adopt = async (/** @type {string} */ file) => {
    const { objects } = await request("POST", `${path}/adopt`, { body: { file } });
    const refused = objects.find(({ status }) => status === "left-out");
    if (refused) throw new Problem({ title: `${file} was left out`, detail: refused.notes.join(" ") });
    setRound(round + 1);
  };
  /** @type {Array<{ name: string, fault?: string, isFile?: boolean }>} */
  const findings = found && [
    ...found.missing.map(({ name, machines }) => ({ name, fault: `Its file is missing. Used by ${machines.join(", ") || "no machine"}.` })),
    ...found.files.map((file) => ({ name: file.file, fault: faultOf(file), isFile: true })).filter(({ fault }) => fault),
  ];
  return html`
    <${Dialog} title=${`Check of ${repository.name}`} onClose=${onClose}>
      <div class="fields">
        <${ProblemBox} problem=${problem} />
        ${findings ? html`
          <p role="status">
            ${count(found.files.length, "file")} checked. ${findings.length ? `${count(findings.length, "finding")}:` : "All is in order."}
          </p>
          <${Table}
            label="Findings"
            items=${findings}
            columns=${FINDING_COLUMNS}
            actions=${({ name, isFile }) => isFile && mayAdopt && html`
              <${Button} kind="small" aria-label=${`Adopt ${name}`} onClick=${() => adopt(name).catch(setProblem)}>Adopt<//>
            `}
          />
        ` : !problem && html`<div class="skeleton"></div>`}
      </div>
    <//>
  `;
}

/** @param {{ repository: API.Repository, onClose: () => void }} props */
const RenameDialog = ({ repository, onClose }) => html`
  <${FormDialog}
    title=${`Rename ${repository.name}`}
    action="Rename"
    onClose=${onClose}
    onSubmit=${(form) => request("PATCH", `/repositories/${part(repository.name)}`, { body: { name: form.get("name") } })}>
    <${Field} label="New name" name="name" value=${repository.name} required data-focus help="Its path stays the same." />
  <//>
`;

/** @param {{ repository: API.Repository, onClose: () => void }} props */
const OvercommitDialog = ({ repository, onClose }) => html`
  <${FormDialog}
    title=${`Overcommit limit of ${repository.name}`}
    action="Save"
    onClose=${onClose}
    onSubmit=${(form) =>
      request("PATCH", `/repositories/${part(repository.name)}`, { body: { overcommitPercent: Number(form.get("percent")) } })
    }>
    <${Field}
      label="Sizes of all disks, in percent of the capacity"
      name="percent"
      type="number"
      min="100"
      max="10000"
      value=${repository.overcommitPercent}
      help="With 100, the disks fit even if the guests fill them."
      required
      data-focus
    />
  <//>
`;

/** @param {{ repository: API.Repository, onClose: () => void }} props */
const CopyLimitDialog = ({ repository, onClose }) => html`
  <${FormDialog}
    title=${`Copy limit of ${repository.name}`}
    action="Save"
    onClose=${onClose}
    onSubmit=${(form) =>
      request("PATCH", `/repositories/${part(repository.name)}`, { body: { copyLimitMiBPerSecond: Number(form.get("limit")) } })
    }>
    <${Field}
      label="Copies of each server, in MiB per second"
      name="limit"
      type="number"
      min="1"
      max="1000000"
      value=${repository.copyLimitMiBPerSecond}
      help="Empty means no limit. Copies slow down by themselves when guests wait for the storage."
      data-focus
    />
  <//>
`;

/** @param {{ repository: API.Repository, isHidden: boolean }} props */
export function RepositoryMenu({ repository, isHidden }) {
  const [shown, setShown] = useState(/** @type {[Function] | null} */ (null));
  const session = useSession();
  const remove = () => request("DELETE", `/repositories/${part(repository.name)}`);
  /** @type {MenuItems} */
  const items = [
    hasChoice(repository) && ["Accept a copy", "storage", () => setShown([AcceptDialog])],
    ["Deleted disks", "trash", () => setShown([BinDialog])],
    ["Check files", "done", () => setShown([CheckDialog])],
    ["Rename", "edit", () => setShown([RenameDialog])],
    repository.source !== undefined && ["Connections", "storage", () => setShown([ConnectionsDialog])],
    repository.source !== undefined && mayAct(session, "administrator") && ["Change access", "edit", () => setShown([SourceDialog])],
    repository.kind !== "san" && ["Overcommit limit", "edit", () => setShown([OvercommitDialog])],
    ["Copy limit", "edit", () => setShown([CopyLimitDialog])],
    mayAct(session, "administrator") && ["Adopt content", "plus", () => setShown([AdoptionDialog])],
    menuItem("remove-repository", () => attempt("remove-repository", [repository.name], remove)),
  ];
  return html`
    <${Menu} label=${`Actions for ${repository.name}`} items=${items} isHidden=${isHidden} />
    ${shown && html`
      <${shown[0]} repository=${repository} onClose=${() => setShown(null)} />
    `}
  `;
}
