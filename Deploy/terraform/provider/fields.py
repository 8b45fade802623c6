"""The attributes of resources."""

import json
import re
from ipaddress import ip_address, ip_network
from typing import Any

from msgpack import ExtType
from tf.gen import tfplugin_pb2 as protocol
from tf.schema import Attribute
from tf.types import TfType, Unknown

TEXT = "string"
NUMBER = "number"
FLAG = "bool"
LIST = ["list", TEXT]
SET = ["set", TEXT]
MAP = ["map", TEXT]


def is_known(value):
    """An ExtType is an unknown value of which Terraform knows a part, such as the beginning of a text."""
    if isinstance(value, (list, dict)):
        return all(map(is_known, value.values() if isinstance(value, dict) else value))
    return value is not Unknown and not isinstance(value, ExtType)


def given(values):
    return {key: value for key, value in values.items() if value is not None and is_known(value)}


def saved_text(text: str) -> str:
    """Terraform's `file` keeps the byte order mark and CRLF."""
    return text.removeprefix("\ufeff").replace("\r\n", "\n")


def filled_lines(text: str) -> list[str]:
    """A later line has a byte order mark if somebody has joined two files."""
    return [line for line in (saved_text(each).strip() for each in text.splitlines()) if line]


def one_line(text: str) -> str:
    return " ".join(filled_lines(text)).replace("\t", " ")


def key_lines(texts: list[str]) -> list[str]:
    """Each text can be a file with several SSH keys, and with comments."""
    return list(dict.fromkeys(line for text in texts for line in filled_lines(text) if not line.startswith("#")))


def with_short_addresses(text):
    """Gives all IPv6 addresses in a text one spelling."""
    def short(match):
        try:
            return str(ip_address(match[0]))
        except ValueError:
            return match[0]

    return re.sub(r"[0-9A-Fa-f:.]+", short, text)


def address_span(text):
    """Gives 10.0.0.0/24, 10.0.0.1-254/24 and 10.0.0.1-10.0.0.254/24 one spelling."""
    span, _, prefix = text.partition("/")
    first, _, last = span.partition("-")
    if last and "." not in last and ":" not in last:
        last = re.sub(r"\w*$", "", first) + last
    try:
        if prefix and not last:
            subnet = ip_network(text)
            return subnet[1], subnet[-2 if subnet.version == 4 else -1], prefix
        return ip_address(first), ip_address(last or first), prefix
    except (ValueError, IndexError):
        return text


def firewall_rule(text):
    match = re.fullmatch(r"(\w+):(\d+)(?:-(\d+))?(?::(.+))?", text)
    if not match:
        return text
    transport, low, high, source = match.groups("")
    source = source.removesuffix("/128" if ":" in source else "/32")
    return f"{transport}:{low}-{high or low}:{with_short_addresses(source)}"


class Plain(TfType):
    """Passes values on as they are. The collections of the library fail for some unknown values."""

    def __init__(self, form):
        self.form = form

    def encode(self, value):
        return value

    def decode(self, value):
        return value

    def tf_type(self):
        return json.dumps(self.form).encode()


class Field(Attribute):
    """An attribute. By default it is optional, and has the value of the pool if it is omitted.

    `key` is its name in the API, if requests have the value as `clean` returns it. `spelling` makes texts equal that mean the same to the
    pool.
    """

    def __init__(self, name, form=TEXT, key=None, spelling=None, clean=None, required=False, optional=True, computed=True, **more):
        super().__init__(
            name, Plain(form), required=required, optional=optional and not required, computed=computed and not required, **more)
        self.key = key
        self.is_always_read = computed
        self.clean = clean or (lambda value: value)
        self._spelling = spelling or (lambda text: text)

    def is_same(self, one, other):
        if one is None or other is None:
            return one is other
        one = self.clean(one)
        other = self.clean(other)
        if not isinstance(one, list):
            return self._spelling(one) == self._spelling(other)
        collect = set if self.type.form == SET else list
        return collect(map(self._spelling, one)) == collect(map(self._spelling, other))


class ObjectList(Field):
    """A list of objects whose members can be optional. The library has only blocks without an order."""

    def __init__(self, name, *members):
        super().__init__(name)
        self._members = members

    def form(self) -> list[Any]:
        return ["list", ["object", {member.name: member.type.form for member in self._members}]]

    def to_pb(self):
        nested = protocol.Schema.Object(attributes=[member.to_pb() for member in self._members], nesting=protocol.Schema.Object.LIST)
        return protocol.Schema.Attribute(name=self.name, nested_type=nested, optional=True, computed=True)
