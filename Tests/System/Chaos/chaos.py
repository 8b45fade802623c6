#!/usr/bin/env python3
"""Breaks a pool of real agents and holders for a set time, under the load of clients. Writes the history as JSON lines, and judges it.

The seed decides the order of the faults, their servers and their lengths. It cannot replay the timing of the processes.
"""
import argparse, contextlib, json, random, signal, sys, time

import judge
from servers import PROFILES, Failure, Site, Writer, enter_namespaces, read_back, wait

FAULTS = {}


def fault(function):
    """A fault is a generator. It breaks something, yields the seconds for which that lasts, and repairs it."""
    FAULTS[function.__name__.replace("_", "-")] = contextlib.contextmanager(function)
    return function


class Turn:
    """One fault, with the server that it hits."""

    def __init__(self, site, name, server, chance):
        self.site, self.name, self.server, self.chance = site, name, server, chance
        self.all, self.others = site.servers, [other for other in site.servers if other is not server]
        # Long enough for a wrong decision to show.
        self.long = site.fence + chance.uniform(3, 6)
        # Around the end of the lease and the decision to fence, where the races are.
        self.critical = chance.uniform(site.lease - 1, site.fence + 3)

    def begin(self, may_end=(), may_freeze=()):
        self.site.record("fault", name=self.name, server=self.server.name, mayEnd=[server.name for server in may_end],
                         mayFreeze=[server.name for server in may_freeze])

    def cut(self, side, rest):
        for ones, others in ((side, rest), (rest, side)):
            for one in ones:
                one.drop(others)

    def cut_all(self):
        for server in self.all:
            server.drop([other for other in self.all if other is not server])

    def repair(self):
        for server in self.all:
            server.accept_all()
            server.set_storage_cut(False)

    def await_failover(self):
        """The machines must start elsewhere while the fault lasts."""
        wait(f"the machines of {self.server.name} to start elsewhere", lambda: all(
            machine["status"] == "Running" and machine["server"] != self.server.name for machine in self.site.list_machines()),
            self.site.fence + 30)


# Faults that the machines must not notice

@fault
def kill_agent(turn):
    turn.begin()
    turn.server.end("agent")
    yield turn.long
    turn.server.start("agent")


@fault
def stop_agent(turn):
    turn.begin()
    turn.server.send(signal.SIGSTOP, "agent")
    yield turn.long
    turn.server.send(signal.SIGCONT, "agent")


@fault
def restart_agent(turn):
    turn.begin()
    turn.server.end("agent", number=signal.SIGTERM)
    yield turn.critical
    turn.server.start("agent")


@fault
def kill_all_agents(turn):
    turn.begin()
    for server in turn.all:
        server.end("agent")
    yield turn.long
    for server in turn.all:
        server.start("agent")


@fault
def kill_holder(turn):
    turn.begin()
    turn.server.end("holder")
    turn.server.start("holder")
    yield turn.long


@fault
def kill_agent_and_holder(turn):
    turn.begin()
    turn.server.end("agent", "holder")
    turn.server.start("holder")
    yield turn.long
    turn.server.start("agent")


@fault
def cut_network(turn):
    turn.begin()
    turn.cut([turn.server], turn.others)
    yield turn.long
    turn.repair()


@fault
def cut_one_way(turn):
    turn.begin()
    if turn.chance.random() < 0.5:
        turn.server.drop(turn.others, only_calls=True)
    else:
        for other in turn.others:
            other.drop([turn.server], only_calls=True)
    yield turn.long
    turn.repair()


@fault
def cut_one_link(turn):
    turn.begin()
    turn.cut([turn.server], [turn.chance.choice(turn.others)])
    yield turn.long
    turn.repair()


@fault
def cut_all_networks(turn):
    turn.begin()
    turn.cut_all()
    yield turn.long
    turn.repair()


@fault
def cut_storage(turn):
    turn.begin()
    turn.server.set_storage_cut(True)
    yield turn.long
    turn.repair()


@fault
def cut_all_storage(turn):
    turn.begin()
    for server in turn.all:
        server.set_storage_cut(True)
    yield turn.long
    turn.repair()


@fault
def slow_disk(turn):
    turn.begin()
    turn.server.set_disk_slow(True)
    yield turn.long
    turn.server.set_disk_slow(False)


