"""The storage screens with imagined documents, because a pool seldom has all of these states at once."""
import os
import random
import re

import pytest
from playwright.sync_api import expect

import large_pool
from api_schema import checked
from conftest import ImaginedPool, Screen
from test_screens import findings


@pytest.fixture(scope="module")
def imagined():
    server = ImaginedPool("--machines", "20", "--changes", "10")
    yield server
    server.close()


def test_the_imagined_pool_follows_the_api():
    pool = large_pool.ImaginedPool(machines=20, changes=10)
    name = pool.lists["machines"][0]["name"]
    checked("GET /v1/session", 200, large_pool.SESSION)
    checked("POST /v1/explain", 200, large_pool.EXPLANATION)
    paths = "groups pool vms vms/{name} vms/{name}/tags servers tasks rules events repositories volumes templates networks"
    for path in [*paths.split(), "usage", "usage/machines", "backup-status", "accounts/{name}/ssh-keys"]:
        checked(f"GET /v1/{path}", 200, pool.answer(f"/v1/{path}".format(name=name)))


def test_storage(browser, imagined):
    context = browser.new_context(bypass_csp=True, viewport={"width": 1360, "height": 860})
    screen = Screen(context, imagined.address)
    problems = []
    for path in ("storage", "storage?tab=images", "storage?tab=disks", "storage?tab=templates", "storage?tab=load", "new-machine"):
        page = screen.open(path)
        page.wait_for_selector(".card")
        problems += [f"{path}: {finding}" for finding in findings(page)]
    assert not problems, "\n\n".join(problems)
    screen.check()
    context.close()


def test_a_machine_from_a_template(browser, imagined):
    context = browser.new_context()
    screen = Screen(context, imagined.address)
    sent = []
    machine = large_pool.machine(21, random.Random(7)) | {"name": "shop01"}
    created = checked("POST /v1/vms", 201, {"machine": machine, "warnings": []} | large_pool.META)
    screen.page.route("**/v1/vms", lambda route: (sent.append(route.request.post_data_json), route.fulfill(status=201, json=created)))
    page = screen.open("new-machine")
    page.get_by_role("radio", name="debian12").click()
    page.get_by_label("Name", exact=True).fill("shop01")
    page.get_by_label("Disk size").fill("40 GB")
    page.get_by_label("SSH keys").fill("ssh-ed25519 AAAA anna")
    page.get_by_role("button", name="Create").click()
    expect(page).to_have_url(imagined.address + "ui/vms/shop01")
    assert sent == [{"name": "shop01", "memoryMiB": 2048, "virtualCPUs": 2, "start": True, "template": "debian12", "disks": [{"sizeMiB": 40960}],
                     "cloudInit": {"keys": ["ssh-ed25519 AAAA anna"]}}]
    context.close()


def test_a_second_disk(tab, pool):
    """The page offers the free disks of the pool, and asks before it takes a disk from a running machine."""
    pool.run("disk", "create", "spare", "--size", "64M")
    screen = tab()
    page = screen.open("vms/win2003?tab=devices")
    disks = page.get_by_role("table", name="Devices")
    dialog = page.get_by_role("dialog")
    expect(page.get_by_role("button", name=re.compile("Detach (xvd|hd)")).first).to_be_visible()
    before = disks.locator("[role=row]").count()

    page.get_by_role("button", name="Attach").first.click()
    expect(dialog.get_by_label("Disk", exact=True)).to_have_value("new")
    dialog.get_by_label("Disk", exact=True).select_option(dialog.locator("option", has_text="spare,").get_attribute("value"))
    device = dialog.get_by_label("Device in the guest").input_value()
    dialog.get_by_role("button", name="Attach").click()
    expect(dialog).to_have_count(0)
    expect(disks).to_contain_text("spare, 64 MiB")

    row = disks.locator("[role=row]", has_text="spare")
    row.get_by_role("button", name="Resize").click()
    dialog.get_by_label("Size").fill("96 MB")
    dialog.get_by_role("button", name="Resize").click()
    expect(row).to_contain_text("spare, 96 MiB")

    page.get_by_role("button", name=f"Detach {device}").click()
    expect(dialog).to_contain_text("The machine is on.")
    dialog.get_by_role("button", name="Cancel").click()
    expect(disks.locator("[role=row]")).to_have_count(before + 1)
    page.get_by_role("button", name=f"Detach {device}").click()
    dialog.get_by_role("button", name="Detach").click()
    expect(disks.locator("[role=row]")).to_have_count(before)
    page.get_by_role("button", name="Attach").first.click()
    expect(dialog.locator("option", has_text="spare,")).to_contain_text("formerly win2003")
    dialog.get_by_role("button", name="Cancel").click()
    pool.run("disk", "delete", "spare")
    screen.check()


