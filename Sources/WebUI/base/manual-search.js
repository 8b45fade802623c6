// Finds and ranks the sections of the manual. The manual is small, so each search reads all of its text.
import { parseQuestion } from "./manual-terms.js";

/** What a match counts in each place. Many matches in the text of a section approach 1. */
const WORTH = { title: 2.8, heading: 1.6, description: 0.8, pageTitle: 0.8 };
/** What the question as a whole adds. */
const BONUS = { fit: 1.5, phrase: 0.5, definition: 1.5, answeringHeading: 2.3, answeringTitle: 4.5 };
/** Somebody who types code wants the reference. This replaces the weight of its pages. */
const CODE_WEIGHT = 1.1;
/** A section may lack words, if it has this share of what the most complete section has. */
const ENOUGH = 0.6;
/** What a synonym or a longer word counts, compared with the typed word. */
const SIMILAR = 0.65;
/** Each further section of a page counts this much less, so that a long page leaves room for others. */
const REPEAT = 0.7;
/** In characters. */
const USUAL_SECTION = 900;
const EXCERPT = 170;
const EXCERPT_LEAD = 40;

/**
 * The index is a list of pages (manual_index.py). The heading of the first section is the title.
 * @typedef {{ name: string, weight: number, description: string, sections: Section[] }} Page
 */
/**
 * @typedef {object} Section
 * @property {string} anchor
 * @property {string} heading
 * @property {string} text a line for each paragraph, list item, line of code and row
 * @property {Record<number, string>} [rows] the anchors of the rows that are far from the heading, by their line
 */
/**
 * @typedef {object} Hit
 * @property {string} address
 * @property {string} title
 * @property {string} heading empty for the beginning of a page
 * @property {string[]} excerpt every second part is a match
 * @property {boolean} isComplete whether it has all words of the question
 */
/** @typedef {import("./manual-terms.js").Term} Term */
/** @typedef {import("./manual-terms.js").Question} Question */
/** @typedef {{ page: Page, section: Section }} Place */

const sum = (/** @type {number[]} */ numbers) => numbers.reduce((total, number) => total + number, 0);
/** @param {string} text @param {RegExp} pattern */
const has = (text, pattern) => text.search(pattern) >= 0;
/** @param {string} text @param {Term} term */
const strength = (text, { word, any }) => (has(text, any) ? (has(text, word) ? 1 : SIMILAR) : 0);
/** The name of the file is a second title, and often has the usual word for the subject. */
const fileOf = (/** @type {Page} */ { name }) => name.slice(name.lastIndexOf("/") + 1);
/** @param {{ score: number }} one @param {{ score: number }} other */
const byScore = (one, other) => other.score - one.score;

/**
 * How well a section matches one term: by itself, and by its page.
 * @param {Place} place @param {Term} term
 */
function match({ page, section }, term) {
  const [first] = page.sections;
  const similar = section.text.match(term.any)?.length ?? 0;
  const count = similar && SIMILAR * similar + (1 - SIMILAR) * (section.text.match(term.word)?.length ?? 0);
  const text = count / (count + 0.6 + (0.4 * section.text.length) / USUAL_SECTION);
  const title = strength(`${first.heading} ${fileOf(page)}`, term);
  const described = title ? 0 : WORTH.description * strength(page.description, term);
  if (section === first) return { own: text + WORTH.title * title + described / 2, inherited: described / 2 };
  const heading = strength(section.heading, term);
  return { own: text + WORTH.heading * heading, inherited: (heading ? 0 : WORTH.pageTitle * title) + described };
}

/**
 * The line with the most of the question. A line that begins with the question defines it, as in a glossary or a table of options.
 * @param {string} text @param {Question} question @param {number[]} shares
 */
function bestLine(text, { terms, phrase }, shares) {
  const lines = text.split("\n").map((line, number) => {
    const found = sum(terms.map((term, at) => shares[at] * strength(line, term)));
    const place = found ? line.search(phrase) : -1;
    const isDefinition = place === 0 && /^ ?[·:,/]/.test(line.replace(phrase, ""));
    const bonus = (place >= 0 && terms.length > 1 ? BONUS.phrase : 0) + (isDefinition ? BONUS.definition : 0);
    return { line, number, worth: found * (1 + bonus) };
  });
  return lines.reduce((best, line) => (line.worth > best.worth ? line : best));
}

/**
 * How much a heading and the question cover each other: "add server" fits "Add a server" better than "Add a newer server".
 * @param {string} heading @param {Question} question
 */
