#!/usr/bin/env python3
"""Measures the web UI in Chromium: 5,000 virtual machines in a real pool, and 200 changes in a second.

usage: pages.py PROGRAM [--machines 5000] [--changes 200] [--repeats 7] [--only-ratios] [--json FILE]

The first steps take turns with a pool of 100 machines, which gives the ratios. No pointer moves there, so the page reads the other machines
only when it opens one.

Each figure is the time from a click or a key until the next picture that shows its effect. Three agents, the browser and the client that makes the
changes share this computer, so look at the column "others" of the other benchmarks before you compare two runs.
"""
import argparse, contextlib, os, re, statistics, sys, tempfile, threading, time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE), str(HERE.parent / "Web")]
import bench, ratios  # noqa: E402
from conftest import Screen, launch  # noqa: E402
from playwright.sync_api import sync_playwright  # noqa: E402
from test_screens import FOLLOW  # noqa: E402
from test_speed import MEASURE, STEPS, TIMEOUT  # noqa: E402

# Each client waits for its answer. A few of them would not keep the rate while the browser uses the processors.
CHANGERS = 10
# Playwright's own way to wait adds its scripts to the new page first, which takes longer than some steps. So the page itself takes the time.
FIRST_PAGE = """(total) => {
  const isThere = () => document.querySelector("[data-row='0']") && document.querySelector(".heading .note")?.textContent === total;
  const look = () => requestAnimationFrame(() =>
    isThere() ? requestAnimationFrame(() => console.info(`first page ${performance.now()}`)) : look());
  look();
}"""
SMALL_POOL = 100
GOALS = {"first page": 2, "back to the list": 2}


def change(pool, machines, rate, first, end):
    """Changes machines at this rate until `end` is set. Returns the number of changes."""
    client, began, count = bench.Client(pool), time.monotonic(), 0
    while not end.is_set():
        number = (first + count) * 7919 % machines
        kind = ("web", "db", "app", "build")[number % 4]
        client.send("PATCH", f"/v1/vms/{kind}{number:05}", {"startOrder": count % 10})
        count += 1
        time.sleep(max(0, began + count / rate - time.monotonic()))
    return count


def typed(selector, value):
    return f"""(() => {{ const field = document.querySelector("{selector}"); field.value = "{value}";
      field.dispatchEvent(new Event("input", {{ bubbles: true }})); }})()"""


def has_text(selector, text):
    return f'document.querySelector("{selector}")?.textContent.includes("{text}")'


def clicked(selector, text):
    return f'[...document.querySelectorAll("{selector}")].find((element) => element.textContent.includes("{text}")).click()'


def other_screens(page, turn):
    """Opens each screen, and yields the name, the action and the effect of its step."""

    def visit(path, selector):
        page.evaluate(FOLLOW, f"/ui/{path}")
        page.wait_for_selector(selector, timeout=60000)

    visit("settings", "[aria-label=Theme]")
    theme = ("Dark", "Light")[turn % 2]
    yield "theme", clicked("[aria-label=Theme] button", theme), has_text("[aria-label=Theme] [aria-pressed=true]", theme)
    page.click(".search")
    yield "search", typed(".palette input", "win2"), has_text("#palette-0", "win2003")
    page.keyboard.press("Escape")
    visit(f"vms/web{4 * turn:05}", ".overview")
    yield "requested state", clicked(".heading button", "Start"), "!" + has_text(".state .status", "Off")
    visit("new-machine?from=config", "textarea")
    for memory, text in ((900_000, "No server can start"), (64, "It would start on")):
        yield "explain while typing", typed("textarea", f"name = 'typed'; memory = {memory}"), has_text("main", text)
    visit("vms/web01", ".overview")
    yield "console text", clicked(".heading a", "Console"), has_text(".xterm-rows", "login:")


def moments(page, pool, repeats):
    """The same for the time slider. One pixel of it is about 20 entries."""
    shown = lambda: has_text(f".time-bar[aria-busy=false][data-at='{at}']", "Read-only")
    page.evaluate(FOLLOW, "/ui/vms")
    at = pool.ask("GET", "/v1/pool")["meta"]["index"] - 1000
    yield "link to a moment", f"({FOLLOW})('/ui/vms?at={at}')", shown()
    for _ in range(repeats):
        page.evaluate(FOLLOW, "/ui/history")
        page.wait_for_selector(".events")
        with page.expect_response("**/v1/pool/state?*"):
            yield "time slider, open", clicked(".filters button", "earlier moment"), 'document.querySelector(".time-bar[aria-busy=false]")'
    at = int(page.input_value(".time-bar input"))
    page.evaluate(FOLLOW, f"/ui/vms?at={at}")
    for name, distance in (("time slider, back", -20), ("time slider, forward", 20), ("time slider, far", -1000)):
        for _ in range(repeats):
            at = max(10, at + distance)
            yield name, typed(".time-bar input", at), shown()


