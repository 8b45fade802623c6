// Search and commands in one field: type a name to open it, or a verb to do something.
import { html, useState } from "../base/preact.js";
import { addressFinder } from "../base/addresses.js";
import { part } from "../base/api.js";
import { ACTIONS } from "../base/dangers.js";
import { act, allows } from "../base/actions.js";
import { usePool } from "../base/pool.js";
import { go } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { setTheme } from "../base/theme.js";
import { machineStatus, serverStatus } from "../base/words.js";
import { attempt } from "./confirmation.js";
import { Dialog } from "./dialog.js";
import { Icon, Status } from "./icon.js";
import { screensFor } from "./layout.js";

const MOST = 12;

/** @typedef {{ id: string, title: string, icon: string, run: () => unknown, note?: string, status?: Look }} Entry */

/**
 * Every word must occur.
 * @param {string} text @param {string[]} words
 */
function matches(text, words) {
  const lower = text.toLowerCase();
  return words.every((word) => lower.includes(word));
}

/**
 * The documents with these words in their names. The exact name comes first, then the names that begin with the text.
 * @template {{ name: string }} Item
 * @param {Item[]} documents
 * @param {string[]} words
 */
function search(documents, words) {
  const rank = (/** @type {string} */ name) => (name === words.join(" ") ? 0 : name.startsWith(words[0]) ? 1 : 2);
  const ranks = Map.groupBy(documents.filter(({ name }) => matches(name, words)), ({ name }) => rank(name.toLowerCase()));
  return /** @type {const} */ ([0, 1, 2]).flatMap((number) => ranks.get(number) ?? []);
}

/**
 * The entries for a verb and a name. If a machine has exactly this name, no other machine is offered.
 * @param {MachineAction} verb @param {string} text @param {string[]} words @param {PoolView} view
 */
function commands(verb, text, words, view) {
  const { word, alias, icon } = ACTIONS[verb];
  const name = text.trim().split(/\s+/).slice(1).join(" ");
  const found = search(view.list("machines"), words.slice(1));
  const exact = view.named("machines", name) ?? found.find((machine) => machine.name.toLowerCase() === name.toLowerCase());
  const open = (/** @type {API.Machine} */ machine) => go(`/ui/vms/${part(machine.name)}`);
  if (exact && !allows(exact, verb))
    return [{ id: `open ${exact.id}`, title: exact.name, icon: "machines", note: `${word} is not possible now`, run: () => open(exact) }];
  const isGuess = !exact || ![word.toLowerCase(), alias].includes(words[0]);
  return (exact ? [exact] : found.filter((machine) => allows(machine, verb)).slice(0, MOST)).map((machine) => {
    const run = (/** @type {ActionBody} */ body) => {
      act(machine, verb, body);
      open(machine);
    };
    return {
      id: `${verb} ${machine.id}`,
      title: `${word} ${machine.name}`,
      icon,
      status: machineStatus(machine),
      run: () => attempt(verb, [machine.name], run, { isGuess }),
    };
  });
}

/**
 * The machines with an IP or MAC address that contains the word. Those with exactly this address come first.
 * @param {string} word @param {PoolView} view
 * @returns {Entry[]}
 */
function withAddress(word, view) {
  const find = addressFinder(word);
  const found = find ? view.list("machines").filter(find) : [];
  return [...found.filter((machine) => find(machine) === word), ...found.filter((machine) => find(machine) !== word)]
    .slice(0, MOST)
    .map((machine) => ({
      id: `address ${machine.id}`,
      title: `${machine.name} (${find(machine)})`,
      icon: "machines",
      status: machineStatus(machine),
      run: () => go(`/ui/vms/${part(machine.name)}`),
    }));
}

