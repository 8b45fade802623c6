// Sends a file in pieces (tus 1.0), so that a lost connection costs only the last piece.
import { Problem, part, request } from "./api.js";

const PIECE = 8 * 1024 * 1024;
const ATTEMPTS = 8;
const VERSION = { "Tus-Resumable": "1.0.0" };
/** @param {number} milliseconds */
const pause = (milliseconds) => new Promise((end) => setTimeout(end, milliseconds));

/** @param {Response} answer */
async function refusal(answer) {
  const isJSON = /json/.test(answer.headers.get("Content-Type") ?? "");
  return new Problem(isJSON ? await answer.json() : { title: answer.statusText, status: answer.status });
}

/**
 * Creates a volume from a file. `report` gets the share that has arrived, 0 to 1. After a failure, nothing of it stays.
 * @param {Blob} file @param {API.CreateVolume} fields @param {(share: number) => void} report @param {AbortSignal} [signal]
 */
export async function upload(file, fields, report, signal) {
  const volume = await request("POST", "/volumes", { body: { ...fields, upload: { bytes: file.size } } });
  try {
    await send(file, volume, report, signal);
    return volume;
  } catch (error) {
    // Without a connection, people can still delete the volume later.
    await request("DELETE", `/tasks/${part(volume.task)}`).catch(() => {});
    throw error;
  }
}

/** @param {Blob} file @param {API.Volume} volume @param {(share: number) => void} report @param {AbortSignal} [signal] */
async function send(file, volume, report, signal) {
  if (!volume.uploadTo)
    throw new Problem({
      title: "No server can receive the file now",
      detail: "Try again when a server with the repository is back.",
    });
  // The address names the server as other servers know it. This page may know it by another name, and may only send to its own server.
  const { host, pathname } = new URL(volume.uploadTo);
  let offset = 0;
  for (let failures = 0; offset < file.size; ) {
    try {
      const headers = { ...VERSION, "Content-Type": "application/offset+octet-stream", "Upload-Offset": String(offset) };
      const answer = await fetch(pathname, {
        method: "PATCH",
        redirect: "manual",
        headers,
        body: file.slice(offset, offset + PIECE),
        signal,
      });
      if (answer.type === "opaqueredirect")
        throw new Problem({
          title: "This server cannot store the file",
          detail: `Another server can. Open https://${host}/ui/storage and upload the file there.`,
        });
      if (answer.status >= 400 && answer.status !== 409 && answer.status < 500) throw await refusal(answer);
      if (!answer.ok) throw new Error(answer.statusText);
      offset = Number(answer.headers.get("Upload-Offset"));
      failures = 0;
      report(offset / file.size);
    } catch (error) {
      if (error instanceof Problem || error.name === "AbortError" || (failures += 1) > ATTEMPTS) throw error;
      await pause(1000 * failures);
      // The server knows how much of the last piece has arrived.
      const head = await fetch(pathname, { method: "HEAD", headers: VERSION, signal }).catch(() => undefined);
      if (head?.ok) offset = Number(head.headers.get("Upload-Offset"));
    }
  }
}
