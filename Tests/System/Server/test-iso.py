#!/usr/bin/env python3
"""Empty emulated computers become a pool, with only the ISO file. Needs root. README.md beside this file has more.

    test-iso.py ISO PROGRAM GUEST [PART]     PROGRAM is ovm for this computer, and GUEST a disk image

The test ends after PART: found, join, guest, questions, browser or self_test. The part mirror runs alone, with two other computers.
With KEEP=1, the servers keep running after a failure.
"""

import fcntl
import hashlib
import json
import os
import pathlib
import re
import select
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

from computers import EPOCH, PASSWORD, SLOWDOWN, Client, Computer, slow_time
from servers import HERE, expect, free_port, run, step, until
from time_server import serve_time

PARTS = ["found", "join", "guest", "questions", "browser", "self_test"]
MIRROR_PARTS = ["install_mirrors", "add_witness", "migrate", "add_storage", "self_test", "lose_disks"]
CHECKS = {"server", "start", "reach", "repository", "migration", "disk", "snapshot", "backup", "cleanup"}
FILER = "10.77.0.10"
WITNESS = "10.77.0.11"
VLAN = 20
# The default timeouts are too short for an emulated CPU.
TIMING = {"heartbeatMilliseconds": 1000, "electionMilliseconds": 8000}
SLOW_ELECTIONS = f"""sed -i '1a "timing": {json.dumps(TIMING)},' /var/lib/ovm/agent.json"""
DAMAGED_TOKEN = "ovm1." + "x" * 160


def cable(name, switch="switch", mtu=1500):
    run("ip", "tuntap", "add", name, "mode", "tap")
    run("ip", "link", "set", name, "mtu", mtu, "master", switch, "up")
    return f"tap,ifname={name},script=no,downscript=no"


def tagged_cable(name):
    """A port of the switch that passes only frames with the tag of the VLAN. The kernel of this computer may lack VLANs."""
    cable(name)
    tap = os.open("/dev/net/tun", os.O_RDWR)
    # TUNSETIFF, with IFF_TAP and IFF_NO_PI.
    fcntl.ioctl(tap, 0x400454CA, struct.pack("16sH22x", name.encode(), 0x1002))
    listener = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    listener.bind(("127.0.0.1", 0))
    card = ("127.0.0.1", free_port(socket.SOCK_DGRAM))
    tag = struct.pack("!HH", 0x8100, VLAN)

    def relay():
        while True:
            ready = select.select([tap, listener], [], [])[0]
            if listener in ready and (frame := listener.recv(65536))[12:16] == tag:
                os.write(tap, frame[:12] + frame[16:])
            if tap in ready:
                frame = os.read(tap, 65536)
                listener.sendto(frame[:12] + tag + frame[12:], card)

    threading.Thread(target=relay, daemon=True).start()
    return f"socket,localaddr=127.0.0.1:{card[1]},udp=127.0.0.1:{listener.getsockname()[1]}"


def forged_stick(iso, work):
    """What a guest can write to its USB disk: the label and the marks of the installer, with another menu and other images."""
    files = work / "forged"
    run("xorriso", "-osirrox", "on", "-indev", iso, "-extract", "/.disk", files / ".disk", "-extract", "/boot", files / "boot")
    (files / "boot/grub/grub.cfg").write_text("halt\n")
    (files / "live").mkdir()
    for name in "filesystem", "installer":
        run("mksquashfs", files / ".disk", files / f"live/{name}.squashfs")
    run("xorrisofs", "-r", "-V", "OVM-INSTALL", "-o", work / "forged.iso", files)
    return work / "forged.iso"


