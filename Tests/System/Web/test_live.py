"""Signs of life: the first page of a machine, the charts, and the columns of the list."""
import re
import time
from urllib.parse import parse_qs, urlsplit

import pytest
from playwright.sync_api import expect

from api_schema import checked
from conftest import PASSWORD
from large_pool import META

# A pool has its first measurement after 30 seconds, and the list asks again after 30 more.
MEASURED = 75_000
MEASURES = ("processors", "memory", "diskRead", "diskWritten", "networkReceived", "networkSent")


def message_types(sent):
    """The types of the messages that a viewer has sent after the handshake of RFB (RFC 6143 §7.5). Input ends the list."""
    at, types = 14, []
    while at < len(sent):
        types.append(sent[at])
        at += {0: 20, 2: 4 + 4 * int.from_bytes(sent[at + 2:at + 4]), 3: 10}.get(sent[at], len(sent))
    return set(types)


def test_the_picture_takes_one_look_and_disturbs_nobody(tab):
    worker = tab().open("vms/win2003/display")
    expect(worker.get_by_role("status")).to_have_text("Connected")
    ends = []
    worker.on("websocket", ends.append)
    screen = tab()
    looks = []

    def watch(socket):
        looks.append(sent := bytearray())
        socket.on("framesent", sent.extend)

    screen.page.on("websocket", watch)
    with screen.page.expect_websocket() as first:
        page = screen.open("vms/win2003")
    picture = page.locator(".screen-picture img")
    expect(picture).to_be_visible(timeout=20000)
    first.value.is_closed() or first.value.wait_for_event("close")
    assert looks[0][13] == 1, "the viewer must share the display"
    assert message_types(looks[0]) == {0, 2, 3}

    page.reload()
    expect(picture).to_be_visible()
    assert len(looks) == 1
    before = picture.get_attribute("src")
    worker.keyboard.type("looked\n")
    page.get_by_role("button", name="Take a new picture").click()
    expect(picture).not_to_have_attribute("src", before, timeout=20000)
    assert (len(looks), ends) == (2, [])
    expect(worker.get_by_role("status")).to_have_text("Connected")

    # Somebody who has used the display needs no further look.
    worker.get_by_role("link", name="Back to win2003").click()
    expect(worker.locator(".screen-picture img")).to_be_visible()
    assert ends == []
    screen.check()


def test_a_text_console_shows_its_last_lines_until_the_log_out(tab, pool):
    screen = tab(storage_state=None)
    assert screen.page.request.post(f"{pool.address}v1/session", data={"name": pool.name, "password": pool.password}).ok
    log = "old\n" * 99 + "\x1b[1;32m OK \x1b[0m<b>\r\n10 %\r99 %\r\nlogin: "
    screen.page.route("**/console/log", lambda route: route.fulfill(body=log))
    page = screen.open("vms/edge-router")
    expect(page.locator(".screen-picture pre")).to_be_visible(timeout=20000)
    assert page.locator(".screen-picture pre").text_content() == "old\n" * 11 + " OK <b>\n99 %\nlogin:"
    page.locator(".top .menu > button").last.click()
    page.get_by_role("menuitem", name="Log out").click()
    expect(page.get_by_label("Password", exact=True)).to_be_visible()
    assert "login:" not in page.evaluate("JSON.stringify(sessionStorage)")


def test_a_viewer_gets_no_screen(tab, pool):
    pool.run("account", "create", "onlooker", "--role", "viewer", "--password", text=PASSWORD + "\n")
    screen = tab(storage_state=None)
    assert screen.page.request.post(f"{pool.address}v1/session", data={"name": "onlooker", "password": PASSWORD}).ok
    page = screen.open("vms/win2003")
    expect(page.locator(".chart")).to_have_count(9, timeout=MEASURED)
    expect(page.locator(".screen-picture, .changeable")).to_have_count(0)
    expect(screen.open("vms/win2003/display").get_by_role("status")).to_contain_text("may not")
    screen.check()
    page.close()
    pool.run("account", "delete", "onlooker")


@pytest.fixture
def lively(pool):
    pool.run("vm", "create", "--file", "-", text='name = "lively"\nmemory = 64\nOVM_description = "The shop <b>"\n')
    pool.run("vm", "tag", "set", "lively", "stage=test")
    yield "lively"
    pool.run("vm", "stop", "lively", "--force", "--yes", isChecked=False)
    pool.run("vm", "delete", "lively", "--yes")


