// Plays a simulated fault on the picture of the pool.
import { html, useEffect, useState } from "../base/preact.js";
import { request } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { count } from "../base/words.js";
import { Button, Card, Heading, ProblemBox } from "../components/basics.js";
import { Check, Field } from "../components/dialog.js";
import { Status } from "../components/icon.js";
import { MemoryBar } from "../components/picture.js";

/** A whole rehearsal plays in this many milliseconds. */
const PLAYING_TIME = 8000;
const FRAME = 100;

/** @type {Record<API.RehearsalStep["kind"], string>} */
const STEP_WORDS = {
  "power-off": "loses its power",
  "network-cut": "the network is cut",
  "network-back": "the network is back",
  master: "becomes master",
  fenced: "is fenced; its protected machines may start elsewhere",
  reset: "reboots",
  frozen: "freezes",
  thawed: "thaws",
  ended: "no longer runs",
  started: "starts",
};
/** @type {Record<string, API.Machine["status"]>} */
const MACHINE_AFTER = { frozen: "Paused", thawed: "Running", ended: "Error", started: "Running" };
/** @type {Record<string, Look>} */
const SERVER_AFTER = {
  "power-off": { tone: "bad", symbol: "off", word: "No power" },
  "network-cut": { tone: "warn", symbol: "unknown", word: "No network" },
};

/** @param {number} milliseconds */
const seconds = (milliseconds) => `${(milliseconds / 1000).toFixed(1)} s`;

/** @typedef {{ rehearsal: API.Rehearsal, servers: API.Server[], machines: API.Machine[] }} Played */

/**
 * The pool after the steps up to a moment.
 * @param {Played} played @param {number} at
 */
function poolAt({ rehearsal, servers, machines }, at) {
  const byName = new Map(machines.map((machine) => [machine.name, machine]));
  /** @type {Map<string, Look>} */
  const looks = new Map();
  for (const step of rehearsal.steps.filter((step) => step.milliseconds <= at)) {
    for (const machine of step.machines.flatMap((name) => byName.get(name) ?? []))
      byName.set(machine.name, { ...machine, server: step.server, status: MACHINE_AFTER[step.kind] });
    for (const name of step.server ? [step.server] : servers.map((server) => server.name)) {
      if (looks.get(name) === SERVER_AFTER["power-off"]) continue;
      if (step.kind === "network-back") looks.delete(name);
      else if (SERVER_AFTER[step.kind]) looks.set(name, SERVER_AFTER[step.kind]);
    }
  }
  /** @param {API.Machine[]} list */
  const memory = (list) => list.reduce((sum, machine) => sum + machine.requirements.memoryMiB, 0);
  return servers.map((server) => {
    const own = [...byName.values()].filter((machine) => machine.server === server.name);
    const more = memory(own) - memory(machines.filter((machine) => machine.server === server.name));
    const free = { ...server.free, memoryMiB: Math.max(0, server.free.memoryMiB - more) };
    return { server: { ...server, free }, own, look: looks.get(server.name) };
  });
}

