#!/usr/bin/env python3
"""Measures `ovm vm ls` in large pools, from the start of the command to its end.

usage: lists.py PROGRAM [--machines 3000] [--waiting 8000] [--repeats 7] [--json FILE]

First the table and the JSON of machines that are off. Then two pools with the same number of machines take turns. In one they are off. In
the other they wait for their start, because all servers are in maintenance.
"""
import argparse
import contextlib
import os
import statistics
import subprocess
import tempfile
import time

import bench
import ratios

# The goal is the same cost as when none waits. The rest allows for noise.
SAME = 1.2


@contextlib.contextmanager
def running(program):
    with tempfile.TemporaryDirectory(prefix="ovm-bench-") as folder:
        pool = bench.Pool(program, folder)
        try:
            yield pool
        finally:
            pool.stop()


def listing(pool, *words):
    """Returns the milliseconds of one command, and its output."""
    began = time.monotonic()
    text = subprocess.check_output([pool.program, "vm", "ls", *words], env=os.environ | {"OVM_POOL": f"{pool.folder}/pool.json"})
    return (time.monotonic() - began) * 1000, text


def after_change(pool):
    """A pool keeps more of its last list while nothing changes."""
    pool.ask("PATCH", "/v1/vms/bench", {"description": str(time.time_ns())})
    return listing(pool)[0]


def idle_master(pool):
    """Returns the master's share of a processor in percent, while nobody asks."""
    master = pool.master()
    pid = next(server["pid"] for server in pool.servers if server["name"] == master)
    before, began = bench.processor_seconds(pid), time.monotonic()
    time.sleep(3)
    return 100 * (bench.processor_seconds(pid) - before) / (time.monotonic() - began)


def measure_forms(pool, options):
    bench.fill(pool, options.machines)
    turns = [(listing(pool)[0], listing(pool, "-o", "json")[0]) for _ in range(options.repeats)]
    times = dict(zip(("table", "JSON"), map(statistics.median, zip(*turns, strict=True)), strict=True))
    what = f"vm ls with {options.machines:,} machines"
    return [ratios.bounded(f"{what}, {form}", "ms", own, "the goal for 3,000", 250, most=1) for form, own in times.items()]


def measure_waiting(quiet, crowded, options):
    bench.fill(quiet, options.waiting)
    for server in crowded.servers:
        crowded.ask("PUT", f"/v1/servers/{server['name']}/maintenance")
    created = bench.fill(crowded, options.waiting, start=True)
    pools = (quiet, crowded)
    first = [listing(pool) for pool in pools]
    assert first[1][1].count(b"waiting to start") == created, "some machines do not wait"
    rows = {("the first vm ls", "ms"): [milliseconds for milliseconds, _ in first]}
    cases = {("vm ls after a change", "ms"): after_change, ("vm ls without a change", "ms"): lambda pool: listing(pool)[0],
             ("a core of the idle master", "%"): idle_master}
    for name, case in cases.items():
        turns = [[case(pool) for pool in pools] for _ in range(options.repeats)]
        rows[name] = [statistics.median(found) for found in zip(*turns, strict=True)]
    return [ratios.bounded(f"{name}, {options.waiting:,} machines wait", unit, waiting, "none waits", off, most=SAME)
            for (name, unit), (off, waiting) in rows.items()]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--machines", type=int, default=3000)
    parser.add_argument("--waiting", type=int, default=8000)
    parser.add_argument("--repeats", type=int, default=7)
    parser.add_argument("--json")
    options = parser.parse_args()
    if options.waiting < options.machines:
        parser.error("--waiting must be at least --machines, because the same pool grows")
    program = os.path.abspath(options.program)
    with running(program) as quiet:
        rows = measure_forms(quiet, options)
        with running(program) as crowded:
            rows += measure_waiting(quiet, crowded, options)
    ratios.show(rows)
    ratios.save(options.json, rows)


if __name__ == "__main__":
    main()
