// Pictures of the screens of machines. Each look at a screen is an event in the history, so the tab keeps its pictures until the log-out.
import { get, part } from "./api.js";

const PREFIX = "screen: ";
const MOST_PICTURES = 20;
const WIDTH = 640;
/** The last lines of a text console, and the characters of each. */
const [LINES, COLUMNS] = [14, 100];
const LONGEST_LOOK = 12000;

/**
 * `image` is a data URL. `bootedAt` names the run of the guest. A failure is kept too, so that the page does not try again by itself.
 * @typedef {{ image?: string, text?: string, failure?: string }} Sight
 * @typedef {Sight & { at: number, bootedAt?: string }} ScreenPicture
 */

/** @param {string} name @param {string} kind */
export const socketAddress = (name, kind) =>
  `${location.protocol === "https:" ? "wss" : "ws"}://${location.host}/v1/vms/${part(name)}/${kind}`;

const WITH_CONSOLE = ["Running", "Paused", "Frozen", "Pausing", "Unpausing", "ShuttingDown", "Rebooting", "Migrating", "Initializing"];
/** @param {API.Machine} machine */
export const hasConsole = ({ server, status }) => Boolean(server) && WITH_CONSOLE.includes(status);

/**
 * Xen gives an HVM guest a display unless its vm.cfg turns that off. Only the whole document (`detail`) has the vm.cfg.
 * @param {API.Machine} machine @param {API.Machine} [detail]
 */
export const hasDisplay = (machine, detail) =>
  Boolean(detail?.asksForDisplay) ||
  (machine.requirements.domainType === "hvm" && !/(^|;)\s*vnc\s*=\s*0/m.test(detail?.configuration ?? ""));

/** @param {OpenSession} session @param {API.Machine} machine */
const placeOf = (session, machine) => `${PREFIX}${machine.uuid} of ${session.account.name}`;
const places = () => Object.keys(sessionStorage).filter((place) => place.startsWith(PREFIX));
/** @param {string} place @returns {ScreenPicture | null} */
const stored = (place) => JSON.parse(sessionStorage.getItem(place) ?? "null");

export const forgetPictures = () => places().forEach((place) => sessionStorage.removeItem(place));

/** @param {OpenSession} session @param {API.Machine} machine */
export const pictureOf = (session, machine) => stored(placeOf(session, machine));

/** @param {OpenSession} session @param {API.Machine} machine @param {Sight} sight */
export function keepPicture(session, machine, sight) {
  const picture = { ...sight, at: Date.now(), bootedAt: machine.bootedAt };
  const known = places().map((place) => ({ place, at: stored(place)?.at ?? 0 }));
  for (const { place } of known.sort((a, b) => b.at - a.at).slice(MOST_PICTURES - 1)) sessionStorage.removeItem(place);
  try {
    sessionStorage.setItem(placeOf(session, machine), JSON.stringify(picture));
  } catch {
    // The storage is full, and the drafts of forms are more important.
    forgetPictures();
  }
  return picture;
}

/**
 * Undefined as long as a part of the screen has not arrived: the canvas is transparent there.
 * @param {HTMLCanvasElement | null} canvas
 * @returns {Sight | undefined}
 */
export function sightOfCanvas(canvas) {
  if (!canvas?.width || !canvas.height) return undefined;
  const width = Math.min(WIDTH, canvas.width);
  const height = Math.max(1, Math.min(WIDTH, Math.round((width * canvas.height) / canvas.width)));
  const small = Object.assign(document.createElement("canvas"), { width, height });
  const context = small.getContext("2d", { willReadFrequently: true });
  if (!context) return undefined;
  context.imageSmoothingQuality = "high";
  context.drawImage(canvas, 0, 0, width, height);
  return context.getImageData(width - 1, height - 1, 1, 1).data[3] ? { image: small.toDataURL("image/jpeg", 0.8) } : undefined;
}

/**
 * The last lines of the output of a guest, without the control sequences of its terminal.
 * @param {string} output
 * @returns {Sight}
 */
export function sightOfText(output) {
  const plain = output.slice(-8000).replace(/\x1b(\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*\x07?|[ -/]*[0-~])/g, "");
  // A carriage return begins the line again.
  const lines = plain.trimEnd().split("\n").map((line) => line.replace(/\r+$/, "").split("\r").at(-1) ?? "");
  return { text: lines.slice(-LINES).map((line) => line.replaceAll("\t", " ").replace(/\p{C}/gu, "").slice(0, COLUMNS)).join("\n") };
}

/**
 * Connects until the first whole picture is there. `shared` lets other viewers stay, and `viewOnly` sends neither keys nor the pointer.
 * @param {string} name
 * @returns {Promise<Sight>}
 */
async function lookAtDisplay(name) {
  const { default: RFB } = await import("../parts/novnc.js");
  const place = document.createElement("div");
  const screen = Object.assign(new RFB(place, socketAddress(name, "thumbnail"), { shared: true }), { viewOnly: true });
  let [timer, limit, isOpen] = [0, 0, true];
  const sight = await new Promise((end) => {
    screen.addEventListener("connect", () => {
      timer = setInterval(() => {
        const seen = sightOfCanvas(place.querySelector("canvas"));
        if (seen) end(seen);
      }, 100);
    });
    screen.addEventListener("credentialsrequired", () => end({ failure: "The display has a password." }));
    screen.addEventListener("disconnect", () => {
      isOpen = false;
      end({ failure: "The display could not be opened." });
    });
    limit = setTimeout(() => end({ failure: "The display sent no picture." }), LONGEST_LOOK);
  });
  clearInterval(timer);
  clearTimeout(limit);
  if (isOpen) screen.disconnect();
  return sight;
}

/**
 * Takes one look at the screen of a machine. The log of a text console needs no connection to the guest.
 * @param {string} name @param {boolean} isDisplay
 * @returns {Promise<Sight>}
 */
export const lookAt = (name, isDisplay) =>
  (isDisplay ? lookAtDisplay(name) : get(`/vms/${part(name)}/console/log`).then(sightOfText))
    .catch(({ message }) => ({ failure: message }));
