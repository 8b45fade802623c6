"""first-day.py URL FILER IMAGE WORK: goes in Chromium from the first login to a protected machine with a backup.

Standard input has the password. The folder WORK gets the screenshots and the recovery sheet.
"""
import os
import sys

from playwright.sync_api import expect, sync_playwright

url, filer, image, work = sys.argv[1:]
# The time for work of the emulated servers, in milliseconds.
SLOW = 1_200_000
# The slow clock of a server delays its pulse, and the page would take that for a lost connection. This script cannot reach a worker.
LONGER_TIMEOUTS = """window.SharedWorker = undefined;
    const startTimer = window.setTimeout;
    window.setTimeout = (work, delay, ...rest) => startTimer(work, delay > 5000 ? 20 * delay : delay, ...rest);"""


def press(where, name):
    where.get_by_role("button", name=name, exact=True).first.click()


def submit(dialog, name):
    press(dialog, name)
    expect(dialog.filter(has_not=dialog.page.get_by_role("alert"))).to_have_count(0)
    assert not dialog.count(), dialog.inner_text()


def log_in(page, dialog):
    page.goto(url)
    page.get_by_label("Name").fill("admin")
    page.get_by_label("Password").fill(sys.stdin.read())
    press(page, "Log in")
    expect(page.get_by_label("Password")).to_have_count(0)


def lengthen_lease(page, dialog):
    """Only emulated servers need this step."""
    page.goto(f"{url}/ui/settings")
    press(page, "Set up")
    dialog.get_by_label("Lease time in seconds").fill("60")
    submit(dialog, "Save")


def add_storage(page, dialog):
    page.goto(f"{url}/ui/storage?tab=repositories")
    press(page, "Add")
    dialog.get_by_label("Name", exact=True).fill("vms")
    dialog.get_by_label("Kind", exact=True).select_option("nfs")
    dialog.get_by_label("Location").fill(f"{filer}/vms")
    submit(dialog, "Add")
    row = page.get_by_role("row").filter(has_text=f"{filer}/vms")
    # The pool prefers this repository to the local ones only after both servers have reported it.
    for text in "Ready", "xen1", "xen2":
        expect(row).to_contain_text(text)


def add_backup_target(page, dialog):
    page.goto(f"{url}/ui/backups?tab=targets")
    press(page, "Add a target")
    dialog.get_by_label("Name").fill("filer")
    dialog.get_by_label("Address").fill(f"nfs://{filer}/backups")
    with page.expect_download() as sheet:
        press(dialog, "Save the recovery sheet")
    sheet.value.save_as(f"{work}/sheet.txt")
    dialog.get_by_label("I have stored").check()
    submit(dialog, "Add")


def upload_template(page, dialog):
    page.goto(f"{url}/ui/storage?tab=templates")
    press(page, "Upload")
    dialog.locator("input[type=file]").set_input_files(image)
    dialog.get_by_label("Name", exact=True).fill("image")
    submit(dialog, "Upload")
    press(page, "Create template")
    dialog.get_by_label("Type", exact=True).select_option("pvh")
    dialog.get_by_label("Name", exact=True).fill("linux")
    submit(dialog, "Create")
    expect(page.get_by_role("table", name="Templates").get_by_role("row").filter(has_text="linux")).to_contain_text("Ready")


def create_machine(page, dialog):
    page.goto(f"{url}/ui/new-machine")
    page.get_by_role("radio", name="linux").click()
    page.get_by_label("Name", exact=True).fill("ward")
    page.get_by_label("Memory", exact=True).fill("192 MiB")
    press(page, "Create")
    expect(page.locator(".state .now .status")).to_have_text("Running")
    expect(page.get_by_role("definition").get_by_text("Protected", exact=True)).to_be_visible()


def back_up(page, dialog):
    page.goto(f"{url}/ui/vms/ward?tab=backups")
    press(page, "Back up now")
    submit(dialog, "Back up")
    expect(page.get_by_role("heading", name="1 backup", exact=True)).to_be_visible()


with sync_playwright() as playwright:
    browser = playwright.chromium.launch(
        executable_path=os.environ.get("CHROMIUM", "/usr/bin/chromium-headless-shell"),
        args=["--no-sandbox", "--no-proxy-server", "--ignore-certificate-errors"])
    tab = browser.new_page(reduced_motion="reduce")
    tab.add_init_script(LONGER_TIMEOUTS)
    tab.set_default_timeout(SLOW)
    expect.set_options(timeout=SLOW)
    for step in log_in, lengthen_lease, add_storage, add_backup_target, upload_template, create_machine, back_up:
        try:
            step(tab, tab.get_by_role("dialog"))
        finally:
            tab.screenshot(path=f"{work}/{step.__name__}.png")
