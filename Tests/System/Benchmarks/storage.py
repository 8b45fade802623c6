#!/usr/bin/env python3
"""Measures the storage of a pool of three real agents, and the usual tools in the same run.

usage: storage.py OVM [--gibibytes 10] [--mebibytes 512] [--repeats 3] [--folder /var/tmp] [--only-copies] [--json FILE]

--gibibytes is the size of the template, and --mebibytes that of each image and upload. Templates and imports that share blocks are measured
on XFS, and full copies on ext4. --only-copies leaves out XFS. The file systems are new, on loop devices in --folder, which needs 48 GiB
with the defaults. Needs root, and the packages of `Deploy/install-packages.sh benchmarks`.

All programs take turns, and the storage has its default settings. The pool's results are on the disk when they count. Those of `cp` and
`qemu-img convert` are only in memory, unless the table names `sync`. Prints a table, and writes it as JSON with --json.
"""
import argparse, contextlib, http.client, mmap, os, random, shutil, signal, socket, statistics, subprocess, sys, tempfile, threading
import time, urllib.parse

import bench, ratios
from ratios import bounded, row

MEBIBYTE = 1 << 20
# Name, format, options of qemu-img, whether the goal applies. The pool shares the blocks of the first two, and converts the others. The
# last one shows a conversion that only the disk slows down. No program can write to a disk as fast as to memory.
IMAGES = [
    ("VMDK", "vmdk", [], True),
    ("qcow2", "qcow2", [], True),
    ("compressed VMDK", "vmdk", ["-o", "subformat=streamOptimized"], True),
    ("VHD", "vpc", [], False),
]


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{' '.join(command)}: exit status {done.returncode}\n{done.stdout}{done.stderr}")


def fill(path, mebibytes):
    """Writes data that no tool can leave out. Compression makes it about half as large, as it does with a real system."""
    block = os.urandom(8 * MEBIBYTE).hex().encode()
    with open(path, "r+b" if os.path.exists(path) else "wb") as file:
        for number in range(0, mebibytes, 16):
            # Each block differs, in case that a tool looks for equal ones.
            file.write((number.to_bytes(8, "big") + block[8:])[: (mebibytes - number) * MEBIBYTE])
        os.fsync(file.fileno())


class FileSystem:
    """A file system on a loop device."""

    def __init__(self, folder, mebibytes, kind="xfs"):
        self.path, image = f"{folder}/{kind}", f"{folder}/{kind}.image"
        if shutil.disk_usage(folder).free < mebibytes * MEBIBYTE:
            sys.exit(f"{folder} needs {mebibytes / 1024:.0f} GiB of free space. Name another folder with --folder, or a smaller template.")
        os.mkdir(self.path)
        with open(image, "wb") as file:
            file.truncate(mebibytes * MEBIBYTE)
        # ext4 would fill its tables during the measurement.
        run(f"mkfs.{kind}", "-q", *(["-E", "lazy_itable_init=0,lazy_journal_init=0"] if kind == "ext4" else []), image)
        run("mount", "-o", "loop", image, self.path)
        # Otherwise Linux would keep each block twice, which it does not with a real disk.
        run("losetup", "--direct-io=on", subprocess.check_output(["findmnt", "-no", "SOURCE", self.path], text=True).strip())

    def stop(self):
        run("umount", self.path)


class WebServer:
    """nginx, which stores what a client sends with PUT."""

    def __init__(self, folder):
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        self.root, self.address = f"{folder}/web", f"http://127.0.0.1:{port}"
        os.mkdir(self.root)
        settings = f"{folder}/nginx.conf"
        with open(settings, "w") as file:
            file.write(f"""daemon off; master_process off; pid {folder}/nginx.pid; error_log stderr;
events {{}}
http {{ access_log off; client_max_body_size 0; client_body_temp_path {folder}/web-parts;
  server {{ listen 127.0.0.1:{port}; root {self.root}; location / {{ dav_methods PUT; }} }} }}
""")
        self.process = subprocess.Popen(["nginx", "-e", "stderr", "-c", settings], stderr=subprocess.DEVNULL)
        bench.wait("nginx", lambda: socket.create_connection(("127.0.0.1", port)).close() is None)

    def stop(self):
        self.process.terminate()
        self.process.wait()


