import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { askWith, hasTyped, unlessTyped } from "../base/typed.js";
import { exactSize, readSize, size } from "../base/words.js";
import { Button, IconButton, ProblemBox } from "./basics.js";
import { Icon } from "./icon.js";

/** @param {Element | null | undefined} place @param {string} selector */
export const focusIn = (place, selector) => /** @type {HTMLElement | null | undefined} */ (place?.querySelector(selector))?.focus();

/**
 * A window above the page. The browser keeps the focus in it, and Escape closes it. It asks before it discards typed text.
 * @param {{ title: string, onClose: () => void, children: Drawing, kind?: string }} props
 */
export function Dialog({ title, onClose, children, kind = "" }) {
  /** @type {Ref<HTMLDialogElement>} */
  const dialog = useRef();
  // Before the browser paints: otherwise the first letters of a fast typist go to the page below.
  useLayoutEffect(() => {
    const before = /** @type {HTMLElement} */ (document.activeElement);
    // Meanwhile, a row of a list may have become the row of another machine.
    /** @type {HTMLElement | null} */
    const row = before?.closest?.("[data-id]");
    const id = row?.dataset.id;
    dialog.current?.showModal();
    focusIn(dialog.current, "[data-focus]");
    return () => row?.dataset.id === id && before?.focus?.({ preventScroll: true });
  }, []);
  const leave = () => unlessTyped(onClose, dialog.current);
  // The browser does not let a page refuse the event `cancel` twice in a row. So the key never gets that far.
  const escape = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Escape" || event.isComposing || event.defaultPrevented) return;
    event.preventDefault();
    event.stopPropagation();
    if (!event.repeat) leave();
  };
  const closeOutside = (/** @type {MouseEvent} */ event) => {
    if (!dialog.current) return;
    // A press on the scroll bar has the dialog itself as its target.
    const { left, right, top, bottom } = dialog.current.getBoundingClientRect();
    const isInside = event.clientX >= left && event.clientX <= right && event.clientY >= top && event.clientY <= bottom;
    if (event.target !== dialog.current || isInside) return;
    // The press would take the focus from the question.
    event.preventDefault();
    leave();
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
        if (event.cancelable || !hasTyped(dialog.current)) leave();
      }}
      onClose=${() => dialog.current?.isConnected && !dialog.current.open && dialog.current.showModal()}
      onKeyDown=${escape}
      onMouseDown=${closeOutside}>
      ${kind !== "palette" && html`
        <header>
          <h2>${title}</h2>
          <${IconButton} icon="close" label="Close" onClick=${leave} />
        </header>
      `}
      ${children}
    </dialog>
  `;
}

/** The place of the question of `unlessTyped`. */
export function DiscardQuestion() {
  const [question, setQuestion] = useState(/** @type {{ discard: () => void } | null} */ (null));
  useLayoutEffect(() => {
    askWith((discard) => setQuestion({ discard }));
    return () => askWith(undefined);
  }, []);
  if (!question) return null;
  const stay = () => setQuestion(null);
  const discard = () => {
    stay();
    question.discard();
  };
  return html`
    <${Dialog} title="Discard your text?" kind="question" onClose=${stay}>
      <div class="fields"><p>You have typed text that is not saved.</p></div>
      <footer>
        <${Button} onClick=${discard}>Discard<//>
        <${Button} kind="primary" data-focus onClick=${stay}>Keep editing<//>
      </footer>
    <//>
  `;
}

/**
 * The key that has opened a dialog must not answer it too.
 * @param {On<KeyboardEvent>} event
 */
const ignoreHeldEnter = (event) => event.repeat && event.key === "Enter" && event.target.tagName !== "TEXTAREA" && event.preventDefault();

/**
 * Fields and one action. The dialog closes after success; a refusal is shown in it, and nothing that was typed is lost.
 * @param {object} props
 * @param {string} props.title
 * @param {string} props.action
 * @param {string} [props.kind]
 * @param {(form: FormData) => unknown} props.onSubmit
 * @param {() => void} props.onClose
 * @param {boolean} [props.isDisabled]
 * @param {Drawing} props.children
 */
export function FormDialog({ title, action, kind = "primary", onSubmit, onClose, isDisabled, children }) {
  /** @type {State<Sending>} */
  const [state, setState] = useState({});
  const submit = async (/** @type {On<Event, HTMLFormElement>} */ event) => {
    event.preventDefault();
    if (state.isBusy || isDisabled) return;
    setState({ isBusy: true });
    try {
      const result = await onSubmit(new FormData(event.target));
      if (result !== false) onClose();
      setState({});
    } catch (problem) {
      setState({ problem });
    }
  };
  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <form onSubmit=${submit} onKeyDown=${ignoreHeldEnter}>
        <div class="fields">${children}</div>
        <${ProblemBox} problem=${state.problem} isAnswer />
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
 * @param {{ value?: string | number, checked?: boolean, onInput?: Function, onChange?: Function }} props
 */
function beginning({ value, checked, ...rest }) {
  if (rest.onInput || rest.onChange) return { value, checked, ...rest };
  return {
    ...(value !== undefined && { defaultValue: value }),
    ...(checked !== undefined && { defaultChecked: checked }),
    ...rest,
  };
}

/**
 * A field with its name above and help below.
 * @param {{ label: string, help?: string, children?: Drawing, options?: Array<string | string[]>, rows?: string,
 *   value?: string | number }} props
 */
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
 * Calls `follow` if a field shows `value`, and that changes. A field with other content keeps it.
 * @param {number | undefined} value @param {() => number | undefined} shown @param {() => void} follow
 */
export function useFollowing(value, shown, follow) {
  const former = useRef(value);
  useLayoutEffect(() => {
    if (value !== former.current && shown() === former.current) follow();
    former.current = value;
  }, [value]);
}

/**
 * An amount of memory or disk space, which people type with its unit. The form gets MiB.
 * `unit`: the unit of a number alone, `m` or `g`. Without it, people must type a unit.
 * `onAmount` gets the MiB while somebody types; undefined for a text without an amount
 * @param {object} props
 * @param {string} props.name
 * @param {number} [props.value]
 * @param {string} [props.unit]
 * @param {number} [props.least]
 * @param {string} [props.help]
 * @param {(mebibytes?: number) => void} [props.onAmount]
 */
export function SizeField({ name, value, unit, least = 1, help, onAmount, ...rest }) {
  const [text, setText] = useState(value ? exactSize(value) : "");
  /** @type {Ref<HTMLElement>} */
  const field = useRef();
  const amount = readSize(text, unit);
  useFollowing(value, () => amount, () => setText(value ? exactSize(value) : ""));
  useLayoutEffect(() => {
    const isWrong = text.trim() && !(amount !== undefined && amount >= least);
    /** @type {HTMLInputElement | null | undefined} */
    const input = field.current?.querySelector("input:not([type=hidden])");
    input?.setCustomValidity(isWrong ? `Type an amount such as 4 GB, at least ${size(least)}.` : "");
  }, [text]);
  // Someone who types 32 for 32 GB sees at once what it means.
  const meaning = amount && text.trim() !== exactSize(amount) ? `This is ${size(amount)}.` : undefined;
  return html`
    <div ref=${field}>
      <${Field}
        ...${rest}
        value=${text}
        onInput=${(event) => {
          setText(event.target.value);
          onAmount?.(readSize(event.target.value, unit));
        }}
        help=${[meaning, help].filter(Boolean).join(" ") || undefined}>
        <input type="hidden" name=${name} value=${amount ?? ""} />
      <//>
    </div>
  `;
}

/** @param {{ label: string, help?: string, value?: string, checked?: boolean }} props */
export const Check = ({ label, help, value, ...rest }) => html`
  <label class="check">
    <input type="checkbox" value=${value} ...${beginning(rest)} />
    <span>
      ${label}
      ${help && html`<small>${help}</small>`}
    </span>
  </label>
