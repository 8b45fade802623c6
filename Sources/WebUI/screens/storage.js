// Repositories, disks, ISO files and templates.
import { html, useRef, useState } from "../base/preact.js";
import { Problem, get, getAll, part, request } from "../base/api.js";
import { formerUse } from "../base/disks.js";
import { menuItem } from "../base/dangers.js";
import { now, usePool } from "../base/pool.js";
import { go } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { beginUpload } from "../base/upload.js";
import { count, percent, size, storageStatus, withRemedy } from "../base/words.js";
import { Button, Card, Empty, Heading, IconButton, ProblemBox, Tabs, useReading } from "../components/basics.js";
import { Confirmation, Names, attempt } from "../components/confirmation.js";
import { RepositoryLoads } from "../components/diagnosis.js";
import { Check, Field, FormDialog, Menu, SizeField, ifChanged } from "../components/dialog.js";
import { Exports } from "../components/export-parts.js";
import { FileChoice, PACKAGE_FILES, joined, plainName } from "../components/file-choice.js";
import { Notes } from "../components/network-parts.js";
import { GroupField, RepositoryField, ownerWish } from "../components/owner-fields.js";
import { Meter, Table } from "../components/table.js";
import { TemplateSettingsDialog } from "../components/template-form.js";
import { CopyDialog, ResizeDialog, MoveDialog, Moves, TemplateDialog } from "../components/volume-parts.js";
import { RepositoryMenu } from "../components/repository-parts.js";
import { AddRepositoryDialog, isImpaired } from "../components/storage-source.js";
import { Uploads } from "../components/work.js";
import { TemplateImportDialog } from "./new-from-package.js";

const UPLOADS = {
  iso: ["Upload an ISO file", ".iso"],
  package: ["Upload a disk image", PACKAGE_FILES],
};

/** @param {API.Repository} repository */
const takesMovedImages = ({ kind }) => kind === "san" || kind === "ceph";

/**
 * Moves a volume when it is complete. After a reload of the page, the volume stays in its folder.
 * @param {API.Volume} volume @param {string} repository
 */
async function moveWhenReady({ id, task = 0 }, repository) {
  await new Promise((end) => {
    const stop = now.subscribe(() => {
      if (!now.tasks.get(task)?.endedAt || now.volumes.get(id)?.status === "creating") return;
      stop();
      end(undefined);
    });
  });
  const volume = now.volumes.get(id);
  if (volume?.status === "ready") await request("POST", `/volumes/${part(volume.name)}/move`, { body: { repository } });
}

/** @param {{ kind: "iso" | "package", mayFetch: boolean, run?: Run, onClose: () => void }} props */
function UploadDialog({ kind, mayFetch, run, onClose }) {
  /** @type {Ref<AbortController>} It exists while the pool creates the volume. A click on Cancel in that time cancels the upload. */
  const beginning = useRef();
  const close = () => {
    beginning.current?.abort();
    onClose();
  };
  const [name, setName] = useState("");
  const [files, setFiles] = useState(/** @type {File[]} */ ([]));
  return html`
    <${FormDialog}
      title=${UPLOADS[kind][0]}
      action="Upload"
      onClose=${close}
      onSubmit=${async (form) => {
        /** @type {API.CreateVolume} */
        const fields = { name: form.get("name"), kind, format: form.has("raw") ? "raw" : undefined, ...ownerWish(form) };
        // Block storage takes no upload, so an ISO file goes through a folder.
        const wanted = now.named("repositories", fields.repository ?? "");
        const later = kind === "iso" && wanted && takesMovedImages(wanted) ? wanted.name : undefined;
        if (later) delete fields.repository;
        const follow = (/** @type {API.Volume} */ volume) => void (later && run?.(moveWhenReady(volume, later)));
        if (form.get("url")) {
          const sha256 = form.get("sha256") || undefined;
          return follow(await request("POST", "/volumes", { body: { ...fields, url: form.get("url"), sha256 } }));
        }
        if (form.get("sha256")) throw new Problem({ title: "An address is missing", detail: "The checksum is only for an address." });
        if (!files.length) throw new Problem({ title: "No file is chosen", detail: "Choose a file first." });
        beginning.current = new AbortController();
        const made = await beginUpload(joined(files), fields, beginning.current.signal).finally(() => (beginning.current = undefined));
        return follow(made.volume);
      }}>
      <${FileChoice}
        files=${files}
        kinds=${UPLOADS[kind][1]}
        isMultiple=${kind === "package"}
        onChoice=${(/** @type {File[]} */ chosen) => {
          setFiles(chosen);
          if (!name || name === plainName(files[0]?.name ?? "")) setName(plainName(chosen[0].name));
        }}
      />
      ${mayFetch && html`
        <${Field}
          label="Or download from a URL"
          name="url"
          type="url"
          placeholder="https://…"
          onChange=${(event) => !name && setName(plainName(event.target.value.split("/").pop()))}
        />
        <${Field} label="SHA-256 of the fetched file (optional)" name="sha256" pattern="[0-9a-fA-F]{64}" title="64 hexadecimal digits" />
      `}
      <${Field} label="Name" name="name" value=${name} onInput=${(event) => setName(event.target.value)} required />
      <${GroupField} />
      <${RepositoryField} />
      ${kind === "iso" && html`<${Check} name="raw" label="Accept a file that is no complete ISO file" />`}
    <//>
  `;
}

