// Who is logged in, and what this server can do.
import { createContext, useContext } from "./preact.js";
import { request } from "./api.js";
import { forgetDrafts } from "./draft.js";
import { connect, disconnect } from "./pool.js";
import { forgetCopies } from "./upload-store.js";
import { forgetPictures } from "./screen-pictures.js";

export const SessionContext = createContext(/** @type {OpenSession | null} */ (null));

/** Only for the components behind the login. */
export function useSession() {
  const session = useContext(SessionContext);
  if (!session) throw new Error("Nobody is logged in.");
  return session;
}

/** @type {API.Account["role"][]} */
const ROLES = ["monitor", "viewer", "user", "manager", "administrator"];
/**
 * Whether the account has at least a role. The pool checks it again; this only hides what would be refused.
 * @param {OpenSession} session @param {API.Account["role"]} role
 */
export const mayAct = (session, role) => ROLES.indexOf(session.account.role) >= ROLES.indexOf(role);

/** `reading`: the answer, if somebody has asked already. */
export async function readSession(reading = request("GET", "/session")) {
  const session = await reading;
  if (session.account) connect(session.features, false);
  return session;
}

/** @param {API.BeginBrowserSession} credential */
export async function logIn(credential) {
  const session = await request("POST", "/session", { body: credential });
  connect(session.features, true);
  return session;
}

export async function logOut() {
  await request("DELETE", "/session");
  forgetDrafts();
  forgetCopies();
  forgetPictures();
  disconnect();
}
