#!/usr/bin/env python3
"""Measures the web UI in Chromium: 10,000 virtual machines in a real pool, and 200 changes in a second.

usage: pages.py PROGRAM [--machines 10000] [--changes 200] [--repeats 7] [--json FILE]

Each figure is the time from a click or a key until the next picture that shows its effect. Three agents, the browser and the client that makes the
changes share this computer, so look at the column "others" of the other benchmarks before you compare two runs.
"""
import argparse, json, os, re, statistics, sys, tempfile, threading, time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE), str(HERE.parent / "Web")]
import bench  # noqa: E402
from conftest import Screen, eventually, launch  # noqa: E402
from playwright.sync_api import sync_playwright  # noqa: E402
from test_screens import FOLLOW  # noqa: E402
from test_speed import MEASURE, STEPS, TIMEOUT  # noqa: E402

# Each client waits for its answer. A few of them would not keep the rate while the browser uses the processors.
CHANGERS = 10
# Playwright's own way to wait adds its scripts to the new page first, which takes longer than some steps. So the page itself takes the time.
FIRST_ROW = """() => {
  const look = () => requestAnimationFrame(() =>
    document.querySelector("[data-row='0']") ? requestAnimationFrame(() => console.info(`first row ${performance.now()}`)) : look());
  look();
}"""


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


def measure(pool, options):
    with sync_playwright() as playwright:
        browser = launch(playwright)
        context = browser.new_context(viewport={"width": 1360, "height": 860}, ignore_https_errors=True)
        address = pool.url(False) + "/"
        name, password = re.search(r"name: +(\S+)\n +password: +(\S+)", pool.story).groups()
        answer = context.request.post(f"{address}v1/session", data={"name": name, "password": password})
        if not answer.ok:
            sys.exit(answer.text())
        screen = Screen(context, address)
        page, times = screen.page, {name: [] for name in ["first page", *STEPS]}
        page.add_init_script(f"({FIRST_ROW})()")

        def shown():
            """The number of machines in the heading. The demonstration has some machines too."""
            return page.text_content(".heading .note").split()[0]

        for _ in range(options.repeats):
            with page.expect_console_message(lambda message: message.text.startswith("first row"), timeout=60000) as message:
                page.goto(f"{address}ui/vms")
            times["first page"].append(float(message.value.text.split()[2]))
            # Otherwise the server would still create the lists of the former page during the next measurement.
            eventually(lambda: int(shown().replace(",", "")) >= options.machines, 60)
        total = shown()
        for _ in range(options.repeats):
            for name, (act, test) in STEPS.items():
                times[name].append(page.evaluate(MEASURE, {"act": act, "test": test.replace("10,000", total), "limit": TIMEOUT}))
        for steps in [*(other_screens(page, turn) for turn in range(options.repeats)), moments(page, pool, options.repeats)]:
            for name, act, test in steps:
                times.setdefault(name, []).append(page.evaluate(MEASURE, {"act": act, "test": test, "limit": TIMEOUT}))
        browser.close()
        return {name: {"median": round(statistics.median(found), 1), "worst": round(max(found), 1)} for name, found in times.items()}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--machines", type=int, default=10000)
    parser.add_argument("--changes", type=int, default=200)
    parser.add_argument("--repeats", type=int, default=7)
    parser.add_argument("--json")
    options = parser.parse_args()
    pool = bench.Pool(os.path.abspath(options.program), tempfile.mkdtemp(prefix="ovm-bench-"))
    end = threading.Event()
    try:
        machines = bench.fill(pool, options.machines)
        made = []
        changers = [threading.Thread(target=lambda first=first: made.append(change(pool, machines, options.changes / CHANGERS, first, end)))
                    for first in (number * machines // CHANGERS for number in range(CHANGERS))]
        began = time.monotonic()
        for changer in changers:
            changer.start()
        try:
            times = measure(pool, options)
        finally:
            end.set()
            for changer in changers:
                changer.join()
        rate = sum(made) / (time.monotonic() - began)
        print(f"{options.machines:,} virtual machines, {rate:.0f} changes per second")
        for name, found in times.items():
            print(f"{name:<20} median {found['median']:>7.1f} ms   worst {found['worst']:>7.1f} ms")
        if options.json:
            json.dump({"changesPerSecond": rate, "milliseconds": times}, open(options.json, "w"), indent=2)
    finally:
        pool.stop()


if __name__ == "__main__":
    main()
