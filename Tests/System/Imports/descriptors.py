#!/usr/bin/env python3
"""descriptors.py PROGRAM [FOLDER]: imports .ovf and .vmx files in a dry run, and compares each result with two other readings.

One reading is that of cot or virt-v2v, so run this script with the Python of install-readers.sh. The other is here, and has more values.
Each file in `samples` must agree with both. The folder has the descriptors of other projects, such as govmomi, virt-v2v and cot.
Their refusals are printed, because only a person can judge the reason. The exit status is 1 if an import is wrong.
The descriptors have no disks, so this script makes empty ones.
"""
import collections
import gzip
import io
import json
import math
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
import urllib.parse
from xml.etree import ElementTree
from xml.parsers import expat

import foreign_readers

MIB = 1 << 20
CD = bytes(0x8001) + b"CD001" + bytes(2042)


def local(name):
    return name.split(":")[-1]


def attribute(element, name, default=None):
    return next((value for key, value in element.attrib.items() if local(key) == name), default)


def named(root, name):
    return [e for e in root.iter() if local(e.tag) == name or attribute(e, "type", "").endswith(f":{name}_Type")]


def in_bytes(number, unit):
    text = unit.lower().replace(" ", "").replace("^", "**").replace("megabytes", str(MIB)).replace("byte", "1")
    return int(number) * math.prod(pow(*map(int, (f + "**1").split("**")[:2])) for f in re.split(r"(?<!\*)\*(?!\*)", text))


def sharing(networks):
    """For each interface, the first one with the same network."""
    return [networks.index(network) for network in networks]


def read_ovf(data):
    """Returns the files of the package with their sizes, and its first machine in the default size."""
    # Some descriptors forget to declare a prefix, so this parser knows no namespaces.
    builder, parser = ElementTree.TreeBuilder(), expat.ParserCreate()
    parser.StartElementHandler, parser.EndElementHandler, parser.CharacterDataHandler = builder.start, builder.end, builder.data
    parser.Parse(data, True)
    root = builder.close()
    systems = named(root, "VirtualSystem")
    options = [o for section in named(root, "DeploymentOptionSection") for o in named(section, "Configuration")]
    size = next((attribute(o, "id") for o in [o for o in options if attribute(o, "default") == "true"] + options), None)

    def applies(element):
        return size in attribute(element, "configuration").split() if attribute(element, "configuration") else True

    def capacity(disk):
        text = attribute(disk, "capacity", "")
        for found in named(root, "Property"):
            if text == "${%s}" % attribute(found, "key"):
                text = attribute(([found] + [v for v in named(found, "Value") if applies(v)])[-1], "value", "")
        try:
            return max(1, math.ceil(in_bytes(text, attribute(disk, "capacityAllocationUnits", "byte")) / MIB))
        except ValueError:
            return 1

    disks = {attribute(d, "diskId"): d for d in named(root, "Disk")}
    sizes = {attribute(d, "fileRef"): capacity(d) for d in disks.values()}
    files = {attribute(f, "href", ""): sizes.get(attribute(f, "id")) for f in named(root, "File")}
    hardware = [section for system in systems[:1] for section in named(system, "VirtualHardwareSection")[:1]]
    items = {}
    for place, element in enumerate(e for section in hardware for e in section if local(e.tag).endswith("Item")):
        fields = {local(field.tag).lower(): (field.text or "").strip() for field in element}
        if applies(element) and attribute(element, "bound", "normal") == "normal":
            key = (fields.get("instanceid", place) if size else place, fields.get("resourcetype"))
            items.setdefault(key, {}).update(fields)

    def of(*kinds):
        return [fields for fields in items.values() if fields.get("resourcetype") in kinds]

    def amount(fields):
        unit = fields.get("virtualquantityunits", fields.get("allocationunits", "byte"))
        return math.ceil(in_bytes(fields["virtualquantity"], unit) / MIB)

    drives = of("17", "19", "31")
    # Each drive counts, also if several name the same empty disk.
    used = [d["hostresource"].split("/")[-1] for d in drives if d.get("hostresource")]
    empty = [amount(d) for d in drives if not d.get("hostresource") and d.get("virtualquantity")]
    positions = sorted(int(number) for d in drives for number in re.findall(r"device=(\d+)", d.get("connection", "")))
    connections = [n.get("connection") for n in of("10")]
    adapters = [a for system in systems[:1] for a in named(system, "Adapter") if a.get("enabled") == "true"]
    networks = [[(mode.tag, mode.get("name")) for mode in a if mode.tag != "DisabledModes"] or a for a in adapters]

    def processors(fields):
        topology = math.prod(int(fields.get(key, 1)) for key in ("num_of_sockets", "cpu_per_socket", "threads_per_cpu"))
        return int(fields.get("virtualquantity", topology))

    settings = {attribute(e, "key"): attribute(e, "value") for section in hardware for e in reversed(section)}
    return files, lambda: {
        "memoryMiB": next((amount({"allocationunits": "megabytes"} | m) for m in reversed(of("4")) if "virtualquantity" in m), 0) or 1024,
        "virtualCPUs": next((processors(c) for c in reversed(of("3")) if c.keys() & {"virtualquantity", "num_of_sockets"}), 0) or 1,
        "disks": sorted([capacity(disks[n]) if n in disks else sizes[n] for n in (used if drives or len(systems) > 1 else disks)] + empty),
        "media": sum("/file/" in c.get("hostresource", "") for c in of("15", "16")),
        "devices": [f"xvd{chr(97 + number)}" for number in positions] or None,
        "networks": None if adapters or positions or not all(connections) else connections,
        "shared networks": sharing(networks or [name or place for place, name in enumerate(connections)]),
        "macs": [n["address"].lower().replace("-", ":") for n in of("10") if n.get("address")] or None,
        "firmware": "uefi" if settings.get("firmware") == "efi" else None if re.search(b"xenovf|<Firmware|<BiosType", data) else "bios",
        "uuid": settings.get("uuid"),
    }


