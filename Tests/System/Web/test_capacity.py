"""The room for one failure and the balance, in the browser."""
import json

from conftest import eventually
from playwright.sync_api import expect


def test_the_first_screen_leads_to_the_failure_of_each_server(tab, pool):
    screen = tab()
    page = screen.open()

    page.get_by_role("link", name="Would we survive a failure?").click()

    for name in pool.servers:
        expect(page.get_by_role("row").filter(has_text=name).first).to_contain_text("Majority")
    screen.check()


def test_an_administrator_sees_the_load_and_changes_the_threshold(tab, pool):
    screen = tab()
    page = screen.open("servers?tab=balance")
    expect(page.get_by_role("table", name="Load").locator(".rows-body [role=row]")).to_have_count(len(pool.servers))

    page.get_by_role("button", name="Change").click()
    page.get_by_label("Threshold in percentage points").fill("35")
    page.get_by_role("button", name="Save").click()

    wanted = {"admission": "warn", "isBalanceAutomatic": False, "balanceThreshold": 35, "balanceQuietSeconds": 900}
    eventually(lambda: json.loads(pool.run("pool", "settings", "-o", "json"))["capacity"] == wanted)
    screen.check()
