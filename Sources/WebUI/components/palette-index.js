// Everything that the palette finds: the kinds of objects with their actions, and the commands without an object.
import { get, getAll, part } from "../base/api.js";
import { hasConsole } from "../base/screen-pictures.js";
import { machineStatus, moment, serverStatus, storageStatus } from "../base/words.js";

/**
 * A command without `menu` and `button` only opens a page.
 * @template Item
 * @typedef {object} Command
 * @property {string} [title] by default the word of `menu` or `button`
 * @property {string} [also] other words that people search for
 * @property {string} [page] for an object: the text after the address of its page
 * @property {string} [menu] the entry in the menu of the object
 * @property {string} [button] `%` stands for the name of the object
 * @property {string} [card] the title of the card with the button
 * @property {boolean} [isImmediate] whether the screen acts without a question
 * @property {API.Account["role"]} [role] by default the one that may change the object
 * @property {(item: Item) => unknown} [when]
 */

/**
 * @template Item
 * @typedef {object} Source
 * @property {string} noun
 * @property {string} [also]
 * @property {string} icon
 * @property {string} screen the screen that the account must have
 * @property {(view: PoolView) => Item[]} [list] for objects of the stream
 * @property {() => Promise<Item[]>} [read] for all others
 * @property {RegExp} [readFor] the texts that are worth a slow `read`
 * @property {API.Account["role"]} [reader]
 * @property {API.Account["role"]} [writer]
 * @property {(item: Item) => string} page
 * @property {(item: Item) => Look} [status]
 * @property {(item: Item) => string} [menuOf] the name of its menu, if that is not the usual one of a row
 * @property {Command<Item>[]} [commands]
 */

/**
 * Lets the type check know the items of each source.
 * @template Item
 * @param {Source<Item>} kind
 * @returns {Source<any>}
 */
const source = (kind) => kind;
const STALE = /** @type {const} */ ({ consistency: "stale" });
/** @type {<Item extends { name: string }>(list: string) => (item: Item) => string} */
const rowIn = (list) => ({ name }) => `/ui/${list}&find=${part(name)}`;
/** @param {PoolView} view @param {string} wanted */
const volumes = (view, wanted) => view.list("volumes").filter(({ kind }) => kind.includes(wanted));
/** @param {API.Volume} volume */
const isUnused = ({ machines, template }) => !machines.length && !template;
const ownMenu = () => "More actions";

