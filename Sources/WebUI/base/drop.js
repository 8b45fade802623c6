// Each label with a field for files takes a drop, as if people had chosen the files.

/** @param {On<DragEvent>} event */
function areaOf({ target }) {
  const label = target.closest?.("label");
  const field = /** @type {HTMLInputElement} */ (label?.control ?? target);
  return field.type === "file" && !field.disabled ? { area: label ?? field, field } : {};
}

/** @type {HTMLElement | undefined} */
let marked;
/** @param {HTMLElement} [area] */
function mark(area) {
  marked?.removeAttribute("data-over");
  marked = area;
  marked?.setAttribute("data-over", "");
}

/** @param {string} kind @param {(event: On<DragEvent>, transfer: DataTransfer) => void} listener */
const onFiles = (kind, listener) =>
  document.addEventListener(kind, (/** @type {On<DragEvent>} */ event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    // Beside an area, the browser would open the file instead of this page.
    event.preventDefault();
    listener(event, event.dataTransfer);
  });

onFiles("dragover", (event, transfer) => {
  mark(areaOf(event).area);
  transfer.dropEffect = marked ? "copy" : "none";
});
onFiles("dragleave", () => mark());
onFiles("drop", (event, { files, items }) => {
  mark();
  const { area, field } = areaOf(event);
  if (!area) return;
  if ([...items].some((item) => item.webkitGetAsEntry()?.isDirectory)) area.dataset.refusal = "Drop the files, not their folder.";
  else if (files.length > 1 && !field.multiple) area.dataset.refusal = "Drop only one file.";
  else {
    field.files = files;
    for (const kind of ["input", "change"]) field.dispatchEvent(new Event(kind, { bubbles: true }));
  }
});
document.addEventListener("change", (/** @type {On<DragEvent>} */ event) => areaOf(event).area?.removeAttribute("data-refusal"));