def fill_disks(turn, servers):
    turn.begin()
    before = {server: server.count_halts() for server in servers}
    for server in servers:
        server.set_disk_full(True)
    # SQLite first reuses the blocks of its files. The last agent of a pool has nothing to write any more.
    needed = min(len(servers), (len(turn.all) + 1) // 2)
    wait("the full disks to halt their agents", lambda: sum(server.count_halts() > before[server] for server in servers) >= needed, 300)
    yield turn.long
    for server in servers:
        server.set_disk_full(False)
        server.end("agent", number=signal.SIGTERM)
        server.start("agent")


@fault
def full_disk(turn):
    yield from fill_disks(turn, [turn.server])


@fault
def halt_all_agents(turn):
    yield from fill_disks(turn, turn.all)


@fault
def old_directory(turn):
    server = turn.server
    old, new = f"{server.records}/old", f"{server.records}/new"
    turn.begin()
    server.end("agent")
    server.move_state(server.data, old)
    server.start("agent")
    time.sleep(3)
    server.end("agent")
    server.move_state(server.data, new)
    server.move_state(old, server.data)
    server.start("agent")
    yield turn.long
    with contextlib.suppress(OSError):
        if turn.site.request(turn.site.connect(server, timeout=5), "GET", "/v1/vms")[0] == 200:
            raise Failure(f"The agent of {server.name} works with an old copy of its data directory.")
    server.end("agent")
    server.move_state(new, server.data)
    server.start("agent")


# Faults that freeze machines, and must destroy none

@fault
def cut_everything(turn):
    turn.begin(may_freeze=turn.all)
    for server in turn.all:
        server.set_storage_cut(True)
    turn.cut_all()
    yield turn.long
    # The next holder must take over the freeze.
    turn.server.end("holder")
    turn.server.start("holder")
    turn.repair()


# Faults after which machines may start elsewhere

@fault
def power_cut(turn):
    turn.begin(may_end=[turn.server])
    turn.server.power_off()
    yield 0
    turn.await_failover()
    turn.server.power_on()


@fault
def short_power_cut(turn):
    turn.begin(may_end=[turn.server])
    turn.server.power_off()
    yield turn.critical
    turn.server.power_on()


@fault
def power_cut_of_all(turn):
    turn.begin(may_end=turn.all)
    for server in turn.all:
        server.power_off()
    yield 1
    for server in turn.all:
        server.power_on()


@fault
def isolate(turn):
    turn.begin(may_end=[turn.server])
    turn.server.set_storage_cut(True)
    turn.cut([turn.server], turn.others)
    yield 0
    turn.await_failover()
    turn.repair()


@fault
def isolate_briefly(turn):
    turn.begin(may_end=[turn.server])
    turn.server.set_storage_cut(True)
    turn.cut([turn.server], turn.others)
    yield turn.critical
    turn.repair()


@fault
def stall(turn):
    turn.begin(may_end=[turn.server])
    turn.server.send(signal.SIGSTOP, "agent", "holder")
    yield turn.critical
    turn.server.send(signal.SIGCONT, "agent", "holder")


@fault
def stop_holder(turn):
    turn.begin(may_end=[turn.server])
    turn.server.send(signal.SIGSTOP, "holder")
    yield turn.critical
    turn.server.send(signal.SIGCONT, "holder")


@fault
def storm(turn):
    """Three faults at once, during a migration. Any machine may be lost, but none may run twice."""
    turn.begin(may_end=turn.all)
    with contextlib.suppress(Failure):
        turn.site.ask("POST", f"/v1/vms/{turn.chance.choice(turn.site.machines)}/migrate", {})
    parts = ["kill-agent", "stop-agent", "cut-one-way", "cut-storage", "slow-disk", "short-power-cut", "isolate-briefly", "stall"]
    with contextlib.ExitStack() as faults:
        for name in turn.chance.sample(parts, 3):
            time.sleep(turn.chance.expovariate(2))
            faults.enter_context(FAULTS[name](Turn(turn.site, name, turn.chance.choice(turn.all), turn.chance)))
        yield turn.critical


def play(site, options):
    chance, began, names = random.Random(options.seed), time.monotonic(), []
    while time.monotonic() - began < options.duration:
        # Each fault has its turn before any is repeated.
        names = names or chance.sample(options.faults, len(options.faults))
        name, server, hits_master = names.pop(), chance.choice(site.servers), chance.random() < 0.3
        master = wait("a master", site.master)
        server = master if hits_master else server
        print(f"{time.monotonic() - began:7.1f} s  {name}: {server.name}{' (master)' * (server is master)}", flush=True)
        with FAULTS[name](Turn(site, name, server, chance)) as seconds:
            time.sleep(seconds)
        # The pool may still act on the fault just after the repair.
        time.sleep(2)
        wait(f"the pool to recover from the fault {name}", site.is_well, 180)
        site.record("recovered")
        wait("a read of all tags", lambda: read_back(site))
        site.spread()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the path of ovm")
    parser.add_argument("--duration", type=int, default=600, help="seconds after which no further fault begins (default: 600)")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--servers", type=int, default=3, choices=range(3, 8))
    parser.add_argument("--profile", default="fast", choices=PROFILES)
    parser.add_argument("--faults", nargs="+", default=list(FAULTS), choices=FAULTS, metavar="FAULT", help="of: " + ", ".join(FAULTS))
    parser.add_argument("--history", default="history.jsonl")
    options = parser.parse_args()
    enter_namespaces()
    print(f"Seed {options.seed}, {options.servers} servers, profile {options.profile}, {options.duration} s", flush=True)
    with Site(options.program, options.servers, options.profile) as site:
        site.record("begin", seed=options.seed, profile=options.profile)
        writers = [Writer(site, number) for number in range(options.servers)]
        try:
            play(site, options)
        except Failure as failure:
            site.record("failure", cause=str(failure))
        for writer in writers:
            writer.end()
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


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(str(failure))
