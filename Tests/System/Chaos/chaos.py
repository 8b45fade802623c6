#!/usr/bin/env python3
"""Breaks a pool of real agents and holders for a set time, under the load of clients. Writes the history as JSON lines, and judges it.

The seed decides the order of the faults, their servers and their lengths. It cannot replay the timing of the processes.
"""
import argparse, contextlib, importlib, json, pathlib, random, sys, time

import judge
from faults import CASES, FAULTS, Turn
from servers import PROFILES, Failure, Observer, Site, Writer, enter_namespaces, read_back, wait

FULL_SECONDS = 1800
PAIRS_IN_ROUND = 12

# The decorators in these files add their faults to FAULTS, and their conditions to CONDITIONS.
for subject in sorted(pathlib.Path(__file__).parent.glob("faults_*.py")):
    importlib.import_module(subject.stem)


def rounds(chance):
    """Each fault has its turn before any is repeated."""
    while True:
        rest = [name for name in FAULTS if name not in CASES] + ["pair"] * (PAIRS_IN_ROUND - 1)
        yield from CASES + chance.sample(rest, len(rest))


def play(site, options):
    chance = random.Random(options.seed)
    began = time.monotonic()
    for name in options.faults or rounds(chance):
        if time.monotonic() - began >= options.duration:
            return
        site.spread()
        server = chance.choice(site.servers)
        master = wait("a master", site.master)
        server = master if chance.random() < 0.3 else server
        print(f"{time.monotonic() - began:7.1f} s  {name}: {server.name}{' (master)' * (server is master)}", flush=True)
        play_turn(site, name, FAULTS[name], server, chance)


def play_turn(site, name, act, server, chance):
    site.record("fault", name=name)
    turn = Turn(site, server, random.Random(chance.random()))
    act(turn)
    turn.end_all()
    # The pool may still act on the fault just after the repair.
    time.sleep(2)
    wait(f"the pool to recover from the fault {name}", lambda: site.is_well() and site.are_shares_seen(), 180)
    wait("a read of all tags", lambda: read_back(site))


def judged(site, options, act, is_full=False):
    """Acts under the load of clients. Returns the exit status."""
    site.record("begin", seed=options.seed, lease=site.lease, fence=site.fence, servers=[server.name for server in site.servers],
                disks=site.disks, isFull=is_full)
    clients = [Writer(site, number, options.write_pause) for number in range(site.count)]
    clients += [Observer(site, server) for server in site.servers]
    try:
        act()
    except Failure as failure:
        site.record("failure", cause=str(failure))
    for client in clients:
        client.end()
    with contextlib.suppress(Failure):
        read_back(site)
    site.record("end", protected=site.machines)
    history = site.history()
    with open(options.history, "w") as file:
        file.writelines(json.dumps(event) + "\n" for event in history)
    status = judge.report(history)
    print(f"The history is in {options.history}. The seed was {options.seed}.")
    site.keeps_files = status != 0
    return status


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the path of ovm")
    parser.add_argument("--duration", type=int, default=FULL_SECONDS, help="seconds after which no further fault begins (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--servers", type=int, default=3, choices=range(3, 8))
    parser.add_argument("--profile", default="fast", choices=PROFILES)
    parser.add_argument("--faults", nargs="+", choices=FAULTS, metavar="FAULT", help="only these, once and in this order: " + ", ".join(FAULTS))
    parser.add_argument("--write-pause", type=float, default=0.05, help="seconds between the writes of a client (default: %(default)s)")
    parser.add_argument("--history", default="history.jsonl")
    options = parser.parse_args()
    enter_namespaces()
    print(f"Seed {options.seed}, {options.servers} servers, profile {options.profile}, {options.duration} s", flush=True)
    with Site(options.program, options.servers, options.profile, has_more_shares=True) as site:
        return judged(site, options, lambda: play(site, options), is_full=not options.faults and options.duration >= FULL_SECONDS)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(str(failure))
