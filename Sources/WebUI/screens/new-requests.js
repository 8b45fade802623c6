// Turns the form for a new machine into requests.
import { act } from "../base/actions.js";
import { listOf } from "../base/addresses.js";
import { part, request } from "../base/api.js";
import { followImport } from "../base/imports.js";
import { arrival, now } from "../base/pool.js";
import { NO_NETWORK, cloudInitWish, interfacesWish, keepNotes, networksWish } from "../components/guest-fields.js";
import { hardwareWish } from "../components/hardware-fields.js";
import { checkMaxima } from "./edit-requests.js";
import { packageWish } from "./new-from-package.js";

/** @typedef {"template" | "iso" | "import" | "config"} Way */
/**
 * `source`: the name of the template, the ISO file or the package. `volume`: an existing disk. `text`: the vm.cfg.
 * @typedef {import("../components/setting-fields.js").Settings & import("../components/guest-fields.js").Guest
 *   & import("./new-from-package.js").Choices
 *   & { way?: Way, source?: string, text?: string, volume?: string, diskMiB?: number, start?: boolean,
 *   tags?: string, backupPlan?: string }} Values
 */

/** The choice of no ISO file, or of no disk. */
export const NONE = NO_NETWORK;
/** The defaults of the pool. */
export const USUAL = /** @type {const} */ ({ protect: "auto", autostart: true, startOrder: 5, startDelaySeconds: 0 });

/** @template Value @param {Value} value @param {Value} usual */
const unless = (value, usual) => (value === usual ? undefined : value);

/** @param {Values} values */
const startWish = (values) => ({
  protect: unless(values.protect, USUAL.protect),
  autostart: unless(values.autostart, USUAL.autostart),
  startOrder: unless(values.startOrder, USUAL.startOrder),
  startDelaySeconds: unless(values.startDelaySeconds, USUAL.startDelaySeconds),
  preferredServers: values.preferredServers?.length ? values.preferredServers : undefined,
});

/** @param {Values} values */
const limitsWish = ({ maximumMemoryMiB, maximumVirtualCPUs, bootOrder }) =>
  ({ maximumMemoryMiB, maximumVirtualCPUs, bootOrder: bootOrder || undefined });

/** @param {Way} way @param {string} source @param {Values} values @returns {API.CreateMachine} */
function describe(way, source, values) {
  const { name, description, group, volume, diskMiB } = values;
  const common = {
    name: name || undefined,
    description: description || undefined,
    group: group || undefined,
    tags: values.tags ? listOf(values.tags) : undefined,
    backupPlan: values.backupPlan || undefined,
    cloudInit: cloudInitWish(values),
    ...hardwareWish(values),
    ...startWish(values),
  };
  if (way === "config") return { ...common, configuration: values.text, interfaces: interfacesWish({ ...values, network: undefined }) };
  return {
    ...common,
    ...(way === "template" ? { template: source } : { cd: unless(source, NONE) }),
    ...limitsWish(values),
    memoryMiB: values.memoryMiB,
    virtualCPUs: values.virtualCPUs,
    disks: volume === NONE ? undefined : volume ? [{ volume }] : diskMiB ? [{ sizeMiB: diskMiB }] : undefined,
    repository: (!volume && values.repository) || undefined,
    networks: networksWish(values),
    interfaces: interfacesWish(values),
    noCloudInit: values.hasCloudInit ? undefined : true,
    start: values.start,
  };
}

/**
 * An import takes only some of the settings, so the others follow as changes. If the pool refuses one, the machine stays off.
 * @param {string} file @param {Values} values @param {API.Import | undefined} shown @param {(name: string) => void} open
 */
async function importMachine(file, values, shown, open) {
  checkMaxima(values);
  const body = { ...packageWish(values), newIdentity: values.newIdentity, package: file };
  const made = await request("POST", "/imports", { body }).then(arrival);
  const path = /** @type {const} */ (`/vms/${part(made.name)}`);
  const settings = {
    description: unless(values.description, shown?.description),
    memoryMiB: unless(values.memoryMiB, shown?.memoryMiB),
    virtualCPUs: unless(values.virtualCPUs, shown?.virtualCPUs),
    ...limitsWish(values),
    ...startWish(values),
  };
  /** @type {string[]} */
  const refusals = [];
  const note = (/** @type {string} */ what) => (/** @type {Problem} */ problem) => refusals.push(`${what} ${problem.message}`);
  if (Object.values(settings).some((value) => value !== undefined))
    await request("PATCH", path, { body: settings }).catch(note("The machine has the settings of its package, and not yours."));
  if (values.hasCloudInit)
    await request("PATCH", `${path}/cloud-init`, { body: cloudInitWish(values) }).catch(note("The machine has no cloud-init settings."));
  const machine = now.named("machines", made.name);
  if (machine) keepNotes({ machine, warnings: [], notes: [...refusals, ...made.notes] });
  // The task may have failed already. Its end then leads from the page of the machine back to the form.
  open(made.name);
  const start = Boolean(values.start) && !refusals.length;
  followImport({ machine: machine?.id, name: made.name, task: made.task, file, keepsFile: made.machines.length > 1, start });
}

/**
 * Creates the machine, and gives its name to `open`. `imported`: the machine of the dry run.
 * @param {Way} way @param {string} source @param {Values} values @param {API.Import | undefined} imported
 * @param {(name: string) => void} open
 */
export async function create(way, source, values, imported, open) {
  if (way === "import") return importMachine(source, values, imported, open);
  const { machine } = await request("POST", "/vms", { body: describe(way, source, values) }).then(keepNotes).then(arrival);
  // A vm.cfg may need a repair first. So a refused start leaves its machine, and the page of the machine says why.
  if (way === "config" && values.start) await act(machine, "start");
  open(machine.name);
}