function fit(heading, { terms, phrase, marks, isCode }) {
  const size = (/** @type {string} */ text) => text.replace(/\b(?:an?|the)\b|\W/gi, "").length;
  const rest = isCode ? terms.reduce((text, { word }) => text.replace(word, ""), heading) : heading.replace(marks, "");
  const share = (size(heading) - size(rest)) / Math.max(1, size(heading));
  const known = terms.filter(({ any }) => has(heading, any)).length / terms.length;
  return share ** 2 * known + (terms.length > 1 && has(heading, phrase) ? BONUS.phrase : 0);
}

/**
 * Whether the title has the question, or the heading completes it: "restore one file" is "Restore from a backup › Get one file back".
 * @param {Place} place @param {Question} question
 */
function isAnswer({ page, section }, { terms, isCode }) {
  const [first] = page.sections;
  const patterns = terms.map(({ word, any }) => (isCode ? word : any));
  const missing = patterns.filter((pattern) => !has(`${first.heading} ${fileOf(page)}`, pattern));
  return missing.length ? missing.every((pattern) => has(section.heading, pattern)) : section === first;
}

/** @param {string} line @param {Question} question */
function excerptOf(line, { marks, phrase }) {
  const place = has(line, phrase) ? line.search(phrase) : line.search(marks);
  const start = place < 2 * EXCERPT_LEAD ? 0 : line.lastIndexOf(" ", place - EXCERPT_LEAD) + 1;
  // The first cell names the row.
  const lead = start ? `${line.slice(0, start).match(/^.{1,60}? · /)?.[0] ?? ""}… ` : "";
  const rest = line.slice(start);
  return (lead + (rest.length > EXCERPT ? `${rest.slice(0, EXCERPT).replace(/ \S*$/, "")} …` : rest)).split(marks);
}

/**
 * The sections with most of the question, each with its score and its best line.
 * @param {Place[]} places @param {Question} question
 */
function rate(places, question) {
  const found = places.map((place) => ({ ...place, matches: question.terms.map((term) => match(place, term)) }))
    .filter(({ matches }) => matches.some(({ own }) => own));
  // A rare word tells more than a common one.
  const counts = question.terms.map((_, at) => found.filter(({ matches }) => matches[at].own).length);
  const rarities = counts.map((count) => Math.log(1 + places.length / (1 + count)));
  const shares = rarities.map((rarity) => rarity / sum(rarities));
  const weighed = found.map(({ page, section, matches }) => {
    const worths = matches.map(({ own, inherited }, at) => (own + inherited) * shares[at]);
    return { page, section, worths, covered: sum(shares.filter((_, at) => worths[at])) };
  });
  const needed = ENOUGH * Math.max(...weighed.map(({ covered }) => covered));
  return weighed.filter(({ covered }) => covered >= needed).map(({ page, section, worths, covered }) => {
    const best = bestLine(section.text, question, shares);
    const isFirst = section === page.sections[0];
    const named = Math.max(fit(section.heading, question), isFirst ? fit(fileOf(page), question) : 0);
    const answer = isFirst ? BONUS.answeringTitle : BONUS.answeringHeading;
    const weight = question.isCode && page.name.startsWith("reference/") ? CODE_WEIGHT : page.weight;
    const bonus = BONUS.fit * named + (isAnswer({ page, section }, question) ? answer : 0);
    const score = weight * covered ** 3 * (sum(worths) + best.worth + bonus);
    return { page, section, best, score, isComplete: worths.every(Boolean) };
  });
}

/** @param {ReturnType<typeof rate>[number]} rated @param {Question} question @returns {Hit} */
function hitOf({ page, section, best, isComplete }, question) {
  const [first] = page.sections;
  // If the heading is the answer, the reader wants the section from its beginning.
  const isNamed = isAnswer({ page, section }, question);
  const line = (isNamed && section.text.split("\n").find((one) => has(one, question.marks))) || best.line;
  const description = section === first ? page.description : "";
  return {
    address: `/ui/assets/manual/${page.name}.html#${(!isNamed && section.rows?.[best.number]) || section.anchor}`,
    title: first.heading,
    heading: section === first ? "" : section.heading,
    excerpt: excerptOf(line || description, question),
    isComplete,
  };
}

/**
 * The best sections first.
 * @param {Page[]} pages @param {string} text @param {number} limit
 */
export function searchManual(pages, text, limit) {
  const places = pages.flatMap((page) => page.sections.map((section) => ({ page, section })));
  const question = parseQuestion(text, (pattern) => places.some(({ section }) => has(section.text, pattern)));
  return [...Map.groupBy(rate(places, question).sort(byScore), ({ page }) => page).values()]
    .flatMap((ofPage) => ofPage.map((rated, repeats) => ({ ...rated, score: rated.score * REPEAT ** repeats })))
    .sort(byScore)
    .slice(0, limit)
    .map((rated) => hitOf(rated, question));
}
