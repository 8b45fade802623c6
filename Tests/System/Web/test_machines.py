"""What people do with machines, against a real pool."""
import json
import re

from playwright.sync_api import expect

from conftest import Screen
from test_consoles import wait_for_colours


def test_the_whole_way(browser, pool):
    """Somebody without a shell logs in, creates a machine from a template, uses its screen, stops and deletes it."""
    context = browser.new_context(ignore_https_errors=True)
    screen = Screen(context, pool.address)
    page = screen.page
    page.goto(pool.address)
    page.get_by_label("Name").fill(pool.name)
    page.get_by_label("Password").fill(pool.password)
    page.get_by_role("button", name="Log in").click()
    page.get_by_role("link", name="New machine").click()
    page.get_by_role("radio", name="linux").click()
    page.get_by_label("Name", exact=True).fill("shop01")
    page.get_by_role("button", name="Create").click()
    expect(page.get_by_role("heading", name="shop01")).to_be_visible()
    status = page.locator(".state .now .status")
    expect(status).to_have_text("Running")

    page.get_by_text("How to log in to shop01").click()
    expect(page.get_by_text("has the accounts of that template")).to_be_visible()
    page.get_by_role("link", name="Display").click()
    expect(page.get_by_text("Connected")).to_be_visible()
    wait_for_colours(page)
    page.get_by_role("link", name="Back to shop01").click()

    page.get_by_role("button", name="Stop", exact=True).click()
    page.get_by_role("dialog").get_by_role("button", name="Stop", exact=True).click()
    expect(status).to_have_text("Off")
    page.get_by_role("button", name="Start").click()
    expect(status).to_have_text("Running")
    page.get_by_role("button", name="Stop", exact=True).click()
    page.get_by_label("Force off").check()
    page.get_by_role("dialog").get_by_role("button", name="Stop", exact=True).click()
    expect(status).to_have_text("Off")

    page.get_by_role("button", name="More actions").click()
    page.get_by_role("menuitem", name="Delete").click()
    page.get_by_label("Also delete its disks").check()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(page.get_by_role("heading", name="Machines")).to_be_visible()
    expect(page.get_by_role("link", name="shop01")).to_have_count(0)
    page.get_by_role("button", name=f"Account {pool.name}").click()
    screen.check()
    page.get_by_role("menuitem", name="Log out").click()
    expect(page.get_by_role("heading", name="Log in to the pool")).to_be_visible()
    # The list reads the CPU use now and then. A read that is on its way can arrive after the end of the session.
    screen.messages[:] = [message for message in screen.messages if not ("status of 401" in message and "/v1/usage/" in message)]
    screen.check()
    context.close()


def test_a_machine_by_hand(tab, pool):
    screen = tab()
    page = screen.open("new-machine?from=iso")
    page.get_by_role("radio", name="No ISO file").click()
    page.get_by_label("Disk", exact=True).select_option("None")
    page.get_by_label("Name", exact=True).fill("hand01")
    expect(page.get_by_text("It would start on")).to_be_visible()
    page.get_by_label("Network", exact=True).select_option("xenbr0")
    page.get_by_role("button", name="Create").click()
    expect(page.locator(".state .now .status")).to_have_text("Running")
    pool.run("vm", "stop", "hand01", "--force")
    pool.run("vm", "delete", "hand01", "--yes")
    screen.check()


def test_a_refused_form_shows_its_refusal_without_options_of_a_shell(tab):
    screen = tab(viewport={"width": 1280, "height": 500})
    page = screen.open("new-machine")
    page.get_by_role("radio", name="linux").click()
    page.get_by_label("Memory", exact=True).fill("500 GiB")
    page.get_by_label("Name", exact=True).fill("huge01")

    page.keyboard.press("Enter")

    refusal = page.get_by_role("alert").filter(has_text="Choose less memory")
    expect(refusal).to_be_in_viewport()
    expect(refusal).not_to_contain_text("--")
    screen.check(isProvoked=True)


def test_a_click_shows_requested_until_the_pool_answers(tab, pool):
    screen = tab()
    page = screen.open("vms/win2003")
    status = page.locator(".state .now .status")
    expect(status).to_have_text("Running")
    held = []
    page.route("**/v1/vms/win2003/pause", held.append)
    page.get_by_role("button", name="More actions").click()
    page.get_by_role("menuitem", name="Pause").click()
    expect(status).to_have_text("Pause requested")
    assert "Running" in pool.run("vm", "ls", "win2003", "--no-headers")
    held[0].continue_()
    expect(status).to_have_text("Paused")
    page.get_by_role("button", name="Unpause").click()
    expect(status).to_have_text("Running")
    screen.check()


