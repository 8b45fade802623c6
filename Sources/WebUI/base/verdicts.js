// The answers to the four questions of the first screen. An answer is green only if the pool has reported the good news.
import { count, digits, machineStatus, percent, size } from "./words.js";

/** @typedef {{ word: string, tone: string, amount: number }} Portion */
/** @typedef {{ word: string, tone: string, share: number, freeText: string }} Gauge */
/** @typedef {{ tone: string, word: string, note?: string, portions?: Portion[], gauges?: Gauge[] }} Verdict */

const FILLING = 0.8;
const NEARLY_FULL = 0.95;
const MOST_GAUGES = 3;

/** @param {PoolView} view @returns {Verdict} */
export function runningVerdict(view) {
  const having = (/** @type {string[]} */ ...tones) => view.census.count((machine) => tones.includes(machineStatus(machine).tone));
  const running = having("good");
  const troubled = having("bad", "warn");
  const servers = view.list("servers");
  const active = servers.filter(({ status }) => status === "active").length;
  const down = servers.filter(({ status }) => !["active", "maintenance", "joining"].includes(status)).length;
  const facts = {
    note: `${digits(active)} of ${count(servers.length, "server")} active`,
    portions: [
      { word: "running", tone: "good", amount: running },
      { word: "in trouble", tone: "bad", amount: troubled },
      { word: "in progress", tone: "busy", amount: having("busy") },
      { word: "paused or suspended", tone: "held", amount: having("held") },
      { word: "off", tone: "quiet", amount: having("quiet") },
    ],
  };
  if (troubled) return { ...facts, tone: "bad", word: `${digits(troubled)} in trouble` };
  if (down) return { ...facts, tone: "warn", word: `${count(down, "server")} down` };
  if (!view.machines.size) return { ...facts, tone: "quiet", word: "No machines" };
  return { ...facts, tone: running ? "good" : "warn", word: `${digits(running)} of ${digits(view.machines.size)} run` };
}

/** @param {API.FailoverCapacity} room @param {PoolView} view @returns {Verdict} */
export function failureVerdict(room, view) {
  const { protectedMachines = 0, unprotectedMachines = 0 } = view.pool?.highAvailability ?? {};
  const portions = [
    { word: "protected", tone: room.mayFail ? "good" : "quiet", amount: protectedMachines },
    { word: "not protected", tone: "warn", amount: unprotectedMachines },
  ];
  const no = { portions, tone: "bad", word: "No" };
  if (view.census.count((machine) => Boolean(machine.waitsForDisks)))
    return { tone: "bad", word: "No", note: "Machines wait for their disks" };
  if (!room.keepsMajority) return { ...no, note: "Too few servers would remain" };
  if (!room.hasCapacity) return { ...no, note: "The other servers lack room" };
  if (!room.mayFail) return { ...no, note: "The storage for a failover has a fault" };
  if (!unprotectedMachines) return { portions, tone: "good", word: "Yes", note: "Any one server may fail" };
  if (!protectedMachines) return { ...no, note: "No machine would start elsewhere" };
  return { portions, tone: "warn", word: "Partly", note: `${count(unprotectedMachines, "machine")} would not restart` };
}

/** @param {API.BackupStatus[]} statuses */
export function countBackups(statuses) {
  const counts = { good: 0, bad: 0, waiting: 0, unplanned: 0 };
  for (const { hasPlan, results } of statuses) {
    if (results.some(({ status }) => status === "failed" || status === "overdue")) counts.bad += 1;
    else if (!hasPlan) counts.unplanned += 1;
    else if (results.length && results.every(({ time }) => time)) counts.good += 1;
    else counts.waiting += 1;
  }
  return counts;
}

/** @param {ReturnType<typeof countBackups>} counts @param {API.Alert[]} alerts @returns {Verdict} */
export function backupVerdict({ good, bad, waiting, unplanned }, alerts) {
  const portions = [
    { word: "good", tone: "good", amount: good },
    { word: "failed or too old", tone: "bad", amount: bad },
    { word: "not made yet", tone: "quiet", amount: waiting },
    { word: "without a plan", tone: "warn", amount: unplanned },
  ];
  // A damaged target or a failed restore test does not show in the results of the machines.
  const doubts = alerts.filter(({ subject }) => /^(backup|restore)/.test(subject)).length;
  const total = good + bad + waiting + unplanned;
  const note = `${digits(good)} of ${count(total, "machine")} backed up`;
  if (bad) return { portions, note, tone: "bad", word: "No" };
  if (doubts) return { portions, tone: "warn", word: "In doubt", note: `${count(doubts, "open alert")} about backups` };
  if (!total) return { tone: "quiet", word: "None needed", note: "There is nothing to back up yet" };
  if (good === total) return { portions, note, tone: "good", word: "Yes" };
  if (unplanned === total) return { portions, tone: "warn", word: "No plan", note: "No backup is made automatically" };
  return { portions, note, tone: "warn", word: good ? "Partly" : "Not yet" };
}

/** @param {string} word @param {number} whole @param {number} free @param {(amount: number) => string} write @returns {Gauge[]} */
function gauge(word, whole, free, write) {
  const share = 1 - free / whole;
  const tone = share >= NEARLY_FULL ? "bad" : share >= FILLING ? "warn" : "good";
  return whole ? [{ word, share, tone, freeText: `${write(free)} free` }] : [];
}

/**
 * Each repository counts alone, because a sum would hide a full one.
 * @param {API.Pool} pool @param {API.Repository[]} repositories @param {API.Alert[]} alerts
 * @returns {Verdict}
 */
export function spaceVerdict({ capacity, free }, repositories, alerts) {
  const gauges = [
    ...gauge("Memory", capacity.memoryMiB, free.memoryMiB, size),
    ...gauge("Virtual CPUs", capacity.virtualCPUs, free.virtualCPUs, digits),
    ...repositories.flatMap(({ name, capacityMiB = 0, freeMiB = 0 }) => gauge(`Storage ${name}`, capacityMiB, freeMiB, size)),
  ].sort((a, b) => b.share - a.share).slice(0, MOST_GAUGES);
  const [fullest] = gauges;
  if (!fullest) return { tone: "quiet", word: "Unknown", note: "No server reports its resources" };
  const note = `${fullest.word}: ${fullest.freeText}`;
  if (fullest.tone !== "good") return { gauges, note, tone: fullest.tone, word: `${percent(fullest.share)} full` };
  // The system disk of a server has no gauge.
  const full = alerts.find(({ subject }) => /^(server|repository)\/\d+\/(disk|space)$/.test(subject));
  if (full) return { gauges, tone: "warn", word: "Nearly full", note: full.title ?? full.message };
  const lost = repositories.find(({ status }) => status === "unreachable");
  if (lost) return { gauges, tone: "warn", word: "Unknown", note: `Storage ${lost.name} is unreachable` };
  return { gauges, note, tone: "good", word: "Enough room" };
}
