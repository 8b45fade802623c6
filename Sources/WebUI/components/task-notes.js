// The progress and the result of tasks, in the card that has started them.
import { html, useRef, useState } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { withRemedy } from "../base/words.js";
import { dismissTasks } from "../base/work.js";
import { Button, IconButton, ProblemBox, Progress } from "./basics.js";
import { attempt } from "./confirmation.js";

/**
 * Shows the running tasks among `tasks`, and afterwards their results. A failure stays until somebody dismisses it.
 * `begun`: the task that this page has started. It may end before the stream shows it as running.
 * @param {{ tasks: API.Task[], begun?: number, title: (task: API.Task) => string, canAct: boolean }} props
 */
export function TaskNotes({ tasks, begun, title, canAct }) {
  const followed = useRef(/** @type {Set<number>} */ (new Set())).current;
  const [dismissed, setDismissed] = useState(/** @type {number[]} */ ([]));
  for (const task of tasks) if (!task.endedAt || task.id === begun) followed.add(task.id);
  const newest = Math.max(...followed);
  return tasks
    .filter(({ id, endedAt, status }) => followed.has(id) && !dismissed.includes(id) && (!endedAt || status === "failed" || id === newest))
    .map((task) => {
      const dismiss = () => {
        setDismissed([...dismissed, task.id]);
        if (task.status === "failed") dismissTasks([task.id]);
      };
      const cancel = () => attempt("cancel-task", [`“${title(task)}”`], () => request("DELETE", `/tasks/${part(task.id)}`));
      if (task.status === "failed") {
        const problem = { message: task.cause, remedy: task.remedy };
        return html`<${ProblemBox} key=${task.id} title=${`${title(task)} failed`} problem=${problem} onDismiss=${dismiss} />`;
      }
      return html`
        <div class="task-note" key=${task.id}>
          <div>
            <p role="status"><b>${title(task)}:</b> ${withRemedy(task.cause, task.remedy) || task.progress?.phase || task.status}</p>
            ${!task.endedAt && html`<${Progress} permille=${task.progress?.permille} label=${title(task)} />`}
          </div>
          ${task.endedAt
            ? html`<${IconButton} icon="close" label="Dismiss" onClick=${dismiss} />`
            : canAct && html`<${Button} kind="small" onClick=${cancel}>Cancel<//>`}
        </div>
      `;
    });
}
