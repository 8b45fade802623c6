// What the first picture waits for. The browser asks for it while it still loads the other files.
import { get } from "./api.js";
import { readRoute } from "./route.js";
import { load, screenAt } from "../screens/all.js";

const { screen } = screenAt(readRoute().path);
/** So many machines fill a window. */
const FIRST_MACHINES = 100;

export const firstSession = get("/session");
/** The first page of the list, because the stream needs some time to begin. Undefined on other screens, and without a login. */
export const firstMachines = firstSession.then(
  ({ account }) => (account && screen === "MachinesScreen" ? get("/vms", { consistency: "stale", limit: FIRST_MACHINES }) : undefined),
);
export const firstScreen = load(screen);
// The app and the stream show problems. Without these lines, the browser would also report them in its console.
firstSession.catch(() => {});
firstMachines.catch(() => {});
