// Which URL shows which screen. The first picture waits only for the files of its own screen. The others are loaded after it.

/** The file of each screen, by the name that the file exports. */
const FILES = {
  PoolScreen: "pool",
  MachinesScreen: "machines",
  MachineScreen: "machine",
  NewMachineScreen: "new-machine",
  ConsoleScreen: "windows",
  DisplayScreen: "windows",
  ServersScreen: "servers",
  ServerScreen: "server",
  StorageScreen: "storage",
  TasksScreen: "tasks",
  HistoryScreen: "history",
  PeopleScreen: "people",
  SettingsScreen: "settings",
  LicencesScreen: "licences",
  LoginScreen: "login",
};
const LISTS = new Map([
  ["vms", "MachinesScreen"],
  ["servers", "ServersScreen"],
  ["storage", "StorageScreen"],
  ["tasks", "TasksScreen"],
  ["history", "HistoryScreen"],
  ["people", "PeopleScreen"],
  ["settings", "SettingsScreen"],
  ["licences", "LicencesScreen"],
]);

export function screenAt([kind, name, window]) {
  if (!kind) return { screen: "PoolScreen" };
  if (!name) return { screen: LISTS.get(kind) };
  if (kind === "servers" && !window) return { screen: "ServerScreen", name };
  if (kind !== "vms") return {};
  if (name === "new") return { screen: "NewMachineScreen" };
  if (window === "console") return { screen: "ConsoleScreen", isFullWindow: true, name };
  if (window === "display") return { screen: "DisplayScreen", isFullWindow: true, name };
  return { screen: window ? undefined : "MachineScreen", name };
}

/** The components of the screens that have arrived. Null for a screen whose files could not be loaded. */
export const loaded = {};

export async function load(screen) {
  if (screen) loaded[screen] = await import(`./${FILES[screen]}.js`).then((module) => module[screen], () => null);
}

/** Loads all screens, so that they open at once, and also when the server no longer answers. */
export const loadAll = () => Promise.all(Object.keys(FILES).map(load));
