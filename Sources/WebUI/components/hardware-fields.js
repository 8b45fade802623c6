// The firmware and the operating system of a machine or a template.
import { html } from "../base/preact.js";
import { Field } from "./dialog.js";

/** @typedef {Pick<API.Machine, "firmware" | "os">} Hardware */

export const FIRMWARES = { bios: "BIOS", uefi: "UEFI" };
export const CPU_MODES = { baseline: "Those that all servers have", host: "All of its own server" };
export const SYSTEMS = { linux: "Linux", windows: "Windows", other: "Another system" };
/**
 * Xen's `destroy` only ends the machine. Its disks stay.
 * @type {Record<API.Requirements["onCrash"], string>}
 */
export const CRASH_ACTIONS = {
  auto: "It starts again if it is protected",
  destroy: "It is switched off",
  restart: "It starts again",
  preserve: "It stays as it is, for an analysis",
  "coredump-destroy": "Its memory is stored, then it is switched off",
  "coredump-restart": "Its memory is stored, then it starts again",
};

/**
 * The values that somebody has chosen, and that differ from the former ones.
 * @param {Hardware} chosen @param {Hardware} [former]
 * @returns {Hardware}
 */
export const hardwareWish = ({ firmware, os }, former = {}) => ({
  firmware: firmware && firmware !== former.firmware ? firmware : undefined,
  os: os && os !== former.os ? os : undefined,
});

/**
 * `former`: the values without a choice. `standard`: the words for no choice, if there is no former value. `note`: further help.
 * @param {{ chosen: Hardware, former?: Hardware, standard?: string, note?: string, change: (some: Hardware) => void }} props
 */
export function HardwareFields({ chosen, former = {}, standard = "Not specified", note = "", change }) {
  /** @param {keyof Hardware} name @param {Record<string, string>} words */
  const bind = (name, words) => ({
    "data-field": name,
    value: chosen[name] || former[name] || "",
    options: [...(former[name] ? [] : [["", standard]]), ...Object.entries(words)],
    onChange: (/** @type {On<Event, HTMLSelectElement>} */ event) => change({ [name]: event.target.value }),
  });
  return html`
    <div class="pair">
      <${Field} label="Operating system" help=${`Windows gets hardware that suits it. ${note}`} ...${bind("os", SYSTEMS)} />
      <${Field} label="Firmware" help=${`A guest needs the one that it was installed with. ${note}`} ...${bind("firmware", FIRMWARES)} />
    </div>
  `;
}