/** @param {API.Volume} volume */
function usedBy(volume) {
  const { machines, template } = volume;
  if (!machines.length) return template ? `template ${template}` : formerUse(volume);
  return machines.map((name, index) => html`${index > 0 && ", "}<a href=${`/ui/vms/${part(name)}`}>${name}</a>`);
}

/** @param {API.Volume} volume */
const isDeletable = (volume) =>
  !volume.machines.length && !volume.template && !["deleting", "resizing", "moving"].includes(volume.status);

/**
 * A volume that is not complete disappears with its task.
 * @param {{ volume: API.Volume, onClose: () => void }} props
 */
function DeleteDialog({ volume, onClose }) {
  const isComplete = volume.status !== "creating";
  return html`
    <${Confirmation}
      action="delete-volume"
      names=${[volume.name]}
      onClose=${onClose}
      onSubmit=${() => request("DELETE", isComplete || !volume.task ? `/volumes/${part(volume.name)}` : `/tasks/${part(volume.task)}`)}>
      <p>${isComplete ? "Its data stays in the bin for a day." : "It is not complete. This stops its task, and deletes what is there."}</p>
    <//>
  `;
}

/** @typedef {{ file: API.Volume, made?: Set<number> }} Unpacking */

/**
 * Makes a disk from each disk image in an uploaded file. The file stays until somebody deletes it. `made`: the images that an earlier attempt
 * has used.
 * @param {Unpacking} unpacking @param {Form} form
 */
async function makeDisks({ file, made = new Set() }, form) {
  const [name, isRaw] = [form.get("name"), form.has("raw")];
  // The server explains why a file without any disk image is refused.
  /** @type {Partial<API.PackageMember>[]} */
  const images = file.contents?.members.length ? file.contents.members : [{}];
  for (const [index, image] of images.entries()) {
    if (made.has(index)) continue;
    const own = index ? `${name}-${index + 1}` : name;
    const format = isRaw && image.unrecognised ? "raw" : undefined;
    await request("POST", "/volumes", { body: { name: own, importFrom: file.name, member: image.name, format, ...ownerWish(form) } });
    made.add(index);
  }
}

/** @type {Column<API.Volume>[]} */
const PACKAGE_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  { title: "Status", status: ({ status }) => storageStatus(status), note: ({ cause, remedy }) => withRemedy(cause, remedy) },
  { title: "Content", draw: ({ contents }) => (contents ? count(contents.members.length, "disk image") : "Being inspected") },
];

/**
 * Uploaded disk images and OVA files, from which people make disks and templates.
 * @param {{ view: PoolView, canAct: boolean }} props
 */
