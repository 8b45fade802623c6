"""walk.py URL ACCOUNT WORK ADDRESS [OPTION VALUE...]: goes in Chromium from a pool without storage to a protected machine.

The address and the options are those of `ovm storage add`. The folder WORK has the password and the vm.cfg, and gets the screenshots.
"""
import os
import pathlib
import sys

from playwright.sync_api import expect, sync_playwright

url, account, work, address = sys.argv[1:5]
work = pathlib.Path(work)
options = dict(zip(sys.argv[5::2], sys.argv[6::2]))
FIELDS = {"--iscsi": "iSCSI portals", "--chap-user": "CHAP user (optional)", "--password-file": "Password", "--user": "User", "--key-file": "Key"}
# The time for work of the emulated servers, in milliseconds.
SLOW = 600_000
# The slow clock of a server delays its pulse, and the page would take that for a lost connection. This script cannot reach a worker.
LONGER_TIMEOUTS = """window.SharedWorker = undefined;
    const startTimer = window.setTimeout;
    window.setTimeout = (work, delay, ...rest) => startTimer(work, delay > 5000 ? 20 * delay : delay, ...rest);"""


def press(where, name):
    where.get_by_role("button", name=name, exact=True).first.click()


def submit(dialog, name):
    press(dialog, name)
    expect(dialog.filter(has_not=dialog.page.get_by_role("alert"))).to_have_count(0, timeout=SLOW)
    assert not dialog.count(), dialog.inner_text()


def log_in(page):
    page.goto(f"{url}/ui/storage?tab=repositories")
    page.get_by_label("Name").fill(account)
    page.get_by_label("Password").fill((work / "password").read_text().strip())
    press(page, "Log in")


def add_storage(page):
    kind = address.split(":")[0]
    dialog = page.get_by_role("dialog")
    press(page, "Add")
    dialog.get_by_label("Name", exact=True).fill("vms")
    dialog.get_by_label("Kind", exact=True).select_option(kind)
    for option, value in options.items():
        dialog.get_by_label(FIELDS[option], exact=True).fill(pathlib.Path(value).read_text().strip() if option.endswith("-file") else value)
    if kind == "ceph":
        dialog.get_by_label("Location").fill(address.removeprefix("ceph://"))
    else:
        if kind == "nfs":
            dialog.get_by_label("Location").fill(address.split("/")[2])
        press(dialog, "Scan")
        press(dialog, f"Choose {address}")
    page.screenshot(path=work / "dialog.png")
    submit(dialog, "Add")
    row = page.get_by_role("row").filter(has_text=address)
    expect(row).to_contain_text("Ready", timeout=SLOW)


def create_machine(page):
    """The tiny guest has no boot loader, so it needs a vm.cfg."""
    dialog = page.get_by_role("dialog")
    page.goto(f"{url}/ui/new-machine?from=config")
    page.get_by_label("vm.cfg", exact=True).fill((work / "one.cfg").read_text())
    page.get_by_label("Start it as soon as it is ready").uncheck()
    press(page, "Create")
    page.wait_for_url("**/vms/one*")
    page.goto(f"{url}/ui/vms/one?tab=devices")
    page.get_by_role("button", name="Attach").first.click()
    dialog.get_by_label("Disk", exact=True).select_option("A new disk")
    dialog.get_by_label("Size").fill("4 MiB")
    submit(dialog, "Attach")
    expect(page.get_by_role("row").filter(has_text="one-data, 4 MiB")).to_be_visible(timeout=SLOW)


def start_machine(page):
    page.goto(f"{url}/ui/vms/one")
    press(page, "Start")
    expect(page.get_by_role("definition").get_by_text("Protected", exact=True)).to_be_visible(timeout=SLOW)


with sync_playwright() as playwright:
    browser = playwright.chromium.launch(
        executable_path=os.environ.get("CHROMIUM", "/usr/bin/chromium-headless-shell"),
        args=["--no-sandbox", "--no-proxy-server", "--ignore-certificate-errors"])
    tab = browser.new_page(reduced_motion="reduce")
    tab.add_init_script(LONGER_TIMEOUTS)
    tab.set_default_timeout(SLOW)
    for step in (log_in, add_storage, create_machine, start_machine):
        try:
            step(tab)
        finally:
            tab.screenshot(path=work / f"{step.__name__}.png")
    print(f"The screenshots are in {work}.")