def test_a_new_disk(tab, pool):
    """Somebody who wants more space types a size, and no path."""
    page = tab().open("vms/win2003?tab=devices")
    dialog = page.get_by_role("dialog")
    page.get_by_role("button", name="Attach").first.click()
    dialog.get_by_label("Disk", exact=True).select_option("A new disk")
    dialog.get_by_label("Size").fill("64 MB")
    dialog.get_by_role("button", name="Attach").click()
    row = page.locator("[role=row]", has_text="win2003-data, 64 MiB")
    expect(row).to_be_visible()
    row.get_by_role("button", name="Detach").click()
    dialog.get_by_role("button", name="Detach").click()
    expect(row).to_have_count(0)
    # The first disk stays in the storage, so the next one gets another name.
    page.get_by_role("button", name="Attach").first.click()
    dialog.get_by_label("Disk", exact=True).select_option("A new disk")
    expect(dialog.get_by_label("Name", exact=True)).to_have_value("win2003-data-2")
    pool.run("disk", "delete", "win2003-data")


def test_import(tab, pool, tmp_path):
    """Somebody without a shell makes a disk from a file."""
    image = tmp_path / "old.img"
    image.write_bytes(os.urandom(1 << 20))
    screen = tab()
    page = screen.open("storage?tab=disks")
    dialog = page.get_by_role("dialog")
    page.get_by_role("button", name="Upload").click()
    dialog.locator("input[type=file]").set_input_files(image)
    dialog.get_by_role("button", name="Upload").click()
    page.get_by_role("button", name="Create disk").click()
    dialog.get_by_label("Use it as raw data").check()
    dialog.get_by_role("button", name="Create").click()
    expect(page.get_by_role("row", name=re.compile("^old-disk Ready 1 MiB"))).to_be_visible()
    page.get_by_role("button", name="Delete old", exact=True).click()
    dialog.get_by_role("button", name="Delete").click()
    expect(page.get_by_role("button", name="Create disk")).to_have_count(0)
    pool.run("disk", "delete", "old-disk")
    screen.check()


def test_a_reload_keeps_the_form(browser, imagined):
    context = browser.new_context()
    page = Screen(context, imagined.address).open("new-machine")
    page.get_by_role("radio", name="debian12").click()
    page.get_by_label("Name", exact=True).fill("shop01")
    page.get_by_label("Memory", exact=True).fill("3 GB")
    page.get_by_label("Start it as soon").uncheck()
    page.reload()
    expect(page.get_by_label("Name", exact=True)).to_have_value("shop01")
    expect(page.get_by_label("Memory", exact=True)).to_have_value("3 GiB")
    expect(page.get_by_label("Start it as soon")).not_to_be_checked()
    page.get_by_role("button", name="ISO file", exact=True).click()
    page.get_by_label("Name", exact=True).fill("shop02")
    page.reload()
    expect(page.get_by_label("Name", exact=True)).to_have_value("shop02")
    page.get_by_role("link", name="Cancel").click()
    page.get_by_role("link", name="New machine").click()
    page.get_by_role("button", name="ISO file", exact=True).click()
    expect(page.get_by_label("Name", exact=True)).to_have_value("")
    context.close()


def test_sizes_with_units(browser, imagined):
    """Somebody who types 32 GB never gets 32 MiB."""
    context = browser.new_context()
    screen = Screen(context, imagined.address)
    page = screen.open("new-machine")
    memory = page.get_by_label("Memory", exact=True)
    for text, meaning in [("4 GB", "This is 4 GiB."), ("512 MB", "This is 512 MiB."), ("1,5g", "This is 1.5 GiB.")]:
        memory.fill(text)
        expect(page.get_by_text(meaning)).to_be_visible()
    for text in ["much", "32", "16 MB", "-4 GB", "1,000 GB"]:
        memory.fill(text)
        assert not memory.evaluate("(field) => field.validity.valid")
    context.close()


def test_the_bin_and_the_limit(tab, pool):
    """With a real pool."""
    pool.run("disk", "create", "binned", "--size", "8M")
    pool.run("disk", "delete", "binned")
    screen = tab()
    page = screen.open("storage?tab=repositories")

    def choose(item):
        page.get_by_role("button", name="Actions for main").click()
        page.get_by_role("menuitem", name=item).click()
        return page.get_by_role("dialog")

    dialog = choose("Overcommit limit")
    dialog.get_by_label("Sizes of all disks").fill("350")
    dialog.get_by_role("button", name="Save").click()
    expect(page.get_by_text("350 %")).to_be_visible()
    choose("Copy limit").get_by_label("Copies of each server").fill("250")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_text("copies up to 250 MiB/s")).to_be_visible()
    choose("Copy limit").get_by_label("Copies of each server").fill("")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_text("copies up to")).to_have_count(0)
    dialog = choose("Adopt content")
    expect(dialog).to_contain_text("that the pool lacks")
    page.keyboard.press("Escape")
    choose("Deleted disks").locator(".rows-body [role=row]").filter(has_text="binned").get_by_role("button", name="Restore").click()
    page.get_by_role("tab", name="Disks").click()
    expect(page.get_by_role("row", name="binned")).to_contain_text("Ready")
    page.get_by_role("button", name="Actions for binned").click()
    page.get_by_role("menuitem", name="Rename").click()
    page.get_by_label("Name", exact=True).fill("rescued")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("row", name="rescued")).to_be_visible()
    pool.run("disk", "delete", "rescued")
    page.get_by_role("tab", name="Repositories").click()
    choose("Deleted disks").get_by_role("button", name="Empty the bin").click()
    with page.expect_response(lambda answer: answer.request.method == "DELETE" and answer.ok):
        page.get_by_role("dialog").get_by_role("button", name="Empty", exact=False).click()
    screen.check()


