#!/usr/bin/env python3
"""Puts real agents and real restic through operations and disasters. After each, it restores the backups that the pool calls good.

The seed decides the order of the steps, their machines, and the sizes and bytes of the disks. The run continues after a finding.
"""
import argparse, contextlib, http.client, itertools, os, random, shutil, sys, tempfile, time
from pathlib import Path

import data_steps_edges, data_steps_files, data_steps_proof  # noqa: F401 (they add their steps to STEPS)
from data_steps import STEPS, Turn
from data_truth import SETTINGS, WORKS, Verdict
from data_world import Site
from servers import Failure, enter_namespaces, run

FULL_SECONDS = 1800
# An audit takes longer with each backup, so a new site begins after this many steps.
STEPS_OF_SITE = 10


def rounds(chance):
    """Each step has its turn in each round. A quarter of them come twice in a row."""
    while True:
        for name in chance.sample(list(STEPS), len(STEPS)):
            yield from [name] * chance.choice([1, 1, 1, 2])


def play(site, names, verdict):
    """Returns the steps that it has taken. A finding ends the site, because later findings could be its results. Lost settings do not."""
    taken = []
    before = verdict.findings.copy()
    site.build()
    turn = Turn(site, verdict)
    for name in names:
        taken.append(name)
        print(f"{time.strftime('%T')}  {name}")
        site.log(f"STEP {name}")
        cause = None
        try:
            STEPS[name](turn)
            turn.auditor.audit()
        except (Failure, OSError, http.client.HTTPException) as failure:
            cause = failure
        verdict.check(WORKS, not cause, cause)
        if (verdict.findings - before).keys() - {SETTINGS}:
            break
    return taken


def reap_orphans():
    """Returns in a child, and stays as init. Without an init, a killed restic stays a zombie, and its lock looks alive."""
    if child := os.fork():
        while True:
            process, status = os.wait()
            if process == child:
                sys.exit(os.waitstatus_to_exitcode(status))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the path of ovm")
    parser.add_argument("--duration", type=int, default=FULL_SECONDS, help="seconds after which no step begins (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--steps", nargs="*", choices=STEPS, metavar="STEP",
                        help="only these, in this order; without a name, each once: " + ", ".join(STEPS))
    options = parser.parse_args()
    enter_namespaces()
    reap_orphans()
    run("ip", "link", "set", "dev", "lo", "up")
    sys.stdout.reconfigure(line_buffering=True)
    print(f"Seed {options.seed}")
    verdict = Verdict()
    deadline = time.monotonic() + options.duration
    names = rounds(random.Random(options.seed)) if options.steps is None else options.steps or STEPS
    names = itertools.takewhile(lambda _: time.monotonic() < deadline, names)
    for seed, first in enumerate(names, options.seed):
        logs = Path(tempfile.mkdtemp(prefix="ovm-data-", dir="/var/tmp"))
        before = verdict.findings.total()
        with contextlib.closing(Site(options.program, logs, random.Random(seed))) as site:
            taken = play(site, itertools.chain([first], itertools.islice(names, STEPS_OF_SITE - 1)), verdict)
        if verdict.findings.total() > before:
            print(f"    The logs are in {logs}. To repeat: --seed {seed} --steps {' '.join(taken)}")
        else:
            shutil.rmtree(logs)
    return verdict.report(is_full=options.steps is None and options.duration >= FULL_SECONDS)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(str(failure))
