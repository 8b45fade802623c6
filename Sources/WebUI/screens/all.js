// Which URL shows which screen.
import { AlertsScreen } from "./alerts.js";
import { BackupsScreen } from "./backups.js";
import { EditMachineScreen } from "./edit-machine.js";
import { HistoryScreen } from "./history.js";
import { LicencesScreen } from "./licences.js";
import { MachineScreen } from "./machine.js";
import { MachinesScreen } from "./machines.js";
import { NetworkScreen, NetworksScreen } from "./networks.js";
import { NewMachineScreen } from "./new-machine.js";
import { PeopleScreen } from "./people.js";
import { PoolScreen } from "./pool.js";
import { RehearsalScreen } from "./rehearsal.js";
import { SelfTestScreen } from "./self-test.js";
import { ServerScreen } from "./server.js";
import { ServersScreen } from "./servers.js";
import { SettingsScreen } from "./settings.js";
import { StorageScreen } from "./storage.js";
import { TasksScreen } from "./tasks.js";
import { ConsoleScreen, DisplayScreen } from "./windows.js";

/** @type {Map<string, Function>} */
const LISTS = new Map([
  ["vms", MachinesScreen],
  ["new-machine", NewMachineScreen],
  ["servers", ServersScreen],
  ["storage", StorageScreen],
  ["networks", NetworksScreen],
  ["backups", BackupsScreen],
  ["alerts", AlertsScreen],
  ["tasks", TasksScreen],
  ["history", HistoryScreen],
  ["people", PeopleScreen],
  ["settings", SettingsScreen],
  ["rehearsal", RehearsalScreen],
  ["self-test", SelfTestScreen],
  ["licences", LicencesScreen],
]);

/** The lists that a screen needs at an earlier moment, beside servers, machines and rules. */
export const EXTRAS = new Map(/** @type {Array<[Function, Kind[]]>} */ ([
  [PoolScreen, ["repositories"]],
  [MachineScreen, ["volumes", "tasks"]],
  [StorageScreen, ["repositories", "volumes", "templates"]],
  [TasksScreen, ["tasks", "volumes"]],
]));

/**
 * @param {string[]} path
 * @returns {{ Screen?: Function, isFullWindow?: boolean, name?: string }}
 */
export function screenAt([kind, name, window]) {
  if (!kind) return { Screen: PoolScreen };
  if (!name) return { Screen: LISTS.get(kind) };
  if (kind === "servers" && !window) return { Screen: ServerScreen, name };
  if (kind === "networks" && !window) return { Screen: NetworkScreen, name };
  if (kind !== "vms") return {};
  if (window === "edit") return { Screen: EditMachineScreen, name };
  if (window === "console") return { Screen: ConsoleScreen, isFullWindow: true, name };
  if (window === "display") return { Screen: DisplayScreen, isFullWindow: true, name };
  return { Screen: window ? undefined : MachineScreen, name };
}
