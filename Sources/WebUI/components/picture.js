// Pictures of memory: one bar for each server, one block for each machine.
import { Component, html } from "../base/preact.js";
import { part } from "../base/api.js";
import { count, isLost, machineStatus, size, withRemedy } from "../base/words.js";
import { Icon } from "./icon.js";
import { RemedyButton } from "./remedy.js";

/** Below this share of a bar, a machine has no block of its own. */
const SMALLEST = 0.018;
/** @param {API.Machine} machine */
const memory = (machine) => machine.requirements.memoryMiB;
/** @type {Record<string, string>} */
const RESOURCES = { memory: "memory", virtualCPUs: "virtual CPUs", network: "network", disk: "disk space" };
/** A server with more machines than this names only those that have room in their block. */
const MOST_LABELS = 30;
const ORDER = ["bad", "warn", "busy", "held", "good", "quiet"];

/** @typedef {{ machine?: API.Machine, status: Look, memory: number, count: number }} Area */

/**
 * Large machines have their own blocks. Small ones of the same tone share one, so that a bar with hundreds stays readable.
 * @param {API.Machine[]} machines @param {number} total
 */
function blocksOf(machines, total) {
  /** @type {Area[]} */
  const blocks = [];
  /** @type {Map<string, Area>} */
  const groups = new Map();
  for (const machine of machines) {
    const status = machineStatus(machine);
    if (memory(machine) / total >= SMALLEST || machines.length <= 12)
      blocks.push({ machine, status, memory: memory(machine), count: 1 });
    else {
      const group = groups.get(status.tone) ?? { status, memory: 0, count: 0 };
      group.memory += memory(machine);
      group.count += 1;
      groups.set(status.tone, group);
    }
  }
  const all = [...blocks.sort((a, b) => b.memory - a.memory), ...groups.values()];
  return all.sort((a, b) => ORDER.indexOf(a.status.tone) - ORDER.indexOf(b.status.tone));
}

/**
 * Whether the beginning of a name is readable in a block. A letter is at most 8 pixels wide.
 * @param {API.Machine} machine @param {number} pixels
 */
const hasRoom = (machine, pixels) => pixels >= 8 * Math.min(machine.name.length, 16) + (machineStatus(machine).tone === "good" ? 16 : 34);

/**
 * The names that have no room in the bar, in the order of their blocks.
 * @param {{ machines: API.Machine[] }} props
 */
function Labels({ machines }) {
  const rank = (/** @type {API.Machine} */ machine) => ORDER.indexOf(machineStatus(machine).tone);
  return html`
    <div class="labels">
      ${[...machines].sort((a, b) => rank(a) - rank(b) || memory(b) - memory(a)).map((machine) => {
        const { tone, symbol, word } = machineStatus(machine);
        return html`
          <a key=${machine.id} class=${tone} href=${`/ui/vms/${part(machine.name)}`} title=${`${machine.name}: ${word}`}>
            ${tone !== "good" && html`<${Icon} name=${symbol} size=${12} />`}
            <span>${machine.name}</span>
            <small>${size(memory(machine))}</small>
          </a>
        `;
      })}
    </div>
  `;
}

/** @param {{ block: Area, server: string, pixels: number }} props */
function Block({ block, server, pixels }) {
  const style = { flexGrow: block.memory };
  const { machine, status } = block;
  if (!machine) {
    const title = `${count(block.count, "smaller machine")}, ${size(block.memory)}`;
    return html`
      <a
        class=${`block many ${status.tone}`}
        style=${style}
        href=${`/ui/vms?server=${part(server)}`}
        title=${title}
        aria-label=${title}>
        ${pixels >= 44 && html`<span>${pixels >= 140 ? count(block.count, "machine") : block.count}</span>`}
      </a>
    `;
  }
  const title = `${machine.name}: ${status.word}, ${size(block.memory)}`;
  return html`
    <a class=${`block ${status.tone}`} style=${style} href=${`/ui/vms/${part(machine.name)}`} title=${title} aria-label=${title}>
      ${status.tone !== "good" && pixels >= 30 && html`<${Icon} name=${status.symbol} size=${14} />`}
      ${hasRoom(machine, pixels) && html`<span>${machine.name}</span>`}
    </a>
  `;
}

/**
 * The memory of a server. `widest`: the memory of the largest server, which fills the whole width.
 * @extends {Component<{ server: API.Server, machines: API.Machine[], widest: number }>}
 */