def test_the_adoption_of_oracle_vm_3(tab, pool, tmp_path):
    """With a real pool. The machine has a disk in a second repository, a bridge that needs a mapping, and a boot loader."""
    first, second = (tmp_path / (digit * 32) for digit in "ab")
    for folder in [first / "VirtualMachines/1", second / "VirtualDisks"]:
        folder.mkdir(parents=True)
    (second / "VirtualDisks/1.img").write_bytes(bytes(1 << 20))
    (first / "VirtualMachines/1/vm.cfg").write_text(
        "name = '1a'\nOVM_simple_name = 'Payroll #2'\nmemory = 64\nbootloader = '/usr/bin/pygrub'\nvif = ['bridge=10aabbccdd']\n"
        f"disk = ['file:/OVS/Repositories/{second.name}/VirtualDisks/1.img,xvda,w']\n"
    )
    pool.run("storage", "create", str(first), "--name", "oracle1")
    pool.run("storage", "create", str(second), "--name", "oracle2")
    screen = tab()
    page = screen.open("storage?tab=repositories")
    page.get_by_role("button", name="Actions for oracle1").click()
    page.get_by_role("menuitem", name="Adopt content").click()
    dialog = page.get_by_role("dialog")

    expect(dialog.locator(".rows-body [role=row]")).to_contain_text("left out")
    expect(dialog.get_by_role("button", name="Adopt")).to_be_disabled()
    dialog.get_by_label("Network for the bridge 10aabbccdd").select_option("xenbr0")
    expect(dialog.locator(".rows-body [role=row]")).to_contain_text("/usr/bin/pygrub")
    expect(dialog.get_by_role("button", name="Adopt")).to_be_disabled()
    dialog.get_by_label("I have read these settings").check()
    expect(dialog.locator(".rows-body [role=row]")).not_to_contain_text("left out")
    dialog.get_by_role("button", name="Adopt").click()
    expect(dialog).to_be_hidden()
    page.get_by_role("tab", name="Disks").click()
    expect(page.get_by_role("row", name="Payroll-2-xvda")).to_contain_text("Ready")

    configuration = pool.run("vm", "show", "Payroll-2", "--config")
    assert "bridge=xenbr0" in configuration and str(second) in configuration
    pool.run("vm", "delete", "Payroll-2", "--disks")
    for name in ["oracle1", "oracle2"]:
        pool.run("storage", "delete", name)
    screen.check()


def test_a_planted_machine_needs_two_confirmations(tab, pool, tmp_path):
    """The second question is on the screen while the box asks for its confirmation."""
    pool.run("storage", "create", str(tmp_path), "--name", "planted")
    uuid = "11111111-1111-4111-8111-111111111111"
    (tmp_path / ".ovm").mkdir(exist_ok=True)
    (tmp_path / f".ovm/machine-{uuid}.cfg").write_text(
        f"# ovm name: stranger\n# ovm uuid: {uuid}\n\nname = 'x'\nmemory = 64\nbootloader = '/usr/bin/pygrub'\n"
    )
    screen = tab()
    page = screen.open("storage?tab=repositories")
    page.get_by_role("button", name="Actions for planted").click()
    page.get_by_role("menuitem", name="Adopt content").click()
    dialog = page.get_by_role("dialog")
    row, box = dialog.locator(".rows-body [role=row]"), dialog.get_by_label("I have read these settings")

    expect(row).to_contain_text("no valid signature")
    box.click()
    expect(row).to_contain_text("/usr/bin/pygrub")
    expect(box).not_to_be_checked()
    expect(row).to_contain_text("/usr/bin/pygrub")
    expect(dialog.get_by_role("button", name="Adopt")).to_be_disabled()
    box.check()
    dialog.get_by_role("button", name="Adopt").click()
    expect(dialog).to_be_hidden()

    pool.run("vm", "delete", "stranger")
    pool.run("storage", "delete", "planted")
    screen.check()
