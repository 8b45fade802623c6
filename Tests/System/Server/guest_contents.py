#!/usr/bin/env python3
"""Makes disks with what guests put on them. Each volume, array and label has the name `inner`. Needs root.

    guest_contents.py FOLDER GROUP     writes lvm.img, raid.img and btrfs.img; GROUP is the name of the volume group
"""

import contextlib
import pathlib
import struct
import subprocess
import sys
import uuid

SIZE = 16 << 20


def run(*words, text=None):
    result = subprocess.run(list(map(str, words)), input=text, capture_output=True, text=True, check=False)
    if result.returncode:
        raise RuntimeError(f"{words} has failed: {result.stdout}{result.stderr}")
    return result.stdout


@contextlib.contextmanager
def loop(file, *options):
    device = run("losetup", "--find", "--show", *options, file).strip()
    try:
        yield device
    finally:
        run("losetup", "--detach", device)


def lvm(device, *words):
    """Changes only the metadata, so it needs no device mapper."""
    return run("lvm", *words, "--devices", device, "--driverloaded", "n", "--config", "backup{backup=0 archive=0}")


def write_lvm(file, group):
    with loop(file) as device:
        lvm(device, "vgcreate", group, device)
        lvm(device, "lvcreate", "-an", "-Zn", "--size", "4m", "--name", "inner", group)


def write_raid(file):
    """A clean mirror with one member. The layout is mdp_superblock_1 in linux/raid/md_p.h, 4 KiB after the start."""
    sectors = SIZE // 512 - 2048
    block = bytearray(260)
    struct.pack_into("<II8x16s32s", block, 0, 0xA92B4EFC, 1, uuid.uuid4().bytes, b"inner")
    struct.pack_into("<IIQII", block, 72, 1, 0, sectors, 0, 1)
    struct.pack_into("<QQQ", block, 128, 2048, sectors, 8)
    struct.pack_into("<16s", block, 168, uuid.uuid4().bytes)
    struct.pack_into("<QQII", block, 200, 1, 2**64 - 1, 0, 2)
    struct.pack_into("<HH", block, 256, 0, 0xFFFF)
    total = sum(struct.unpack("<65I", block))
    struct.pack_into("<I", block, 216, ((total & 0xFFFFFFFF) + (total >> 32)) & 0xFFFFFFFF)
    with open(file, "r+b") as disk:
        disk.seek(4096)
        disk.write(block)


def write_btrfs(file):
    """btrfs leaves the first sector free, so this disk also has a table of partitions."""
    run("mkfs.btrfs", "--quiet", "--mixed", "--label", "inner", file)
    run("sfdisk", "--quiet", "--wipe=never", file, text="label: dos\nstart=2048, size=2048\n")


def write_all(folder, group):
    files = {name: pathlib.Path(folder) / f"{name}.img" for name in ("lvm", "raid", "btrfs")}
    for file in files.values():
        with open(file, "wb") as disk:
            disk.truncate(SIZE)
    write_lvm(files["lvm"], group)
    write_raid(files["raid"])
    write_btrfs(files["btrfs"])
    return files


if __name__ == "__main__":
    write_all(*sys.argv[1:])
