// New repositories, and the way of the servers to shared storage.
import { html, useState } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { mayAct, useSession } from "../base/session.js";
import { count, size, withRemedy } from "../base/words.js";
import { Button, Facts, ProblemBox } from "./basics.js";
import { Check, Dialog, Field, FormDialog } from "./dialog.js";
import { Notes } from "./network-parts.js";
import { Table } from "./table.js";

/** @type {Record<string, { title: string, example: string, help?: string, scheme?: string }>} */
const KINDS = {
  path: { title: "A folder", example: "/OVS" },
  thinPool: { title: "An LVM thin pool", example: "vg0/thin" },
  nfs: {
    title: "An NFS export", example: "nas/vol/vms", scheme: "nfs://",
    help: "The filer and its export. A scan needs only the filer. End with ?version=3, 4.1 or 4.2 to choose the version.",
  },
  smb: {
    title: "An SMB share, for ISO files", example: "files/iso", scheme: "smb://",
    help: "The filer and its share. A scan needs only the filer.",
  },
  san: { title: "A LUN of a SAN", example: "36001405…", scheme: "san:", help: "The WWN of the LUN. A scan lists them." },
  ceph: { title: "A pool of Ceph", example: "10.0.3.1,10.0.3.2/vms", scheme: "ceph://", help: "The monitors and the pool." },
};

/** @type {Record<string, string>} */
const CONTENTS = { free: "Free", "this-pool": "Of this pool", "other-pool": "Of another pool", foreign: "Foreign data" };

/** @param {Form} form */
const portalsIn = (form) => (form.get("portals") ?? "").split(/[\s,]+/).filter(Boolean);

/** @param {Form} form @param {string} address */
const sourceIn = (form, address) => ({
  address,
  portals: address.startsWith("san:") ? portalsIn(form) : undefined,
  user: form.get("user")?.trim() || undefined,
  secret: form.get("secret") || undefined,
});

/** @param {{ kind: string, portals?: string[] }} props */
const Access = ({ kind, portals = [] }) => html`
  ${kind === "san" && html`
    <${Field} label="iSCSI portals" name="portals" value=${portals.join(", ")} help="With commas. Fibre Channel and SAS need none." />
  `}
  ${["smb", "san", "ceph"].includes(kind) && html`
    <${Field} label=${kind === "san" ? "CHAP user (optional)" : "User"} name="user" required=${kind === "ceph"} />
    <${Field} label=${kind === "ceph" ? "Key" : "Password"} name="secret" type="password" autocomplete="new-password" required=${kind === "ceph"} />
  `}
`;

/** @typedef {API.StorageOffer & { servers: string[] }} Offer */

/** @type {Column<Offer>[]} */
const OFFER_COLUMNS = [
  { id: "name", title: "Address", value: ({ address }) => address, note: ({ servers }) => servers.join(", ") },
  {
    title: "Content", value: ({ content }) => CONTENTS[content],
    note: ({ detail, capacityMiB }) => [capacityMiB !== undefined && size(capacityMiB), detail],
  },
];

/** @param {API.ServerOffers[]} answers */
function offersIn(answers) {
  /** @type {Map<string, Offer>} */
  const found = new Map();
  for (const { server, offers } of answers) {
    for (const offer of offers) {
      const known = found.get(offer.address);
      const servers = [...(known?.servers ?? []), offer.paths ? `${server} (${count(offer.paths, "path")})` : server];
      found.set(offer.address, { ...(known?.content === "foreign" ? known : offer), servers });
    }
  }
  return [...found.values()];
}

/** @param {{ kind: string, address: string, onChoice: (address: string) => void }} props */
function Scan({ kind, address, onChoice }) {
  const [state, setState] = useState(/** @type {Sending & { answers?: API.ServerOffers[] }} */ ({}));
  const filer = /^\w+:\/\/[^/]+/.exec(address)?.[0];
  const scan = async (/** @type {Event} */ event) => {
    const element = /** @type {HTMLButtonElement} */ (event.currentTarget).form ?? undefined;
    const form = /** @type {Form} */ (/** @type {unknown} */ (new FormData(element)));
    const portals = portalsIn(form).join(",");
    const hosts = portals ? `iscsi://${portals}` : filer;
    setState({ isBusy: true });
    try {
      setState({ answers: (await request("POST", "/storage/scan", { body: { source: hosts ? sourceIn(form, hosts) : undefined } })).servers });
    } catch (problem) {
      setState({ problem });
    }
  };
  return html`
    <div><${Button} disabled=${state.isBusy || (kind !== "san" && !filer)} onClick=${scan}>${state.isBusy ? "Scanning …" : "Scan"}<//></div>
    <${ProblemBox} problem=${state.problem} />
    ${state.answers && html`
      <${Notes} notes=${state.answers.filter(({ cause }) => cause).map(({ server, cause }) => `On ${server}: ${cause}`)} />
      <${Table}
        label="Found storage"
        items=${offersIn(state.answers)}
        columns=${OFFER_COLUMNS}
        keyOf=${(offer) => offer.address}
        empty="The servers have found nothing."
        actions=${(offer) => offer.content !== "foreign" && html`
          <${Button} kind="small" aria-label=${`Choose ${offer.address}`} onClick=${() => onChoice(offer.address)}>Choose<//>
        `}
      />
    `}
  `;
}

