"""The time slider, against a real pool."""
from datetime import datetime, timedelta, timezone

import pytest
from conftest import eventually
from playwright.sync_api import expect


def test_the_slider_shows_the_machines_of_each_moment(tab, pool):
    screen = tab()
    page = screen.open("vms")
    index = lambda: page.request.get(f"{pool.address}v1/pool").json()["meta"]["index"]
    before = index()
    pool.run("vm", "create", "moment-a", "--memory", "64M")
    created = index()
    pool.run("vm", "rename", "moment-a", "moment-b")
    renamed = index()
    pool.run("vm", "delete", "moment-b", "--yes")
    deleted = index()
    screen.open(f"vms?q=moment&at={created}")
    page.wait_for_selector(".time-bar[aria-busy=false] input:not([max='0'])")

    for at, names in [(renamed, ["moment-b"]), (before, []), (created, ["moment-a"]), (deleted, []), (renamed, ["moment-b"])]:
        page.get_by_label("Point in history").fill(str(at))
        expect(page.locator(".time-bar[aria-busy=false]")).to_have_attribute("data-at", str(at))
        expect(page.locator(".rows-body .cell-name")).to_have_text(names)
    screen.check()


def test_a_slider_that_moves_sends_one_request_at_a_time(tab):
    """A server refuses a second request for its history."""
    screen = tab()
    page = screen.open("vms?at=21")
    page.wait_for_selector(".time-bar[aria-busy=false] input:not([max='0'])")
    held = []
    page.route("**/v1/pool/state?*", lambda route: route.continue_() if "at=12" in route.request.url else held.append(route))

    for at in (20, 18, 15, 12):
        page.get_by_label("Point in history").fill(str(at))
    expect(page.locator(".time-bar")).to_contain_text("is not shown yet")
    held[0].continue_()

    expect(page.locator(".time-bar[aria-busy=false]")).to_have_attribute("data-at", "12")
    assert len(held) == 1
    screen.check()


def test_the_address_follows_the_slider_and_a_link_keeps_the_moment(tab, pool):
    screen = tab()
    page = screen.open("vms?at=21")
    page.wait_for_selector(".time-bar[aria-busy=false] input:not([max='0'])")

    page.get_by_label("Point in history").fill("20")
    expect(page).to_have_url(f"{pool.address}ui/vms?at=20")
    # The click comes before the address has followed.
    page.get_by_label("Point in history").evaluate("""(slider) => {
      slider.value = 18;
      slider.dispatchEvent(new Event("input", { bubbles: true }));
      document.querySelector("nav a[href='/ui/servers']").click();
    }""")

    expect(page).to_have_url(f"{pool.address}ui/servers?at=18")
    page.go_back()
    expect(page).to_have_url(f"{pool.address}ui/vms?at=18")
    screen.check()


def test_the_first_moment_has_its_own_events_and_names_no_master(tab):
    screen = tab()
    page = screen.open("?at=21")
    page.wait_for_selector(".time-bar[aria-busy=false] input:not([max='0'])")

    page.get_by_label("Point in history").press("Home")

    expect(page.locator(".time-bar[aria-busy=false]")).to_have_attribute("data-at", "2")
    expect(page.locator(".events .at").first).to_have_attribute("href", "?at=2")
    expect(page.locator(".pool-picture")).not_to_contain_text("master")
    screen.check()


def test_the_slider_opens_at_the_present_moment_before_the_server_answers(tab, pool):
    screen = tab()
    page = screen.open("")
    page.wait_for_selector(".connection.live")
    held = []
    page.route("**/v1/pool/state?*", lambda route: held.append(route))

    page.get_by_role("button", name="Go to an earlier moment").click()
    expect(page.locator(".time-bar[aria-busy=false]")).to_be_visible()
    page.get_by_role("link", name="Machines", exact=True).click()
    page.get_by_placeholder("Name, address or group").fill("slider")
    pool.run("vm", "create", "slider-late", "--memory", "64M")
    created = page.request.get(f"{pool.address}v1/pool").json()["meta"]["index"]
    eventually(lambda: int(page.get_by_label("Point in history").get_attribute("max")) >= created)
    expect(page.locator(".rows-body .cell-name")).to_have_text([])

    page.unroute("**/v1/pool/state?*")
    page.get_by_label("Point in history").fill(str(created))
    expect(page.locator(".rows-body .cell-name")).to_have_text(["slider-late"])
    pool.run("vm", "delete", "slider-late")
    screen.check()


def test_a_time_leads_to_the_moment_of_the_last_event_before_it(tab, pool):
    screen = tab(timezone_id="Asia/Kolkata")
    page = screen.open("vms?at=21")
    events = page.request.get(f"{pool.address}v1/events?limit=1000&since=0").json()["events"]
    local = lambda event: datetime.fromisoformat(event["time"]).astimezone(timezone(timedelta(hours=5.5))).isoformat()[:19]
    second = local(events[5])
    wanted = max(event["index"] for event in events if local(event) <= second)

    page.get_by_role("button", name="Go to a time").click()
    page.get_by_label("Date and time").fill("2011-06-30T08:00")
    page.get_by_role("button", name="Show", exact=True).click()
    expect(page.get_by_role("alert")).to_contain_text("No event before that time")
    # The field drops the seconds if they are 0.
    page.get_by_label("Date and time").fill(second.removesuffix(":00"))
    page.get_by_role("button", name="Show", exact=True).click()

    expect(page.locator(".time-bar[aria-busy=false]")).to_have_attribute("data-at", str(wanted))
    screen.check()


def test_storage_tasks_and_people_have_earlier_moments_too(tab, pool):
    pool.run("disk", "create", "moment-disk", "--size", "16M")
    pool.run("group", "create", "moment-group")
    screen = tab()
    page = screen.open("vms")
    then = page.request.get(f"{pool.address}v1/pool").json()["meta"]["index"]
    pool.run("group", "delete", "moment-group")
    pool.run("disk", "delete", "moment-disk")
    screen.open(f"vms?at={then}")
    page.wait_for_selector(".time-bar[aria-busy=false]")

    for link, name, text in [("Storage", "Disks", "moment-disk"), ("Users", "Groups", "moment-group"), ("Tasks", None, "moment-disk")]:
        page.get_by_role("navigation").get_by_role("link", name=link, exact=True).click()
        if name:
            page.get_by_role("tab", name=name).click()
        expect(page.locator("main")).to_contain_text(text)
    screen.check()


@pytest.mark.parametrize("width", [390, 1360])
def test_the_slider_keeps_its_place_while_its_text_changes(tab, width):
    page = tab(viewport={"width": width, "height": 800}).open("vms?at=21")
    page.wait_for_selector(".time-bar[aria-busy=false] input:not([max='0'])")
    slider = page.get_by_label("Point in history")
    place = slider.bounding_box()
    page.route("**/v1/pool/state?*", lambda route: None)

    slider.fill("5")

    expect(page.locator(".time-bar")).to_contain_text("is not shown yet")
    assert slider.bounding_box() == place and place["width"] > 200