def test_changes_of_others_appear_at_once(tab, pool):
    screen = tab()
    page = screen.open("vms")
    expect(page.get_by_role("link", name="erp-db01")).to_be_visible()
    pool.run("vm", "lock", "erp-db01")
    expect(page.locator("[role=row]", has_text="erp-db01").get_by_text("Locked")).to_be_attached()
    pool.run("vm", "unlock", "erp-db01")
    expect(page.locator("[role=row]", has_text="erp-db01").get_by_text("Locked")).to_have_count(0)
    screen.check()


def test_many_machines_at_once_and_the_refused_one_stays_selected(tab, pool):
    for name in ("bulk1", "bulk2", "bulk3"):
        pool.run("vm", "create", "--file", "-", text=f'name = "{name}"\nmemory = 64\n')
    pool.run("vm", "set", "bulk3", "--memory", "900G")
    screen = tab()
    page = screen.open("vms?q=bulk")
    page.get_by_label("Select all").check()
    bar = page.get_by_role("region", name="Selected machines")
    expect(bar.get_by_text("3 selected")).to_be_visible()
    bar.get_by_role("button", name="Start").click()
    expect(page.locator("[role=row]", has_text="bulk1").get_by_text("Running")).to_be_visible()
    expect(page.locator("[role=row]", has_text="bulk2").get_by_text("Running")).to_be_visible()
    expect(page.locator("[role=row]", has_text="bulk3").get_by_text("Start failed")).to_be_visible()
    expect(bar.get_by_text("1 selected")).to_be_visible()
    assert page.get_by_label("Select bulk3").is_checked()
    page.get_by_role("link", name="bulk3").click()
    expect(page.get_by_role("alert")).to_contain_text("memory")
    pool.run("vm", "stop", "bulk*", "--force", "--yes")
    pool.run("vm", "delete", "bulk*", "--yes")
    screen.check(isProvoked=True)


def test_many_machines_start_by_their_order_and_stop_in_the_reverse_one(tab, pool):
    def order_of(kind):
        tasks = json.loads(pool.run("task", "ls", "-o", "json"))["tasks"]
        return [task["target"] for task in sorted(tasks, key=lambda task: task["id"]) if task["kind"] == kind and "wave" in task["target"]]

    for name, order in ("wave1", "7"), ("wave2", "2"), ("wave3", "4"):
        pool.run("vm", "create", "--file", "-", text=f'name = "{name}"\nmemory = 64\n')
        pool.run("vm", "set", name, "--start-order", order)
    screen = tab()
    page = screen.open("vms?q=wave")
    page.get_by_label("Select all").check()
    page.get_by_role("region", name="Selected machines").get_by_role("button", name="Start").click()
    expect(page.locator("[role=row]", has_text="wave1").get_by_text("Running")).to_be_visible()
    pool.run("vm", "stop", "wave*", "--force", "--yes")
    pool.run("vm", "start", "wave*")
    pool.run("vm", "stop", "wave*", "--force", "--yes")
    assert order_of("start") == ["wave2", "wave3", "wave1"] * 2
    assert order_of("stop") == ["wave1", "wave3", "wave2"] * 2
    pool.run("vm", "delete", "wave*", "--yes")
    screen.check()


def test_the_url_holds_the_filters(tab):
    screen = tab()
    page = screen.open("vms")
    page.get_by_placeholder("Name, address or group").fill("er")
    page.get_by_role("columnheader", name="Memory").get_by_role("button").click()
    expect(page.locator(".rows-body [role=row]")).to_have_count(2)
    again = screen.open(page.url.split("/ui/")[1])
    expect(again.locator(".cell-name")).to_have_text(["edge-router", "erp-db01"])
    page.get_by_role("link", name="erp-db01").click()
    page.go_back()
    expect(page.get_by_placeholder("Name, address or group")).to_have_value("er")
    screen.check()


def test_everything_works_by_keyboard(tab):
    screen = tab()
    page = screen.open("vms")
    expect(page.get_by_role("link", name="web01")).to_be_visible()
    page.keyboard.press("/")
    page.keyboard.type("web01")
    expect(page.get_by_role("dialog").get_by_role("option").first).to_contain_text("web01")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name="web01")).to_be_visible()
    page.keyboard.press("Control+k")
    page.keyboard.type("machines")
    page.keyboard.press("Enter")
    page.locator("[data-row='0'] .cell-name a").focus()
    page.keyboard.press("ArrowDown")
    expect(page.locator("[data-row='1'] .cell-name a")).to_be_focused()
    page.keyboard.press("Space")
    expect(page.get_by_text("1 selected")).to_be_visible()
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name="edge-router")).to_be_visible()
    screen.check()


