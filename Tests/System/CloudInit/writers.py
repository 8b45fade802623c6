"""writers.py PROGRAM FOLDER: compares what cloud-init or cloudbase-init makes of the seeds with writers.json. writers.sh starts it."""
import contextlib
import ctypes
import io
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

WORK = Path(sys.argv[2])
CASES = json.loads((WORK / "writers.json").read_text())
DISTRIBUTIONS = {"eni": "debian", "netplan": "ubuntu", "networkd": "photon", "sysconfig": "rhel", "network-manager": "rhel"}
DHCP = r"inet dhcp|dhcp4: true|DHCP=ipv4|BOOTPROTO=dhcp|\[ipv4\]\nmethod=auto"
SETTINGS = """
datasource_list: [NoCloud]
datasource: {NoCloud: {fs_label: null}}
disable_network_activation: true
manage_etc_hosts: true
cloud_init_modules: [update_etc_hosts, scripts_user]
system_info: {distro: debian, network: {renderers: [eni]}}
"""
failures = []


def expect(sentence, expected, found):
    if expected != found:
        failures.append(sentence)
        print(f"FAILED  {sentence}: {found!r}, not {expected!r}")


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


def mac(index):
    return f"12:00:00:00:00:{index:02x}"


def become_guest():
    """From here on, the process has its own interfaces and host name, and its own /etc, /var and /run."""
    mounts, host_name, network = 0x20000, 0x4000000, 0x40000000
    if ctypes.CDLL(None).unshare(mounts | host_name | network) != 0:
        sys.exit("The process cannot get its own namespaces.")
    root = tempfile.mkdtemp()
    shell(f"""
        mount --make-rprivate /; mount -t sysfs sysfs /sys; cd {root}
        mkdir -p etc/cloud etc/network var/log var/tmp var/lib/cloud/seed run sbin
        cp -L /etc/passwd /etc/group /etc/os-release /etc/ld.so.cache etc; touch etc/network/interfaces
        printf '127.0.0.1 localhost' >etc/hosts
        for program in ifup ifdown ifquery; do ln -s /bin/true sbin/$program; done
        mount -t overlay overlay -o lowerdir=sbin:/usr/sbin /usr/sbin
        for folder in etc var run; do mount --bind $folder /$folder; done""")
    Path("/etc/cloud/cloud.cfg").write_text(SETTINGS)
    for index in range(4):
        shell(f"ip link add eth{index} address {mac(index)} type veth peer name peer{index}")


def try_writers(version):
    from cloudinit.cmd.devel import net_convert

    parser = net_convert.get_parser()
    writers = next(action.choices for action in parser._actions if action.dest == "output_kind")
    for writer in writers:
        for name, interfaces in CASES.items():
            label = f"{version}, {writer}, {name}"
            target = tempfile.mkdtemp()
            words = ["-k", "yaml", "-p", f"{WORK}/{name}/files/network-config", "-D", DISTRIBUTIONS[writer], "-O", writer, "-d", target]
            try:
                with contextlib.redirect_stderr(io.StringIO()):
                    net_convert.handle_args("net-convert", parser.parse_args(words))
            except Exception as error:
                expect(f"{label}: the writer does not crash", None, error)
                continue
            texts = [path.read_text() for path in Path(target).rglob("*") if path.is_file()]
            for index, interface in enumerate(interfaces):
                own = "\n".join(text for text in texts if f"eth{index}" in text or mac(index) in text)
                wanted = [word.split("/")[0] for address in interface.get("addresses", []) for word in address.split()]
                wanted += [str(interface["mtu"])] if "mtu" in interface else []
                names = interface.get("servers", []) + interface.get("search", [])
                # The other writers drop these on an interface without a fixed address, in some versions. See docs/how-to/cloud-init.md.
                if "addresses" not in interface and writer not in ("netplan", "networkd"):
                    names = []
                expect(f"{label}: eth{index} lacks nothing", [], lacking(wanted, own) + lacking(names, "\n".join(texts)))
                if interface.get("dhcp"):
                    expect(f"{label}: eth{index} uses DHCP", True, bool(re.search(DHCP, own)))
    return writers


