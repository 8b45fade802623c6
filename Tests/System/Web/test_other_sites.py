"""Pages of other sites, in the browser of somebody who is logged in: they can do nothing."""
import json

import pytest
from playwright.sync_api import expect

# All ways in which a page can send requests. Each returns whether the page got an answer that it can read.
ATTACK = """async (target) => {
  const options = { method: "POST", credentials: "include" };
  const json = { "Content-Type": "application/json" };
  const ways = {
    read: () => fetch(`${target}v1/vms`, { credentials: "include" }),
    stop: () => fetch(`${target}v1/vms/web01/stop`, { ...options, headers: json, body: "{}" }),
    stopBlindly: () => fetch(`${target}v1/vms/web01/stop`, { ...options, mode: "no-cors" }).then(() => Promise.reject()),
    stopWithText: () => fetch(`${target}v1/vms/web01/stop`, { ...options, mode: "no-cors", body: "{}" }).then(() => Promise.reject()),
    logOut: () => fetch(`${target}v1/session`, { ...options, method: "DELETE" }),
    logIn: () => fetch(`${target}v1/session`, { ...options, headers: json, body: '{"token": "mine"}' }),
    console: () => new Promise((open, close) => {
      const socket = new WebSocket(`${target.replace("https", "wss")}v1/vms/web01/console`);
      Object.assign(socket, { onopen: open, onerror: close });
    }),
    frame: () => new Promise((open, close) => {
      const frame = document.body.appendChild(Object.assign(document.createElement("iframe"), { src: `${target}ui/` }));
      frame.onload = () => (frame.contentDocument === null ? close() : open());
    }),
  };
  const found = [];
  for (const [name, way] of Object.entries(ways)) await way().then(() => found.push(name), () => {});
  const form = document.body.appendChild(document.createElement("form"));
  Object.assign(form, { method: "POST", action: `${target}v1/vms/web01/stop`, enctype: "text/plain", target: "other" });
  const other = document.body.appendChild(Object.assign(document.createElement("iframe"), { name: "other" }));
  await new Promise((end) => { other.onload = end; form.submit(); });
  return found;
}"""


# The second one is another port of the same computer. Browsers send the cookie from there too.
@pytest.mark.parametrize("origin", ["https://evil.example/", "https://127.0.0.1:9/"])
def test_a_page_of_another_site_can_do_nothing(tab, pool, origin):
    screen = tab()
    # The page of the machine would open its screen for a picture, and that is an event too.
    page = screen.open("vms")
    expect(page.get_by_role("link", name="web01", exact=True)).to_be_visible()
    events = lambda: json.loads(pool.run("event", "ls", "--object", "vm/web01", "-o", "json"))["events"]
    before = events()
    other = page.context.new_page()
    other.route(f"{origin}**", lambda route: route.fulfill(content_type="text/html", body="<p>Win a prize!"))
    other.goto(origin)
    assert other.evaluate(ATTACK, pool.address) == []
    assert events() == before
    screen.open("vms/web01")
    expect(page.get_by_role("button", name="Stop")).to_be_enabled()