`;

/**
 * A button that opens a list of further actions. A list that was hidden, for example during an election, comes back open.
 * @param {{ label: string, icon?: string, items: MenuItems, isHidden?: boolean, children?: Drawing }} props
 */
export function Menu({ label, icon = "more", items, isHidden, children }) {
  const [isOpen, setIsOpen] = useState(false);
  /** @type {Ref<HTMLElement>} */
  const menu = useRef();
  useEffect(() => {
    if (!isOpen || isHidden) return undefined;
    focusIn(menu.current, "[role=menuitem]");
    menu.current?.querySelector("[role=menu]")?.scrollIntoView({ block: "nearest" });
    const close = (/** @type {On<MouseEvent>} */ event) => !menu.current?.contains(event.target) && setIsOpen(false);
    document.addEventListener("mousedown", close);
    return () => document.removeEventListener("mousedown", close);
  }, [isOpen, isHidden]);
  const move = (/** @type {KeyboardEvent} */ event) => {
    const entries = [...(menu.current?.querySelectorAll("[role=menuitem]") ?? [])];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === "Escape" && isOpen) {
      event.preventDefault();
      setIsOpen(false);
      menu.current?.querySelector("button")?.focus();
      event.stopPropagation();
    }
    if (!step || !isOpen) return;
    event.preventDefault();
    const at = entries.findIndex((entry) => entry === document.activeElement);
    /** @type {HTMLElement} */ (entries[(at + step + entries.length) % entries.length]).focus();
  };
  const shown = items.filter(Boolean);
  if (isHidden || !shown.length) return null;
  return html`
    <div class="menu" ref=${menu} onKeyDown=${move}>
      ${children ? html`
        <${Button} icon=${icon} aria-haspopup="menu" aria-expanded=${isOpen} onClick=${() => setIsOpen(!isOpen)}>
          ${children}
        <//>
      ` : html`
        <${IconButton} icon=${icon} label=${label} aria-haspopup="menu" aria-expanded=${isOpen} onClick=${() => setIsOpen(!isOpen)} />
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
                setIsOpen(false);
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

/**
 * Leaves a value out of a request if the form has begun with it. So the form undoes no change that somebody has made meanwhile.
 * @template Value @param {Value} value @param {unknown} former
 */
export const ifChanged = (value, former) => (JSON.stringify(value) === JSON.stringify(former) ? undefined : value);
