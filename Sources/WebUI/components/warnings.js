// The warnings in the answers of the pool. They stay until somebody dismisses them, because many changes lead to another screen.
import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/preact.js";
import { warningListeners } from "../base/api.js";
import { withRemedy } from "../base/words.js";
import { IconButton } from "./basics.js";
import { Icon } from "./icon.js";
import { RemedyButton } from "./remedy.js";

/** An action on many machines can give hundreds. */
const UNFOLDED = 3;

/** Collects the warnings, the newest first. */
export function useWarnings() {
  const [warnings, setWarnings] = useState(/** @type {API.Finding[]} */ ([]));
  useLayoutEffect(() => {
    const add = (/** @type {API.Finding[]} */ added) =>
      setWarnings((old) => [...added, ...old.filter(({ cause }) => !added.some((warning) => warning.cause === cause))]);
    warningListeners.add(add);
    return () => void warningListeners.delete(add);
  }, []);
  return { warnings, onDismiss: () => setWarnings([]) };
}

/** @param {API.Finding} warning */
const line = ({ cause, remedy }) => html`<p key=${cause}>${withRemedy(cause, remedy)} <${RemedyButton} remedy=${remedy} /></p>`;

/** @param {{ warnings: API.Finding[], onDismiss: () => void }} props */
export function Warnings({ warnings, onDismiss }) {
  /** @type {Ref<HTMLElement>} */
  const box = useRef();
  useEffect(() => void box.current?.scrollIntoView({ block: "center" }), [warnings]);
  if (!warnings.length) return null;
  const rest = warnings.slice(UNFOLDED);
  return html`
    <div class="advice notes answer-warnings" role="status" ref=${box}>
      <${Icon} name="error" />
      <div>
        ${warnings.slice(0, UNFOLDED).map(line)}
        ${rest.length > 0 && html`<details><summary>${rest.length} more</summary>${rest.map(line)}</details>`}
      </div>
      <${IconButton} icon="close" label="Hide the warnings" onClick=${onDismiss} />
    </div>
  `;
}
