#!/usr/bin/python3
"""The command `make freeze`: writes Tests/Releases/VERSION for a version that is not sealed yet."""
import argparse, base64, copy, lzma, os, re, subprocess, sys, tempfile
from pathlib import Path

from google.protobuf import text_format

import schema

HERE = Path(__file__).resolve().parent
PARTS = ["schemas", "records", "pool"]


def pack(path, text):
    path.write_bytes(lzma.compress(text.encode()))


def recorded(folder, present):
    """The messages that the Swift tests have written."""
    releases = [file.read_text().splitlines() for file in schema.ROOT.glob("Tests/Releases/*/vocabulary.txt")]
    for line in sorted({line for file in folder.iterdir() for line in file.read_text().splitlines()}):
        kind, data = line.split(" ")
        kind, _, minimum_format = kind.partition(":")
        if kind != "Digest":
            message = present.parse(kind, base64.b64decode(data))
            if minimum_format and (fields := schema.too_new(present.used(message), int(minimum_format), releases)):
                sys.exit(f"A release with format {minimum_format} cannot read {', '.join(fields)}. Raise `minimumFormat` for that command.")
            if kind == "PoolStateSnapshot":
                message.ClearField("version")
                message.ClearField("checksum")
            yield message


def merge(addition, message, present):
    """Merges a message into the first one of its type. Returns whether there is one."""
    if message.DESCRIPTOR == addition.DESCRIPTOR:
        message.MergeFrom(addition)
        return True
    if message.DESCRIPTOR.name == "Entry" and message.command:
        entry = present.parse("PoolEntry", message.command)
        is_merged = merge(addition, entry, present)
        message.command = entry.SerializeToString()
        return is_merged
    return any(merge(addition, each, present) for field, value in message.ListFields() if field.message_type
               for each in (value if field.label == field.LABEL_REPEATED else [value]))


def completed(samples, present):
    """A further sample for each line of samples.txt."""
    for kind, text in re.findall(r"(?m)^(\w+) (.*)", (HERE / "samples.txt").read_text()):
        addition = text_format.Parse(text, present.parse(kind))
        yield next(sample for sample in map(copy.deepcopy, samples) if merge(addition, sample, present))


def write_records(folder, release):
    """Keeps the whole logs, and the smallest sample of each field."""
    present = schema.Schema()
    used = set()
    samples = []
    for message in sorted(recorded(folder, present), key=lambda message: message.ByteSize()):
        if new := present.used(message) - used:
            used |= new
            samples.append(message)
    samples += list(completed(samples, present))
    pack(release / "samples.xz", "".join(f"{each.DESCRIPTOR.name} {base64.b64encode(each.SerializeToString()).decode()}\n" for each in samples))
    for name, pattern in ("logs.xz", "*.log"), ("long-logs.xz", "*.long"):
        pack(release / name, "".join(file.read_text() for file in sorted(folder.glob(pattern))))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the folder with ovm and the program of the Swift tests")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    options = parser.parse_args()
    version = subprocess.check_output([options.build / "ovm", "--version"], text=True).split()[0]
    release = schema.ROOT / "Tests/Releases" / version
    if (release / "commit").exists():
        sys.exit(f"Version {version} is released, so its files never change. Raise `ProgramVersion` first.")
    if not re.fullmatch(r"\d+\.\d+\.\d+", version):
        sys.exit(f"Version {version} is no release, and its format is still open. Set the release's version in `ProgramVersion` first.")
    release.mkdir(parents=True, exist_ok=True)
    if "schemas" in options.parts:
        (release / "vocabulary.txt").write_text("\n".join(schema.vocabulary()) + "\n")
        pack(release / "openapi.json.xz", (schema.ROOT / "docs/reference/openapi.json").read_text())
    if "records" in options.parts:
        with tempfile.TemporaryDirectory() as folder:
            tests = [options.build / "ovmPackageTests.xctest", "--testing-library", "swift-testing", "--no-parallel",
                     "--filter", r"^WireFormatTests\.|writeReleaseLogs", "--skip", "ReleaseTests|HostileBytesTests"]
            subprocess.run(tests, env=os.environ | {"OVM_RECORDS": folder}, check=True)
            write_records(Path(folder), release)
    if "pool" in options.parts:
        subprocess.run([HERE / "pool.py", options.build / "ovm", "--write", release], check=True)


if __name__ == "__main__":
    main()