def test_neither_the_focus_nor_a_click_passes_to_another_machine(tab):
    """The list uses the elements of its rows again."""
    screen = tab()
    page = screen.open("vms")
    first = page.locator("[data-row='0'] .cell-name a")
    search = "text => { const field = document.querySelector('.find input'); field.value = text; field.dispatchEvent(new Event('input', { bubbles: true })); }"
    name = first.text_content().strip()
    first.focus()
    first.hover()
    page.mouse.down()
    page.evaluate(search, "win2003")
    expect(first).to_have_text("win2003")
    expect(first).not_to_be_focused()
    page.mouse.up()
    page.evaluate(search, "")
    expect(first).to_have_text(name)
    expect(page.get_by_role("heading", name="Machines")).to_be_visible()
    first.click()
    expect(page.get_by_role("heading", name=name)).to_be_visible()
    screen.check()


def test_two_tabs_share_one_stream(tab):
    first = tab()
    page = first.open("vms")
    expect(page.get_by_role("link", name="web01")).to_be_visible()
    second = page.context.new_page()
    streams = []
    second.on("request", lambda request: "/v1/watch" in request.url and streams.append(request))
    second.goto(first.address + "ui/vms")
    expect(second.get_by_role("link", name="web01")).to_be_visible()
    assert not streams
    first.check()


def test_every_server_receives_uploads(tab, pool, tmp_path):
    """A browser cannot send a file to another server than that of its page. An upload that has not ended can be deleted."""
    file = tmp_path / "tiny.iso"
    file.write_bytes(bytes(2048))
    screen = tab()
    for name, server in pool.servers.items():
        screen.address = f"https://{server['query']}/"
        page = screen.open("storage?tab=images")
        page.get_by_role("button", name="Upload").click()
        page.locator("input[type=file]").set_input_files(file)
        page.get_by_label("Name", exact=True).fill(f"cd-{name}")
        page.get_by_label("Accept a file that is no complete ISO file").check()
        page.get_by_role("dialog").get_by_role("button", name="Upload").click()
        expect(page.get_by_role("row", name=f"cd-{name}")).to_contain_text("Ready")
    body = {"name": "half", "kind": "iso", "upload": {"bytes": 9}}
    page.evaluate("body => fetch('/v1/volumes', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) })", body)
    page.get_by_role("button", name="Actions for half").click()
    page.get_by_role("menuitem", name="Delete").click()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(page.get_by_role("row", name="half")).to_have_count(0)
    screen.check()


def test_an_old_text_of_a_machine_undoes_nothing(tab, pool):
    pool.run("vm", "create", "--file", "-", text='name = "text01"\nmemory = 64\n')
    screen = tab()
    page = screen.open("vms/text01?tab=configuration")
    page.get_by_role("button", name="Edit").click()
    text = page.get_by_role("textbox", name="vm.cfg")
    pool.run("vm", "set", "text01", "--memory", "128M")
    expect(text).to_have_value(re.compile("memory = 128"))
    text.fill(text.input_value() + "# mine\n")
    pool.run("vm", "set", "text01", "--memory", "256M")
    expect(page.get_by_role("alert")).to_contain_text("memory = 256")
    expect(text).to_have_value(re.compile("memory = 128[^#]*# mine"))
    expect(page.get_by_role("button", name="Save")).to_be_disabled()
    page.get_by_role("button", name="Use the text of the pool").click()
    text.fill(text.input_value() + "# mine\n")
    page.get_by_role("button", name="Save").click()
    expect(text).to_have_count(0)
    saved = pool.run("vm", "show", "text01", "--config")
    assert "memory = 256" in saved and "# mine" in saved
    pool.run("vm", "delete", "text01", "--yes")
    screen.check()


def test_a_renamed_machine_keeps_its_page(tab, pool):
    pool.run("vm", "create", "before01", "--memory", "64M")
    screen = tab()
    page = screen.open("vms/before01")
    page.get_by_role("link", name="Edit", exact=True).click()
    page.get_by_label("Name", exact=True).fill("after01")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("heading", name="after01", exact=True)).to_be_visible()
    expect(screen.open("history").get_by_text("before01 was renamed")).to_have_count(1)
    pool.run("vm", "delete", "after01", "--yes")
    screen.check()
