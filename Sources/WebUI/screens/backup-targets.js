// The targets of backups, and the restore of a lost pool from one. Only administrators see them.
import { html, useState } from "../base/preact.js";
import { getAll, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { makeToken } from "../base/secrets.js";
import { count, fullMoment, withRemedy } from "../base/words.js";
import { BACKUP_LOOKS } from "../components/backup-parts.js";
import { Button, Card, Empty, ProblemBox, Progress, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Check, Field, FormDialog, Menu, ifChanged } from "../components/dialog.js";
import { useConfirmation } from "../components/host-settings.js";
import { RepositoryField } from "../components/owner-fields.js";
import { PAGE_ROWS, Table } from "../components/table.js";

const ADDRESSES = "A folder that all servers see, such as /mnt/backup. Or nfs://HOST/EXPORT, smb://HOST/SHARE, " +
  "sftp://USER@HOST/FOLDER, or s3:https://HOST/BUCKET.";
const CREDENTIALS = /** @type {const} */ (["accessKeyID", "secretAccessKey", "region", "caCertificate", "privateKey"]);

/**
 * The fields that the kind of an address needs.
 * @param {{ address: string, isNew: boolean }} props
 */
function Credentials({ address, isNew }) {
  const kept = isNew ? undefined : "Leave it empty to keep the stored one.";
  if (address.startsWith("smb:")) {
    return html`
      <${Field} label="User" name="user" help=${kept} />
      <${Field} label="Password" name="password" type="password" autocomplete="new-password" help=${kept} />
    `;
  }
  if (address.startsWith("s3:")) {
    return html`
      <${Field} label="Access key" name="accessKeyID" required=${isNew} help=${kept} />
      <${Field} label="Secret key" name="secretAccessKey" type="password" autocomplete="new-password" required=${isNew} help=${kept} />
      <${Field} label="Region" name="region" help=${kept ?? "Optional."} />
      <${Field} label="Certificate authority" name="caCertificate" rows="3" help=${kept ?? "Optional, in PEM. For a server with a private certificate."} />
    `;
  }
  return address.startsWith("sftp:") && html`
    <${Field} label="Private key" name="privateKey" rows="4" required=${isNew} help=${kept ?? "A key of OpenSSH without a passphrase."} />
    <${Field}
      label="Host keys"
      name="hostKeys"
      rows="2"
      help=${kept ?? "Optional, one in each line. By default the pool accepts those that it sees first."}
    />
  `;
}

/**
 * The pool never shows a secret, so an empty field keeps the stored one.
 * @param {Form} form
 */
const accessIn = (form) => ({
  ...Object.fromEntries(CREDENTIALS.map((name) => [name, form.get(name) || undefined])),
  hostKeys: form.get("hostKeys")?.trim() ? form.get("hostKeys").trim().split(/\s*\n\s*/) : undefined,
  user: form.get("user") || undefined,
  password: form.get("password") || undefined,
  compress: form.has("compress"),
  bandwidthMbps: Number(form.get("bandwidth")),
  readOnly: form.get("use") === "read",
  takeOver: form.get("use") === "take",
});

/** @param {{ readOnly?: boolean }} props */
const Ownership = ({ readOnly }) => html`
  <fieldset class="choices">
    <legend class="hidden">Ownership</legend>
    ${[
      ["own", "Back up and restore", "No other pool may own the target."],
      ["read", "Read-only", "For a drill. Another pool can own the target."],
      ["take", "Take it over", "After a disaster. The backups of the former owner stop."],
    ].map(([use, title, help]) => html`
      <label key=${use}>
        <input type="radio" name="use" value=${use} defaultChecked=${use === (readOnly ? "read" : "own")} />
        <span>${title}<small>${help}</small></span>
      </label>
    `)}
  </fieldset>
`;

/** @param {{ value?: number }} props */
const Bandwidth = ({ value }) => html`
  <${Field} label="Bandwidth in Mbit/s" name="bandwidth" type="number" min="0" value=${value ?? ""} help="Optional. It limits backups and checks, but no restore." />
`;

/** @param {{ checked: boolean }} props */
const Compression = ({ checked }) => html`
  <${Check} name="compress" label="Compress the backups" help="That takes most of the CPU time of a backup." checked=${checked} />
`;

/**
 * The form shows the sheet before the pool gets the key. A window that appears afterwards could be closed by mistake.
 * @param {{ name: string, address: string, secret: string }} props
 */
function RecoverySheet({ name, address, secret }) {
  // `ovm backup target create` reads the key from such a sheet.
  const text = [
    `RECOVERY SHEET of the backup target ${name}`, "", `Address:  ${address}`, `Key:      ${secret}`, "",
    "Print this sheet, or store it outside the pool. Nobody can restore the backups without the key, and the pool never shows it again. " +
      "Store the credentials of an S3 or SFTP target with it.", "",
    "To get the machines back into a new pool:", `  ovm backup target create ${name} ${address} --existing --read-only`,
    `  ovm pool restore --from ${name}`,
    "If the former pool is lost for good:", `  ovm backup target set ${name} --take-over`, "",
    "The target is a repository of restic, and the key is its password.", "",
  ].join("\n");
  const save = () => {
    const href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
    Object.assign(document.createElement("a"), { href, download: `recovery-sheet-${name}.txt` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  return html`
    <pre class="code secret" tabindex="0" role="group" aria-label="Recovery sheet">${text}</pre>
    <div><${Button} icon="download" disabled=${!name || !address} onClick=${save}>Save the recovery sheet<//></div>
    <${Check} required label="I have stored the recovery sheet outside the pool" />
  `;
}

/** @param {{ onClose: () => void }} props */
function AddDialog({ onClose }) {
  const [name, setName] = useState("");
  const [address, setAddress] = useState("");
  const [isNew, setIsNew] = useState(true);
  const { value: random } = useReading(makeToken, "key");
  const submit = (/** @type {Form} */ form) =>
    random && request("POST", "/backup-targets", {
      body: { ...accessIn(form), name: name.trim(), address: address.trim(), key: isNew ? random.text : form.get("key").trim(), create: isNew },
    });
  const ways = [
    ["A new target", "The pool prepares it, with a new random key."],
    ["A target that has backups", "You need the key from its recovery sheet."],
  ];
  return html`
    <${FormDialog} title="Add a backup target" action="Add" onClose=${onClose} onSubmit=${submit} isDisabled=${!random}>
      <${Field} label="Name" value=${name} onInput=${(event) => setName(event.target.value)} required data-focus placeholder="offsite" />
      <${Field} label="Address" value=${address} onInput=${(event) => setAddress(event.target.value)} required help=${ADDRESSES} />
      <${Credentials} address=${address.trim()} isNew />
      <${Compression} checked />
      <${Bandwidth} />
      <fieldset class="choices">
        <legend class="hidden">Content</legend>
        ${ways.map(([title, help], index) => html`
          <label key=${title}>
            <input type="radio" name="way" defaultChecked=${!index} onChange=${() => setIsNew(!index)} />
            <span>${title}<small>${help}</small></span>
          </label>
        `)}
      </fieldset>
      ${isNew
        ? random && html`<${RecoverySheet} name=${name.trim()} address=${address.trim()} secret=${random.text} />`
        : html`<${Field} label="Key" name="key" type="password" autocomplete="new-password" required /><${Ownership} />`}
    <//>
  `;
}

/** @typedef {{ target: API.BackupTarget, view: PoolView, onClose: () => void }} AboutTarget */

/** @param {AboutTarget} props */
function ChangeDialog({ target, onClose }) {
  const [address, setAddress] = useState(target.address);
  const submit = (/** @type {Form} */ form) =>
    request("PATCH", `/backup-targets/${part(target.name)}`, {
      body: {
        ...accessIn(form),
        address: ifChanged(address.trim(), target.address),
        compress: ifChanged(form.has("compress"), target.compress),
        bandwidthMbps: ifChanged(Number(form.get("bandwidth")), target.bandwidthMbps ?? 0),
        key: form.get("key").trim() || undefined,
      },
    });
  return html`
    <${FormDialog} title=${`Change target ${target.name}`} action="Save" onClose=${onClose} onSubmit=${submit}>
      <${Field} label="Address" value=${address} onInput=${(event) => setAddress(event.target.value)} required data-focus help="It must lead to the same backups." />
      <${Credentials} address=${address.trim()} isNew=${false} />
      <${Field} label="Another key" name="key" type="password" autocomplete="new-password" help="Optional. It must open the backups." />
      <${Compression} checked=${target.compress} />
      <${Bandwidth} value=${target.bandwidthMbps} />
      <${Ownership} readOnly=${target.readOnly} />
    <//>
  `;
}

/** @param {AboutTarget} props */
function KeyDialog({ target, onClose }) {
  const { value: random } = useReading(makeToken, "key");
  const submit = () => random && request("PATCH", `/backup-targets/${part(target.name)}`, { body: { newKey: random.text } });
  return html`
    <${FormDialog} title=${`Change the key of target ${target.name}`} action="Change the key" onClose=${onClose} onSubmit=${submit} isDisabled=${!random}>
      <p>The new key opens all backups, and the former one stops working. Anybody who has used the former key may still be able to read the data.</p>
      ${random && html`<${RecoverySheet} name=${target.name} address=${target.address} secret=${random.text} />`}
    <//>
  `;
}

/** @param {AboutTarget} props */
const CheckDialog = ({ target, onClose }) => html`
  <${FormDialog}
    title=${`Check target ${target.name}`}
    action="Check"
    onClose=${onClose}
    onSubmit=${(form) => request("POST", `/backup-targets/${part(target.name)}/check`, { body: { readAll: form.has("all"), acceptLoss: form.has("loss") } })}>
    <p>The pool looks for damaged data, and frees unused space. No backup goes to the target meanwhile.</p>
    <${Check} name="all" label="Read all data" help="Otherwise the check reads a quarter." />
    ${target.fault && html`
      <${Check} name="loss" label="Accept the loss" help="The pool gives up the missing and the damaged backups, and deletes the rest of their data." />
    `}
  <//>
`;

/** @type {Record<API.RestoredObject["status"], Look>} */
const OBJECT_LOOKS = {
  failed: BACKUP_LOOKS.failed,
  "left-out": { word: "Left out", symbol: "error", tone: "warn" },
  unfinished: { word: "Will be deleted first", symbol: "error", tone: "warn" },
  deleted: { word: "Deleted first", symbol: "done", tone: "quiet" },
  new: { word: "Will be restored", symbol: "plus", tone: "busy" },
  restored: { word: "Restored", symbol: "done", tone: "good" },
  present: { word: "Already here", symbol: "done", tone: "quiet" },
};

/** @type {Column<API.RestoredObject & { isBusy?: boolean }>[]} */
const OBJECT_COLUMNS = [
  {
    id: "name", title: "Object", draw: ({ kind, name }) => `${kind === "vm" ? "machine" : kind} ${name}`,
    note: ({ savedAt, notes }) => [savedAt && `Backup from ${fullMoment(savedAt)}`, ...notes],
  },
  { title: "Status", sort: false, status: ({ isBusy, status }) => (isBusy ? BACKUP_LOOKS.running : OBJECT_LOOKS[status]) },
];

/**
 * Shows first what the target has. Only the second answer changes the pool.
 * @param {AboutTarget} props
 */
function PoolRestoreDialog({ target, view, onClose }) {
  const [report, setReport] = useState(/** @type {API.PoolRestore & { isDryRun: boolean, choice: string } | null} */ (null));
  const { confirm, offer, box } = useConfirmation();
  const isComplete = report && report.next === undefined;
  const submit = async (/** @type {Form} */ form) => {
    if (isComplete && !report.isDryRun) return true;
    const repository = form.get("repository") || undefined;
    const asOf = form.get("time") ? new Date(form.get("time")).toISOString() : undefined;
    const backup = form.get("backup").trim() || undefined;
    const choice = String([repository, asOf, backup]);
    const isDryRun = !report || report.choice !== choice || (report.isDryRun && !isComplete);
    /** @type {API.RestoredObject[]} */
    const objects = [];
    /** @type {Pick<API.RestorePool, "backup" | "next">} */
    let position = { backup: isDryRun ? backup : report.backup };
    do {
      const answer = await request("POST", "/pool/restore", {
        body: { ...position, target: target.name, repository, asOf, dryRun: isDryRun, confirm },
      });
      objects.push(...answer.objects);
      // The list shows the failures first, and only so many.
      offer(objects.filter((object) => object.status === "failed").slice(0, PAGE_ROWS).map((object) => object.confirmation));
      setReport({ ...answer, objects, isDryRun, choice });
      position = { backup: answer.backup, next: answer.next };
    } while (position.next !== undefined);
    return false;
  };
  const order = Object.keys(OBJECT_LOOKS);
  // The disks of an object arrive after the answer.
  const objects = (report?.objects ?? [])
    .map((object) => {
      const task = view.task(object.task);
      if (task?.endedAt && task.status !== "done") return { ...object, status: /** @type {const} */ ("failed"), notes: [task.cause] };
      // The number of a task is its place in the log. The stream can be behind the answer.
      return { ...object, isBusy: task ? !task.endedAt : (object.task ?? 0) > view.index };
    })
    .sort((a, b) => order.indexOf(a.status) - order.indexOf(b.status));
  const action = !report || (report.isDryRun && !isComplete) ? "Preview" : report.isDryRun || !isComplete ? "Restore" : "Done";
  return html`
    <${FormDialog} title=${`Restore a pool from ${target.name}`} action=${action} onClose=${onClose} onSubmit=${submit}>
      <p>
        This pool gets the accounts, templates, machines, rules and plans of a lost one. Nothing is overwritten. Machines and plans stay off,
        because the old pool may still run. Snapshots, tokens and other targets do not come back.
      </p>
      <${RepositoryField} standard="Those with the former names" />
      <${Field} label="As of" name="time" type="datetime-local" help="Optional, in your local time. Later backups are not used." />
      <${Field} label="Backup of the pool" name="backup" help="Optional. Its ID chooses the pool, if several have used the target." />
      ${report && html`
        <p role="status">
          ${report.pool && report.savedAt
            ? `Pool ${report.pool}, with its description from ${fullMoment(report.savedAt)}`
            : "Only backups of machines"}: ${count(report.total, "object")}.
        </p>
        ${!isComplete && html`<${Progress} permille=${(1000 * objects.length) / report.total} label="Restore" />`}
        <${Table} label="Objects" items=${objects} columns=${OBJECT_COLUMNS} keyOf=${({ kind, name, status }) => `${kind} ${name} ${status}`} />
        ${report.isDryRun && box}
      `}
    <//>
  `;
}

/** @param {API.BackupTarget} target @returns {Look} */
function targetStatus({ fault, warnings, checkedAt }) {
  if (fault) return BACKUP_LOOKS.failed;
  if (warnings?.length) return { word: "Warning", symbol: "error", tone: "warn" };
  return checkedAt ? BACKUP_LOOKS.good : { word: "Not checked yet", symbol: "clock", tone: "quiet" };
}

/** @type {Column<API.BackupTarget>[]} */
const COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  {
    title: "Status", status: targetStatus,
    note: ({ fault, warnings = [] }) => [fault, ...warnings].map((one) => withRemedy(one?.cause, one?.remedy)),
  },
  {
    title: "Location", value: ({ address }) => address,
    note: ({ readOnly, objectLockDays: days, hostKeys }) =>
      [readOnly && "Read-only", days && `Object lock for ${count(days, "day")}`, ...hostKeys],
  },
  { title: "Plans", value: ({ plans }) => plans.join(", ") || "No plan uses it" },
  { title: "Last check", kind: "time", value: ({ checkedAt }) => checkedAt },
];

/** @param {{ view: PoolView, canAct: boolean }} props */
export function Targets({ view, canAct }) {
  const [dialog, setDialog] = useState(/** @type {{ Shown: Function, target?: API.BackupTarget } | null} */ (null));
  const read = async () => (await getAll("/backup-targets", "targets", { consistency: "stale" })).documents;
  const { value: targets, problem } = useReading(read, "backup targets", view.index);
  /** @param {API.BackupTarget} target @returns {MenuItems} */
  const menu = (target) => [
    ["Check now", "done", () => setDialog({ Shown: CheckDialog, target })],
    ["Change", "edit", () => setDialog({ Shown: ChangeDialog, target })],
    ["Change the key", "edit", () => setDialog({ Shown: KeyDialog, target })],
    ["Restore a pool", "history", () => setDialog({ Shown: PoolRestoreDialog, target }), "", "After the loss of all servers"],
    menuItem("remove-target", () => attempt("remove-target", [target.name], () => request("DELETE", `/backup-targets/${part(target.name)}`))),
  ];
  return html`
    <${Card} title="Targets" actions=${canAct && html`<${Button} kind="small" icon="plus" onClick=${() => setDialog({ Shown: AddDialog })}>Add a target<//>`}>
      <${ProblemBox} problem=${problem} />
      ${!targets && !problem && html`<div class="skeleton"></div>`}
      <${Table}
        label="Targets"
        items=${targets}
        columns=${COLUMNS}
        textOf=${({ name }) => name}
        actions=${(target) => html`<${Menu} label=${`Actions for ${target.name}`} items=${menu(target)} isHidden=${!canAct} />`}
        empty=${html`<${Empty} icon="backup" title="No targets">A target stores the backups: a folder, an SFTP server or an S3 bucket.<//>`}
      />
      ${dialog && html`<${dialog.Shown} target=${dialog.target} view=${view} onClose=${() => setDialog(null)} />`}
    <//>
  `;
}
