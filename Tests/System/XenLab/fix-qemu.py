#!/usr/bin/env python3
"""fix-qemu.py FOLDER: makes a copy of QEMU without a bug that crashes PVH and HVM guests, and prints the path of the copy.

When Xen injects an interrupt, QEMU's helper_vmrun delivers it, but also stores its number in `exception_index`. If QEMU next leaves its
loop for a timer, it delivers the interrupt again, even if the guest has disabled interrupts. Linux then crashes in `error_entry`. With
-icount that can happen in any boot of a real system. With the real clock it is rare.

The copy lacks this one store. A build of QEMU from its source would take longer than the tests. The script knows only QEMU 7.2 of
Debian 12. For another release it prints the path of the original.
"""
import contextlib
import os
import re
import shutil
import struct
import subprocess
import sys
from pathlib import Path

original = Path(shutil.which("qemu-system-x86_64")).resolve()
if "version 7.2." not in subprocess.check_output([original, "--version"], text=True):
    print(original)
    sys.exit()
copy = Path(sys.argv[1]) / "bin" / original.name
code = bytearray(original.read_bytes())
# In this program, the address of a function is also its position in the file.
symbols = subprocess.check_output(["nm", "--dynamic", "--defined-only", original], text=True)
addresses = {name: int(address, 16) for address, _, name in map(str.split, symbols.splitlines())}


def only(matches):
    if len(matches) != 1:
        sys.exit(f"{original} has other code than QEMU 7.2 of Debian 12. Adapt {__file__} to it.")
    return matches[0]


def operand(function, pattern):
    """The 32-bit operand of an instruction at the start of a function."""
    start = addresses.get(function, 0)
    return struct.unpack("<i", only(re.findall(pattern, code[start:start + 16], re.DOTALL)))[0]


# `movl $-1, exception_index(%rdi)` has the field's position in the CPU, and `sub $env, %rdi` the position of the registers.
field = operand("cpu_loop_exit_noexc", rb"\xc7\x87(....)\xff{4}") - operand("do_interrupt_x86_hardirq", rb"\x48\x81\xef(....)")
# `mov %esi, field(REGISTER)`, shortly before the call that delivers the interrupt.
pattern = rb"\x89[\xb0-\xb7]" + re.escape(struct.pack("<i", field)) + rb"(?=.{0,64}?\xe8(....))"
store = only([match for match in re.finditer(pattern, bytes(code), re.DOTALL)
              if match.end(1) + struct.unpack("<i", match[1])[0] == addresses["do_interrupt_x86_hardirq"]])
code[store.start():store.end()] = b"\x90" * len(store[0])

copy.parent.mkdir(parents=True, exist_ok=True)
# QEMU looks for its modules and its firmware beside its own folder.
for name in ("lib", "share"):
    link = copy.parent.parent / name
    with contextlib.suppress(FileExistsError):
        link.symlink_to(original.parent.parent / name)
if not copy.exists() or copy.read_bytes() != code:
    # Another server may be running the former copy.
    new = copy.with_suffix(f".{os.getpid()}")
    new.write_bytes(code)
    new.chmod(0o755)
    new.replace(copy)
print(copy)
