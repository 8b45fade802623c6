"""Backups in the browser alone, with real agents and restic: from the first target to the restore of a lost pool."""
import json, os, random, re, subprocess
from pathlib import Path

import pytest
from conftest import PASSWORD, Pool, Screen, eventually, log_in
from playwright.sync_api import expect
from test_import import DISK, esxi_folder
from test_screens import findings

# restic needs a second to open a target, and a backup opens it several times.
SLOW = 90_000


def choose(page, menu, item):
    page.get_by_role("button", name=menu).first.click()
    page.get_by_role("menuitem", name=item).click()


def answer(page, button):
    assert not findings(page)
    page.get_by_role("dialog").get_by_role("button", name=button, exact=True).click()


def disks(pool, machine):
    return [Path(volume["path"]) for volume in json.loads(pool.run("disk", "ls", "--vm", machine, "-o", "json"))["volumes"]]


def await_restore(page):
    expect(page.get_by_role("dialog").get_by_text("Done", exact=True)).to_be_visible(timeout=SLOW)
    answer(page, "OK")


@pytest.fixture
def small_pool(browser, pool, tmp_path_factory):
    """Makes pools, with a page of their administrator. The shared pool would keep the machines and the alerts."""
    made = []

    def make(servers=1):
        own = Pool(pool.ovm, str(tmp_path_factory.mktemp("small")), "--servers", str(servers))
        made.append(own)
        context = browser.new_context(storage_state=log_in(browser, own), ignore_https_errors=True, bypass_csp=True, viewport={"width": 1360, "height": 860})
        made.append(context)
        screen = Screen(context, own.address)
        screen.page.set_default_timeout(SLOW)
        return own, screen

    yield make
    for thing in reversed(made):
        thing.close()


