"""Empty emulated computers with real firmware, for the ISO file."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import secrets
import shutil
import ssl
import subprocess
import time

from servers import HERE, LIMIT, Failure, run, until

# One second of a computer takes this many real seconds. Otherwise Xen's scripts would exceed their time limits.
SLOWDOWN = int(os.environ.get("SLOWDOWN", 4))
# The clocks of all computers are right at this moment, and then fall behind together.
EPOCH = time.time()
PASSWORD = secrets.token_urlsafe(12)
# XenLab/boot.sh and XenLab/shared.sh explain these options.
FOR_EMULATION = {
    "serial_console": True,
    "xen_options": "bootscrub=0 spec-ctrl=no xpti=0 pv-l1tf=0 timer_slop=5000000",
    "linux_options": "mitigations=off norandmaps xen_timer_slop=12000000 cryptomgr.notests",
}


def slow_time():
    return EPOCH + (time.time() - EPOCH) / SLOWDOWN


class Computer:
    """With BIOS its media are CDs, and with UEFI they are USB sticks. They stay in the computer after the installation."""

    def __init__(self, number, work, iso, cables, has_uefi=False, disks=1):
        """`cables` has a value of QEMU's option -netdev for each card."""
        self.name = f"xen{number}"
        self.ip = f"10.77.0.{number}"
        self.cards = {f"52:54:00:77:0{index}:0{number}": cable for index, cable in enumerate(cables)}
        self.has_uefi = has_uefi
        self.media = [iso]
        self.folder = work / self.name
        self.disk = self.folder / "disk"
        self.process = None
        self.seen = 0
        self.folder.mkdir(exist_ok=True)
        # The file for each serial number.
        self.disks = {}
        # The sync of a mirror writes zeros, which then take no space.
        self.disk_options = ",discard=unmap,detect-zeroes=unmap" if disks > 1 else ""
        self.add_disk("")
        for place in range(2, disks + 1):
            self.add_disk(f"-{place}")
        if has_uefi:
            shutil.copy("/usr/share/OVMF/OVMF_VARS_4M.fd", self.folder / "variables")

    def add_disk(self, suffix):
        file = self.folder / f"disk{suffix}"
        self.disks[f"DISK-{self.name}{suffix}"] = file
        run("truncate", "--size=24G", file)

    def insert_answers(self, **more):
        answers = {"disk": f"DISK-{self.name}", "name": self.name, "cards": list(self.cards), "address": f"{self.ip}/24"}
        answers |= {"password": PASSWORD} | FOR_EMULATION | more
        file = self.folder / f"{self.name}.toml"
        file.write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in answers.items()))
        medium = self.folder / "answers"
        if self.has_uefi:
            run("mformat", "-C", "-f", 1440, "-v", "OVM-ANSWERS", "-i", medium)
            run("mcopy", "-i", medium, file, "::")
        else:
            run("xorrisofs", "-r", "-V", "OVM-ANSWERS", "-o", medium, file)
        self.media[1:] = [medium]

    def devices(self):
        yield from ["-device", "VGA", "-device", "virtio-rng-pci"]
        for index, (serial, file) in enumerate(self.disks.items()):
            yield from ["-drive", f"id=disk{index},file={file},format=raw,if=none,cache=unsafe{self.disk_options}"]
            yield from ["-device", f"virtio-blk-pci,drive=disk{index},serial={serial},bootindex={9 + index}"]
        if self.has_uefi:
            yield from ["-drive", "if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd"]
            yield from ["-drive", f"if=pflash,format=raw,file={self.folder}/variables", "-device", "qemu-xhci"]
        for index, medium in enumerate(self.media):
            drive = "usb-storage" if self.has_uefi else f"ide-cd,bus=ide.{index}"
            yield from ["-drive", f"id=medium{index},file={medium},format=raw,if=none,readonly=on"]
            yield from ["-device", f"{drive},drive=medium{index},bootindex={index}"]
        for index, (mac, cable) in enumerate(self.cards.items()):
            yield from ["-netdev", f"{cable},id=card{index}", "-device", f"virtio-net-pci,netdev=card{index},romfile=,mac={mac}"]

    def switch_on(self):
        """The computer goes off instead of a reboot."""
        clock = time.strftime("%FT%T", time.gmtime(slow_time()))
        slow = {"LD_PRELOAD": "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1", "FAKETIME": f"+0 x{1 / SLOWDOWN}", "NO_FAKE_STAT": "1"}
        qemu = run(HERE / "../XenLab/fix-qemu.py", self.folder.parent / "qemu").strip()
        with (self.folder / "console.log").open("a") as log:
            self.process = subprocess.Popen(
                [qemu, "-machine", "q35", "-accel", "tcg,tb-size=1024", "-m", "2048", "-nodefaults", "-display", "none", "-no-reboot",
                 "-cpu", "qemu64,+svm,+npt,+ssse3,+sse4.1,+sse4.2,+popcnt,-smap,+aes,+pclmulqdq", "-rtc", f"base={clock}",
                 "-serial", "stdio", "-monitor", f"unix:{self.folder}/monitor,server=on,wait=off", *self.devices()],
                stdin=subprocess.PIPE, stdout=log, stderr=log, env=os.environ | slow)

    def console(self):
        return (self.folder / "console.log").read_text(encoding="latin-1")

    def shows(self, pattern):
        """Waits for new text on the serial console, and returns the match."""

        def found():
            is_off = self.process.poll() is not None
            text = self.console()[self.seen:]
            match = re.search(pattern, text, re.S)
            if not match and (is_off or "The installation has failed" in text or text.count("tries again") > 5):
                raise RuntimeError(f"{self.name} does not show {pattern!r}: {text[-2000:]}")
            return match

        match = until(f"{self.name} to show {pattern!r}", found, pause=0.5)
        self.seen += match.end()
        return match

    def press(self, keys):
        os.write(self.process.stdin.fileno(), keys.encode())

    def answer(self, question, text=""):
        self.shows(question)
        self.press(f"{text}\n")

    def await_installation(self):
        # The request for a medium is no refusal, because a stick can appear late.
        if self.shows(r"The installation is complete|(?<!ANSWERS\.)(?<!\r)\r*\n(No disk was changed)")[1]:
            raise RuntimeError(f"{self.name} refuses its answers: {self.console()[-500:]}")
        until("the reboot", lambda: self.process.poll() is not None)

    def banner(self):
        """Returns the address of the web UI, the fingerprint of the certificate, and the server's key."""
        address, fingerprint, key = self.shows(r"is at (https://\S+).*?browser:(.*?)Key.*?([0-9a-f]{64}).*?login:").groups()
        return address, re.sub(r"[\s:]", "", fingerprint).lower(), key

    def end(self):
        if self.process:
            self.process.kill()
            self.process.wait()