class Site:
    """A pool with so many machines, and a tab that is logged in."""

    def __init__(self, pool, browser, total, rate):
        self.pool, self.total, self.rate = pool, total, rate
        self.created = bench.fill(pool, total)
        self.changes, self.seconds = [], 0
        self.address = pool.url(False) + "/"
        context = browser.new_context(viewport={"width": 1360, "height": 860}, ignore_https_errors=True)
        name, password = re.search(r"name: +(\S+)\n +password: +(\S+)", pool.story).groups()
        answer = context.request.post(f"{self.address}v1/session", data={"name": name, "password": password})
        if not answer.ok:
            sys.exit(answer.text())
        self.page = Screen(context, self.address).page
        self.page.add_init_script(f"({FIRST_PAGE})('{total:,} machines')")

    @contextlib.contextmanager
    def in_use(self):
        """Changes machines meanwhile. Afterwards the pool and the tab are quiet, and leave the processors to the other pool."""
        end, began = threading.Event(), time.monotonic()

        def run(number):
            self.changes.append(change(self.pool, self.created, self.rate / CHANGERS, number * self.created // CHANGERS, end))

        changers = [threading.Thread(target=run, args=(number,)) for number in range(CHANGERS)]
        for changer in changers:
            changer.start()
        try:
            yield
        finally:
            end.set()
            for changer in changers:
                changer.join()
            self.seconds += time.monotonic() - began
            self.page.goto("about:blank")

    def open_list(self):
        with self.page.expect_console_message(lambda message: message.text.startswith("first page"), timeout=TIMEOUT) as message:
            self.page.goto(f"{self.address}ui/vms")
        return float(message.value.text.split()[2])

    def time(self, act, test):
        return self.page.evaluate(MEASURE, {"act": act, "test": test.replace("10,000", f"{self.total:,}"), "limit": TIMEOUT})

    def first_steps(self):
        with self.in_use():
            first = self.open_list()
            self.page.wait_for_selector(".connection.live", timeout=TIMEOUT)
            machine = self.time(*STEPS["open a machine"])
            return {"first page": first, "first machine": machine, "back to the list": self.time(*STEPS["back"])}


def measure_ratios(small, large, options):
    # The first turn only fills the caches of the browser.
    turns = [[site.first_steps() for site in (small, large)] for _ in range(options.repeats + 1)][1:]
    medians = {name: [statistics.median(turn[place][name] for turn in turns) for place in (0, 1)] for name in turns[0][0]}
    return [ratios.bounded(f"{name}, {large.total:,} machines", "ms", many, f"{small.total} machines", few, most=GOALS.get(name))
            for name, (few, many) in medians.items()]


def measure_steps(site, options):
    times = {}
    with site.in_use():
        site.open_list()
        lists = ((name, *step) for _ in range(options.repeats) for name, step in STEPS.items())
        screens = (other_screens(site.page, turn) for turn in range(options.repeats))
        for steps in [lists, *screens, moments(site.page, site.pool, options.repeats)]:
            for name, act, test in steps:
                times.setdefault(name, []).append(site.time(act, test))
    return {name: {"median": round(statistics.median(found), 1), "worst": round(max(found), 1)} for name, found in times.items()}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--machines", type=int, default=5000)
    parser.add_argument("--changes", type=int, default=200)
    parser.add_argument("--repeats", type=int, default=7)
    parser.add_argument("--only-ratios", action="store_true", help="the other steps need 5,000 machines")
    parser.add_argument("--json")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        browser = launch(stack.enter_context(sync_playwright()))
        stack.callback(browser.close)
        sites = []
        for total in (SMALL_POOL, options.machines):
            pool = bench.Pool(os.path.abspath(options.program), stack.enter_context(tempfile.TemporaryDirectory(prefix="ovm-bench-")))
            stack.callback(pool.stop)
            sites.append(Site(pool, browser, total, options.changes))
        rows = measure_ratios(*sites, options)
        times = {} if options.only_ratios else measure_steps(sites[1], options)
    rates = [sum(site.changes) / site.seconds for site in sites]
    for site, rate in zip(sites, rates):
        print(f"{site.total:,} virtual machines, {rate:.0f} changes per second")
    ratios.show(rows)
    for name, found in times.items():
        print(f"{name:<20} median {found['median']:>7.1f} ms   worst {found['worst']:>7.1f} ms")
    ratios.save(options.json, rows, changesPerSecond=rates[1], milliseconds=times)


if __name__ == "__main__":
    main()
