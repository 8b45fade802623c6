// Search and commands in one field: type a name to open it, a verb to do something, or a question for the manual.
import { html, useEffect, useRef, useState } from "../base/preact.js";
import { addressFinder } from "../base/addresses.js";
import { part } from "../base/api.js";
import { ACTIONS } from "../base/dangers.js";
import { act, allows } from "../base/actions.js";
import { usePool } from "../base/pool.js";
import { pressAt } from "../base/press.js";
import { go } from "../base/route.js";
import { mayAct, useSession } from "../base/session.js";
import { setTheme } from "../base/theme.js";
import { machineStatus } from "../base/words.js";
import { attempt } from "./confirmation.js";
import { useAllMachines } from "./all-machines.js";
import { Dialog } from "./dialog.js";
import { Icon, Status } from "./icon.js";
import { SCREENS, screensFor } from "./layout.js";
import { ManualHit, useManualHits } from "./manual-hits.js";
import { COMMANDS, SOURCES } from "./palette-index.js";

const MOST = 30;
/** No kind of object may push all others out of the list. */
const MOST_OF_KIND = 8;
const MOST_OF_MANUAL = 6;
const SYNONYMS = [["new", "create", "add"], ["delete", "remove"], ["change", "edit"]];

/** @typedef {import("../base/manual-search.js").Hit} Hit */
/**
 * @typedef {{ id: string, title: string, icon: string, run: () => unknown, note?: string, status?: Look, isExact?: boolean,
 *   hit?: Hit }} Entry
 */
