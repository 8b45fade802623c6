// Counts and groups the machines while they arrive. To look at each of 10,000 machines takes longer than a picture may take.
import { needsAttention } from "./words.js";

export class Census {
  /**
   * The number of machines with each status, without those that need attention.
   * @type {Map<API.Machine["status"], number>}
   */
  quiet = new Map();
  /**
   * The machines that need attention, by id.
   * @type {Map<number, API.Machine>}
   */
  attention = new Map();
  /**
   * For each server, its machines by id.
   * @type {Map<string, Map<number, API.Machine>>}
   */
  servers = new Map();

  copy() {
    const servers = new Map([...this.servers].map(([name, machines]) => [name, new Map(machines)]));
    return Object.assign(new Census(), { quiet: new Map(this.quiet), attention: new Map(this.attention), servers });
  }

  /**
   * Takes the new document of a machine, and the one before. Either can be missing.
   * @param {number} id @param {API.Machine | undefined} old @param {API.Machine} [machine]
   */
  replace(id, old, machine) {
    if (old && needsAttention(old)) this.attention.delete(id);
    else if (old) this.quiet.set(old.status, (this.quiet.get(old.status) ?? 0) - 1);
    if (old?.server && old.server !== machine?.server) this.servers.get(old.server)?.delete(id);

    if (!machine) return;
    if (needsAttention(machine)) this.attention.set(id, machine);
    else this.quiet.set(machine.status, (this.quiet.get(machine.status) ?? 0) + 1);
    if (!machine.server) return;
    if (!this.servers.has(machine.server)) this.servers.set(machine.server, new Map());
    this.servers.get(machine.server)?.set(id, machine);
  }

  /**
   * The number of machines that pass a test. Quiet machines differ only in their status, so each status is tested once.
   * @param {(machine: MachineState) => boolean} test
   */
  count(test) {
    let number = 0;
    for (const machine of this.attention.values()) if (test(machine)) number += 1;
    for (const [status, machines] of this.quiet) if (test({ status })) number += machines;
    return number;
  }
}
