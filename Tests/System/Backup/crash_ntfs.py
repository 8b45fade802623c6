#!/usr/bin/env python3
"""Gives an NTFS the journal of a Windows that was not shut down. Linux writes no such journal.

The journal has one transaction that replaces the text `old text` of a small file by `new text`. logfile.h of ntfs-3g has the format.
"""
import argparse
import struct
from pathlib import Path

PAGE = 4096
UPDATE_RESIDENT_VALUE = 7
FORGET_TRANSACTION = 27


def sealed(content: bytes, table: int) -> bytes:
    """NTFS moves the last two bytes of each sector into a table, and puts a serial number there."""
    page = bytearray(content.ljust(PAGE, b"\0"))
    page[table:table + 2] = b"\1\0"
    for number, end in enumerate(range(512, PAGE + 1, 512), 1):
        page[table + 2 * number:table + 2 * number + 2] = page[end - 2:end]
        page[end - 2:end] = b"\1\0"
    return bytes(page)


def restart_page(version: tuple[int, int], is_clean: bool, first: int, size: int) -> bytes:
    header = struct.pack("<4sHHqIIHhh", b"RSTR", 0x1E, 9, 0, PAGE, PAGE, 0x30, version[1], version[0]).ljust(0x30, b"\0")
    area = struct.pack("<qHHHHIHHqIHH", first, 1, 0xFFFF, 0, 2 * is_clean, 67 - size.bit_length(), 0xE0, 0x40, size, 0, 0x30, 0x40)
    client = struct.pack("<qqHH8xI", first, first, 0xFFFF, 0xFFFF, 8) + "NTFS".encode("utf-16-le")
    return sealed(header + area.ljust(0x40, b"\0") + client, 0x1E)


def record(number: int, body: bytes) -> bytes:
    return struct.pack("<qqqIIII8x", number, 0, 0, len(body), 0, 1, 0x18) + body


def record_page(records: bytes, place: int, last: int) -> bytes:
    header = struct.pack("<4sHHqIHHH6xq", b"RCRD", 0x28, 9, place, 1, 1, 1, 0x40 + len(records), last)
    return sealed(header.ljust(0x40, b"\0") + records, 0x28)


def update(disk: bytes) -> bytes:
    table = struct.unpack_from("<q", disk, 0x30)[0]
    text = disk.index(b"old text")
    cluster = text // PAGE
    # The value follows the 24 bytes of its attribute's header.
    place = struct.pack("<HHHHqq", text % 1024 - 24, 24, text % PAGE // 1024 * 2, 2, cluster - table, cluster)
    return struct.pack("<8H", UPDATE_RESIDENT_VALUE, UPDATE_RESIDENT_VALUE, 0x28, 8, 0x30, 8, 0x18, 1) + place + b"new textold text"


def journal(disk: bytes, state: str, version: tuple[int, int], size: int) -> dict[int, bytes]:
    """The pages by their numbers. The records begin behind the copies of the last page."""
    page = 5 if version[0] == 1 else 35
    first = (2 << size.bit_length() - 3) + (page * PAGE + 0x40) // 8
    pages = dict.fromkeys([0, 1], restart_page(version, state == "idle", first, size))
    if state == "torn":
        return pages
    end = struct.pack("<8H24x", FORGET_TRANSACTION, 1, 0x28, 0, 0x28, 0, 0x18, 0)
    last = first + 24
    records = record(first, end) + record(first + 11, update(disk)) + record(last, end)
    earlier = first - PAGE // 8
    pages |= dict.fromkeys(range(2, page - 1), record_page(records, page * PAGE if version[0] == 1 else last, last))
    pages[page - 1] = record_page(record(earlier, end.ljust(PAGE - 0x78, b"\0")), earlier, earlier)
    pages[page] = record_page(records, last, last)
    return pages


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("image", type=Path)
    parser.add_argument("state", choices=["busy", "idle", "torn"], help="idle: marked as clean; torn: the records are lost")
    parser.add_argument("--version", choices=["1.1", "2.0"], default="2.0", help="of the journal; Windows 8 and later use 2.0")
    options = parser.parse_args()
    disk = bytearray(options.image.read_bytes())
    # mkntfs fills the journal with ones.
    start = next(place for place in range(0, len(disk), PAGE) if disk[place:place + 16 * PAGE] == b"\xff" * 16 * PAGE)
    size = (len(disk) - start - len(disk[start:].lstrip(b"\xff"))) // PAGE * PAGE
    version = (int(options.version[0]), int(options.version[2]))
    for number, page in journal(bytes(disk), options.state, version, size).items():
        disk[start + number * PAGE:start + (number + 1) * PAGE] = page
    options.image.write_bytes(disk)


if __name__ == "__main__":
    main()
