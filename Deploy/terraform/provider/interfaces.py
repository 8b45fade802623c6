"""The network interfaces of a machine. The state has them in the order of the configuration, beside their MAC addresses."""

from collections.abc import Iterable
from difflib import SequenceMatcher
from ipaddress import ip_address, ip_interface, ip_network
from itertools import product
from typing import Any

from client import Client, Failure, path
from fields import address_span, given, with_short_addresses

# An element of the attribute `interfaces`, and an interface in the document of a machine.
Element = dict[str, Any]
Interface = dict[str, Any]


def addressing(element: Element) -> dict[str, Any]:
    return given({key: element[key] for key in ("addresses", "gateways")})


def bare(addresses: Iterable[str] | None) -> set[str]:
    """The addresses in one spelling, without their prefix lengths."""
    return {with_short_addresses(text.partition("/")[0]) for text in addresses or []}


def described(present: Interface, wanted: Element) -> Element:
    """The wanted addresses stand if the interface has them. They can omit the prefix length, and one IP version."""
    element = {"network": present["bridge"]}
    for key in ("addresses", "gateways"):
        found = present.get(key, [])
        spellings = {with_short_addresses(form) for text in found for form in (text, text.partition("/")[0])}
        element[key] = wanted.get(key) if all(with_short_addresses(text) in spellings for text in wanted.get(key) or []) else found
    return element


def arranged(present: list[Interface], elements: list[Element] | None, macs: list[str] | None) -> list[Interface]:
    """Sorts the interfaces as the state has them, and gives each one its `element`. A new machine has the order of its configuration."""
    order = [each["mac"] for each in present] if macs is None else macs
    written = dict(zip(order, elements or [], strict=False))
    ordered = sorted(present, key=lambda each: order.index(each["mac"]) if each["mac"] in order else len(order))
    return [each | {"element": described(each, written.get(each["mac"], {}))} for each in ordered]


def paired(wanted: list[Element], present: list[Interface]) -> list[Interface | None]:
    """Returns the arranged interface that each element means, or None for a new one."""
    former = [each["element"] for each in present]
    edits = SequenceMatcher(None, list(map(repr, former)), list(map(repr, wanted)), autojunk=False).get_opcodes()

    def places(kind: str) -> list[tuple[int, int]]:
        return [pair for tag, a, b, c, d in edits if tag == kind for pair in zip(range(a, b), range(c, d), strict=False)]

    everywhere = product(range(len(present)), range(len(wanted)))
    in_network = [(old, new) for old, new in everywhere if former[old]["network"] == wanted[new]["network"]]
    in_place = [(place, place) for place in range(min(len(present), len(wanted)))]
    # The plan compares the elements by their places. They only shift if the edit has done nothing but add some, or remove some.
    is_shifted = len(places("equal")) == len(in_place)
    candidates = [
        *((old, new) for old, new in in_network if bare(present[old].get("addresses")) & bare(wanted[new]["addresses"])),
        *((old, new) for old, new in in_place if former[old] == wanted[new] and not is_shifted),
        *places("equal"),
        *((old, new) for old, new in in_network if former[old] == wanted[new]),
        *in_network,
        # An element whose network was edited keeps its MAC address, by which the guest knows the interface.
        *(places("replace") if len(present) != len(wanted) else []),
        *in_place,
    ]
    found: dict[int, int] = {}
    for old, new in candidates:
        if new not in found and old not in found.values():
            found[new] = old
    return [present[found[new]] if new in found else None for new in range(len(wanted))]


def needs_addresses(present: Interface | None, wanted: Element) -> bool:
    if present is None or present["bridge"] != wanted["network"]:
        return bool(addressing(wanted))
    is_emptied = [] in wanted.values() and present["element"] != wanted
    return bool(addressing(wanted)) and (described(present, wanted) != wanted or is_emptied)


def check_fit(element: Element, ranges: list[str]) -> None:
    """Checks the addresses in a network that the pool does not have yet, or not with these ranges."""
    spans = [span for span in map(address_span, ranges) if isinstance(span, tuple)]
    subnets = {first.version: ip_network(f"{first}/{prefix}", strict=False) for first, _, prefix in spans}
    try:
        addresses = {text: ip_interface(text) for text in element["addresses"] or []}
        routed = {ip_address(text).version for text in element["gateways"] or []}
    except ValueError as error:
        raise Failure(f"An interface in network {element['network']} has no valid address: {error}. Correct it.") from None
    for text, address in addresses.items():
        subnet = subnets.get(address.version)
        if "/" in text:
            fits = subnet in (None, address.network) or address.version in routed
        else:
            fits = subnet is not None and address.ip in subnet
        if not fits:
            raise Failure(
                f"The address {text} is in no range of network {element['network']}. "
                "Correct it, or give it a prefix length and a gateway.")


class Interfaces:
    def __init__(self, api: Client, machine: dict[str, Any]) -> None:
        self._api = api
        self._machine = path("vms", machine["uuid"])
        self._present: list[Interface] = machine["interfaces"]

    def change(self, wanted: list[Element]) -> list[str]:
        """Returns the MAC addresses of the elements."""
        pairs = paired(wanted, self._present)
        for old in self._present:
            if old not in pairs:
                self._api.write("DELETE", self._target(old))
        for kept, element in zip(pairs, wanted, strict=True):
            if kept and kept["bridge"] != element["network"]:
                self._api.write("PATCH", self._target(kept), {"network": element["network"]})
            if kept and needs_addresses(kept, element):
                self._api.write("PATCH", self._target(kept), addressing(element))
        return [kept["mac"] if kept else self._attach(element) for kept, element in zip(pairs, wanted, strict=True)]

    def rehearse(self, wanted: list[Element], pending: dict[str, list[str]]) -> None:
        """`pending` has the ranges of the networks that this run creates or changes."""
        for kept, element in zip(paired(wanted, self._present), wanted, strict=True):
            stays = kept is not None and kept["bridge"] == element["network"]
            if stays and not needs_addresses(kept, element):
                continue
            if element["network"] in pending:
                check_fit(element, pending[element["network"]])
            elif kept and stays:
                self._api.write("PATCH", self._target(kept), addressing(element))
            else:
                # A dry run moves no interface. So only a new one can try an address of the other network.
                self._api.write("POST", f"{self._machine}/interfaces", self._attachment(element))

    def _attach(self, element: Element) -> str:
        self._api.write("POST", f"{self._machine}/interfaces", self._attachment(element))
        return self._api.get(self._machine)["interfaces"][-1]["mac"]

    @staticmethod
    def _attachment(element: Element) -> dict[str, Any]:
        return {"interface": f"bridge={element['network']}", "settings": addressing(element)}

    def _target(self, interface: Interface) -> str:
        return f"{self._machine}/{path('interfaces', interface['mac'])}"