function Packages({ view, canAct }) {
  const [dialog, setDialog] = useState(/** @type {Unpacking | null} */ (null));
  const [notes, setNotes] = useState(/** @type {string[] | null} */ (null));
  const [original, setOriginal] = useState(/** @type {API.Volume | null} */ (null));
  const files = view.list("volumes").filter((volume) => volume.kind === "package");
  if (!files.length) return null;
  return html`
    <h3>Uploaded disk images</h3>
    <p class="note">Make a machine, a template or a disk from them. Afterwards you can delete them.</p>
    <${Notes} notes=${notes} onDismiss=${() => setNotes(null)} />
    <${Table}
      label="Uploaded images"
      items=${files}
      columns=${PACKAGE_COLUMNS}
      actions=${(file) => html`
        ${canAct && file.status === "ready" && html`
          <a class="button small" href=${`/ui/new-machine?from=import&package=${part(file.name)}`}>
            Create machine
          </a>
          <${Button} kind="small" onClick=${() => setOriginal(file)}>
            Create template
          <//>
          <${Button} kind="small" onClick=${() => setDialog({ file, made: new Set() })}>
            Create disk
          <//>
        `}
        ${canAct && isDeletable(file) && html`
          <${IconButton} icon="trash" label=${`Delete ${file.name}`} onClick=${() => setDialog({ file })} />
        `}
      `}
    />
    ${original && html`<${TemplateImportDialog} file=${original} onNotes=${setNotes} onClose=${() => setOriginal(null)} />`}
    ${dialog?.made && html`
      <${FormDialog}
        title=${`Create disk from ${dialog.file.name}`}
        action="Create"
        onClose=${() => setDialog(null)}
        onSubmit=${(form) => makeDisks(dialog, form)}>
        <${Field} label="Name" name="name" value=${`${dialog.file.name}-disk`} required data-focus />
        <${GroupField} value=${dialog.file.group} />
        <${RepositoryField} />
        ${dialog.file.contents?.members.some((image) => image.unrecognised) && html`
          <${Check} name="raw" label="Use it as raw data" help="It has no known and complete partition table or file system." />
        `}
      <//>
    `}
    ${dialog && !dialog.made && html`
      <${DeleteDialog} volume=${view.volumes.get(dialog.file.id) ?? dialog.file} onClose=${() => setDialog(null)} />
    `}
  `;
}

/** @param {{ volume: API.Volume, onClose: () => void }} props */
function BackUpDialog({ volume, onClose }) {
  const { value } = useReading(() => getAll("/backup-targets", "targets"), "targets");
  const targets = value?.documents.filter(({ readOnly }) => !readOnly).map(({ name }) => name) ?? [];
  const submit = async (/** @type {Form} */ form) => {
    await request("POST", `/volumes/${part(volume.name)}/backups`, { body: { target: form.get("target") || undefined } });
    go("/ui/backups?tab=all");
  };
  return html`
    <${FormDialog} title=${`Back up ${volume.name}`} action="Back up" onClose=${onClose} onSubmit=${submit}>
      <p>The backup belongs to no plan, and stays until somebody deletes it.</p>
      ${targets.length > 1 && html`<${Field} label="Target" name="target" options=${targets} />`}
    <//>
  `;
}

/** @type {Column<API.Volume>[]} */
const VOLUME_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  {
    title: "Status", status: ({ status }) => storageStatus(status),
    note: ({ cause, remedy, kind, approved }) => [withRemedy(cause, remedy), kind === "iso" && !approved && "not approved"],
  },
  { title: "Size", kind: "number", value: ({ sizeMiB }) => sizeMiB || undefined, format: size },
  { title: "Used by", value: ({ machines, template }) => machines[0] ?? template, draw: usedBy },
  { title: "Repository", value: ({ repository }) => repository },
];

