#!/usr/bin/python3 -B
"""Looks after the mirror of this server's boot disks. Needs root.

    ovm-mirror replace DISK     erases DISK, such as /dev/sdb, and makes it the second disk of the mirror
    ovm-mirror update-boot      brings GRUB up to date on each working disk. apt does that after each installation
"""

import dataclasses
import os
import pathlib
import sys
import time
from typing import Any

from answers import Refusal
import console
import disks
import layout
import mirror
from programs import run

ROOT = pathlib.Path("/")
BLOCKS = pathlib.Path("/sys/class/block")
ARRAYS = (mirror.SYSTEM, mirror.DATA)


@dataclasses.dataclass(frozen=True)
class Member:
    """A partition in an array. Only one that `works` has all data."""

    name: str
    disk: str
    works: bool


def state_of(array: str) -> pathlib.Path:
    return BLOCKS / os.path.basename(array) / "md"


def members(array: str) -> list[Member]:
    found = []
    for folder in sorted(state_of(array).glob("dev-*")):
        # The link of a disk that was pulled leads nowhere.
        block = (folder / "block").resolve()
        states = (folder / "state").read_text().strip().split(",")
        works = block.exists() and "in_sync" in states and "faulty" not in states
        found.append(Member(folder.name.removeprefix("dev-"), f"/dev/{block.parent.name}", works))
    return found


def working_disks(array: str) -> set[str]:
    return {member.disk for member in members(array) if member.works}


def update_boot() -> None:
    """All disks share the modules of GRUB in /boot. So the failure of one disk must not keep the other at a former version."""
    failures = []
    for disk in sorted(working_disks(mirror.SYSTEM)):
        try:
            mirror.update_boot_loader(ROOT, disk)
        except (Refusal, OSError) as error:
            failures.append(f"The disk {disk} may not boot. {error}\nCorrect that, and run `ovm-mirror update-boot`.")
    if failures:
        raise Refusal("\n".join(failures))


def source_disk() -> str:
    """The one disk that has all data."""
    whole = working_disks(mirror.SYSTEM) & working_disks(mirror.DATA)
    if not whole:
        raise Refusal("No disk has the data of both arrays. Look at /proc/mdstat, and add the missing partitions with `mdadm --add`.")
    if len(whole) > 1:
        raise Refusal("Both disks of the mirror work. Pull the disk that you want to replace first.")
    return whole.pop()


def outside_mirror(device: dict[str, Any]) -> dict[str, Any]:
    """An entry of lsblk without the two arrays. A disk that has failed in one array can still be in the other."""
    return device | {"children": [outside_mirror(child) for child in device.get("children", []) if child["path"] not in ARRAYS]}


def new_disk(path: str, source: str, size: int) -> disks.Disk:
    """Returns the disk if it may be erased."""
    devices = [outside_mirror(device) for device in disks.block_devices()]
    present: dict[str, disks.Disk] = {disk.path: disk for disk in disks.among(devices)}
    if path == source:
        raise Refusal(f"The disk {path} has the only whole copy of the server's data. Name the other disk.")
    if path not in present:
        raise Refusal(f"{path} is no whole disk. `lsblk --nodeps --paths --output NAME,SIZE,SERIAL` lists the disks.")
    disk = present[path]
    disk.check()
    if any(part["type"] not in ("disk", "part") for device in devices if device["path"] == path for part in disks.parts(device)):
        raise Refusal(f"The disk {path} is in use. Choose another disk.")
    if disk.size < size:
        raise Refusal(f"The disk {path} has {disk.size} bytes, and the mirror needs {size}. Choose a larger disk.")
    disks.check_pair([present[source], disk])
    return disk


def size_mib(partition: str) -> int:
    return int(run("blockdev", "--getsize64", partition)) // disks.MIB


def await_copy(array: str, disk: str) -> None:
    while disk not in working_disks(array):
        states = [(state_of(array) / f"dev-{member.name}/state").read_text() for member in members(array) if member.disk == disk]
        if not states or "faulty" in states[0]:
            raise Refusal(f"The disk {disk} has failed during the copy. `dmesg` has the cause. Use another disk.")
        time.sleep(1)


def replace(name: str) -> None:
    """The data array comes last. So its alert stays until the new disk boots, and an interrupted run can begin again."""
    source = source_disk()
    system_mib, data_mib = map(size_mib, layout.partitions(source)[2:4])
    size = (layout.FIXED_MIB + system_mib + data_mib) * disks.MIB
    disk = new_disk(os.path.realpath(name), source, size)
    print(f"ALL DATA ON THIS DISK WILL BE LOST:\n  {disk}\n  content: {disk.data() or 'empty'}")
    if console.ask("Type erase to go on") != "erase":
        raise Refusal("No disk was changed.")
    if source_disk() != source or new_disk(disk.path, source, size) != disk:
        raise Refusal("The disks are no longer as they were at the question. No disk was changed. Run the command again.")
    for array in ARRAYS:
        for member in members(array):
            if member.disk != source:
                run("mdadm", array, "--fail", member.name, "--remove", member.name)
    run("udevadm", "settle")
    _, root, data = mirror.erase(disk.path, system_mib, data_mib)
    print("Copying the system. That takes some minutes. Do not reboot meanwhile.", flush=True)
    run("mdadm", mirror.SYSTEM, "--add", root)
    # GRUB would also read from a disk that has only a part of the data.
    await_copy(mirror.SYSTEM, disk.path)
    update_boot()
    mirror.mark(disk.path)
    layout.add_to_firmware(disk.path)
    run("mdadm", mirror.DATA, "--add", data)
    print("The new disk can boot. The server now copies the local repository. /proc/mdstat shows the progress.")


def main(arguments: list[str]) -> None:
    if os.geteuid() != 0:
        sys.exit(__doc__)
    match arguments:
        case ["replace", name]:
            replace(name)
        case ["update-boot"]:
            update_boot()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except (Refusal, OSError) as failure:
        sys.exit(str(failure))
    except (KeyboardInterrupt, EOFError):
        sys.exit("\nThe command was interrupted. Run it again.")
