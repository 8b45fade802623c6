// The advice for a server in maintenance.

/**
 * Says which machine is migrating to a server. Returns nothing if no machine is.
 * @param {API.Server} server @param {PoolView} view
 */
export function arrivalNote({ name }, view) {
  const arriving = view.list("machines").find((machine) => machine.migration?.to === name);
  return arriving && `${arriving.name} is migrating to ${name}.`;
}

/**
 * Says whether a server in maintenance can be switched off now.
 * @param {API.Server} server @param {PoolView} view
 */
export function maintenanceNote(server, view) {
  const { name } = server;
  const machines = view.machinesOn(name);
  if (machines.length) {
    const words = machines.length === 1 ? "1 machine is" : `${machines.length} machines are`;
    return `${words} still on ${name}. Migrate or stop ${machines.length === 1 ? "it" : "them"} before you switch the server off.`;
  }
  const arrival = arrivalNote(server, view);
  if (arrival) return `${arrival} Do not switch the server off yet.`;
  const servers = view.list("servers").filter((other) => other.status !== "dead");
  const others = servers.filter((other) => other.isReachable && other.id !== server.id);
  if (2 * others.length <= servers.length)
    return `${name} is empty. But too few other servers are on: without ${name}, nothing in the pool can be changed.`;
  if (server.majorityWarning) return `${name} is empty. ${server.majorityWarning.cause}`;
  const isMaster = server.isMaster || view.master === name;
  return `${name} is empty. You can switch it off now.${isMaster ? " Another server then becomes the master by itself." : ""}`;
}

/**
 * Says whether a server needs a reboot, or goes down. Returns nothing otherwise.
 * @param {API.Server} server
 */
export const rebootNote = ({ isGoingDown, rebootReasons }) =>
  isGoingDown ? "Going down" : rebootReasons && `Reboot needed (${rebootReasons.join(", ")})`;