/**
 * `onNotes` gets the facts about slow or risky work on the new storage.
 * @param {{ view: PoolView, onNotes: (notes: string[]) => void, onClose: () => void }} props
 */
export function AddRepositoryDialog({ view, onNotes, onClose }) {
  const mayConnect = mayAct(useSession(), "administrator");
  const [kind, setKind] = useState("path");
  const [place, setPlace] = useState("");
  const { scheme = "", example, help } = KINDS[kind];
  // People know an export as nas:/vol/vms.
  const address = place.trim().startsWith(scheme) ? place.trim() : scheme + place.trim().replace(/^([^/]*):\//, "$1/");
  const servers = view.list("servers");
  const submit = async (/** @type {Form} */ form) => {
    /** @type {{ warnings?: { cause: string, remedy?: API.Remedy }[] }} */
    const { warnings = [] } = await request("POST", "/repositories", {
      body: {
        name: form.get("name"),
        path: kind === "path" ? address : form.get("path") || undefined,
        thinPool: kind === "thinPool" ? address : undefined,
        source: scheme ? sourceIn(form, address) : undefined,
        server: form.get("server") || undefined,
        takeOver: form.has("takeOver"),
      },
    });
    onNotes(warnings.map(({ cause, remedy }) => `${form.get("name")}: ${withRemedy(cause, remedy)}`));
  };
  return html`
    <${FormDialog} title="Add a repository" action="Add" onClose=${onClose} onSubmit=${submit}>
      <${Field} label="Name" name="name" required data-focus />
      <${Field}
        label="Kind"
        name="kind"
        value=${kind}
        onChange=${(event) => setKind(event.target.value)}
        options=${Object.entries(KINDS).filter(([, one]) => mayConnect || !one.scheme).map(([word, { title }]) => [word, title])}
      />
      <${Access} key=${`access-${kind}`} kind=${kind} />
      ${kind === "san" && html`
        <details>
          <summary>The initiators that the array must allow</summary>
          <${Facts} facts=${servers.filter(({ roles }) => roles.length).map(({ name, initiator }) => [name, initiator ?? "None"])} />
        </details>
      `}
      <${Field} label="Location" name="place" value=${place} onInput=${(event) => setPlace(event.target.value)} placeholder=${example} help=${help} required />
      ${["nfs", "smb", "san"].includes(kind) && html`<${Scan} key=${kind} kind=${kind} address=${address} onChoice=${setPlace} />`}
      ${["nfs", "smb"].includes(kind) && html`<${Field} label="Mount point (optional)" name="path" placeholder="/srv/ovm/NAME" />`}
      ${!scheme && html`
        <${Field} label="Server that sets it up" name="server" options=${[["", "Any that sees the place"], ...servers.map(({ name }) => name)]} />
      `}
      <${Check} name="takeOver" label="Take it over from another pool" help="The machines of that pool must not run any more." />
    <//>
  `;
}

/** @param {{ repository: API.Repository, onClose: () => void }} props */
export const SourceDialog = ({ repository, onClose }) => html`
  <${FormDialog}
    title=${`Access to ${repository.name}`}
    action="Save"
    onClose=${onClose}
    onSubmit=${(form) =>
      request("PATCH", `/repositories/${part(repository.name)}`, { body: { source: sourceIn(form, form.get("address").trim()) } })
    }>
    <${Field}
      label="Address"
      name="address"
      value=${repository.nfsVersion ? `${repository.source}?version=${repository.nfsVersion}` : repository.source}
      required
      data-focus
      help="It must lead to the same storage."
    />
    <${Access} kind=${repository.source?.split(":")[0] ?? ""} portals=${repository.portals} />
  <//>
`;

/** @param {API.StorageConnection} connection */
export const isImpaired = ({ fault, paths = 0, expectedPaths = 0 }) => Boolean(fault) || paths < expectedPaths;

/** @type {Column<API.StorageConnection>[]} */
const CONNECTION_COLUMNS = [
  { id: "name", title: "Server", value: ({ server }) => server },
  {
    title: "Connection", value: ({ fault }) => (fault ? "Not connected" : "Connected"),
    note: ({ cause, encryption, paths, expectedPaths }) => [
      cause, encryption?.replace("-", " "), expectedPaths !== undefined && `${paths} of ${count(expectedPaths, "path")}`,
    ],
  },
];

/** @param {{ repository: API.Repository, onClose: () => void }} props */
export const ConnectionsDialog = ({ repository, onClose }) => html`
  <${Dialog} title=${`Connections to ${repository.name}`} onClose=${onClose}>
    <div class="fields">
      <${Facts}
        facts=${[
          ["Address", repository.source], ["NFS version", repository.nfsVersion], ["Portals", repository.portals?.join(", ")],
          ["Locked by", repository.lockedBy],
        ]}
      />
      <${Table}
        label="Connections"
        items=${repository.connections ?? []}
        columns=${CONNECTION_COLUMNS}
        keyOf=${({ server }) => server}
        empty="No server has reported yet."
      />
    </div>
  <//>
`;
