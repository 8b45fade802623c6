// The fields that the form for a new machine and the form that edits one share. Their values have the names of the API.
import { html, useRef } from "../base/preact.js";
import { usePool } from "../base/pool.js";
import { Check, Field, SizeField, useFollowing } from "./dialog.js";

/**
 * @typedef {Pick<WithoutNull<API.ChangeMachine>, "name" | "description" | "memoryMiB" | "virtualCPUs" | "maximumMemoryMiB"
 *   | "maximumVirtualCPUs" | "bootOrder" | "preferredServers" | "protect" | "autostart" | "startOrder" | "startDelaySeconds">
 *   & WithoutNull<API.Limits>} Settings
 * @typedef {{ values: Settings, change: (some: Settings) => void, help?: { [Name in keyof Settings]?: string } }} Editing
 */

const PROTECTIONS = [["auto", "If its disks are shared"], ["on", "Always; refuse what prevents it"], ["off", "Never"]];
const BOOT_ORDERS = ["c", "cd", "dc", "d", "cn", "nc", "n"];
/** @type {Record<string, string>} */
const BOOT_DEVICES = { a: "floppy", c: "disk", d: "CD", n: "network" };

/** @param {string} [order] */
export const bootWords = (order) =>
  [...(order ?? "")].map((letter) => BOOT_DEVICES[letter] ?? letter).join(", then ").replace(/^./, (first) => first.toUpperCase());

/**
 * The properties of a field for a text or a choice. A link finds a field by `data-field`.
 * @template Values
 * @param {Values} values @param {(some: any) => void} change @param {keyof Values & string} name
 */
export const bound = (values, change, name) => ({
  "data-field": name,
  value: values[name] ?? "",
  onInput: (/** @type {On<Event, HTMLInputElement>} */ event) => change({ [name]: event.target.value }),
});

/**
 * The same for a check box.
 * @template Values
 * @param {Values} values @param {(some: any) => void} change @param {keyof Values & string} name
 */
export const ticked = (values, change, name) => ({
  "data-field": name,
  checked: Boolean(values[name]),
  onChange: (/** @type {On<Event, HTMLInputElement>} */ event) => change({ [name]: event.target.checked }),
});

/**
 * The listener is outside the field, so that the field can be empty while somebody types.
 * @param {Editing & { name: keyof Settings }} props
 */
function NumberField({ values, change, help, name, ...rest }) {
  /** @type {Ref<HTMLElement>} */
  const field = useRef();
  const input = () => field.current?.querySelector("input");
  const shown = () => (input()?.value ? Number(input()?.value) : undefined);
  useFollowing(/** @type {number | undefined} */ (values[name]), shown, () => {
    const element = input();
    if (element) element.value = String(values[name] ?? "");
  });
  return html`
    <div ref=${field} onInput=${() => change({ [name]: shown() })}>
      <${Field} type="number" data-field=${name} value=${values[name]} help=${help?.[name]} ...${rest} />
    </div>
  `;
}

/** @param {Editing & { name: keyof Settings }} props */
const MemoryField = ({ values, change, help, name, ...rest }) => html`
  <${SizeField}
    least=${32}
    data-field=${name}
    value=${values[name]}
    help=${help?.[name]}
    onAmount=${(/** @type {number} */ amount) => change({ [name]: amount })}
    ...${rest}
  />
`;

/** @param {Editing} props */
export const NameFields = ({ values, change, help, ...rest }) => html`
  <${Field}
    label="Name"
    required
    pattern="[A-Za-z0-9][A-Za-z0-9._\\-]*"
    title="Letters, digits, dots, hyphens and underscores"
    help=${help?.name}
    ...${bound(values, change, "name")}
    ...${rest}
  />
  <${Field} label="Description" maxlength="1024" ...${bound(values, change, "description")} />
`;

/** @param {Editing} props */
export const SizeFields = (props) => html`
  <div class="pair">
    <${MemoryField} label="Memory" name="memoryMiB" required ...${props} />
    <${NumberField} label="Virtual CPUs" name="virtualCPUs" min="1" required ...${props} />
  </div>
`;

/** @param {Editing} props */
export const MaximumFields = (props) => html`
  <div class="pair">
    <${MemoryField} label="Maximum memory" name="maximumMemoryMiB" ...${props} />
    <${NumberField} label="Maximum CPUs" name="maximumVirtualCPUs" min="1" ...${props} />
  </div>
`;

/** @param {Editing} props */
export const LimitFields = (props) => html`
  <div class="pair">
    <${NumberField} label="CPU cap, % of one CPU" name="cpuCap" min="0" required ...${props} />
    <${NumberField} label="CPU weight (usually 256)" name="cpuWeight" min="0" required ...${props} />
  </div>
  <div class="pair">
    <${NumberField} label="Each disk, requests/s" name="diskIOPS" min="0" required ...${props} />
    <${NumberField} label="Each disk, MiB/s" name="diskMiBPerSecond" min="0" required ...${props} />
  </div>
  <${NumberField} label="Each interface, Mb/s" name="interfaceMbps" min="0" required ...${props} />
`;

/**
 * `former`: the order without a choice. `standard`: the words for no choice, if there is no former order.
 * @param {Editing & { former?: string, standard?: string }} props
 */
export function BootField({ values, change, help, former, standard = "Not specified" }) {
  const orders = [...new Set([...BOOT_ORDERS, ...(former ? [former] : [])])].map((order) => [order, bootWords(order)]);
  const options = [...(former ? [] : [["", standard]]), ...orders];
  return html`<${Field} label="Boot order" options=${options} help=${help?.bootOrder} ...${bound(values, change, "bootOrder")} />`;
}

/**
 * Check boxes for some of `names`. A chosen name stays in view, also if its object is gone.
 * @param {{ legend: string, field: string, names: string[], chosen: string[], onChoice: (names: string[]) => void }} props
 */
export const Boxes = ({ legend, field, names, chosen, onChoice }) => html`
  <fieldset class="boxes">
    <legend>${legend}</legend>
    ${[...new Set([...names, ...chosen])].map((name) => html`
      <${Check}
        key=${name}
        label=${name}
        data-field=${field}
        checked=${chosen.includes(name)}
        onChange=${(event) => onChoice(event.target.checked ? [...chosen, name].sort() : chosen.filter((other) => other !== name))}
      />
    `)}
  </fieldset>
`;

/** @param {Editing} props */
export const ProtectionField = ({ values, change }) => html`
  <${Field} label="Restart elsewhere if its server fails" options=${PROTECTIONS} ...${bound(values, change, "protect")} />
`;

/** @param {Editing} props */
export const StartFields = ({ values, change }) => html`
  <${Boxes}
    legend="Preferred servers (none: all of them)"
    field="preferredServers"
    names=${usePool().list("servers").map(({ name }) => name)}
    chosen=${values.preferredServers ?? []}
    onChoice=${(/** @type {string[]} */ preferredServers) => change({ preferredServers })}
  />
  <${Check} label="Start it again after its server was off" ...${ticked(values, change, "autostart")} />
  <div class="pair">
    <${NumberField}
      label="Start order"
      name="startOrder"
      min="0"
      max="9"
      required
      help=${{ startOrder: "From 0 (first) to 9 (last)." }}
      ...${{ values, change }}
    />
    <${NumberField}
      label="Delay in seconds"
      name="startDelaySeconds"
      min="0"
      max="600"
      required
      help=${{ startDelaySeconds: "Until the next order begins." }}
      ...${{ values, change }}
    />
  </div>
`;
