#!/usr/bin/env python3
"""Judges the history of a run of chaos.py. Exit status 0 means that all promises were kept.

usage: judge.py HISTORY

Each line of the history is a JSON object with `event` and `at` (CLOCK_MONOTONIC in nanoseconds). README.md lists the events.
"""
import collections, itertools, json, sys

import truth
from world import TICK, World

Run = collections.namedtuple("Run", "machine server start end")
FOREVER = float("inf")


def runs(history):
    """The intervals in which domains ran. A stop counts from the writing of its line, so no interval is too short."""
    running, found = {}, []

    def close(server, end, domain=None):
        for key in [key for key in running if key[0] == server and domain in (None, key[1])]:
            found.append(running.pop(key)._replace(end=end))

    for event in history:
        kind = event.get("kind")
        if event["event"] == "power-off" or kind == "booted":
            close(event["server"], event["at"])
        elif kind == "started" and "machine" in event:
            running.setdefault((event["server"], event["domain"]), Run(event["name"], event["server"], event["at"], FOREVER))
        elif kind in ("paused", "ended", "stopped"):
            close(event["server"], event["written"], event["domain"])
    return found + list(running.values())


def overlaps(history):
    latest = {}
    for run in sorted(runs(history), key=lambda run: run.start):
        former = latest.get(run.machine)
        if former and run.start < former.end:
            yield "overlap", run.start, f"{run.machine} started on {run.server} while it ran on {former.server}."
        if not former or run.end > former.end:
            latest[run.machine] = run


def lost_writes(history):
    writes = [event for event in history if event["event"] == "write" and event["outcome"] == "acknowledged"]
    for read in (event for event in history if event["event"] == "read"):
        newest = {write["key"]: write["value"] for write in writes if write["at"] < read["began"]}
        for key, value in newest.items():
            if read["values"].get(key, 0) < value:
                yield "lost-write", read["at"], f"The pool acknowledged {key}={value}, but a later read found {read['values'].get(key)}."


def failures(history):
    for event in history:
        if event["event"] == "crash":
            yield "crash", event["at"], f"The {event['program']} of {event['server']} crashed with signal {event['signal']}."
        elif event["event"] == "failure":
            yield "failure", event["at"], event["cause"]
        elif event["event"] == "write" and event["outcome"] == "failed":
            yield "failed-write", event["at"], f"The pool refused the valid write {event['key']}={event['value']}."


def at_the_end(history):
    end = next((event for event in history if event["event"] == "end"), None)
    if not end:
        yield "incomplete", history[-1]["at"] if history else 0, "The history has no end."
        return
    running = {run.machine for run in runs(history) if run.start <= end["at"] < run.end}
    for machine in sorted(set(end["protected"]) - running):
        yield "not-running", end["at"], f"{machine} does not run at the end."
    if not any(event["event"] == "read" and event["values"] for event in history):
        yield "incomplete", end["at"], "No write was read back."


def judge(history, checked=None):
    """Returns the broken promises, each with a code, a time and a sentence. The counter `checked` gets the checks of each row."""
    history = sorted(history, key=lambda event: event["at"])
    checked = collections.Counter() if checked is None else checked
    findings = [finding for check in (overlaps, lost_writes, failures, at_the_end) for finding in check(history)]
    if begin := next((event for event in history if event["event"] == "begin"), None):
        world = World(history)
        findings += [(code, tick * TICK, sentence) for rule in truth.RULES for code, tick, sentence in rule(world, checked)]
        if begin["isFull"]:
            findings += [("unchecked", history[-1]["at"], f"The row `{row}` was never checked.") for row in truth.ROWS if not checked[row]]
    return sorted(findings, key=lambda finding: finding[1])


def pairs(history):
    """Counts the turns in which two conditions were present together."""
    present = set()
    reached = set()
    turn = 0
    for event in history:
        if event["event"] == "begin":
            servers = len(event["servers"])
        elif event["event"] == "fault":
            turn += 1
        elif event["event"] == "broken":
            present.add((event["server"], event["condition"]))
            counts = collections.Counter(condition for _, condition in present)
            names = sorted(name + " of all" * (count == servers) for name, count in counts.items())
        elif event["event"] == "repaired":
            reached |= {(turn, pair) for pair in itertools.combinations(names, 2)}
            present.remove((event["server"], event["condition"]))
    return collections.Counter(pair for _, pair in reached)


def report(history):
    """Prints the verdict, and returns the exit status."""
    checked = collections.Counter()
    findings = judge(history, checked)
    turns = [event for event in history if event["event"] in ("begin", "fault")] or [{"at": 0}]
    print("Rows that were checked:", *(f"{checked[row]:7}  {row}" for row in truth.ROWS), sep="\n")
    print("Pairs that were reached:", *(f"{count:7}  {' + '.join(pair)}" for pair, count in sorted(pairs(history).items())), sep="\n")
    for code, at, sentence in findings[:100]:
        name = next((turn.get("name") for turn in reversed(turns) if turn["at"] <= at), None) or "the setup"
        print(f"{(at - turns[0]['at']) / 1e9:7.1f} s  {code} in {name}: {sentence}")
    count = collections.Counter(event.get("kind") or event.get("outcome") or event["event"] for event in history)
    print(f"{count['fault']} faults, {count['acknowledged']} acknowledged writes, {len(runs(history))} running intervals, "
          f"{count['barred']} freezes, {count['reset']} resets: " + (f"{len(findings)} FINDINGS" if findings else "all promises were kept"))
    return 1 if findings else 0


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    with open(sys.argv[1]) as file:
        sys.exit(report([json.loads(line) for line in file]))