def test_the_first_page_has_the_facts_and_each_figure_leads_to_its_field(tab, pool, lively):
    screen = tab()
    page = screen.open("vms/lively")
    overview = page.locator(".overview")
    fact = lambda name: overview.locator(".facts > div", has=page.get_by_text(name, exact=True)).locator("dd")
    expect(fact("Last backup")).to_have_text("Never")
    expect(fact("Uptime")).to_have_count(0)
    for text, field in (("64 MiB", "memoryMiB"), ("1", "virtualCPUs"), ("The shop <b>", "description"), ("Change the tags", "tags")):
        expect(overview.get_by_role("link", name=text, exact=True)).to_have_attribute("href", f"/ui/vms/lively/edit?field={field}")
    pool.run("vm", "start", "lively")
    expect(fact("Uptime")).to_have_text(re.compile(r"^\d+ s$"), timeout=20000)
    overview.get_by_role("link", name="stage test").click()
    expect(page.locator(".rows-body .cell-tags")).to_have_text(["stage=test"])
    screen.check()


def test_the_charts_and_the_list_show_the_real_use(tab, pool):
    pool.plant_load("web01", memoryPercent=99)
    screen = tab()
    page = screen.open("vms/web01")
    # A simulated guest uses an eighth of its CPUs. In the text of a chart, no blank separates the title from the figure.
    for title, text in (("CPU", r"CPU[1-9]\d? % used"), ("Memory", "GiB"), ("Disk", r"\d [kM]B/s read"), ("Network", r"\d [kM]B/s in")):
        expect(page.get_by_role("group", name=f"{title} load")).to_contain_text(re.compile(text), timeout=MEASURED)
    expect(page.get_by_role("group", name="Disk latency load")).to_contain_text(re.compile(r"\d ms"))
    expect(page.locator(".diagnosis")).to_contain_text("The guest is short of memory. It reports that 99 %", timeout=MEASURED)
    assert "web01: The guest is short of memory." in pool.run("vm", "diagnose", "web01")
    assert re.search(r"(?m)^web01 .* 99 % .* ms ", pool.run("vm", "top", "--once", "--sort", "latency"))
    pool.plant_load("web01")
    page.get_by_role("link", name="Machines").first.click()
    for name in ("web01", "win2003", "erp-db01", "edge-router", "build-agent-3"):
        share = page.get_by_role("row", name=name).locator(".cell-cpu")
        expect(share).to_have_text(re.compile(r"\b([1-9]|1[0-3]) %"), timeout=MEASURED)
    screen.check()


@pytest.mark.parametrize("age, period, asked, steps", [
    (300, "Year", [31536000, 86400, 3600], 20), (3 * 86400, "Year", [31536000, 604800], 72), (40 * 86400, "Week", [604800], 168)])
def test_a_chart_shows_only_the_measured_time_in_the_finest_steps(tab, age, period, asked, steps):
    screen = tab()
    lengths = []

    def answer(route):
        length, step = (int(parse_qs(urlsplit(route.request.url).query)[name][0][:-1]) for name in ("from", "step"))
        lengths.append(length)
        now = int(time.time())
        times = list(range((now - length) // step * step, now + 1, step))
        values = [0.5 if start + step > now - age and (step < 3600 or age > 3600) else None for start in times]
        route.fulfill(json=checked("GET /v1/usage", 200, {"times": times} | dict.fromkeys(MEASURES, values) | META))

    screen.page.route("**/v1/usage?*", answer)
    page = screen.open("vms/web01")
    line = page.get_by_role("group", name="CPU load").locator(".line")
    expect(line).to_have_attribute("d", re.compile("L100.0"))
    lengths.clear()
    with page.expect_response(f"**/v1/usage?*from={asked[-1]}s*"):
        page.get_by_role("button", name=period, exact=True).click()
    expect(line).to_have_attribute("d", re.compile(rf"^M0.0 50.0(L[\d. ]+){{{steps},{steps + 1}}}$"))
    assert lengths[lengths.index(asked[0]):][:len(asked)] == asked
    expect(page.get_by_role("group", name="CPU load").locator(".scale span")).to_have_text(["100 %", "50 %", "0"])
    expect(page.locator(".charts").get_by_role("button", pressed=True)).to_have_text(period)
    screen.check()


def test_the_browser_keeps_the_chosen_columns(tab):
    screen = tab()
    page = screen.open("vms")
    heads = page.get_by_role("columnheader")
    standard = ["", "Name", "Status", "Address", "Server", "CPU use", "Memory", "Tags", "Action"]
    expect(heads).to_have_text(standard)
    page.get_by_role("button", name="Columns").click()
    page.get_by_role("checkbox", name="Uptime").check()
    page.get_by_role("checkbox", name="Address").uncheck()
    page.reload()
    expect(heads).to_have_text(["", "Name", "Status", "Server", "CPU use", "Memory", "Uptime", "Tags", "Action"])
    page.get_by_role("button", name="Columns").click()
    page.get_by_role("button", name="Standard columns").click()
    page.get_by_role("button", name="Done").click()
    expect(heads).to_have_text(standard)
    page.set_viewport_size({"width": 820, "height": 860})
    expect(heads).to_have_text(["", "Name", "Status", "Address", "Action"])
    page.get_by_role("row", name="win2003").get_by_role("link", name="Open the display").click()
    expect(page.get_by_role("status")).to_have_text("Connected")
    screen.check()
