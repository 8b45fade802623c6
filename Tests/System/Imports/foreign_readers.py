"""The readings of programs that we did not write. Each is None if its program cannot read the file."""
import logging
import os
import re
import subprocess
import sys


def cot(descriptor, _files, _folder):
    from COT.vm_description.ovf import OVF
    from COT.vm_description.ovf.utilities import programmatic_bytes_to_int

    # It reports each missing disk.
    logging.disable(logging.CRITICAL)
    try:
        with OVF(str(descriptor), None) as package:
            size = package.default_config_profile
            items = [item for item in package.hardware.find_all_items() if item.has_profile(size)]

            def values(field, *kinds):
                return [item.get_value(field, [size]) for item in items if item.get_value("ResourceType", [size]) in kinds]

            processors = values("VirtualQuantity", "3")[-1]
            return {
                "virtualCPUs": processors and int(processors),
                "memoryMiB": programmatic_bytes_to_int(values("VirtualQuantity", "4")[-1], values("AllocationUnits", "4")[-1]) >> 20,
                "number of disks": len(values("HostResource", "17", "19", "31")) or None,
                "number of interfaces": len(values("Connection", "10")),
            }
    except Exception:  # cot has no common class for its failures.
        return None


def virt_v2v(descriptor, files, folder):
    copy = folder / "machine.vmx"
    copy.write_bytes(descriptor.read_bytes())
    for name in files:
        subprocess.run(["qemu-img", "create", "-qf", "vmdk", folder / os.path.basename(name), "8M"], check=True)
    result = subprocess.run(
        [f"{sys.prefix}/usr/bin/virt-v2v", "-i", "vmx", copy, "--print-source"], capture_output=True, text=True,
        env=os.environ | {"LD_LIBRARY_PATH": f"{sys.prefix}/usr/lib/x86_64-linux-gnu"})
    if result.returncode:
        return None

    def value(label):
        return re.search(rf"{label}: (\w+)", result.stdout)[1]

    def lines(label):
        return re.search(rf"{label}:\n((?:\t.*\n)*)", result.stdout)[1].splitlines()

    return {
        "virtualCPUs": int(value("nr vCPUs")),
        "memoryMiB": int(value("memory")) >> 20,
        "firmware": value("firmware"),
        "number of disks": len(lines("disks")),
        "number of interfaces": len(lines("NICs")),
    }
