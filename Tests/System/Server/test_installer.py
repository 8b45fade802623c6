#!/usr/bin/env python3
"""The decisions of the installer in Deploy/iso, without an emulator. Disks are sparse files."""

import contextlib
import io
import json
import pathlib
import re
import sys
import tempfile
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "Deploy/iso/installer"))

from answers import RULES, Answers, Refusal, for_server, parse
import disks
import first_boot
import network
import questions
import system

PASSWORD = "a secret of ours"
TOKEN = "ovm1." + "secret" * 26
CARDS = [network.Card("eno1", "52:54:00:00:00:0a"), network.Card("enx52540000000b", "52:54:00:00:00:0b")]


def file(**changes):
    values = {"disk": "S1", "name": "xen1", "cards": ["eno1"], "address": "10.0.0.11/24", "password": PASSWORD, "pool": "clinic"} | changes
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in values.items() if value is not None).encode()


class InstallerTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def refused(self, word, function, *arguments):
        with self.assertRaises(Refusal) as caught:
            function(*arguments)
        self.assertIn(word, str(caught.exception))
        self.assertNotIn("secret", str(caught.exception))

    def device(self, name="sda", **changes):
        """An entry of lsblk."""
        path = self.folder / name
        with path.open("wb") as disk:
            disk.truncate(32 * disks.GIB)
        absent = dict.fromkeys(["ro", "rm", "tran", "model", "wwn", "pttype", "fstype", "label", "mountpoint"])
        return absent | {"path": str(path), "type": "disk", "size": 32 * disks.GIB, "serial": "S1"} | changes


class AnswerFiles(InstallerTest):
    def test_the_manual_has_each_key_and_a_valid_example(self):
        page = (ROOT / "docs/reference/answer-file.md").read_text()
        self.assertEqual(re.findall(r"(?m)^\| `(\w+)` ", page), list(RULES))
        self.assertEqual(list(vars(Answers())), list(RULES))
        self.assertEqual(parse(re.search(r"(?s)```toml\n(.*?)```", page)[1].encode()).vlan, 20)

    def test_a_file_from_windows(self):
        self.assertEqual(parse(b"\xef\xbb\xbf" + file().replace(b"\n", b"\r\n")).password, PASSWORD)

    def test_a_wrong_value_is_refused_by_its_key(self):
        wrong = {
            "disk": [None, "", 7], "erase": ["false", 1], "name": [None, "auto", "a b", "xen1\n", "-x"], "cards": [None, [], "eno1"],
            "vlan": [0, 4095, True, "20"], "address": [None, "10.0.0.11", "10.0.0.0/24", "10.0.0.255/24", "127.0.0.2/8", "10.0.0.300/24"],
            "gateway": ["10.0.1.1", "10.0.0.11", "fe80::1"], "dns": [["name"]], "password": [None, "secret", "secret\nroot:other"],
            "token": [TOKEN[:80], TOKEN], "pool": [None, "--help"], "witness": [True], "xen_options": ["$(reboot)", '"'], "vlna": [20]}
        for key in [*RULES, "vlna"]:
            for value in wrong.get(key, []) + [[[1]], {}, 1.5]:
                with self.subTest(key=key, value=value):
                    self.refused(key, parse, file(**{key: value}))
        self.refused("bond", parse, file(cards=["eno1", "eno2"]))
        self.refused("line 1", parse, b"password = secret")

    def test_each_server_takes_its_own_file(self):
        files = {"1.toml": file(), "2.toml": file(disk="S2", name="xen2")}
        self.assertEqual(for_server(files, ["", "S2"]).name, "xen2")
        self.assertEqual(for_server({"sda": file(), "sda1": file()}, ["S1"]).name, "xen1")
        self.refused("S22", for_server, files, ["S22"])
        self.refused("1.toml, 2.toml", for_server, files, ["S1", "S2"])


