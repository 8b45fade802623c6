"""Networks, the addresses of machines, their firewall and their cloud-init settings, with a real pool."""
import base64
import json

import pytest
from playwright.sync_api import expect

from api_schema import checked
from conftest import PASSWORD, Screen
from test_groups import log_in_by_hand
from test_screens import findings

KEY = "ssh-ed25519 " + base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + bytes(range(32))).decode() + " anna@laptop"
USER_DATA = "#cloud-config\npassword: swordfish\n"


def shown(pool, kind, name):
    return json.loads(pool.run(kind, "show", name, "-o", "json"))


def answer(page, action, fields=None):
    """Fills the open dialog, and sends it."""
    dialog = page.get_by_role("dialog")
    for label, text in (fields or {}).items():
        dialog.get_by_label(label, exact=True).fill(text)
    dialog.get_by_role("button", name=action, exact=True).click()
    expect(dialog).to_have_count(0)


def card(page, title):
    return page.locator(".card", has=page.get_by_role("heading", name=title, exact=True))


@pytest.fixture(scope="module")
def lab(pool):
    """The network `lab` of the group `chemists`, which has the user `marie`."""
    pool.run("group", "create", "chemists")
    pool.run("account", "create", "marie", "--role", "user", "--group", "chemists", "--password", text=PASSWORD)
    pool.run("network", "create", "lab", "--vlan", "31", "--range", "10.0.31.10-99/24", "--gateway", "10.0.31.1", "--group", "chemists")
    pool.run("template", "approve", "linux")
    yield
    pool.run("template", "approve", "linux", "--withdraw")
    pool.run("network", "delete", "lab")


@pytest.fixture
def flask(pool, lab):
    """The name of a machine that the test creates."""
    yield "flask"
    pool.run("vm", "stop", "flask", "--force", isChecked=False)
    pool.run("vm", "delete", "flask", "--disks", "--yes", isChecked=False)


def test_the_life_of_a_network(tab, pool, lab):
    screen = tab()
    page = screen.open("networks")
    page.get_by_role("button", name="New network").click()
    answer(page, "Create", {"Name": "dmz.1", "VLAN ID": "32", "Groups": "chemists", "Ranges": "10.0.32.10-19/24",
                            "Gateways": "10.0.32.1", "Open ports": "tcp:22, tcp:80"})
    expect(page.locator(".state")).to_contain_text("Ready on 3 of 3 servers")
    expect(page.locator(".state")).to_contain_text("0 of 10 used")
    page.get_by_role("button", name="Check").click()
    expect(page.get_by_text("The check has passed")).to_be_visible()

    page.get_by_role("button", name="Change").click()
    # The form must not undo the change of another administrator.
    pool.run("network", "set", "dmz.1", "--dns", "10.0.0.2")
    expect(page.locator(".state")).to_contain_text("10.0.0.2")
    page.get_by_label("everyone").check()
    answer(page, "Save", {"Groups": "", "Ranges": "10.0.32.10-29/24", "Open ports": "tcp:22 udp:53", "MTU": "1400"})
    network = shown(pool, "network", "dmz.1")
    assert [network[name] for name in ("vlan", "groups", "everyone", "nameServers", "firewall", "mtu")] == [
        32, [], True, ["10.0.0.2"], ["tcp:22", "udp:53"], 1400]
    assert network["ranges"] == [{"range": "10.0.32.10-10.0.32.29/24", "gateway": "10.0.32.1", "size": 20, "used": 0}]

    screen.open("networks/dmz.1").get_by_role("button", name="More actions").click()
    page.get_by_role("menuitem", name="Delete").click()
    answer(page, "Delete")
    expect(page.get_by_role("link", name="lab")).to_be_visible()
    expect(page.get_by_role("link", name="dmz.1")).to_have_count(0)
    screen.check()


