// The one place that names the library's file.
import { html as template } from "../parts/preact.js";
export * from "../parts/preact.js";

/** These elements show their text as it is. */
const LITERAL = new Set(["pre", "code", "textarea", "option"]);
const hasBacktick = (/** @type {unknown} */ value) => typeof value === "string" && value.includes("`");

/**
 * One element holds the parts of a sentence together, also in a flex box or a grid.
 * @param {any} drawing
 * @returns {any}
 */
function withCode(drawing) {
  if (Array.isArray(drawing)) return drawing.map(withCode);
  if (hasBacktick(drawing)) {
    const parts = /** @type {string} */ (drawing).split(/`([^`]+)`/);
    if (parts.length === 1) return drawing;
    return template`<bdi>${parts.map((text, index) => (index % 2 ? template`<code>${text}</code>` : text))}</bdi>`;
  }
  // A component may need its text as a string. Its own template converts that later.
  const isElement = typeof drawing?.type === "string";
  if (drawing?.props?.children && !LITERAL.has(drawing.type) && (isElement || !hasBacktick(drawing.props.children)))
    drawing.props.children = withCode(drawing.props.children);
  return drawing;
}

/**
 * The pool writes commands and keys between backticks. Every template shows them as code.
 * @type {typeof template}
 */
export function html(strings, ...values) {
  const drawing = template(strings, ...values);
  return values.some(hasBacktick) ? withCode(drawing) : drawing;
}