/** @param {{ view: PoolView, kind: "disk" | "iso", canAct: boolean, canApprove: boolean, run: Run }} props */
function Volumes({ view, kind, canAct, canApprove, run }) {
  const mayBackUp = mayAct(useSession(), "administrator");
  /** @typedef {{ volume?: API.Volume, isGrowing?: boolean, isChanging?: boolean, isDeleting?: boolean, isUpload?: boolean }} Shown */
  const [dialog, setDialog] =
    useState(/** @type {Shown & { isMoving?: boolean, isCopying?: boolean, isSaving?: boolean } | null} */ (null));
  const [begun, setBegun] = useState(/** @type {number | null} */ (null));
  const volumes = view
    .list("volumes")
    .filter((volume) => (kind === "disk" ? volume.kind.includes("disk") : volume.kind === kind));
  /** @param {API.Volume} volume @returns {MenuItems} */
  const menu = (volume) => [
    canApprove &&
      kind !== "disk" &&
      !volume.approved && [
        "Approve for everybody",
        "done",
        () => run(request("PATCH", `/volumes/${part(volume.name)}`, { body: { approved: true } })),
      ],
    kind === "disk" && ["Resize", "edit", () => setDialog({ volume, isGrowing: true })],
    (volume.kind === "disk" || (kind === "iso" && view.list("repositories").some(takesMovedImages))) &&
      ["Move to another repository", "migrate", () => setDialog({ volume, isMoving: true })],
    volume.kind === "disk" && ["Copy", "copy", () => setDialog({ volume, isCopying: true })],
    mayBackUp && volume.kind === "disk" && !volume.machines.length && ["Back up", "backup", () => setDialog({ volume, isSaving: true })],
    ["Rename or change group", "edit", () => setDialog({ volume, isChanging: true })],
    isDeletable(volume) && menuItem("delete-volume", () => setDialog({ volume, isDeleting: true })),
  ];
  const title = kind === "iso" ? "ISO files" : "Disks";
  return html`
    <${Card}
      title=${title}
      actions=${
        canAct &&
        (kind === "iso" ? html`
          <${Button} kind="small" icon="upload" onClick=${() => setDialog({ isUpload: true })}>
            Upload
          <//>
        ` : html`
          <span>
            <${Button} kind="small" icon="upload" onClick=${() => setDialog({ isUpload: true })}>
              Upload
            <//>${" "}
            <${Button} kind="small" icon="plus" onClick=${() => setDialog({})}>
              New disk
            <//>
          </span>
        `)
      }>
      <${Moves} view=${view} names=${kind === "iso" ? volumes.map(({ name }) => name) : undefined} begun=${begun} canAct=${canAct} />
      <${Table}
        label="Volumes"
        items=${volumes}
        columns=${VOLUME_COLUMNS}
        textOf=${({ name, repository, machines }) => [name, repository, ...machines].join(" ")}
        actions=${(volume) => html`<${Menu} label=${`Actions for ${volume.name}`} items=${menu(volume)} isHidden=${!canAct} />`}
        empty=${html`
          <${Empty} icon="storage" title=${`No ${title}`}>
            ${kind === "iso" ? "Upload one, then install a machine from it." : "New machines get their disks by themselves."}
          <//>
        `}
      />
      ${kind === "disk" && html`<${Packages} view=${view} canAct=${canAct} />`}
      ${dialog?.isSaving && html`<${BackUpDialog} volume=${dialog.volume} onClose=${() => setDialog(null)} />`}
      ${dialog?.isUpload && html`
        <${UploadDialog} kind=${kind === "iso" ? kind : "package"} mayFetch=${canApprove} run=${run} onClose=${() => setDialog(null)} />
      `}
      ${dialog?.isDeleting && dialog.volume && html`
        <${DeleteDialog} volume=${view.volumes.get(dialog.volume.id) ?? dialog.volume} onClose=${() => setDialog(null)} />
      `}
      ${dialog?.isChanging && dialog.volume && html`
        <${FormDialog}
          title=${`Change ${dialog.volume.name}`}
          action="Save"
          onClose=${() => setDialog(null)}
          onSubmit=${(form) =>
            dialog.volume && request("PATCH", `/volumes/${part(dialog.volume.name)}`, {
              body: { name: form.get("name"), group: ifChanged(form.get("group") || undefined, dialog.volume.group) },
            })
          }>
          <${Field} label="Name" name="name" value=${dialog.volume.name} required data-focus help="Its file keeps its path." />
          <${GroupField} value=${dialog.volume.group} isKept standard=${dialog.volume.group ? undefined : "None"} />
        <//>
      `}
      ${dialog?.isMoving && html`<${MoveDialog} volume=${dialog.volume} view=${view} onTask=${setBegun} onClose=${() => setDialog(null)} />`}
      ${dialog?.isCopying && html`<${CopyDialog} volume=${dialog.volume} onClose=${() => setDialog(null)} />`}
      ${dialog?.isGrowing && html`<${ResizeDialog} volume=${dialog.volume} onClose=${() => setDialog(null)} />`}
      ${dialog && !dialog.isUpload && !dialog.volume && html`
        <${FormDialog}
          title="New disk"
          action="Create"
          onClose=${() => setDialog(null)}
          onSubmit=${(form) =>
            request("POST", "/volumes", { body: { name: form.get("name"), sizeMiB: Number(form.get("size")), ...ownerWish(form) } })
          }>
          <${Field} label="Name" name="name" required data-focus />
          <${SizeField} label="Size" name="size" unit="g" value=${20480} required />
          <${GroupField} />
          <${RepositoryField} />
        <//>
      `}
    <//>
  `;
}
/** @param {object} properties */
const Disks = (properties) => html`<${Volumes} kind="disk" ...${properties} /><${Exports} ...${properties} />`;
/** @param {object} properties */
const Images = (properties) => html`<${Volumes} kind="iso" ...${properties} />`;

