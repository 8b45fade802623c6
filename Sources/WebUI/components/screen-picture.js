// The picture of a machine's screen on its page. A click on it opens the display or the console.
import { html, useEffect, useLayoutEffect, useState } from "../base/preact.js";
import { part } from "../base/api.js";
import { hasConsole, hasDisplay, keepPicture, lookAt, pictureOf } from "../base/screen-pictures.js";
import { useSession } from "../base/session.js";
import { useTicks } from "../base/usage.js";
import { duration, machineStatus } from "../base/words.js";
import { IconButton } from "./basics.js";
import { Icon } from "./icon.js";

/** Somebody who only passes the page leaves no event in the history. */
const STAY = 1000;
/** A guest needs some time until it shows something. */
const BOOT = 5000;

/** @param {{ machine: API.Machine, detail?: API.Machine, view: PoolView }} props */
export function ScreenPicture({ machine, detail, view }) {
  const session = useSession();
  useTicks(5000);
  const [isLooking, setIsLooking] = useState(false);
  const [kept, setKept] = useState(/** @type {import("../base/screen-pictures.js").ScreenPicture | null} */ (null));
  // A console that closes leaves its picture only after this component has been drawn.
  useLayoutEffect(() => setKept(pictureOf(session, machine)), []);
  const runs = hasConsole(machine);
  const picture = runs && kept?.bootedAt === machine.bootedAt ? kept : undefined;
  const isDisplay = hasDisplay(machine, detail);
  const mayLook = runs && Boolean(detail) && !view.blockedReason && !isLooking;
  const look = async () => {
    setIsLooking(true);
    const sight = await lookAt(machine.name, isDisplay);
    setKept(keepPicture(session, machine, sight));
    setIsLooking(false);
  };
  const isDue = mayLook && !picture && machine.status === "Running" && !document.hidden;
  useEffect(() => {
    if (!isDue) return undefined;
    const timer = setTimeout(look, machine.bootedAt && Date.now() - Date.parse(machine.bootedAt) < BOOT ? BOOT : STAY);
    return () => clearTimeout(timer);
  }, [isDue]);
  if (!runs) {
    const { word, symbol } = machineStatus(machine);
    return html`<div class="screen-picture"><div class="glass dark" title=${word}><${Icon} name=${symbol} size=${32} /></div></div>`;
  }
  const kind = isDisplay ? "display" : "console";
  const age = picture ? Date.now() - picture.at : 0;
  const caption = isLooking || isDue ? "Looking …" : !picture ? "No picture yet" : age < 10000 ? "Just now" : `${duration(age)} ago`;
  return html`
    <div class="screen-picture">
      <a class="glass" href=${`/ui/vms/${part(machine.name)}/${kind}`} aria-label=${`Open the screen of ${machine.name}`}>
        ${picture?.image
          ? html`<img src=${picture.image} alt="" />`
          : picture?.text
            ? html`<pre aria-hidden="true">${picture.text}</pre>`
            : html`<${Icon} name=${kind} size=${32} />${picture && html`<span>${picture.failure ?? "The console has no output."}</span>`}`}
      </a>
      <div class="caption">
        <small>${caption}</small>
        <${IconButton} icon="reboot" kind="small" label="Take a new picture" disabled=${!mayLook} onClick=${look} />
      </div>
    </div>
  `;
}
