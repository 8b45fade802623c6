#!/usr/bin/env python3
"""Changes the program of three servers one by one, under load and faults. One server goes back. The judge of chaos.py reads the history."""
import argparse, contextlib, os, random, signal, sys, time
from pathlib import Path

from chaos import judged, play_turn
from faults import FAULTS
from servers import PROFILES, Failure, Site, enter_namespaces, running_on, wait

# Agents compare their states at every 1,000th entry.
DIGEST_INTERVAL = 1_000


def require(condition, sentence):
    if not condition:
        raise Failure(sentence)


class Upgrade:
    def __init__(self, site, options):
        self.site = site
        self.old = site.program
        self.new = os.path.abspath(options.new)
        self.is_trial = options.trial
        self.chance = random.Random(options.seed)
        self.first_format = self.pool()["formatVersion"]
        self.last_format = options.format

    def play(self):
        first = wait("a master", self.site.master)
        second, last = self.chance.sample(first.others(), 2)
        self.install(first, self.new)
        self.fault("power-cut", second)
        self.install(second, self.new)
        self.lead(self.new)
        self.compare_states()
        self.expect_first_format(second)
        self.install(first, self.old)
        # Each server has now run the new program once, which must not be enough.
        self.install(last, self.new)
        self.fault("isolate", first)
        self.expect_first_format(last)
        self.install(first, self.new)
        wait(f"format {self.last_format}", lambda: self.pool()["formatVersion"] == self.last_format)
        if self.is_trial:
            require(self.rename(last) is None, "The pool refuses the new command, although it has the new format.")
        self.fault("kill-all-agents", last)
        if self.last_format > self.first_format:
            self.turn("go back too late", second, self.go_back_too_late)

    def pool(self):
        return wait("the pool", lambda: self.site.ask("GET", "/v1/pool"))

    def session(self, server):
        return wait(server.name, lambda: self.site.ask("GET", f"/v1/servers/{server.name}"))["session"]["number"]

    def turn(self, name, server, act):
        # The machines migrate between the two programs.
        self.site.spread()
        print(f"{time.strftime('%T')}  {name}: {server.name}", flush=True)
        play_turn(self.site, name, act, server, self.chance)

    def fault(self, name, server):
        self.turn(name, server, FAULTS[name])

    def replace(self, turn, program):
        """Does what the package does: the holder comes first, so it meets the agent of the other program."""
        turn.server.program = program
        turn.server.end("holder", number=signal.SIGTERM)
        turn.server.start("holder")
        time.sleep(2)
        turn.begin(turn.one, "agent-ended")

    def install(self, server, program):
        def act(turn):
            session = self.session(server)
            guests = running_on(server)
            self.replace(turn, program)
            turn.end_all()
            wait(f"a new session of {server.name}", lambda: self.session(server) > session)
            require(running_on(server) == guests, f"The change of the program has disturbed a guest of {server.name}.")
        self.turn("upgrade" if program == self.new else "go back", server, act)

    def lead(self, program):
        while (master := wait("a master", self.site.master)).program != program:
            self.fault("restart-agent", master)

    def compare_states(self):
        """An agent with another state ends, and the next turn then misses it."""
        passed = self.pool()["meta"]["index"] // DIGEST_INTERVAL
        wait("a comparison of the states", lambda: self.pool()["meta"]["index"] // DIGEST_INTERVAL > passed, 300)
        time.sleep(6)
        wait("all agents to survive the comparison", self.site.is_well, 30)

    def rename(self, server):
        """Returns the code of the refusal. The name stays, because the judge knows the servers by their names."""
        with contextlib.closing(self.site.connect(server, timeout=15)) as connection:
            status, answer = self.site.request(connection, "PATCH", f"/v1/servers/{server.name}", {"name": server.name})
        return None if status < 300 else answer["code"]

    def expect_first_format(self, upgraded):
        require(self.pool()["formatVersion"] == self.first_format, "The format rose while a server had the old program.")
        if self.is_trial:
            code = self.rename(upgraded)
            require(code == "command-needs-format", f"The new command got the answer {code} while a server had the old program.")

    def go_back_too_late(self, turn):
        """The old agent must name the cause and keep its data. Its guests run on."""
        server = turn.server
        session = self.session(server)
        log = Path(server.records, "agent.log")
        self.replace(turn, self.old)
        start = log.stat().st_size
        server.start("agent")
        wait("the old agent to ask for the new program", lambda: b"Install the newest agent" in log.read_bytes()[start:])
        time.sleep(turn.long)
        require(self.session(server) == session, "The pool has accepted an agent that lacks its format.")
        server.end("agent", number=signal.SIGTERM)
        self.replace(turn, self.new)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", help="the program that founds the pool")
    parser.add_argument("new")
    parser.add_argument("--format", type=int, required=True, help="the newest data format of the new program")
    parser.add_argument("--trial", action="store_true", help="Tests/System/Releases/trial.py has built the new program from the old one")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--profile", default="normal", choices=PROFILES)
    parser.add_argument("--write-pause", type=float, default=0.1, help="seconds between the writes of a client (default: %(default)s)")
    parser.add_argument("--history", default="history.jsonl")
    options = parser.parse_args()
    enter_namespaces()
    with Site(options.old, profile=options.profile) as site:
        return judged(site, options, Upgrade(site, options).play)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(str(failure))
