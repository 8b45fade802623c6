// What people have typed into a long form. It survives a reload of the page, and ends with the tab or the log-out.
import { useState } from "./preact.js";
import { useSession } from "./session.js";
import { markAsKept } from "./typed.js";

const PREFIX = "draft: ";

/**
 * Returns the fields, a function that changes some of them, and one that forgets them.
 * @template {object} Fields
 * @param {string} name
 * @param {Fields} beginning
 * @param {string[]} secrets the fields that the browser must not store
 * @returns {[Fields, (some: Partial<Fields>) => void, () => void]}
 */
export function useDraft(name, beginning, secrets = []) {
  const place = `${PREFIX}${name} of ${useSession().account.name}`;
  /** @returns {object} */
  const read = () => ({ ...beginning, ...JSON.parse(sessionStorage.getItem(place) ?? "{}") });
  const [fields, setFields] = useState(read);
  const change = (/** @type {Partial<Fields>} */ some) => {
    if (!secrets.some((field) => field in some)) markAsKept();
    setFields((old) => {
      const next = { ...old, ...some };
      sessionStorage.setItem(place, JSON.stringify(next, (field, value) => (secrets.includes(field) ? undefined : value)));
      return next;
    });
  };
  return [/** @type {Fields} */ (fields), change, () => sessionStorage.removeItem(place)];
}

export function forgetDrafts() {
  for (const place of Object.keys(sessionStorage)) if (place.startsWith(PREFIX)) sessionStorage.removeItem(place);
}
