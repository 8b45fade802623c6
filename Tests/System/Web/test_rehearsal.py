"""The rehearsal, from the page through the API to the simulator's own process."""
import json

from playwright.sync_api import expect


def test_a_power_cut_is_played_on_the_picture(tab, pool):
    server = json.loads(pool.run("vm", "show", "web01", "-o", "json"))["server"]
    screen = tab(reduced_motion="reduce")
    page = screen.open()
    page.get_by_role("link", name="Rehearse a fault").click()

    page.get_by_role("checkbox", name=server).check()
    page.get_by_role("button", name="Rehearse").click()

    row = page.locator(f"[data-server={server}]")
    expect(row).to_contain_text("No power", timeout=60000)
    page.get_by_label("Time since the fault").fill("0")
    expect(row.locator(".block.bad[href$='/web01']")).to_have_count(1)
    assert json.loads(pool.run("vm", "show", "web01", "-o", "json"))["status"] == "Running"
    screen.check()
