// The words for a disk that no machine has. It may still have the data of other people.
import { size } from "./words.js";

/** @param {{ owner?: string, group?: string }} object */
const owners = ({ owner, group }) => [owner && `owner ${owner}`, group && `group ${group}`].filter(Boolean).join(", ");

/**
 * "formerly ward1 (owner anna, group clinic)". Empty if the pool knows no such machine.
 * @param {API.Volume} volume
 */
export const formerUse = ({ formerUse: use }) =>
  use ? `formerly ${use.vm ?? "another machine"}${owners(use) && ` (${owners(use)})`}` : "";

/** @param {API.Volume} volume */
export const diskChoice = (volume) =>
  [volume.name, size(volume.sizeMiB), volume.kind === "disk" && (formerUse(volume) || owners(volume))].filter(Boolean).join(", ");

/**
 * The help below a field in which somebody has chosen this disk.
 * @param {API.Volume | undefined} volume
 */
export const diskCaution = (volume) =>
  volume?.formerUse && `This is a used disk: ${formerUse(volume)}. Everybody who uses the machine can read its data.`;
