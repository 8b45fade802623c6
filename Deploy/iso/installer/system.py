"""Copies the prepared system to a disk or a mirror, and makes it this server's own."""

import contextlib
import dataclasses
import os
import pathlib
import secrets
import shutil
import uuid

from answers import Refusal
from console import announce
from disks import SYSTEM_LABEL, among, block_devices
import first_boot
import layout
from layout import mounted
import mirror
import network
from programs import run

IMAGE = pathlib.Path("/run/live/medium/live/filesystem.squashfs")
HERE = pathlib.Path(__file__).parent
TARGET = pathlib.Path("/target")


def boot_settings(answers):
    xen, linux = ("com1=115200,8n1 console=com1,vga", "console=tty0 console=hvc0") if answers.serial_console else ("", "console=tty0")
    return f"""# Written by the installer of ovm. Run update-grub after a change.
GRUB_TIMEOUT=2
GRUB_TERMINAL="{'console serial' if answers.serial_console else 'console'}"
GRUB_SERIAL_COMMAND="serial --speed=115200"
GRUB_DISABLE_RECOVERY=true
GRUB_CMDLINE_XEN="{xen} {answers.xen_options}"
GRUB_CMDLINE_LINUX="{linux} {answers.linux_options}"
GRUB_CMDLINE_LINUX_DEFAULT=quiet
"""


def identity():
    """Two servers with the same iSCSI name would end each other's sessions."""
    return {
        "etc/machine-id": f"{uuid.uuid4().hex}\n",
        "etc/iscsi/initiatorname.iscsi": f"InitiatorName=iqn.1993-08.org.debian:01:{secrets.token_hex(6)}\n",
    }


def make_file_systems(root, data):
    run("mkfs.ext4", "-F", root)
    run("mkfs.xfs", "-f", data)
    # update-grub names the root by its UUID only if udev has seen that.
    run("udevadm", "trigger", "--settle", root)


def fstab(efi, root, data):
    """A mirror has no `efi`."""
    mounts = [(root, "/ ext4 errors=remount-ro 0 1"), (efi, "/boot/efi vfat umask=0077 0 2"), (data, "/OVS xfs defaults 0 0")]
    return "".join(f"UUID={run('blkid', '--probe', '-s', 'UUID', '-o', 'value', device).strip()} {rest}\n"
                   for device, rest in mounts if device)


def write(files):
    for path, text in files.items():
        (TARGET / path).parent.mkdir(parents=True, exist_ok=True)
        (TARGET / path).write_text(text)


def configure(answers, cards):
    write(network.files(answers, cards) | identity())
    write({"etc/default/grub.d/installer.cfg": boot_settings(answers)})
    write({"etc/ovm-firewall.nft": (HERE / "firewall.nft").read_text()})
    write({"root/.ssh/authorized_keys": "".join(f"{key.strip()}\n" for key in answers.ssh_keys)})
    run("cp", "-a", "--parents", "/etc/default/keyboard", "/etc/console-setup", HERE, TARGET)
    for kind in "ed25519", "ecdsa":
        run("ssh-keygen", "-t", kind, "-N", "", "-C", answers.name, "-f", TARGET / f"etc/ssh/ssh_host_{kind}_key")
    run("chroot", TARGET, "chpasswd", text=f"root:{answers.password}\n")
    units = list((HERE / "units").iterdir())
    for unit in units:
        shutil.copy(unit, TARGET / "etc/systemd/system")
    run("systemctl", f"--root={TARGET}", "enable", *(unit.name for unit in units))
    # Only a new pool needs the password itself.
    first_boot.save(answers if answers.pool else dataclasses.replace(answers, password=""), TARGET)


@contextlib.contextmanager
def copied(answers, cards, efi, root, data):
    """Makes the system at TARGET, all but its boot loader."""
    make_file_systems(root, data)
    with mounted(root, TARGET):
        announce("Copying the system")
        run("unsquashfs", "-force", "-no-progress", "-dest", TARGET, IMAGE)
        for name in "dev", "proc", "sys", "run":
            run("mount", "--bind", "--make-private", f"/{name}", TARGET / name)
        announce("Writing the settings")
        (TARGET / "OVS").mkdir()
        write({"etc/fstab": fstab(efi, root, data)})
        configure(answers, cards)
        announce("Installing the boot loader")
        yield


def install_on_disk(answers, disk, cards):
    efi, root, data = layout.erase(disk.path, f"size={layout.system_mib(disk.size)}MiB, type=linux", "type=linux")
    with copied(answers, cards, efi, root, data), mounted(efi, TARGET / "boot/efi"):
        layout.install_grub(TARGET, disk.path)
        # The package grub-cloud-amd64 then updates the same two copies of GRUB.
        write({"etc/grub.d/enable_cloud": ""})
        run("chroot", TARGET, "update-grub")
        layout.add_to_firmware(disk.path)
    run("e2label", root, SYSTEM_LABEL)


def install_on_mirror(answers, disks, cards):
    """grub-cloud-amd64 stays switched off, because it would take the array for a disk."""
    with mirror.created(disks) as arrays, copied(answers, cards, None, mirror.SYSTEM, mirror.DATA):
        mirror.configure(TARGET, arrays)
        for disk in disks:
            mirror.update_boot_loader(TARGET, disk.path)
        run("chroot", TARGET, "update-grub")
    # The last new entry is the first one of the firmware.
    for disk in reversed(disks):
        layout.add_to_firmware(disk.path)
        mirror.mark(disk.path)


def install(answers, disks, cards):
    present = among(block_devices())
    for disk in disks:
        if disk not in present:
            raise Refusal(f"The disk {disk.path} is no longer as it was at your choice. No disk was changed. Choose the disk again.")
    for disk in disks:
        announce(f"Erasing {disk}")
    if len(disks) == 1:
        install_on_disk(answers, disks[0], cards)
    else:
        install_on_mirror(answers, disks, cards)
    os.sync()
