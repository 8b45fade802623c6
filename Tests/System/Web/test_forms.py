"""The forms that create and edit a machine, reasons, and smaller jobs."""
import json
import re
from pathlib import Path

import pytest
from playwright.sync_api import expect

from conftest import PASSWORD, Screen, eventually
from test_groups import log_in_by_hand

CREATE = "body => fetch('/v1/vms', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body })"


def shown(pool, *words):
    return json.loads(pool.run(*words, "-o", "json"))


def choose(page, menu, item):
    page.get_by_role("button", name=menu).click()
    page.get_by_role("menuitem", name=item).click()
    return page.get_by_role("dialog")


@pytest.fixture
def machines(pool):
    """The names in this list are deleted after the test."""
    names = []
    yield names
    for name in names:
        pool.run("vm", "stop", name, "--force", isChecked=False)
        pool.run("vm", "delete", name, "--disks", "--yes", isChecked=False)


def test_a_user_in_two_groups_creates_clones_and_gives_away(browser, pool, machines):
    for group in ("north", "south"):
        pool.run("group", "create", group)
    pool.run("account", "create", "twice", "--role", "user", "--group", "north", "--group", "south", "--password", text=PASSWORD)
    context = browser.new_context(ignore_https_errors=True)
    screen = Screen(context, pool.address)
    page = screen.open("new-machine?from=iso")
    log_in_by_hand(page, "twice", PASSWORD)
    machines += ["new", "twin"]

    page.get_by_role("radio", name="No ISO file").click()
    page.get_by_text("Limits, boot order and servers").click()
    texts = {"Name": "new", "Description": "Grüße", "Memory": "64 MB", "Disk size": "8 MB", "Maximum memory": "256 MB"}
    for label, text in texts.items():
        page.get_by_label(label, exact=True).fill(text)
    page.get_by_label("Boot order").select_option("dc")
    page.get_by_label("Start it as soon").uncheck()
    group = page.get_by_label("Group", exact=True)
    assert not group.evaluate("(field) => field.validity.valid")
    group.select_option("south")
    page.get_by_role("button", name="Create").click()
    expect(page.get_by_role("heading", name="new", exact=True)).to_be_visible()
    made = shown(pool, "vm", "show", "new")
    assert [made[field] for field in ("group", "description", "bootOrder")] == ["south", "Grüße", "dc"]
    assert made["requirements"]["maximumMemoryMiB"] == 256

    eventually(lambda: all(disk["status"] == "ready" for disk in shown(pool, "disk", "ls")["volumes"] if "new" in disk["machines"]))
    dialog = choose(page, "More actions", "Clone")
    dialog.get_by_label("Name", exact=True).fill("twin")
    dialog.get_by_role("button", name="Clone").click()
    expect(page.get_by_role("heading", name="twin", exact=True)).to_be_visible()
    assert shown(pool, "vm", "show", "twin")["group"] == "south"

    page.get_by_role("link", name="Edit", exact=True).click()
    page.get_by_label("Group", exact=True).select_option("north")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("heading", name="twin", exact=True)).to_be_visible()
    assert shown(pool, "vm", "show", "twin")["group"] == "north"
    screen.check()
    context.close()


def test_a_vm_cfg_as_people_save_it(tab, tmp_path):
    screen = tab()
    page = screen.open("new-machine?from=config")
    field = page.get_by_label("vm.cfg", exact=True)
    file = tmp_path / "vm.cfg"
    for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
        text = f'name = "saved" # Büro, {encoding}\nmemory = 64\n'
        file.write_bytes(("\ufeff" + text.replace("\n", "\r\n")).encode(encoding))
        page.locator("input[type=file]").set_input_files(file)
        expect(field).to_have_value(text)

    file.write_bytes("# Büro".encode("latin-1"))
    page.locator("input[type=file]").set_input_files(file)

    expect(page.locator("label.file")).to_have_attribute("data-refusal", re.compile("is no text in UTF-8"))
    expect(field).to_have_value(text)
    screen.check()


def test_a_machine_from_a_text(tab, pool, machines):
    machines.append("typed01")
    screen = tab()
    page = screen.open("new-machine?from=config")
    page.get_by_label("vm.cfg", exact=True).fill('name = "other"\nmemory = 64\n')
    page.get_by_label("Name", exact=True).fill("typed01")
    page.get_by_label("Description").fill("typed")
    page.get_by_role("button", name="Create").click()

    expect(page.locator(".state .now .status")).to_have_text("Running")
    assert shown(pool, "vm", "show", "typed01")["description"] == "typed"
    screen.check()


