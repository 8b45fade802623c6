// The question before a dangerous action. It names the objects, and the action reaches only these.
import { html, useLayoutEffect, useState } from "../base/preact.js";
import { withReason } from "../base/api.js";
import { ACTIONS, isDestructive, mustConfirm } from "../base/dangers.js";
import { count, digits } from "../base/words.js";
import { Field, FormDialog } from "./dialog.js";

const MOST_NAMES = 200;
/** @type {Record<string, [string, string, API.StopMachine]>} */
const WAYS = {
  guest: ["Shut down gracefully", "It takes as long as it needs.", {}],
  timeout: ["Shut down, with force after 60 seconds", "For guests that do not always answer.", { timeoutSeconds: 60 }],
  force: ["Force off", "Like pulling the plug. Data that was not written is lost.", { force: true }],
};

/** @param {{ names: string[] }} props */
export const Names = ({ names }) => html`
  <ul class="names">
    ${names.slice(0, MOST_NAMES).map((name) => html`<li key=${name}>${name}</li>`)}
    ${names.length > MOST_NAMES && html`<li>and ${digits(names.length - MOST_NAMES)} more</li>`}
  </ul>
`;

const REASON_BYTES = 256;

/** @param {object} props */
export function ReasonField(props) {
  const check = (/** @type {On<Event, HTMLInputElement>} */ { target }) =>
    target.setCustomValidity(new Blob([target.value]).size > REASON_BYTES ? `A reason can have at most ${REASON_BYTES} bytes.` : "");
  return html`<${Field} label="Reason (optional)" name="reason" placeholder="The history shows it" onInput=${check} ...${props} />`;
}

/**
 * For an action whose question has fields of its own. All others use `attempt`.
 * @param {{ action: Action, names: string[], children: Drawing, onSubmit: (form: Form) => unknown }} props
 */
export function Confirmation({ action, names, children, onSubmit, ...rest }) {
  const { word, noun, warning, isUnrecorded } = ACTIONS[action];
  const objects = names.length === 1 ? [noun, names[0]].filter(Boolean).join(" ") : count(names.length, noun || "machine");
  return html`
    <${FormDialog}
      title=${`${word} ${objects}?`}
      action=${word}
      kind=${isDestructive(action) ? "danger" : "primary"}
      onSubmit=${(/** @type {Form} */ form) => withReason(form.get("reason"), () => onSubmit(form))}
      ...${rest}>
      ${warning && html`<p>${warning}</p>`}
      ${children}
      ${names.length > 1 && html`<${Names} names=${names} />`}
      ${!isUnrecorded && html`<${ReasonField} />`}
    <//>
  `;
}

/** @param {{ first?: string }} props */
const Ways = ({ first = "guest" }) => html`
  <fieldset class="choices">
    <legend class="hidden">How</legend>
    ${Object.entries(WAYS).map(([id, [title, help]]) => html`
      <label key=${id}>
        <input type="radio" name="way" value=${id} data-focus=${id === first} defaultChecked=${id === first} />
        <span>
          ${title}
          <small>${help}</small>
        </span>
      </label>
    `)}
  </fieldset>
`;

/** @typedef {{ action: Action, names: string[], run: (body?: API.StopMachine) => unknown, details?: Drawing, way?: string }} Asking */

/** @type {(question: Asking) => void} */
let show;

/**
 * Runs an action, after a question if the table of actions wants one. The question shows a problem that `run` throws.
 * @param {Action} action
 * @param {string[]} names
 * @param {Asking["run"]} run gets the body of the request, if the question has chosen one
 * @param {{ isOwnPage?: boolean, isGuess?: boolean, details?: Drawing, way?: string }} options those of `mustConfirm`,
 *   `details` for the question, and the `way` that the question proposes
 */
export function attempt(action, names, run, options = {}) {
  if (mustConfirm(action, options)) show({ action, names, run, details: options.details, way: options.way });
  else run();
}

/**
 * The place of the question of `attempt`. The question ends with its screen.
 * @param {{ screen: string }} props
 */
export function Question({ screen }) {
  const [question, setQuestion] = useState(/** @type {Asking | null} */ (null));
  show = setQuestion;
  useLayoutEffect(() => setQuestion(null), [screen]);
  if (!question) return null;
  const { action, names, run, details, way } = question;
  return html`
    <${Confirmation}
      key=${`${action} ${names}`}
      action=${action}
      names=${names}
      onClose=${() => setQuestion((shown) => (shown === question ? null : shown))}
      onSubmit=${(form) => run(WAYS[form.get("way")]?.[2])}>
      ${ACTIONS[action].hasWays && html`<${Ways} first=${way} />`}
      ${details}
    <//>
  `;
}
