// A large pool begins with its first machines only. All screens but the list wait here for the others.
import { html, useLayoutEffect } from "../base/preact.js";
import { now, readAllMachines, useChanges } from "../base/pool.js";

export const MachinesLoading = () => html`
  <p class="note" role="status">Reading all machines …</p>
  <div class="skeleton"></div>
`;

/** @param {boolean} isNeeded */
export function useAllMachines(isNeeded) {
  useLayoutEffect(() => {
    if (isNeeded) readAllMachines();
  }, [isNeeded]);
}

/** @param {{ children: Drawing }} props */
export function WithAllMachines({ children }) {
  useChanges(now);
  useAllMachines(true);
  return now.lastName ? html`<${MachinesLoading} />` : children;
}