def test_a_change_waits_for_the_next_start(tab, pool, machines):
    machines.append("grow01")
    pool.run("vm", "create", "--file", "-", "--start", text='name = "grow01"\ntype = "hvm"\nmemory = 256\nmaxvcpus = 4\n')
    pool.run("vm", "tag", "set", "grow01", "old=1")
    screen = tab()
    page = screen.open("vms/grow01/edit?field=memoryMiB")
    expect(page.get_by_label("Memory", exact=True)).to_be_focused()
    page.get_by_label("Memory", exact=True).fill("512 MB")
    page.get_by_label("Virtual CPUs").fill("2")
    page.get_by_role("button", name="Remove tag old").click()
    page.get_by_role("button", name="Add a tag").click()
    page.get_by_label("Key of tag 1").fill("team/stage")
    page.get_by_label("Value of tag 1").fill("test")
    # The form must not undo this.
    pool.run("vm", "set", "grow01", "--start-order", "2")
    page.get_by_role("button", name="Save").click()

    notice = page.locator(".next-start")
    expect(notice).to_contain_text("256 MiB → 512 MiB")
    saved = shown(pool, "vm", "show", "grow01")
    assert (saved["requirements"]["memoryMiB"], saved["requirements"]["virtualCPUs"]) == (256, 2)
    assert (saved["tags"], saved["startOrder"]) == ({"team/stage": "test"}, 2)

    # The overview shows the guest's screen. noVNC logs an error if the reboot comes while it connects.
    page.get_by_role("tab", name="Configuration").click()
    notice.get_by_role("button", name="Reboot now").click()
    page.get_by_role("dialog").get_by_role("button", name="Reboot").click()
    expect(notice).to_have_count(0)
    expect(page.locator(".state .now .status")).to_have_text("Running")
    needs = shown(pool, "vm", "show", "grow01")["requirements"]
    assert (needs["memoryMiB"], needs["virtualCPUs"]) == (512, 2)

    # The page may still have the version from before the reboot, and the pool refuses a text for that one.
    page.reload()
    page.get_by_role("button", name="Edit", exact=True).click()
    text = page.get_by_role("textbox", name="vm.cfg")
    text.fill(text.input_value() + 'boot = "n"\n')
    page.get_by_role("button", name="Save").click()
    expect(notice).to_contain_text("Network")
    notice.get_by_role("button", name="Discard").click()
    expect(notice).to_have_count(0)
    assert "nextStart" not in shown(pool, "vm", "show", "grow01")
    screen.check()


def test_the_form_undoes_no_change_of_somebody_else(tab, pool, machines):
    machines += ["both01", "both02", "both03"]
    for name in machines:
        pool.run("vm", "create", "--file", "-", text=f'name = "{name}"\nmemory = 64\nmaxmem = 512\nvcpus = 1\nmaxvcpus = 4\n')
    first, second, third = sorted(pool.servers)[:3]
    pool.run("vm", "set", "both01", "--preferred", first)
    pool.run("vm", "tag", "set", "both01", "stage=1")
    for rule in ("mine", "theirs"):
        pool.run("rule", "create", rule, "--anti-affinity", "--soft", "--vm", "both02,both03")
    screen = tab()
    page = screen.open("vms/both01/edit")
    memory, processors = page.get_by_label("Memory", exact=True), page.get_by_label("Virtual CPUs")
    tag = page.get_by_label("Value of tag 1")
    for box in ("mine", third):
        page.get_by_role("checkbox", name=box, exact=True).check()
    for field, texts in ((processors, ["2", "", "1"]), (memory, ["96 MB", "", "64 MB"]), (tag, ["2", "1"])):
        for text in texts:
            field.fill(text)
            expect(field).to_have_value(text)

    pool.run("rule", "set", "theirs", "--add", "both01")
    pool.run("vm", "tag", "set", "both01", "stage=3")
    pool.run("vm", "set", "both01", "--preferred", second, "--vcpus", "3", "--memory", "128M")
    expect(processors).to_have_value("3")
    expect(memory).to_have_value("128 MiB")
    with page.expect_request(lambda request: request.method == "PATCH") as sent:
        page.get_by_role("button", name="Save").click()

    expect(page.get_by_role("heading", name="both01", exact=True)).to_be_visible()
    assert sent.value.post_data_json == {"preferredServers": [second, third], "addRules": ["mine"], "removeRules": []}
    assert shown(pool, "vm", "show", "both01")["tags"] == {"stage": "3"}
    for rule in ("mine", "theirs"):
        pool.run("rule", "delete", rule)
    screen.check()