/** @param {string} text @param {PoolView} view @param {Session} session */
function entriesFor(text, view, session) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  /** @type {Entry[]} */
  const entries = [];
  const add = (/** @type {Entry} */ entry) => entries.length < MOST && entries.push(entry);
  /** @type {Entry[]} */
  const screens = screensFor(session).map(([path, word, icon]) => ({
    id: `go ${path}`,
    title: word,
    note: "Open",
    icon,
    run: () => go(`/ui/${path}`),
  }));
  if (!words.length) return screens;
  const verb = /** @type {MachineAction[]} */ (Object.keys(ACTIONS)).find((action) => {
    const { needs, word, alias } = ACTIONS[action];
    return needs && words.length > 1 && [word.toLowerCase(), alias].some((known) => known?.startsWith(words[0]));
  });
  if (verb && !view.blockedReason && mayAct(session, "user")) commands(verb, text, words, view).forEach(add);
  /**
   * @template {"servers" | "machines"} K
   * @param {K} kind @param {string} path @param {string} icon @param {(document: Documents[K]) => Look} status
   */
  const open = (kind, path, icon, status) => {
    for (const document of search(view.list(kind), words).slice(0, MOST))
      add({
        id: `${kind} ${document.id}`,
        title: document.name,
        icon,
        status: status(document),
        run: () => go(`/ui/${path}/${part(document.name)}`),
      });
  };
  screens.filter((screen) => matches(screen.title, words)).forEach(add);
  open("servers", "servers", "servers", (server) => serverStatus(server.status));
  open("machines", "vms", "machines", machineStatus);
  if (words.length === 1) withAddress(words[0], view).forEach(add);
  for (const theme of ["light", "dark", "system"]) {
    if (matches(`theme ${theme}`, words))
      add({ id: theme, title: `Theme: ${theme}`, icon: "theme", run: () => setTheme(theme) });
  }
  if (mayAct(session, "user") && matches("new machine create", words))
    add({ id: "new", title: "New machine", icon: "plus", run: () => go("/ui/new-machine") });
  return entries;
}

/** @param {{ onClose: () => void, start: string }} props */
export function Palette({ onClose, start }) {
  const view = usePool();
  const session = useSession();
  const [text, setText] = useState(start);
  const [position, setPosition] = useState(0);
  const entries = entriesFor(text, view, session);
  const chosen = Math.min(position, entries.length - 1);
  const run = (/** @type {Entry} */ entry) => {
    onClose();
    entry.run();
  };
  const press = (/** @type {KeyboardEvent} */ event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setPosition((chosen + step + entries.length) % entries.length);
    }
    if (event.key === "Enter" && entries[chosen]) {
      event.preventDefault();
      run(entries[chosen]);
    }
  };
  return html`
    <${Dialog} title="Search and commands" kind="palette" onClose=${onClose}>
      <div class="palette-field">
        <${Icon} name="search" />
        <input
          data-focus
          role="combobox"
          aria-label="Search, or type a command"
          aria-expanded="true"
          aria-controls="palette-list"
          aria-activedescendant=${entries[chosen] ? `palette-${chosen}` : undefined}
          placeholder="web01, stop web01, tasks …"
          autocomplete="off"
          spellcheck=${false}
          value=${text}
          onInput=${(event) => {
            setText(event.target.value);
            setPosition(0);
          }}
          onKeyDown=${press}
        />
        <kbd>Esc</kbd>
      </div>
      <ul role="listbox" id="palette-list" aria-label="Results">
        ${entries.map((entry, index) => html`
          <li
            key=${entry.id}
            role="option"
            id=${`palette-${index}`}
            aria-selected=${index === chosen}
            onMouseMove=${() => index !== chosen && setPosition(index)}
            onClick=${() => run(entry)}>
            <${Icon} name=${entry.icon} />
            <span>${entry.title}</span>
            ${entry.status ? html`<${Status} status=${entry.status} />` : html`<small>${entry.note}</small>`}
          </li>
        `)}
      </ul>
      ${!entries.length && html`
        <p class="nothing">
          Nothing matches. Names of machines and servers, IP and MAC addresses, screens, and commands such as “stop web01” work.
        </p>
      `}
    <//>
  `;
}
