"""The moments in which something is wrong: the pages say so, keep what they know, and go on by themselves."""
import json
import signal

import pytest
from playwright.sync_api import Error, expect

from conftest import HERE, PASSWORD, Screen, eventually, launch


def test_no_master(tab, pool, halted):
    screen = tab()
    page = screen.open("vms/erp-db01")
    stop = page.get_by_role("button", name="Stop")
    expect(stop).to_be_enabled()
    halted("bravo", "charlie")
    expect(page.get_by_text("The pool has no master")).to_be_visible(timeout=30000)
    expect(stop).to_be_disabled()
    expect(page.get_by_role("heading", name="erp-db01")).to_be_visible()
    pool.signal(signal.SIGCONT, "bravo", "charlie")
    expect(page.get_by_text("The pool has no master")).to_be_hidden(timeout=30000)
    expect(stop).to_be_enabled()
    screen.check(isProvoked=True)


def test_an_election_closes_no_menu_and_no_dialog(tab, pool, halted):
    screen = tab()
    page = screen.open("storage?tab=repositories")

    def elect():
        halted("bravo", "charlie")
        expect(page.get_by_text("The pool has no master")).to_be_visible(timeout=30000)
        pool.signal(signal.SIGCONT, "bravo", "charlie")
        expect(page.get_by_text("The pool has no master")).to_be_hidden(timeout=30000)

    page.get_by_role("button", name="Actions for main").click()
    elect()
    page.get_by_role("menuitem", name="Overcommit limit").click()
    limit = page.get_by_role("dialog").get_by_label("Sizes of all disks")
    limit.fill("275")
    elect()
    expect(limit).to_have_value("275")
    screen.check(isProvoked=True)


def test_connection_lost(tab, pool, killed):
    screen = tab()
    page = screen.open("vms")
    expect(page.get_by_role("button", name="Stop web01")).to_be_enabled()
    killed(pool.first)
    expect(page.get_by_text("This server does not answer")).to_be_visible()
    expect(page.locator(".difficulty")).to_contain_text("cannot tell whether virtual machines still run")
    page.get_by_placeholder("Name, address or group").fill("web")
    expect(page.get_by_role("link", name="web01")).to_be_visible()
    expect(page.get_by_role("button", name="Stop web01")).to_be_disabled()
    pool.start(pool.first)
    expect(page.get_by_text("This server does not answer")).to_be_hidden()
    expect(page.get_by_placeholder("Name, address or group")).to_have_value("web")
    expect(page.get_by_role("button", name="Stop web01")).to_be_enabled()
    screen.check(isProvoked=True)


def test_a_tab_keeps_the_lists_that_arrive_after_a_failed_first_read(browser):
    """The worker reports "connected" only after the lists. A real server cannot fail at a chosen moment, so the test plays the worker."""
    page = browser.new_page()
    page.route("**/*", lambda route: route.abort())
    page.route("https://pool.invalid/", lambda route: route.fulfill(content_type="text/html", body=""))
    page.route("**/*.js", lambda route: route.fulfill(path=HERE / "../../../Sources/WebUI/base" / route.request.url.split("/")[-1]))
    page.goto("https://pool.invalid/")
    received = page.evaluate(
        """async () => {
          const port = { postMessage() {} };
          window.SharedWorker = class { port = port };
          const { openStream } = await import("/stream.js");
          const received = [];
          openStream((message) => received.push(message), () => undefined)({ command: "join", features: [] });
          for (const data of [{ state: "lost" }, { change: { machines: [{ id: 1 }] } }, { state: "connected" }]) port.onmessage({ data });
          return received;
        }""")
    page.close()
    assert received == [{"change": {"machines": [{"id": 1}]}}, {"state": "connected"}]


def test_unknown_machine(tab, pool, halted):
    name = "win2003"
    server = next(server for server in pool.servers if name in pool.run("vm", "ls", "--server", server, "-o", "name"))
    if server == pool.first:
        pytest.skip("the browser needs this server")
    screen = tab()
    page = screen.open(f"vms/{name}")
    # The page connects to the display for its picture. That must be over before the server stops.
    expect(page.locator(".screen-picture img")).to_be_visible()
    halted(server)
    expect(page.get_by_text(f"Nobody knows whether {name} runs")).to_be_visible(timeout=30000)
    expect(page.get_by_text("declare it dead")).to_be_visible()
    page.get_by_role("link", name="Pool", exact=True).click()
    expect(page.locator(".urgent")).to_contain_text(server, timeout=60_000)
    screen.check(isProvoked=True)


def test_a_failure_stays_with_its_cause_until_it_is_dismissed(tab, pool):
    pool.run("vm", "create", "--file", "-", text='name = "giant"\nmemory = 900000\n')
    screen = tab()
    page = screen.open("vms/giant")
    page.get_by_role("button", name="Start").click()
    problem = page.get_by_role("alert")
    expect(problem).to_contain_text("Start giant failed")
    expect(problem.get_by_text("charlie", exact=True)).to_be_visible()
    page.get_by_role("link", name="Tasks", exact=True).click()
    page.go_back()
    expect(problem).to_contain_text("Start giant failed")
    problem.get_by_role("button", name="Dismiss").click()
    expect(problem).to_have_count(0)
    pool.run("vm", "delete", "giant", "--yes")
    screen.check(isProvoked=True)


