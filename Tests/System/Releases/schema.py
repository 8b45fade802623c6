"""The stored vocabulary of a program: the fields of pool.proto, and the words that its text fields can have."""
import re, subprocess
from collections import Counter
from pathlib import Path

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

ROOT = Path(__file__).resolve().parents[3]
PROTO = ROOT / "Sources/Adapters/WireFormat/Schema/pool.proto"
MODEL = ROOT / "Sources/Core/PoolModel"
Field = descriptor_pb2.FieldDescriptorProto
# These fields of bytes hold a message.
EMBEDDED = {"Entry.command": "PoolEntry", "Append.entries": "Entry", "PeerFrame.forward": "PoolEntry"}


class Schema:
    def __init__(self, proto=PROTO):
        compiled = subprocess.check_output(["protoc", "--descriptor_set_out=/dev/stdout", "-I", proto.parent, proto.name])
        self.file = descriptor_pb2.FileDescriptorSet.FromString(compiled).file[0]
        self.pool = descriptor_pool.DescriptorPool()
        self.pool.Add(self.file)
        self.factory = message_factory.MessageFactory(self.pool)

    def fields(self):
        """One line for each field."""
        assert not self.file.enum_type, "pool.proto stores the value of an enum as a word"
        for message in self.file.message_type:
            assert not message.nested_type and not message.enum_type, f"{message.name} has a nested type"
            for field in message.field:
                label = "repeated" if field.label == Field.LABEL_REPEATED else "optional" if field.proto3_optional else "single"
                if label == "single" and field.HasField("oneof_index"):
                    label = f"oneof:{message.oneof_decl[field.oneof_index].name}"
                kind = field.type_name.split(".")[-1] or Field.Type.Name(field.type).removeprefix("TYPE_").lower()
                yield f"field {message.name}.{field.name} {field.number} {label} {kind}"

    def parse(self, kind, data=b""):
        return self.factory.GetPrototype(self.pool.FindMessageTypeByName(f"{self.file.package}.{kind}")).FromString(data)

    def used(self, message):
        """The names of the fields that have a value in the message, at any depth."""
        names = set()
        for field, value in message.ListFields():
            name = f"{message.DESCRIPTOR.name}.{field.name}"
            names.add(name)
            if field.message_type or name in EMBEDDED:
                for each in value if field.label == Field.LABEL_REPEATED else [value]:
                    names |= self.used(each if field.message_type else self.parse(EMBEDDED[name], each))
        return names


def words(source):
    """One line for each raw value of an enum, and for each code of a message, in a formatted Swift source."""
    source = re.sub(r"(?m)(^| )//.*", "", source)
    yield from (f"code {code}" for code in re.findall(r'Message\(\s*code: "([^"]+)"', source))
    for indent, name, raw, short, long in re.findall(r"(?ms)^( *)(?:package )?enum (\w+): (String|U?Int)[^{]*\{(?: ([^\n]*) \}$|(.*?)^\1\})", source):
        number = -1
        for cases in re.findall(rf"(?m)^{indent}    case ((?:.*,\n)*.*)", long or f"{indent}    {short}"):
            for case, value in re.findall(r'(\w+)`?(?: = ("[^"]*"|[-\w]+))?', cases):
                if raw == "String":
                    yield f"word {name} {value[1:-1] if value else case}"
                else:
                    number = int(value, 0) if value else number + 1
                    yield f"word {name} {case}={number}"


def versions():
    for file, name in (MODEL / "Requests.swift", "newestFormat"), (PROTO.parents[1] / "WireError.swift", "frames"):
        yield f"version {name} " + re.search(rf"static let {name}\b.* = (\d+)", file.read_text())[1]


def vocabulary():
    return sorted([*versions(), *Schema().fields(), *(word for file in MODEL.rglob("*.swift") for word in words(file.read_text()))])


def too_new(fields, minimum_format, releases):
    """The fields of a command that a release does not know, although its format admits the command. A release is its vocabulary."""
    unknown = set()
    for released in releases:
        if any(int(line.split()[2]) >= minimum_format for line in released if line.startswith("version newestFormat ")):
            unknown |= fields - {line.split()[1] for line in released if line.startswith("field ")}
    return sorted(unknown)


def breaks(released, present):
    """The differences between two vocabularies that a pool would not survive."""
    gone = Counter(released) - Counter(present)
    yield from (f"changed or removed: {line}" for line in gone if not line.startswith("version "))
    # An agent stores an unknown code, but it ends at an unknown field or word.
    if not any(line.startswith("version ") for line in gone):
        yield from (f"new, without a new format: {line}" for line in Counter(present) - Counter(released) if not line.startswith("code "))