@pytest.mark.parametrize("typed, maximum", [(None, 128), ("256 MB", 256)])
def test_the_form_shows_the_maximum_that_is_saved(tab, pool, machines, typed, maximum):
    machines.append("shrink01")
    pool.run("vm", "create", "--file", "-", text='name = "shrink01"\ntype = "hvm"\nmemory = 256\n')
    page = tab().open("vms/shrink01/edit")
    page.get_by_label("Memory", exact=True).fill("128 MB")
    expect(page.get_by_label("Maximum memory")).to_have_value(re.compile("^128"))
    if typed:
        page.get_by_label("Maximum memory").fill(typed)
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("heading", name="shrink01", exact=True)).to_be_visible()
    needs = shown(pool, "vm", "show", "shrink01")["requirements"]
    assert (needs["memoryMiB"], needs["maximumMemoryMiB"]) == (128, maximum)


def test_a_machine_gets_all_features_of_its_server(tab, pool, machines):
    machines.append("fast01")
    pool.run("vm", "create", "--file", "-", text='name = "fast01"\ntype = "hvm"\nmemory = 256\n')
    page = tab().open("vms/fast01/edit")
    page.get_by_label("CPU features").select_option("host")
    page.get_by_role("button", name="Save").click()
    page.get_by_role("tab", name="Configuration").click()
    expect(page.get_by_text("All of its own server", exact=True)).to_be_visible()
    assert shown(pool, "vm", "show", "fast01")["cpu"] == "host"


def test_a_reason_reaches_the_history_of_each_machine(tab, pool, machines):
    """The list sends eight requests at once, so the ninth leaves after the question has closed."""
    machines += [f"why{number}" for number in range(9)]
    screen = tab()
    page = screen.open("vms?q=why")
    for name in machines:
        body = {"configuration": f'name = "{name}"\nmemory = 64\n', "start": True}
        page.evaluate(CREATE, json.dumps(body))
    expect(page.locator(".rows-body [role=row]", has_text="Running")).to_have_count(9)
    page.get_by_label("Select all").check()
    page.get_by_role("region", name="Selected machines").get_by_role("button", name="Stop").click()
    page.get_by_label("Reason").fill("Umzug – 機房")
    page.get_by_role("dialog").get_by_role("button", name="Stop").click()
    expect(page.locator(".rows-body [role=row]", has_text="Off")).to_have_count(9)

    dialog = choose(screen.open("vms/why0"), "More actions", "Act with a reason")
    dialog.get_by_label("Action").select_option("lock")
    dialog.get_by_label("Reason").fill("audit")
    dialog.get_by_role("button", name="Run").click()
    eventually(lambda: shown(pool, "vm", "show", "why0")["isLocked"])
    pool.run("vm", "unlock", "why0")

    events = page.evaluate("async () => (await (await fetch('/v1/events?last=200')).json()).events")
    reasons = {(event.get("target", "").removeprefix("vm "), event.get("reason")) for event in events}
    assert reasons >= {(name, "Umzug – 機房") for name in machines} | {("why0", "audit")}
    pool.run("vm", "delete", "why*", "--yes")
    machines.clear()
    screen.check()


def test_a_cd_drive_is_added(tab, pool, machines):
    machines.append("drive01")
    pool.run("vm", "create", "drive01", "--memory", "64M")
    screen = tab()
    page = screen.open("vms/drive01?tab=devices")
    page.get_by_role("button", name="Add a CD drive").click()
    page.get_by_label("ISO file").select_option("")
    page.get_by_role("dialog").get_by_role("button", name="Add").click()

    expect(page.get_by_role("button", name="Insert")).to_be_visible()
    assert shown(pool, "vm", "show", "drive01")["disks"] == [{"device": "hdc", "isCDROM": True, "isReadOnly": True}]
    screen.check()


