#!/usr/bin/env python3
"""The quick test of the package: the agent under its own units, with real systemd in a container and a simulated Xen. Needs root.

    test-systemd.py FOLDER RELEASE     FOLDER has the packages of this release of Debian
"""

import pathlib
import re
import shutil
import sys
import tempfile

from servers import Container, Failure, expect, page, run, step, until
from updates import test_updates

# This unit takes the place of Xen's. It has the same name, so that the units of the package order themselves after it.
XEN = """[Service]
ExecStart=/usr/bin/ovm simulated-host --data /var/lib/ovm
ExecStartPost=/bin/sh -c 'until ss -Hxl | grep -q /var/lib/ovm; do sleep 0.1; done'
ExecStartPost=/bin/sh -c 'ip link add xenbr0 address 02:00:00:00:77:01 type bridge; ip address add 10.77.0.1/24 dev xenbr0; ip link set xenbr0 up'
ExecStartPost=/bin/sh -c 'ip link add card0 up master xenbr0 type veth peer name switch0; ip link set switch0 up'
[Install]
WantedBy=multi-user.target
"""
PORTS = "\tbridge_ports eno1\n\tbridge_hw eno1\n\tbridge_fd 0\n"
# The file /etc/network/interfaces before and after make-bridge. None is a refusal.
BRIDGES = [
    ("allow-hotplug eno1 \niface eno1 inet dhcp\niface eno1 inet6 auto\n", f"auto xenbr0\niface xenbr0 inet dhcp\n{PORTS}iface xenbr0 inet6 auto\n"),
    ("auto eno1\niface eno1 inet6 static\n address ::7/64\n", f"auto xenbr0\niface xenbr0 inet6 static\n{PORTS} address ::7/64\n"),
    ("iface eno2 inet dhcp\n", None),
    ("iface eno1 inet dhcp\niface eno1:1 inet static\n", None),
    (f"iface xenbr0 inet dhcp\n{PORTS}", None),
]


def test_dhcp(server):
    """An agent with a simulated Xen makes no devices. So a copy of its unit runs the agent's script for dnsmasq."""
    project = pathlib.Path(__file__).resolve().parents[3]
    source = (project / "Sources/Adapters/HostNetworks/DHCPSandbox.swift").read_text()
    (server.root / "root/dhcp.sh").write_text(re.search(r'#"""(.*)"""#', source, re.S)[1])
    (server.root / "root/ovmdh1.conf").write_text("dhcp-broadcast\nshared-network=dhcp,10.9.0.0\ndhcp-range=10.9.0.7,10.9.0.7,255.255.255.0\n")
    settings = (project / "Deploy/ovm-agent.service").read_text().split("[Service]")[1].split("[Install]")[0]
    (server.root / "etc/systemd/system/dhcp.service").write_text(
        f"[Service]{settings}Type=oneshot\nExecStartPre=\nExecStopPost=\nExecStart=\n"
        "ExecStart=/bin/bash /root/dhcp.sh ovmdh1 /root 169.254.64.1 0a:6f:76:6d:00:43 7304813\n")
    server.shell("systemctl start dhcp || { cat ovmdh1.log; false; }; ip link set ovmdh1 up")
    expect("lease of 10.9.0.7" in server.shell("busybox udhcpc -fnq -T 1 -t 20 -s /bin/true -i ovmdh1 2>&1"), True)
    expect(server.shell("grep CapPrm /proc/$(pgrep -u 7304813)/status").split(), ["CapPrm:", "0" * 16])
    server.shell("kill $(pgrep -u 7304813)")


