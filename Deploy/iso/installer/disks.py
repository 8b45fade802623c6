"""The disks of the server, and the decision which of them may be erased."""

import dataclasses
import json
import os

from answers import Refusal
from programs import run

MIB = 1 << 20
GIB = 1 << 30
SMALLEST = 20 * GIB
# Only a complete installation has this label. The boot menu of the ISO file looks for it too.
SYSTEM_LABEL = "ovm-system"
ANSWERS_LABEL = "OVM-ANSWERS"
MEDIUM_LABEL = "OVM-INSTALL"


@dataclasses.dataclass
class Disk:
    path: str
    serial: str
    model: str
    size: int
    # The signatures of the disk and its partitions.
    contents: list
    has_server: bool
    # The reason why nobody may install on this disk, or None.
    blocked_reason: str
    sector_size: int

    def __str__(self):
        return f"{self.path}, {self.size // GIB} GiB, {self.model or 'no model'}, serial number {self.serial or 'unknown'}"

    def data(self):
        """Names the data on the disk; empty for none. Databases and encrypted disks can lack a signature, so samples are read too."""
        if self.has_server:
            return "an ovm server, with the guests' disks in its local repository"
        if self.contents:
            return ", ".join(self.contents)
        samples = [(4 * MIB, 0), (MIB, self.size - MIB)] + [(65536, self.size // 256 * number) for number in range(256)]
        try:
            with open(self.path, "rb") as device:
                is_blank = all(os.pread(device.fileno(), length, start) == bytes(length) for length, start in samples)
        except OSError:
            return "unreadable blocks"
        return "" if is_blank else "unknown data"

    def check(self):
        if self.blocked_reason:
            raise Refusal(f"The disk {self.path} {self.blocked_reason}. Choose another disk.")


def block_devices():
    columns = "PATH,TYPE,SIZE,LOG-SEC,RO,RM,TRAN,MODEL,SERIAL,WWN,PTTYPE,FSTYPE,LABEL,MOUNTPOINT"
    return json.loads(run("lsblk", "--json", "--tree", "--bytes", "--output", columns))["blockdevices"]


def parts(device):
    """The device, and all devices within it."""
    return [device] + [part for child in device.get("children", []) for part in parts(child)]


def blocked_reason(device, devices):
    if any(part["label"] in (ANSWERS_LABEL, MEDIUM_LABEL) for part in parts(device)):
        return "has the installer or its answers"
    if device["ro"] or any(part["mountpoint"] for part in parts(device)):
        return "is read-only or in use"
    paths = [other for other in devices if device["wwn"] and (other["wwn"], other["serial"]) == (device["wwn"], device["serial"])]
    if device["tran"] in ("fc", "fcoe", "iscsi") or len(paths) > 1:
        return "is a LUN of a SAN"
    if device["size"] < SMALLEST:
        return f"has less than {SMALLEST // GIB} GiB"
    return None


def among(devices):
    return [
        Disk(path=device["path"], serial=(device["serial"] or "").strip(), model=(device["model"] or "").strip(), size=device["size"],
             contents=sorted({part["fstype"] or "partitions" for part in parts(device) if part["fstype"] or part["pttype"]}),
             has_server=any(part["label"] == SYSTEM_LABEL for part in parts(device)), blocked_reason=blocked_reason(device, devices),
             sector_size=device["log-sec"])
        for device in devices if device["type"] == "disk" and device["size"]]


def answer_media(devices):
    """The file systems with answer files. A guest can give a LUN any label, so only removable media count."""
    return [part for device in devices if device["rm"] or device["tran"] == "usb"
            for part in parts(device) if part["label"] == ANSWERS_LABEL and part["fstype"] in ("vfat", "exfat", "iso9660")]


def check_pair(chosen):
    """Refuses disks that cannot form a mirror. One disk passes."""
    if len({disk.path for disk in chosen}) < len(chosen):
        raise Refusal("A mirror needs two different disks. Name each disk once.")
    if len({disk.sector_size for disk in chosen}) > 1:
        sizes = " and ".join(str(disk.sector_size) for disk in chosen)
        raise Refusal(f"The disks have sectors of {sizes} bytes. Choose two disks with the same size of sectors.")


def with_serial(serial, disks):
    named = [disk for disk in disks if disk.serial == serial]
    if len(named) != 1:
        raise Refusal(f"{len(named)} disks have the serial number {serial}. Choose the disk at the console.")
    named[0].check()
    return named[0]


def without_question(answers, disks):
    """Returns the disk that an answer file may erase, or the two disks of its mirror."""
    chosen = [with_serial(serial, disks) for serial in (answers.disk, answers.mirror_disk) if serial]
    check_pair(chosen)
    # The file that has installed this server may still be there, with its `erase`.
    if installed := next((other for other in disks if other.has_server), None):
        raise Refusal(f"The disk {installed.path} has an ovm server, so no answer file counts. Remove the medium, or answer the questions.")
    for disk in chosen:
        if not answers.erase and (data := disk.data()):
            raise Refusal(f"The disk {disk.path} is not empty ({data}). If nobody needs its data, add `erase = true` to the answer file.")
    return chosen