class Guest:
    """Writes to its disk as a database in a running machine does: 4 KiB at a time, past the cache, and each write waits for the disk."""

    MEBIBYTES = 64

    def __init__(self, path):
        self.path = path
        fill(path, self.MEBIBYTES)

    def waits(self, work):
        """Writes up to 200 times a second during the work. Returns the milliseconds of each write."""
        os.sync()
        # A disk can be busy with the work before, although `sync` has ended.
        time.sleep(3)
        file, block, found = os.open(self.path, os.O_WRONLY | os.O_DIRECT | os.O_DSYNC), mmap.mmap(-1, 4096), []
        worker = threading.Thread(target=work)
        worker.start()
        try:
            while worker.is_alive():
                begin = time.monotonic()
                os.pwrite(file, block, random.randrange(self.MEBIBYTES * 256) * 4096)
                found.append((time.monotonic() - begin) * 1000)
                time.sleep(max(0, begin + 0.005 - time.monotonic()))
        finally:
            os.close(file)
        return found


class Contest:
    """The work for the pool and for the other tools. Each function returns after the result is complete."""

    def __init__(self, pool, disk, web, options):
        self.pool, self.disk, self.web, self.options, self.number = pool, disk, web, options, 0
        self.pool.ask("POST", "/v1/repositories", {"name": "bench", "path": disk.path})
        self.pool.ask("PATCH", "/v1/repositories/bench", {"overcommitPercent": 10000})
        self.await_repository()

    def await_repository(self):
        bench.wait("the repository", lambda: len(self.pool.ask("GET", "/v1/repositories/bench")["servers"]) == len(self.pool.servers))

    def name(self):
        self.number += 1
        return f"bench{self.number}"

    def other(self):
        """The path of a new file for another tool, on the same file system."""
        return f"{self.disk.path}/{self.name()}"

    def ovm(self, *words):
        run(self.pool.program, *words, "--pool", f"{self.pool.folder}/pool.json")

    def volume(self, **request):
        """Makes a volume, and waits until it is ready."""
        name = request.setdefault("name", self.name())
        self.pool.ask("POST", "/v1/volumes", {"repository": "bench"} | request)
        return self.ready(name)

    def ready(self, name):
        # A new connection for each question would take a third of a processor from the work that is measured.
        with contextlib.closing(bench.Client(self.pool)) as client:
            while (volume := client.send("GET", f"/v1/volumes/{name}?consistency=stale"))["status"] != "ready":
                if volume["status"] == "failed":
                    sys.exit(f"{name}: {volume.get('cause')}")
                time.sleep(0.02)
        return volume

    # Templates

    def prepare_template(self):
        system = self.volume(sizeMiB=self.options.gibibytes * 1024)
        fill(system["path"], system["sizeMiB"])
        self.template = system["path"]
        self.ovm("vm", "create", "origin", "--memory", "64M", "--disk", system["name"])
        self.ovm("template", "create", "origin")

    def new_machine(self):
        self.ovm("vm", "create", self.name(), "--template", "origin")

    def overlay(self):
        run("qemu-img", "create", "-q", "-f", "qcow2", "-b", self.template, "-F", "raw", self.other())

    def full_copy(self):
        copy = self.other()
        run("cp", "--reflink=never", self.template, copy)
        run("sync", copy)
        os.remove(copy)

    # Imports

    def prepare_image(self, kind, options):
        """Uploads a disk image. Returns its name in the pool."""
        raw, image = self.other(), self.other()
        fill(raw, self.options.mebibytes)
        run("qemu-img", "convert", "-f", "raw", "-O", kind, *options, raw, image)
        os.remove(raw)
        name = self.name()
        self.pool.ask("POST", "/v1/volumes", {
            "name": name, "kind": "package", "repository": "bench", "upload": {"bytes": os.path.getsize(image)}})
        address = urllib.parse.urlsplit(bench.wait("an upload", lambda: self.pool.ask("GET", f"/v1/volumes/{name}").get("uploadTo")))
        connection = http.client.HTTPSConnection(address.netloc, context=self.pool.context)
        with open(image, "rb") as file:
            connection.request("PATCH", address.path, file, {
                "Authorization": f"Bearer {self.pool.token}", "Content-Type": "application/offset+octet-stream", "Tus-Resumable": "1.0.0",
                "Upload-Offset": "0", "Content-Length": str(os.path.getsize(image))})
            answer = connection.getresponse()
        if answer.status != 204:
            sys.exit(f"upload: {answer.status} {answer.read().decode()}")
        connection.close()
        os.remove(image)
        return self.ready(name)

    def imported(self, package):
        self.volume(importFrom=package["name"])

    def converted(self, package, kind, is_synced):
        """The result stays, as that of the pool does. The blocks of a deleted file would make the next run faster."""
        raw = self.other()
        run("qemu-img", "convert", "-f", kind, "-O", "raw", package["path"], raw)
        if is_synced:
            run("sync", raw)

    # Uploads

    def prepare_upload(self):
        self.upload = f"{self.options.folder}/upload.iso"
        fill(self.upload, self.options.mebibytes)

    def uploaded(self):
        self.ovm("iso", "upload", self.upload, "--format", "raw", "--name", self.name(), "--repository", "bench")

    def sent_and_summed(self):
        name = self.name()
        run("curl", "-sfT", self.upload, f"{self.web.address}/{name}")
        run("sha256sum", f"{self.web.root}/{name}")
        run("sync", f"{self.web.root}/{name}")
        os.remove(f"{self.web.root}/{name}")


