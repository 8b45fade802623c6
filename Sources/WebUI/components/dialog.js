import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { exactSize, readSize, size } from "../base/words.js";
import { Button, IconButton, ProblemBox } from "./basics.js";
import { Icon } from "./icon.js";

/** A window above the page. The browser keeps the focus in it, and Escape closes it. */
export function Dialog({ title, onClose, children, kind = "" }) {
  const dialog = useRef();
  // Before the browser paints: otherwise the first letters of a fast typist go to the page below.
  useLayoutEffect(() => {
    const before = document.activeElement;
    // Meanwhile, a row of a list may have become the row of another machine.
    const row = before?.closest?.("[data-id]");
    const id = row?.dataset.id;
    dialog.current.showModal();
    dialog.current.querySelector("[data-focus]")?.focus();
    return () => row?.dataset.id === id && before?.focus?.({ preventScroll: true });
  }, []);
  const closeOutside = (event) => {
    // A press on the scroll bar has the dialog itself as its target.
    const { left, right, top, bottom } = dialog.current.getBoundingClientRect();
    const isInside = event.clientX >= left && event.clientX <= right && event.clientY >= top && event.clientY <= bottom;
    if (event.target === dialog.current && !isInside) onClose();
  };
  return html`
    <dialog
      class=${`dialog ${kind}`}
      ref=${dialog}
      aria-label=${title}
      onCancel=${(event) => {
        // The window that chooses a file reports its end in the same way.
        if (event.target !== dialog.current) return;
        event.preventDefault();
        onClose();
      }}
      onMouseDown=${closeOutside}>
      ${kind !== "palette" && html`
        <header>
          <h2>${title}</h2>
          <${IconButton} icon="close" label="Close" onClick=${onClose} />
        </header>
      `}
      ${children}
    </dialog>
  `;
}

/** The key that has opened a dialog must not answer it too. */
const ignoreHeldEnter = (event) => event.repeat && event.key === "Enter" && event.target.tagName !== "TEXTAREA" && event.preventDefault();