def test_witness(server, witness, packages):
    shutil.copy(next(packages.glob("ovm-witness_*.deb")), witness.root / "root")
    install = "dpkg --install --force-depends ovm-witness_*.deb"
    witness.boot()
    witness.plug_into(server, "10.77.0.2/24")
    (witness.root / "root/token").write_text(server.shell("ovm pool token create"))
    witness.shell(f"{install}; systemd-analyze verify --man=no ovm-agent.service; ovm pool join --witness <token")
    witness.shell("systemctl is-enabled ovm-agent; ovm vm show web01")
    former = witness.agent()
    witness.shell("systemctl kill --signal=KILL ovm-agent")
    until("the next agent", lambda: witness.agent() != former, pause=0.2)
    with step(server.name, "ovm pool update refuses a tampered repository, and then replaces both agents"):
        test_updates(server, witness, packages)
    expect(server.shell("ovm server ls").count("witness"), 1)
    server.shell(f"ovm server delete {witness.host}")
    until("the end of the agent", lambda: witness.shell("! systemctl is-active ovm-agent"), pause=0.2)
    witness.shell("dpkg --purge ovm-witness")


def test(server, witness, packages):
    for package in packages.glob("*.deb"):
        shutil.copy(package, server.root / "root")
    # The container has no network, and it does not need Xen.
    install = "dpkg --install --force-depends ovm_*.deb"

    # sendmail delivers by itself. Its daemon would listen on a port.
    for container in server, witness:
        (container.root / "etc/systemd/system/exim4.service").symlink_to("/dev/null")

    with step(server.name, "ovm-client is installed, and ovm replaces it"):
        server.boot()
        server.shell("dpkg --install ovm-client_*.deb; ovm --version; ! systemctl cat ovm-agent")
        server.shell(f"{install}; systemd-analyze verify --man=no ovm-agent.service ovm-guests.service ovm-lease-holder.service")

    with step(server.name, "make-bridge changes a card's settings, or refuses"):
        command, file = page("Make a bridge", CARD="eno1"), server.root / "etc/network/interfaces"
        file.parent.mkdir(exist_ok=True)
        for before, after in BRIDGES:
            file.write_text(before)
            expect(server.shell(f"{command} >&2 || echo refused"), "" if after else "refused\n")
            expect(file.read_text(), after or before)

    with step(server.name, "the pool does not listen on the loopback address of the host name"):
        (server.root / "etc/systemd/system/xen.service").write_text(XEN)
        server.shell("mkdir -m 700 /var/lib/ovm; systemctl enable --now xen")
        server.shell("ovm pool bootstrap --name test --hypervisor simulated; ovm pool status")
        expect(sorted(re.findall(r"([0-9.]+:\d+) ", server.shell("ss -Hltn"))), ["10.77.0.1:4443", "10.77.0.1:8899"])

    with step(server.name, "dnsmasq starts under the agent's restrictions, outlives the unit, and answers without a capability"):
        test_dhcp(server)

    with step(server.name, "an image is imported into a new folder, and a machine is made from it"):
        server.shell("qemu-img create -q -f qcow2 small.qcow2 8M; qemu-io -c 'write -P 65 0 1M' small.qcow2")
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", server.root / "root/key")
        server.shell(page("Add storage"))
        server.shell(page("Start the first machine", IMAGE="small.qcow2", KEY="key.pub"))
        server.shell("qemu-img compare small.qcow2 /OVS/disks/web01-disk1.img")
        server.becomes("web01", "Running")

    with step(server.name, "a machine is backed up, and restored byte by byte"):
        server.shell("mkdir /srv/backup; ovm backup target create local /srv/backup --compression off; ovm backup run web01")
        server.shell("ovm backup restore $(ovm backup ls web01 -o name) --as copy; qemu-img compare small.qcow2 /OVS/disks/copy-disk1.img")

    with step(server.name, "repositories work in other folders too"):
        folders = ["/srv/disks", "/home/disks", "/mnt/disks", "/var/lib/disks"]
        for number, folder in enumerate(folders):
            server.shell(f"mkdir {folder}; ovm storage create {folder} --name r{number}")
        server.shell("systemctl restart ovm-agent")
        for number, folder in enumerate(folders):
            server.shell(f"ovm disk import small.qcow2 --name d{number} --repository r{number}; ls {folder}/disks/d{number}.img")

    with step(server.name, "a full repository stays usable after a restart"):
        server.shell("ovm alert set --mail-to root@localhost")
        server.shell("mkdir /full; mount -t tmpfs -o size=30M full /full; ovm storage create /full; ovm disk create junk --size 4M --repository full")
        server.shell("cat /dev/zero >/full/disks/junk.img || systemctl restart ovm-agent")
        # systemctl returns before the new agent has reported its storage.
        until("the repository", lambda: server.ovm("storage show full")["status"] == "ready", pause=0.5)

    # The master sends the mail. After the next step has begun, that can be the witness.
    with step(server.name, "Debian's sendmail delivers the alert about the full repository"):
        until("the mail", lambda: server.shell("grep -i '^Subject: .*repository.* full' /var/mail/mail"), pause=0.5)

    with step(server.name, "a witness joins, comes back after a kill and an upgrade, and is removed"):
        test_witness(server, witness, packages)

    with step(server.name, "a lost repository is reported"):
        server.shell("ovm disk delete junk; umount /full")
        until("the report", lambda: "ovm storage show full" in server.shell("ovm pool status"), pause=0.5)
        expect(server.shell("ovm doctor -o name || echo status $?").split(), ["storage", "status", "1"])

    with step(server.name, "an upgrade restarts the agent, and no restart of a unit stops a machine"):
        agent, epoch = server.agent(), server.becomes("web01", "Running")["epoch"]
        server.shell(install)
        expect(server.agent() != agent, True)
        server.shell("systemctl restart ovm-guests ovm-agent")
        server.agent()
        expect(server.becomes("web01", "Running")["epoch"], epoch)

    with step(server.name, "the lease holder refuses a stop, and a new one takes over after a kill or an upgrade"):
        def holder():
            return server.shell("systemctl is-active --quiet ovm-lease-holder; systemctl show --value -p MainPID ovm-lease-holder")

        expect(server.shell("systemctl stop ovm-lease-holder 2>/dev/null || echo refused"), "refused\n")
        for command in "systemctl kill --signal=KILL ovm-lease-holder", "/var/lib/dpkg/info/ovm.postinst configure 0":
            former = until("the holder", holder, pause=0.2)
            server.shell(command)
            until("the next holder", lambda: holder() != former, pause=0.2)

    with step(server.name, "a reboot shuts the guests down in reverse order, and they run again"):
        expect(server.shell("systemctl show --value -p JobTimeoutUSec reboot.target poweroff.target").split(), ["55min", "55min"])
        server.shell("ovm vm create dns --template first --start-order 0 --start; ovm vm create late --template first --start-order 9 --start")
        for name in "dns", "late":
            server.becomes(name, "Running")
        server.go_down("reboot")
        server.boot()
        for name in "dns", "web01", "late":
            server.becomes(name, "Running")
        lines = server.shell("journalctl -u ovm-guests -t sh -t ovm -o cat")
        expect(re.findall(r"\b(?:dns|web01|late)\b", lines), ["late", "late", "web01", "web01", "dns", "dns"])
        # The upgrade and the restart before were no shutdown.
        expect(server.shell("journalctl -u ovm-agent -o cat").count("The server is going down."), 1)
        stops = re.findall(r"Stopped (ovm-[\w-]+)", server.shell("journalctl -t systemd -o cat"))
        expect(stops[-3:], ["ovm-agent", "ovm-guests", "ovm-lease-holder"])

    with step(server.name, "a removal stops no machine and deletes no data"):
        epoch = server.becomes("web01", "Running")["epoch"]
        server.shell("dpkg --purge ovm; ls /OVS/disks/web01-disk1.img; ! systemctl is-active ovm-agent ovm-lease-holder")
        server.shell(f"{install}; systemctl enable --now ovm-agent")
        server.agent()
        expect(server.becomes("web01", "Running")["epoch"], epoch)


def main(packages, release):
    with tempfile.TemporaryDirectory(prefix="ovm-unit-") as work:
        with step(f"debian{release}", "the containers are made"):
            server, witness = Container(release, pathlib.Path(work)), Container(release, pathlib.Path(work), "third")
        try:
            test(server, witness, pathlib.Path(packages))
        except (Failure, RuntimeError) as failure:
            print(failure)
            print(run("journalctl", "--root", server.root, "--no-pager", "--lines=40"))
            sys.exit(1)
        finally:
            witness.end()
            server.end()


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) == 3 else sys.exit(__doc__)
