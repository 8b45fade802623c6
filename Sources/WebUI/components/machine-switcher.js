// The list beside the page of a machine. It draws only the names in view, and its links keep the chosen tab.
import { html, useLayoutEffect, useMemo, useRef, useState } from "../base/preact.js";
import { part } from "../base/api.js";
import { readRoute } from "../base/route.js";
import { machineStatus } from "../base/words.js";
import { Icon } from "./icon.js";

/** The height of a link, as in the style sheet. */
const HEIGHT = 32;
/** Each machine has a new page. The list on it must continue where the last one was. */
const kept = { text: "", top: 0 };

/** @param {{ view: PoolView, name: string }} props */
export function MachineSwitcher({ view, name }) {
  const [{ text, top }, setState] = useState({ ...kept });
  const change = (/** @type {Partial<typeof kept>} */ changes) => setState({ ...Object.assign(kept, changes) });
  /** @type {Ref<HTMLElement>} */
  const list = useRef();
  const all = view.list("machines");
  const wanted = text.trim().toLowerCase();
  const machines = useMemo(() => (wanted ? all.filter((machine) => machine.name.toLowerCase().includes(wanted)) : all), [all, wanted]);
  useLayoutEffect(() => {
    if (!list.current) return;
    const own = HEIGHT * machines.findIndex((machine) => machine.name === name);
    const room = list.current.clientHeight;
    list.current.scrollTop = own > top - HEIGHT && own < top + room ? top : own - room / 2;
    if (list.current.scrollTop !== top) change({ top: list.current.scrollTop });
  }, [wanted, view.isComplete]);
  const first = Math.max(0, Math.floor(top / HEIGHT) - 1);
  const tab = readRoute().query.get("tab");
  return html`
    <div class="switcher">
      <input
        type="search"
        aria-label="Find"
        placeholder="Find a machine"
        value=${text}
        onInput=${({ target }) => change({ text: target.value })}
      />
      <div ref=${list} onScroll=${({ target }) => change({ top: target.scrollTop })}>
        <div style=${{ height: `${HEIGHT * machines.length}px`, paddingTop: `${HEIGHT * Math.min(first, machines.length)}px` }}>
          ${machines.slice(first, first + Math.ceil(window.innerHeight / HEIGHT)).map((machine) => {
            const { tone, symbol, word } = machineStatus(machine);
            return html`
              <a
                key=${machine.id}
                class=${tone}
                href=${`/ui/vms/${part(machine.name)}${tab ? `?tab=${part(tab)}` : ""}`}
                title=${`${machine.name}: ${word}`}
                aria-current=${machine.name === name ? "page" : undefined}>
                <${Icon} name=${symbol} size=${14} />
                <span>${machine.name}</span>
              </a>
            `;
          })}
        </div>
        ${!machines.length && html`<p class="note">No machine matches.</p>`}
      </div>
    </div>
  `;
}