def lacking(words, text):
    return [word for word in words if word not in re.findall(r"[\w.:]+", text)]


def boot(name):
    shell(f"rm -rf /run/* /var/lib/cloud/seed/nocloud; cp -r {WORK}/{name}/files /var/lib/cloud/seed/nocloud")
    # cloud-init trusts this cache for a seed in a folder, but not for a seed on a disk.
    Path("/var/lib/cloud/instance/obj.pkl").unlink(missing_ok=True)
    for stage in (["init", "--local"], ["init"]):
        done = subprocess.run([sys.executable, "-m", "cloudinit.cmd.main", *stage], capture_output=True, text=True)
        expect(f"{stage} succeeds with the seed {name}", "", done.stderr[-1000:] if done.returncode else "")


def try_reboots(version):
    boot("ipv4")
    network = next(Path("/etc/network/interfaces.d").iterdir())
    hosts = Path("/etc/hosts")
    expect(f"{version}: the first boot sets the address", [], lacking(["10.1.0.7"], network.read_text()))
    expect(f"{version}: the guest has its full name", "ipv4.example.org", subprocess.getoutput("hostname --fqdn"))
    network.write_text("# by hand")
    edited = hosts.read_text().replace("127.0.1.1", "10.1.0.7")
    hosts.write_text(edited)
    boot("ipv4")
    expect(f"{version}: a reboot keeps the edits", ["# by hand", edited], [network.read_text(), hosts.read_text()])
    boot("both")
    expect(f"{version}: a new address arrives", [], lacking(["10.1.0.8"], network.read_text()))
    expect(f"{version}: a new name arrives", "both.example.org", subprocess.getoutput("hostname --fqdn"))
    boot("ipv4")
    expect(f"{version}: a former address returns", [], lacking(["10.1.0.7"], network.read_text()))
    expect(f"{version}: the user data has run once", "run\n", Path("/var/runs").read_text())


def try_cloud_init():
    from cloudinit.version import version_string

    become_guest()
    version = version_string()
    writers = try_writers(version)
    try_reboots(version)
    print(f"cloud-init {version}: {len(CASES)} seeds with {', '.join(writers)}, and four boots: {len(failures)} checks failed.")


def try_cloudbase_init():
    from cloudbaseinit.metadata.services.nocloudservice import NoCloudConfigDriveService
    from cloudbaseinit.plugins.common.userdatautils import get_command

    for name, interfaces in CASES.items():
        service = NoCloudConfigDriveService()
        # The search for the disk needs Windows.
        service._metadata_path = f"{WORK}/{name}-windows/files"
        details = service.get_network_details_v2()
        expect(f"{name}: the host name", f"{name}.example.org", service.get_host_name())
        expect(f"{name}: the script", "PowershellSysnative", type(get_command(service.get_user_data())).__name__)
        servers = [server for interface in interfaces for server in interface.get("servers", [])]
        expect(f"{name}: the name servers", servers, [server for entry in details.services for server in entry.addresses])
        for index, (interface, link) in enumerate(zip(interfaces, details.links, strict=True)):
            own = [network for network in details.networks if network.link == link.name]
            found = [" ".join([network.address_cidr, *(route.gateway for route in network.routes)]) for network in own]
            wanted = [mac(index), interface.get("mtu"), interface.get("addresses", [])]
            expect(f"{name}: interface {index}", wanted, [link.mac_address, link.mtu, found])
    print(f"cloudbase-init: {len(CASES)} seeds: {len(failures)} checks failed.")


tempfile.tempdir = str(WORK)
{"cloud-init": try_cloud_init, "cloudbase-init": try_cloudbase_init}[sys.argv[1]]()
sys.exit(bool(failures))