def test_a_group_gets_a_disk_limit(tab, pool):
    screen = tab()
    page = screen.open("people?tab=groups")
    page.get_by_role("button", name="New group").click()
    page.get_by_label("Name", exact=True).fill("frugal")
    page.get_by_label("Disk limit").fill("3 GB")
    page.get_by_role("button", name="Create").click()

    expect(page.get_by_role("row", name="frugal")).to_contain_text("of 3 GiB")
    assert shown(pool, "group", "show", "frugal")["diskLimitMiB"] == 3072
    pool.run("group", "delete", "frugal")
    screen.check()


def test_the_check_of_a_repository_finds_missing_and_unknown_files(tab, pool):
    pool.run("disk", "create", "vanished", "--size", "8M")
    disk = Path(shown(pool, "disk", "show", "vanished")["path"])
    disk.rename(disk.with_name("stranger.img"))
    screen = tab()
    page = screen.open("storage?tab=repositories")

    findings = choose(page, "Actions for main", "Check files").get_by_role("row")

    expect(findings.locator(".cell-name").filter(has_text=re.compile("vanished$|stranger"))).to_have_count(2)
    disk.with_name("stranger.img").rename(disk)
    eventually(lambda: shown(pool, "disk", "show", "vanished")["status"] == "ready")
    pool.run("disk", "delete", "vanished")
    screen.check()


def test_a_wrong_address_of_storage_changes_nothing(tab, pool):
    before = pool.run("storage", "ls", "-o", "name")
    screen = tab()
    page = screen.open("storage?tab=repositories")
    dialog = page.get_by_role("dialog")
    page.get_by_role("button", name="Add", exact=True).first.click()
    dialog.get_by_label("Name", exact=True).fill("wrong")
    dialog.get_by_label("Kind", exact=True).select_option("nfs")
    dialog.get_by_label("Location").fill("nas/vms,soft")

    with page.expect_response("**/v1/repositories") as answer:
        dialog.get_by_role("button", name="Add", exact=True).click()

    assert answer.value.request.post_data_json["source"] == {"address": "nfs://nas/vms,soft"}
    expect(dialog.get_by_role("alert")).to_contain_text("nfs://HOST/EXPORT")
    expect(dialog.get_by_label("Location")).to_have_value("nas/vms,soft")
    assert pool.run("storage", "ls", "-o", "name") == before
    screen.check(isProvoked=True)


def test_a_second_repository_is_chosen_renamed_and_removed(tab, pool, tmp_path):
    pool.run("storage", "create", str(tmp_path), "--name", "side")
    pool.run("disk", "create", "model", "--size", "8M", "--repository", "main")
    screen = tab()
    page = screen.open("storage?tab=disks")
    dialog = choose(page, "Actions for model", "Copy")
    dialog.get_by_label("Repository").select_option("side")
    dialog.get_by_role("button", name="Copy").click()
    expect(page.get_by_role("row", name=re.compile("^model-copy Ready.*side"))).to_be_visible()
    for name in ("model", "model-copy"):
        pool.run("disk", "delete", name)

    page.get_by_role("tab", name="Repositories").click()
    choose(page, "Actions for side", "Rename").get_by_label("New name").fill("aside")
    dialog.get_by_role("button", name="Rename").click()
    choose(page, "Actions for aside", "Remove").get_by_role("button", name="Remove").click()
    expect(page.get_by_role("button", name="Actions for aside")).to_have_count(0)
    assert "side" not in pool.run("storage", "ls", "-o", "name")
    screen.check()


def test_a_rule_is_changed(tab, pool):
    pool.run("rule", "create", "loose", "--anti-affinity", "--soft", "--vm", "web01,win2003")
    screen = tab()
    page = screen.open("servers?tab=rules")
    page.get_by_role("button", name="Change rule loose").click()
    page.get_by_role("dialog").get_by_label("Machines", exact=True).fill("web01, erp-db01")
    page.get_by_role("button", name="Save").click()

    expect(page.get_by_role("dialog")).to_have_count(0)
    assert sorted(shown(pool, "rule", "show", "loose")["machines"]) == ["erp-db01", "web01"]
    pool.run("rule", "delete", "loose")
    screen.check()