def test_the_faults_of_a_network(tab, pool):
    """A simulated server can make each network, so the test invents the faults."""
    screen = tab()
    page = screen.page
    listed = page.request.get(f"{pool.address}v1/networks").json()
    shop = next(network for network in listed["networks"] if network["name"] == "shop")
    shop["servers"][1] |= {"status": "failed", "cause": "The server uses VLAN 20 itself."}
    page.route("**/v1/networks?*", lambda route: route.fulfill(json=checked("GET /v1/networks", 200, listed)))
    row = screen.open("networks").get_by_role("row", name="shop")
    expect(row).to_contain_text("Ready on 2 of 3 servers")
    expect(row).to_contain_text("bravo: The server uses VLAN 20 itself.")

    found = {"network": "shop", "servers": ["alpha", "bravo"], "findings": ["The port of bravo lacks the VLAN."], "meta": listed["meta"]}
    page.route("**/check", lambda route: route.fulfill(json=checked("POST /v1/networks/{name}/check", 200, found)))
    page.get_by_role("link", name="shop").click()
    page.get_by_role("button", name="Check").click()
    expect(page.get_by_text("The port of bravo lacks the VLAN.")).to_be_visible()
    expect(page.get_by_text("The check has passed")).to_have_count(0)
    screen.check()


def test_a_user_gets_a_machine_that_she_can_log_in_to(browser, pool, flask):
    context = browser.new_context(ignore_https_errors=True, permissions=["clipboard-read", "clipboard-write"])
    screen = Screen(context, pool.address)
    page = screen.open("networks")
    log_in_by_hand(page, "marie", PASSWORD)
    page.get_by_role("link", name="lab").click()
    expect(page.locator(".state")).to_contain_text("10.0.31.10-10.0.31.99/24")
    expect(page.get_by_role("main").get_by_role("button")).to_have_count(0)

    screen.open("new-machine?template=linux")
    expect(page.get_by_text("needs an SSH key")).to_be_visible()
    page.get_by_role("link", name="your account").click()
    page.get_by_role("button", name="Add a key").click()
    answer(page, "Add", {"Public key": KEY + "\n"})
    page.go_back()
    expect(page.get_by_label("SSH keys")).to_have_value(KEY)
    expect(page.get_by_text("needs an SSH key")).to_have_count(0)
    assert "xenbr0" not in page.get_by_label("Network", exact=True).inner_text()
    page.get_by_label("Network", exact=True).select_option("lab")
    page.get_by_text("User, name servers and user data").click()
    for label, text in {"Name": flask, "Address": "10.0.31.42", "User": "marie", "User data": USER_DATA}.items():
        page.get_by_label(label, exact=True).fill(text)
    draft = page.evaluate("JSON.stringify(sessionStorage)")
    assert "10.0.31.42" in draft and "swordfish" not in draft
    notes = {"notes": ["It differs from its template."]}
    page.route("**/v1/vms", lambda route: route.fulfill(json=checked("POST /v1/vms", 201, route.fetch().json() | notes)))
    page.get_by_role("button", name="Create").click()

    expect(page.get_by_text("It differs from its template.")).to_be_visible()
    page.get_by_role("button", name="Copy the command").click()
    expect(page.get_by_role("button", name="Copied")).to_be_visible()
    assert page.evaluate("navigator.clipboard.readText()") == "ssh marie@10.0.31.42"
    expect(page.locator(".state .now .status")).to_have_text("Running")
    settings = shown(pool, "vm", flask)["cloudInit"]
    assert (settings["keys"], settings["userDataBytes"]) == ([KEY], len(USER_DATA))

    screen.open("people?tab=you").get_by_role("button", name="Remove key anna@laptop").click()
    answer(page, "Remove")
    expect(card(page, "SSH keys")).to_contain_text("None")
    screen.check()
    context.close()


def test_an_address_finds_its_machine(tab, pool, flask):
    screen = tab()
    page = screen.open("new-machine?from=iso")
    page.get_by_role("radio", name="No ISO file").click()
    page.get_by_label("Disk", exact=True).select_option("None")
    page.get_by_label("Name", exact=True).fill(flask)
    page.get_by_label("Network", exact=True).select_option("lab")
    page.get_by_label("Address").fill("10.0.31.77")
    page.get_by_role("button", name="Create").click()
    expect(page.locator(".overview")).to_contain_text("10.0.31.77")
    mac = shown(pool, "vm", flask)["interfaces"][0]["mac"]

    page.get_by_role("navigation").get_by_role("link", name="Machines").click()
    for text, names in (("10.0.31.77", [flask]), ("77", []), (mac.upper().replace(":", "-"), [flask])):
        page.get_by_placeholder("Name, address or group").fill(text)
        expect(page.locator(".rows-body .cell-name:visible")).to_have_text(names)
    expect(page.get_by_role("row", name=flask)).to_contain_text("10.0.31.77")
    page.keyboard.press("Control+k")
    page.keyboard.type(mac)
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name=flask)).to_be_visible()
    screen.check()


