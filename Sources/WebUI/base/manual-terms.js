// Turns a question into patterns that find its words in the manual, also in other forms and under other names.

/** A longer question would only make the search slow. */
const MOST_TERMS = 10;
const MOST_LETTERS = 200;
const FILLERS = ("a an and are at be by can could do does for from get how i if in is it me my of on or our should that the there this " +
  "to want we what when where which who why will with you your").split(" ");
/** What operators type, and what the manual may write instead. The words of VMware and Proxmox are in the manual itself. */
const SYNONYMS = [
  ["vm", "virtual machine", "machine"],
  ["server", "host", "node"],
  ["pool", "cluster"],
  ["account", "user"],
  ["repository", "datastore"],
  ["backup", "back up"],
  ["login", "log in", "sign in"],
  ["rollback", "roll back", "revert"],
  ["single sign on", "sso", "oidc", "openid", "ldap", "active directory"],
  ["second factor", "two factor", "2fa", "mfa", "totp"],
  ["high availability", "ha"],
  ["migrate", "live migration"],
  ["maintenance", "maintenance mode"],
  ["forgot", "forgotten", "forget"],
  ["create", "new"],
  ["delete", "remove"],
  ["update", "upgrade", "patch"],
  ["resize", "grow", "extend"],
  ["mail", "email", "smtp"],
  ["certificate", "tls", "ssl"],
  ["licence", "license"],
];
const START = "(?<![a-z0-9])";
const END = "(?![a-z0-9])";
const PHRASES = SYNONYMS.flat().filter((name) => name.includes(" ")).map((name) => `${name.replaceAll(" ", "[ -]")}s?${END}`);
/** An option, a name with underscores, a phrase that has synonyms, or a word. None has a character with a meaning in a pattern. */
const TOKEN = new RegExp(`${START}--[a-z][a-z0-9-]*|[a-z0-9]+_\\w*|${PHRASES.join("|")}|[\\p{L}\\p{N}]+`, "gu");

/**
 * @typedef {object} Term
 * @property {RegExp} word the typed word, in all its forms
 * @property {RegExp} any the same, and also its synonyms and longer words that begin with it
 */

/** @param {string} word */
function stemOf(word) {
  const stem = word.replace(/(?<=...)(?:ie[sd]|ions?|ing|e[sd]?|y)$|(?<=.[^s])s$/, "");
  return stem === word ? word : stem.replace(/(?<=..)([gnpt])\1$/, "$1");
}

/**
 * The pattern for a word with its English endings: "copy" finds "copies", and "migration" finds "migrated".
 * @param {string} word
 */
function formsOf(word) {
  const stem = stemOf(word).replace(/[ -]/g, "[ -]");
  // "ha" must not find "has".
  if (stem.length < 3) return /[aeiou]$/.test(stem) ? `${stem}s{${word.length - stem.length}}${END}` : `${stem}s?${END}`;
  return `${stem}(?:e?s|e|y|ie[sd]|ions?|${stem.at(-1)}?(?:ed|ing))?${END}`;
}

const patternOf = (/** @type {string[]} */ choices) => new RegExp(`${START}(?:${choices.join("|")})`, "gi");

/** @param {string} token @param {(pattern: RegExp) => boolean} occurs @returns {Term} */
function termOf(token, occurs) {
  if (/^--|_/.test(token)) return { word: patternOf([`${token}(?![\\w-])`]), any: patternOf([`${token}[\\w-]*`]) };
  const forms = formsOf(token);
  const word = patternOf([forms]);
  const synonyms = SYNONYMS.find((group) => group.some((name) => stemOf(name) === stemOf(token.replaceAll("-", " ")))) ?? [];
  // A short word begins too many others. So it is a beginning only if it is no word itself.
  const longer = token.length > 3 || !(synonyms.length || occurs(word)) ? [`${token}[a-z0-9]*`] : [];
  return { word, any: patternOf([forms, ...synonyms.map(formsOf), ...longer]) };
}

/**
 * @typedef {object} Question
 * @property {Term[]} terms
 * @property {RegExp} phrase finds all terms in their order, with only fillers between them
 * @property {RegExp} marks finds each term, and keeps it in a `split`
 * @property {boolean} isCode whether it is a command, an option or a name with underscores
 */

/**
 * @param {string} question
 * @param {(pattern: RegExp) => boolean} occurs whether the manual has a match
 * @returns {Question}
 */
export function parseQuestion(question, occurs) {
  const text = question.slice(0, MOST_LETTERS).toLowerCase().trim().replace(/\s+/g, " ");
  const tokens = [...new Set(text.replace(/\w+n['’]t\b/g, "not").replace(/['’]s\b/g, "").match(TOKEN))];
  const telling = tokens.filter((token) => !FILLERS.includes(token));
  const terms = (telling.length ? telling : tokens).slice(0, MOST_TERMS).map((token) => termOf(token, occurs));
  const gap = `[ .-]+(?:(?:${FILLERS.join("|")}) ){0,2}`;
  const sources = terms.map(({ any }) => any.source);
  return {
    terms,
    phrase: new RegExp(sources.join(gap), "i"),
    marks: new RegExp(`(${sources.join("|")})`, "gi"),
    isCode: /^(?:ovm |--\S+$|\w+_\w*$)/.test(text),
  };
}
