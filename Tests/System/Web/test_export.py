"""A machine leaves the pool through the command line and the browser, and qemu-img compares its disks."""
import hashlib, json, os, random, subprocess
from pathlib import Path

import pytest
from conftest import eventually
from playwright.sync_api import expect
from test_screens import findings


def volumes(pool, *filters):
    return json.loads(pool.run("disk", "ls", "--all", *filters, "-o", "json"))["volumes"]


def exports(pool):
    return [volume for volume in volumes(pool) if volume["kind"] == "export"]


def compare(disk, image, form):
    subprocess.run(["qemu-img", "compare", "-q", "-f", "raw", "-F", form, disk, image], check=True)


@pytest.fixture(scope="module")
def disks(pool):
    """The paths of the two disks of the machine `leaver`."""
    pool.run("vm", "create", "leaver", "--memory", "128M", "--disk", "24M", "--disk", "8M")
    paths = [volume["path"] for volume in volumes(pool, "--vm", "leaver")]
    for number, path in enumerate(paths):
        with open(path, "r+b") as disk:
            disk.seek(2_000_000)
            disk.write(random.Random(number).randbytes(5_000_000))
    yield paths
    pool.run("vm", "stop", "leaver", "--force", isChecked=False)
    pool.run("vm", "delete", "leaver", "--disks", isChecked=False)


@pytest.mark.parametrize("form, suffix", [("qcow2", "qcow2"), ("raw", "img")])
def test_the_command_saves_each_disk(pool, disks, tmp_path, form, suffix):
    pool.run("vm", "export", "leaver", "--format", form, "--to", tmp_path)

    assert sorted(os.listdir(tmp_path)) == [f"leaver-xvda.{suffix}", f"leaver-xvdb.{suffix}"]
    for disk, name in zip(disks, sorted(os.listdir(tmp_path))):
        compare(disk, tmp_path / name, form)
    eventually(lambda: not exports(pool))
    assert not os.listdir(Path(disks[0]).parent.parent / "exports")
    with pytest.raises(AssertionError, match="already exists"):
        pool.run("vm", "export", "leaver", "--format", form, "--to", tmp_path)


def test_a_download_continues_and_never_accepts_wrong_bytes(pool, disks, tmp_path):
    pool.run("vm", "export", "leaver", "--format", "raw", "--disk", "xvdb", "--no-download")
    [file] = [volume for volume in exports(pool) if volume["export"].get("format")]
    saved, draft = tmp_path / "disk", tmp_path / f"disk.{file['sha256'][:8]}.part"

    draft.write_bytes(b"wrong")
    with pytest.raises(AssertionError, match="checksum"):
        pool.run("disk", "download", file["name"], "--to", saved)
    assert not os.listdir(tmp_path)
    draft.write_bytes(Path(disks[1]).read_bytes()[:3_000_001])
    pool.run("disk", "download", file["name"], "--to", saved)

    assert os.listdir(tmp_path) == ["disk"] and saved.read_bytes() == Path(disks[1]).read_bytes()
    pool.run("disk", "delete", file["name"])


def test_the_browser_saves_an_ova_file_that_the_pool_imports(tab, pool, disks, tmp_path):
    screen = tab(bypass_csp=True)
    page = screen.open("vms/leaver")
    page.get_by_role("button", name="More actions").click()
    page.get_by_role("menuitem", name="Export").click()
    expect(page.get_by_role("checkbox", name="xvdb")).to_be_checked()
    assert not findings(page)
    page.get_by_role("button", name="Export", exact=True).click()
    expect(page.get_by_role("link", name="Download")).to_be_visible(timeout=60_000)
    with page.expect_download() as begun:
        page.get_by_role("link", name="Download").click()
    begun.value.save_as(tmp_path / "leaver.ova")

    expect(page.get_by_text(hashlib.sha256((tmp_path / "leaver.ova").read_bytes()).hexdigest())).to_be_visible()
    assert not findings(page)
    pool.run("template", "import", tmp_path / "leaver.ova", "--name", "returned")
    for disk, copy in zip(disks, [volume for volume in volumes(pool) if volume.get("template") == "returned"], strict=True):
        compare(disk, copy["path"], "raw")
    pool.run("template", "delete", "returned")
    page.get_by_role("button", name="Delete leaver-").click()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(page.get_by_role("heading", name="Exports")).to_be_hidden()
    screen.check()
