#!/usr/bin/env python3
"""Visits every screen of a pool with long names. As a program, it writes their pictures as contact sheets: `make pictures`."""
import argparse
import base64
import os
import re
import tempfile
from pathlib import Path

from playwright.sync_api import sync_playwright

from conftest import Pool, Screen, launch, log_in
from large_pool import PAGES
from multiplied_pool import multiplied

SIZES = {"desktop": {"width": 1360, "height": 860}, "phone": {"width": 390, "height": 800}}


def long_name(beginning, length):
    """A name without a place for a line break."""
    return f"{beginning}_{'production_frankfurt_' * 5}"[:length - 2] + "01"


# The lengths are the limits of the API.
MACHINE, SERVER, NETWORK, GROUP = long_name("web", 80), long_name("bravo", 63), long_name("net", 15), long_name("group", 63)
# The screens that all.js does not have in its table, because their address has a name or a query.
ADDRESSES = {
    "PoolScreen": [""],
    "MachineScreen": [f"vms/{MACHINE}", f"vms/{long_name('off', 80)}", "vms/web01?tab=placement"],
    "NewMachineScreen": [f"new-machine?from={way}" for way in ("template", "iso", "import", "config")],
    "EditMachineScreen": [f"vms/{MACHINE}/edit"],
    "ConsoleScreen": [f"vms/{MACHINE}/console"],
    "DisplayScreen": [f"vms/{MACHINE}/display"],
    "ServerScreen": [f"servers/{SERVER}"],
    "NetworkScreen": [f"networks/{NETWORK}"],
}
COUNT_REQUESTS = """
const send = fetch;
window.openRequests = 0;
window.fetch = async (address, options) => {
  if (String(address).includes("/watch")) return send(address, options);
  window.openRequests += 1;
  try {
    const answer = await send(address, options);
    await answer.clone().arrayBuffer();
    return answer;
  } finally {
    window.openRequests -= 1;
  }
};
"""
# Also lays out the parts that the browser would skip outside the window.
PREPARE = COUNT_REQUESTS + """
const sheet = new CSSStyleSheet();
sheet.replaceSync("* { content-visibility: visible !important; transition: none !important; }");
document.adoptedStyleSheets.push(sheet);
"""
SETTLE = """async () => {
  for (let calm = 0, end = performance.now() + 60000; calm < 3; ) {
    if (performance.now() > end) throw new Error(`${location} does not finish loading`);
    await new Promise(requestAnimationFrame);
    calm = window.openRequests || !document.querySelector("h1") || document.querySelector(".skeleton") ? 0 : calm + 1;
  }
}"""
FOLLOW = "(path) => { history.pushState({}, '', path); dispatchEvent(new PopStateEvent('popstate', { state: {} })); }"


def addresses():
    source = (PAGES / "screens" / "all.js").read_text()
    listed = {screen: [path] for path, screen in re.findall(r'\["([\w-]+)", (\w+Screen)\]', source)} | ADDRESSES
    imported = set(re.findall(r"\w+Screen\b", "".join(re.findall(r"import \{(.*?)\}", source, re.DOTALL))))
    assert imported == set(listed), f"ADDRESSES and all.js differ in {imported ^ set(listed)}"
    return [path for paths in listed.values() for path in paths] + ["vms?at=21"]


def other_tabs(page):
    tabs = page.locator("[role=tab][aria-selected=false]").evaluate_all("(tabs) => tabs.map((tab) => tab.id)")
    return [tab.removeprefix("tab-") for tab in tabs]


