"""Imports, the firmware and the operating system, with a real pool."""
import io
import json
import re
import tarfile
from pathlib import Path

from playwright.sync_api import expect

from conftest import eventually
from test_screens import findings

DISK = bytes(number % 251 for number in range(2 << 20))
# The name is too long for a plain tar header.
FLAT = "erp " * 30 + "-flat.vmdk"


def esxi_folder(folder):
    files = {
        FLAT: DISK,
        "erp.vmdk": f'# Disk DescriptorFile\nRW 4096 VMFS "{FLAT}"\n'.encode(),
        "erp.vmx": b"""displayName = "erp"\nmemSize = "64"\nfirmware = "efi"\nsound.present = "TRUE"\nserial0.present = "TRUE"
scsi0:0.present = "TRUE"\nscsi0:0.fileName = "erp.vmdk"
ethernet0.present = "TRUE"\nethernet0.networkName = "VM Network"\nethernet0.generatedAddress = "00:0c:29:94:89:23"
ethernet1.present = "TRUE"\nethernet1.networkName = "Backup"\nethernet1.generatedAddress = "00:0c:29:94:89:2d"
""",
    }
    for name, content in files.items():
        (folder / name).write_bytes(content)
    return [folder / name for name in files]


def shown(pool, *words):
    return json.loads(pool.run(*words, "-o", "json"))


def packages(page):
    volumes = page.evaluate("async () => (await (await fetch('/v1/volumes')).json()).volumes")
    return [volume["name"] for volume in volumes if volume["kind"] == "package"]


def test_a_folder_of_esxi(tab, pool, tmp_path):
    screen = tab(bypass_csp=True)
    page = screen.open("new-machine?from=import")
    page.locator("input[type=file]").set_input_files(esxi_folder(tmp_path))
    page.get_by_role("button", name="Upload").click()
    preview = page.locator(".card", has=page.locator(".facts"))
    expect(preview).to_contain_text("00:0c:29:94:89:23")
    expect(preview.locator(".notes")).to_contain_text("sound")
    assert len(packages(page)) == 1

    page.reload()
    expect(page.get_by_label("Firmware")).to_have_value("uefi")
    page.get_by_label("Operating system").select_option("windows")
    for network in ("VM Network", "Backup"):
        page.get_by_label(f'Network for "{network}"').select_option("xenbr0")
    page.get_by_label('Leave out "serial0"').check()
    page.get_by_label("Name", exact=True).fill("erp2")
    page.get_by_label("Memory", exact=True).fill("96 MB")
    expect(preview).to_contain_text("erp2")
    assert not findings(page)
    page.locator("footer").get_by_role("button", name="Import").click()

    expect(page).to_have_url(re.compile("/ui/vms/erp2$"))
    expect(page.locator(".state")).to_contain_text("sound")
    eventually(lambda: not packages(page))
    machine = shown(pool, "vm", "show", "erp2")
    assert (machine["firmware"], machine["os"], machine["requirements"]["memoryMiB"]) == ("uefi", "windows", 96)
    assert [interface["mac"] for interface in machine["requirements"]["interfaces"]] == ["00:0c:29:94:89:23", "00:0c:29:94:89:2d"]
    assert Path(machine["requirements"]["diskPaths"][0]).read_bytes() == DISK
    screen.check()
    page.close()
    pool.run("vm", "delete", "erp2", "--disks")


def test_a_failed_import_leaves_no_machine(tab, pool, tmp_path):
    screen = tab()
    page = screen.open("new-machine?from=import")
    page.locator("input[type=file]").set_input_files(esxi_folder(tmp_path))
    page.get_by_role("button", name="Upload").click()
    for network in ("VM Network", "Backup"):
        page.get_by_label(f'Network for "{network}"').select_option("xenbr0")
    page.get_by_label('Leave out "serial0"').check()
    page.get_by_label("Name", exact=True).fill("torn")
    [package] = packages(page)
    Path(shown(pool, "disk", "show", package)["path"]).write_bytes(b"")

    page.locator("footer").get_by_role("button", name="Import").click()

    expect(page).to_have_url(re.compile("/ui/new-machine.*failed=[0-9]"))
    expect(page.get_by_role("alert").first).to_be_visible()
    eventually(lambda: "torn" not in pool.run("vm", "ls") + pool.run("disk", "ls"))
    assert packages(page) == [package]
    page.close()
    pool.run("disk", "delete", package)


