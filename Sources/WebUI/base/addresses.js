// Addresses and keys in the texts that people type.

/**
 * The values of a field that takes several, with commas or spaces between them.
 * @param {string} [text]
 */
export const listOf = (text) => (text ?? "").split(/[\s,]+/).filter(Boolean);

/**
 * The lines of a field that are not empty.
 * @param {string} [text]
 */
export const linesOf = (text) => (text ?? "").split("\n").map((line) => line.trim()).filter(Boolean);

/**
 * The values that only the first list has.
 * @param {string[]} values @param {string[]} others
 */
export const without = (values, others) => values.filter((value) => !others.includes(value));

/**
 * A function that finds the IP or MAC address of a machine that contains a word. Undefined if the word is no part of an address.
 * The word needs a dot or a colon, because names such as "db" or "01" also occur in many addresses.
 * @param {string} word in lower case
 * @returns {((machine: API.Machine) => string | undefined) | undefined}
 */
export function addressFinder(word) {
  // Windows writes a MAC address with hyphens.
  const wanted = /^([0-9a-f]{2}-){5}[0-9a-f]{2}$/.test(word) ? word.replaceAll("-", ":") : word;
  if (!/^[0-9a-f]*[.:][0-9a-f.:]*$/.test(wanted)) return undefined;
  return ({ addresses = [], requirements }) => {
    const all = [...addresses, ...requirements.interfaces.map(({ mac }) => mac)];
    return all.includes(wanted) ? wanted : all.find((address) => address?.includes(wanted));
  };
}

/**
 * The IP addresses of a machine. One that its guest was not seen to use is only reserved.
 * @param {{ addresses?: string[], reservedAddresses?: string[] }} machine
 */
export const markedAddresses = ({ addresses = [], reservedAddresses = [] }) =>
  addresses.map((address) => (reservedAddresses.includes(address) ? `${address} (reserved)` : address));
