"""The computers on which the package is tested, the commands of the documents, and the steps of a test."""

import contextlib
import json
import os
import pathlib
import re
import socket
import subprocess
import time

HERE = pathlib.Path(__file__).resolve().parent
# The time limit for each command and each wait, in seconds. It only ends a test that hangs: a slow computer needs a third of it.
LIMIT = int(os.environ.get("LIMIT", 3600))
BEGAN = time.monotonic()


class Failure(Exception):
    pass


def run(*arguments, text=None):
    """Runs a program on this computer and returns its output. Another exit status than 0 is a failure."""
    words = [str(word) for word in arguments]
    try:
        result = subprocess.run(words, input=text or "", text=True, errors="replace", capture_output=True, timeout=LIMIT)
    except subprocess.TimeoutExpired:
        raise Failure(f"no end after {LIMIT} s: {text or words[-1]}") from None
    if result.returncode != 0:
        raise Failure(f"exit status {result.returncode}: {words[-1]}\n{result.stdout[-3000:]}{result.stderr[-3000:]}")
    return result.stdout


def expect(found, wanted):
    if found != wanted:
        raise Failure(f"expected {wanted!r}, found {found!r}")


def until(what, probe, pause=2):
    """Repeats the probe until it returns a true value, and returns that value. A probe may fail meanwhile.

    A probe takes the time of the emulated CPU from the guests. So the pause grows with the time of the probe.
    """
    end, last = time.monotonic() + LIMIT, ""
    while (began := time.monotonic()) < end:
        try:
            if value := probe():
                return value
        except Failure as failure:
            last = failure
        time.sleep(max(pause, min(10, 4 * (time.monotonic() - began))))
    raise Failure(f"waited {LIMIT} s for {what}. {last}")


@contextlib.contextmanager
def step(who, name):
    began, result = time.monotonic(), "FAIL"
    try:
        yield
        result = "ok"
    finally:
        now = time.monotonic()
        print(f"{result:4} {now - began:5.0f} s of {now - BEGAN:4.0f}  {who:9} {name}", flush=True)


def image(*arguments):
    return pathlib.Path(run(HERE / "images.sh", *arguments).strip())


def page(heading, block=0, on=None, **words):
    """Returns the commands of a code block below a heading of the documents.

    `words` replace the words in capitals. With `on`, only the lines count whose comment begins with "on" and these words.
    """
    text = "".join(file.read_text() for file in sorted((HERE / "../../../docs").rglob("*.md")))
    section = re.search(rf"^##+ {re.escape(heading)}\n(.*?)(?=^#+ |\Z)", text, re.M | re.S)
    if not section:
        raise Failure(f"No page in docs has the heading '{heading}'")
    lines = re.findall(r"^```\n(.*?)^```", section[1], re.M | re.S)[block].splitlines()
    commands = "\n".join(line for line in lines if on is None or f"# on {on}" in line)
    for word, value in words.items():
        commands, count = re.subn(rf"\b{word}\b", lambda _: str(value), commands)
        if count == 0:
            raise Failure(f"the commands below '{heading}' do not have the word {word}")
    return commands


def free_port(kind=socket.SOCK_STREAM):
    with socket.socket(socket.AF_INET, kind) as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def ssh(key, port, user, command, *options):
    return run(
        "ssh", "-F", "none", "-i", key, "-p", port, "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null",
        "-o", "LogLevel=error", "-o", "BatchMode=yes", "-o", "ConnectTimeout=60", *options, f"{user}@127.0.0.1", command)


class Server:
    """A Debian with systemd. A subclass has `process`, `boot` and `shell`."""

    process = None

    def ovm(self, arguments):
        return json.loads(self.shell(f"ovm {arguments} -o json"))

    def becomes(self, machine, status):
        def reached():
            found = self.ovm(f"vm show {machine}")
            if found["status"] == "Error":
                raise RuntimeError(f"{machine}: {found.get('cause')}")
            return found if found["status"] == status else None

        return until(f"{machine} to be {status}", reached)

    def agent(self):
        """The process number of the agent, after it answers."""
        until("the agent", lambda: self.shell("ovm pool master"))
        return self.shell("systemctl show --value -p MainPID ovm-agent")

    def go_down(self, how):
        """Runs `systemctl reboot` or `systemctl poweroff`, and waits until the computer is off."""
        # The connection may end before the answer.
        with contextlib.suppress(Failure):
            self.shell(f"systemctl {how}")
        self.process.wait(LIMIT)

    def end(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            self.process.wait()


class Container(Server):
    """Debian's systemd in namespaces of this computer, with a network of its own. It has no Xen, and it is as fast as this computer."""

    def __init__(self, release, work, host="xen1"):
        self.name, self.host, self.root, self.log = f"debian{release}", host, work / host, work / f"{host}.log"
        self.group = pathlib.Path(run("findmnt", "--noheadings", "--types=cgroup2", "--output=TARGET").split()[0], f"{work.name}-{host}")
        run("cp", "-a", image("container", release), self.root)
        (self.root / "etc/hostname").write_text(f"{host}\n")
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 {host}\n")

    def boot(self):
        # The container gets a control group of its own, in the second version of cgroups. It needs no systemd on this computer.
        self.group.mkdir(exist_ok=True)
        enter = 'echo $$ >$0/cgroup.procs; mount -t tmpfs run /run; mount --bind "$(dirname $0)" /sys/fs/cgroup; exec "$@"'
        # Without SYSTEMD_SECCOMP=0, the filter of systemd-nspawn could hide what the filter of the unit does.
        self.process = subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec", enter, self.group, "env", "SYSTEMD_SECCOMP=0", "systemd-nspawn", "--quiet", "--boot",
             "--register=no", "--keep-unit", "--private-network", "--console=read-only", "--link-journal=no", f"--machine={self.host}",
             f"--directory={self.root}"],
            stdin=subprocess.DEVNULL, stdout=self.log.open("a"), stderr=subprocess.STDOUT)

        def booted():
            if self.process.poll() is not None:
                raise RuntimeError(f"systemd-nspawn has ended: {self.log.read_text()[-2000:]}")
            return self.shell("systemctl is-system-running --wait || true").strip() in ("running", "degraded")

        until("systemd", booted, pause=0.2)

    def systemd(self):
        """The process number of the container's systemd on this computer."""
        return run("pgrep", "--parent", self.process.pid, "--exact", "systemd").strip()

    def plug_into(self, other, address):
        """Gives this container a card with a cable to the bridge of the other one."""
        run("ip", "link", "add", "eth0", "netns", self.systemd(), "type", "veth", "peer", "name", self.host, "netns", other.systemd())
        other.shell(f"ip link set {self.host} master xenbr0 up")
        self.shell(f"ip address add {address} dev eth0; ip link set eth0 up")

    def shell(self, commands):
        return run("nsenter", "--all", "--target", self.systemd(), "env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/root",
                   "bash", "-e", "-o", "pipefail", "-c", f"cd; {commands}")

    def end(self):
        super().end()
        if self.group.exists():
            run("find", self.group, "-depth", "-type", "d", "-delete")


