#!/usr/bin/env python3
"""Takes the pictures of the README: `make pictures`."""
import json
import os
import subprocess
import tempfile
from pathlib import Path

from playwright.sync_api import expect, sync_playwright

from conftest import Pool, eventually, launch, log_in
from test_consoles import wait_for_colours

PICTURES = Path(__file__).resolve().parents[3] / "Sources" / "WebUI" / "pictures"


def take(page, name):
    page.mouse.move(0, 0)
    page.wait_for_timeout(300)
    page.screenshot(path=PICTURES / name)
    subprocess.run(["pngquant", "--force", "--strip", "--speed", "1", "--ext", ".png", "64", PICTURES / name], check=True)
    print(f"{PICTURES / name}: {(PICTURES / name).stat().st_size // 1024} KiB")


def is_backed_up(pool):
    machines = json.loads(pool.run("backup", "status", "-o", "json", isChecked=False))["machines"]
    return all("backup" in result for machine in machines for result in machine["results"])


def main():
    PICTURES.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        pool = Pool(os.environ["OVM"], f"{folder}/pool", isSmall=False)
        try:
            browser = launch(playwright)
            context = browser.new_context(storage_state=log_in(browser, pool), ignore_https_errors=True, viewport={"width": 1440, "height": 810})
            page = context.new_page()
            eventually(lambda: is_backed_up(pool), 300)
            page.goto(f"{pool.address}ui/")
            expect(page.locator(".connection.live")).to_be_visible()
            expect(page.locator(".busiest li").first).to_be_visible()
            expect(page.locator(".chart")).to_be_visible()
            take(page, "pool.png")
            page.goto(f"{pool.address}ui/vms/ehr-app01/display")
            expect(page.get_by_text("Connected")).to_be_visible()
            wait_for_colours(page)
            page.keyboard.type("anna\necho Hello from the browser\n", delay=50)
            take(page, "display.png")
            page.goto(f"{pool.address}ui/vms/ehr-app01")
            expect(page.locator(".chart")).to_have_count(9)
            expect(page.get_by_text("Just now", exact=True)).to_be_visible()
            take(page, "machine.png")
        finally:
            pool.close()


main()