def test_from_the_first_target_to_a_restored_pool(browser, small_pool, tmp_path):
    pool, screen = small_pool()
    pool.run("vm", "create", "clinic", "--memory", "128M", "--disk", "8M")
    pool.run("vm", "tag", "set", "clinic", "env=prod")
    scan = tmp_path / "guest/scan & 1.png"
    scan.parent.mkdir()
    scan.write_bytes(random.Random(1).randbytes(5_000_000))
    subprocess.run(["/sbin/mke2fs", "-qF", "-t", "ext4", "-d", scan.parent, disks(pool, "clinic")[0]], check=True)
    content = disks(pool, "clinic")[0].read_bytes()

    page = screen.open("backups?tab=targets")
    expect(page.get_by_text("6 machines without a plan")).to_be_visible()
    page.get_by_role("button", name="Add a target").click()
    page.get_by_label("Name").fill("vault")
    page.get_by_label("Address").fill(str(tmp_path / "vault"))
    with page.expect_download() as sheet:
        page.get_by_role("button", name="Save the recovery sheet").click()
    key = re.search(r"Key: +(\S+)", Path(sheet.value.path()).read_text())[1]
    answer(page, "Add")
    assert page.get_by_label("I have stored").evaluate("(box) => box.validity.valueMissing")
    page.get_by_label("I have stored").check()
    answer(page, "Add")
    expect(page.get_by_role("row").filter(has_text="No plan uses it")).to_be_visible(timeout=SLOW)
    assert key not in page.content()

    page.get_by_role("tab", name="Plans").click()
    page.get_by_role("button", name="New plan").click()
    page.get_by_label("Name").fill("nightly")
    page.get_by_label("Tags").fill("env=prod")
    page.get_by_label("Sun").uncheck()
    answer(page, "Create")
    expect(page.get_by_text("5 machines without a plan")).to_be_visible()
    choose(page, "Actions for nightly", "Change")
    page.get_by_label("Keep monthly").fill("3")
    answer(page, "Save")
    expect(page.get_by_role("row", name="Fri, Sat 7 daily, 4 weekly, 3 monthly")).to_be_visible()
    choose(page, "Actions for nightly", "Run now")
    page.get_by_role("tab", name="Machines").click()
    expect(page.get_by_role("table", name="Machines").get_by_role("row").filter(has_text="clinic")).to_contain_text("Good", timeout=SLOW)
    assert not findings(page)

    pool.run("group", "create", "lab")
    page.get_by_role("link", name="clinic").click()
    page.keyboard.press("Control+k")
    page.keyboard.insert_text("restore clinic")
    expect(page.get_by_role("option", name="Restore: clinic")).to_be_visible(timeout=SLOW)
    page.keyboard.press("Escape")
    choose(page, "Actions for backup", "Restore")
    page.get_by_label("Name of the new machine").fill("copy")
    page.get_by_role("dialog").get_by_label("Group", exact=True).select_option("lab")
    answer(page, "Restore")
    await_restore(page)
    assert json.loads(pool.run("vm", "show", "copy", "-o", "json"))["group"] == "lab"
    assert disks(pool, "copy")[0].read_bytes() == content

    disks(pool, "clinic")[0].write_bytes(bytes(len(content)))
    choose(page, "Actions for backup", "Restore")
    page.get_by_label("In place of clinic").check()
    answer(page, "Replace the disks of clinic")
    await_restore(page)
    assert disks(pool, "clinic")[0].read_bytes() == content

    # Only root can mount a backup.
    if os.geteuid() == 0 and os.path.exists("/dev/fuse"):
        choose(page, "Actions for backup", "Browse files")
        page.get_by_role("button", name="xvda/").click()
        with page.expect_download() as file:
            page.get_by_role("link", name=f"Download {scan.name}").click()
        assert file.value.suggested_filename == scan.name and Path(file.value.path()).read_bytes() == scan.read_bytes()
        answer(page, "Done")
        backup = pool.run("backup", "ls", "clinic", "-o", "name").split()[0]
        pool.run("backup", "download", backup, f"/xvda/{scan.name}", "--to", str(tmp_path / "saved"))
        assert (tmp_path / "saved").read_bytes() == scan.read_bytes()

    choose(page, "Actions for backup", "Attach a disk")
    page.get_by_label("Machine that gets the disk").fill("copy")
    answer(page, "Attach")
    await_restore(page)
    assert [disk.read_bytes() == content for disk in disks(pool, "copy")] == [True, True]

    choose(page, "Actions for backup", "Test")
    answer(page, "Test")
    await_restore(page)
    expect(page.get_by_role("table", name="Jobs").get_by_role("row").filter(has_text="Restore test")).to_contain_text("Passed")

    page.get_by_role("button", name="Back up now").click()
    answer(page, "Back up")
    expect(page.get_by_role("heading", name="2 backups")).to_be_visible(timeout=SLOW)
    choose(page, "Actions for backup", "Delete")
    answer(page, "Delete")
    expect(page.get_by_role("heading", name="1 backup", exact=True)).to_be_visible(timeout=SLOW)
    screen.check()

    pool.run("account", "create", "ulla", "--role", "user", "--password", text=PASSWORD + "\n")
    pool.name, pool.password = "ulla", PASSWORD
    stranger = Screen(browser.new_context(storage_state=log_in(browser, pool), ignore_https_errors=True), pool.address)
    expect(stranger.open("backups?tab=all").get_by_role("heading", name="0 backups")).to_be_visible(timeout=SLOW)
    expect(stranger.page.get_by_role("tab")).to_have_text(["Machines", "All backups", "Plans"])
    stranger.check()
    stranger.page.context.close()
    eventually(lambda: all(task.get("endedAt") for task in json.loads(pool.run("task", "ls", "-o", "json"))["tasks"]), 60)
    page.close()
    pool.close()

    pool, screen = small_pool()
    page = screen.open("backups?tab=targets")
    page.get_by_role("button", name="Add a target").click()
    page.get_by_label("Name").fill("old")
    page.get_by_label("Address").fill(str(tmp_path / "vault"))
    page.get_by_label("A target that has backups").check()
    page.get_by_label("Key", exact=True).fill("not the right key")
    answer(page, "Add")
    expect(page.get_by_role("alert")).to_contain_text("key", timeout=SLOW)
    page.get_by_label("Key", exact=True).fill(key)
    page.get_by_label("Take it over").check()
    answer(page, "Add")
    clinic = page.get_by_role("table", name="Objects").get_by_role("row").filter(has_text="machine clinic")

    def ahead_of_the_stream(route):
        report = route.fetch(timeout=SLOW).json()
        route.fulfill(json=report | {"objects": [one | {"status": "restored", "task": 2**30} for one in report["objects"]]})

    page.route("**/v1/pool/restore", ahead_of_the_stream, times=1)
    choose(page, "Actions for old", "Restore a pool")
    answer(page, "Preview")
    expect(clinic).to_be_visible(timeout=SLOW)
    expect(clinic).not_to_contain_text("Restored")
    page.keyboard.press("Escape")
    choose(page, "Actions for old", "Restore a pool")
    answer(page, "Preview")
    expect(clinic).to_contain_text("Will be restored", timeout=SLOW)
    assert "clinic" not in pool.run("vm", "ls")
    answer(page, "Restore")
    expect(clinic).to_contain_text("Restored", timeout=SLOW)
    answer(page, "Done")
    assert disks(pool, "clinic")[0].read_bytes() == content
    screen.check(isProvoked=True)


