"""The first screen says what to do, and the history can be searched."""
import json
import re

import pytest
from playwright.sync_api import expect

from conftest import PASSWORD, Screen, eventually
from test_groups import log_in_by_hand
from test_screens import findings
from test_work import open_drawer

IS_CUT_OFF = "(card) => [card, ...card.querySelectorAll('p, b')].some((part) => part.scrollWidth > part.clientWidth + 1)"


def shown(pool, *arguments):
    return json.loads(pool.run(*arguments, "-o", "json"))


def other_server(pool):
    """The browser needs the first server, and the loss of the master would begin the hold times again."""
    return next(name for name in pool.servers if name != pool.first and not shown(pool, "server", "show", name)["isMaster"])


@pytest.fixture
def start_on(pool):
    """Starts a machine on a server, and deletes it after the test."""
    names = []

    def start(server, name):
        pool.run("vm", "create", name, "--memory", "64M", "--start")
        names.append(name)
        if shown(pool, "vm", "show", name)["server"] != server:
            pool.run("vm", "migrate", name, "--to", server)

    yield start
    for name in names:
        pool.run("vm", "stop", name, "--force")
        pool.run("vm", "delete", name, "--yes")


def test_a_lost_server_is_one_alert(tab, pool, start_on, halted):
    server = other_server(pool)
    start_on(server, "stranded")
    screen = tab(bypass_csp=True, viewport={"width": 390, "height": 800})
    page = screen.open()

    halted(server)

    # The alert of an earlier test about this server can still be open. Only the new one names the machine.
    expect(page.locator(".urgent li", has_text="stranded")).to_have_attribute("data-subject", re.compile("^server/"), timeout=60_000)
    card = page.locator(".urgent li", has_text=server)
    card.get_by_role("button", name="Show all of the alert").click()
    before = card.get_by_role("link", name=re.compile("^The pool .* before"))
    expect(before).to_be_visible()
    expect(card).to_have_count(1)
    assert not card.evaluate(IS_CUT_OFF)
    assert not findings(page)
    card.get_by_role("button", name=re.compile("Fence|Declare dead")).click()
    expect(page.get_by_role("dialog")).to_contain_text(server)
    page.keyboard.press("Escape")
    before.click()
    page.wait_for_selector(".connection.past")
    expect(page.get_by_role("heading", name="Pool", exact=True)).to_be_visible()
    screen.check(isProvoked=True)


def test_a_failed_maintenance_stays_until_it_is_dismissed_or_repeated(tab, pool, start_on):
    server = other_server(pool)
    start_on(server, "clinging")
    screen = tab()
    page = screen.open()
    failures = open_drawer(page).get_by_label("Failed", exact=True).get_by_role("listitem")
    card = failures.filter(has_text=f"Evacuate {server}")

    def fail():
        for _ in range(20):
            pool.control(server, {"inject": {"_0": "send", "_1": {"fails": {"cause": "no route"}}}})
        pool.run("server", "maintenance", "on", server, "--evacuate", isChecked=False)
        pool.control(server, {"release": {}})

    try:
        fail()
        expect(card).to_have_count(1)
        expect(failures.filter(has_text="Migrate clinging")).to_have_count(0)
        card.get_by_role("button", name="Dismiss").click()
        page.reload()
        page.wait_for_selector(".connection.live")
        open_drawer(page)
        expect(card).to_have_count(0)

        fail()
        pool.run("server", "maintenance", "off", server)
        expect(card).to_have_count(1)
        pool.run("server", "maintenance", "on", server, "--evacuate")
        expect(card).to_have_count(0)
    finally:
        pool.run("server", "maintenance", "off", server, "--return", isChecked=False)
    screen.check()


def test_a_running_maintenance_does_not_list_each_failed_migration(tab, pool, start_on):
    server = other_server(pool)
    for name in ("early", "late"):
        start_on(server, name)
    before = max(task["id"] for task in shown(pool, "task", "ls")["tasks"])

    def tasks(kind):
        return [task for task in shown(pool, "task", "ls")["tasks"] if task["id"] > before and task["kind"] == kind]

    pool.control(server, {"inject": {"_0": "send", "_1": {"fails": {"cause": "no route"}}}})
    for _ in range(20):
        pool.control(server, {"inject": {"_0": "send", "_1": {"hangs": {}}}})
    try:
        pool.run("server", "maintenance", "on", server, "--evacuate", "--no-wait")
        failed = eventually(lambda: [task for task in tasks("migrate") if task["status"] == "failed"])
        screen = tab()
        drawer = open_drawer(screen.open())
        expect(drawer.get_by_label("Running", exact=True)).to_contain_text(server)
        assert not drawer.get_by_label("Failed", exact=True).get_by_text(f"Migrate {failed[0]['target']}", exact=True).count()
        screen.check()
    finally:
        pool.control(server, {"release": {}})
        eventually(lambda: all("endedAt" in task for task in tasks("evacuate")), 60)
        pool.run("server", "maintenance", "on", server, "--evacuate")
        pool.run("server", "maintenance", "off", server, "--return")


def test_a_user_lands_on_his_machines_and_his_quota(browser, pool):
    pool.run("group", "create", "studio", "--memory", "1G")
    pool.run("vm", "create", "studio01", "--memory", "256M", "--group", "studio")
    pool.run("account", "create", "painter", "--role", "user", "--group", "studio", "--password", text=PASSWORD)
    context = browser.new_context(ignore_https_errors=True, bypass_csp=True)
    screen = Screen(context, pool.address)
    page = screen.open()

    log_in_by_hand(page, "painter", PASSWORD)
    page.get_by_role("button", name="Start studio01").click()

    expect(page.locator(".quota")).to_contain_text("256 MiB of 1 GiB")
    expect(page.get_by_role("table", name="Your machines").locator(".rows-body [role=row]")).to_have_count(1)
    assert not findings(page)
    screen.check()
    context.close()
    pool.run("vm", "stop", "studio01", "--force")
    pool.run("vm", "delete", "studio01", "--yes")


def test_the_history_is_searched_by_the_server(tab, pool):
    pool.run("group", "create", "haystack", "--reason", "a Needle in here")
    screen = tab()
    page = screen.open("history")

    page.get_by_label("Search the events").fill("needle HAYSTACK")

    expect(page.locator(".events .rows-body [role=row]")).to_have_count(1)
    expect(page).to_have_url(re.compile(r"text=needle\+HAYSTACK"))
    page.reload()
    expect(page.get_by_label("Search the events")).to_have_value("needle HAYSTACK")
    expect(page.locator(".events .rows-body [role=row]")).to_contain_text(["haystack"])
    screen.check()
