#!/usr/bin/env python3
"""Installs the package on ordinary emulated servers, and follows the documents there. Needs root. README.md beside this file has more.

    test-server.py FOLDER [PART...]     FOLDER has debian12 and debian13 with the packages; the parts are 12, 13, cloud and mixed
"""

import concurrent.futures
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile

from servers import Failure, Host, expect, free_port, image, page, run, ssh, step, until

# The network settings of Debian's installer for a server with a fixed address.
INTERFACES = """source /etc/network/interfaces.d/*
auto lo
iface lo inet loopback

auto eth0
iface eth0 inet static
\taddress 10.0.2.15/24

allow-hotplug eth1
iface eth1 inet static
\taddress 10.77.0.{number}/24
\tgateway 10.77.0.254
"""
PV = 'name = "pv"\ntype = "pv"\nfirmware = "pvgrub64"\nmemory = 192\ndisk = ["/OVS/disks/pv.img,raw,xvda,w"]\nvif = ["bridge=xenbr0"]\n'
XEN = {12: "4.17", 13: "4.20"}


class Test:
    def __init__(self, packages, work):
        self.packages, self.work = packages, work
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", work / "key")
        ends = [free_port(socket.SOCK_DGRAM) for _ in range(4)]
        # The two hosts with pools of their own have no cable between them. The third host joins the first one.
        self.hosts = {
            12: Host("xen1", work / "xen1.disk", work, ends[:2]), 13: Host("xen3", work / "xen3.disk", work, ends[2:]),
            "new": Host("xen2", work / "xen2.disk", work, ends[1::-1])}

    def install(self, host, release):
        """Follows the page up to the reboot. The commands run on this computer's CPU, because apt would need an hour in emulation."""
        with step(host.name, f"Debian {release}: apt installs the package, and the bridge is made"):
            run("cp", "--sparse=always", image("host", release), host.disk)
            with host.mounted() as (root, chroot):
                (root / "etc/hostname").write_text(f"{host.name}\n")
                (root / "etc/hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 {host.name}\n")
                (root / "etc/network/interfaces").write_text(INTERFACES.format(number=host.name[-1]))
                (root / "root/.ssh").mkdir(exist_ok=True)
                for name in ".ssh/authorized_keys", "key.pub":
                    shutil.copy(self.work / "key.pub", root / "root" / name)
                shutil.copy(image("small"), root / "root/small.qcow2")
                shutil.copy(image("cloud"), root / "root/cloud.qcow2")
                (root / "root/pv.cfg").write_text(PV)
                shutil.copy(next(self.packages.glob(f"debian{release}/ovm_*.deb")), root / "root")
                shutil.copy("/etc/resolv.conf", root / "etc")
                (root / "etc/apt/apt.conf.d/90test").write_text('APT::Get::Assume-Yes "true";\n')
                chroot(page("Install"))
                chroot(page("Make a bridge", CARD="eth1"))
                # The later upgrade gets the same files with a higher version.
                chroot("dpkg-deb --raw-extract ovm_*.deb new; rm ovm_*.deb; sed -i '/^Version:/s/$/+1/' new/DEBIAN/control")
                chroot("dpkg-deb -Znone --build new .; rm -r new /var/lib/apt/lists/*_*")
                (root / "etc/resolv.conf").write_text("")

    def boot(self, host, release):
        with step(host.name, f"it boots into Xen {XEN[release]}"):
            host.boot()
            expect(host.shell("cd /sys/hypervisor/version; echo $(cat major).$(cat minor)").strip(), XEN[release])

    def counts(self, host, machine):
        """Waits until the guest prints a new number, and returns that number."""

        def last():
            # The client would take the time of a guest that is booting.
            found = re.findall(r"GUEST count=(\d+)", host.shell(f"tail -qn 5 /var/log/xen/console/guest-{machine}{{,--incoming}}.log || true"))
            return int(found[-1]) if found else None

        before = last()
        return until(f"{machine} to count", lambda: (now := last()) != before and now, pause=5)

    def healthy(self, host):
        """The hosts have no time server, so only the check of the clock may fail."""
        checks = re.findall(r"^(\w[\w-]*) +(\w+)", host.shell("ovm doctor --no-headers || true"), re.M)
        expect({name for name, result in checks if result == "failed"} - {"clock"}, set())
        expect(len([name for name, result in checks if result == "passed"]) >= 8, True)

    def one_server(self, release):
        host = self.hosts[release]
        self.install(host, release)
        self.boot(host, release)

        with step(host.name, "a pool is founded, and gets storage"):
            host.shell(page("Found a pool", POOL="test"))
            host.shell(page("Add storage"))
            self.healthy(host)

        with step(host.name, "an image is imported, and an HVM machine boots from it"):
            host.shell(page("Start the first machine", IMAGE="small.qcow2", KEY="key.pub"))
            self.counts(host, "web01")
            expect("GUEST up" in host.shell("ovm vm console web01 --log"), True)

        with step(host.name, "an upgrade restarts the agent, and stops no machine"):
            agent, domain = host.agent(), host.shell("xl domid web01")
            host.shell(page("Upgrade"))
            expect(host.agent() != agent, True)
            expect(host.shell("xl domid web01"), domain)
            host.shell("ovm vm stop web01")

        with step(host.name, "a PV machine boots with Debian's GRUB"):
            host.shell("ovm disk import small.qcow2 --name pv; ovm vm create -f pv.cfg --start-order 1; ovm vm start pv")
            self.counts(host, "pv")

        with step(host.name, "a PVH machine boots with Debian's GRUB"):
            host.shell("ovm template import small.qcow2 --name light --type pvh; ovm vm create pvh --template light --memory 192M --start")
            self.counts(host, "pvh")

        with step(host.name, "a reboot shuts the guests down, and leaves the file system clean"):
            self.go_down(host, "reboot", ["pvh", "pv"])

        with step(host.name, "the guests run again after the reboot"):
            host.boot()
            for machine in "pv", "pvh":
                host.becomes(machine, "Running")
            self.counts(host, "pvh")
            host.becomes("web01", "PoweredOff")
            host.shell("ovm vm stop pv pvh --force --yes")

    def go_down(self, host, how, machines):
        """The guests of these machines must shut down in this order, which is the order of the last lines in their logs."""
        host.go_down(how)
        expect(host.is_clean(), True)
        with host.mounted() as (root, _):
            logs = {name: max((root / "var/log/xen/console").glob(f"guest-{name}[.-]*log"), key=os.path.getmtime) for name in machines}
            expect([name for name in machines if "GUEST shuts down" in logs[name].read_text(errors="replace")[-2000:]], machines)
            expect(sorted(machines, key=lambda name: os.path.getmtime(logs[name])), machines)

    def cloud_guest(self, host):
        """Debian is slow in two layers of emulation. So the pool makes the disk and the seed image, and plain QEMU boots them."""
        with step(host.name, "a machine is made from a cloud image"):
            host.shell("ovm template import cloud.qcow2 --name debian")
            host.shell("ovm vm create shop --template debian --memory 512M --ssh-key key.pub --start")
            # The seed image exists only in the memory of the server, and only while the machine runs.
            host.shell(f"cp /run/xen/ovm-seeds/{host.becomes('shop', 'Running')['uuid']}.iso seed.iso")
            mac = re.search(r"(\w\w:){5}\w\w", host.shell("xl network-list shop"))[0]
            host.shell("ovm vm stop shop --force --yes")
            disks = re.findall(r"/OVS/[\w./-]+", host.shell("ovm vm show shop --config"))
            expect(len(disks), 1)
            self.go_down(host, "poweroff", [])
            with host.mounted() as (root, _):
                run("cp", "--sparse=always", root / disks[0][1:], self.work / "shop.img")
                shutil.copy(root / "root/seed.iso", self.work)

        with step("shop", "Debian boots from that disk, cloud-init sets it up, and ssh logs in"):
            port = free_port()
            guest = subprocess.Popen(
                ["qemu-system-x86_64", "-accel", "tcg", "-m", "512", "-nodefaults", "-display", "none", "-serial", f"file:{self.work}/shop.log",
                 "-drive", f"file={self.work}/shop.img,format=raw,if=virtio", "-drive", f"file={self.work}/seed.iso,format=raw,if=virtio",
                 "-netdev", f"user,id=card,restrict=on,hostfwd=tcp:127.0.0.1:{port}-:22",
                 "-device", f"virtio-net-pci,netdev=card,romfile=,mac={mac}", "-device", "virtio-rng-pci"], stdin=subprocess.DEVNULL)
            try:
                expect(until("ssh", lambda: ssh(self.work / "key", port, "ovm", "hostname"), pause=5).strip(), "shop")
            finally:
                guest.kill()
                guest.wait()

    def slow_down(self, host):
        """The clock of a busy host runs ten times more slowly than that of an idle one. Its heartbeats must still be in time."""
        timing = '"timing": {"heartbeatMilliseconds": 500, "electionMilliseconds": 20000},'
        host.shell(f"sed -i '1a {timing}' /var/lib/ovm/agent.json; systemctl restart ovm-agent")

    def mixed_pool(self):
        old, new = self.hosts[12], self.hosts["new"]
        self.install(new, 13)
        self.boot(new, 13)

        with step(new.name, "Debian 13 joins the pool of Debian 12"):
            self.slow_down(old)
            # This takes the place of NTP.
            new.shell(f"date --set=@{old.shell('date +%s').strip()}")
            token = re.search(r"^\S{40,}$", old.shell(page("Add a server", on="a server of the pool")), re.M)[0]
            new.shell("\n".join(f"echo {token} | {line}" for line in page("Add a server", on="the new server").splitlines()))
            self.slow_down(new)
            until("both servers", lambda: [server["isReachable"] for server in new.ovm("server ls")["servers"]] == [True, True])

        with step(old.name, "both servers get a repository on NFS, and a machine boots from it"):
            old.shell("mkdir /export; echo '/export 10.77.0.0/24(rw,no_root_squash,no_subtree_check)' >>/etc/exports")
            old.shell("systemctl start nfs-server; echo Y >/proc/fs/nfsd/v4_end_grace || true")
            old.shell(page("Add storage", block=1, on="any server", EXPORT="10.77.0.1/export"))
            old.shell("ovm vm create mover --template light --memory 192M --repository shared --preferred xen1 --start")
            before = self.counts(old, "mover")

        with step(old.name, "the machine migrates from Xen 4.17 to Xen 4.20"):
            old.shell("ovm vm set mover --preferred xen1,xen2; ovm vm migrate mover --to xen2")
            expect(new.becomes("mover", "Running")["server"], "xen2")
            expect(self.counts(new, "mover") > before, True)

        with step(new.name, "the pool refuses the way back, and names both versions"):
            answer = new.shell("ovm vm migrate mover --to xen1 2>&1 || echo status $?")
            expect(["status 1" in answer, "4.17" in answer, "4.20" in answer], [True] * 3)

        with step(new.name, "a power-off shuts the guest down before NFS goes"):
            self.go_down(new, "poweroff", ["mover"])

    def run(self, parts):
        with step("images", "the guests and the loader are made"):
            for kind in "loader", "small", "cloud":
                image(kind)
        with concurrent.futures.ThreadPoolExecutor(2 if len(os.sched_getaffinity(0)) > 1 else 1) as lanes:
            first = lanes.submit(self.lane, parts, 12, "mixed", self.mixed_pool)
            second = lanes.submit(self.lane, parts, 13, "cloud", lambda: self.cloud_guest(self.hosts[13]))
            return all([first.result(), second.result()])

    def lane(self, parts, release, part, continuation):
        try:
            if {str(release), part} & parts:
                self.one_server(release)
            if part in parts:
                continuation()
            return True
        except (Failure, RuntimeError, subprocess.TimeoutExpired) as failure:
            print(failure, flush=True)
            return False
        finally:
            if not os.environ.get("KEEP"):
                self.hosts[release].end()


def main(packages, *parts):
    work = pathlib.Path(tempfile.mkdtemp(prefix="ovm-server-"))
    test = Test(pathlib.Path(packages), work)
    is_good = False
    try:
        is_good = test.run(set(parts or ["12", "13", "cloud", "mixed"]))
    finally:
        if not os.environ.get("KEEP"):
            for host in test.hosts.values():
                host.end()
        if is_good and not os.environ.get("KEEP"):
            shutil.rmtree(work)
        else:
            print(f"The disks and the logs of the consoles stay in {work}.")
    sys.exit(0 if is_good else 1)


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) > 1 and set(sys.argv[2:]) <= {"12", "13", "cloud", "mixed"} else sys.exit(__doc__)
