// Several files as one tar archive. A Blob only refers to its parts, so the browser copies no file and keeps none in memory.

const BLOCK = 512;
const encode = (/** @type {string} */ text) => new TextEncoder().encode(text);
const padding = (/** @type {number} */ length) => new Uint8Array(-length & (BLOCK - 1));

/**
 * The header of one member, in the format of GNU tar.
 * @param {Uint8Array} name @param {number} size @param {string} type
 */
function header(name, size, type) {
  const block = new Uint8Array(BLOCK);
  /** @param {number} offset @param {number} digits @param {number} value */
  const octal = (offset, digits, value) => block.set(encode(value.toString(8).padStart(digits, "0")), offset);
  block.set(name.subarray(0, 100));
  octal(100, 7, 0o644);
  octal(108, 7, 0);
  octal(116, 7, 0);
  if (size < 8 ** 11) {
    octal(124, 11, size);
  } else {
    // From 8 GiB on, the size is a binary number.
    block[124] = 0x80;
    new DataView(block.buffer).setBigUint64(128, BigInt(size));
  }
  octal(136, 11, 0);
  block.set(encode(`        ${type}`), 148);
  block.set(encode("ustar  "), 257);
  octal(148, 6, block.reduce((sum, byte) => sum + byte, 0));
  block[154] = 0;
  return block;
}

/** @param {File[]} files */
export function tar(files) {
  const members = files.flatMap((file) => {
    const name = encode(file.name);
    const long = encode(`${file.name}\0`);
    const longName = name.length > 100 ? [header(encode("././@LongLink"), long.length, "L"), long, padding(long.length)] : [];
    return [...longName, header(name, file.size, "0"), file, padding(file.size % BLOCK)];
  });
  return new Blob([...members, new Uint8Array(2 * BLOCK)]);
}