class Copies:
    """The commands that copy all data of a disk, on ext4, and the plain tools for the same work."""

    def __init__(self, pool, disk, options):
        self.pool, self.options, self.number = pool, options, 0
        self.files = f"{disk.path}/files"
        for name in "files", "plain", "second", "target":
            os.mkdir(f"{disk.path}/{name}")
        for name in "plain", "second":
            pool.ask("POST", "/v1/repositories", {"name": name, "path": f"{disk.path}/{name}"})
            pool.ask("PATCH", f"/v1/repositories/{name}", {"overcommitPercent": 10000})
            bench.wait("a repository", lambda: len(pool.ask("GET", f"/v1/repositories/{name}")["servers"]) == len(pool.servers))
        self.target = f"{disk.path}/target"
        self.ovm("vm", "create", "source", "--memory", "64M", "--disk", f"{options.mebibytes}M", "--repository", "plain")
        self.raw = self.path("source-disk1")
        # No two blocks are equal, because restic would store a repeated one only once.
        with open(self.raw, "r+b") as file:
            for _ in range(options.mebibytes):
                file.write(os.urandom(MEBIBYTE // 2).hex().encode())

    def ovm(self, *words):
        run(self.pool.program, *words, "--pool", f"{self.pool.folder}/pool.json")

    def path(self, volume):
        return self.pool.ask("GET", f"/v1/volumes/{volume}")["path"]

    def name(self):
        self.number += 1
        return f"copy{self.number}"

    def file(self):
        return f"{self.files}/{self.name()}"

    def copied(self, source):
        copy = self.file()
        run("cp", source, copy)
        return copy

    def converted(self, source, kind, target, *options):
        image = self.file()
        run("qemu-img", "convert", "-f", kind, "-O", target, *options, source, image)
        return image

    def imported(self, image):
        self.ovm("disk", "import", image, "--name", self.name(), "--repository", "plain")

    def exported(self, kind):
        self.ovm("vm", "export", "source", "--format", kind, "--repository", "plain", "--to", f"{self.file()}.{kind}")

    def cloned(self):
        self.ovm("disk", "clone", "source-disk1", self.name(), "--repository", "plain")

    def moved(self):
        self.ovm("disk", "move", "source-disk1", "--to", "second" if "/plain/" in self.raw else "plain")
        self.raw = self.path("source-disk1")

    def newest(self, ending=""):
        return f"{self.files}/copy{self.number}{ending}"

    def row(self, what, own, rival, other, goal):
        """The pool has the last turn, so its last result can be checked."""
        found = compare(self.options.repeats, other=other, ovm=own)
        return bounded(what, "s", found["ovm"], rival, found["other"], most=goal)

    def tidy(self):
        """Frees the space of the rows so far."""
        for volume in self.pool.ask("GET", "/v1/volumes")["volumes"]:
            if volume["name"].startswith("copy"):
                self.ovm("iso" if volume["kind"] == "iso" else "disk", "delete", volume["name"])
        for name in "plain", "second":
            self.ovm("storage", "empty-bin", name)
        shutil.rmtree(self.files)
        os.mkdir(self.files)

    def imports(self):
        image = self.converted(self.raw, "raw", "qcow2")
        rows = [self.row("import of a qcow2 file", lambda: self.imported(image), "cp, qemu-img convert",
                         lambda: self.converted(self.copied(image), "qcow2", "raw"), 1)]
        run("cmp", self.raw, self.path(f"copy{self.number}"))
        self.exported("ova")
        package = self.newest(".ova")
        run("tar", "-C", self.files, "-xf", package)
        rows.append(self.row("import of an OVA file", lambda: self.imported(package), "cp, qemu-img convert",
                             lambda: self.converted(self.copied(f"{self.files}/source-disk1.vmdk"), "vmdk", "raw"), 1))
        run("cmp", self.raw, self.path(f"copy{self.number}"))
        return rows

    def exports(self):
        rows = [self.row("export as qcow2", lambda: self.exported("qcow2"), "qemu-img convert, cp",
                         lambda: self.copied(self.converted(self.raw, "raw", "qcow2")), 1.2)]
        run("qemu-img", "check", self.newest(".qcow2"))
        run("qemu-img", "compare", "-f", "raw", "-F", "qcow2", self.raw, self.newest(".qcow2"))
        rows.append(self.row("export as OVA", lambda: self.exported("ova"), "qemu-img convert, cp",
                             lambda: self.copied(self.converted(self.raw, "raw", "vmdk", "-o", "subformat=streamOptimized")), 0.5))
        run("tar", "-C", self.files, "-xf", self.newest(".ova"))
        run("qemu-img", "compare", "-f", "raw", "-F", "vmdk", self.raw, f"{self.files}/source-disk1.vmdk")
        return rows

    def disks(self):
        def synced():
            run("sync", self.copied(self.raw))

        def summed():
            run("sha256sum", self.raw)
            self.copied(self.raw)

        def uploaded():
            self.ovm("iso", "upload", self.raw, "--format", "raw", "--name", self.name(), "--repository", "plain")

        rows = [self.row("clone", self.cloned, "cp, sync", synced, 0.7)]
        run("cmp", self.raw, self.path(f"copy{self.number}"))
        return rows + [self.row("move of a stopped disk", self.moved, "cp, sync", synced, 1),
                       self.row("upload of an ISO file", uploaded, "sha256sum, cp", summed, 0.6)]

    def backups(self):
        """Each turn has a target of its own, so each backup is a first one."""
        os.environ.update(RESTIC_PASSWORD="bench", RESTIC_CACHE_DIR=f"{self.options.folder}/restic")
        names = [f"target{turn}" for turn in range(self.options.repeats)]
        for name in names:
            os.mkdir(f"{self.target}/{name}")
            self.ovm("backup", "target", "create", name, f"{self.target}/{name}")
            run("restic", "-r", f"{self.files}/{name}", "init")
        own, other = iter(names), iter(names)
        first = self.row("first backup", lambda: self.ovm("backup", "run", "source", "--to", next(own)), "restic",
                         lambda: run("restic", "-r", f"{self.files}/{next(other)}", "backup", self.raw), 1)
        backup = self.pool.ask("GET", "/v1/backups?vm=source")["backups"][-1]["id"]
        return [first, self.row(
            "restore", lambda: self.ovm("backup", "restore", backup, "--as", f"restored-{self.name()}"), "restic, sync",
            lambda: (run("restic", "-r", f"{self.files}/{names[0]}", "restore", "latest", "--target", self.file()), os.sync()), 1)]

    def disturbance(self):
        """The host is simulated, so a thread writes through a loop device in the place of the machine's guest."""
        self.ovm("vm", "create", "writer", "--memory", "64M", "--disk", f"{Guest.MEBIBYTES}M", "--repository", "plain", "--start")
        device = subprocess.check_output(["losetup", "-f", "--show", "--direct-io=on", self.path("writer-disk1")], text=True).strip()
        image, waits = self.converted(self.raw, "raw", "qcow2"), {}
        works = {"nothing": lambda: time.sleep(3), "a clone": self.cloned, "an import": lambda: self.imported(image)}
        try:
            guest = Guest(device)
            for _ in range(self.options.repeats):
                for name, work in works.items():
                    waits.setdefault(name, []).append(statistics.quantiles(guest.waits(work), n=100, method="inclusive")[-1])
        finally:
            run("losetup", "-d", device)
        self.ovm("vm", "stop", "writer", "--force")
        slow = {name: statistics.median(found) for name, found in waits.items()}
        return [bounded(f"a guest's write beside {name}, p99", "ms", slow[name], "no copy", slow["nothing"], most=2)
                for name in list(works)[1:]]

    def measure(self):
        rows = []
        for part in self.imports, self.exports, self.disturbance, self.disks, self.backups:
            rows += part()
            self.tidy()
        return rows


def seconds(work):
    """Measures one run. Data of the run before must not be on its way to the disk."""
    os.sync()
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def compare(repeats, **works):
    """Runs all of them in turns. A name that ends with `once` is for work that takes very long."""
    times = {name: [] for name in works}
    for turn in range(repeats):
        for name, work in works.items():
            if turn == 0 or not name.endswith("once"):
                times[name].append(seconds(work))
    return {name: statistics.median(found) for name, found in times.items()}


def measure(contest, options):
    """Returns a row for each goal."""
    contest.prepare_template()
    found = compare(options.repeats, ovm=contest.new_machine, overlay=contest.overlay, copy_once=contest.full_copy)
    what = f"{options.gibibytes} GiB template to a disk that is ready"
    rows = [row(what, "s", found["ovm"], "a full copy", found["copy_once"], "under 1 s", found["ovm"] < 1),
            row(what, "s", found["ovm"], "qemu-img create -b", found["overlay"], "under 1 s", found["ovm"] < 1)]
    rate = lambda time: options.mebibytes / time
    for name, kind, image_options, has_goal in IMAGES:
        package = contest.prepare_image(kind, image_options)
        found = compare(
            options.repeats, ovm=lambda: contest.imported(package), synced=lambda: contest.converted(package, kind, True),
            cached=lambda: contest.converted(package, kind, False))
        own, alone = rate(found["ovm"]), rate(found["cached"])
        goal = ("95 %", own >= 0.95 * alone) if has_goal else ("", None)
        rows.append(row(f"import of {name}", "MiB/s", own, "qemu-img convert", alone, *goal))
        rows.append(row(f"import of {name}", "MiB/s", own, "qemu-img convert, sync", rate(found["synced"]), "", None))
    contest.prepare_upload()
    found = compare(options.repeats, ovm=contest.uploaded, curl=contest.sent_and_summed)
    rows.append(row("upload with checksum", "MiB/s", rate(found["ovm"]), "curl to nginx, sha256sum", rate(found["curl"]), "faster",
                    found["ovm"] < found["curl"]))
    return rows


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--gibibytes", type=int, default=10)
    parser.add_argument("--mebibytes", type=int, default=512)
    parser.add_argument("--repeats", type=int, default=3)
    parser.add_argument("--folder", default="/var/tmp")
    parser.add_argument("--only-copies", action="store_true")
    parser.add_argument("--json")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("The storage is measured on a file system of its own, and only root can mount one. Run the command as root.")
    # The file system must be unmounted also if somebody ends this program.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("The measurement was stopped."))
    options.folder, started = tempfile.mkdtemp(prefix="ovm-bench-", dir=options.folder), []
    try:
        # Deleted disks stay in the bin, and so do their blocks. A tenth of the space stays free.
        space = int((options.gibibytes * 2048 + options.mebibytes * (13 * options.repeats + 7)) * 1.1) + 512
        plain = FileSystem(options.folder, options.mebibytes * (8 * options.repeats + 8) + 1024, "ext4")
        started.append(plain)
        if not options.only_copies:
            started.append(FileSystem(options.folder, space))
            started.append(WebServer(started[1].path))
        pool = bench.Pool(os.path.abspath(options.program), options.folder)
        started.append(pool)
        rows = [] if options.only_copies else measure(Contest(pool, started[1], started[2], options), options)
        rows += Copies(pool, plain, options).measure()
        ratios.show(rows)
        ratios.save(options.json, rows)
    finally:
        for one in reversed(started):
            one.stop()
        shutil.rmtree(options.folder, ignore_errors=True)


if __name__ == "__main__":
    main()