class Test:
    def __init__(self, iso, program, image, work):
        self.program = program
        self.image = image
        self.work = work
        self.client = None
        self.key = None
        run("mount", "-t", "tmpfs", "run", "/run")
        run("ip", "-batch", "-", text=f"""link set lo up
            link add switch address 52:54:00:77:00:10 up type bridge
            address add {FILER}/24 dev switch
            address add {WITNESS}/24 dev switch\n""")
        serve_time(FILER, slow_time)
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", work / "key")
        self.site = {"ssh_keys": [(work / "key.pub").read_text().strip()], "ntp": [FILER]}
        self.mirrored = []
        self.first = Computer(1, work, iso, [cable("port1")])
        self.second = Computer(2, work, iso, [tagged_cable("port2a"), tagged_cable("port2b")], has_uefi=True)
        self.third = Computer(3, work, iso, [cable("port3")])

    def shell(self, server, commands):
        return run("ssh", "-F", "none", "-i", self.work / "key", "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null",
                   "-o", "BatchMode=yes", f"root@{server.ip}", f"set -e; {commands}")

    def check_banner(self, server):
        address, fingerprint, key = server.banner()
        expect(address, f"https://{server.ip}:4443/")
        certificate = ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate((server.ip, 4443)))
        expect(fingerprint, hashlib.sha256(certificate).hexdigest())
        return key

    def check_server(self, server):
        expect(self.shell(server, "cat /sys/hypervisor/type; systemctl --failed --no-legend; ls /var/lib/ovm-installer"), "xen\n")
        guards = "systemctl is-active ovm-firewall.service rpcbind.socket; nft list tables | grep -c server_firewall"
        expect(self.shell(server, guards), "active\ninactive\n1\n")
        checks = re.findall(r"(?m)^(\w[\w-]*) +(\w+)", self.shell(server, "ovm doctor --no-headers || true"))
        expect({name for name, result in checks if result == "failed"}, set())
        expect({("xen", "passed"), ("boot-options", "passed"), ("guest-disks", "passed")} <= set(checks), True)
        firmware = "cd /lib/firmware; ls -L intel/ice/ddp/ice.pkg cxgb4/t6fw.bin"
        expect(self.shell(server, firmware).split(), ["cxgb4/t6fw.bin", "intel/ice/ddp/ice.pkg"])
        logs = server.console() + self.shell(server, "journalctl")
        expect([PASSWORD in logs, "ovm1." in logs], [False, False])

    def await_members(self, count):
        def reachable():
            return [server["isReachable"] for server in json.loads(self.client("server", "ls", "--output=json"))["servers"]]

        until(f"{count} servers", lambda: reachable() == [True] * count, pause=10)

    def fetches_token(self, server, member, password):
        answers = {"Address of a server": member.ip, f"{self.key}.*type yes": "yes", "Name:": "admin", "Password:": password}
        for question, text in answers.items():
            if server.shows(f"{question}|(tries again)")[1]:
                return False
            server.press(f"{text}\n")
        return not server.shows("Joining the pool|(tries again)")[1]

    def join_with_login(self, server, member):
        # An emulated computer can exceed the time limits of the client.
        expect(any(self.fetches_token(server, member, PASSWORD) for _ in range(4)), True)
        self.check_banner(server)

    def found(self):
        server = self.first
        with step(server.name, "BIOS boots the CD, and the answer file installs the server"):
            server.insert_answers(pool="test", erase=True, **self.site)
            server.switch_on()
            server.await_installation()
        with step(server.name, "it boots past the forgotten CDs, founds a pool, and shows its certificate"):
            server.switch_on()
            self.key = self.check_banner(server)
        with step(server.name, "the server is sound, and the first administrator logs in"):
            self.check_server(server)
            self.shell(server, f"{SLOW_ELECTIONS}; systemctl restart ovm-agent")
            self.client = until("the login", lambda: Client(self.program, self.work, server.ip, self.key))

    def join(self):
        server = self.second
        with step(server.name, "UEFI boots the stick beside a forged one, and the answer file installs the server"):
            token = self.client("pool", "token", "create").strip()
            server.insert_answers(token=token, bond="active-backup", vlan=VLAN, **self.site)
            server.media.insert(0, forged_stick(server.media[0], self.work))
            server.switch_on()
            server.await_installation()
        with step(server.name, "it boots from its disk, and joins through a VLAN on a bond"):
            server.media = []
            server.switch_on()
            self.check_banner(server)
            self.shell(server, f"{SLOW_ELECTIONS}; systemctl restart ovm-agent")
            self.await_members(2)
        with step(server.name, "the server is sound, and shares no identity with the first one"):
            self.check_server(server)
            expect(self.shell(server, "ip -oneline address show xenbr0"), "")
            identity = "cat /etc/machine-id /etc/iscsi/initiatorname.iscsi /etc/fstab; cut -d' ' -f2 /etc/ssh/*.pub"
            expect(set(self.shell(server, identity).splitlines()) & set(self.shell(self.first, identity).splitlines()), set())

    def guest(self):
        with step(self.second.name, "a guest boots from the local storage"):
            self.client.start_guest(self.image, self.second.name)
            self.shell(self.second, "xl domid guest")
            self.client("vm", "stop", "guest", "--force", "--yes")

    def questions(self):
        server = self.third
        with step(server.name, "an answer file without `erase` leaves a disk with data alone"):
            run("sfdisk", server.disk, text="label: dos\ntype=7\n")
            before = server.disk.stat().st_mtime_ns
            server.insert_answers(pool="other")
            server.switch_on()
            server.shows("on the serial console")
            server.press("s")
            server.answer("erase = true.*Press Enter")
        with step(server.name, "a person answers the questions, and confirms the disk"):
            for question, text in {
                "Keyboard": "de", "Number of the disk": 1, "Number of the card": "", "VLAN": "", "IP address": f"{server.ip}/24",
                "Gateway": "", "Name servers": "", "Time servers": FILER, "your choice": 3, "Name of this server": server.name,
                "New password": PASSWORD, "Repeat": PASSWORD,
            }.items():
                server.answer(question, text)
            server.shows("DISK-xen3.*Type erase")
            expect(server.disk.stat().st_mtime_ns, before)
            server.press("erase\n")
            server.await_installation()
        with step(server.name, "it joins as a witness with the login of the administrator, after a wrong password"):
            server.media = []
            server.switch_on()
            expect(self.fetches_token(server, self.first, "a typing error"), False)
            self.join_with_login(server, self.first)
        with step(server.name, "root logs in on the console"):
            server.press("root\n")
            server.answer("Password:", PASSWORD)
            # Xen keeps only 128 characters for the console of Domain-0, and drops the rest.
            for command in "sysctl kernel.randomize_va_space=0", SLOW_ELECTIONS, "systemctl restart ovm-agent":
                server.answer("root@xen3", f"{command}; echo status $?")
                expect(server.shows(r"status (\d)")[1], "0")
            self.await_members(3)

    def install_mirror(self, number, has_uefi, **pool):
        cables = [cable(f"port{number}"), cable(f"quick{number}", "quick", 9000)]
        server = Computer(number, self.work, self.first.media[0], cables, has_uefi, disks=2)
        with step(server.name, f"{'UEFI' if has_uefi else 'BIOS'} installs a mirror and a second network"):
            first, second = server.cards
            server.insert_answers(mirror_disk=f"DISK-{server.name}-2", cards=[first], second_cards=[second],
                                  second_address=f"10.78.0.{number}/24", second_mtu=9000, **self.site, **pool)
            server.switch_on()
            server.await_installation()
        # With BIOS, the forgotten CDs must find the label of the mirror.
        server.media = [] if has_uefi else server.media
        server.switch_on()
        return server

    def prepare_mirror(self, server):
        # The first sync would take the emulated CPU.
        self.shell(server, f"sysctl dev.raid.speed_limit_max=1000; {SLOW_ELECTIONS}; systemctl restart ovm-agent")
        until("the agent", lambda: self.shell(server, "ovm pool status"))

    def check_mirror(self, server):
        with step(server.name, "the server is sound, and its mirrors are whole"):
            self.check_server(server)
            expect(self.missing_disks(server), "0\n0\n")

    def missing_disks(self, server):
        return self.shell(server, "findmnt --source /dev/md1 --mountpoint /OVS >/dev/null; cat /sys/block/md[01]/md/degraded")

    def power_off(self, server):
        self.shell(server, "sync")
        server.end()
        server.seen = len(server.console())

    def boot_alone(self, server, serial, file):
        server.media = []
        server.disks = {serial: file}
        server.switch_on()
        server.banner()
        expect(self.shell(server, "cat /sys/hypervisor/type") + self.missing_disks(server), "xen\n1\n1\n")
        expect(self.shell(server, "timedatectl show --value --property=NTPSynchronized"), "yes\n")

    def found_on_mirror(self):
        server = self.install_mirror(4, False, pool="test")
        with step(server.name, "it boots from the mirror, and founds a pool"):
            self.key = self.check_banner(server)
            self.prepare_mirror(server)
            self.client = until("the login", lambda: Client(self.program, self.work, server.ip, self.key))
        return server

    def fail_to_join_on_mirror(self):
        server = self.install_mirror(5, True, token=DAMAGED_TOKEN)
        with step(server.name, "it boots from the mirror, and asks again because of a damaged token"):
            for question, text in {"Press Enter to change": "", "your choice": 2, "Name of this server": ""}.items():
                server.answer(question, text)
        return server

    def install_mirrors(self):
        run("ip", "link", "add", "quick", "mtu", 9000, "up", "type", "bridge")
        # The second server needs the pool only after its boot, so both are installed at once.
        with ThreadPoolExecutor() as workers:
            works = [workers.submit(self.found_on_mirror), workers.submit(self.fail_to_join_on_mirror)]
            bios, uefi = self.mirrored = [work.result() for work in works]
            first_check = workers.submit(self.check_mirror, bios)
            with step(uefi.name, "it joins with the login of the administrator"):
                self.join_with_login(uefi, bios)
                self.prepare_mirror(uefi)
            self.check_mirror(uefi)
            first_check.result()

    def add_witness(self):
        """A third emulated computer would take the time of the other two."""
        with step("witness", "a witness on this computer joins, with the slow clock of the servers"):
            library = self.work / "slow-clock.so"
            run("gcc", "-shared", "-fPIC", f"-DSLOWDOWN={SLOWDOWN}", f"-DEPOCH={int(EPOCH * 1e9)}", "-o", library,
                HERE / "../XenLab/Shared/slow-clock.c")
            slow = ["env", f"LD_PRELOAD={library}", self.program]
            data = self.work / "witness"
            run(*slow, "pool", "join", "--witness", "--server-name=witness", f"--address={WITNESS}:8899", f"--query={WITNESS}:4443",
                f"--data={data}", "--no-start", text=self.client("pool", "token", "create"))
            settings = data / "agent.json"
            settings.write_text(json.dumps(json.loads(settings.read_text()) | {"timing": TIMING}))
            with (self.work / "witness.log").open("w") as log:
                subprocess.Popen([*slow, "agent", "run", f"--data={data}"], stdout=log, stderr=log)
            self.await_members(3)
            self.client("pool", "set", "--ha-lease=60s")

    def migrate(self):
        bios, uefi = self.mirrored
        with step(bios.name, "a guest and its disk migrate through the second network"):
            def received():
                return json.loads(run("ip", "-json", "-stats", "link", "show", "quick5"))[0]["stats64"]["tx"]["bytes"]

            self.shell(bios, "ping -c 1 -M do -s 8972 10.78.0.5")
            self.client.start_guest(self.image, bios.name)
            before = received()
            self.client("vm", "migrate", "guest", f"--to={uefi.name}")
            # The guest has 192 MiB.
            expect(received() - before > 64 << 20, True)
            self.shell(uefi, "xl domid guest")
            self.client("vm", "stop", "guest", "--force", "--yes")

    def add_storage(self):
        with step("filer", "the command line adds NFS and a backup target"):
            self.start_filer()
            self.client("storage", "create", f"nfs://{FILER}/vms", "--name=vms")
            self.client("backup", "target", "create", "filer", f"nfs://{FILER}/backups", f"--sheet={self.work}/sheet.txt")

    def lose_disks(self):
        bios, uefi = self.mirrored
        with step(uefi.name, "apt brings GRUB on both disks up to date"):
            each = "for efi in /dev/vd[ab]2; do mount $efi /mnt; {}; umount /mnt; done"
            self.shell(uefi, each.format("rm -r /mnt/*") + "; apt-get -y remove nano")
            self.shell(uefi, each.format("ls /mnt/EFI/BOOT/BOOTX64.EFI /mnt/EFI/debian/grub.cfg"))
        with step(uefi.name, "it boots from its second disk alone, and the pool has an alert"):
            self.power_off(uefi)
            self.boot_alone(uefi, *list(uefi.disks.items())[1])
            until("the alert", lambda: "check/mirror-degraded" in self.client("alert", "ls", "--output=json"), pause=10)
        with step(uefi.name, "a new disk replaces the first one, and boots alone"):
            self.power_off(uefi)
            uefi.add_disk("-new")
            uefi.switch_on()
            uefi.banner()
            self.shell(uefi, f"echo erase | ovm-mirror replace /dev/disk/by-id/virtio-DISK-{uefi.name}-new")
            until("the copy", lambda: self.missing_disks(uefi) == "0\n0\n", pause=30)
            until("the end of the alert", lambda: "mirror-degraded" not in self.shell(uefi, "ovm doctor --output=json || true"), pause=10)
            self.power_off(uefi)
            self.boot_alone(uefi, *list(uefi.disks.items())[1])
            uefi.end()
        with step(bios.name, "it boots from each of its disks alone"):
            self.power_off(bios)
            for serial, file in list(bios.disks.items()):
                self.boot_alone(bios, serial, file)
                self.power_off(bios)

    def start_filer(self):
        run("mount", "-t", "tmpfs", "nfs", "/var/lib/nfs")
        run("mkdir", "-p", "/var/lib/nfs/ganesha", "/run/rpcbind", "/run/ganesha", self.work / "vms", self.work / "backups")
        settings = "NFS_CORE_PARAM { Enable_NLM = false; Enable_RQUOTA = false; Mount_Path_Pseudo = true; }\n"
        settings += "NFSv4 { Only_Numeric_Owners = true; Graceless = true; }\n"
        for number, name in enumerate(["vms", "backups"], 1):
            settings += f'EXPORT {{ Export_Id = {number}; Path = "{self.work}/{name}"; Pseudo = /{name}; Access_Type = RW;\n'
            settings += "  Squash = No_Root_Squash; FSAL { Name = VFS; } }\n"
        (self.work / "ganesha.conf").write_text(settings)
        run("rpcbind")
        subprocess.Popen(["ganesha.nfsd", "-F", "-f", self.work / "ganesha.conf", "-L", self.work / "ganesha.log"])
        until("the filer", lambda: "nfs" in run("rpcinfo", "-p"))

    def browser(self):
        with step("browser", "from the first login to a protected machine with a backup"):
            self.start_filer()
            python = os.environ.get("BROWSER_PYTHON", HERE / "../../../.build/web/bin/python")
            run(python, HERE / "first-day.py", f"https://{self.first.ip}:4443", FILER, self.image, self.work, text=PASSWORD)
        with step("filer", "the guest runs, and restic finds its backup with the key of the recovery sheet"):
            self.client.await_guest("ward")
            key = re.search(r"Key: +(\S+)", (self.work / "sheet.txt").read_text())[1]
            restic = ["restic", "--no-cache", "--no-lock", "--repo", next((self.work / "backups").rglob("config")).parent]
            expect("ward" in run(*restic, "dump", "--tag=name=ward", "latest", "/vm.cfg", text=key), True)
            run(*restic, "check", "--read-data", text=key)

    def self_test(self):
        def last(*options):
            # Without --no-wait, the command would ask twice a second. That is too much for emulated servers.
            return self.shell(server, f"ovm pool self-test --last --no-wait {' '.join(options)} || true")

        def ended():
            result = json.loads(last("--output=json") or '{"status": "running"}')
            return result["status"] != "running" and result

        server = (self.mirrored or [self.first])[0]
        with step(server.name, "the self-test passes, and has tried each kind of check"):
            self.shell(server, "ovm pool self-test --no-wait")
            result = until("the end of the self-test", ended, pause=60)
            print(last(), flush=True)
            failed = [check["kind"] for check in result["checks"] if check["status"] == "failed"]
            expect((result["status"], failed), ("passed", []))
            expect(CHECKS - {check["kind"] for check in result["checks"] if check["status"] in ("passed", "warning")}, set())


def main(iso, program, image, last=PARTS[-1]):
    # The test has its own network, mounts and processes. All of them end with it.
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", sys.executable, *sys.argv])
    work = pathlib.Path(tempfile.mkdtemp(prefix="ovm-iso-", dir="/var/tmp"))
    print(f"The disks and the logs of the consoles are in {work}. They stay after a failure.", flush=True)
    test = Test(iso, program, image, work)
    try:
        for part in MIRROR_PARTS if last == "mirror" else PARTS[:PARTS.index(last) + 1]:
            getattr(test, part)()
    except Exception as failure:
        if os.environ.get("KEEP"):
            print(f"{failure}\nThe servers run until Ctrl-C, in the namespaces of this test. Their password is {PASSWORD}", flush=True)
            threading.Event().wait()
        raise
    shutil.rmtree(work)


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) in (4, 5) and set(sys.argv[4:]) <= {*PARTS, "mirror"} else sys.exit(__doc__)
