// Begins a self-test of the pool, and shows its progress and its result.
import { html, useEffect, useState } from "../base/preact.js";
import { getAll, request } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, digits } from "../base/words.js";
import { Button, Card, Empty, Heading, ProblemBox, Time, useReading } from "../components/basics.js";
import { Confirmation } from "../components/confirmation.js";
import { Check, Field } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { Table } from "../components/table.js";

/** The milliseconds between two reads of the result. */
const PAUSE = { running: 1000, idle: 10000 };

/** @type {Record<API.SelfTest["status"] | API.SelfTestCheck["status"], Look>} */
const LOOKS = {
  running: { word: "Running", symbol: "busy", tone: "busy" },
  passed: { word: "Passed", symbol: "done", tone: "good" },
  warning: { word: "Warning", symbol: "unknown", tone: "warn" },
  failed: { word: "Failed", symbol: "error", tone: "bad" },
  skipped: { word: "Skipped", symbol: "off", tone: "quiet" },
  cancelled: { word: "Cancelled", symbol: "off", tone: "quiet" },
  interrupted: { word: "Interrupted", symbol: "unknown", tone: "warn" },
};
/** @type {Record<API.SelfTestCheck["kind"], string>} */
const KINDS = {
  server: "Server",
  start: "Start",
  migration: "Migration",
  network: "Network",
  reach: "Frames between guests",
  repository: "Repository",
  disk: "Disk",
  snapshot: "Snapshot and rollback",
  backup: "Backup and restore",
  protection: "High availability",
  fence: "Watchdog and restart",
  cleanup: "Removal of the test's objects",
};
/** @type {Record<string, string>} */
const TIMES = { start: "Answers after", migration: "Pause", fence: "Restart after" };

/** @param {number} milliseconds */
const time = (milliseconds) => (milliseconds < 1000 ? `${milliseconds.toFixed(milliseconds < 10 ? 1 : 0)} ms` : `${(milliseconds / 1000).toFixed(1)} s`);

/** @param {API.SelfTestCheck} check */
function figureOf({ kind, milliseconds, writeMicroseconds, mebibytesPerSecond }) {
  if (milliseconds !== undefined) return `${TIMES[kind]} ${time(milliseconds)}`;
  if (writeMicroseconds !== undefined) return `Synchronous write ${time(writeMicroseconds / 1000)}`;
  if (mebibytesPerSecond === 0) return "Below 1 MiB/s";
  return mebibytesPerSecond === undefined ? undefined : `${digits(mebibytesPerSecond)} MiB/s`;
}

/** @param {Array<string | undefined>} names */
const way = (...names) => names.filter(Boolean).join(" to ") || undefined;
/** @param {API.SelfTestCheck} check */
const subjectOf = (check) => way(check.repository ?? check.network, check.target);

/** @type {Column<API.SelfTestCheck>[]} */
const COLUMNS = [
  { id: "name", title: "Check", value: ({ kind }) => KINDS[kind] ?? kind },
  { title: "Of", value: subjectOf },
  { title: "Servers", value: ({ from, server }) => way(from, server) },
  { title: "Result", kind: "condition", status: ({ status }) => LOOKS[status] },
  { title: "Figure", value: figureOf, sort: false },
];

