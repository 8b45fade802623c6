"""PCI and USB devices, with a real pool."""
from playwright.sync_api import expect

from test_networks import answer, card, shown


def test_the_life_of_a_device(tab, pool, tmp_path):
    screen = tab()
    page = screen.open("servers/alpha?tab=devices")
    expect(page.get_by_role("row").filter(has_text="0000:01:00.0")).to_contain_text("Domain-0")
    expect(page.get_by_role("button", name="Name 0000:01:00.0")).to_have_count(0)
    page.get_by_role("button", name="Name 1-2").click()
    page.get_by_label("HVM machines may use it").check()
    answer(page, "Save", {"Name": "key"})
    device = shown(pool, "device", "key")
    assert device["allowRoot"] and [(place["server"], place["address"]) for place in device["locations"]] == [("alpha", "1-2")]

    (tmp_path / "vm.cfg").write_text('name = "licensed"\ntype = "hvm"\nmemory = 128\n')
    pool.run("vm", "create", "-f", str(tmp_path / "vm.cfg"))
    page = screen.open("vms/licensed?tab=devices")
    card(page, "PCI and USB").get_by_role("button", name="Choose").click()
    page.get_by_role("dialog").get_by_label("key").check()
    answer(page, "Save")
    assert shown(pool, "vm", "licensed")["requirements"]["devices"] == ["key"]

    page = screen.open("servers?tab=devices")
    pool.run("vm", "delete", "licensed", "--yes")
    page.get_by_role("button", name="Change device key").click()
    page.get_by_label("HVM machines may use it").uncheck()
    answer(page, "Save")
    assert not shown(pool, "device", "key")["allowRoot"]
    page.get_by_role("button", name="Delete device key").click()
    answer(page, "Delete")
    expect(page.get_by_role("heading", name="No devices")).to_be_visible()
