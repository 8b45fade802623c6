#!/usr/bin/env python3
"""Measures backups and snapshots of a pool of three real agents on XFS, and restic and borg on the same image file.

usage: backup.py OVM [--mebibytes 20480] [--seconds 10] [--folder /var/tmp] [--only-restore] [--json FILE]

--mebibytes is the size of the disk for the daily backup. Those for the snapshot and the restore have half of it, and the template a
twentieth. The repository and the targets are two new XFS file systems on loop devices in --folder, which needs 55 GiB with the defaults.
Needs root, and the packages of `Deploy/install-packages.sh benchmarks`.

All programs have their default settings, and encrypt. The bytes that they read are counted at the loop device, with an empty cache. The
large disk repeats most of its data. That shortens the first backups, which are not measured. The hosts are simulated, so the guest is a
thread that writes to the disk's file. Its waits lack the time that `dmsetup` takes. Prints a table, and writes it as JSON with --json.

Simulated hosts have no `dm-era`, so these disks keep a clone as their base. The suite `bench-changes` measures the record of writes.
"""
import argparse, glob, mmap, os, random, shutil, signal, subprocess, sys, tempfile, time

import bench, ratios, storage
from ratios import bounded as row
from storage import MEBIBYTE, run

PIECE = 4 * MEBIBYTE
CLONES = 10


def files(folder):
    return [f"{parent}/{name}" for parent, _, names in os.walk(folder) for name in names]


def change(path, share):
    """Writes 64 KiB of new data into this share of the pieces."""
    pieces = os.path.getsize(path) // PIECE
    with open(path, "r+b") as file:
        for piece in random.sample(range(pieces), max(1, round(pieces * share))):
            file.seek(piece * PIECE + random.randrange(64) * 65536)
            file.write(os.urandom(65536))
        os.fsync(file.fileno())


def guest_waits(path, goes_on):
    """Writes 4 KiB at a time to random places, past the cache. Returns the seconds of each write."""
    file, block, waits = os.open(path, os.O_WRONLY | os.O_DIRECT | os.O_DSYNC), mmap.mmap(-1, 4096), []
    blocks = os.path.getsize(path) // 4096
    try:
        while goes_on():
            begin = time.monotonic()
            os.pwrite(file, block, random.randrange(blocks) * 4096)
            waits.append(time.monotonic() - begin)
    finally:
        os.close(file)
    return waits