class Client:
    """The command line on this computer, with the login of the first administrator."""

    task_options = []

    def __init__(self, program, work, server, key):
        self.program = program
        self.file = work / "pool.json"
        run(program, "login", f"--pool={self.file}", "--name=admin", f"--server={server}", f"--server-key={key}", text=f"{PASSWORD}\n")
        self.login = self.file.read_text()

    def __call__(self, *arguments):
        # The client would replace a forwarded port by the server's own address.
        self.file.write_text(self.login)
        return run(self.program, *arguments, f"--pool={self.file}")

    def await_guest(self, machine):
        until("the guest", lambda: self.has_booted(machine), pause=15)

    def has_booted(self, machine):
        return "GUEST count=" in self("vm", "console", machine, "--log")

    def import_template(self, image, repository):
        self("template", "import", image, "--name=tiny", "--type=pvh", f"--repository={repository}")

    def start_guest(self, image, server):
        self.import_template(image, f"{server}-local")
        self("vm", "create", "guest", "--template=tiny", "--memory=192M", f"--repository={server}-local", "--start", *self.task_options)
        self.await_guest("guest")


class ForwardedClient(Client):
    """For a server behind a forwarded port on loopback. The command line uploads and follows tasks at the own address of a server."""

    task_options = ["--no-wait"]

    def __init__(self, program, work, server, key):
        super().__init__(program, work, server, key)
        self.server = server

    def request(self, method, path, body, headers=None):
        headers = {"Authorization": "Bearer " + json.loads(self.login)["session"], "Content-Type": "application/json"} | (headers or {})
        connection = http.client.HTTPSConnection(self.server, timeout=LIMIT, context=ssl._create_unverified_context())
        with contextlib.closing(connection):
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            text = answer.read().decode()
        if answer.status >= 300:
            raise Failure(f"{method} {path} has the status {answer.status}: {text}")
        return json.loads(text or "{}")

    def has_booted(self, machine):
        """No command follows the tasks, so this check reports their failure. `until` does not repeat after a RuntimeError."""
        for task in self.request("GET", "/v1/tasks", None)["tasks"]:
            if task["target"] == machine and task["status"] == "failed":
                raise RuntimeError(f"The task {task['kind']} of {machine} has failed. {task.get('cause', '')}")
        return super().has_booted(machine)

    def await_ready(self, path):
        until(path, lambda: self.request("GET", path, None)["status"] in ("ready", "failed"))

    def import_template(self, image, repository):
        content = pathlib.Path(image).read_bytes()
        volume = {"name": "image", "kind": "package", "repository": repository, "upload": {"bytes": len(content)}}
        task = self.request("POST", "/v1/volumes", json.dumps(volume))["task"]
        until("the start of the upload", lambda: self.request("GET", f"/v1/uploads/{task}", None))
        self.request("PATCH", f"/v1/uploads/{task}", content, {"Content-Type": "application/offset+octet-stream", "Upload-Offset": "0"})
        self.await_ready("/v1/volumes/image")
        self.request("POST", "/v1/templates", json.dumps({"name": "tiny", "fromPackage": "image", "domainType": "pvh"}))
        self.await_ready("/v1/templates/tiny")
