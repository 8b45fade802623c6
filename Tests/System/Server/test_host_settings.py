#!/usr/bin/env python3
"""What the package sets on a server: the boot options, and the rules that hide the disks of guests from the real udev and LVM.

The tests need no device mapper. The part `contents` of XenLab/shared.sh has that.
"""

import os
import pathlib
import re
import secrets
import shutil
import tempfile
import unittest

from guest_contents import loop, lvm, run, write_all

PROJECT = pathlib.Path(__file__).resolve().parents[3]
DEBIAN = PROJECT / "Deploy/debian"
MARK = re.search(r"loopMark: UInt64 = (\S+)", (PROJECT / "Sources/Adapters/ServerEnvironment/GuestBlockDevices.swift").read_text())[1]
MARKED = ("--sizelimit", int(MARK))
HAS_LOOPS = os.geteuid() == 0 and os.path.exists("/dev/loop-control")


class BootOptions(unittest.TestCase):
    def options(self, **own):
        """Returns the values that count for Xen and for Domain-0. The lines are put together as in /etc/grub.d/20_linux_xen."""
        script = f""". {DEBIAN}/grub.cfg
            echo $GRUB_CMDLINE_XEN $GRUB_CMDLINE_XEN_DEFAULT
            echo ${{GRUB_CMDLINE_LINUX_XEN_REPLACE:-$GRUB_CMDLINE_LINUX}} $GRUB_CMDLINE_LINUX_DEFAULT"""
        lines = run("env", *(f"GRUB_CMDLINE_{name}={value}" for name, value in own.items()), "sh", "-ec", script).splitlines()
        return [dict(word.split("=", 1) for word in line.split()) for line in lines]

    def test_the_package_sets_each_option_that_the_doctor_checks(self):
        checked = set(re.findall(r'xen\["(\w+)"\]', (PROJECT / "Sources/Services/ServerDoctor/BootChecks.swift").read_text()))
        xen, linux = self.options()
        self.assertEqual(set(xen), checked | {"dom0_mem"})
        self.assertEqual((xen["ucode"], linux), ("scan", {"preempt": "full"}))

    def test_values_of_the_operator_win(self):
        xen, linux = self.options(XEN="ucode=no\tdom0_mem=8G", XEN_DEFAULT="dom0_max_vcpus=4", LINUX="preempt=none")
        self.assertEqual([xen["ucode"], xen["dom0_mem"], xen["dom0_max_vcpus"], linux["preempt"]], ["no", "8G", "4", "none"])
        self.assertEqual(xen["gnttab_max_frames"], "256")

    def test_a_line_only_for_domain_0_gets_the_option_too(self):
        self.assertEqual(self.options(LINUX_XEN_REPLACE="console=hvc0")[1], {"preempt": "full", "console": "hvc0"})


