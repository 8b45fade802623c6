"""The self-test, from its button through the API to guests on the simulated hosts."""
import json
from pathlib import Path

from playwright.sync_api import expect

RUN = 180000


def test_the_button_runs_a_test_and_shows_a_fault_with_its_remedy(tab, pool):
    screen = tab()
    page = screen.open("servers")
    page.get_by_role("link", name="Self-test").click()
    page.get_by_label("Network").select_option("shop")
    page.get_by_label("Short form").check()
    page.get_by_label("No backup").check()
    limits = [Path(server["data"]) / "wire-limit" for server in pool.servers.values()]
    result = page.locator("p[role=status]")

    try:
        for limit in limits:
            limit.write_text("1400")
        page.get_by_role("button", name="Run the self-test").click()
        expect(result).to_contain_text("Failed", timeout=RUN)
    finally:
        for limit in limits:
            limit.unlink()
    expect(page.locator(".problem", has_text="but those of 1500 bytes do not")).to_contain_text("Raise the MTU")

    page.get_by_role("button", name="Run the self-test").click()

    expect(result).to_contain_text("Passed", timeout=RUN)
    expect(page.get_by_role("row").filter(has_text="Synchronous write").first).to_contain_text("main")
    assert json.loads(pool.run("pool", "self-test", "--last", "-o", "json"))["status"] == "passed"
    assert "self-test" not in pool.run("vm", "ls")
    screen.check()


def test_fencing_needs_the_name_and_refuses_a_server_with_machines(tab, pool):
    server = json.loads(pool.run("vm", "show", "web01", "-o", "json"))["server"]
    screen = tab()
    page = screen.open("self-test")
    page.get_by_role("button", name="Test fencing").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Server").select_option(server)
    expect(dialog.get_by_role("button", name="Reset")).to_be_disabled()

    dialog.get_by_label(f"Type {server} to confirm").fill(server)
    dialog.get_by_role("button", name="Reset").click()

    expect(dialog).to_contain_text("which runs virtual machines")
    assert json.loads(pool.run("vm", "show", "web01", "-o", "json"))["server"] == server
    screen.check(isProvoked=True)
