#!/usr/bin/env python3
"""The decisions of the installer in Deploy/iso, without an emulator. Disks are sparse files, or loop devices."""

import contextlib
import io
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "Deploy/iso/installer"))

from answers import RULES, Answers, Refusal, for_server, parse
import credentials
import disks
import first_boot
from guest_contents import loop
import layout
import mirror
import mirror_tool
import network
import programs
import questions
import system

PASSWORD = "a secret of ours"
TOKEN = "ovm1." + "secret" * 26
CARDS = [network.Card("eno1", "52:54:00:00:00:0a"), network.Card("enx52540000000b", "52:54:00:00:00:0b")]
MORE_CARDS = [*CARDS, network.Card("ens1f0", "52:54:00:00:00:0c"), network.Card("ens1f1", "52:54:00:00:00:0d")]
SECOND = {"second_cards": ["ens1f0"], "second_address": "10.0.1.11/24"}
HAS_LOOPS = os.geteuid() == 0 and os.path.exists("/dev/loop-control")


def file(**changes):
    values = {"disk": "S1", "name": "xen1", "cards": ["eno1"], "address": "10.0.0.11/24", "password": PASSWORD, "pool": "clinic"} | changes
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in values.items() if value is not None).encode()


class InstallerTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch("network.run", return_value='[{"max_mtu": 9000}]'))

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
        return absent | {"path": str(path), "type": "disk", "size": 32 * disks.GIB, "serial": "S1", "log-sec": 512} | changes