@unittest.skipUnless(HAS_LOOPS, "needs root and loop devices")
class GuestDisks(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.group = f"vg{secrets.token_hex(4)}"
        self.files = write_all(self.folder, self.group)
        rules = (DEBIAN / "ovm.rules").read_text().replace("/usr/lib/ovm/", f"/usr/bin/env PATH={self.folder} {DEBIAN}/")
        (self.folder / "55-ovm.rules").write_text(rules)

    def on_server(self, devices, script):
        """Runs a script whose /dev has only these devices, and whose /run has only the rules."""
        numbers = {device: os.stat(device).st_rdev for device in devices}
        nodes = "\n".join(f"mknod {device} b {os.major(number)} {os.minor(number)}" for device, number in numbers.items())
        return run("unshare", "--mount", "sh", "-ec", f"""
            mount -t tmpfs dev /dev; mknod /dev/null c 1 3; mknod /dev/urandom c 1 9
            {nodes}
            mount -t tmpfs run /run; install -D -t /run/udev/rules.d {self.folder}/55-ovm.rules
            {script}""")

    def event(self, device, action="change"):
        """Returns the properties, the links and the queued commands."""
        output = self.on_server([device], f"udevadm test --action={action} /sys/class/block/{device[5:]} 2>&1")
        self.assertNotRegex(output, r"55-ovm.rules:\d+:? .*(Invalid|invalid|ignoring)")
        return "\n".join(re.findall(r"(?m)^ *(?:[A-Z_]+=|run: |RUN\{).*", output))

    def assert_hidden(self, device):
        for action in "add", "change":
            event = self.event(device, action)
            self.assertNotRegex(event, "ID_FS_|ID_PART_|inner|vgchange")
            self.assertIn(f"/dev/ovm-guest-disks/{device[5:]}", event)

    def test_udev_reads_the_loop_devices_of_the_server(self):
        expected = {"lvm": f"vgchange -aay .*{self.group}", "raid": "ID_FS_TYPE=linux_raid_member",
                    "btrfs": "(?s)(?=.*/dev/disk/by-label/inner)(?=.*ID_PART_TABLE_TYPE=dos)"}
        for name, file in self.files.items():
            with self.subTest(name), loop(file) as device:
                event = self.event(device)
                self.assertRegex(event, expected[name])
                self.assertNotIn("ovm-guest-disks", event)

    def test_udev_reads_nothing_on_a_loop_device_of_the_pool(self):
        for name, file in self.files.items():
            with self.subTest(name), loop(file, *MARKED) as device:
                self.assert_hidden(device)

    def hides_mapping(self, name, uuid):
        """Asks udev about a device of the device mapper, in a sysfs that has only this one."""
        device = "/sys/devices/virtual/block/dm-0"
        output = self.on_server([], f"""
            mount -t tmpfs sys /sys; mkdir -p {device}/dm /sys/class/block; cd {device}; ln -s ../../../../class/block subsystem
            printf 'MAJOR=253\\nMINOR=0\\nDEVNAME=dm-0\\nDEVTYPE=disk\\n' >uevent; echo {name} >dm/name; echo {uuid} >dm/uuid
            SYSTEMD_DEVICE_VERIFY_SYSFS=0 udevadm test --action=change {device} 2>&1""")
        self.assertRegex(output, "DEVNAME=/dev/dm-0")
        self.assertNotRegex(output, r"55-ovm.rules:\d+:? .*(Invalid|invalid|ignoring)")
        return bool(re.search("DEVLINKS=.*/dev/ovm-guest-disks/dm-0", output))

    def test_a_group_of_the_operator_may_begin_with_ovm(self):
        volume = "aB3" * 10 + "xy"
        uuid = f"LVM-{'g' * 32}{volume}"
        for name in f"ovm_3600a098038303053-{volume}", f"ovm_eui.00-25-{volume}", *(f"ovm_{'9f3c01ab'[:n]}-web--1" for n in range(1, 9)):
            self.assertTrue(self.hides_mapping(name, uuid), name)
        self.assertTrue(self.hides_mapping("ovm_thin-253-4", "LVM-ovm_thin-253-4"))
        for name in "ovm_data-root", "ovm_vg-swap_1", "ovm_thin-home", "ovm_9f3c01ab5-root", "vg0-root":
            self.assertFalse(self.hides_mapping(name, uuid), name)

    def test_udev_reads_nothing_in_a_cd_drive(self):
        link = self.folder / "cd ä.iso"
        link.symlink_to(self.files["lvm"])
        # xenstore-ls escapes the bytes beyond ASCII.
        listing = rf'/local/domain/0/backend/vbd/3/51744/params = "{self.folder}/cd \xc3\xa4.iso"'
        (self.folder / "xenstore-ls").write_text(f"#!/bin/sh\ncat <<'END'\n{listing}\nEND\n")
        (self.folder / "xenstore-ls").chmod(0o755)
        with loop(link, "--read-only") as drive, loop(self.files["btrfs"]) as own:
            self.assert_hidden(drive)
            self.assertIn("ID_FS_LABEL=inner", self.event(own))

    def test_the_lvm_of_an_operator_sees_only_the_server_s_group_of_that_name(self):
        (self.folder / "own").mkdir()
        shutil.copy("/etc/lvm/lvm.conf", self.folder)
        with loop(write_all(self.folder / "own", self.group)["lvm"]) as own, loop(self.files["lvm"], *MARKED) as guests:
            seen = self.on_server([own, guests], f"""
                export LVM_SYSTEM_DIR={self.folder}
                mkdir /dev/ovm-guest-disks; ln -s {guests} /dev/ovm-guest-disks/
                list() {{ lvm pvs --driverloaded n --noheadings --options pv_name 2>/dev/null | sort | xargs; }}
                list; {DEBIAN}/hide-guest-disks; {DEBIAN}/hide-guest-disks; list""")
        self.assertEqual(seen.splitlines(), [" ".join(sorted([own, guests])), own])
        self.assertEqual((self.folder / "lvm.conf").read_text().count("ovm-guest-disks"), 1)

    def test_a_filter_of_the_operator_stays_and_gets_a_warning_if_it_lacks_our_pattern(self):
        for patterns, warns in ('"r|sdc|"', True), ('\n\t"r|^/dev/ovm-guest-disks/|",\n\t"r|sdc|"', False):
            text = f"devices {{\n\tglobal_filter = [ {patterns} ]\n}}\n"
            (self.folder / "lvm.conf").write_text(text)
            output = self.on_server([], f"LVM_SYSTEM_DIR={self.folder} {DEBIAN}/hide-guest-disks 2>&1")
            self.assertEqual((self.folder / "lvm.conf").read_text(), text)
            self.assertEqual("global_filter" in output, warns, output)

    def is_guest_disk(self, files, device="disk"):
        """Asks about a device in a sysfs that has only these files."""
        root = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        for path, text in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(f"{text}\n")
        return run("sh", "-c", f"{DEBIAN}/is-guest-disk {root / device}; echo $?") == "0\n"

    def test_a_device_below_a_guest_s_disk_is_hidden_with_its_partitions(self):
        for holder, expected in ("ovm.disk.3.51712", True), ("vg0-root", False), ("ovm_3600-a", False):
            files = {"disk/holders/dm-1/dm/name": holder, "disk/part/partition": 1}
            self.assertEqual([self.is_guest_disk(files), self.is_guest_disk(files, "disk/part")], [expected] * 2, holder)

    def test_only_the_pool_s_volumes_of_a_thin_pool_are_hidden(self):
        with loop(self.files["lvm"]) as device:
            lvm(device, "lvcreate", "-an", "-Zn", "--size", "4m", "--name", "web", "--addtag", "a", "--addtag", "ovm-kind=disk", self.group)
            lvm(device, "lvcreate", "-an", "-Zn", "--size", "4m", "--name", ".web-7-1.draft", self.group)
            hidden = set()
            for line in lvm(device, "lvs", "--noheadings", "--options", "lv_name,vg_uuid,lv_uuid").splitlines():
                name, *uuids = line.split()
                pool = "disk/slaves/dm-1"
                if self.is_guest_disk({"disk/dm/uuid": "LVM-" + "".join(uuids).replace("-", ""), f"{pool}/dm/uuid": "LVM-x-tpool",
                                       f"{pool}/slaves/dm-2/dm/uuid": "LVM-x-tdata", f"{pool}/slaves/dm-2/slaves/{device[5:]}/dev": ""}):
                    hidden.add(name)
        self.assertEqual(hidden, {"web", ".web-7-1.draft"})


if __name__ == "__main__":
    if not HAS_LOOPS:
        print("SKIPPED the rules for the disks of guests: they need root and loop devices")
    unittest.main()
