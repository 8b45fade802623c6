// One stream for all tabs of this browser.
import { PoolFeed } from "./feed.js";

/** @type {Set<MessagePort>} */
const ports = new Set();
const feed = new PoolFeed((message) => ports.forEach((port) => port.postMessage(message)));

self.addEventListener("connect", (/** @type {MessageEvent} */ { ports: [port] }) => {
  ports.add(port);
  port.onmessage = (/** @type {MessageEvent<FeedCommand>} */ { data }) => {
    if (data.command === "start") feed.start(data.features);
    if (data.command === "reconnect") feed.reconnect();
    if (data.command === "complete") feed.readRest();
    if (data.command === "stop") {
      feed.stop();
      feed.report("signed-out");
    }
    if (data.command === "leave") {
      ports.delete(port);
      // The tabs have found a better way (see pool.js).
      if (!ports.size && feed.state === "lost") feed.stop();
    }
    if (data.command === "join") {
      if (feed.state === "signed-out") feed.start(data.features, data.first);
      else port.postMessage({ state: feed.state, change: feed.whole() });
    }
  };
});
