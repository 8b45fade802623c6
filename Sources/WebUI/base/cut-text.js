// The pointer shows the whole of a text that ends with "…".

/** @type {HTMLElement | undefined} */
let titled;

document.addEventListener("pointerover", (/** @type {On<PointerEvent>} */ event) => {
  // The rows of a list use their elements again, so a title must not stay.
  titled?.removeAttribute("title");
  titled = undefined;
  const target = /** @type {HTMLElement | null} */ (event.target);
  for (let element = target; element && !element.title; element = element?.parentElement ?? null) {
    if (getComputedStyle(element).textOverflow !== "ellipsis" || element.scrollWidth <= element.clientWidth) continue;
    if (element.closest("[title]")) return;
    titled = element;
    element.title = element.innerText;
    return;
  }
});
