// The browser's memory of unfinished uploads. A browser may refuse to store anything. The upload then works, but only until a reload.

/**
 * @typedef {object} UploadRecord
 * @property {string | undefined} pool
 * @property {string | undefined} account
 * @property {number} task
 * @property {string} volume
 * @property {API.Volume["kind"]} kind
 * @property {string} fileName
 * @property {number} bytes
 * @property {number} hashed the number of bytes that `digest` covers. The server never has more.
 * @property {string} digest
 * @property {boolean} [isCancelled] the pool has not confirmed it yet
 */

const PREFIX = "upload: ";
/** Browsers copy a file that a page stores. A larger copy would take too long, and could fill the disk. */
const LARGEST_COPY = 2 * 1024 ** 3;

/** @param {UploadRecord} record */
export const keyOf = ({ pool, task }) => `${PREFIX}${task} of ${pool}`;

/** @returns {UploadRecord[]} */
export const readRecords = () =>
  Object.entries(localStorage).filter(([key]) => key.startsWith(PREFIX)).map(([, text]) => JSON.parse(text));

/** @param {UploadRecord} record */
export function saveRecord(record) {
  try {
    localStorage.setItem(keyOf(record), JSON.stringify(record));
  } catch {
    // An older record would vouch for fewer bytes than the server has.
    localStorage.removeItem(keyOf(record));
  }
}

/**
 * Returns the result of the request, or nothing after a failure.
 * @param {IDBTransactionMode} mode @param {(files: IDBObjectStore) => IDBRequest} use
 * @returns {Promise<any>}
 */
const withCopies = (mode, use) =>
  new Promise((end, fail) => {
    const opening = indexedDB.open("uploads");
    opening.onupgradeneeded = () => opening.result.createObjectStore("files");
    opening.onerror = fail;
    opening.onsuccess = () => {
      try {
        const transaction = opening.result.transaction("files", mode);
        const sent = use(transaction.objectStore("files"));
        Object.assign(transaction, { oncomplete: () => end(sent.result), onabort: fail });
      } catch (error) {
        fail(error);
      }
      opening.result.close();
    };
  }).catch(() => undefined);

/**
 * Returns whether the browser has a copy now.
 * @param {UploadRecord} record @param {Blob} file
 */
export const saveCopy = async (record, file) =>
  file.size <= LARGEST_COPY && Boolean(await withCopies("readwrite", (files) => files.put(file, keyOf(record))));

/** @param {UploadRecord} record @returns {Promise<Blob | undefined>} */
export const readCopy = (record) => withCopies("readonly", (files) => files.get(keyOf(record)));

/** @param {UploadRecord} record */
export function forgetRecord(record) {
  localStorage.removeItem(keyOf(record));
  withCopies("readwrite", (files) => files.delete(keyOf(record)));
}

/** The next user of this browser must not find the files. */
export const forgetCopies = () => withCopies("readwrite", (files) => files.clear());