class Contest:
    def __init__(self, pool, disk, targets, options):
        self.pool, self.disk, self.targets, self.options = pool, disk, targets, options
        self.device = os.path.basename(subprocess.check_output(["findmnt", "-no", "SOURCE", disk.path], text=True).strip())
        self.pool.ask("POST", "/v1/repositories", {"name": "bench", "path": disk.path})
        self.pool.ask("PATCH", "/v1/repositories/bench", {"overcommitPercent": 10000})
        self.await_repository()
        os.environ.update(
            RESTIC_REPOSITORY=f"{targets.path}/restic", RESTIC_PASSWORD="bench", RESTIC_CACHE_DIR=f"{options.folder}/restic",
            BORG_REPO=f"{targets.path}/borg", BORG_PASSPHRASE="bench", BORG_BASE_DIR=f"{options.folder}/borg")

    def await_repository(self):
        bench.wait("the repository", lambda: len(self.pool.ask("GET", "/v1/repositories/bench")["servers"]) == len(self.pool.servers))

    def command(self, *words):
        return [self.pool.program, *words, "--pool", f"{self.pool.folder}/pool.json"]

    def ovm(self, *words):
        run(*self.command(*words))

    def target(self, name):
        os.mkdir(f"{self.targets.path}/{name}")
        self.ovm("backup", "target", "create", name, f"{self.targets.path}/{name}")

    def back_up(self, machine, target):
        self.ovm("backup", "run", machine, "--to", target)

    def machine(self, name, mebibytes):
        """Creates a machine with one full disk, and returns the path of the disk."""
        self.ovm("vm", "create", name, "--memory", "64M", "--disk", f"{mebibytes}M", "--repository", "bench")
        storage.fill(self.path(name), mebibytes)
        return self.path(name)

    def path(self, machine):
        return self.pool.ask("GET", f"/v1/volumes/{machine}-disk1")["path"]

    def read_and_time(self, work):
        """Returns the mebibytes that the work reads from the repository, and its seconds."""
        os.sync()
        for path in files(self.disk.path):
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        sectors = lambda: int(open(f"/sys/block/{self.device}/stat").read().split()[2])
        before = sectors()
        seconds = storage.seconds(work)
        return (sectors() - before) * 512 / MEBIBYTE, seconds

    def daily(self):
        path = self.machine("daily", self.options.mebibytes)
        self.target("daily")
        run("restic", "init")
        run("borg", "init", "--encryption", "repokey")
        works = {
            "ovm": lambda: self.back_up("daily", "daily"), "restic": lambda: run("restic", "backup", path),
            "borg": lambda: run("borg", "create", f"::{time.monotonic_ns()}", path)}
        self.ovm("vm", "start", "daily")
        for work in works.values():
            work()
        change(path, 0.01)
        # After this, only the disk can know what has changed.
        self.ovm("vm", "stop", "daily", "--force")
        self.pool.restart()
        self.await_repository()
        self.ovm("vm", "start", "daily")
        found = {name: self.read_and_time(work) for name, work in works.items()}
        what = f"daily backup of {self.options.mebibytes / 1024:g} GiB"
        return [row(f"{what}: read", "MiB", found["ovm"][0], rival, found[rival][0], most=0.05) for rival in ("restic", "borg")] + [
            row(f"{what}: time", "s", found["ovm"][1], "borg", found["borg"][1], most=0.25),
            row(f"{what}: time", "s", found["ovm"][1], "restic", found["restic"][1])]

    def clones(self):
        """Each clone has changed 1 % of its pieces. No two blocks of the template are equal."""
        mebibytes = max(64, self.options.mebibytes // 20)
        with open(self.machine("origin", mebibytes), "r+b") as file:
            for _ in range(mebibytes):
                file.write(os.urandom(MEBIBYTE))
        self.ovm("template", "create", "origin")
        self.target("clones")
        sizes = []
        for name in (f"clone{number}" for number in range(CLONES)):
            self.ovm("vm", "create", name, "--template", "origin")
            change(self.path(name), 0.01)
            self.back_up(name, "clones")
            sizes.append(sum(map(os.path.getsize, files(f"{self.targets.path}/clones"))) / MEBIBYTE)
        return [row(f"space for the backups of {CLONES} clones", "MiB", sizes[-1], "one of them", sizes[0], most=1.5)]

    def one_file(self):
        """The disk is full of old data, with ext4 on top. restic's cache is that of a server which has never seen the target."""
        path, tree, content = self.path("daily"), f"{self.options.folder}/tree", os.urandom(20_000)
        os.makedirs(f"{tree}/home/anna/letters")
        with open(f"{tree}/home/anna/letters/offer", "wb") as file:
            file.write(content)
        self.ovm("vm", "stop", "daily", "--force")
        run("mke2fs", "-qF", "-t", "ext4", "-E", "nodiscard", "-d", tree, path)
        self.back_up("daily", "daily")
        backup = self.pool.ask("GET", "/v1/backups?vm=daily")["backups"][-1]
        for cache in glob.glob(f"{self.pool.folder}/**/backup/cache", recursive=True):
            shutil.rmtree(cache)
        wanted = f"/{backup['disks'][0]['name']}/home/anna/letters/offer"
        seconds = storage.seconds(lambda: self.ovm("backup", "download", backup["id"], wanted, "--to", f"{tree}/copy"))
        with open(f"{tree}/copy", "rb") as file:
            if file.read() != content:
                sys.exit("The file from the backup has wrong bytes.")
        return [row(f"one file from a backup of {self.options.mebibytes / 1024:g} GiB", "s", seconds, "the limit", 10, most=1)]

    def restore(self):
        """No two blocks are equal, because restic would load a repeated blob only once. Both times end when the disk has the data."""
        mebibytes = self.options.mebibytes // 2
        path = self.machine("saved", mebibytes)
        with open(path, "r+b") as file:
            for _ in range(mebibytes):
                file.write(os.urandom(MEBIBYTE // 2).hex().encode())
        self.target("saved")
        self.back_up("saved", "saved")
        backup = self.pool.ask("GET", "/v1/backups?vm=saved")["backups"][-1]["id"]
        repository = f"{self.targets.path}/whole"
        run("restic", "-r", repository, "init")
        run("restic", "-r", repository, "backup", path)

        def seconds(*command):
            os.sync()
            for pack in files(self.targets.path):
                with open(pack, "rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            return storage.seconds(lambda: (run(*command), os.sync()))

        other = seconds("restic", "-r", repository, "restore", "latest", "--target", f"{self.disk.path}/whole")
        shutil.rmtree(f"{self.disk.path}/whole")
        shutil.rmtree(repository)
        own = seconds(*self.command("backup", "restore", backup, "--as", "restored"))
        run("cmp", path, self.pool.ask("GET", "/v1/vms/restored")["disks"][0]["path"])
        for name in "saved", "restored":
            self.ovm("vm", "delete", name, "--disks")
        # The pool of the demonstration has a template in another repository.
        bench.wait("the deletion", lambda: all(one["repository"] != "bench" for one in self.pool.ask("GET", "/v1/volumes")["volumes"]))
        self.ovm("storage", "empty-bin", "bench")
        return [row(f"restore of {mebibytes / 1024:g} GiB", "s", own, "restic", other, most=1)]

    def rate(self, path):
        """Returns a guest's writes in a second."""
        os.sync()
        end = time.monotonic() + self.options.seconds
        return len(guest_waits(path, lambda: time.monotonic() < end)) / self.options.seconds

    def stalled(self):
        """After each backup the disk shares its blocks with a base, which costs a guest time also without a stall. So there are two rows."""
        mebibytes = max(64, self.options.mebibytes // 20)
        self.target("stalled")
        paths = {name: self.machine(name, mebibytes) for name in ("never", "normal", "stalled")}
        for name in paths:
            self.ovm("vm", "start", name)
        for name in ("normal", "stalled"):
            self.back_up(name, "stalled")
        rates = {name: self.rate(paths[name]) for name in ("never", "normal")}
        run("fsfreeze", "--freeze", self.targets.path)
        try:
            backup = subprocess.Popen(self.command("backup", "run", "stalled", "--to", "stalled"), stdout=subprocess.DEVNULL)
            bench.wait("restic", self.is_restic_stalled)
            own = self.rate(paths["stalled"])
            if backup.poll() is not None:
                sys.exit("The backup has ended although its target was frozen.")
        finally:
            run("fsfreeze", "--unfreeze", self.targets.path)
        if backup.wait():
            sys.exit("The backup has failed after the stall.")
        what = "a guest's writes, target stalled"
        return [row(what, "1/s", own, "after a backup", rates["normal"], least=0.9), row(what, "1/s", own, "without backups", rates["never"])]

    def is_restic_stalled(self):
        """Whether a thread of the pool's `restic backup` waits in the kernel."""
        for process in filter(str.isdigit, os.listdir("/proc")):
            words = open(f"/proc/{process}/cmdline").read()
            if self.pool.folder in words and "--ignore-inode" in words:
                states = (open(f"/proc/{process}/task/{task}/stat").read() for task in os.listdir(f"/proc/{process}/task"))
                return any(") D " in state for state in states)

    def snapshot(self):
        mebibytes = self.options.mebibytes // 2
        path = self.machine("snapped", mebibytes)
        self.ovm("vm", "start", "snapped")
        os.sync()
        snapshot = subprocess.Popen(self.command("snapshot", "create", "snapped"), stdout=subprocess.DEVNULL)
        longest = max(guest_waits(path, lambda: snapshot.poll() is None))
        if snapshot.returncode:
            sys.exit("The snapshot has failed.")
        return [row(f"snapshot of {mebibytes / 1024:g} GiB: longest wait", "s", longest, "the limit", 0.5, most=1)]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--mebibytes", type=int, default=20480)
    parser.add_argument("--seconds", type=int, default=10)
    parser.add_argument("--folder", default="/var/tmp")
    parser.add_argument("--only-restore", action="store_true")
    parser.add_argument("--json")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("Backups are measured on file systems of their own, and only root can mount one. Run the command as root.")
    # The file systems must be unmounted also if somebody ends this program.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("The measurement was stopped."))
    options.folder, started = tempfile.mkdtemp(prefix="ovm-bench-", dir=options.folder), []
    try:
        os.mkdir(f"{options.folder}/targets")
        started.append(storage.FileSystem(options.folder, options.mebibytes * 2 + 2048))
        started.append(storage.FileSystem(f"{options.folder}/targets", options.mebibytes + 1024))
        started.append(bench.Pool(os.path.abspath(options.program), options.folder))
        contest = Contest(started[2], started[0], started[1], options)
        rows = contest.restore()
        if not options.only_restore:
            rows += contest.daily() + contest.one_file() + contest.clones() + contest.stalled() + contest.snapshot()
        ratios.show(rows)
        ratios.save(options.json, rows)
    finally:
        for one in reversed(started):
            one.stop()
        shutil.rmtree(options.folder, ignore_errors=True)


if __name__ == "__main__":
    main()
