"""Each screen in both themes and on a phone: no finding by axe, no message in the console, nothing wider than the window."""
import json

import pytest
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import expect

SCREENS = ["", "rehearsal", "vms", "vms/web01", "vms/web01?tab=placement", "vms/web01?tab=history", "vms/web01?tab=configuration",
           "vms/web01?tab=devices", "self-test",
           "new-machine", "new-machine?from=config", "new-machine?from=iso", "vms/win2003/edit",
           "servers", "servers?tab=rules", "servers/bravo", "servers/bravo?tab=hardware", "tasks", "history", "history?tab=compare", "people",
           "people?tab=groups", "people?tab=you", "settings", "alerts", "storage", "licences", "networks", "networks/shop",
           "backups", "backups?tab=all", "backups?tab=plans", "backups?tab=targets", "vms/web01?tab=backups", "vms?at=21", "nothing/here"]
LOOKS = {
    "wide": {},
    "phone": {"viewport": {"width": 375, "height": 740}, "has_touch": True, "is_mobile": True},
}
# What people do on a phone.
ON_A_PHONE = ["", "vms", "vms/web01", "new-machine", "servers", "servers/bravo", "tasks", "people", "settings", "networks", "networks/shop",
              "vms/win2003/edit"]
AXE = Axe().axe_script
RULES = {"resultTypes": ["violations"], "runOnly": ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "best-practice"]}
# The themes differ only in their colours.
COLOURS = {"resultTypes": ["violations"], "runOnly": ["color-contrast", "link-in-text-block"]}
THEME_DRAWN = """async (theme) => {
  while (!matchMedia(`(prefers-color-scheme: ${theme})`).matches) await new Promise(requestAnimationFrame);
  for (let frame = 0; frame < 2; frame++) await new Promise(requestAnimationFrame);
}"""


def findings(page):
    page.wait_for_selector(".skeleton", state="detached")
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE)
    found = []
    for theme, rules in (("dark", COLOURS), ("light", RULES)):
        page.emulate_media(color_scheme=theme)
        page.evaluate(THEME_DRAWN, theme)
        found += [(theme, rule) for rule in page.evaluate("(rules) => axe.run(rules).then((found) => found.violations)", rules)]
    return [f"{theme} {rule['id']}: {node['target']} {node['failureSummary']}" for theme, rule in found for node in rule["nodes"]]


# The way of a link in the page. To load the page again would take most of the time.
FOLLOW = "(path) => { history.pushState({}, '', path); dispatchEvent(new PopStateEvent('popstate', { state: {} })); }"


@pytest.mark.parametrize("look", LOOKS)
def test_every_screen(tab, look):
    # axe adds a script to the page, which the policy refuses. The other tests have the policy.
    screen = tab(bypass_csp=True, **LOOKS[look])
    problems = []
    page = screen.open()
    for path in ON_A_PHONE if look == "phone" else SCREENS:
        page.evaluate(FOLLOW, f"/ui/{path}")
        page.wait_for_selector(".connection.live, .connection.past")
        problems += [f"{path}: {finding}" for finding in findings(page)]
        if page.evaluate("document.documentElement.scrollWidth > innerWidth"):
            problems.append(f"{path}: wider than the window")
    assert not problems, "\n\n".join(problems)
    screen.check()


def test_dialogs(tab):
    screen = tab(bypass_csp=True)
    problems = []
    steps = {
        "vms/web01": [("button", "Stop"), ("button", "More actions")], "people": [("button", "New account")], "servers/alpha": [("button", "Maintenance")],
        "servers?tab=rules": [("button", "New rule")], "settings": [("button", "Change")], "": [("button", "Search, or run a command")],
        "vms/web01?tab=devices": [("button", "Attach"), ("button", "Open a port")], "networks": [("button", "New network")],
    }
    for path, clicks in steps.items():
        for role, name in clicks:
            page = screen.open(path)
            page.get_by_role(role, name=name).first.click()
            problems += [f"{path} {name}: {finding}" for finding in findings(page)]
    assert not problems, "\n\n".join(problems)
    screen.check()


def test_a_rolling_reboot_shows_its_plan_first(tab):
    screen = tab()
    page = screen.open("servers")
    page.get_by_role("button", name="Rolling reboot").click()
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_role("heading", name="to migrate").first).to_be_visible()
    dialog.get_by_label("Only the servers that need a reboot").check()
    expect(dialog).to_contain_text("None of the servers needs a reboot")
    expect(dialog.get_by_role("button", name="Reboot")).to_be_disabled()
    screen.check()


def test_an_update_shows_its_list_first_and_installs_it(tab, pool):
    folder = pool.file.parent / "bravo"
    (folder / "updates").write_text("openssl 3.5.4-1 3.5.1-1\n")
    screen = tab()
    page = screen.open("servers")
    page.get_by_role("button", name="Check for updates").click()
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_role("heading", name="bravo: 1 update")).to_be_visible()
    expect(dialog).to_contain_text("3.5.1-1 → 3.5.4-1")
    assert (folder / "updates").exists()
    dialog.get_by_label("Reboot afterwards").uncheck()
    dialog.get_by_role("button", name="Update", exact=True).click()
    expect(page.get_by_text("Reboot needed")).to_be_visible()
    (folder / "reboot-required").unlink()
    expect(page.get_by_text("Reboot needed")).to_be_hidden(timeout=30_000)
    screen.check()


def test_a_renamed_server_keeps_its_machines(tab, pool):
    name = json.loads(pool.run("vm", "show", "web01", "-o", "json"))["server"]
    machines = tab().open("vms")
    page = tab().open(f"servers/{name}")
    page.get_by_role("button", name="More actions").click()
    page.get_by_role("menuitem", name="Rename").click()
    page.get_by_label("New name").fill("rack9")
    page.get_by_role("dialog").get_by_role("button", name="Rename").click()
    try:
        expect(page).to_have_url(f"{pool.address}ui/servers/rack9")
        expect(machines.get_by_role("row", name="web01")).to_contain_text("rack9")
    finally:
        pool.run("server", "rename", "rack9", name, isChecked=False)
