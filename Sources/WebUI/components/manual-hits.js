// The results from the manual, for the palette and for the manual's own field.
import { html, useEffect, useMemo, useState } from "../base/preact.js";
import { searchManual } from "../base/manual-search.js";

/** @typedef {import("../base/manual-search.js").Hit} Hit */

/** @type {import("../base/manual-search.js").Page[] | null} */
let index = null;
let failures = 0;

async function readIndex() {
  // A browser remembers a failed import, so a retry needs another address.
  const address = new URL(`../manual/search-index.js${failures ? `?retry=${failures}` : ""}`, import.meta.url);
  try {
    index = (await import(address.href)).default;
  } catch {
    failures += 1;
  }
}

/**
 * Reads the index when the question has two characters. After a failure, the next change of the question retries.
 * @param {string} question @param {number} limit
 * @returns {{ hits: Hit[], state: "idle" | "reading" | "failed" | "done" }}
 */
export function useManualHits(question, limit) {
  const [hasFailed, setHasFailed] = useState(false);
  const [pages, setPages] = useState(index);
  const isAsked = question.trim().length > 1;
  useEffect(() => {
    if (!isAsked || pages) return;
    setHasFailed(false);
    readIndex().then(() => (index ? setPages(index) : setHasFailed(true)));
  }, [question]);
  const hits = useMemo(() => (isAsked && pages ? searchManual(pages, question, limit) : []), [question, pages]);
  if (!isAsked) return { hits, state: "idle" };
  if (pages) return { hits, state: "done" };
  return { hits, state: hasFailed ? "failed" : "reading" };
}

/** @param {{ hit: Hit }} props */
export function ManualHit({ hit: { title, heading, excerpt } }) {
  return html`
    <div class="manual-hit">
      <b>${title}${heading && ` › ${heading}`}</b>
      <p>${excerpt.map((text, at) => (at % 2 ? html`<mark>${text}</mark>` : text))}</p>
    </div>
  `;
}
