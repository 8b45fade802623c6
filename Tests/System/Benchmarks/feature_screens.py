"""Times each screen of the web UI with each of its tabs, for features.py. The tests of the layout visit the same addresses."""
import re

import every_screen
from conftest import launch
from playwright.sync_api import sync_playwright

# These objects of the benchmark's pool stand for those with long names.
NAMES = {every_screen.MACHINE: "web01", every_screen.long_name("off", 80): "subject", every_screen.SERVER: "bravo",
         every_screen.NETWORK: "shop"}
OPEN = f"""async (path) => {{
  const start = performance.now();
  ({every_screen.FOLLOW})(path);
  await ({every_screen.SETTLE})();
  return performance.now() - start;
}}"""


def visit(site):
    name, password = re.search(r"name: +(\S+)\n +password: +(\S+)", site.pool.story).groups()
    address = site.pool.url(False)
    with sync_playwright() as playwright:
        browser = launch(playwright, program="/usr/bin/chromium-headless-shell")
        context = browser.new_context(ignore_https_errors=True, viewport=every_screen.SIZES["desktop"])
        context.add_init_script(every_screen.COUNT_REQUESTS)
        assert context.request.post(f"{address}/v1/session", data={"name": name, "password": password}).ok
        page = context.new_page()
        page.goto(f"{address}/ui/servers")
        site.store("the first screen /ui/servers", page.evaluate(f"({every_screen.SETTLE})().then(() => performance.now())"))

        def show(path):
            milliseconds = page.evaluate(OPEN, path)
            heading = page.locator("h1").first.inner_text()
            assert heading != "This screen has an error", path
            if heading == "Not found":
                site.lacking.add(f"the screen {path}")
            else:
                site.store(f"the screen {path}", milliseconds)

        for path in every_screen.addresses():
            path = "/ui/" + "/".join(NAMES.get(part, part) for part in path.split("/"))
            show(path)
            for tab in [] if "?" in path else every_screen.other_tabs(page):
                show(f"{path}?tab={tab}")
        assert context.request.delete(f"{address}/v1/session").ok
        browser.close()
