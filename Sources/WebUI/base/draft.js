// What people have typed into a long form. It survives a reload of the page, and ends with the tab or the log-out.
import { useState } from "./preact.js";
import { useSession } from "./session.js";

const PREFIX = "draft: ";

/** Returns the fields, a function that changes some of them, and one that forgets them. */
export function useDraft(name, beginning = {}) {
  const place = `${PREFIX}${name} of ${useSession().account.name}`;
  const [fields, set] = useState(() => ({ ...beginning, ...JSON.parse(sessionStorage.getItem(place) ?? "{}") }));
  const change = (some) =>
    set((old) => {
      const next = { ...old, ...some };
      sessionStorage.setItem(place, JSON.stringify(next));
      return next;
    });
  return [fields, change, () => sessionStorage.removeItem(place)];
}

export function forgetDrafts() {
  for (const place of Object.keys(sessionStorage)) if (place.startsWith(PREFIX)) sessionStorage.removeItem(place);
}
