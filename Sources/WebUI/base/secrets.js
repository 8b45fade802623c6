// Tokens are made here. The pool gets only their digest, so it cannot lose them.
import { part, request } from "./api.js";

/** A new random token, and the SHA-256 of its text. */
export async function makeToken() {
  const bytes = crypto.getRandomValues(new Uint8Array(32));
  const text = btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replace(/=+$/, "");
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)));
  return { text, digest: [...digest].map((byte) => byte.toString(16).padStart(2, "0")).join("") };
}

/**
 * Adds a token to an account, and returns its text. It cannot be shown again.
 * @param {string} account @param {Omit<API.AddToken, "tokenDigest">} fields
 */
export async function addToken(account, fields) {
  const { text, digest } = await makeToken();
  await request("POST", `/accounts/${part(account)}/tokens`, { body: { ...fields, tokenDigest: digest } });
  return text;
}
