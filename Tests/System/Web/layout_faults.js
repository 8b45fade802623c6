// Finds text that people cannot read in the page as it is now. The result is a list of [kind, description].
() => {
  /** Letters and borders may touch by this many pixels. */
  const SLACK = 1.5;
  const faults = [];
  const styles = new Map();
  const styleOf = (element) => styles.get(element) ?? styles.set(element, getComputedStyle(element)).get(element);
  const selectorOf = (element) => [element.localName, ...element.classList].join(".");
  const nameOf = (element) => [element.parentElement.closest("[class]"), element].filter(Boolean).map(selectorOf).join(" ");
  const quote = (text) => `"${text.words.slice(0, 30)}" in ${nameOf(text.element)}`;
  const EVERYWHERE = { left: -Infinity, right: Infinity, top: -Infinity, bottom: Infinity };
  const common = (a, b) => ({
    left: Math.max(a.left, b.left), right: Math.min(a.right, b.right), top: Math.max(a.top, b.top), bottom: Math.min(a.bottom, b.bottom),
  });
  const hasArea = (box) => box.right - box.left > SLACK && box.bottom - box.top > SLACK;
  const meet = (a, b) => hasArea(common(a, b));
  const isWider = (inner, outer) => inner.left < outer.left - SLACK || inner.right > outer.right + SLACK;
  const isHigher = (inner, outer) => inner.top < outer.top - SLACK || inner.bottom > outer.bottom + SLACK;
  const hasColour = (colour) => !/^rgba\(.*, 0\)$/.test(colour);
  const isPainted = (element) => {
    const style = styleOf(element);
    return hasColour(style.backgroundColor) || ["Left", "Top"].every((side) => parseFloat(style[`border${side}Width`]) > 0);
  };
  const isPicture = (element) => element.matches("svg, img, canvas, input, select, textarea");
  // Bars, dialogs and menus lie above the screen on purpose. So only the parts of one layer are compared.
  const isLayer = (element) => element.matches("body, dialog, [role=menu]") || /fixed|sticky/.test(styleOf(element).position);

  /** The layer of an element, the area in which its content shows, the area outside which it is lost, and the painted box around it. */
  const places = new Map();
  function placeOf(element) {
    if (places.has(element)) return places.get(element);
    const style = styleOf(element);
    const box = element.getBoundingClientRect();
    const isFree = element === document.body || style.position === "fixed";
    const place = isFree ? { shown: EVERYWHERE, kept: EVERYWHERE } : { ...placeOf(element.parentElement) };
    if (isLayer(element)) Object.assign(place, { layer: element, frame: undefined });
    if (element !== document.body && style.display !== "inline" && isPainted(element)) place.frame = element;
    for (const [overflow, from, to] of [[style.overflowX, "left", "right"], [style.overflowY, "top", "bottom"]]) {
      if (overflow === "visible" && !/strict|paint|content/.test(style.contain)) continue;
      const limits = { ...EVERYWHERE, [from]: box[from], [to]: box[to] };
      const scrolls = /auto|scroll/.test(overflow);
      place.shown = common(place.shown, limits);
      place.kept = scrolls ? { ...place.kept, [from]: -Infinity, [to]: Infinity } : common(place.kept, limits);
      if (scrolls) place.frame = undefined;
    }
    place.hasEllipsis ||= style.textOverflow === "ellipsis" || style.webkitLineClamp !== "none";
    return places.set(element, place).get(element);
  }

  // A library lays out the terminal. The class `hidden` is for screen readers.
  const elements = [...document.body.querySelectorAll("*")].filter(
    (element) => !element.closest(".hidden, .xterm, svg *, select *") && element.checkVisibility({ visibilityProperty: true }),
  );
  const texts = elements.flatMap((element) =>
    [...element.childNodes].filter((node) => node.nodeType === Node.TEXT_NODE && node.data.trim() && !isPicture(element)).map((node) => {
      const range = new Range();
      range.selectNode(node);
      // The box of a line is higher than its letters.
      const lines = [...range.getClientRects()].map(({ left, right, top, bottom, height }) => (
        { left, right, top: top + height / 6, bottom: bottom - height / 6 }
      )).filter(hasArea);
      const place = placeOf(element);
      const shown = lines.map((line) => common(line, place.shown)).filter(hasArea);
      return { element, node, words: node.data.trim(), lines, place, shown };
    }),
  );
  const boxes = elements.filter((element) => isPainted(element) || isPicture(element)).map((element) => {
    const { layer } = placeOf(element);
    const { shown } = placeOf(layer === element ? element : element.parentElement);
    return { element, layer, shown: [...element.getClientRects()].map((box) => common(box, shown)).filter(hasArea) };
  });
  const touch = (a, b) => a.shown.some((one) => b.shown.some((other) => meet(one, other)));

  /** The pointer shows the whole text. */
  function hasTitle({ element, words }) {
    element.dispatchEvent(new PointerEvent("pointerover", { bubbles: true }));
    const simple = (text) => text.replace(/\s+/g, " ");
    return simple(element.closest("[title]")?.title ?? "").includes(simple(words));
  }

  /** A short word that has no room on one line. */
  function brokenWord({ node }) {
    const range = new Range();
    return [...node.data.matchAll(/(?<!\S)[\w.]{2,14}(?![^\s,:])/g)].find(({ 0: word, index }) => {
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      return new Set([...range.getClientRects()].filter(hasArea).map((line) => line.top)).size > 1;
    })?.[0];
  }

  texts.forEach((text, index) => {
    const { element, place, lines, shown, words } = text;
    const other = texts.find((next, at) => at > index && next.place.layer === place.layer && touch(text, next));
    if (other) faults.push(["overlap", `${quote(text)} and ${quote(other)}`]);
    const box = boxes.find((next) => next.layer === place.layer && touch(text, next) && !next.element.contains(element));
    if (box) faults.push(["overlap", `${quote(text)} and ${nameOf(box.element)}`]);
    const frame = place.frame?.getBoundingClientRect();
    if (frame && shown.some((line) => isWider(line, frame) || isHigher(line, frame)))
      faults.push(["outside", `${quote(text)} leaves ${nameOf(place.frame)}`]);
    const isCut = lines.some((line) => isWider(line, place.kept) || isHigher(line, place.kept));
    if (isCut && !((place.hasEllipsis || !shown.length) && hasTitle(text))) faults.push(["cut", quote(text)]);
    const broken = lines.length > 1 && brokenWord(text);
    if (broken) faults.push(["squeezed", `"${broken}" has two lines in ${nameOf(element)}`]);
    if (!element.closest("pre, code") && /`|\d{5,} MiB/.test(words)) faults.push(["raw", `"${words}" in ${nameOf(element)}`]);
  });

  const width = document.documentElement.clientWidth;
  const isBeyond = ({ shown }) => shown.some((box) => box.right > width + SLACK);
  if (document.documentElement.scrollWidth > width) {
    const cause = texts.find(isBeyond) ?? boxes.find(isBeyond);
    faults.push(["sideways", `the page, because of ${cause ? nameOf(cause.element) : "an empty element"}`]);
  }
  for (const dialog of document.querySelectorAll("dialog[open]"))
    if (dialog.scrollWidth > dialog.clientWidth + SLACK) faults.push(["sideways", "the dialog"]);
  // Nobody can scroll to the end of a fixed bar.
  for (const text of texts.filter((text) => styleOf(text.place.layer).position === "fixed" && isBeyond(text)))
    faults.push(["cut", quote(text)]);
  return faults;
}
