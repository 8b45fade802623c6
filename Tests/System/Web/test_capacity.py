"""The room for one failure and the balance, in the browser."""
import json, re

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


def test_the_load_is_rounded_as_on_the_command_line(tab):
    def with_load(route):
        balance = route.fetch().json()
        balance["servers"][0].update(processorsPermille=575, memoryPermille=580, loadPermille=580, plannedPermille=584)
        route.fulfill(json=balance)

    screen = tab()
    screen.page.route("**/v1/pool/balance*", with_load)
    page = screen.open("servers?tab=balance")

    expect(page.get_by_role("table", name="Load")).to_contain_text(re.compile(r"(58 %\D*){4}"))
    page.unroute_all(behavior="ignoreErrors")
