// What the first picture waits for. The browser asks for it before the other modules run.
import { get } from "./api.js";
import { readRoute } from "./route.js";

const { path, query } = readRoute();
/** A filter, another order and an earlier moment need all machines. */
const isList = path.join("/") === "vms" && !query.size;
/** So many machines fill a window. */
const FIRST_MACHINES = 100;

export const firstSession = get("/session");
/** The first page of the list. Undefined on other screens, and without a login. */
export const firstMachines = firstSession.then(
  ({ account }) => (account && isList ? get("/vms", { consistency: "stale", limit: FIRST_MACHINES }) : undefined),
);
// The app and the stream show problems. Without these lines, the browser would also report them in its console.
firstSession.catch(() => {});
firstMachines.catch(() => {});
