#!/usr/bin/env python3
"""Measures clones and backups of a pool of three real agents on a tiny real Ceph, and `rbd clone` in the same run.

usage: ceph.py OVM [--mebibytes 1024] [--json FILE]

The disk has 10 GiB. --mebibytes of it have data, which Ceph keeps in memory. The OSD counts the bytes that a backup reads. The hosts are
simulated, so each attachment starts a FUSE export, which takes longer than the kernel. Needs root.
"""
import argparse, contextlib, glob, json, os, random, shutil, signal, statistics, subprocess, sys, tempfile, time

import bench, ratios, storage
from backup import PIECE
from ratios import bounded as row
from storage import MEBIBYTE, run

MONITOR = "127.0.0.1:9789"
# An agent ends its client of Ceph after 10 s without a call.
PAUSE = 11


def sent_mebibytes():
    return json.loads(subprocess.check_output(["ceph", "tell", "osd.0", "perf", "dump"]))["osd"]["op_out_bytes"] / MEBIBYTE


def write(image, pieces, length, byte):
    run("qemu-io", "-f", "raw", *(word for piece in pieces for word in ("-c", f"write -P {byte} {piece * PIECE} {length}")), f"rbd:{image}")


def measure(pool, folder, mebibytes):
    def ovm(*words):
        run(pool.program, *words, "--pool", f"{pool.folder}/pool.json")

    ovm("storage", "create", f"ceph://{MONITOR}/vms", "--user", "ovm", "--key-file", f"{folder}/ceph/ovm.key")
    bench.wait("the repository", lambda: len(pool.ask("GET", "/v1/repositories/vms")["servers"]) == len(pool.servers))
    ovm("vm", "create", "origin", "--memory", "64M", "--disk", "10G", "--repository", "vms")
    image = "vms/" + os.path.basename(pool.ask("GET", "/v1/volumes/origin-disk1")["path"])
    pieces = range(mebibytes * MEBIBYTE // PIECE)
    write(image, pieces, PIECE, 1)

    os.mkdir(f"{folder}/target")
    ovm("backup", "target", "create", "daily", f"{folder}/target")
    ovm("backup", "run", "origin", "--to", "daily")
    write(image, random.sample(pieces, max(1, round(len(pieces) / 100))), 65536, 2)
    before = sent_mebibytes()
    ovm("backup", "run", "origin", "--to", "daily")
    read = sent_mebibytes() - before

    run("rbd", "snap", "create", f"{image}@bench")
    ovm("template", "create", "origin")
    own, other = [], []
    for turn in range(5):
        own.append(storage.seconds(lambda: ovm("vm", "create", f"clone{turn}", "--template", "origin")))
        other.append(storage.seconds(lambda: run("rbd", "clone", "--rbd-default-clone-format", "2", f"{image}@bench", f"vms/other{turn}")))
    first = []
    for turn in range(3):
        time.sleep(PAUSE)
        first.append(storage.seconds(lambda: ovm("vm", "create", f"first{turn}", "--template", "origin")))
    return [
        row("Ceph: disk from a template of 10 GiB", "s", statistics.median(own), "rbd clone", statistics.median(other), most=2),
        row("Ceph: the same after a pause", "s", statistics.median(first), "rbd clone", statistics.median(other), most=2),
        row("Ceph: daily backup, 1 % changed: read", "MiB", read, "the disk's data", mebibytes, most=0.05)]


def end_exports(folder):
    """Devices outlive their agents."""
    for file in glob.glob(f"{folder}/**/ceph-*.devices/*.pid", recursive=True):
        if subprocess.run(["fusermount3", "-uz", file.removesuffix(".pid")]).returncode == 0:
            with contextlib.suppress(OSError):
                os.kill(int(open(file).read()), signal.SIGKILL)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--mebibytes", type=int, default=1024)
    parser.add_argument("--json")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("The measurement was stopped."))
    with contextlib.ExitStack() as stack:
        folder = tempfile.mkdtemp(prefix="ovm-bench-", dir="/var/tmp")
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        os.environ.update(CEPH_CONF=f"{folder}/ceph/ceph.conf", CEPH_WATCH_INPUT="1")
        script = f"{os.path.dirname(os.path.abspath(__file__))}/../Ceph/tiny-ceph.sh"
        cluster = stack.enter_context(subprocess.Popen([script, MONITOR, f"{folder}/ceph"], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not cluster.stdout.readline():
            sys.exit("Ceph has not started. Run Deploy/install-packages.sh.")
        stack.callback(end_exports, folder)
        pool = bench.Pool(os.path.abspath(options.program), folder)
        stack.callback(pool.stop)
        rows = measure(pool, folder, options.mebibytes)
    ratios.show(rows)
    ratios.save(options.json, rows)


if __name__ == "__main__":
    main()
