"""The network cards of the server, and the files with its network settings."""

import contextlib
import dataclasses
import pathlib

from answers import Refusal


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


def stanza(name, method, options):
    return f"auto {name}\niface {name} {method}\n" + "".join(f"\t{option}\n" for option in options)


def interfaces(answers, own):
    """xenbr0 always has the card or the bond itself, because the pool makes the VLANs of guests on that port."""
    def bridge(port):
        # Without a fixed MAC address, a bridge gets a random one.
        return [f"bridge_ports {port}", f"bridge_hw {own[0].mac}", "bridge_fd 0", "bridge_maxwait 0"]

    stanzas = ["source /etc/network/interfaces.d/*\n", stanza("lo", "inet loopback", [])]
    port = own[0].name
    if answers.bond:
        port = "bond0"
        members = " ".join(card.name for card in own)
        stanzas.append(stanza(port, "inet manual", [f"bond-slaves {members}", f"bond-mode {answers.bond}", "bond-miimon 100"]))
    static = "inet static" if answers.ip.version == 4 else "inet6 static"
    address = [f"address {answers.address}"] + ([f"gateway {answers.gateway}"] if answers.gateway else [])
    if answers.vlan:
        # The usual name CARD.TAG can be too long for Linux.
        tagged = f"tag{answers.vlan}"
        commands = [f"pre-up ip link add link {port} name {tagged} type vlan id {answers.vlan}", f"post-down ip link delete {tagged}"]
        # Guests without a tag would reach the server through this bridge.
        closed = "up sysctl -q net.ipv6.conf.xenbr0.disable_ipv6=1 net.ipv4.conf.xenbr0.arp_ignore=8 net.ipv4.conf.xenbr0.rp_filter=1"
        stanzas.append(stanza("xenbr0", "inet manual", bridge(port) + [closed]))
        stanzas.append(stanza(tagged, "inet manual", commands))
        stanzas.append(stanza("xenbr1", static, address + bridge(tagged)))
    else:
        stanzas.append(stanza("xenbr0", static, address + bridge(port)))
    return "\n".join(stanzas)


def files(answers, own):
    """The text for each path."""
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
