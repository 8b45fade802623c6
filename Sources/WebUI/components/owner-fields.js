// The group and the repository of something new.
import { html } from "../base/preact.js";
import { getAll } from "../base/api.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { size } from "../base/words.js";
import { useReading } from "./basics.js";
import { Field } from "./dialog.js";

/**
 * The group that the pool takes if a request names none.
 * @param {OpenSession} session
 */
export const usualGroup = ({ account }) => (account.groups.length === 1 ? account.groups[0] : undefined);

/**
 * It is absent if there is nothing to choose. A user in several groups must choose, unless `standard` has the words for no choice.
 * `isKept`: the object has a group already, and the pool cannot take that away.
 * @param {{ value?: string, standard?: string, isKept?: boolean }} props
 */
export function GroupField({ value, standard, isKept, ...rest }) {
  const session = useSession();
  const own = session.account.groups;
  const read = async () => (await getAll("/groups", "groups", { consistency: "stale" })).documents.map(({ name }) => name);
  const { value: all = own } = useReading(async () => (mayAct(session, "manager") ? read() : own), "groups");
  const chosen = value || (standard ? "" : (usualGroup(session) ?? ""));
  const isRequired = !standard && own.length > 1 && !mayAct(session, "manager");
  const none = standard || (isKept || (chosen && (isRequired || own.length === 1)) ? undefined : isRequired ? "Choose one" : "None");
  const options = [...(none ? [["", none]] : []), ...new Set([...all, ...(chosen ? [chosen] : [])])];
  return options.length > 1 && html`
    <${Field}
      label="Group"
      name="group"
      value=${chosen}
      options=${options}
      required=${isRequired}
      help="Its members have access, and its limits apply."
      ...${rest}
    />
  `;
}

/**
 * `standard`: the words for no choice. The field is absent if the pool has only one repository.
 * @param {{ value?: string, standard?: string }} props
 */
export function RepositoryField({ value = "", standard = "The pool chooses", ...rest }) {
  const options = usePool()
    .list("repositories")
    .map(({ name, freeMiB }) => [name, freeMiB === undefined ? name : `${name} (${size(freeMiB)} free)`]);
  // The list must show the choice that the form would send, also if that repository is gone.
  if (value && !options.some(([name]) => name === value)) options.push([value, value]);
  return options.length > 1 && html`
    <${Field} label="Repository" name="repository" value=${value} options=${[["", standard], ...options]} ...${rest} />
  `;
}

/**
 * The values of both fields in a request.
 * @param {Form} form
 */
export const ownerWish = (form) => ({ group: form.get("group") || undefined, repository: form.get("repository") || undefined });
