"""The mirror of two boot disks: one RAID 1 for the system, one for the local repository, and a GRUB on each disk."""

import contextlib
import pathlib
import uuid
from collections.abc import Iterator

from answers import Refusal
from disks import MIB, SYSTEM_LABEL, Disk
import layout
from programs import run

SYSTEM = "/dev/md0"
DATA = "/dev/md1"
# A later disk with the same nominal size can be a little smaller.
SPARE_MIB = 128
GRUB_PACKAGES = ("grub2-common", "grub-pc-bin", "grub-efi-amd64-bin", "grub-efi-amd64-signed", "shim-signed")
TOOL = "/usr/local/sbin/ovm-mirror"

# Debian starts an array without its second disk only while the root is missing. The root can be there while the other array waits.
START_SCRIPT = """#!/bin/sh
# Written by the installer of ovm. Starts the arrays that still wait for a disk.
[ "$1" = prereqs ] || mdadm --incremental --run --scan
exit 0
"""


def erase(disk: str, system_mib: int, data_mib: int) -> list[str]:
    return layout.erase(disk, f"size={system_mib}MiB, type=raid", f"size={data_mib}MiB, type=raid")


@contextlib.contextmanager
def created(disks: list[Disk]) -> Iterator[str]:
    """Erases the disks, and runs new arrays on them. Yields their lines for mdadm.conf."""
    size = min(disk.size for disk in disks)
    system_mib = layout.system_mib(size)
    data_mib = size // MIB - layout.FIXED_MIB - SPARE_MIB - system_mib
    _, roots, rests = zip(*(erase(disk.path, system_mib, data_mib) for disk in disks), strict=True)
    lines = ""
    try:
        for array, members in (SYSTEM, roots), (DATA, rests):
            identity = uuid.uuid4().hex
            # With the bitmap, a reset of the server needs no new sync of the whole disk.
            run("mdadm", "--create", array, "--run", "--level=1", "--raid-devices=2", "--metadata=1.2", "--bitmap=internal",
                f"--uuid={identity}", *members)
            lines += f"ARRAY {array} UUID={identity}\n"
        yield lines
    finally:
        # A second attempt of the installer needs free disks. The first sync goes on after the reboot.
        with contextlib.suppress(Refusal):
            run("udevadm", "settle")
            run("mdadm", "--stop", DATA, SYSTEM)


def configure(root: pathlib.Path, lines: str) -> None:
    """Makes the system at `root` boot from the arrays, and keep its boot loaders in step."""
    with (root / "etc/mdadm/mdadm.conf").open("a") as settings:
        settings.write(lines)
    script = root / "etc/initramfs-tools/scripts/local-bottom/ovm-mirror"
    script.parent.mkdir(parents=True, exist_ok=True)
    script.write_text(START_SCRIPT)
    script.chmod(0o755)
    (root / TOOL[1:]).symlink_to(pathlib.Path(__file__).with_name("mirror_tool.py"))
    (root / "etc/apt/apt.conf.d/80ovm-mirror").write_text(f'DPkg::Post-Invoke {{ "{TOOL} update-boot"; }};\n')
    run("chroot", root, "update-initramfs", "-u", "-k", "all")


def update_boot_loader(root: pathlib.Path, disk: str) -> None:
    """Installs GRUB on one disk, unless that has the present version. No EFI partition stays mounted, so each may be missing."""
    version = run("chroot", root, "dpkg-query", "--show", *GRUB_PACKAGES)
    with layout.mounted(layout.partitions(disk)[1], root / "boot/efi", "-t", "vfat") as efi:
        stamp = efi / "ovm-grub.txt"
        if not stamp.exists() or stamp.read_text(errors="replace") != version:
            layout.install_grub(root, disk)
            stamp.write_text(version)


def mark(disk: str) -> None:
    """The installer starts no array that it finds. So it looks for the label outside the arrays."""
    run("fatlabel", layout.partitions(disk)[1], SYSTEM_LABEL)
