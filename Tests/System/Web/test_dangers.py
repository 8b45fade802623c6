"""An action reaches only the objects that people mean, and the pages claim only what they know."""
import json
import re

import pytest
from playwright.sync_api import expect

from api_schema import checked


@pytest.fixture(scope="module")
def twins(pool):
    """`zdb1` is a part of the other name, which comes first in the list."""
    names = ["crm-zdb1", "zdb1"]
    for name in names:
        pool.run("vm", "create", "--file", "-", text=f'name = "{name}"\nmemory = 64\n')
    yield names
    for name in names:
        pool.run("vm", "stop", name, "--force", isChecked=False)
        pool.run("vm", "delete", name, "--yes")


@pytest.fixture
def running(pool, twins):
    for name in twins:
        pool.run("vm", "unpause", name, isChecked=False)
        pool.run("vm", "start", name, isChecked=False)


def writes_of(page):
    """The list of all requests from now on that change something."""
    found = []
    page.on("request", lambda request: request.method != "GET" and found.append(f"{request.method} {request.url.split('/v1')[1]}"))
    return found


def row(page, name):
    return page.get_by_role("row").filter(has=page.get_by_role("link", name=name, exact=True))


def command(page, text):
    expect(row(page, "crm-zdb1")).to_contain_text("Running")
    page.keyboard.press("Control+k")
    page.keyboard.type(text)
    expect(page.get_by_role("listbox").get_by_role("option").first).to_contain_text("zdb1")
    page.keyboard.press("Enter")


def test_the_palette_takes_the_exact_name_and_asks(tab, running):
    screen = tab()
    page = screen.open("vms?q=zdb1")
    writes = writes_of(page)
    command(page, "stop zdb1")
    dialog = page.get_by_role("dialog", name="Stop zdb1?")
    expect(dialog).to_be_visible()
    assert writes == []
    dialog.get_by_role("button", name="Stop").click()
    expect(page.locator(".state .now .status")).to_have_text("Off")
    assert writes == ["POST /vms/zdb1/stop"]
    screen.check()


def test_the_palette_takes_no_other_machine_if_the_named_one_cannot_act(tab, pool, running):
    pool.run("vm", "stop", "zdb1", "--force")
    screen = tab()
    page = screen.open("vms?q=zdb1")
    writes = writes_of(page)
    command(page, "stop zdb1")
    expect(page.get_by_role("heading", name="zdb1", exact=True)).to_be_visible()
    assert writes == []
    screen.check()


def test_the_bulk_bar_acts_only_on_rows_that_the_filter_shows(tab, running):
    screen = tab()
    page = screen.open("vms?q=zdb1")
    writes = writes_of(page)
    expect(row(page, "zdb1")).to_contain_text("Running")
    page.get_by_label("Select all").check()
    bar = page.get_by_role("region", name="Selected machines")
    bar.get_by_role("button", name="Pause").click()
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_role("listitem")).to_have_text(["crm-zdb1", "zdb1"])
    dialog.get_by_role("button", name="Cancel").click()

    page.get_by_placeholder("Name, address or group").fill("crm-zdb1")
    expect(bar.get_by_text("1 selected")).to_be_visible()
    bar.get_by_role("button", name="Pause").click()
    page.get_by_role("dialog", name="Pause crm-zdb1?").get_by_role("button", name="Pause").click()
    expect(row(page, "crm-zdb1")).to_contain_text("Paused")
    assert writes == ["POST /vms/crm-zdb1/pause"]
    screen.check()


def test_a_confirmation_acts_only_on_the_machines_that_it_has_named(tab, pool, running):
    pool.run("vm", "stop", "zdb1", "--force")
    screen = tab()
    page = screen.open("vms?q=zdb1")
    writes = writes_of(page)
    expect(row(page, "zdb1")).to_contain_text("Off")
    page.get_by_label("Select all").check()
    page.get_by_role("region", name="Selected machines").get_by_role("button", name="Stop").click()
    pool.run("vm", "start", "zdb1")
    expect(page.locator("[data-row='1']")).to_contain_text("Running")
    page.get_by_role("dialog").get_by_role("button", name="Stop").click()
    expect(page.get_by_text("accepted")).to_be_visible()
    assert writes == ["POST /vms/crm-zdb1/stop"]
    screen.check()


def test_a_template_is_deleted_only_after_a_question_that_names_its_disks(tab, pool):
    screen = tab()
    page = screen.open("storage?tab=templates")
    disks = page.request.get(f"{pool.address}v1/templates/linux").json()["disks"]
    writes = writes_of(page)
    deleted = checked("DELETE /v1/templates/{name}", 200, {"meta": {"index": 1, "term": 1}})
    page.route("**/v1/templates/linux", lambda route: route.fulfill(json=deleted))
    page.get_by_role("button", name="Actions for linux").click()
    page.get_by_role("menuitem", name="Delete").click()
    dialog = page.get_by_role("dialog", name="Delete template linux?")
    expect(dialog.get_by_role("listitem")).to_have_count(len(disks))
    assert disks and writes == []
    dialog.get_by_role("button", name="Delete").click()
    expect(dialog).to_have_count(0)
    assert writes == ["DELETE /templates/linux"]
    screen.check()