class AnswerFiles(InstallerTest):
    def test_the_manual_has_each_key_and_a_valid_example(self):
        page = (ROOT / "docs/reference/answer-file.md").read_text()
        self.assertEqual(re.findall(r"(?m)^\| `(\w+)` ", page), list(RULES))
        self.assertEqual(list(vars(Answers())), list(RULES))
        example = re.search(r"(?s)```toml\n(.*?)```", page)[1]
        self.refused("sample of the manual", parse, example.encode())
        self.assertEqual(parse(re.sub(r'password = ".*"', f'password = "{PASSWORD}"', example).encode()).vlan, 20)

    def test_a_file_from_windows(self):
        password = " grüne Bäume am Weg "
        text = f'{file(password=None).decode()}password = "{password}"\n'
        clean = parse(text.encode())
        self.assertEqual(clean.password, password)
        for encoding in "utf-8", "utf-16-le", "utf-16-be":
            for end in "\n", "\r\n", " \t\r\n":
                with self.subTest(encoding=encoding, end=end):
                    self.assertEqual(parse(("\ufeff" + text.replace("\n", end)).encode(encoding)), clean)
        self.refused("Save it as UTF-8", parse, text.encode("cp1252"))
        self.refused("Save it as UTF-8", parse, text.encode("utf-16")[:-1])

    def test_the_mistakes_of_windows_get_their_cause(self):
        start = file(password=None)
        for value, cause in [('"secret\u00a0garden"', "invisible"), (r'"secret\north-77"', "backslash"), ("83029571461", "in quotes"),
                             (r'"secret\North-77"', "backslash"), ("\u201csecret garden\u201d", "straight quotes")]:
            self.refused(cause, parse, start + f"password = {value}".encode())
        self.assertEqual(parse(start + rb"password = 'green\north\\77'").password, r"green\north\\77")
        self.refused("colons", parse, file(cards=["3C-EC-EF-01-02-03"]))
        self.refused(".txt", for_server, {}, ["S1"])

    def test_deep_nesting_is_a_refusal(self):
        for start in b"[", b"{a=":
            self.refused("brackets", parse, file() + b"dns = " + start * 10000)

    def test_only_a_whole_ssh_key_counts(self):
        for kind in "ed25519", "ecdsa", "rsa":
            private = self.folder / kind
            programs.run("ssh-keygen", "-t", kind, "-N", "", "-C", "jürgen@büro 2", "-f", private)
            programs.run("ssh-keygen", "-s", private, "-I", "name", f"{private}.pub")
            key = private.with_suffix(".pub").read_text()
            name, body = key.split()[:2]
            good = [key, key.strip(), f"{name} {body}", f"{name}\t{body} \r\n"]
            self.assertEqual(parse(file(ssh_keys=good)).ssh_keys, good)
            wrong = [f"{name} {body[:40]}", f"{name} {body[:-4]} me", f"{name} {body[:40]} {body[40:]}", f"ssh-dss {body}", key + key, "",
                     f"ssh-host {key}", private.read_text(), pathlib.Path(f"{private}-cert.pub").read_text(),
                     programs.run("ssh-keygen", "-e", "-f", private)]
            for place, text in enumerate(wrong):
                with self.subTest(kind=kind, place=place):
                    self.refused("Key 2 of `ssh_keys`", parse, file(ssh_keys=[key, text]))

    def test_root_gets_no_hash_and_no_common_password(self):
        def joining(password):
            return parse(file(pool=None, token=TOKEN, password=password)).password

        for text in "$6$secret$" + "aB3./" * 19, "$y$j9T$secret$" + "aB3./" * 8, "$2b$12$" + "aB3./" * 10, "{SSHA}" + "aB3+" * 8:
            self.refused("is a hash", joining, text)
        for text in "1234567890", "Password123!", "2024-secret-1", "abababababab", "QWERTYUIOPAS":
            self.refused("attacker", joining, text)
        for text in "$5 for a cup of tea", "$6$is-my-price", "8302957146", "a test of the root":
            self.assertEqual(joining(text), text)

    def test_the_common_passwords_are_those_of_the_pool(self):
        source = (ROOT / "Sources/Ports/APIDocuments/Accounts/SessionDocuments.swift").read_text()
        for name, ours in ("words", credentials.COMMON_WORDS), ("rows", credentials.KEY_ROWS):
            self.assertEqual(tuple(re.findall(r'"(.*?)"', re.search(rf"(?s)static let {name}\b.*?\[(.*?)\]", source)[1])), ours)

    def test_gateways_at_the_ends_of_a_subnet(self):
        for gateway in "10.0.0.255", "10.0.0.0":
            self.refused("no other computer", parse, file(gateway=gateway))
        for address, gateway in ("10.0.0.1/31", "10.0.0.0"), ("10.0.1.11/23", "10.0.0.255"), ("fd00::11/64", "fd00::"):
            self.assertEqual(parse(file(address=address, gateway=gateway)).gateway, gateway)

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
        self.refused("mirror_disk", parse, file(mirror_disk="S1"))

    def test_a_second_network_is_whole_and_has_its_own_subnet(self):
        wrong = {
            "second_address": [None, "10.0.1.11", "10.0.1.11/32", "10.0.0.12/24", "10.0.1.11/16", "240.0.0.1/24", "0.0.1.1/24"],
            "second_cards": [None, [], ["ens1f0", "ens1f1"]], "second_mtu": [1279, 9217, True, "9000"], "second_vlan": [0, 4095]}
        for key, values in wrong.items():
            for value in values:
                with self.subTest(key=key, value=value):
                    self.refused(key, parse, file(**SECOND | {key: value}))
        self.refused("second_cards", parse, file(second_mtu=9000))
        self.refused("twice", network.in_use, parse(file(**SECOND | {"second_cards": [CARDS[0].mac]})), MORE_CARDS)
        self.refused("at most 9000", network.in_use, parse(file(**SECOND, second_mtu=9001)), MORE_CARDS)

    def test_each_server_takes_its_own_file(self):
        files = {"1.toml": file(), "2.toml": file(disk="S2", name="xen2")}
        self.assertEqual(for_server(files, ["", "S2"]).name, "xen2")
        self.assertEqual(for_server({"sda": file(), "sda1": file()}, ["S1"]).name, "xen1")
        self.refused("S22", for_server, files, ["S22"])
        self.refused("1.toml, 2.toml", for_server, files, ["S1", "S2"])


