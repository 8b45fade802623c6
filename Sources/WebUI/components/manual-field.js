// The search field of the manual. Each page of the manual loads this file, and no screen does.
import { html, render, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { Icon } from "./icon.js";
import { ManualHit, useManualHits } from "./manual-hits.js";

const MOST = 20;
const NOTES = {
  idle: "",
  reading: "Searching …",
  failed: "The server did not send the search index. Check the connection, then type again.",
  done: "Nothing matches. Try another word.",
};

/**
 * Ctrl K and the slash lead to the field, as they lead to the palette on the screens.
 * @param {Ref<HTMLInputElement>} field
 */
function useShortcuts(field) {
  useLayoutEffect(() => {
    const press = (/** @type {KeyboardEvent} */ event) => {
      const isControlK = (event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k";
      if (!isControlK && (event.key !== "/" || event.target === field.current)) return;
      event.preventDefault();
      field.current?.focus();
      field.current?.select();
    };
    addEventListener("keydown", press);
    return () => removeEventListener("keydown", press);
  }, []);
}

function ManualField() {
  /** @type {Ref<HTMLInputElement>} */
  const field = useRef();
  const [text, setText] = useState("");
  const [chosen, setChosen] = useState(0);
  const [hasFocus, setHasFocus] = useState(false);
  // Enter can come before the index does.
  const [isEntered, setIsEntered] = useState(false);
  const { hits, state } = useManualHits(text, MOST);
  const isOpen = hasFocus && state !== "idle";
  const isListed = isOpen && hits.length > 0;
  const note = hits.length ? !hits.some(({ isComplete }) => isComplete) && "No section has all of these words." : NOTES[state];
  const leave = () => field.current?.blur();
  useShortcuts(field);
  useEffect(() => void document.getElementById(`hit.${chosen}`)?.scrollIntoView({ block: "nearest" }), [chosen, hits]);
  useLayoutEffect(() => {
    if (!isEntered || state === "reading") return;
    setIsEntered(false);
    document.getElementById(`hit.${chosen}`)?.click();
  }, [isEntered, state]);
  const press = (/** @type {KeyboardEvent} */ event) => {
    if (event.isComposing) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step && hits.length) {
      event.preventDefault();
      setChosen((chosen + step + hits.length) % hits.length);
    }
    if (event.key === "Enter") setIsEntered(true);
    if (event.key === "Escape") leave();
  };
  const type = (/** @type {On<InputEvent, HTMLInputElement>} */ event) => {
    setText(event.target.value);
    setChosen(0);
    setIsEntered(false);
  };
  // A press on the results must leave the focus in the field, or they would close before the click.
  const keepFocus = (/** @type {MouseEvent} */ event) => event.preventDefault();
  return html`
    <${Icon} name="search" />
    <input
      ref=${field}
      role="combobox"
      aria-label="Search the manual"
      aria-keyshortcuts="Control+K"
      aria-autocomplete="list"
      aria-expanded=${isListed}
      aria-controls="all.hits"
      aria-activedescendant=${isListed ? `hit.${chosen}` : undefined}
      placeholder="Search the manual"
      autocomplete="off"
      autocapitalize="off"
      enterkeyhint="go"
      spellcheck=${false}
      onInput=${type}
      onKeyDown=${press}
      onFocus=${() => setHasFocus(true)}
      onBlur=${() => setHasFocus(false)}
    />
    <kbd aria-hidden="true">${hasFocus ? "Esc" : "Ctrl K"}</kbd>
    <div class="results" tabindex="-1" hidden=${!isOpen} onMouseDown=${keepFocus}>
      <p role="status">${note}</p>
      <div role="listbox" id="all.hits" aria-label="Results">
        ${hits.map((hit, at) => html`
          <a
            key=${hit.address}
            role="option"
            id=${`hit.${at}`}
            tabindex="-1"
            href=${hit.address}
            aria-selected=${at === chosen}
            onMouseMove=${() => setChosen(at)}
            onClick=${leave}>
            <${ManualHit} hit=${hit} />
          </a>
        `)}
      </div>
    </div>
  `;
}

render(html`<${ManualField} />`, /** @type {Element} */ (document.querySelector("[role=search]")));
