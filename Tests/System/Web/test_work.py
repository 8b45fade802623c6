"""The drawer shows the work in progress, uploads outlast their screens, and no click discards typed text."""
import hashlib
import json
import os
import re

import pytest
from playwright.sync_api import expect

from conftest import eventually
from test_screens import findings

PIECE = 8 << 20
# Notes the offset of each piece. The first attempt to send the second piece gets no answer.
HOLD = """{
  const send = fetch;
  window.fetch = (address, options) => {
    if (options?.method !== "PATCH") return send(address, options);
    const offsets = [...JSON.parse(sessionStorage.offsets ?? "[]"), Number(options.headers["Upload-Offset"])];
    sessionStorage.offsets = JSON.stringify(offsets);
    return offsets.length === 2 ? new Promise(() => {}) : send(address, options);
  };
}"""
DROP = """(area, names) => {
  const dataTransfer = new DataTransfer();
  for (const name of names) dataTransfer.items.add(new File(["data"], name));
  return area.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
}"""


@pytest.fixture
def file(tmp_path):
    found = tmp_path / "large.iso"
    found.write_bytes(os.urandom(PIECE + 1000))
    return found


def read(page, path):
    return page.evaluate("async (path) => (await fetch(`/v1/${path}`)).json()", path)


def offsets(page):
    return page.evaluate("JSON.parse(sessionStorage.offsets)")


def wait_for_second_piece(page):
    eventually(lambda: page.evaluate("sessionStorage.offsets") == f"[0,{PIECE}]", 30)


def begin(page, file, name):
    dialog = page.get_by_role("dialog")
    page.get_by_role("button", name="Upload").click()
    dialog.get_by_label("Name", exact=True).fill(name)
    dialog.locator("input[type=file]").set_input_files(file)
    dialog.get_by_label("Accept a file that is no complete ISO file").check()
    dialog.get_by_role("button", name="Upload").click()


def open_drawer(page):
    page.get_by_role("button", name="Work in progress").click()
    return page.locator(".drawer")


def check_arrival(page, pool, file, name):
    expect(page.get_by_role("row", name=name)).to_contain_text("Ready", timeout=30_000)
    assert read(page, f"volumes/{name}")["sha256"] == hashlib.sha256(file.read_bytes()).hexdigest()
    pool.run("iso", "delete", name)


def test_cancel_ends_the_request_and_the_task(tab, file):
    screen = tab(bypass_csp=True)
    page = screen.open("storage?tab=images")
    file.write_bytes(bytes(2048))
    held = []
    page.route("**/v1/uploads/*", lambda route: held.append(route) if route.request.method == "PATCH" else route.continue_())
    with page.expect_request(lambda request: request.method == "PATCH"):
        begin(page, file, "unwanted")
    page.get_by_role("link", name="Servers", exact=True).click()
    row = open_drawer(page).get_by_role("listitem").filter(has_text="unwanted")
    row.get_by_role("progressbar").wait_for()
    task = read(page, "volumes/unwanted")["task"]
    assert not findings(page)

    with page.expect_event("requestfailed", lambda request: request.method == "PATCH"):
        row.get_by_role("button", name="Cancel").click()

    expect(row).to_have_count(0)
    assert read(page, f"tasks/{task}")["status"] == "cancelled"
    assert not page.evaluate("Object.keys(localStorage).filter((key) => key.startsWith('upload'))")
    held[0].abort()
    screen.check()


def test_an_upload_continues_after_a_reload(tab, pool, file):
    screen = tab()
    screen.page.add_init_script(HOLD)
    page = screen.open("storage?tab=images")
    begin(page, file, "kept")
    wait_for_second_piece(page)
    page.wait_for_selector("[data-kept=true]")

    page.reload()

    check_arrival(page, pool, file, "kept")
    assert offsets(page) == [0, PIECE, PIECE]
    screen.check()


def test_another_tab_takes_an_upload_over(tab, pool, file):
    screen = tab()
    page = screen.open("storage?tab=images")
    sender = page.context.new_page()
    sender.add_init_script(HOLD)
    sender.goto(page.url)
    begin(sender, file, "handed")
    wait_for_second_piece(sender)
    sender.wait_for_selector("[data-kept=true]")

    sender.close()

    check_arrival(page, pool, file, "handed")
    screen.check()


def test_a_cancel_without_an_answer_is_sent_again(tab, file):
    screen = tab()
    screen.page.add_init_script(HOLD)
    page = screen.open("storage?tab=images")
    begin(page, file, "late")
    wait_for_second_piece(page)
    task = read(page, "volumes/late")["task"]
    page.route(f"**/v1/tasks/{task}", lambda route: route.abort(), times=1)
    row = open_drawer(page).get_by_role("listitem").filter(has_text="late")

    with page.expect_event("requestfailed", lambda request: request.method == "DELETE"):
        row.get_by_role("button", name="Cancel").click()

    expect(row).to_have_count(0)
    assert read(page, f"tasks/{task}")["status"] == "cancelled"