def test_the_interfaces_and_the_firewall_of_a_machine(tab, pool, flask):
    pool.run("vm", "create", flask, "--memory", "64M", "--network", "edge", "--start")
    pool.run("network", "firewall", "lab", "--allow", "udp:53")
    screen = tab()
    page = screen.open(f"vms/{flask}?tab=devices")
    network, firewall = card(page, "Network"), card(page, "Firewall")
    network.get_by_role("button", name="Attach").click()
    page.get_by_role("dialog").get_by_label("Network").select_option("lab")
    expect(page.get_by_role("dialog")).not_to_contain_text("Empty: DHCP")
    answer(page, "Attach", {"Address": "10.0.31.20"})
    row = network.get_by_role("row").filter(has_text="1: lab")
    expect(row).to_contain_text("10.0.31.20/24, gateway 10.0.31.1")
    expect(page.locator(".answer-warnings")).to_contain_text("10.0.31.20")
    expect(firewall).to_contain_text("UDP 53")
    expect(firewall).to_contain_text("All ports are open in edge.")

    page.get_by_role("button", name="Change interface 1").click()
    page.get_by_label("Trusted").check()
    page.get_by_label("Unplugged").check()
    answer(page, "Save", {"Address": "10.0.31.21", "Shared addresses": "10.0.31.99"})
    expect(row).to_contain_text("Trusted")
    expect(row).to_contain_text("Unplugged")
    expect(row).to_contain_text("10.0.31.21/24")
    expect(row).to_contain_text("Shared: 10.0.31.99")
    for typed, gateways in [("none", []), ("", ["10.0.31.1"])]:
        page.get_by_role("button", name="Change interface 1").click()
        answer(page, "Save", {"Gateway": typed})
        expect(row.get_by_text("gateway")).to_have_count(len(gateways))
        assert shown(pool, "vm", flask)["interfaces"][1]["gateways"] == gateways

    page.get_by_role("button", name="Open a port").click()
    expect(page.get_by_role("dialog")).to_contain_text("closes all other ports in edge")
    answer(page, "Open", {"Ports": "22", "From": "fd00::/8"})
    assert shown(pool, "vm", flask)["firewall"] == ["tcp:22:fd00::/8"]
    page.get_by_role("button", name="Remove TCP 22 from fd00::/8").click()
    expect(page.get_by_role("dialog")).to_contain_text("This is the last rule")
    answer(page, "Remove")
    assert shown(pool, "vm", flask)["firewall"] == []
    screen.check()


def test_an_interface_moves_to_another_network(tab, pool, flask):
    pool.run("vm", "create", flask, "--memory", "64M", "--network", "edge", "--start")
    mac = shown(pool, "vm", flask)["interfaces"][0]["mac"]
    screen = tab()
    page = screen.open(f"vms/{flask}?tab=devices")
    page.get_by_role("button", name="Move interface 0").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("running guest")
    dialog.get_by_label("Network", exact=True).select_option("lab")
    answer(page, "Move")
    expect(card(page, "Network")).to_contain_text("10.0.31.")
    assert [(one["bridge"], one["mac"]) for one in shown(pool, "vm", flask)["interfaces"]] == [("lab", mac)]
    screen.check()


def test_the_cloud_init_settings_of_a_machine(tab, pool, flask):
    pool.run("vm", "create", flask, "--memory", "64M", "--network", "lab")
    screen = tab(bypass_csp=True)
    page = screen.open(f"vms/{flask}?tab=devices")
    settings = card(page, "cloud-init")
    settings.get_by_role("button", name="Set up").click()
    answer(page, "Save", {"User data": USER_DATA})
    expect(settings).to_contain_text(f"{len(USER_DATA)} bytes")

    settings.get_by_role("button", name="Change").click()
    assert not findings(page)
    answer(page, "Save", {"User": "pierre"})
    assert shown(pool, "vm", flask)["cloudInit"]["userDataBytes"] == len(USER_DATA), "an empty field keeps the user data"
    expect(settings).to_contain_text("pierre")
    settings.get_by_role("button", name="Change").click()
    page.get_by_label("Remove the user data").check()
    answer(page, "Save")
    expect(page.locator(".state")).to_contain_text("nobody could log in")

    settings.get_by_role("button", name="Remove the cloud-init settings").click()
    answer(page, "Remove")
    expect(settings).to_contain_text("No settings")
    screen.check()
