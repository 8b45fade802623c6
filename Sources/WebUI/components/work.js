// The drawer with the work in progress: uploads, running tasks and failures. It always shows the present, also at an earlier moment.
import { html, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { refusedRequests, useRequests } from "../base/actions.js";
import { part } from "../base/api.js";
import { now, PoolContext, useChanges } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { uploads } from "../base/upload.js";
import { count, digits, percent, principalName, size, taskWord, withRemedy } from "../base/words.js";
import { dismissTasks, failedTasks, runningTasks, useWork } from "../base/work.js";
import { cancelTask, isCancellable, pageOf } from "../screens/tasks.js";
import { Button, IconButton, Progress, Time } from "./basics.js";
import { inOrder, joined } from "./file-choice.js";
import { Icon } from "./icon.js";
import { RemedyButton } from "./remedy.js";

const MOST_ROWS = 20;

/**
 * @typedef {object} Failure
 * @property {string} key
 * @property {string} title
 * @property {string} [text]
 * @property {API.Remedy} [remedy]
 * @property {string} [page] the screen of its object
 * @property {API.Task} [task]
 * @property {() => void} dismiss
 */

/** @param {API.Task} task */
const titleOf = (task) => `${taskWord(task.kind)} ${task.target}`;

/**
 * Failed uploads, refused requests of this tab, and failed tasks.
 * @returns {Failure[]}
 */
function useFailures() {
  useChanges(now);
  useWork();
  useRequests();
  return [
    ...[...uploads.values()].filter(({ state }) => state === "failed").map((upload) => ({
      key: `upload ${upload.record.task}`, title: `Upload ${upload.record.volume}`, text: upload.problem?.message,
      remedy: upload.problem?.remedy, dismiss: () => upload.forget(),
    })),
    ...refusedRequests().map(({ machine, word, problem, dismiss }) => ({
      key: `request ${machine.id}`, title: `${word} ${machine.name}`,
      text: problem.message, remedy: problem.remedy, page: `/ui/vms/${part(machine.name)}`, dismiss,
    })),
    ...failedTasks().map((task) => ({
      key: `task ${task.id}`, title: titleOf(task), text: task.cause, remedy: task.remedy, page: pageOf(task, now), task,
      dismiss: () => dismissTasks([task.id]),
    })),
  ];
}

/** @param {Failure[]} failures */
function dismissAll(failures) {
  dismissTasks(failures.flatMap(({ task }) => task?.id ?? []));
  for (const failure of failures) if (!failure.task) failure.dismiss();
}

/** @param {{ page?: string, children: Drawing }} props */
const Title = ({ page, children }) => (page ? html`<a href=${page}><b>${children}</b></a>` : html`<b>${children}</b>`);

/** @param {import("../base/upload.js").Upload} upload */
function uploadNote({ state, share, problem, record, isKept }) {
  const whole = size(Math.ceil(record.bytes / 1048576));
  if (state === "needs-file") return `The upload was interrupted. Choose ${record.fileName || "its files"} (${whole}) again to continue.`;
  if (state === "comparing") return `Checking that it is the same file: ${percent(share)}`;
  if (state === "cancelling") return problem ? "The pool has not cancelled the upload yet." : "Cancelling …";
  if (state === "sent") return now.tasks.get(record.task)?.endedAt ? "The file is in the pool." : "The pool is reading the file.";
  return `${percent(share)} of ${whole} sent. ${problem ? "Retrying …" : isKept ? "" : "Keep this tab open."}`;
}

/** @param {{ upload: import("../base/upload.js").Upload }} props */
function UploadRow({ upload }) {
  const { state, share, problem, record } = upload;
  const isOver = state === "sent" && Boolean(now.tasks.get(record.task)?.endedAt);
  const choose = (/** @type {On<Event, HTMLInputElement>} */ { target }) => {
    if (target.files?.length) upload.continueWith(joined(inOrder(target.files)));
  };
  return html`
    <li data-state=${state} data-kept=${upload.isKept}>
      <div class="work-head">
        <b>Upload ${record.volume}</b>
        ${isOver ? html`<${IconButton} icon="close" label="Dismiss" kind="small" onClick=${() => upload.forget()} />` : html`
          <${Button} kind="small ghost" disabled=${state === "cancelling" && !problem} onClick=${() => upload.cancel()}>Cancel<//>
        `}
      </div>
      <p>${uploadNote(upload)}</p>
      ${problem && html`<p class="bad" role="alert">${problem.message}</p>`}
      ${state === "needs-file" && html`
        <label class="drop">
          Choose the file, or drop it here
          <input type="file" class="hidden" multiple onChange=${choose} />
        </label>
      `}
      ${isOver && record.kind === "package" && html`
        <a class="button small" href=${`/ui/new-machine?from=import&package=${part(record.volume)}&at=`}>Make a machine</a>
      `}
      ${!isOver && state !== "needs-file" && state !== "cancelling" && html`
        <${Progress} permille=${state === "sent" ? undefined : share * 1000} label=${`Upload ${record.volume}`} />
      `}
    </li>
  `;
}

/** @param {import("../base/upload.js").Upload} upload */
const drawUpload = (upload) => html`<${UploadRow} key=${upload.record.task} upload=${upload} />`;
const openUploads = () => [...uploads.values()].filter(({ state }) => state !== "failed");
const unfinishedUploads = () => openUploads().filter(({ state }) => state !== "sent");

/**
 * The unfinished uploads of this tab, for the screens that begin them. `volume` chooses one. Without any, `children` appear.
 * @param {{ volume?: string, children?: Drawing }} props
 */
export function Uploads({ volume, children }) {
  useWork();
  const shown = unfinishedUploads().filter(({ record }) => !volume || record.volume === volume);
  if (!shown.length) return children ?? null;
  return html`<ul class="work-list inline">${shown.map(drawUpload)}</ul>`;
}

/** @param {{ task: API.Task, canAct: boolean }} props */
const TaskRow = ({ task, canAct }) => html`
  <li>
    <div class="work-head">
      <${Title} page=${pageOf(task, now)}>${titleOf(task)}<//>
      ${canAct && isCancellable(task) && html`<${Button} kind="small ghost" onClick=${() => cancelTask(task)}>Cancel<//>`}
    </div>
    <p>${task.progress?.phase ?? (withRemedy(task.cause, task.remedy) || task.status)}</p>
    <${Progress} permille=${task.progress?.permille} label=${titleOf(task)} />
    <small>${principalName(task.principal)} · <${Time} at=${task.startedAt} /></small>
  </li>
`;

/** @param {{ failure: Failure }} props */
const FailureRow = ({ failure: { title, text, remedy, page, task, dismiss } }) => html`
  <li>
    <div class="work-head">
      <span class="bad"><${Icon} name="error" size=${16} /></span>
      <${Title} page=${page}>${title}<//>
      <${IconButton} icon="close" label="Dismiss" kind="small" onClick=${dismiss} />
    </div>
    <p>${withRemedy(text, remedy)}</p>
    <${RemedyButton} remedy=${remedy} />
    ${task && html`<small>${principalName(task.principal)} · <${Time} at=${task.endedAt} /></small>`}
  </li>
`;

/** @param {{ title: string, total: number, action?: Drawing, children: Drawing }} props */
const Group = ({ title, total, action, children }) =>
  total > 0 && html`
    <section aria-label=${title}>
      <div class="work-head"><h3>${title}</h3>${action}</div>
      <ul class="work-list">${children}</ul>
      ${total > MOST_ROWS && html`<p class="note">and ${digits(total - MOST_ROWS)} more</p>`}
    </section>
  `;

/** @param {{ tasks: API.Task[], failures: Failure[], onClose: () => void }} props */
function Drawer({ tasks, failures, onClose }) {
  const canAct = mayAct(useSession(), "user") && !now.blockedReason;
  /** @type {Ref<HTMLElement>} */
  const drawer = useRef();
  useLayoutEffect(() => drawer.current?.focus(), []);
  const sent = openUploads();
  // On a narrow window the drawer covers the screen that a link opens.
  const leave = (/** @type {On<MouseEvent>} */ { target }) => target.closest("a") && matchMedia("(max-width: 1250px)").matches && onClose();
  return html`
    <section
      class="drawer"
      id="drawer"
      aria-label="Work in progress"
      tabindex="-1"
      ref=${drawer}
      onClick=${leave}
      onKeyDown=${(event) => event.key === "Escape" && onClose()}>
      <div class="work-head">
        <h2>Work in progress</h2>
        <${IconButton} icon="close" label="Close" onClick=${onClose} />
      </div>
      <${Group} title="Uploads" total=${Math.min(sent.length, MOST_ROWS)}>
        ${sent.map(drawUpload)}
      <//>
      <${Group} title="Running" total=${tasks.length}>
        ${tasks.slice(0, MOST_ROWS).map((task) => html`<${TaskRow} key=${task.id} task=${task} canAct=${canAct} />`)}
      <//>
      <${Group}
        title="Failed"
        total=${failures.length}
        action=${failures.length > 1 && html`<${Button} kind="small ghost" onClick=${() => dismissAll(failures)}>Dismiss all<//>`}>
        ${failures.slice(0, MOST_ROWS).map((failure) => html`<${FailureRow} key=${failure.key} failure=${failure} />`)}
      <//>
      ${now.isComplete && !sent.length && !tasks.length && !failures.length && html`<p class="note">Nothing is running.</p>`}
      <a class="more" href="/ui/tasks">All tasks</a>
    </section>
  `;
}

/** The drawer stays open from one screen to the next, also if that has no header. */
let wasOpen = false;

/** The button that counts the work, and its drawer. */
export function Work() {
  const [isOpen, setIsOpen] = useState(wasOpen);
  wasOpen = isOpen;
  /** @type {Ref<HTMLElement>} */
  const button = useRef();
  const failures = useFailures();
  const tasks = runningTasks().filter(({ id }) => !uploads.has(id));
  const running = runningTasks().length;
  const unfinished = unfinishedUploads();
  const isStuck = unfinished.some(({ state, problem }) => problem || state === "needs-file");
  const bytes = unfinished.reduce((sum, { record }) => sum + record.bytes, 0);
  const share = unfinished.reduce((sum, { record, state, share: own }) => sum + (state === "sending" ? own * record.bytes : 0), 0) / bytes;
  const uploadWord = unfinished.length > 0 && (isStuck ? "Upload waits" : percent(share));
  const label = [count(running, "running task"), uploadWord, failures.length && count(failures.length, "failure")].filter(Boolean);
  const close = () => {
    setIsOpen(false);
    button.current?.focus();
  };
  return html`
    <button
      type="button"
      class="work"
      ref=${button}
      title="Work in progress"
      aria-label=${`Work in progress: ${label.join(", ").replace("Upload waits", "a file waits")}`}
      aria-expanded=${isOpen}
      onClick=${() => setIsOpen(!isOpen)}>
      ${uploadWord && html`<span class=${isStuck ? "warn" : "busy"}><${Icon} name="upload" /><span>${uploadWord}</span></span>`}
      ${running > unfinished.length && html`<span class="busy"><${Icon} name="busy" />${digits(running - unfinished.length)}</span>`}
      ${failures.length > 0 && html`<span class="bad"><${Icon} name="error" />${digits(failures.length)}</span>`}
      ${!uploadWord && !running && !failures.length && html`<${Icon} name="tasks" />`}
    </button>
    ${isOpen && html`<${PoolContext.Provider} value=${now}><${Drawer} tasks=${tasks} failures=${failures} onClose=${close} /><//>`}
  `;
}