/** @param {{ played: Played }} props */
function Player({ played }) {
  const { rehearsal, servers } = played;
  const end = rehearsal.steps.at(-1)?.milliseconds ?? 0;
  const isStill = matchMedia("(prefers-reduced-motion: reduce)").matches;
  const [at, setAt] = useState(isStill ? end : 0);
  const [isPlaying, setIsPlaying] = useState(!isStill);
  useEffect(() => {
    if (!isPlaying) return;
    if (at >= end) return setIsPlaying(false);
    const timer = setTimeout(() => setAt(Math.min(end, at + Math.ceil((end * FRAME) / PLAYING_TIME))), FRAME);
    return () => clearTimeout(timer);
  }, [at, isPlaying]);
  const toggle = () => {
    if (at >= end) setAt(0);
    setIsPlaying(!isPlaying);
  };
  const widest = Math.max(1, ...servers.map((server) => server.capacity.memoryMiB));
  const down = rehearsal.machines.filter((machine) => !machine.to);
  return html`
    <${Card} title=${down.length ? `${count(down.length, "machine")} would not run again` : "All machines would run"} kind=${down.length ? "attention" : ""}>
      <p>
        ${count(rehearsal.machines.filter((machine) => machine.outcome === "restarted").length, "machine")} would start again,${" "}
        ${rehearsal.machines.filter((machine) => machine.outcome === "continued").length} would be frozen and continue, and${" "}
        ${rehearsal.untouchedCount} would not be affected.
        ${!rehearsal.hasMaster && " The pool would lose its majority, and start nothing."}
      </p>
      <ul class="timeline">
        ${down.map((machine) => html`<li key=${machine.name}><b>${machine.name}</b> <span>${machine.reason}</span></li>`)}
      </ul>
    <//>
    <${Card} title=${`Simulated pool after ${seconds(at)}`}>
      <div class="player">
        <${Button} icon=${isPlaying ? "paused" : "running"} onClick=${toggle}>${isPlaying ? "Pause" : "Play"}<//>
        <input
          type="range"
          min="0"
          max=${end}
          value=${at}
          aria-label="Time since the fault"
          aria-valuetext=${seconds(at)}
          onInput=${(/** @type {any} */ event) => (setIsPlaying(false), setAt(Number(event.target.value)))}
        />
        <p class="legend"><i class="good"></i>Running <i class="held"></i>Frozen <i class="bad"></i>Down</p>
      </div>
      <ul class="pool-picture">
        ${poolAt(played, at).map(({ server, own, look }) => html`
          <li key=${server.id} data-server=${server.name}>
            <div class="who">
              <b>${server.name}</b>
              ${look ? html`<${Status} status=${look} />` : html`<small>${count(own.length, "machine")}</small>`}
            </div>
            <${MemoryBar} server=${server} machines=${own} widest=${widest} />
          </li>
        `)}
      </ul>
    <//>
    <${Card} title="Timeline">
      <ol class="timeline">
        ${rehearsal.steps.map((step) => html`
          <li class=${step.milliseconds > at ? "later" : ""}>
            <b>${seconds(step.milliseconds)}</b>
            <span>${step.server ?? "All servers"}: ${STEP_WORDS[step.kind]} ${step.machines.join(", ")}</span>
          </li>
        `)}
      </ol>
    <//>
  `;
}

export function RehearsalScreen() {
  const view = usePool();
  /** @type {State<{ isBusy?: boolean, problem?: Problem, played?: Played }>} */
  const [state, setState] = useState({});
  const servers = view.list("servers");
  const rehearse = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
    const powerOff = form.getAll("powerOff").map(String);
    const isolate = form.getAll("isolate").map(String).filter(Boolean);
    const cut = Number(form.get("cut")) ? { cutNetworkSeconds: Number(form.get("cut")), isolate, keepsStorage: form.has("keepsStorage") } : {};
    if (!powerOff.length && !cut.cutNetworkSeconds)
      return setState({ problem: /** @type {Problem} */ ({ title: "No fault", message: "Choose a server, or a time without network." }) });
    const before = { servers, machines: servers.flatMap((server) => view.machinesOn(server.name)) };
    setState({ isBusy: true });
    await request("POST", "/pool/rehearsal", { body: { powerOff, ...cut } }).then(
      (rehearsal) => setState({ played: { rehearsal, ...before } }),
      (problem) => setState({ problem }),
    );
  };
  return html`
    <${Heading} title="Rehearsal" note="Plays a fault on a simulated copy of the pool. The pool itself does not change." />
    <${Card}>
      <form class="faults" onSubmit=${rehearse}>
        <fieldset>
          <legend>Servers that lose their power</legend>
          ${servers.map((server) => html`<${Check} key=${server.id} name="powerOff" value=${server.name} label=${server.name} />`)}
        </fieldset>
        <${Field} name="cut" label="Time without network" options=${[["0", "None"], ["10", "10 s"], ["60", "1 min"], ["600", "10 min"]]} />
        <${Field} name="isolate" label="Servers without network" options=${[["", "All"], ...servers.map((server) => server.name)]} />
        <${Check} name="keepsStorage" label="The storage has its own network" />
        <button type="submit" class="button primary" disabled=${state.isBusy}>${state.isBusy ? "Simulating…" : "Rehearse"}</button>
      </form>
      <${ProblemBox} problem=${state.problem} isAnswer />
    <//>
    ${state.played && html`<${Player} played=${state.played} />`}
  `;
}