export const SOURCES = [
  source({
    list: (view) => view.list("servers"),
    noun: "Server", also: "hosts nodes", icon: "servers", screen: "servers", writer: "manager", menuOf: ownMenu,
    page: ({ name }) => `/ui/servers/${part(name)}`,
    status: ({ status }) => serverStatus(status),
    commands: [
      { button: "Maintenance", also: "evacuate drain", when: (server) => !server.inMaintenance },
      { button: "Evacuate", when: (server) => server.inMaintenance && server.machineCount },
      { button: "End maintenance", isImmediate: true, when: (server) => server.inMaintenance },
      { menu: "Rename" },
      { menu: "Reboot", when: (server) => server.isReachable },
      { menu: "Fence", when: (server) => server.lease?.protectedMachines },
      { menu: "Declare dead", when: (server) => !server.isReachable && server.status !== "dead" },
      { menu: "Remove" },
      { title: "Hardware", page: "?tab=hardware", role: "viewer" },
    ],
  }),
  source({
    list: (view) => view.list("machines"),
    noun: "Machine", also: "vms", icon: "machines", screen: "vms", writer: "user", menuOf: ownMenu,
    page: ({ name }) => `/ui/vms/${part(name)}`,
    status: (machine) => machineStatus(machine),
    commands: [
      { title: "Console", page: "/console", when: hasConsole },
      { title: "Display", also: "vnc", page: "/display", when: hasConsole },
      { title: "Edit", also: "resize rename memory cpus tags", page: "/edit" },
      { button: "Take a snapshot", page: "?tab=snapshots" },
      { button: "Back up now", also: "backup", page: "?tab=backups" },
      { title: "Attach a disk", button: "Attach", card: "Disks", page: "?tab=devices" },
      { title: "Attach a network interface", button: "Attach", card: "Network", page: "?tab=devices" },
      { button: "Add a CD drive", page: "?tab=devices" },
      { button: "Open a port", also: "firewall", page: "?tab=devices", when: (machine) => !machine.isLocked },
      { menu: "Clone" },
      { menu: "Export", when: (machine) => machine.requirements.diskPaths.length },
      { menu: "Create template", when: (machine) => machine.status === "PoweredOff" && machine.requirements.diskPaths.length },
      { menu: "Lock", isImmediate: true, when: (machine) => !machine.isLocked },
      { menu: "Unlock", isImmediate: true, when: (machine) => machine.isLocked },
      { menu: "Delete", when: (machine) => machine.operations.includes("delete") },
      { title: "Self-test", also: "hardware check fencing", page: "self-test", role: "administrator" },
  { title: "Devices", also: "cloud-init eject insert detach", page: "?tab=devices", role: "viewer" },
      ...["Backups", "Snapshots", "Placement", "History", "Configuration"].map((title) => (
        { title, page: `?tab=${title.toLowerCase()}`, role: /** @type {const} */ ("viewer") }
      )),
    ],
  }),
  source({
    list: (view) => view.list("templates"),
    noun: "Template", icon: "machines", screen: "storage", writer: "user", page: rowIn("storage?tab=templates"),
    commands: [
      { menu: "New machine" },
      { menu: "Change", when: ({ approved }) => !approved },
      { menu: "Change", role: "manager", when: ({ approved }) => approved },
      { menu: "Approve for everybody", role: "manager", isImmediate: true, when: ({ approved }) => !approved },
      { menu: "Delete" },
    ],
  }),
  source({
    list: (view) => view.list("repositories"),
    noun: "Repository", also: "repositories", icon: "storage", screen: "storage", writer: "manager",
    page: rowIn("storage?tab=repositories"),
    status: ({ status }) => storageStatus(status),
    commands: [
      { menu: "Deleted disks", also: "bin trash" }, { menu: "Check files" }, { menu: "Rename" }, { menu: "Overcommit limit" },
      { menu: "Copy limit", also: "speed" }, { menu: "Adopt content", role: "administrator" }, { menu: "Remove" },
    ],
  }),
  source({
    list: (view) => volumes(view, "disk"),
    noun: "Disk", also: "volumes", icon: "storage", screen: "storage", writer: "user", page: rowIn("storage?tab=disks"),
    commands: [
      { menu: "Resize", also: "grow" }, { menu: "Rename or change group" }, { menu: "Delete", when: isUnused },
      { menu: "Move to another repository", when: ({ kind }) => kind === "disk" },
      { menu: "Copy", when: ({ kind }) => kind === "disk" },
      { menu: "Back up", also: "backup", role: "administrator", when: (volume) => volume.kind === "disk" && isUnused(volume) },
    ],
  }),
  source({
    list: (view) => volumes(view, "iso"),
    noun: "ISO file", also: "images", icon: "storage", screen: "storage", writer: "user", page: rowIn("storage?tab=images"),
    commands: [
      { menu: "Approve for everybody", role: "manager", isImmediate: true, when: ({ approved }) => !approved },
      { menu: "Rename or change group" }, { menu: "Delete", when: isUnused },
    ],
  }),
  source({
    list: (view) => view.list("volumes").filter((volume) => volume.kind === "package" || volume.export?.format),
    noun: "Disk image", also: "exports", icon: "storage", screen: "storage", writer: "user", page: rowIn("storage?tab=disks"),
    commands: [{ title: "Delete", button: "Delete %" }],
  }),
  source({
    list: (view) => view.list("rules"),
    noun: "Rule", also: "affinity", icon: "migrate", screen: "servers", writer: "manager", page: rowIn("servers?tab=rules"),
    commands: [{ title: "Change", button: "Change rule %" }, { title: "Delete", button: "Delete rule %" }],
  }),
  source({
    read: async () => (await getAll("/networks", "networks", STALE)).documents,
    noun: "Network", icon: "network", screen: "networks", writer: "administrator", menuOf: ownMenu,
    page: ({ name }) => `/ui/networks/${part(name)}`,
    commands: [{ button: "Check", isImmediate: true }, { button: "Change" }, { menu: "Delete", when: ({ isDefined }) => isDefined }],
  }),
  source({
    read: async () => (await getAll("/backup-plans", "plans", STALE)).documents,
    noun: "Backup plan", icon: "clock", screen: "backups", writer: "administrator", page: rowIn("backups?tab=plans"),
    commands: [
      { menu: "Run now", isImmediate: true }, { menu: "Change", also: "retention schedule" }, { menu: "Delete" },
      { menu: "Disable", when: ({ isEnabled }) => isEnabled }, { menu: "Enable", isImmediate: true, when: ({ isEnabled }) => !isEnabled },
    ],
  }),
  source({
    read: async () => (await getAll("/backup-targets", "targets", STALE)).documents,
    noun: "Backup target", icon: "backup", screen: "backups", reader: "administrator", writer: "administrator",
    page: rowIn("backups?tab=targets"),
    commands: [{ menu: "Check now" }, { menu: "Change" }, { menu: "Restore a pool" }, { menu: "Remove" }],
  }),
  source({
    read: async () => (await getAll("/accounts", "accounts", STALE)).documents,
    noun: "User", also: "accounts", icon: "account", screen: "people", writer: "administrator", page: rowIn("people?tab=accounts"),
    commands: [
      { menu: "Role and groups", also: "change" }, { menu: "Reset password" }, { menu: "Delete" },
      { menu: "Remove second factor", when: (account) => account.hasSecondFactor && !account.isYours },
      { menu: "Lock", when: ({ status }) => status !== "locked" },
      { menu: "Unlock", isImmediate: true, when: ({ status }) => status === "locked" },
    ],
  }),
  source({
    read: async () => (await getAll("/groups", "groups", STALE)).documents,
    noun: "Group", icon: "people", screen: "people", writer: "administrator", page: rowIn("people?tab=groups"),
    commands: [{ menu: "Change", also: "quota limits" }, { menu: "Delete" }],
  }),
  source({
    read: async () =>
      (await getAll("/snapshots", "snapshots", STALE)).documents.map(({ vm, name }) => ({ vm, own: name, name: `${name} of ${vm}` })),
    noun: "Snapshot", icon: "history", screen: "storage", writer: "user",
    page: ({ vm, own }) => `/ui/vms/${part(vm)}?tab=snapshots&find=${part(own)}`,
    menuOf: ({ own }) => `Actions for ${own}`,
    commands: [{ menu: "Roll back", also: "rollback revert" }, { menu: "Clone" }, { menu: "Change expiry" }, { menu: "Delete" }],
  }),
  source({
    read: async () => (await getAll("/backups", "backups", STALE)).documents.filter(({ kind }) => kind !== "pool").reverse()
      .map(({ id, vm, name, time }) => ({ id: id.slice(0, 8), vm, name: `${vm ?? name}, ${moment(time)}` })),
    // The server asks the targets.
    readFor: /backup|restore|browse/i,
    noun: "Backup", icon: "backup", screen: "backups", writer: "user",
    page: ({ id }) => `/ui/backups?tab=all&find=${id}`,
    menuOf: ({ id }) => `Actions for backup ${id}`,
    commands: [
      { menu: "Restore" }, { menu: "Browse files" }, { menu: "Test", when: ({ vm }) => vm }, { menu: "Delete", role: "administrator" },
    ],
  }),
  source({
    read: async () => (await get("/alerts", STALE)).alerts.filter(({ endedAt }) => !endedAt)
      .map(({ title, message }) => ({ name: title ?? message })),
    noun: "Alert", also: "acknowledge mute", icon: "bell", screen: "alerts", page: () => "/ui/alerts",
  }),
];