def test_a_file_that_is_refused(tab, pool, tmp_path):
    """The descriptor comes without its disk."""
    page = tab().open("new-machine?from=import")
    page.locator("input[type=file]").set_input_files(esxi_folder(tmp_path)[1:])
    page.get_by_role("button", name="Upload").click()
    expect(page.get_by_role("alert").filter(has_text="erp erp")).to_be_visible()
    for name in packages(page):
        pool.run("disk", "delete", name)


def test_a_template_from_several_files(tab, pool, tmp_path):
    screen = tab()
    page = screen.open("storage?tab=templates")
    dialog = page.get_by_role("dialog")
    page.get_by_role("button", name="Upload").click()
    dialog.locator("input[type=file]").set_input_files(esxi_folder(tmp_path))
    dialog.get_by_role("button", name="Upload").click()
    page.get_by_role("button", name="Create template").click()
    for network in ("VM Network", "Backup"):
        dialog.get_by_label(f'Network for "{network}"').select_option("xenbr0")
    dialog.get_by_label('Leave out "serial0"').check()
    dialog.get_by_role("button", name="Create").click()
    expect(page.locator(".notes")).to_contain_text("sound")
    eventually(lambda: shown(pool, "template", "show", "erp")["status"] == "ready")

    page.get_by_role("button", name="Actions for erp").click()
    page.get_by_role("menuitem", name="Change").click()
    expect(dialog.get_by_label("Firmware")).to_have_value("uefi")
    dialog.get_by_label("Name", exact=True).fill("erp-base")
    dialog.get_by_label("Memory", exact=True).fill("96 MB")
    dialog.get_by_label("Operating system").select_option("windows")
    with page.expect_request(lambda sent: sent.method == "PATCH") as sent:
        dialog.get_by_role("button", name="Save").click()
    assert sent.value.post_data_json == {"name": "erp-base", "memoryMiB": 96, "os": "windows"}
    expect(dialog).to_have_count(0)

    page = screen.open("new-machine?template=erp-base")
    expect(page.get_by_label("Operating system")).to_have_value("windows")
    expect(page.get_by_label("Set up the guest with cloud-init")).not_to_be_checked()
    screen.check()
    page.close()
    pool.run("template", "delete", "erp-base")
    pool.run("disk", "delete", "erp")


def test_the_hardware_of_a_machine(tab, pool):
    screen = tab()
    page = screen.open("new-machine?from=iso")
    page.get_by_label("Name", exact=True).fill("win11")
    page.get_by_label("Disk", exact=True).select_option("None")
    page.get_by_label("Operating system").select_option("windows")
    page.get_by_label("Start it as soon").uncheck()
    page.get_by_role("button", name="Create").click()
    expect(page.locator(".overview")).to_contain_text("Windows")

    page.get_by_role("link", name="Edit", exact=True).click()
    page.get_by_label("Firmware", exact=True).select_option("uefi")
    page.get_by_role("button", name="Save").click()
    expect(page.locator(".overview")).to_contain_text("UEFI")
    page.get_by_role("tab", name="Configuration").click()
    expect(page.get_by_label("vm.cfg")).to_contain_text("stimer")
    generation = page.locator("dt:text-is('Generation ID') + dd")
    former = generation.inner_text()
    page.get_by_role("button", name="Renew the generation ID").click()
    page.get_by_role("dialog").get_by_role("button", name="Renew").click()
    expect(generation).not_to_have_text(former)
    screen.check()
    page.close()
    pool.run("vm", "delete", "win11")


def test_the_archive_of_a_large_disk(tab):
    """Python's reader gets the headers. The file only claims its size."""
    page = tab().open("vms")
    source = (Path(__file__).parents[3] / "Sources/WebUI/base/tar.js").read_text().replace("export ", "")
    archive = page.evaluate("""async () => { %s
        const file = Object.defineProperty(new File([], "ü".repeat(60)), "size", { value: 2 ** 40 + 1 });
        return [...new Uint8Array(await tar([file]).arrayBuffer())];
    }""" % source)
    member = tarfile.open(fileobj=io.BytesIO(bytes(archive)), mode="r:").next()
    assert (member.name, member.size) == ("ü" * 60, 2 ** 40 + 1)