class Disks(InstallerTest):
    def choose(self, devices, erase=False):
        [disk] = disks.without_question(parse(file(erase=erase)), disks.among(devices))
        return disk.path

    def test_each_rule_counts_for_the_second_disk_of_a_mirror(self):
        def choose(erase=False, **second):
            devices = [self.device("sdc", serial="S3"), self.device("sdb", **{"serial": "S2"} | second), self.device()]
            return [disk.serial for disk in disks.without_question(parse(file(mirror_disk="S2", erase=erase)), disks.among(devices))]

        self.assertEqual([choose(), choose(erase=True, fstype="ntfs")], [["S1", "S2"]] * 2)
        self.refused("sdb is not empty", lambda: choose(fstype="ntfs"))
        self.refused("0 disks", lambda: choose(True, serial="S4"))
        self.refused("LUN", lambda: choose(True, tran="fc"))
        self.refused("512 and 4096", lambda: choose(True, **{"log-sec": 4096}))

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
        text = network.files(answers, network.in_use(answers, MORE_CARDS))["etc/network/interfaces"]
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

    def test_a_second_network_changes_nothing_in_the_first(self):
        first = {"cards": [card.name for card in CARDS], "bond": "active-backup", "vlan": 20}
        self.assertEqual(self.stanzas(**first, **SECOND), self.stanzas(**first) | {
            "ens1f0 inet static": ["address 10.0.1.11/24", "mtu 1500"]})
        second = {"second_cards": ["ens1f0", "ens1f1"], "second_bond": "802.3ad", "second_vlan": 20, "second_address": "fd01::11/64"}
        self.assertEqual(self.stanzas(**first, **second, second_mtu=9000), self.stanzas(**first) | {
            "bond1 inet manual": ["bond-slaves ens1f0 ens1f1", "bond-mode 802.3ad", "bond-miimon 100", "mtu 9000"],
            "second20 inet6 static": [
                "pre-up ip link add link bond1 name second20 type vlan id 20", "post-down ip link delete second20", "address fd01::11/64",
                "mtu 9000", "dad-attempts 0"]})

    def test_only_a_new_pool_gets_the_second_subnet_for_migrations(self):
        def settings(**changes):
            with mock.patch.multiple(first_boot, is_member=lambda: True, ovm=mock.MagicMock(), run=mock.DEFAULT) as mocks:
                first_boot.set_up(parse(file(**changes)))
            return [call.args[3] for call in mocks["run"].call_args_list if call.args[:3] == ("ovm", "pool", "set")]

        self.assertEqual(settings(**SECOND), ["--migration-network=10.0.1.0/24"])
        self.assertEqual(settings() + settings(**SECOND, pool=None, token=TOKEN), [])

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
        second = f"2|1|none||||||3||{PASSWORD}|another password|{PASSWORD}|{PASSWORD}|erase"
        lines = mock.Mock(side_effect=f"{first}|{second}".split("|"))
        answers = Answers()

        with mock.patch("builtins.input", lines), mock.patch("getpass.getpass", lines), contextlib.redirect_stdout(io.StringIO()) as output:
            chosen = questions.interview(answers, present, CARDS)

        self.assertEqual(chosen, present[1:])
        self.assertEqual(vars(answers), vars(Answers(
            name="xen1", cards=["eno1"], address="10.0.0.11/24", gateway="10.0.0.1", dns=["10.0.0.2"], password=PASSWORD, witness=True)))
        self.assertRegex(output.getvalue(), r"S2\n +content: ntfs\n$")
        self.assertNotIn(PASSWORD, output.getvalue())

    def test_a_mirror_and_a_second_network(self):
        present = disks.among([self.device("sda"), self.device("sdb", serial="S2", fstype="ntfs"), self.device("sdc", tran="fc")])
        first = "|2 2|1 3|1 2 3|2, 1|1||10.0.0.11/24|||"
        second = "1|3 4|802.3ad|30|10.0.0.12/24|10.0.1.11/24|100|9216|9000"
        lines = mock.Mock(side_effect=f"{first}|{second}|2|xen1|{PASSWORD}|{PASSWORD}|erase".split("|"))
        answers = Answers()

        with mock.patch("builtins.input", lines), mock.patch("getpass.getpass", lines), contextlib.redirect_stdout(io.StringIO()) as output:
            chosen = questions.interview(answers, present, MORE_CARDS)

        self.assertEqual(chosen, [present[1], present[0]])
        self.assertEqual(vars(answers), vars(Answers(
            name="xen1", cards=["eno1"], address="10.0.0.11/24", password=PASSWORD, second_cards=["ens1f0", "ens1f1"],
            second_bond="802.3ad", second_vlan=30, second_address="10.0.1.11/24", second_mtu=9000)))
        self.assertRegex(output.getvalue(), r"BOTH DISKS.*\n.*S2\n +content: ntfs\n.*S1\n +content: empty\n$")


