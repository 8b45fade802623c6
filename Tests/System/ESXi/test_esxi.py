"""Imports from a simulated ESXi host into a real pool. The files on both sides are the judges."""
import contextlib
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from playwright.sync_api import expect

sys.path.append(str(Path(__file__).parents[1] / "Web"))
from conftest import browser, eventually, login, playwright, pool, tab  # noqa: E402, F401
from esxi_host import MIB, PASSWORD, Host  # noqa: E402

SECRET = PASSWORD[:9].encode()


@pytest.fixture
def host(tmp_path, pool):
    found = Host(tmp_path)
    yield found
    found.close()
    assert set(found.requests) <= {"GET", "HEAD", "Login", "Logout", "RetrievePropertiesEx"}
    files = [file for file in Path(pool.folder).rglob("*") if ".sqlite" in file.name or file.suffix in (".log", ".json")]
    assert files and not [file for file in files if SECRET in file.read_bytes()]


def begin(pool, host, path, *options, password=PASSWORD, isPinned=True):
    options += ("--fingerprint", host.fingerprint) if isPinned else ()
    command = subprocess.Popen([pool.ovm, "vm", "import", f"esxi://root@{host.address}{path}", *options], text=True,
                               env=os.environ | {"OVM_POOL": str(pool.file)}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    command.stdin.write(password + "\n")
    command.stdin.flush()
    return command


def run(*arguments, status=0, **options):
    command = begin(*arguments, **options)
    output, errors = command.communicate(timeout=300)
    assert command.returncode == status, errors
    return errors if status else output


def compare(pool, name, sources):
    for number, source in enumerate(sources, 1):
        disk = Path(json.loads(pool.run("disk", "show", f"{name}-disk{number}", "-o", "json"))["path"])
        isSame = disk.read_bytes() == source.read_bytes()
        assert isSame and disk.stat().st_blocks * 512 < 8 * MIB


def test_no_password_reaches_an_unconfirmed_certificate(pool, host):
    assert host.fingerprint in run(pool, host, "", isPinned=False, status=1)
    run(pool, host, "", "--fingerprint", "0" * 64, isPinned=False, status=1)
    assert set(host.requests) == {"HEAD"}
    run(pool, host, "", password="wrong", status=1)
    assert host.requests.count("Login") == 1


def test_obstacles_are_listed_and_come_before_the_copy(pool, host):
    host.fill(0, "fine")
    host.fill(1, "running")
    host.fill(2, "snapshot", extra='parentFileNameHint="base.vmdk"')
    host.fill(3, "lun", kind="VMFSRDM")
    host.power_on(1)
    machines = json.loads(run(pool, host, "", "-o", "json"))["results"][0]["machines"]
    assert [len(machine["blockedReasons"]) for machine in machines] == [0, 1, 1, 1]
    parts = ("--leave-out", "scsi0:0 my_disk.vmdk", "--leave-out", "scsi0:1 1-my_disk.vmdk")
    machines = json.loads(run(pool, host, "", *parts, "-o", "json"))["results"][0]["machines"]
    assert not machines[0]["blockedReasons"] and "--leave-out" not in str(machines[3]["blockedReasons"])
    for number in (1, 2, 3):
        run(pool, host, f"/ha-host_VM{number}", status=1)
    for file in host.fill(0, "huge"):
        os.truncate(file, 1 << 41)
        file.with_name("my disk.vmdk").write_text(f'version=1\nRW {1 << 32} VMFS "{file.name}"\n')
    run(pool, host, "/ha-host_VM0", status=1)
    assert not any(host.reads) and host.requests.count("Login") == host.requests.count("Logout")


def test_a_copy_survives_a_cut_and_a_busy_host(pool, host):
    sources, faults, lines = host.fill(0, "cut"), ["cut", "busy", "cut"], []

    def disturb(start):
        for file in Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                lines.append(file.read_bytes())
        return faults.pop() if faults and start > 8 * MIB else None

    host.on_read = disturb
    run(pool, host, "/ha-host_VM0")
    compare(pool, "cut", sources)
    assert not faults and not [line for line in lines if SECRET in line or b"vmware_soap_session=" in line]


def interrupt(pool, host):
    host.on_read = lambda start: "cut" if start > 24 * MIB else None
    command = begin(pool, host, "/ha-host_VM0")
    eventually(lambda: max(host.reads, default=0) > 24 * MIB, 120)
    command.kill()
    command.communicate()
    for name in pool.servers:
        pool.restart(name)
    host.on_read = lambda start: None
    host.reads.clear()


def test_the_same_command_continues_after_a_restart_of_the_agents(pool, host):
    sources = host.fill(0, "resumed")
    interrupt(pool, host)
    draft = max((file.stat() for file in Path(pool.folder).rglob("*esxi-*")), key=lambda status: status.st_size)
    assert draft.st_size > 24 * MIB and draft.st_blocks * 512 < 8 * MIB
    run(pool, host, "/ha-host_VM0")
    assert next(start for start in host.reads if start) > 24 * MIB
    compare(pool, "resumed", sources)


def test_a_source_that_changed_in_a_pause_is_copied_again(pool, host):
    host.fill(0, "changed")
    interrupt(pool, host)
    sources = host.fill(0, "changed")
    run(pool, host, "/ha-host_VM0")
    compare(pool, "changed", sources)


def test_a_source_that_ran_during_the_copy_is_refused(pool, host):
    log = host.fill(0, "ran")[0].with_name("vmware.log")
    host.on_read = lambda start: start > 8 * MIB and log.write_text("another start")
    assert "since this copy began" in run(pool, host, "/ha-host_VM0", status=1)
    assert not pool.run("vm", "show", "ran", isChecked=False)


def test_the_browser_imports_several_machines(pool, host, tab):
    sources = [host.fill(number, f"several{number}") for number in range(4)]
    host.power_on(2)
    screen = tab()
    page = screen.open("new-machine?from=import")
    page.get_by_role("button", name="Connect to a host").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Host", exact=True).fill(host.address)
    dialog.get_by_role("button", name="Show the certificate").click()
    expect(dialog).to_contain_text(host.fingerprint)
    dialog.get_by_role("checkbox").check()
    dialog.get_by_label("Password").fill(PASSWORD)
    dialog.get_by_role("button", name="Log in").click()
    expect(dialog.get_by_role("group", name="ha-host_VM2")).to_contain_text("running")
    for number in (0, 1):
        dialog.get_by_role("checkbox", name=f"ha-host_VM{number}").check()
    dialog.get_by_role("button", name="Import", exact=True).click()
    for number in (0, 1):
        expect(page.get_by_text(f"several{number}: Imported.")).to_be_visible(timeout=120_000)
        compare(pool, f"several{number}", sources[number])
    assert SECRET.decode() not in page.evaluate("JSON.stringify([localStorage, sessionStorage, location.href])")
    screen.check()