/** @typedef {(typeof SOURCES)[number]} Source */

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
  const { word, alias, icon = "machines" } = ACTIONS[verb];
  const length = words.slice(0, 2).join(" ") === word.toLowerCase() ? 2 : 1;
  const name = text.trim().split(/\s+/).slice(length).join(" ");
  const found = search(view.list("machines"), words.slice(length));
  const exact = view.named("machines", name) ?? found.find((machine) => machine.name.toLowerCase() === name.toLowerCase());
  const open = (/** @type {API.Machine} */ machine) => go(`/ui/vms/${part(machine.name)}`);
  if (exact && !allows(exact, verb))
    return [{ id: `open ${exact.id}`, title: exact.name, icon: "machines", note: `${word} is not possible now`, run: () => open(exact) }];
  const isGuess = !exact || ![word.toLowerCase(), alias].includes(words[0]);
  return (exact ? [exact] : found.filter((machine) => allows(machine, verb)).slice(0, MOST)).map((machine) => {
    const run = (/** @type {ActionBody | undefined} */ body) => {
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
  if (!find) return [];
  const found = view.list("machines").filter(find);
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

/**
 * The typed words that begin no word of these texts.
 * @param {string[]} words @param {Array<string | undefined>} texts
 */
function beside(words, ...texts) {
  const known = texts.join(" ").toLowerCase().split(" ").flatMap((word) => SYNONYMS.find((group) => group.includes(word)) ?? word);
  return words.filter((word) => !known.some((one) => one.startsWith(word)));
}

/** @param {OpenSession} session @param {string} screen */
const hasScreen = (session, screen) => screensFor(session).some(([path]) => path === screen);
/** @param {OpenSession} session */
const sourcesFor = (session) => SOURCES.filter(({ screen, reader = "viewer" }) => hasScreen(session, screen) && mayAct(session, reader));
/** @param {API.Account["role"]} role @param {PoolView} view @param {OpenSession} session */
const mayNow = (role, view, session) => mayAct(session, role) && (role === "viewer" || !view.blockedReason);

/**
 * Reads the objects that the stream lacks, once, when somebody types. A list that fails stays out; its screen shows the cause.
 * @param {string} text @param {PoolView} view @param {OpenSession} session
 */
function useObjects(text, view, session) {
  const [lists, setLists] = useState(new Map());
  const asked = useRef(new Set()).current;
  const wanted = sourcesFor(session).filter(({ read, readFor = /\S/ }) => read && !view.isPast && readFor.test(text));
  useEffect(() => {
    for (const source of wanted.filter((one) => !asked.has(one))) {
      asked.add(source);
      source.read?.().catch(() => []).then((items) => setLists((old) => new Map(old).set(source, items)));
    }
  }, [text]);
  /** @type {(source: Source) => Array<{ name: string }>} */
  const itemsOf = (source) => source.list?.(view) ?? lists.get(source) ?? [];
  return { itemsOf, isReading: wanted.some((source) => !lists.has(source)) };
}

/** @param {Source} source @param {Array<{ name: string }>} items @param {string[]} words @returns {Entry[]} */
function objects({ noun, also, icon, status, page }, items, words) {
  const rest = words.filter((word) => word.length < 2 || beside([word], `${noun}s`, also).length);
  const found = [words, ...(rest.length < words.length ? [rest] : [])].flatMap((wanted) => search(items, wanted).slice(0, MOST_OF_KIND));
  return [...new Set(found)].map((item) => ({
    id: `${page(item)} ${item.name}`,
    title: item.name,
    note: noun,
    icon,
    status: status?.(item),
    isExact: [words.join(" "), rest.join(" ")].includes(item.name.toLowerCase()),
    run: () => go(page(item)),
  }));
}

/**
 * The actions that the words name. If an object has exactly a typed name, no other object of its kind is offered.
 * @param {Source} source @param {Array<{ name: string }>} items @param {string[]} words @param {(role: API.Account["role"]) => boolean} may
 * @returns {Entry[]}
 */
function objectCommands({ noun, also, icon, page, menuOf, writer = "administrator", commands: all = [] }, items, words, may) {
  const exact = items.filter(({ name }) => words.includes(name.toLowerCase()));
  return all.flatMap((command) => {
    const { menu, button, title = menu ?? button, role = writer, when = () => true } = command;
    const others = beside(words, title, command.also);
    if (!words.some((word) => word.length > 2 && !others.includes(word)) || !may(role)) return [];
    const rest = beside(others, noun, also);
    const named = search(exact, rest);
    return (named.length ? named : search(items, rest)).filter((item) => when(item)).slice(0, MOST_OF_KIND).map((item) => {
      const names = menu ? [menuOf?.(item) ?? `Actions for ${item.name}`, menu] : button ? [button.replace("%", item.name)] : [];
      const run = () => pressAt(page(item) + (command.page ?? ""), names, command);
      return { id: `${title} ${page(item)}`, title: `${title}: ${item.name}`, note: noun, icon, isExact: named.length > 0, run };
    });
  });
}

/** @param {string[]} words @param {PoolView} view @param {OpenSession} session @returns {Entry[]} */
const poolCommands = (words, view, session) =>
  COMMANDS.flatMap((command) => {
    const { button, title = button ?? "", also, page, role = "viewer", when = () => true } = command;
    const [path, note, icon = "right"] = SCREENS.find(([screen]) => screen === page.split("?")[0]) ?? [];
    if (beside(words, title, also).length || !mayNow(role, view, session) || !when(session) || (path && !hasScreen(session, path)))
      return [];
    return [{ id: title, title, note, icon, run: () => pressAt(`/ui/${page}`, button ? [button] : [], command) }];
  });

/**
 * @param {string} text @param {PoolView} view @param {OpenSession} session @param {ReturnType<typeof useObjects>["itemsOf"]} itemsOf
 * @param {() => void} onLogOut
 * @returns {Entry[]}
 */
function entriesFor(text, view, session, itemsOf, onLogOut) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const screens =
    screensFor(session).map(([path, title, icon]) => ({ id: `go ${path}`, title, note: "Open", icon, run: () => go(`/ui/${path}`) }));
  if (!words.length) return screens;
  const verb = /** @type {MachineAction[]} */ (Object.keys(ACTIONS)).find((action) => {
    const { needs, word, alias } = ACTIONS[action];
    return needs && [word.toLowerCase(), alias].some((known) => known?.startsWith(words[0]));
  });
  const power = verb && mayNow("user", view, session) ? commands(verb, text, words, view) : [];
  const sources = sourcesFor(session);
  const found = [
    ...sources.flatMap((source) => objects(source, itemsOf(source), words)),
    ...sources.flatMap((source) => objectCommands(source, itemsOf(source), words, (role) => mayNow(role, view, session))),
  ];
  const own = [
    ...["light", "dark", "system"].map((theme) => ({ id: theme, title: `Theme: ${theme}`, icon: "theme", run: () => setTheme(theme) })),
    { id: "log out", title: "Log out", icon: "close", run: onLogOut },
  ];
  const general = [...poolCommands(words, view, session), ...own.filter(({ title }) => !beside(words, title).length)];
  // "web" means web01 rather than the webhook.
  const isNamed = (/** @type {Entry} */ entry) => entry.title.toLowerCase().startsWith(words.join(" "));
  return [...new Set([
    ...(words.length > 1 ? power : []),
    ...screens.filter(({ title }) => matches(title, words)),
    ...found.filter(({ isExact }) => isExact),
    ...[...general.filter(({ run }) => run !== onLogOut), ...found].filter(isNamed),
    ...general,
    ...(words.length === 1 ? withAddress(words[0], view) : []),
    ...found,
    ...power,
  ])].slice(0, MOST);
}

/**
 * The manual opens in another tab, so that forms and uploads stay. A section needs all words, or "stop web99" would find each "stop".
 * @param {Hit[]} hits
 * @returns {Entry[]}
 */
const manualEntries = (hits) =>
  hits.filter(({ isComplete }) => isComplete).map((hit) => (
    { id: hit.address, title: hit.title, note: "Manual", icon: "book", hit, run: () => window.open(hit.address, "_blank", "noopener") }
  ));

/** @param {{ onClose: () => void, onLogOut: () => void, start: string }} props */
export function Palette({ onClose, onLogOut, start }) {
  const view = usePool();
  const session = useSession();
  const [text, setText] = useState(start);
  // A list that arrives late must not move the choice to another entry.
  const [chosenId, setChosenId] = useState("");
  const { itemsOf, isReading: isReadingObjects } = useObjects(text, view, session);
  const manual = useManualHits(text, MOST_OF_MANUAL);
  useAllMachines(true);
  const isReading = isReadingObjects || manual.state === "reading";
  const entries = [...entriesFor(text, view, session, itemsOf, onLogOut), ...manualEntries(manual.hits)];
  const chosen = Math.max(0, entries.findIndex(({ id }) => id === chosenId));
  const setPosition = (/** @type {number} */ index) => setChosenId(entries[index]?.id ?? "");
  useEffect(() => void document.getElementById(`palette-${chosen}`)?.scrollIntoView({ block: "nearest" }), [chosen]);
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
          placeholder="web01, stop web01, new user …"
          autocomplete="off"
          spellcheck=${false}
          value=${text}
          onInput=${(event) => {
            setText(event.target.value);
            setChosenId("");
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
            ${entry.hit ? html`<${ManualHit} hit=${entry.hit} />` : html`<span>${entry.title}</span>`}
            ${entry.status && html`<${Status} status=${entry.status} />`}
            ${entry.note && html`<small>${entry.note}</small>`}
          </li>
        `)}
      </ul>
      ${view.lastName && html`<p class="nothing" role="status">Reading all machines and disks …</p>`}
      ${!entries.length && isReading && !view.lastName && html`<p class="nothing">Searching …</p>`}
      ${!entries.length && !isReading && !view.lastName && html`
        <p class="nothing">
          Nothing matches. Type a name, an IP or MAC address, a setting, a subject of the manual, or a command such as “stop web01”.
        </p>
      `}
    <//>
  `;
}
