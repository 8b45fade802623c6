// xterm.js writes its colours into <style> elements. The page's policy refuses those, and the text would be black on black.
// The same rules are allowed through the object model. So xterm.js gets another element, which hands its text to a style sheet.
export function adoptStyles() {
  const create = document.createElement.bind(document);
  document.createElement = (/** @type {string} */ name) => {
    if (name !== "style") return create(name);
    const element = create("span");
    const sheet = new CSSStyleSheet();
    document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
    Object.defineProperty(element, "textContent", { set: (text) => sheet.replaceSync(text) });
    element.remove = () => {
      document.adoptedStyleSheets = document.adoptedStyleSheets.filter((other) => other !== sheet);
    };
    return element;
  };
  return () => {
    document.createElement = create;
  };
}