def test_advice_if_no_server_fits(tab, pool):
    pool.run("vm", "create", "--file", "-", text='name = "huge"\nmemory = 900000\n')
    screen = tab()
    page = screen.open("vms/huge?tab=placement")
    expect(page.get_by_text("No server is suitable.")).to_have_text("No server is suitable. Make the virtual machine smaller.")
    pool.run("vm", "delete", "huge", "--yes")
    screen.check(isProvoked=True)


def test_a_refusal_has_a_button_for_its_remedy(tab, pool):
    """Somebody locks the machine while the question before its stop is open."""
    pool.run("vm", "create", "vault01", "--memory", "64M", "--start")
    screen = tab()
    page = screen.open("vms/vault01")
    stop, dialog, refusal = page.get_by_role("button", name="Stop"), page.get_by_role("dialog"), page.get_by_role("alert")
    stop.click()
    pool.run("vm", "lock", "vault01")
    dialog.get_by_role("button", name="Stop").click()
    expect(refusal).to_contain_text("Stop vault01 failed")
    expect(refusal).not_to_contain_text("ovm ")
    expect(stop).to_have_count(0)

    refusal.get_by_role("button", name="Unlock vault01").click()
    dialog.get_by_role("button", name="Unlock").click()

    expect(refusal).to_have_count(0)
    expect(stop).to_be_enabled()
    assert json.loads(pool.run("vm", "show", "vault01", "-o", "json"))["isLocked"] is False
    pool.run("vm", "stop", "vault01", "--force")
    pool.run("vm", "delete", "vault01", "--yes")
    screen.check(isProvoked=True)


def test_a_server_is_not_called_empty_while_a_machine_migrates_to_it(tab, pool):
    pool.run("vm", "create", "traveller", "--memory", "64M", "--start")
    source = json.loads(pool.run("vm", "show", "traveller", "-o", "json"))["server"]
    target = next(name for name in pool.servers if name != source)
    residents = pool.run("vm", "ls", "--server", target, "-o", "name").split()
    for name in residents:
        pool.run("vm", "migrate", name, "--to", source)
    pool.control(source, {"inject": {"_0": "send", "_1": {"hangs": {}}}})
    try:
        pool.run("vm", "migrate", "traveller", "--to", target, "--no-wait")
        screen = tab()
        page = screen.open(f"servers/{target}")
        page.get_by_role("button", name="Maintenance").click()
        dialog = page.get_by_role("dialog")
        expect(dialog).to_contain_text(f"traveller is migrating to {target}")
        expect(dialog).not_to_contain_text("No machine is on this server")
        dialog.get_by_role("button", name="Only begin").click()
        expect(page.get_by_text("Do not switch the server off yet")).to_be_visible()
        pool.run("task", "cancel", str(json.loads(pool.run("vm", "show", "traveller", "-o", "json"))["task"]))
        expect(page.get_by_text(f"{target} is empty. You can switch it off now.")).to_be_visible()
        screen.check()
    finally:
        pool.control(source, {"release": {}})
        pool.run("server", "maintenance", "off", target, isChecked=False)
    for name in residents:
        pool.run("vm", "migrate", name, "--to", target)
    pool.run("vm", "stop", "traveller", "--force")
    pool.run("vm", "delete", "traveller", "--yes")


def test_the_end_of_a_session_keeps_the_page(browser, pool):
    pool.run("account", "create", "bert", "--role", "viewer", "--password", text=PASSWORD + "\n")
    context = browser.new_context(ignore_https_errors=True)
    context.request.post(f"{pool.address}v1/session", data={"name": "bert", "password": PASSWORD})
    screen = Screen(context, pool.address)
    page = screen.open("vms/web01")
    expect(page.get_by_role("heading", name="web01")).to_be_visible()
    expect(page.get_by_role("button", name="Stop")).to_have_count(0)
    pool.run("account", "lock", "bert")
    expect(page.get_by_text("Your session has ended")).to_be_visible()
    pool.run("account", "unlock", "bert")
    page.get_by_label("Name").fill("bert")
    page.get_by_label("Password").fill(PASSWORD)
    page.get_by_role("button", name="Log in").click()
    expect(page.get_by_role("heading", name="web01")).to_be_visible()
    screen.check(isProvoked=True)
    context.close()


def test_a_certificate_that_somebody_has_accepted(playwright, pool, killed):
    """Chromium does not tell workers of it. So this browser has no option that ignores certificates, and its connections end once."""
    browser = launch(playwright, "--no-sandbox")
    screen = Screen(browser.new_context(), pool.address)
    page = screen.page
    with pytest.raises(Error, match="ERR_CERT"):
        page.goto(pool.address)

    def accept():
        # What Chromium accepts on its warning instead of two clicks. The warning may not be there yet.
        page.keyboard.type("thisisunsafe")
        return page.get_by_label("Password").count()

    eventually(accept)
    page.get_by_label("Name").fill(pool.name)
    page.get_by_label("Password").fill(pool.password)
    page.get_by_role("button", name="Log in").click()
    live = page.locator(".connection.live")
    expect(live).to_be_visible()
    killed(pool.first)
    expect(page.get_by_text("This server does not answer")).to_be_visible()
    pool.start(pool.first)
    expect(live).to_be_visible()
    page.reload()
    expect(live).to_be_visible()
    browser.close()