class Host(Server):
    """An emulated computer. Its card eth1 has a cable to one other host, and only ssh uses its card eth0."""

    def __init__(self, name, disk, work, cable):
        """`cable` has two UDP ports on loopback: the end of this host, and the other end."""
        self.name, self.disk, self.work, self.cable = name, disk, work, cable
        self.log = work / f"{name}.log"

    @contextlib.contextmanager
    def mounted(self):
        """Mounts the disk while the host is off. Yields its root folder, and a function that runs commands in a chroot there.

        The mount has a namespace of its own. Otherwise each new namespace on this computer would keep the disk mounted.
        """
        holder = subprocess.Popen(["unshare", "--mount", "sh", "-ec", "mount -o loop $0 /mnt; echo; cat; umount /mnt", self.disk],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)

        def chroot(commands):
            enter = 'mount -t proc proc /mnt/proc; mount -t sysfs sys /mnt/sys; mount --rbind /dev /mnt/dev; exec chroot /mnt env -i "$@"'
            return run("nsenter", "--mount", "--target", holder.pid, "unshare", "--mount", "--pid", "--fork", "sh", "-ec", enter, "sh",
                       "PATH=/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive", "bash", "-ec", f"cd /root; {commands}")

        try:
            expect(holder.stdout.readline(), b"\n")
            yield pathlib.Path(f"/proc/{holder.pid}/root/mnt"), chroot
        finally:
            holder.communicate()
        expect(holder.returncode, 0)

    def boot(self):
        self.port = free_port()
        # XenLab/boot.sh explains the CPU and the large frames. The host powers off instead of a reboot, so that the test sees its disk.
        # With -icount, each instruction takes 2 ns of the host's time. Otherwise Xen's scripts would exceed libxl's limit of 40 s.
        qemu = run(HERE / "../XenLab/fix-qemu.py", self.disk.parent / "qemu").strip()
        self.process = subprocess.Popen(
            [qemu, "-accel", "tcg,tb-size=512", "-icount", "shift=1", "-m", "2560", "-nodefaults", "-display", "none", "-no-reboot",
             "-cpu", "qemu64,+svm,+npt,+ssse3,+sse4.1,+sse4.2,+popcnt,-smap,+aes,+pclmulqdq",
             "-serial", f"file:{self.log}", "-kernel", image("loader"), "-device", "virtio-rng-pci",
             "-drive", f"file={self.disk},format=raw,if=virtio,cache=unsafe",
             "-netdev", f"user,id=control,restrict=on,hostfwd=tcp:127.0.0.1:{self.port}-10.0.2.15:22",
             "-device", "virtio-net-pci,netdev=control,romfile=",
             "-netdev", f"socket,id=cable,localaddr=127.0.0.1:{self.cable[0]},udp=127.0.0.1:{self.cable[1]}",
             "-device", f"virtio-net-pci,netdev=cable,romfile=,host_mtu=60000,mac=52:54:00:77:01:0{self.name[-1]}"],
            stdin=subprocess.DEVNULL)

        def booted():
            if self.process.poll() is not None:
                raise RuntimeError(f"QEMU has ended: {self.log.read_text(errors='replace')[-2000:]}")
            return self.shell("systemctl is-system-running --wait || true").strip() in ("running", "degraded")

        until("the boot", booted)

    def shell(self, commands):
        return ssh(self.work / "key", self.port, "root", f"set -e -o pipefail; {commands}",
                   "-o", "ControlMaster=auto", "-o", f"ControlPath={self.work}/{self.name}.ssh", "-o", "ControlPersist=1h")

    def is_clean(self):
        """Whether the host has unmounted its file system before it went off."""
        return "needs_recovery" not in run("dumpe2fs", "-h", self.disk)