/** @type {Array<Command<Session> & { page: string }>} */
export const COMMANDS = [
  { title: "New machine", also: "vm", page: "new-machine", role: "user" },
  { title: "Import a machine", also: "vm ova vmware", page: "new-machine?from=import", role: "user" },
  { title: "Rehearse a fault", also: "rehearsal", page: "rehearsal", when: ({ account }) => account?.seesWholePool },
  { title: "Devices", also: "pci usb passthrough", page: "servers?tab=devices" },
  { title: "Rules", also: "affinity", page: "servers?tab=rules" },
  { title: "Failures", also: "failover capacity", page: "servers?tab=failures" },
  { title: "Balance", also: "load", page: "servers?tab=balance", when: ({ account }) => account?.seesWholePool },
  { button: "Check for updates", also: "patch upgrade packages", page: "servers", role: "manager" },
  { button: "Rolling reboot", also: "patch servers", page: "servers", role: "manager" },
  { button: "New rule", page: "servers?tab=rules", role: "manager" },
  { title: "Repositories", page: "storage" },
  { title: "Disks", page: "storage?tab=disks" },
  { title: "ISO files", also: "images", page: "storage?tab=images" },
  { title: "Templates", page: "storage?tab=templates" },
  { title: "Add a repository", button: "Add", page: "storage", role: "manager" },
  { button: "New disk", page: "storage?tab=disks", role: "user" },
  { title: "Upload a disk image", button: "Upload", page: "storage?tab=disks", role: "user" },
  { title: "Upload an ISO file", button: "Upload", page: "storage?tab=images", role: "user" },
  { title: "New template", button: "From a machine", page: "storage?tab=templates", role: "user" },
  { button: "New network", also: "vlan", page: "networks", role: "administrator" },
  { title: "All backups", also: "restore", page: "backups?tab=all" },
  { title: "Backup plans", also: "retention schedule", page: "backups?tab=plans" },
  { title: "Backup targets", page: "backups?tab=targets", when: ({ account }) => account?.role === "administrator" },
  { button: "New plan", also: "backup", page: "backups?tab=plans", role: "administrator" },
  { button: "Add a target", also: "backup", page: "backups?tab=targets", role: "administrator" },
  { title: "Running tasks", also: "cancel", page: "tasks?status=open" },
  { title: "Compare two moments", also: "history", page: "history?tab=compare" },
  { button: "Go to an earlier moment", also: "history time", page: "history" },
  { title: "Groups", also: "quotas", page: "people?tab=groups" },
  { title: "Your account", also: "sessions tokens second factor 2fa", page: "people?tab=you" },
  { button: "New account", also: "user", page: "people", role: "administrator" },
  { button: "New group", page: "people?tab=groups", role: "administrator" },
  { button: "Change password", page: "people?tab=you" },
  { button: "Add a key", also: "ssh", page: "people?tab=you" },
  { button: "New token", also: "api", page: "people?tab=you" },
  { title: "Add a server", also: "join token", button: "New join token", isImmediate: true, page: "settings", role: "administrator" },
  {
    title: "Pool settings", also: "overcommit voters disk paths time", button: "Change", card: "Pool",
    page: "settings", role: "administrator",
  },
  {
    title: "High availability", also: "settings ha lease", button: "Set up", card: "High availability",
    page: "settings", role: "administrator",
  },
  {
    title: "Capacity settings", also: "admission balance threshold", button: "Change",
    page: "servers?tab=failures", role: "administrator",
  },
  { button: "New threshold", also: "alert limit", page: "alerts", role: "manager" },
  { title: "Alert settings", also: "delivery mail smtp oauth webhook notifications", page: "alerts", role: "administrator" },
  { title: "Pool address", also: "settings virtual ip", page: "settings" },
  { title: "Certificate", also: "settings tls authority", page: "settings" },
  { title: "Require a second factor", also: "settings 2fa", page: "settings", role: "administrator" },
  { title: "Licences", page: "licences" },
];