@pytest.mark.parametrize("path, body, address, clicks", [
    ("groups", {"name": "doomed"}, "people?tab=groups", ["Actions for doomed", "Delete"]),
    ("rules", {"name": "doomed", "kind": "anti-affinity", "strength": "soft", "machines": ["zdb1", "crm-zdb1"]}, "servers?tab=rules",
     ["Delete rule doomed"]),
])
def test_other_deletions_ask_too(tab, pool, twins, path, body, address, clicks):
    screen = tab()
    page = screen.open()
    send = """([path, body]) =>
      fetch(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body }).then((got) => got.text())"""
    assert "problem" not in (answer := page.evaluate(send, [f"/v1/{path}", json.dumps(body)])), answer
    screen.open(address)
    writes = writes_of(page)
    for role, name in zip(["button", "menuitem"], clicks):
        page.get_by_role(role, name=name).click()
    dialog = page.get_by_role("dialog", name="doomed?")
    expect(dialog).to_be_visible()
    assert writes == []
    dialog.get_by_role("button", name="Delete").click()
    expect(page.get_by_text("doomed")).to_have_count(0)
    assert writes == [f"DELETE /{path}/doomed"]
    screen.check()


@pytest.mark.parametrize("kind, status, note", [("conflict", 409, "Start failed"), ("outcome-unknown", 504, "Start not confirmed")])
def test_a_failed_request_does_not_hide_the_status(tab, pool, running, kind, status, note):
    pool.run("vm", "stop", "zdb1", "--force")
    screen = tab()
    page = screen.open("vms?q=zdb1")
    problem = {"type": f"urn:ovm:problem:{kind}", "title": "Refused", "status": status, "code": kind, "detail": "No."}
    checked("POST /v1/vms/{name}/start", status, problem)
    page.route("**/v1/vms/zdb1/start", lambda route: route.fulfill(status=status, json=problem))
    page.get_by_role("button", name="Start zdb1").click()
    expect(row(page, "zdb1")).to_contain_text(note)
    pool.run("vm", "start", "zdb1")
    expect(row(page, "zdb1").locator(".status")).to_have_text("Running")
    screen.check(isProvoked=True)


def test_without_a_master_the_page_promises_nothing_about_machines(tab, pool, halted):
    screen = tab()
    page = screen.open("vms")
    expect(page.get_by_text("Live · master")).to_be_visible()
    halted(*(name for name in pool.servers if name != pool.first))
    banner = page.locator(".difficulty")
    expect(banner).to_contain_text("may have changed")
    screen.check(isProvoked=True)


def test_detach_removes_the_disk_that_it_names_beside_one_that_is_commented_out(tab, pool):
    text = """name = "note01"
memory = 64
disk = [
    '/OVS/note01.img,raw,xvda,w',
    # '/OVS/note01-old.img,raw,xvdb,w',
    '/OVS/note01-data.img,raw,xvdb,w',
    ',raw,xvdc,cdrom',
]
vif = [
    # 'bridge=old0',
    'bridge=xenbr0',
]
"""
    pool.run("vm", "create", "--file", "-", text=text)
    screen = tab()
    page = screen.open("vms/note01?tab=devices")
    devices = page.locator(".tab-panel .cell-name")
    expect(devices).to_have_text([re.compile(f"^{name}") for name in ["xvda", "xvdb", "xvdc", "0: xenbr0"]])
    expect(page.get_by_text("note01-old.img")).to_have_count(0)
    expect(page.get_by_role("button", name="Insert")).to_be_visible()

    page.get_by_role("button", name="Detach xvdb").click()
    expect(page.get_by_role("dialog")).to_contain_text("/OVS/note01-data.img")
    page.get_by_role("dialog").get_by_role("button", name="Detach").click()
    expect(devices).to_have_text([re.compile(f"^{name}") for name in ["xvda", "xvdc", "0: xenbr0"]])
    page.get_by_role("button", name="Detach interface 0").click()
    page.get_by_role("dialog").get_by_role("button", name="Detach").click()
    expect(devices).to_have_text([re.compile(f"^{name}") for name in ["xvda", "xvdc"]])

    saved = pool.run("vm", "show", "note01", "--config")
    assert "note01.img" in saved and "note01-data.img" not in saved and "xenbr0" not in saved
    pool.run("vm", "delete", "note01", "--yes")
    screen.check()