def test_only_the_same_file_continues_an_upload(tab, pool, file, tmp_path):
    """The browser stores no files here."""
    other = tmp_path / "other" / file.name
    other.parent.mkdir()
    changed = bytearray(file.read_bytes())
    changed[PIECE // 2] ^= 1
    other.write_bytes(changed)
    screen = tab()
    screen.page.add_init_script("IDBObjectStore.prototype.put = () => { throw new Error('no space'); }")
    screen.page.add_init_script(HOLD)
    page = screen.open("storage?tab=images")
    begin(page, file, "chosen")
    wait_for_second_piece(page)
    page.reload()
    row = page.locator("[data-state=needs-file]")

    row.locator("input").set_input_files(other)
    row.get_by_role("alert").wait_for()
    assert offsets(page) == [0, PIECE]
    row.locator("input").set_input_files(file)

    check_arrival(page, pool, file, "chosen")
    assert offsets(page) == [0, PIECE, PIECE]
    screen.check()


def test_a_server_passes_an_upload_on(tab, pool, file):
    """The server that creates a volume receives its file. So another server gets that one request."""
    other = next(server["query"] for name, server in pool.servers.items() if name != pool.first)
    screen = tab()
    page = screen.open("storage?tab=images")
    made = []

    def elsewhere(route):
        answer = page.request.post(f"https://{other}/v1/volumes", data=route.request.post_data_json, headers={"Origin": f"https://{other}"})
        made.append(answer.json())
        route.fulfill(response=answer)

    page.route("**/v1/volumes", elsewhere, times=1)
    begin(page, file, "far")

    check_arrival(page, pool, file, "far")
    assert other in made[0]["uploadTo"]
    screen.check()


def test_an_area_takes_a_drop(tab):
    screen = tab()
    page = screen.open("storage?tab=images")
    page.get_by_role("button", name="Upload").click()
    area = page.locator(".drop")

    area.evaluate(DROP, ["one.iso", "two.iso"])
    expect(area).to_have_attribute("data-refusal", re.compile("."))
    area.evaluate(DROP, ["three.iso"])

    expect(page.get_by_label("Name", exact=True)).to_have_value("three")
    assert area.get_attribute("data-refusal") is None
    assert not page.locator("h1").evaluate(DROP, ["beside.iso"]), "the browser would open the file"
    screen.check()


def test_the_drawer_cancels_a_task_and_shows_a_failure(tab, pool):
    pool.run("vm", "create", "drawn", "--memory", "64M", "--start")
    server = json.loads(pool.run("vm", "show", "drawn", "-o", "json"))["server"]
    screen = tab()
    page = screen.open("settings")
    drawer = open_drawer(page)
    running, failed = (drawer.get_by_label(name, exact=True).locator("li", has_text="Migrate drawn") for name in ("Running", "Failed"))
    try:
        pool.control(server, {"inject": {"_0": "send", "_1": {"hangs": {}}}})
        pool.run("vm", "migrate", "drawn", "--no-wait")
        running.get_by_role("button", name="Cancel").click()
        page.get_by_role("dialog").get_by_role("button", name="Cancel task").click()
        expect(running).to_have_count(0)
    finally:
        pool.control(server, {"release": {}})
    eventually(lambda: "migrate" in json.loads(pool.run("vm", "show", "drawn", "-o", "json"))["operations"])

    pool.control(server, {"inject": {"_0": "send", "_1": {"fails": {"cause": "no route"}}}})
    pool.run("vm", "migrate", "drawn", isChecked=False)

    failed.get_by_role("button", name="Dismiss").click()
    expect(failed).to_have_count(0)
    pool.run("vm", "stop", "drawn", "--force")
    pool.run("vm", "delete", "drawn", "--yes")
    screen.check()


def test_a_dialog_keeps_typed_text(tab):
    screen = tab()
    page = screen.open("servers")
    page.get_by_role("link", name="Users", exact=True).click()
    dialog, question = page.get_by_role("dialog").first, page.get_by_role("dialog", name="Discard your text?")
    page.get_by_role("button", name="New account").click()
    page.keyboard.press("Escape")
    expect(dialog).to_have_count(0)
    page.get_by_role("button", name="New account").click()
    field = dialog.locator("input[type=password]").first
    field.fill("half a secret")

    ways = [lambda: page.mouse.click(5, 400), lambda: page.keyboard.press("Escape"), lambda: page.keyboard.press("Escape"),
            dialog.get_by_role("button", name="Close").click, lambda: page.evaluate("history.back()")]
    for leave in ways:
        leave()
        expect(question).to_be_visible()
        page.keyboard.press("Escape")
        expect(question).to_have_count(0)
        expect(field).to_have_value("half a secret")

    assert "half a secret" not in page.evaluate("JSON.stringify([localStorage, sessionStorage, history.state])")
    page.evaluate("history.back()")
    question.get_by_role("button", name="Discard").click()
    expect(page.get_by_role("heading", name="Servers", exact=True)).to_be_visible()
    screen.check()


def test_a_screen_keeps_typed_text(tab):
    """A draft has the name of a new machine, but not its user data."""
    screen = tab()
    page = screen.open()
    question = page.get_by_role("dialog", name="Discard your text?")
    page.get_by_role("link", name="New machine").click()
    page.get_by_label("Name", exact=True).fill("drafted")
    page.get_by_role("link", name="Tasks", exact=True).click()
    expect(page.get_by_role("heading", name="Tasks", exact=True)).to_be_visible()
    page.go_back()
    expect(page.get_by_label("Name", exact=True)).to_have_value("drafted")
    page.locator("details").evaluate_all("(all) => all.forEach((details) => (details.open = true))")
    page.get_by_label("User data").fill("#cloud-config")

    for way in (page.get_by_role("link", name="Tasks", exact=True), page.get_by_role("button", name="Import", exact=True)):
        way.click()
        question.get_by_role("button", name="Keep editing").click()
        expect(page.get_by_label("User data")).to_have_value("#cloud-config")

    page.get_by_role("link", name="Tasks", exact=True).click()
    question.get_by_role("button", name="Discard").click()
    expect(page.get_by_role("heading", name="Tasks", exact=True)).to_be_visible()
    screen.check()
