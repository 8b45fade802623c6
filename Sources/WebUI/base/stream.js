// The way from the PoolFeed to this tab: through the worker that all tabs share or, if that cannot connect, without it.
import { get } from "./api.js";
import { PoolFeed } from "./feed.js";

/** The time for an answer of the worker. After it, the tab looks for itself whether the server answers. */
const TIMEOUT = 2000;
/** The same after a move of the pool's address, when the new server has already answered this tab. */
const MOVE_TIMEOUT = 500;
/** @param {number} milliseconds */
const pause = (milliseconds) => new Promise((end) => setTimeout(end, milliseconds));

/**
 * A feed for this tab alone. A hidden tab closes its stream, because browsers open only six connections to a server.
 * @param {(message: FeedMessage) => void} receive
 * @returns {(message: FeedCommand) => void}
 */
function openOwnStream(receive) {
  const feed = new PoolFeed((message) => {
    receive(message);
    // A tab that is hidden already gets no event.
    if (message.change && document.hidden) feed.pause();
  });
  document.addEventListener("visibilitychange", () => (document.hidden ? feed.pause() : feed.resume()));
  return (message) => {
    if (message.command === "stop") feed.stop();
    else if (message.command === "reconnect") feed.reconnect();
    else if (message.command === "complete") feed.readRest();
    else if ("features" in message) feed.start(message.features, message.first);
  };
}

/**
 * Returns the function that sends a command to the feed. `receive` gets its messages, and `hasLists()` is true after the first lists.
 *
 * Chromium does not tell workers that somebody has accepted the certificate of the pool. A worker can then only use connections that a tab
 * has opened before. So if the server answers the tab but not the worker, the tab opens a stream of its own.
 * @param {(message: FeedMessage) => void} receive
 * @param {() => boolean} hasLists
 * @returns {(message: FeedCommand) => void}
 */
export function openStream(receive, hasLists) {
  if (!window.SharedWorker) return openOwnStream(receive);
  const worker = new SharedWorker(new URL("feed-worker.js", import.meta.url), { type: "module", name: "ovm" });
  const { port } = worker;
  /** @type {(message: FeedCommand) => void} */
  let own;
  /** @type {ConnectionState} */
  let state = "loading";
  /** @type {Session["features"]} */
  let features;
  /** @type {FirstPage | undefined} */
  let first;
  /** @type {object | undefined} */
  let check;
  let isBroken = false;
  /** True from a move until the worker has connected again. */
  let hasMoved = false;

  /**
   * Leaves the worker if the server answers this tab, unless a message of the worker ends the check.
   * @param {number} after
   */
  const begin = async (after) => {
    const present = (check = {});
    await pause(after);
    for (let isAnswered = false; !isAnswered; ) {
      if (present !== check) return;
      isAnswered = await get("/session").then(
        () => true,
        () => false,
      );
      if (!isAnswered && present === check) receive({ state: "lost" });
      // After a restart of the server, the worker needs a moment to connect again.
      if (!isAnswered || (state === "lost" && hasLists() && !hasMoved)) await pause(TIMEOUT);
    }
    if (present !== check) return;
    port.onmessage = null;
    port.postMessage({ command: "leave" });
    own = openOwnStream(receive);
    own({ command: "start", features, first: hasLists() ? undefined : first });
  };
  port.onmessage = (/** @type {MessageEvent<FeedMessage>} */ { data }) => {
    // Another tab may have logged in before this one.
    if (!features) return;
    const wasLost = state === "lost";
    state = data.state ?? state;
    if (data.state === "connected") hasMoved = false;
    // The lists arrive while the state is still "lost", and the worker does not send them again.
    if (data.change) receive({ change: data.change });
    // Without any data, only the check knows whether the server answers.
    if (data.state && (state !== "lost" || hasLists())) receive({ state });
    if (state === "loading") begin(TIMEOUT);
    else if (state !== "lost") check = undefined;
    else if (!wasLost) begin(0);
  };
  worker.onerror = () => {
    isBroken = true;
    // Before somebody has logged in, there is nothing to read.
    if (features && !own) begin(0);
  };
  window.addEventListener("pagehide", () => port.postMessage({ command: "leave" }));
  window.addEventListener("pageshow", (event) => event.persisted && location.reload());
  return (message) => {
    if (own) return own(message);
    if (message.command === "reconnect") {
      hasMoved = true;
      begin(MOVE_TIMEOUT);
    } else if ("features" in message) {
      ({ features, first } = message);
      state = "loading";
      begin(isBroken ? 0 : TIMEOUT);
    }
    return port.postMessage(message);
  };
}
