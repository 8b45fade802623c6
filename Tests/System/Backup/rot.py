#!/usr/bin/env python3
"""Flips a bit of a file below its btrfs, so that the kernel answers EIO for that block."""
import argparse
import mmap
import os
from pathlib import Path

BLOCK = 4096
SAMPLE = 32


def rot(image: Path, file: Path, offset: int) -> None:
    """The image is the file of the loop device. The btrfs needs the option `max_inline=0`, or small files are in its metadata."""
    with open(file, "rb") as opened, open(image, "r+b") as device, mmap.mmap(device.fileno(), 0) as disk:
        os.fsync(opened.fileno())
        start = offset // BLOCK * BLOCK
        sample = os.pread(opened.fileno(), SAMPLE, start)
        place = disk.find(sample)
        if place < 0:
            raise OSError(f"{image} lacks the bytes of {file}.")
        while place >= 0:
            disk[place] ^= 1
            place = disk.find(sample, place + SAMPLE)
        os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("image", type=Path)
    parser.add_argument("file", type=Path)
    parser.add_argument("offset", type=int)
    options = parser.parse_args()
    rot(options.image, options.file, options.offset)