/** @param {{ test: API.SelfTest, onCancel: () => void }} props */
function Result({ test, onCancel }) {
  const checks = test.checks.map((check, id) => ({ ...check, id }));
  const failed = checks.filter(({ status }) => status === "failed");
  const remarks = checks.filter(({ status, cause }) => cause && status !== "failed");
  /** @param {API.SelfTestCheck} check */
  const titleOf = (check) => [KINDS[check.kind], subjectOf(check), way(check.from, check.server)].filter(Boolean).join(", ");
  return html`
    <${Card} title="Result" actions=${test.status === "running" && html`<${Button} onClick=${onCancel}>Cancel the test<//>`}>
      <p role="status"><${Status} status=${LOOKS[test.status]} note=${test.activity} /></p>
      <p class="note">
        ${count(checks.length, "check")}, run by ${test.server}. Began: <${Time} at=${test.startedAt} />
        ${test.isSimulated && ". The servers are simulated, so the figures say nothing about hardware."}
      </p>
      ${failed.map((check) => html`<${ProblemBox} key=${check.id} title=${titleOf(check)} problem=${{ message: check.cause, remedy: check.remedy }} />`)}
      <ul class="timeline">
        ${remarks.map((check) => html`<li key=${check.id}><b>${LOOKS[check.status].word}</b> <span>${check.cause} ${check.remedy?.text}</span></li>`)}
      </ul>
    <//>
    <${Table} label="Checks" items=${checks} columns=${COLUMNS} empty="No check has ended yet." />
  `;
}

/** @param {{ servers: API.Server[], onBegun: () => void, onClose: () => void }} props */
function ResetDialog({ servers, onBegun, onClose }) {
  const [server, setServer] = useState((servers.find(({ machineCount }) => !machineCount) ?? servers[0]).name);
  const [typed, setTyped] = useState("");
  const submit = () => request("POST", "/pool/self-tests", { body: { fence: server } }).then(onBegun);
  return html`
    <${Confirmation} action="test-fencing" names=${[server]} isDisabled=${typed !== server} onClose=${onClose} onSubmit=${submit}>
      <${Field}
        label="Server"
        name="server"
        value=${server}
        options=${servers.map(({ name, machineCount }) => [name, `${name} (${count(machineCount, "machine")})`])}
        onInput=${(/** @type {any} */ event) => setServer(event.target.value)}
      />
      <${Field} label=${`Type ${server} to confirm`} name="name" value=${typed} onInput=${(/** @type {any} */ event) => setTyped(event.target.value)} data-focus />
    <//>
  `;
}

async function readParts() {
  const [networks, targets] = await Promise.all([getAll("/networks", "networks"), getAll("/backup-targets", "targets")]);
  return { networks: networks.documents, targets: targets.documents };
}

function Tests() {
  const view = usePool();
  const [reads, setReads] = useState(0);
  const [problem, setProblem] = useState(/** @type {Problem | undefined} */ (undefined));
  const [isResetting, setIsResetting] = useState(false);
  const list = useReading((signal) => request("GET", "/pool/self-tests", { signal }), "tests", reads);
  const parts = useReading(readParts, "parts").value;
  const test = list.value?.tests[0];
  const isRunning = test?.status === "running";
  const silent = isRunning ? undefined : list.value?.silentServers;
  const readAgain = () => setReads((former) => former + 1);
  useEffect(() => {
    const timer = setInterval(readAgain, isRunning ? PAUSE.running : PAUSE.idle);
    return () => clearInterval(timer);
  }, [isRunning]);
  const submit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
    /** @param {string} name */
    const chosen = (name) => form.getAll(name).map(String).filter(Boolean);
    const noBackup = form.has("noBackup");
    setProblem(undefined);
    const body = {
      servers: chosen("server"), networks: chosen("network"), repositories: chosen("repository"), targets: noBackup ? [] : chosen("target"),
      short: form.has("short"), noBackup,
    };
    request("POST", "/pool/self-tests", { body }).then(readAgain, setProblem);
  };
  const cancel = () => request("POST", "/pool/self-tests/cancel").then(readAgain, setProblem);
  const servers = view.list("servers").filter(({ roles }) => roles.length);
  /** @param {Array<{ name: string }>} [objects] */
  const choices = (objects = []) => [["", "All"], ...objects.map(({ name }) => name)];
  const isOff = isRunning || Boolean(view.blockedReason);
  return html`
    <${Card}>
      <form class="faults" onSubmit=${submit}>
        <${Field} name="server" label="Server" options=${choices(servers)} />
        <${Field} name="network" label="Network" options=${choices(parts?.networks)} />
        <${Field} name="repository" label="Repository" options=${choices(view.list("repositories"))} />
        <${Field} name="target" label="Backup target" options=${choices(parts?.targets)} />
        <${Check} name="short" label="Short form" />
        <${Check} name="noBackup" label="No backup" />
        <button type="submit" class="button primary" disabled=${isOff}>Run the self-test</button>
        <${Button} disabled=${isOff || !servers.length} onClick=${() => setIsResetting(true)}>Test fencing<//>
      </form>
      <${ProblemBox} problem=${problem ?? list.problem} isAnswer />
    <//>
    ${isResetting && html`<${ResetDialog} servers=${servers} onBegun=${readAgain} onClose=${() => setIsResetting(false)} />`}
    ${silent && html`<p role="alert">A newer result may exist, because not all servers have answered: ${silent.join(", ")}.</p>`}
    ${test && html`<${Result} test=${test} onCancel=${cancel} />`}
  `;
}

export function SelfTestScreen() {
  const isAdministrator = mayAct(useSession(), "administrator");
  return html`
    <${Heading} title="Self-test" note="Tries the servers, networks, repositories and backups with tiny guests. Other machines keep running." />
    ${isAdministrator ? html`<${Tests} />` : html`<${Empty} icon="lock" title="Only for administrators">Ask one of them to run the self-test.<//>`}
  `;
}
