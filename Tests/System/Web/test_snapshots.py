"""Snapshots and the move of a disk, with a real pool."""
import json
from pathlib import Path

import pytest
from playwright.sync_api import expect

from conftest import eventually


def choose(page, menu, item):
    page.get_by_role("button", name=f"Actions for {menu}").click()
    page.get_by_role("menuitem", name=item).click()


def answer(page, button):
    page.get_by_role("dialog").get_by_role("button", name=button, exact=True).click()
    expect(page.get_by_role("dialog")).to_have_count(0)


def disk(pool, machine):
    return Path(json.loads(pool.run("disk", "show", f"{machine}-disk1", "-o", "json"))["path"])


def write(path, text):
    with path.open("r+b") as file:
        file.write(text)


def await_tasks(pool):
    eventually(lambda: all(task.get("endedAt") for task in json.loads(pool.run("task", "ls", "-o", "json"))["tasks"] if "ledger" in task["target"]))


@pytest.fixture
def ledger(pool):
    """A machine that is off, with a disk that begins with "old"."""
    pool.run("vm", "create", "ledger", "--memory", "64M", "--disk", "8M", "--repository", "main")
    write(disk(pool, "ledger"), b"old")
    yield
    await_tasks(pool)
    for name in {"ledger", "ledger-copy"} & set(pool.run("vm", "ls", "-o", "name").split()):
        pool.run("vm", "stop", name, "--force", isChecked=False)
        pool.run("vm", "delete", name, "--disks")
    await_tasks(pool)
    pool.run("storage", "empty-bin", "main")


@pytest.fixture
def second(pool, tmp_path):
    pool.run("storage", "create", str(tmp_path), "--name", "second")
    yield tmp_path
    pool.run("storage", "delete", "second")


def test_a_snapshot_from_its_creation_to_its_deletion(tab, pool, ledger):
    pool.run("vm", "start", "ledger")
    screen = tab()
    page = screen.open("vms/ledger?tab=snapshots")
    row = page.get_by_role("row").filter(has_text="before the update")

    page.get_by_role("button", name="Take a snapshot").click()
    page.get_by_label("Name").fill("good")
    page.get_by_label("Description").fill("before the update")
    page.get_by_label("Delete automatically").select_option("After 7 days")
    page.get_by_label("Include the memory").check()
    answer(page, "Take snapshot")
    choose(page, "good", "Change expiry")
    expect(row).to_contain_text("with memory")
    expect(row.locator("[data-label=Expires] time")).to_be_visible()
    expect(page.get_by_label("Delete automatically").locator("option:checked")).to_contain_text("As before")
    page.get_by_label("Delete automatically").select_option("Never")
    answer(page, "Save")
    expect(row.locator("[data-label=Expires]")).to_have_text("–")

    pool.run("vm", "stop", "ledger", "--force")
    write(disk(pool, "ledger"), b"new")
    choose(page, "good", "Roll back")
    page.get_by_label("Restore the memory").uncheck()
    answer(page, "Roll back")
    expect(page.get_by_role("button", name="Actions for before-rollback")).to_be_visible()
    expect(page.get_by_role("button", name="Start", exact=True)).to_be_visible()
    assert disk(pool, "ledger").read_bytes()[:3] == b"old"

    choose(page, "good", "Delete")
    answer(page, "Delete")
    expect(row).to_have_count(0)

    choose(page, "before-rollback", "Clone")
    page.get_by_label("Name").fill("ledger-copy")
    answer(page, "Clone")
    expect(page.get_by_role("heading", name="ledger-copy")).to_be_visible()
    await_tasks(pool)
    assert disk(pool, "ledger-copy").read_bytes()[:3] == b"new"
    screen.check()


def test_a_disk_moves_there_and_back(tab, pool, second, ledger):
    screen = tab()
    page = screen.open("vms/ledger?tab=devices")
    page.get_by_role("button", name="Move", exact=True).click()
    expect(page.get_by_role("dialog")).to_contain_text("ledger cannot start until")
    page.get_by_label("To repository").select_option("second")
    answer(page, "Move")
    expect(page.get_by_text("ledger-disk1, 8 MiB, in second")).to_be_visible()
    expect(page.get_by_role("status").filter(has_text="Move of ledger-disk1")).to_contain_text("has moved")
    assert disk(pool, "ledger").is_relative_to(second)

    screen.open("storage?tab=disks")
    choose(page, "ledger-disk1", "Move to another repository")
    page.get_by_label("To repository").select_option("main")
    answer(page, "Move")
    expect(page.get_by_role("status").filter(has_text="Move of ledger-disk1")).to_contain_text("has moved")
    expect(page.get_by_role("row", name="ledger-disk1 Ready")).to_contain_text("main")
    assert disk(pool, "ledger").read_bytes()[:3] == b"old"
    screen.check()
