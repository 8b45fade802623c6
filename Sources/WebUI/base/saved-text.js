// The text of a file that a person has saved.

const MOST_BYTES = 2 ** 20;

/**
 * Reads UTF-8, or the encoding that a byte order mark names. `File.text` would ignore the mark of UTF-16.
 * @param {File} file
 * @returns {Promise<{ text?: string, refusal?: string }>}
 */
export async function savedText(file) {
  if (file.size > MOST_BYTES) return { refusal: `${file.name} is larger than 1 MiB. Check that you chose the right file.` };
  const reader = new FileReader();
  await new Promise((resolve) => {
    reader.addEventListener("loadend", resolve);
    reader.readAsText(file);
  });
  const text = reader.result;
  if (typeof text !== "string") return { refusal: `${file.name} cannot be read. Check its permissions.` };
  // The browser replaces each byte that it cannot decode.
  if (text.includes("\uFFFD") || text.includes("\0")) {
    return { refusal: `${file.name} is no text in UTF-8, or in UTF-16 with a byte order mark. Save it as UTF-8.` };
  }
  return { text: text.replaceAll("\r\n", "\n") };
}