def read_vmx(data):
    values = {key.lower(): value for key, value in re.findall(r'([\w.:]+) = "(.*?)"', data.decode())}
    present = sorted(key[:-8] for key, value in values.items() if key.endswith(".present") and value == "TRUE")
    disks = [values[f"{d}.filename"] for d in present if values.get(f"{d}.filename", "").endswith(".vmdk")]
    cards = [d for d in present if d.startswith("ethernet")]
    digits = re.sub("[ -]", "", values.get("uuid.bios", ""))
    return {name: 8 for name in disks}, lambda: {
        "memoryMiB": int(values["memsize"]), "virtualCPUs": int(values.get("numvcpus", 1)), "disks": [8] * len(disks), "media": 0,
        "networks": [values.get(f"{c}.networkname") for c in cards] if all(f"{c}.networkname" in values for c in cards) else None,
        "macs": [values[key].lower() for c in cards for key in (f"{c}.generatedaddress", f"{c}.address") if key in values] or None,
        "firmware": "uefi" if values.get("firmware") == "efi" else "bios",
        "uuid": "-".join(re.match("(.{8})(.{4})(.{4})(.{4})(.*)", digits).groups()) if digits else None,
    }


def pack(descriptor, files, folder):
    with tarfile.open(folder / "machine.ova", "w") as archive:
        # The lengths in the descriptor are those of the real disks.
        contents = {f"machine{descriptor.suffix}": re.sub(rb' ovf:size="\d+"', b"", descriptor.read_bytes())}
        for reference, size in files.items():
            image = folder / f"{size}.qcow2"
            if size and not image.exists():
                subprocess.run(["qemu-img", "create", "-qf", "qcow2", image, f"{min(size, 1 << 29)}M"], check=True)
            content = image.read_bytes() if size else CD
            name = urllib.parse.unquote(reference)
            name = name.split("/")[-1] if re.match(r"\.\.|/|\w+:", name) else name
            contents[name] = gzip.compress(content) if name.endswith(".gz") else content
        for name, content in contents.items():
            entry = tarfile.TarInfo(name or "nameless")
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))


def judge(descriptor, folder, ovm):
    try:
        files, expected = (read_vmx if descriptor.suffix == ".vmx" else read_ovf)(descriptor.read_bytes())
    except expat.ExpatError:
        files, expected = {}, lambda: {"XML": "broken"}
    pack(descriptor, files, folder)
    result = ovm("vm", "import", folder / "machine.ova", "--dry-run", "--format", "raw", "-o", "json")
    ovm("disk", "delete", "machine.ova")
    results = json.loads(result.stdout)["results"]
    if not results:
        return "refused", result.stderr.strip().splitlines()[0]
    machine = results[0]
    found = machine | {
        "disks": sorted(d["sizeMiB"] for d in machine["disks"] if not d["isCDROM"]),
        "media": sum(d["isCDROM"] and "source" in d for d in machine["disks"]),
        "networks": [i["formerNetwork"] for i in machine["interfaces"]],
        "shared networks": sharing([i["formerNetwork"] for i in machine["interfaces"]]),
        "devices": sorted(d["device"] for d in machine["disks"] if not d["isCDROM"]),
        "number of disks": sum(not d["isCDROM"] for d in machine["disks"]),
        "number of interfaces": len(machine["interfaces"]),
        "macs": [i["mac"] for i in machine["interfaces"] if "mac" in i],
    }
    reader = foreign_readers.virt_v2v if descriptor.suffix == ".vmx" else foreign_readers.cot
    foreign = reader(descriptor, files, folder)
    try:
        differences = [
            f"{who}: {key} {value}, not {found.get(key)}"
            for who, reading in [("this script", expected()), (reader.__name__, foreign or {})]
            for key, value in reading.items() if value is not None and value != found.get(key)]
    except (KeyError, ValueError) as error:
        differences = [f"the reading of this script fails: {error}"]
    if differences:
        return "wrong", f"{differences} {machine.get('unusableParts')}"
    return ("right", "") if foreign else ("unconfirmed", f"{reader.__name__} cannot read it")


def main(program, further=None):
    samples = sorted((pathlib.Path(__file__).parent / "samples").iterdir())
    others = sorted(p for p in pathlib.Path(further).rglob("*") if p.suffix in (".ovf", ".vmx")) if further else []
    counts = collections.Counter()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)

        def ovm(*words):
            return subprocess.run([program, *words, "--pool", folder / "pool/pool.json"], capture_output=True, text=True)

        demo = [program, "pool", "demo", "--small", "--dir", folder / "pool"]
        subprocess.run(demo + ["--servers", "1", "--detach"], check=True, capture_output=True)
        try:
            for descriptor in samples + others:
                verdict, reason = judge(descriptor, folder, ovm)
                counts["wrong" if descriptor in samples and verdict != "right" else verdict] += 1
                if reason:
                    print(verdict, descriptor.name, reason, sep="\t", flush=True)
        finally:
            subprocess.run(demo + ["--stop"], capture_output=True)
    print(dict(counts))
    return 1 if counts["wrong"] or not counts["right"] else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else __doc__)