def pool_with_long_names(folder):
    pool = Pool(os.environ.get("OVM", "ovm"), folder)
    disk, off = long_name("disk", 100), long_name("off", 80)
    try:
        for command in [
            f"server rename bravo {SERVER}",
            f"group create {GROUP}",
            f"account create {long_name('anna', 64)} --role user --group {GROUP} --pool-file {folder}/anna.json",
            f"storage rename main {long_name('main', 63)}",
            f"template set linux --name {long_name('linux', 80)}",
            f"network create {NETWORK} --vlan 30 --on xenbr0 --range 192.168.130.100-250/24",
            f"vm create {MACHINE} --template {long_name('linux', 80)} --network {NETWORK} --preferred {SERVER} --group {GROUP} --start",
            f"vm set {MACHINE} --description {long_name('description', 120)}",
            f"vm tag set {MACHINE} {long_name('key', 63)} {long_name('value', 120)}",
            f"vm create {off} --memory 512M --disk 16M",
            f"disk create {disk} --size 16M",
            f"vm disk attach {off} {disk}",
            f"snapshot create {off} {long_name('snapshot', 80)}",
            f"rule create {long_name('rule', 63)} --anti-affinity --soft --vm {MACHINE},{off},web01",
            f"backup target create {long_name('target', 63)} {folder}/backups --sheet {folder}/sheet.txt",
            f"backup plan create {long_name('plan', 63)} --all --at 02:00 --keep daily=7",
        ]:
            pool.run(*command.split())
    except BaseException:
        pool.close()
        raise
    return pool


def visit(browser, address, state=None, servers=3):
    """Shows each screen, with each of its tabs, at each size. Yields the page, its address and the name of the size."""
    context = browser.new_context(storage_state=state, ignore_https_errors=True, viewport=SIZES["desktop"])
    context.add_init_script(PREPARE)
    screen = Screen(context, address)
    screen.page.set_default_timeout(60000)
    page = screen.open("servers")
    page.wait_for_selector(f"[role=table][aria-rowcount='{servers + 1}']")
    sizes = list(SIZES)

    def show(path):
        page.evaluate(FOLLOW, f"/ui/{path}")
        for size in sizes:
            page.set_viewport_size(SIZES[size])
            page.evaluate(SETTLE)
            assert page.locator("h1").first.inner_text() not in ("Not found", "This screen has an error"), (path, screen.messages)
            yield page, re.sub(r"_production\w+", "…", f"/{path}"), size
        # The next screen begins with the present size.
        sizes.reverse()

    try:
        for path in addresses():
            yield from show(path)
            if "?" in path:
                continue
            for tab in other_tabs(page):
                yield from show(f"{path}?tab={tab}")
    finally:
        context.close()


def write_sheets(browser, folder, name, pictures, size):
    columns, rows, width = (3, 2, 660) if size == "desktop" else (7, 1, 280)
    page = browser.new_page(viewport={"width": columns * (width + 8) + 8, "height": 400})
    style = f"body {{ display: grid; grid-template-columns: repeat({columns}, {width}px); gap: 8px; background: #888 }}"
    for number, first in enumerate(range(0, len(pictures), columns * rows), 1):
        cells = [f'<div>{path}<img width="{width}" src="data:image/png;base64,{base64.b64encode(picture).decode()}"></div>'
                 for path, picture in pictures[first:first + columns * rows]]
        page.set_content(f"<style>{style}</style>{''.join(cells)}")
        page.screenshot(path=folder / f"{name}-{number}.png", full_page=True)
    page.close()


def photograph(browser, folder, address, state=None, servers=3):
    pictures = {}
    for page, path, size in visit(browser, address, state, servers):
        # A high window shows more than the first lines, and has the fixed bars in their places.
        page.set_viewport_size({"width": SIZES[size]["width"], "height": 1100 if size == "desktop" else 1600})
        page.evaluate(SETTLE)
        for theme in ("light", "dark"):
            page.emulate_media(color_scheme=theme)
            pictures.setdefault((size, theme), []).append((path, page.screenshot()))
    for (size, theme), taken in pictures.items():
        write_sheets(browser, folder, f"{servers}-servers-{size}-{theme}", taken, size)


if __name__ == "__main__":
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("folder", type=Path, help="for the contact sheets")
    sheets = arguments.parse_args().folder
    sheets.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as data, sync_playwright() as playwright:
        real = pool_with_long_names(f"{data}/pool")
        try:
            chromium = launch(playwright)
            session = log_in(chromium, real)
            photograph(chromium, sheets, real.address, session)
            with multiplied(real.address, session, 32) as large:
                photograph(chromium, sheets, large, servers=32)
        finally:
            real.close()
    print(f"The contact sheets are in {sheets}.")
