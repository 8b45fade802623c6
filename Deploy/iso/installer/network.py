"""The network cards of the server, and the files with its network settings."""

import contextlib
import dataclasses
import ipaddress
import json
import pathlib

from answers import Refusal
from programs import run


@dataclasses.dataclass(frozen=True)
class Card:
    name: str
    mac: str

    def __str__(self):
        state = "no link"
        with contextlib.suppress(OSError):
            if pathlib.Path("/sys/class/net", self.name, "carrier").read_text() == "1\n":
                state = "link"
        return f"{self.name}, {self.mac}, {state}"


def cards():
    folders = sorted(device.parent for device in pathlib.Path("/sys/class/net").glob("*/device"))
    # Type 1 is Ethernet.
    return [Card(folder.name, (folder / "address").read_text().strip()) for folder in folders if (folder / "type").read_text() == "1\n"]


def chosen(words, present):
    """The cards with these names or MAC addresses."""
    found = []
    for word in words:
        card = next((card for card in present if word == card.name or word.lower() == card.mac), None)
        if not card:
            raise Refusal(f"The server has no card {word}. Choose among these: {'; '.join(map(str, present))}")
        if card in found:
            raise Refusal(f"The card {card.name} is named twice. Name each card once.")
        found.append(card)
    return found


def check_mtu(mtu, own):
    for card in own:
        # A driver without a limit reports 0.
        largest = json.loads(run("ip", "-json", "-details", "link", "show", "dev", card.name))[0].get("max_mtu")
        if largest and mtu > largest:
            raise Refusal(f"The card {card.name} allows an MTU of at most {largest}. Choose a smaller one.")


def in_use(answers, present):
    """The cards of the first network, and then those of the second one."""
    own = chosen([*answers.cards, *answers.second_cards], present)
    check_mtu(answers.second_mtu, own[len(answers.cards):])
    return own


def stanza(name, method, options):
    return f"auto {name}\niface {name} {method}\n" + "".join(f"\t{option}\n" for option in options)


def bond_options(mode, own):
    return [f"bond-slaves {' '.join(card.name for card in own)}", f"bond-mode {mode}", "bond-miimon 100"]


def vlan_options(port, name, tag):
    return [f"pre-up ip link add link {port} name {name} type vlan id {tag}", f"post-down ip link delete {name}"]


def second_stanzas(answers, own):
    """This network has no bridge, so no guest reaches it. A bond passes its MTU on to its cards."""
    mtu = f"mtu {answers.second_mtu}"
    name, options = ("bond1", bond_options(answers.second_bond, own)) if answers.second_bond else (own[0].name, [])
    below = []
    if answers.second_vlan:
        below = [stanza(name, "inet manual", [*options, mtu])]
        tagged = f"second{answers.second_vlan}"
        options = vlan_options(name, tagged, answers.second_vlan)
        name = tagged
    options += [f"address {answers.second_address}", mtu]
    if ipaddress.ip_interface(answers.second_address).version == 4:
        return [*below, stanza(name, "inet static", options)]
    # ifup would fail while the card has no link, because it waits for the check of the address.
    return [*below, stanza(name, "inet6 static", [*options, "dad-attempts 0"])]


def interfaces(answers, own):
    """xenbr0 always has the card or the bond itself, because the pool makes the VLANs of guests on that port."""
    def bridge(port):
        # Without a fixed MAC address, a bridge gets a random one.
        return [f"bridge_ports {port}", f"bridge_hw {own[0].mac}", "bridge_fd 0", "bridge_maxwait 0"]

    stanzas = ["source /etc/network/interfaces.d/*\n", stanza("lo", "inet loopback", [])]
    port = own[0].name
    if answers.bond:
        port = "bond0"
        stanzas.append(stanza(port, "inet manual", bond_options(answers.bond, own[:len(answers.cards)])))
    static = "inet static" if answers.ip.version == 4 else "inet6 static"
    address = [f"address {answers.address}"] + ([f"gateway {answers.gateway}"] if answers.gateway else [])
    if answers.vlan:
        # The usual name CARD.TAG can be too long for Linux.
        tagged = f"tag{answers.vlan}"
        commands = vlan_options(port, tagged, answers.vlan)
        # Guests without a tag would reach the server through this bridge.
        closed = "up sysctl -q net.ipv6.conf.xenbr0.disable_ipv6=1 net.ipv4.conf.xenbr0.arp_ignore=8 net.ipv4.conf.xenbr0.rp_filter=1"
        stanzas.append(stanza("xenbr0", "inet manual", bridge(port) + [closed]))
        stanzas.append(stanza(tagged, "inet manual", commands))
        stanzas.append(stanza("xenbr1", static, address + bridge(tagged)))
    else:
        stanzas.append(stanza("xenbr0", static, address + bridge(port)))
    if answers.second_address:
        stanzas += second_stanzas(answers, own[len(answers.cards):])
    return "\n".join(stanzas)


def files(answers, own):
    """The text for each path. `own` is the result of `in_use`."""
    texts = {
        "etc/hostname": f"{answers.name}\n",
        "etc/hosts": f"127.0.0.1 localhost\n::1 localhost\n{answers.ip} {answers.name}\n",
        "etc/resolv.conf": "".join(f"nameserver {address}\n" for address in answers.dns),
        "etc/network/interfaces": interfaces(answers, own),
    }
    if answers.ntp:
        texts["etc/systemd/timesyncd.conf.d/installer.conf"] = f"[Time]\nNTP={' '.join(answers.ntp)}\n"
    # A further PCI card or a later kernel must not rename the cards.
    for card in own:
        texts[f"etc/systemd/network/10-{card.name}.link"] = f"[Match]\nPermanentMACAddress={card.mac}\n\n[Link]\nName={card.name}\n"
    return texts
