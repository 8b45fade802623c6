"""The partitions of a boot disk, and its two copies of GRUB."""

import contextlib
import json
import os
import pathlib
from collections.abc import Iterator

from answers import Refusal
from console import announce
from disks import GIB, MIB
from programs import run

BIOS_BOOT = "21686148-6449-6E6F-744E-656564454649"
EFI_MIB = 512
# The tables at both ends, the partition of GRUB for BIOS, and the EFI partition.
FIXED_MIB = 3 + EFI_MIB


def system_mib(disk_size: int) -> int:
    return min(64 * GIB, disk_size // 2) // MIB


def partitions(disk: str) -> list[str]:
    devices = json.loads(run("lsblk", "--json", "--list", "--output", "PATH,TYPE", disk))["blockdevices"]
    return sorted(device["path"] for device in devices if device["type"] == "part")


def erase(disk: str, system: str, data: str) -> list[str]:
    """Gives a disk new partitions. `system` and `data` are lines for sfdisk. Returns the devices for EFI, the system and the data."""
    run("wipefs", "--all", *partitions(disk), disk)
    table = f"label: gpt\nsize=1MiB, type={BIOS_BOOT}\nsize={EFI_MIB}MiB, type=uefi\n{system}\n{data}\n"
    run("sfdisk", "--lock", "--wipe-partitions=always", disk, text=table)
    run("udevadm", "settle")
    _, efi, root, rest = partitions(disk)
    run("mkfs.vfat", "-F", "32", efi)
    return [efi, root, rest]


@contextlib.contextmanager
def mounted(source: str, folder: pathlib.Path, *options: str) -> Iterator[pathlib.Path]:
    folder.mkdir(parents=True, exist_ok=True)
    run("mount", *options, source, folder)
    try:
        yield folder
    finally:
        run("umount", "--recursive", folder)


def install_grub(root: pathlib.Path, disk: str) -> None:
    """The disk then boots with both kinds of firmware. Its EFI partition must be mounted at boot/efi of the system at `root`."""
    run("chroot", root, "grub-install", "--target=i386-pc", disk)
    run("chroot", root, "grub-install", "--target=x86_64-efi", "--no-nvram", "--force-extra-removable")


def add_to_firmware(disk: str) -> None:
    if not os.path.exists("/sys/firmware/efi"):
        return
    try:
        run("efibootmgr", "--create", "--disk", disk, "--part", 2, "--label", "ovm", "--loader", r"\EFI\debian\grubx64.efi")
    except Refusal as refusal:
        announce(f"{refusal}\nIf the server does not boot, choose its disk in the boot menu of the firmware.")
