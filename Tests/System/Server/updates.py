"""A signed repository and real apt in containers, for `ovm pool update`."""

import re
import shutil
import tempfile

from servers import HERE, expect, page, run

SUITES = {"12": "bookworm", "13": "trixie"}


def make_package(file, control):
    with tempfile.TemporaryDirectory() as root:
        run("install", "-D", "-m", "644", "/dev/stdin", f"{root}/DEBIAN/control",
            text=f"{control}\nArchitecture: all\nMaintainer: nobody\nDescription: for a test\n")
        run("dpkg-deb", "--build", root, file)


def publish(container, package):
    """Gives the container a repository with this package as its only source, and lets the installed package look older."""
    release = container.name.removeprefix("debian")
    folder = container.root / "root/packages" / container.name
    folder.mkdir(parents=True)
    shutil.copy(package, folder)
    # Like a kernel, the update of this package needs a package with a new name.
    make_package(folder / "tool.deb", "Package: tool\nVersion: 1:2~b1\nDepends: tool-2")
    make_package(folder / "tool-2.deb", "Package: tool-2\nVersion: 2")
    with tempfile.TemporaryDirectory() as keys:
        home = ["env", f"GNUPGHOME={keys}"]
        try:
            run(*home, "gpg", "--batch", "--passphrase", "", "--quick-generate-key", "test", "ed25519", "sign", "never")
            run(*home, HERE / "../../../Deploy/make-repository.sh", "test", folder.parent, container.root / "srv/apt", release)
        finally:
            run(*home, "gpgconf", "--kill", "gpg-agent")

    # apt works only if all dependencies are met, and the container has no Xen.
    needed = re.findall(r"(?:^|, )([a-z0-9.+-]+)", run("dpkg-deb", "--field", package, "Depends"))
    installed = container.shell("dpkg-query --show").replace(":", " ").split()
    provided = ", ".join(["nothing", *(name for name in needed if name not in installed)])
    make_package(container.root / "root/stand-in.deb", f"Package: stand-in\nVersion: 1\nProvides: {provided}")
    make_package(container.root / "root/tool.deb", "Package: tool\nVersion: 1")
    container.shell("dpkg --install stand-in.deb tool.deb; rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*; cp /srv/apt/*.gpg .")
    container.shell(r"sed -i '/^Package: ovm/,/^$/s/^Version: .*/Version: 0/' /var/lib/dpkg/status")
    # With `copy:`, the apt of Debian 13 also refuses a changed package, but it does not say why.
    container.shell(page("Get ovm from a repository", URL="file:/srv/apt", SUITE=SUITES[release]))


def refusal(server, file, arguments):
    """Changes a word in a file of the repository, and returns the errors of `ovm pool update`."""
    good = file.read_bytes()
    file.write_bytes(good.replace(b"debian-binary", b"debian-binarY").replace(b"Label: ovm", b"Label: bad"))
    errors = server.shell(f"! ovm pool update --no-reboot {arguments} 2>&1")
    file.write_bytes(good)
    return errors


def test_updates(server, witness, packages):
    files = {server: next(packages.glob("ovm_*.deb")), witness: next(packages.glob("ovm-witness_*.deb"))}
    for container, package in files.items():
        publish(container, package)
    agents = {container: container.agent() for container in files}

    def versions(container):
        return container.shell("dpkg-query --show --showformat='${Version} ' 'ovm*' 'tool*'").split()

    expect("is not signed" in refusal(server, next(server.root.glob("srv/apt/dists/*/InRelease")), f"{server.host} --dry-run"), True)
    witness.shell("! systemd-run --wait --unit=ovm-lease-holder false")
    expect("The lease holder does not start" in server.shell("! ovm pool update --no-reboot --dry-run 2>&1"), True)
    witness.shell("systemctl reset-failed ovm-lease-holder")
    # With this file, the witness looks like a server whose holder was stopped.
    witness.shell("touch /usr/lib/systemd/system/ovm-lease-holder.service")
    expect("The lease holder is stopped" in server.shell("! ovm pool update --no-reboot --dry-run 2>&1"), True)
    witness.shell("rm /usr/lib/systemd/system/ovm-lease-holder.service")
    # The master comes last, so the failure on the other member must protect it.
    first = witness if server.ovm(f"server show {server.host}")["isMaster"] else server
    expect("Hash Sum mismatch" in refusal(server, next(first.root.glob("srv/apt/pool/*/tool.deb")), "--yes"), True)
    expect([versions(server), versions(witness)], [["0", "1"], ["0", "1"]])

    expect("tool 1 -> 1:2~b1" in server.shell("ovm pool update --no-reboot --yes 2>&1"), True)
    for container, package in files.items():
        expect(versions(container), [run("dpkg-deb", "--field", package, "Version").strip(), "1:2~b1", "2"])
        expect(container.shell("apt-mark showauto '^(ovm|tool)'"), "tool-2\n")
        expect(container.agent() != agents[container], True)