/** @type {Column<API.Template>[]} */
const TEMPLATE_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name, note: ({ description }) => description },
  {
    title: "Status", status: ({ status }) => storageStatus(status),
    note: ({ cause, remedy, approved }) => [withRemedy(cause, remedy), !approved && "not approved"],
  },
  { title: "CPUs", kind: "number", value: ({ virtualCPUs }) => virtualCPUs },
  { title: "Memory", kind: "number", value: ({ memoryMiB }) => memoryMiB, format: size },
  { title: "Disks", kind: "number", value: ({ disks }) => disks.length },
];

/** @param {{ view: PoolView, canAct: boolean, canApprove: boolean, run: Run }} props */
function Templates({ view, canAct, canApprove, run }) {
  const [dialog, setDialog] = useState(/** @type {string | null} */ (null));
  // The stream has only a part of the settings.
  const [edited, setEdited] = useState(/** @type {API.Template | null} */ (null));
  const templates = view.list("templates");
  /** @param {API.Template} template */
  const remove = ({ name }) => {
    const disks = view.list("volumes").filter((volume) => volume.template === name);
    const details = html`<${Names} names=${disks.map((disk) => `${disk.name} (${size(disk.sizeMiB)})`)} />`;
    attempt("delete-template", [name], () => request("DELETE", `/templates/${part(name)}`), { details });
  };
  /** @param {API.Template} template */
  const menu = (template) => [
    template.status === "ready" && ["New machine", "plus", () => go(`/ui/new-machine?template=${part(template.name)}`)],
    (canApprove || !template.approved) &&
      ["Change", "edit", () => run(get(`/templates/${part(template.name)}`).then(setEdited))],
    canApprove &&
      !template.approved && [
        "Approve for everybody",
        "done",
        () => run(request("PATCH", `/templates/${part(template.name)}`, { body: { approved: true } })),
      ],
    menuItem("delete-template", () => remove(template)),
  ];
  return html`
    <${Card}
      title="Templates"
      actions=${
        canAct && html`
          <span>
            <${Button} kind="small" icon="upload" onClick=${() => setDialog("upload")}>
              Upload
            <//>${" "}
            <${Button} kind="small" icon="plus" onClick=${() => setDialog("machine")}>
              From a machine
            <//>
          </span>
        `
      }>
      <${Table}
        label="Templates"
        items=${templates}
        columns=${TEMPLATE_COLUMNS}
        textOf=${({ name }) => name}
        actions=${(template) => html`<${Menu} label=${`Actions for ${template.name}`} items=${menu(template)} isHidden=${!canAct} />`}
        empty=${html`<${Empty} icon="machines" title="No templates">Upload a disk image, or make one from a machine.<//>`}
      />
      <${Packages} view=${view} canAct=${canAct} />
      ${dialog === "upload" && html`<${UploadDialog} kind="package" mayFetch=${canApprove} onClose=${() => setDialog(null)} />`}
      ${edited && html`<${TemplateSettingsDialog} template=${edited} onClose=${() => setEdited(null)} />`}
      ${dialog === "machine" && html`<${TemplateDialog} machines=${view.list("machines")} onClose=${() => setDialog(null)} />`}
    <//>
  `;
}

/** @param {API.Repository} repository */
const usedShare = ({ capacityMiB, freeMiB = 0 }) => (capacityMiB ? 1 - freeMiB / capacityMiB : undefined);

/** @type {Column<API.Repository>[]} */
const REPOSITORY_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name, note: ({ source, location }) => source ?? location },
  {
    title: "Status", status: ({ status }) => storageStatus(status),
    note: ({ connections = [], oldCopies, copyLimitMiBPerSecond }) => [
      connections.some(isImpaired) && count(connections.filter(isImpaired).length, "faulty connection"),
      oldCopies && `old copy on ${oldCopies.map(({ server }) => server).join(", ")}`,
      copyLimitMiBPerSecond !== undefined && `copies up to ${copyLimitMiBPerSecond} MiB/s`,
    ],
  },
  {
    title: "Servers",
    draw: ({ servers }) =>
      (servers.length > 4 ? html`<span title=${servers.join(", ")}>${count(servers.length, "server")}</span>` : servers.join(", ")),
  },
  {
    title: "Usage", value: usedShare,
    draw: (one) => Boolean(one.capacityMiB) && html`
      <${Meter} share=${usedShare(one)} note=${`${size(one.freeMiB)} of ${size(one.capacityMiB)} free`} />
    `,
  },
  {
    title: "Allocated", kind: "number", value: ({ allocatedMiB }) => allocatedMiB, format: size,
    note: ({ allocatedMiB, capacityMiB, overcommitPercent }) =>
      allocatedMiB !== undefined && capacityMiB && `${percent(allocatedMiB / capacityMiB)}, limit ${overcommitPercent} %`,
  },
];

/** @param {{ view: PoolView, canApprove: boolean }} props */
function Repositories({ view, canApprove }) {
  const [isAdding, setIsAdding] = useState(false);
  const [notes, setNotes] = useState(/** @type {string[] | null} */ (null));
  const repositories = view.list("repositories");
  return html`
    <${Card}
      title="Repositories"
      actions=${
        canApprove && html`
          <${Button} kind="small" icon="plus" onClick=${() => setIsAdding(true)}>
            Add
          <//>
        `
      }>
      <${Notes} notes=${notes} onDismiss=${() => setNotes(null)} />
      <${Table}
        label="Repositories"
        items=${repositories}
        columns=${REPOSITORY_COLUMNS}
        textOf=${({ name }) => name}
        actions=${(repository) => html`<${RepositoryMenu} repository=${repository} isHidden=${!canApprove} />`}
        empty=${html`
          <${Empty} icon="storage" title="No repositories">A repository stores the disks of machines: on NFS, a SAN, Ceph or one server.<//>
        `}
      />
      ${isAdding && html`<${AddRepositoryDialog} view=${view} onNotes=${setNotes} onClose=${() => setIsAdding(false)} />`}
    <//>
  `;
}

export function StorageScreen() {
  const view = usePool();
  const session = useSession();
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  if (!session.features.includes("storage"))
    return html`
      <${Heading} title="Storage" />
      <${Empty} icon="storage" title="This server has no storage yet">
        Update its agent.
      <//>
    `;
  if (view.lacks("templates"))
    return html`
      <${Heading} title="Storage" />
      <div class="skeleton"></div>
    `;
  const run = (/** @type {Promise<unknown>} */ promise) => promise.then(() => setProblem(null), setProblem);
  const rights = {
    canAct: mayAct(session, "user") && !view.blockedReason,
    canApprove: mayAct(session, "manager") && !view.blockedReason,
  };
  return html`
    <${Heading} title="Storage" note=${view.isComplete && count(view.repositories.size, "repository", "repositories")} />
    <${ProblemBox} problem=${problem} onDismiss=${() => setProblem(null)} />
    <${Uploads} />
    <${Tabs}
      label="Storage"
      tabs=${{
        repositories: ["Repositories", Repositories],
        disks: ["Disks", Disks],
        images: ["ISO files", Images],
        templates: ["Templates", Templates],
        load: ["Load", RepositoryLoads],
      }}
      view=${view}
      run=${run}
      ...${rights}
    />
  `;
}