class Disks(InstallerTest):
    def choose(self, devices, erase=False):
        return disks.without_question(parse(file(erase=erase)), disks.among(devices)).path

    def test_only_the_named_disk_is_chosen(self):
        devices = [self.device("sda", serial="S11"), self.device("sdb"), self.device("sdc", serial=None)]
        self.assertEqual(self.choose(devices), devices[1]["path"])
        self.refused("2 disks", self.choose, devices + [self.device("sdd")], True)

    def test_a_signature_needs_erase(self):
        for device in self.device(pttype="gpt"), self.device(fstype="LVM2_member"):
            self.refused("erase = true", self.choose, [device])
            self.assertEqual(self.choose([device], erase=True), device["path"])

    def test_data_without_a_signature_needs_erase(self):
        for place in 0, 3 * disks.MIB, 16 * disks.GIB, 32 * disks.GIB - 1:
            device = self.device()
            with open(device["path"], "r+b") as disk:
                disk.seek(place)
                disk.write(b"x")
            self.refused("erase = true", self.choose, [device])
        self.refused("erase = true", self.choose, [self.device(path=str(self.folder))])

    def test_a_forgotten_stick_erases_no_server_and_no_lun(self):
        def having(**changes):
            return [self.device(children=[self.device("sda3", type="part", **changes)])]

        self.refused("ovm server", self.choose, having(label=disks.SYSTEM_LABEL), True)
        self.refused("ovm server", self.choose, [self.device(), self.device("sdb", serial="S2", label=disks.SYSTEM_LABEL)], True)
        self.refused("answers", self.choose, having(label=disks.ANSWERS_LABEL), True)
        self.refused("in use", self.choose, having(mountpoint="/mnt"), True)
        self.refused("LUN", self.choose, [self.device(tran="fc")], True)
        self.refused("LUN", disks.among([self.device(name, tran="sas", wwn="0x6") for name in ("sda", "sdb")])[0].check)
        self.refused("20 GiB", self.choose, [self.device(size=19 * disks.GIB)], True)

    def test_a_lun_gives_no_answers(self):
        devices = [self.device(kind, tran=kind, label=disks.ANSWERS_LABEL, fstype="vfat") for kind in ("fc", "usb")]
        self.assertEqual(disks.answer_media(devices), devices[1:])


class Settings(InstallerTest):
    def stanzas(self, **changes):
        answers = parse(file(**changes))
        text = network.files(answers, network.chosen(answers.cards, CARDS))["etc/network/interfaces"]
        return {head: body.strip().split("\n\t") for head, body in re.findall(r"iface (.*)\n((?:\t.*\n)+)", text)}

    def test_one_card(self):
        self.assertEqual(self.stanzas(cards=["52:54:00:00:00:0A"], gateway="10.0.0.1"), {"xenbr0 inet static": [
            "address 10.0.0.11/24", "gateway 10.0.0.1", "bridge_ports eno1", "bridge_hw 52:54:00:00:00:0a", "bridge_fd 0",
            "bridge_maxwait 0"]})
        self.refused("eno2", network.chosen, ["eno2"], CARDS)
        self.refused("twice", network.chosen, ["eno1", CARDS[0].mac], CARDS)

    def test_a_vlan_leaves_the_bond_in_xenbr0(self):
        found = self.stanzas(cards=[card.name for card in CARDS], bond="802.3ad", vlan=20, address="fd00::11/64")
        self.assertEqual([(head, body[:2]) for head, body in found.items()], [
            ("bond0 inet manual", ["bond-slaves eno1 enx52540000000b", "bond-mode 802.3ad"]),
            ("xenbr0 inet manual", ["bridge_ports bond0", "bridge_hw 52:54:00:00:00:0a"]),
            ("tag20 inet manual", ["pre-up ip link add link bond0 name tag20 type vlan id 20", "post-down ip link delete tag20"]),
            ("xenbr1 inet6 static", ["address fd00::11/64", "bridge_ports tag20"])])

    def test_two_servers_share_no_identity(self):
        self.assertFalse(system.identity().items() & system.identity().items())

    def test_only_root_reads_the_saved_answers(self):
        (self.folder / "var/lib").mkdir(parents=True)
        first_boot.save(parse(file()), self.folder)
        self.assertEqual((self.folder / first_boot.ANSWERS).parent.stat().st_mode & 0o777, 0o700)


class Questions(InstallerTest):
    def test_typing_errors_and_a_change_of_mind(self):
        present = disks.among([self.device("sda", tran="fc"), self.device("sdb", serial="S2", fstype="ntfs")])
        first = f"|1|2|1 1|1 2||5000|20|10.0.0.11|10.0.0.11/24|10.9.0.1|10.0.0.1|10.0.0.2||1|xen1|clinic|short|{PASSWORD}|{PASSWORD}|yes"
        second = f"2|1|none|||||3||{PASSWORD}|another password|{PASSWORD}|{PASSWORD}|erase"
        lines = mock.Mock(side_effect=f"{first}|{second}".split("|"))
        answers = Answers()

        with mock.patch("builtins.input", lines), mock.patch("getpass.getpass", lines), contextlib.redirect_stdout(io.StringIO()) as output:
            disk = questions.interview(answers, present, CARDS)

        self.assertEqual(disk, present[1])
        self.assertEqual(vars(answers), vars(Answers(
            name="xen1", cards=["eno1"], address="10.0.0.11/24", gateway="10.0.0.1", dns=["10.0.0.2"], password=PASSWORD, witness=True)))
        self.assertRegex(output.getvalue(), r"S2\n +content: ntfs\n$")
        self.assertNotIn(PASSWORD, output.getvalue())


if __name__ == "__main__":
    unittest.main()