def test_the_scope_of_a_rule_is_changed(tab, pool):
    pool.run("rule", "create", "tagged", "--anti-affinity", "--soft", "--tag", "nobody")
    screen = tab()
    page = screen.open("servers?tab=rules")
    expect(page.get_by_role("row", name="tagged")).to_contain_text("within each group separately")
    page.get_by_role("button", name="Change rule tagged").click()
    page.get_by_role("dialog").get_by_label("The rule applies").select_option("pool")
    page.get_by_role("button", name="Save").click()

    expect(page.get_by_role("row", name="tagged")).to_contain_text("across groups")
    assert shown(pool, "rule", "show", "tagged")["scope"] == "pool"
    pool.run("rule", "delete", "tagged")
    screen.check()


def test_the_overview_shows_what_a_manager_has_set(tab, pool, machines):
    machines.append("capped01")
    pool.run("vm", "create", "--file", "-", "--preferred", sorted(pool.servers)[0], text='name = "capped01"\nmemory = 64\ncap = 50\n')
    screen = tab()

    page = screen.open("vms/capped01")

    expect(page.locator(".about")).to_contain_text("preferred servers, CPU cap")
    assert "preferred-servers, cap" in pool.run("vm", "show", "capped01")
    screen.check()


def test_the_form_and_the_pool_accept_the_same_account_names(tab):
    screen = tab()
    page = screen.open("people")
    page.get_by_role("button", name="New account").click()
    field = page.get_by_role("dialog").get_by_label("Name", exact=True)
    document = page.evaluate("fetch('/openapi.json').then((answer) => answer.json())")
    rule = document["components"]["schemas"]["CreateAccount"]["properties"]["name"]
    for name in ["anna", "a+b@example.org", "a.b_c-d", "a" * 64, "a" * 65, "a+b", "a@", "a@b@c", "a@b+c", "a@.b", "-a", "a b"]:
        field.fill(name)
        is_accepted = bool(re.fullmatch(rule["pattern"], name)) and len(name) <= rule["maxLength"]
        assert field.evaluate("(input) => input.validity.valid") == is_accepted, name
    screen.check()


def test_the_list_selects_by_all_tags(tab, pool):
    for name, tags in [("tagged1", ["ward=Intensive care", "wave=1"]), ("tagged2", ["ward=Intensive care"]), ("tagged3", ["wave=1"])]:
        pool.run("vm", "create", name, "--memory", "64M", *[f"--tag={tag}" for tag in tags])
    screen = tab()
    page = screen.open("vms?tag=wave%3D1&tag=ward")
    found = page.get_by_role("link", name=re.compile("^tagged"))
    expect(found).to_have_text(["tagged1"])
    for text, names in [("ward=Intensive care", ["tagged1", "tagged2"]), ("ward=Intensive care, wave=1", ["tagged1"])]:
        page.get_by_label("Tag", exact=True).fill(text)
        expect(found).to_have_text(names)
    pool.run("vm", "delete", "tagged?", "--yes")
    screen.check()


def test_an_account_expires(tab, pool):
    pool.run("account", "create", "visitor", "--role", "viewer", "--password", text=PASSWORD)
    screen = tab()
    dialog = choose(screen.open("people"), "Actions for visitor", "Role and groups")
    dialog.get_by_label("Expires").select_option("86400")
    dialog.get_by_label("Visibility").select_option("groups")
    dialog.get_by_role("button", name="Save").click()

    expect(dialog).to_have_count(0)
    account = shown(pool, "account", "show", "visitor")
    assert ("expiresAt" in account, account["seesWholePool"]) == (True, False)
    pool.run("account", "delete", "visitor")
    screen.check()


def test_the_form_sets_and_removes_limits(tab, pool, machines):
    machines.append("tight")
    pool.run("vm", "create", "--file", "-", text='name = "tight"\ntype = "hvm"\nmemory = 64\n')
    pool.run("vm", "set", "tight", "--cpu-cap", "50")
    page = tab().open("vms/tight/edit")

    page.get_by_label("CPU cap").fill("0")
    page.get_by_label("Each disk, requests/s").fill("200")
    page.get_by_role("button", name="Save").click()

    expect(page.get_by_text("each disk 200 requests/s")).to_be_visible()
    assert shown(pool, "vm", "show", "tight")["limits"] == {"diskIOPS": 200}
