// The firmware and the operating system of a machine or a template.
import { html } from "../base/preact.js";
import { Field } from "./dialog.js";

/** @typedef {Pick<API.Machine, "firmware" | "os">} Hardware */

export const FIRMWARES = { bios: "BIOS", uefi: "UEFI" };
export const SYSTEMS = { linux: "Linux", windows: "Windows", other: "Another system" };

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
 * `former`: the values without a choice. `standard`: the words for no choice, if there is no former value.
 * @param {{ chosen: Hardware, former?: Hardware, standard?: string, change: (some: Hardware) => void }} props
 */
export function HardwareFields({ chosen, former = {}, standard = "Not specified", change }) {
  /** @param {keyof Hardware} name @param {Record<string, string>} words */
  const bind = (name, words) => ({
    value: chosen[name] || former[name] || "",
    options: [...(former[name] ? [] : [["", standard]]), ...Object.entries(words)],
    onChange: (/** @type {On<Event, HTMLSelectElement>} */ event) => change({ [name]: event.target.value }),
  });
  return html`
    <div class="pair">
      <${Field} label="Operating system" help="Windows gets hardware that suits it." ...${bind("os", SYSTEMS)} />
      <${Field} label="Firmware" help="A guest boots only with the one that it was installed with." ...${bind("firmware", FIRMWARES)} />
    </div>
  `;
}