@unittest.skipUnless(HAS_LOOPS, "needs root and loop devices")
class RealDisks(InstallerTest):
    """The partitions and the EFI file systems are real. Not each kernel has RAID and FAT, so the other programs are only recorded.

    The suite `iso-mirror` runs them all.
    """

    REAL = ("lsblk", "wipefs", "sfdisk", "mkfs.vfat", "fatlabel", "blockdev")

    def setUp(self):
        super().setUp()
        self.commands = []
        self.failing = None
        self.grub_version = "2.12-9"
        self.target = self.folder / "target"
        for folder in "etc/mdadm", "etc/apt/apt.conf.d", "usr/local/sbin", "partitions":
            (self.target / folder).mkdir(parents=True)
        for module in system, layout, mirror, mirror_tool:
            self.enterContext(mock.patch.object(module, "run", self.record))
        self.enterContext(mock.patch.multiple(system, TARGET=self.target, configure=mock.DEFAULT, announce=mock.DEFAULT))
        self.enterContext(mock.patch.multiple(mirror_tool, ROOT=self.target, BLOCKS=self.folder / "blocks"))
        for module in system, disks:
            self.enterContext(mock.patch.object(module, "block_devices", self.devices))
        self.enterContext(mock.patch.object(layout, "add_to_firmware", lambda disk: self.commands.append(f"firmware {disk}")))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.loops = []

    def record(self, *arguments, text=""):
        command = " ".join(map(str, arguments)).replace(str(self.target), "ROOT")
        self.commands.append(command)
        if self.failing and self.failing in command:
            raise Refusal("planted")
        if arguments[0] in self.REAL:
            output = programs.run(*arguments, text=text)
            if arguments[0] == "sfdisk":
                # Not each kernel reads GPT by itself.
                programs.run("partx", "--update", arguments[-1])
            return output
        self.imitate(command.split())
        return f"grub {self.grub_version}" if "dpkg-query" in command else os.path.basename(arguments[-1])

    def imitate(self, words):
        """A folder stands for each EFI partition, and another one for sysfs."""
        efi = self.target / "boot/efi"
        match words:
            case ["mount", *_, source, "ROOT/boot/efi"]:
                content = self.target / "partitions" / self.probe(source)["UUID"]
                content.mkdir(exist_ok=True)
                efi.rmdir()
                efi.symlink_to(content)
            case ["umount", _, "ROOT/boot/efi"]:
                efi.unlink()
            case ["mdadm", "--create", array, *_, first, second]:
                self.set_member(array, first, "in_sync")
                self.set_member(array, second, "in_sync")
            case ["mdadm", array, "--add", partition]:
                self.set_member(array, partition, "in_sync")
            case ["mdadm", array, "--fail", name, "--remove", _]:
                programs.run("rm", "-r", mirror_tool.state_of(array) / f"dev-{name}")

    def set_member(self, array, partition, state):
        name = os.path.basename(partition)
        folder = mirror_tool.state_of(array) / f"dev-{name}"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "state").write_text(f"{state}\n")
        if not (folder / "block").is_symlink():
            (folder / "block").symlink_to(f"/sys/class/block/{name}")

    def disk(self, gib=24):
        file = self.folder / f"disk{len(self.loops)}"
        programs.run("truncate", f"--size={gib}G", file)
        self.loops.append(self.enterContext(loop(file, "--partscan")))
        return self.loops[-1]

    def probe(self, device):
        output = subprocess.run(["blkid", "--probe", "--output=export", device], text=True, capture_output=True, check=False).stdout
        return dict(line.split("=", 1) for line in output.splitlines())

    def devices(self):
        """The loop devices as disks. lsblk has no labels without udev."""
        def entry(path, kind):
            size = int(programs.run("blockdev", "--getsize64", path))
            return self.device(path=path, type=kind, size=size, serial=path[5:], label=self.probe(path).get("LABEL"))

        return [entry(path, "disk") | {"children": [entry(part, "part") for part in layout.partitions(path)]} for path in self.loops]

    def table(self, disk):
        """The size in MiB and the beginning of the type of each partition."""
        found = json.loads(programs.run("sfdisk", "--json", disk))["partitiontable"]["partitions"]
        return [(partition["size"] // 2048, partition["type"][:8]) for partition in found]

    def install(self, *paths):
        system.install(Answers(), [disk for disk in disks.among(self.devices()) if disk.path in paths], [])

    def taken(self, *words):
        """The recorded commands with one of these words. The next call begins after them."""
        found = [command for command in self.commands if any(word in command for word in words)]
        self.commands.clear()
        return found

    def replace(self, disk, answer="erase"):
        with mock.patch("builtins.input", return_value=answer):
            mirror_tool.replace(disk)

    def test_one_disk_has_no_array(self):
        disk = self.disk()
        self.install(disk)

        self.assertEqual(self.table(disk), [(1, "21686148"), (512, "C12A7328"), (12288, "0FC63DAF"), (11773, "0FC63DAF")])
        self.assertEqual(self.taken("mdadm", "grub", "initramfs", "label", "firmware", "mkfs"), [
            f"mkfs.vfat -F 32 {disk}p2", f"mkfs.ext4 -F {disk}p3", f"mkfs.xfs -f {disk}p4",
            f"chroot ROOT grub-install --target=i386-pc {disk}",
            "chroot ROOT grub-install --target=x86_64-efi --no-nvram --force-extra-removable", "chroot ROOT update-grub",
            f"firmware {disk}", f"e2label {disk}p3 ovm-system"])
        self.assertEqual((self.target / "etc/fstab").read_text().split()[1::6], ["/", "/boot/efi", "/OVS"])
        self.assertTrue((self.target / "etc/grub.d/enable_cloud").exists())

    def test_a_mirror_takes_its_two_disks_and_no_other(self):
        small, other, large = self.disk(), self.disk(), self.disk(30)
        self.install(small, large)

        for disk in small, large:
            self.assertEqual(self.table(disk), [(1, "21686148"), (512, "C12A7328"), (12288, "A19D880F"), (11645, "A19D880F")])
        self.assertEqual((self.folder / "disk1").stat().st_blocks, 0)
        arrays = re.findall(r"--create (\S+) .*--uuid=(\w{32}) (.*)", "\n".join(self.commands))
        self.assertEqual([members for _, _, members in arrays], [f"{small}p3 {large}p3", f"{small}p4 {large}p4"])
        self.assertEqual((self.target / "etc/mdadm/mdadm.conf").read_text(), "".join(f"ARRAY {a} UUID={u}\n" for a, u, _ in arrays))
        self.assertEqual([command.split()[-2:] for command in self.taken("i386-pc", "-t vfat")], [
            [f"{small}p2", "ROOT/boot/efi"], ["--target=i386-pc", small], [f"{large}p2", "ROOT/boot/efi"], ["--target=i386-pc", large]])
        # The mount of a missing EFI partition would stop the boot.
        self.assertEqual((self.target / "etc/fstab").read_text().split()[::6], ["UUID=md0", "UUID=md1"])
        self.assertFalse((self.target / "etc/grub.d/enable_cloud").exists())
        self.assertEqual({disk.path: disk.has_server for disk in disks.among(self.devices())}, {small: True, other: False, large: True})
        self.assertIn("replace DISK", subprocess.run([self.target / mirror.TOOL[1:]], text=True, capture_output=True, check=False).stderr)

    def test_a_failed_installation_frees_its_disks_and_is_no_server(self):
        self.failing = "update-grub"
        self.refused("planted", self.install, self.disk(), self.disk())

        self.assertEqual(self.commands[-1], "mdadm --stop /dev/md1 /dev/md0")
        self.assertFalse(any(disk.has_server for disk in disks.among(self.devices())))

    def test_an_update_reaches_each_working_disk_once(self):
        first, second = self.disk(), self.disk()
        self.install(first, second)
        self.taken()
        mirror_tool.update_boot()
        self.assertEqual(self.taken("grub-install"), [])

        self.grub_version = "2.12-10"
        self.failing = f"i386-pc {first}"
        self.refused(first, mirror_tool.update_boot)
        self.assertEqual([command.split()[-1] for command in self.taken("i386-pc")], [first, second])
        self.failing = None
        mirror_tool.update_boot()
        self.assertEqual([command.split()[-1] for command in self.taken("i386-pc")], [first])

        self.grub_version = "2.12-11"
        self.set_member(mirror.SYSTEM, f"{first}p3", "faulty")
        mirror_tool.update_boot()
        self.assertEqual([command.split()[-1] for command in self.taken("i386-pc")], [second])

    def test_a_replacement_erases_only_a_confirmed_disk_that_has_no_last_copy(self):
        first, second, small, new = self.disk(), self.disk(), self.disk(23), self.disk()
        self.install(first, second)
        self.taken()
        self.refused("Both disks", self.replace, new)
        self.set_member(mirror.DATA, f"{first}p4", "faulty")
        self.refused("only whole copy", self.replace, second)
        self.refused("no whole disk", self.replace, f"{first}p3")
        self.refused("larger disk", self.replace, small)
        self.refused("No disk was changed", self.replace, new, "yes")
        self.set_member(mirror.SYSTEM, f"{second}p3", "spare")
        self.refused("No disk has the data", self.replace, first)
        self.set_member(mirror.SYSTEM, f"{second}p3", "in_sync")
        self.assertEqual(self.taken("wipefs", "sfdisk", "mdadm"), [])

        self.replace(new)

        self.assertEqual(self.table(new), self.table(second))
        self.assertEqual([mirror_tool.working_disks(array) for array in mirror_tool.ARRAYS], [{second, new}] * 2)
        self.assertEqual(self.taken("--add", "i386-pc", "wipefs"), [
            f"wipefs --all {new}", f"mdadm /dev/md0 --add {new}p3", f"chroot ROOT grub-install --target=i386-pc {new}",
            f"mdadm /dev/md1 --add {new}p4"])


if __name__ == "__main__":
    unittest.main()
