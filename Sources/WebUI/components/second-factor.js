// The parts of a second factor that the login and the own account share: a new secret, the field for a code, and the recovery codes.
import { html, useEffect, useState } from "../base/preact.js";
import { Button } from "./basics.js";
import { Field } from "./dialog.js";

/** 160 random bits as base32. */
export const makeSecret = () =>
  [...crypto.getRandomValues(new Uint8Array(32))].map((byte) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"[byte % 32]).join("");

/**
 * Apps show a code with a space in its middle.
 * @param {FormDataEntryValue | null} typed
 */
export const readCode = (typed) => String(typed ?? "").replace(/\s/g, "");

/**
 * `isNew`: the code proves a new secret, so a recovery code does not count.
 * @param {{ isNew?: boolean }} props
 */
export const CodeField = ({ isNew, ...rest }) => html`
  <${Field}
    label="Code"
    name="code"
    required
    autocomplete="one-time-code"
    autocapitalize="none"
    spellcheck=${false}
    inputmode=${isNew ? "numeric" : "text"}
    maxlength="64"
    help=${isNew ? "The six digits that the app then shows." : "Six digits from your app, or a recovery code."}
    ...${rest}
  />
`;

/** A reader needs this many white modules around a QR code. */
const MARGIN = 4;

/** @param {string} text */
async function drawQRCode(text) {
  const { default: make } = await import("../parts/qrcode.js");
  const code = make(0, "M");
  code.addData(text);
  code.make();
  const places = [...Array(code.getModuleCount()).keys()];
  const squares = places.flatMap((y) => places.filter((x) => code.isDark(y, x)).map((x) => `M${x + MARGIN} ${y + MARGIN}h1v1h-1z`));
  return { path: squares.join(""), width: places.length + 2 * MARGIN };
}

/** @param {{ account: string, secret: string }} props */
export function NewSecret({ account, secret }) {
  const [picture, setPicture] = useState(/** @type {{ path: string, width: number } | false | null} */ (null));
  // The app shows the label, and people may have accounts in several pools.
  const label = account.includes("@") ? `${account} (${location.hostname})` : `${account}@${location.hostname}`;
  const address = `otpauth://totp/ovm:${encodeURIComponent(label)}?secret=${secret}&issuer=ovm`;
  useEffect(() => void drawQRCode(address).then(setPicture, () => setPicture(false)), [address]);
  return html`
    <div class="new-secret">
      <p>${picture === false ? "Type this key into an authenticator app." : "Scan this with an authenticator app, or type the key."}</p>
      ${picture !== false && html`
        <svg role="img" aria-label="QR code of the key" viewBox=${`0 0 ${picture?.width ?? 1} ${picture?.width ?? 1}`}>
          <path d=${picture?.path} />
        </svg>
      `}
      <code>${secret.match(/.{4}/g)?.join(" ")}</code>
    </div>
  `;
}

/** @param {{ account: string, codes: string[] }} props */
export function RecoveryCodes({ account, codes }) {
  const [word, setWord] = useState("Copy");
  const text = `Recovery codes of ${account} at ${location.host}. Each works once.\n\n${codes.join("\n")}\n`;
  const copy = () => navigator.clipboard.writeText(text).then(() => setWord("Copied"), () => setWord("Copying is blocked"));
  return html`
    <div class="recovery-codes">
      <p>If you lose your app, each of these codes logs you in once. Store them now. They are not shown again.</p>
      <ul class="code">
        ${codes.map((code) => html`<li key=${code}>${code}</li>`)}
      </ul>
      <div>
        <${Button} icon="copy" onClick=${copy}>${word}<//>
        <a class="button" download=${`recovery-codes-${account}.txt`} href=${`data:text/plain,${encodeURIComponent(text)}`}>Download</a>
      </div>
    </div>
  `;
}
