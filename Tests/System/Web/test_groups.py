"""A user of one group sees nothing of another."""
import json

from playwright.sync_api import expect

from conftest import PASSWORD, Screen, eventually
from test_backups import choose, small_pool  # noqa: F401 (a fixture)
from test_import import DISK
from test_screens import FOLLOW


def log_in_by_hand(page, name, password):
    page.get_by_label("Name").fill(name)
    page.get_by_label("Password").fill(password)
    page.get_by_role("button", name="Log in").click()


def test_a_user_sees_nothing_of_another_group(browser, pool):
    """An administrator has used the same tab before, so the page has had all machines."""
    for group in ("ward", "payroll"):
        pool.run("group", "create", group)
        pool.run("vm", "create", f"{group}01", "--memory", "64M", "--group", group)
    pool.run("account", "create", "nurse", "--role", "user", "--group", "ward", "--password", text=PASSWORD)
    context = browser.new_context(ignore_https_errors=True)
    screen = Screen(context, pool.address)
    page = screen.open("vms")
    log_in_by_hand(page, pool.name, pool.password)
    page.wait_for_selector(".connection.live")
    moment = f"vms?at={page.request.get(f'{pool.address}v1/pool').json()['meta']['index']}"
    page.evaluate(FOLLOW, f"/ui/{moment}")
    page.wait_for_selector(".connection.past")
    expect(page.get_by_role("link", name="payroll01")).to_be_visible()
    page.get_by_role("button", name=f"Account {pool.name}").click()
    page.get_by_role("menuitem", name="Log out").click()
    expect(page.get_by_role("heading", name="Log in to the pool")).to_be_visible()

    log_in_by_hand(page, "nurse", PASSWORD)

    expect(page.get_by_role("link", name="ward01")).to_be_visible()
    for path in (moment, "vms", "", "servers/alpha", "storage", "storage?tab=templates", "tasks", "history", "people"):
        page.evaluate(FOLLOW, f"/ui/{path}")
        page.wait_for_selector(".connection.past" if path == moment else ".connection.live")
        page.wait_for_selector(".skeleton", state="detached")
        assert not [name for name in ("payroll", "erp-db01") if name in page.content()], path
    screen.check()
    context.close()
    for group in ("ward", "payroll"):
        pool.run("vm", "delete", f"{group}01", "--yes")


def test_new_objects_get_the_chosen_group(small_pool, tmp_path):
    """test_backups.py chooses the group of a restore, because it has a backup."""
    pool, screen = small_pool()
    folder = tmp_path / "old/running_pool/found"
    folder.mkdir(parents=True)
    (folder / "System.img").write_bytes(DISK)
    (folder / "vm.cfg").write_text(f"name = 'found'\nbuilder = 'hvm'\nmemory = 64\ndisk = ['file:{folder}/System.img,hda,w']\n")
    pool.run("group", "create", "lab", "--memory", "1536M")
    pool.run("storage", "create", str(tmp_path / "old"), "--name", "old")
    page = screen.open("storage?tab=repositories")
    dialog = page.get_by_role("dialog")

    def shown(kind, name):
        return json.loads(pool.run(kind, "show", name, "-o", "json"))

    def submit(button):
        dialog.get_by_label("Group", exact=True).select_option("lab")
        dialog.get_by_role("button", name=button, exact=True).click()
        expect(dialog).to_be_hidden()

    choose(page, "Actions for old", "Adopt content")
    submit("Adopt")
    assert shown("vm", "found")["group"] == "lab"
    eventually(lambda: "ready" in pool.run("disk", "ls", "--vm", "found").lower())

    page.get_by_role("tab", name="Templates").click()
    page.get_by_role("button", name="From a machine").click()
    dialog.get_by_label("Machine", exact=True).select_option("found")
    dialog.get_by_label("Name of the template").fill("model")
    submit("Create")
    assert shown("template", "model")["group"] == "lab"
    expect(page.get_by_role("row").filter(has_text="model").get_by_text("not approved")).to_be_visible()

    page.get_by_role("button", name="Upload", exact=True).click()
    dialog.locator("input[type=file]").set_input_files(folder / "System.img")
    dialog.get_by_label("Name", exact=True).fill("sent")
    submit("Upload")
    assert shown("disk", "sent")["group"] == "lab"

    choose(screen.open("people?tab=groups"), "Actions for lab", "Change")
    expect(dialog.get_by_label("Memory limit")).to_have_value("1536 MiB")
    dialog.get_by_label("Memory limit").fill("2.5")
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_be_hidden()
    assert page.request.get(f"{pool.address}v1/groups/lab").json()["memoryLimitMiB"] == 2560