/** Fields and one action. The dialog closes after success; a refusal is shown in it, and nothing that was typed is lost. */
export function FormDialog({ title, action, kind = "primary", onSubmit, onClose, isDisabled, children }) {
  const [state, set] = useState({});
  const submit = async (event) => {
    event.preventDefault();
    if (state.isBusy || isDisabled) return;
    set({ isBusy: true });
    try {
      const result = await onSubmit(new FormData(event.target));
      if (result !== false) onClose();
      set({});
    } catch (problem) {
      set({ problem });
    }
  };
  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <form onSubmit=${submit} onKeyDown=${ignoreHeldEnter}>
        <div class="fields">${children}</div>
        <${ProblemBox} problem=${state.problem} />
        <footer>
          <${Button} onClick=${onClose}>Cancel<//>
          <button type="submit" class=${`button ${kind}`} disabled=${state.isBusy || isDisabled}>
            ${state.isBusy ? "Requested …" : action}
          </button>
        </footer>
      </form>
    <//>
  `;
}

let lastField = 0;

/**
 * What a field begins with. Preact sets `value` and `checked` again whenever it draws, and in a busy pool it draws all the time. So a field
 * without a listener gets only its beginning, and keeps what people have typed.
 */
function beginning({ value, checked, ...rest }) {
  if (rest.onInput || rest.onChange) return { value, checked, ...rest };
  return {
    ...(value !== undefined && { defaultValue: value }),
    ...(checked !== undefined && { defaultChecked: checked }),
    ...rest,
  };
}

/** A field with its name above and help below. */
export function Field({ label, help, children, options, rows, ...given }) {
  const rest = beginning(given);
  const id = useRef(`field-${(lastField += 1)}`).current;
  const about = help ? { "aria-describedby": `${id}-help` } : {};
  let input;
  if (options) {
    const choices = options.map((option) => (Array.isArray(option) ? option : [option, option]));
    input = html`
      <select id=${id} ...${about} ...${{ ...rest, defaultValue: undefined }}>
        ${choices.map(([value, word]) => html`
          <option key=${value} value=${value} selected=${value === given.value}>
            ${word}
          </option>
        `)}
      </select>
    `;
  } else if (rows) input = html`<textarea id=${id} rows=${rows} spellcheck=${false} ...${about} ...${rest}></textarea>`;
  else input = html`<input id=${id} type="text" autocomplete="off" ...${about} ...${rest} />`;
  return html`
    <div class="field">
      <label for=${id}>${label}</label>
      ${input}
      ${children}
      ${help && html`
        <p class="help" id=${`${id}-help`}>
          ${help}
        </p>
      `}
    </div>
  `;
}

/**
 * An amount of memory or disk space, which people type with its unit. The form gets MiB.
 * @param unit the unit of a number alone, `m` or `g`. Without it, people must type a unit.
 * @param onAmount gets the MiB while somebody types; undefined for a text without an amount
 */
export function SizeField({ name, value, unit, least = 1, help, onAmount, ...rest }) {
  const [text, type] = useState(value ? exactSize(value) : "");
  const field = useRef();
  const amount = readSize(text, unit);
  useLayoutEffect(() => {
    const isWrong = text.trim() && !(amount >= least);
    const input = field.current.querySelector("input:not([type=hidden])");
    input.setCustomValidity(isWrong ? `Type an amount such as 4 GB, at least ${size(least)}.` : "");
  }, [text]);
  // Someone who types 32 for 32 GB sees at once what it means.
  const meaning = amount && text.trim() !== exactSize(amount) ? `This is ${size(amount)}.` : undefined;
  return html`
    <div ref=${field}>
      <${Field}
        ...${rest}
        value=${text}
        onInput=${(event) => {
          type(event.target.value);
          onAmount?.(readSize(event.target.value, unit));
        }}
        help=${[meaning, help].filter(Boolean).join(" ") || undefined}>
        <input type="hidden" name=${name} value=${amount ?? ""} />
      <//>
    </div>
  `;
}

export const Check = ({ label, help, value, ...rest }) => html`
  <label class="check">
    <input type="checkbox" value=${value} ...${beginning(rest)} />
    <span>
      ${label}
      ${help && html`<small>${help}</small>`}
    </span>
  </label>
`;

/** A button that opens a list of further actions. `items`: [word, icon, action, kind, explanation]. */
export function Menu({ label, icon = "more", items, children }) {
  const [isOpen, open] = useState(false);
  const menu = useRef();
  useEffect(() => {
    if (!isOpen) return undefined;
    menu.current.querySelector("[role=menuitem]")?.focus();
    const close = (event) => !menu.current?.contains(event.target) && open(false);
    document.addEventListener("mousedown", close);
    return () => document.removeEventListener("mousedown", close);
  }, [isOpen]);
  const move = (event) => {
    const entries = [...menu.current.querySelectorAll("[role=menuitem]")];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === "Escape") {
      open(false);
      menu.current.querySelector("button").focus();
      event.stopPropagation();
    }
    if (!step || !isOpen) return;
    event.preventDefault();
    entries[(entries.indexOf(document.activeElement) + step + entries.length) % entries.length].focus();
  };
  const shown = items.filter(Boolean);
  if (!shown.length) return null;
  return html`
    <div class="menu" ref=${menu} onKeyDown=${move}>
      ${children ? html`
        <${Button} icon=${icon} aria-haspopup="menu" aria-expanded=${isOpen} onClick=${() => open(!isOpen)}>
          ${children}
        <//>
      ` : html`
        <${IconButton} icon=${icon} label=${label} aria-haspopup="menu" aria-expanded=${isOpen} onClick=${() => open(!isOpen)} />
      `}
      ${isOpen && html`
        <div role="menu" aria-label=${label}>
          ${shown.map(([word, symbol, run, kind = "", about]) => html`
            <button
              key=${word}
              type="button"
              role="menuitem"
              class=${kind}
              onClick=${() => {
                open(false);
                run();
              }}>
              <${Icon} name=${symbol} />
              <span>
                ${word}
                ${about && html`<small>${about}</small>`}
              </span>
            </button>
          `)}
        </div>
      `}
    </div>
  `;
}
