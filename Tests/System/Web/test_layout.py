"""No screen has text that overlaps, is cut off or leaves the window: on a desktop and on a phone, with the longest names."""
from pathlib import Path

import pytest
from playwright.sync_api import expect

from conftest import log_in
from every_screen import pool_with_long_names, visit
from multiplied_pool import multiplied

FIND_FAULTS = (Path(__file__).parent / "layout_faults.js").read_text()
LONG = "a_name_without_a_place_for_a_line_break"
PLANTED = {
    "text on text": ('<p>first</p><p style="margin-top: -34px">second</p>', "overlap"),
    "text on a box": (f'<div style="display: grid; grid: auto / 50px 1fr"><b>{LONG}</b><i style="background: red"></i></div>', "overlap"),
    "text outside its box": (f'<p style="width: 50px; border: 1px solid">{LONG}</p>', "outside"),
    "cut without a sign": (f'<p style="width: 50px; overflow: hidden" title="{LONG}">{LONG}</p>', "cut"),
    "cut without a title": (f'<p style="width: 50px; overflow: hidden; text-overflow: ellipsis">{LONG}</p>', "cut"),
    "cut below": ('<p style="width: 50px; height: 20px; overflow: hidden">some short words</p>', "cut"),
    "beyond a fixed bar": (f'<p style="position: fixed; left: 300px">{LONG}</p>', "cut"),
    "a broken word": ('<p style="width: 50px; overflow-wrap: anywhere">administrator</p>', "squeezed"),
    "a wide page": (f"<p>{LONG * 3}</p>", "sideways"),
    "backticks": ("<p>Run `ovm doctor`.</p>", "raw"),
    "a large number": ("<p>It needs 921600 MiB.</p>", "raw"),
    "cut with a title": (f'<p style="width: 50px; overflow: hidden; text-overflow: ellipsis" title="{LONG}">{LONG}</p>', None),
    "a box that scrolls": (f'<pre style="width: 50px; overflow: auto; border: 1px solid">{LONG}</pre>', None),
    "a bar above the page": ('<p>first</p><p style="position: fixed; top: 0; background: red">second</p>', None),
}


@pytest.fixture(scope="module")
def long_names(browser, tmp_path_factory):
    found = pool_with_long_names(str(tmp_path_factory.mktemp("long-names")))
    try:
        yield found.address, log_in(browser, found)
    finally:
        found.close()


def faults_of(screens):
    return [f"{path} on a {size}: {kind}: {text}" for page, path, size in screens for kind, text in page.evaluate(FIND_FAULTS)]


def test_planted_faults_are_found(browser):
    page = browser.new_page(viewport={"width": 390, "height": 800})
    found = {}
    for name, (content, _) in PLANTED.items():
        page.set_content(f"<!doctype html>{content}")
        found[name] = {kind for kind, _ in page.evaluate(FIND_FAULTS)}
    page.close()
    assert found == {name: {kind} - {None} for name, (_, kind) in PLANTED.items()}


def test_three_servers(browser, long_names):
    faults = faults_of(visit(browser, *long_names))
    assert not faults, "\n".join(faults)


def test_32_servers(browser, long_names):
    with multiplied(*long_names, 32) as address:
        faults = faults_of(visit(browser, address, servers=32))
    assert not faults, "\n".join(faults)


@pytest.mark.parametrize("width", [1360, 390])
def test_the_picture_of_the_pool_names_each_machine_once(tab, width):
    page = tab(viewport={"width": width, "height": 3000}).open()
    for name in ("erp-db01", "edge-router"):
        expect(page.locator(".pool-picture").get_by_text(name, exact=True)).to_be_visible()


def test_backticks_become_code(tab):
    page = tab().open("licences")
    page.route("**/v1/events?*", lambda route: route.fulfill(json=with_message(route.fetch().json(), "Run `ovm doctor` <now>, not `this.")))
    page.get_by_role("link", name="History").click()
    event = page.locator(".events .rows-body [role=row]").first
    expect(event).to_contain_text("Run ovm doctor <now>, not `this.")
    expect(event.locator("code")).to_have_text("ovm doctor")


def with_message(answer, message):
    return answer | {"events": [event | {"message": message} for event in answer["events"]]}
