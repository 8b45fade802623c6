"""High availability in the browser: its settings, the protection of a machine, and fencing."""
import json

import pytest
from conftest import eventually
from playwright.sync_api import expect


def shown(pool, *arguments):
    return json.loads(pool.run(*arguments, "-o", "json"))


def test_the_length_of_the_lease_changes(tab, pool):
    screen = tab()
    page = screen.open("settings")
    page.get_by_role("button", name="Set up", exact=True).click()
    page.get_by_label("Lease time in seconds").fill("20")
    page.get_by_role("dialog").get_by_role("button", name="Save").click()

    expect(page.get_by_role("definition").filter(has_text="25 s")).to_be_visible()
    pool.run("pool", "set", "--ha-lease", "normal")
    screen.check()


def test_the_protection_of_a_machine_is_switched_off(tab, pool):
    screen = tab()
    page = screen.open("vms/erp-db01?tab=placement")
    page.get_by_role("link", name="Change", exact=True).click()
    page.get_by_label("Restart elsewhere if its server fails").select_option("off")
    page.get_by_role("button", name="Save").click()
    page.get_by_role("tab", name="Placement").click()

    eventually(lambda: shown(pool, "vm", "show", "erp-db01")["protection"]["setting"] == "off")
    expect(page.get_by_role("definition").filter(has_text="Protection is switched off")).to_be_visible()
    pool.run("vm", "set", "erp-db01", "--protect", "auto")
    screen.check()


@pytest.mark.parametrize("way", ["template", "iso"])
def test_a_new_machine_is_made_without_protection(tab, pool, way):
    screen = tab()
    page = screen.open(f"new-machine?from={way}")
    if way == "template":
        page.get_by_role("radio", name="linux").click()
    else:
        page.get_by_role("radio", name="No ISO file").click()
        page.get_by_label("Disk size").fill("8 MB")
    page.get_by_label("Restart elsewhere if its server fails").select_option("off")
    page.get_by_label("Name", exact=True).fill(f"bare-{way}")
    page.get_by_role("button", name="Create").click()

    expect(page.locator(".state .now .status")).to_have_text("Running")
    assert shown(pool, "vm", "show", f"bare-{way}")["protection"]["setting"] == "off"
    pool.run("vm", "stop", f"bare-{way}", "--force")
    pool.run("vm", "delete", f"bare-{way}", "--disks", "--yes")
    screen.check()


def test_a_server_is_fenced_only_after_its_name_is_typed(tab, pool):
    def server_of_protected():
        machines = shown(pool, "vm", "ls")["machines"]
        return next((machine["server"] for machine in machines if machine["protection"]["status"] == "protected"), None)

    eventually(server_of_protected)
    name = server_of_protected()
    screen = tab()
    page = screen.open(f"servers/{name}")
    # The other tests need the machines where they are, so the request does not reach the pool.
    sent = []
    page.route("**/fence", lambda route: (sent.append(route.request.post_data_json), route.fulfill(json=shown(pool, "server", "show", name))))
    page.get_by_role("button", name="More actions").click()
    page.get_by_role("menuitem", name="Fence").click()
    dialog = page.get_by_role("dialog", name=f"Fence {name}?")
    expect(dialog.get_by_role("button", name="Fence")).to_be_disabled()
    dialog.get_by_label(f"Type {name} to confirm").fill(name)
    dialog.get_by_role("button", name="Fence").click()

    expect(dialog).to_be_hidden()
    assert sent == [{"session": shown(pool, "server", "show", name)["session"]["number"]}]
