"""A user of one group sees nothing of another."""
from playwright.sync_api import expect

from conftest import PASSWORD, Screen
from test_screens import FOLLOW


def log_in_by_hand(page, name, password):
    page.get_by_label("Name").fill(name)
    page.get_by_label("Password").fill(password)
    page.get_by_role("button", name="Log in").click()


def test_a_user_sees_nothing_of_another_group(browser, pool):
    """An administrator has used the same tab before, so the page has had all machines."""
    for group in ("ward", "payroll"):
        pool.run("group", "create", group)
        pool.run("vm", "create", f"{group}01", "--memory", "64M", "--group", group)
    pool.run("account", "create", "nurse", "--role", "user", "--group", "ward", "--password", text=PASSWORD)
    context = browser.new_context(ignore_https_errors=True)
    screen = Screen(context, pool.address)
    page = screen.open("vms")
    log_in_by_hand(page, pool.name, pool.password)
    page.wait_for_selector(".connection.live")
    moment = f"vms?at={page.request.get(f'{pool.address}v1/pool').json()['meta']['index']}"
    page.evaluate(FOLLOW, f"/ui/{moment}")
    page.wait_for_selector(".connection.past")
    expect(page.get_by_role("link", name="payroll01")).to_be_visible()
    page.get_by_role("button", name=f"Account {pool.name}").click()
    page.get_by_role("menuitem", name="Log out").click()
    expect(page.get_by_role("heading", name="Log in to the pool")).to_be_visible()

    log_in_by_hand(page, "nurse", PASSWORD)

    expect(page.get_by_role("link", name="ward01")).to_be_visible()
    for path in (moment, "vms", "", "servers/alpha", "storage", "tasks", "history", "people"):
        page.evaluate(FOLLOW, f"/ui/{path}")
        page.wait_for_selector(".connection.past" if path == moment else ".connection.live")
        page.wait_for_selector(".skeleton", state="detached")
        assert not [name for name in ("payroll", "erp-db01") if name in page.content()], path
    screen.check()
    context.close()
    for group in ("ward", "payroll"):
        pool.run("vm", "rm", f"{group}01", "--yes")