def test_a_new_user_needs_no_shell(browser, small_pool, tmp_path):
    """Imports a machine, puts it into a VLAN, protects it, backs it up, restores it, and empties its server. Commands only look."""
    pool, screen = small_pool(servers=3)
    machine = lambda name: json.loads(pool.run("vm", "show", name, "-o", "json"))
    page = screen.open()
    visit = lambda name: page.get_by_role("navigation").get_by_role("link", name=name).click()
    send = lambda button: page.get_by_role("dialog").get_by_role("button", name=button).click()
    status = page.locator(".state .now .status")

    visit("Networks")
    page.get_by_role("button", name="New network").click()
    page.get_by_label("Name", exact=True).fill("office")
    page.get_by_label("VLAN ID").fill("42")
    send("Create")
    expect(page.locator(".state")).to_contain_text("Ready on 3 of 3 servers", timeout=SLOW)

    visit("Backups")
    page.get_by_role("tab", name="Targets").click()
    page.get_by_role("button", name="Add a target").click()
    page.get_by_label("Name").fill("vault")
    page.get_by_label("Address").fill(str(tmp_path / "vault"))
    page.get_by_label("I have stored").check()
    send("Add")
    expect(page.get_by_role("row").filter(has_text="No plan uses it")).to_be_visible(timeout=SLOW)

    screen.open("new-machine?from=import")
    page.locator("input[type=file]").set_input_files(esxi_folder(tmp_path))
    page.get_by_role("button", name="Upload").click()
    for network in ("VM Network", "Backup"):
        page.get_by_label(f'Network for "{network}"').select_option("office")
    page.get_by_label('Leave out "serial0"').check()
    page.get_by_label("Name", exact=True).fill("ledger")
    expect(page.locator(".card", has=page.locator(".facts"))).to_contain_text("ledger", timeout=SLOW)
    page.locator("footer").get_by_role("button", name="Import").click()

    page.get_by_role("tab", name="Placement").click()
    page.get_by_role("link", name="Change", exact=True).click()
    page.get_by_label("Restart elsewhere if its server fails").select_option("on")
    page.get_by_role("button", name="Save").click()
    page.get_by_role("button", name="Start", exact=True).click()
    expect(status).to_have_text("Running", timeout=SLOW)
    expect(page.locator(".overview")).to_contain_text("Protected", timeout=SLOW)
    assert [interface["bridge"] for interface in machine("ledger")["interfaces"]] == ["office", "office"]

    page.get_by_role("link", name="Never").click()
    page.get_by_role("button", name="Back up now").click()
    send("Back up")
    page.get_by_role("tab", name="Overview").click()
    expect(page.locator(".overview .facts")).to_contain_text("s ago", timeout=SLOW)
    page.get_by_role("tab", name="Backups").click()
    choose(page, "Actions for backup", "Restore")
    page.get_by_label("Name of the new machine").fill("copy")
    send("Restore")
    await_restore(page)
    assert disks(pool, "copy")[0].read_bytes() == DISK

    server = machine("ledger")["server"]
    page.get_by_role("tab", name="Overview").click()
    page.locator(".overview").get_by_role("link", name=server).click()
    page.get_by_role("button", name="Maintenance").click()
    send("Begin, and migrate")
    eventually(lambda: json.loads(pool.run("server", "show", server, "-o", "json"))["machineCount"] == 0, SLOW / 1000)
    eventually(lambda: machine("ledger")["status"] == "Running")
    screen.check()
