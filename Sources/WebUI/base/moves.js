// Notices that the pool's address has moved. A server that has lost its power closes no connection, so the page has to ask.
import { get, moves } from "./api.js";

/** The time from one question to the next, and the limit for each. TCP would repeat a lost question too late. */
const PERIOD = 700;

/**
 * Asks for the answering server while `isWanted()`, and never ends.
 * @param {() => boolean} isWanted
 */
export function watchMoves(isWanted) {
  /** @type {number | undefined} */
  let server;
  let question = new AbortController();
  const ask = async () => {
    question.abort();
    // A hidden tab needs one answer, to compare with it later.
    if (!isWanted() || (document.hidden && server !== undefined)) return;
    question = new AbortController();
    const answer = await get("/master", { consistency: "stale" }, question.signal).catch(() => undefined);
    if (!answer) return;
    if (server !== undefined && server !== answer.answeredBy.id) moves.dispatchEvent(new Event("move"));
    server = answer.answeredBy.id;
  };
  setInterval(ask, PERIOD);
}