export class MemoryBar extends Component {
  /** The width that the largest server would have. */
  pixels = 0;
  observer = new ResizeObserver(([{ contentRect }]) => {
    if (contentRect.width === this.pixels) return;
    this.pixels = contentRect.width;
    // The labels change the height, which must not happen while the browser reports sizes.
    requestAnimationFrame(() => this.forceUpdate());
  });

  componentDidMount() {
    this.observer.observe(this.base);
  }

  componentWillUnmount() {
    this.observer.disconnect();
  }

  /**
   * Most changes of a large pool concern other servers.
   * @param {MemoryBar["props"]} props
   */
  shouldComponentUpdate({ server, machines, widest }) {
    /** @param {API.Machine} machine @param {number} index */
    const isSame = (machine, index) => machine === this.props.machines[index];
    const { server: old, machines: before, widest: was } = this.props;
    return server !== old || widest !== was || machines.length !== before.length || !machines.every(isSame);
  }

  /** @param {MemoryBar["props"]} props */
  render({ server, machines, widest }) {
    const total = server.capacity.memoryMiB || server.facts?.totalMemoryMiB || 1;
    const free = server.free.memoryMiB;
    const rest = `${size(free)} ${isLost(server) ? "out of use" : "free"}`;
    const used = machines.reduce((sum, machine) => sum + memory(machine), 0);
    const other = Math.max(0, total - free - used);
    const pixels = (/** @type {number} */ mebibytes) => (this.pixels * mebibytes) / widest;
    const isLabelled = this.pixels > 0 && machines.length <= MOST_LABELS;
    const unnamed = isLabelled ? machines.filter((machine) => !hasRoom(machine, pixels(memory(machine)))) : [];
    return html`
      <div class="memory">
        <div class="bar" style=${{ width: `${(100 * total) / widest}%` }}>
          ${blocksOf(machines, total).map((block) => html`
            <${Block} key=${block.machine?.id ?? block.status.tone} block=${block} server=${server.name} pixels=${pixels(block.memory)} />
          `)}
          ${other > 0 && html`<div class="block other" style=${{ flexGrow: other }} title=${`${size(other)} reserved`}></div>`}
          ${free > 0 && html`
            <div class="free" style=${{ flexGrow: free }} title=${rest}>
              ${pixels(free) >= 100 && html`<span>${rest}</span>`}
            </div>
          `}
        </div>
        ${unnamed.length > 0 && html`<${Labels} machines=${unnamed} />`}
      </div>
    `;
  }
}

/**
 * Where a machine could run, and why. Each server has a bar with the share that would stay free of its scarcest resource, or the reason
 * against it. `explanation`: an answer of /explain or /migration.
 * @param {object} props
 * @param {API.Explanation | API.MigrationCheck} props.explanation
 * @param {(server: string) => void} [props.onChoose]
 * @param {string} [props.chooseWord]
 * @param {string} [props.bestWord]
 */
export function PlacementPicture({ explanation, onChoose, chooseWord, bestWord = "best" }) {
  return html`
    ${(explanation.blockedReason || explanation.remedy) && html`
      <p class="note">
        ${withRemedy(explanation.blockedReason ?? "No server is suitable.", explanation.remedy)}
      </p>
      <${RemedyButton} remedy=${explanation.remedy} />
    `}
    <ol class="placement">
      ${explanation.servers.map((entry) => {
        const isChosen = entry.server === explanation.chosen;
        const freePercent = (entry.score ?? 0) / 10000;
        const scarcest = entry.shares && Object.entries(entry.shares).sort((a, b) => a[1] - b[1])[0];
        return html`
          <li key=${entry.server} class=${isChosen ? "chosen" : entry.refusal ? "refused" : ""}>
            <div class="who">
              <${Icon} name=${isChosen ? "done" : entry.refusal ? "close" : "servers"} />
              <a href=${`/ui/servers/${part(entry.server)}`}>${entry.server}</a>
            </div>
            ${entry.refusal ? html`
              <p>${entry.refusal.message}</p>
            ` : html`
              <div class="share">
                <div style=${{ width: `${100 - freePercent}%` }}></div>
              </div>
              <p>
                ${isChosen && html`<span class="badge">${bestWord}</span>`}
                ${Math.floor(freePercent)} % of its ${(scarcest && RESOURCES[scarcest[0]]) ?? "resources"} stays free
                ${entry.brokenRules?.map((rule) => html`
                  <br />
                  ${rule.message}
                `)}
              </p>
            `}
            ${onChoose && !entry.refusal && html`
              <button type="button" class="button small" onClick=${() => onChoose(entry.server)}>
                ${chooseWord}
              </button>
            `}
          </li>
        `;
      })}
    </ol>
  `;
}
