#!/usr/bin/env python3
"""Judges the history of a run of chaos.py. Exit status 0 means that all promises were kept.

usage: judge.py HISTORY

Each line of the history is a JSON object with `event` and `at` (CLOCK_MONOTONIC in nanoseconds). README.md lists the events.
"""
import collections, json, sys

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


def needless_harm(history):
    """A fault names the servers that may freeze their domains, and those that may lose them. That holds until the pool has recovered."""
    may_end, may_freeze, guests = set(), set(), set()
    for event in history:
        kind, server = event.get("kind"), event.get("server")
        domain = (server, event.get("boot"), event.get("domain"))
        if event["event"] == "fault":
            may_end |= set(event["mayEnd"])
            may_freeze |= set(event["mayFreeze"]) | may_end
        elif event["event"] == "recovered":
            may_end, may_freeze = set(), set()
        elif kind == "started":
            guests.add(domain)
        elif kind == "sent":
            # The guest goes on elsewhere, or starts here again.
            guests.discard(domain)
        elif kind == "stopped" and domain in guests and server not in may_end:
            yield "needless-end", event["at"], f"{server} destroyed the domain of {event['name']} without need."
        elif kind == "booted" and server not in may_end and any(guest[0] == server for guest in guests):
            yield "needless-reset", event["at"], f"{server} rebooted with its domains without need."
        elif kind == "reset" and server not in may_end:
            yield "needless-reset", event["at"], f"The watchdog reset {server} without need."
        elif kind == "barred" and server not in may_freeze and any(guest[:2] == domain[:2] for guest in guests):
            yield "needless-freeze", event["at"], f"{server} froze its domains without need."
        if kind == "stopped":
            guests.discard(domain)
        elif kind == "booted":
            guests = {guest for guest in guests if guest[0] != server}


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


def judge(history):
    """Returns the broken promises, each with a code, a time and a sentence."""
    history = sorted(history, key=lambda event: event["at"])
    return [finding for check in (overlaps, lost_writes, needless_harm, failures, at_the_end) for finding in check(history)]


def report(history):
    """Prints the verdict, and returns the exit status."""
    findings, start = judge(history), min((event["at"] for event in history), default=0)
    for code, at, sentence in findings[:50]:
        print(f"{(at - start) / 1e9:7.1f} s  {code}: {sentence}")
    count = collections.Counter(event.get("kind") or event.get("outcome") or event["event"] for event in history)
    print(f"{count['fault']} faults, {count['acknowledged']} acknowledged writes, {len(runs(history))} running intervals, "
          f"{count['barred']} freezes, {count['reset']} resets: " + (f"{len(findings)} FINDINGS" if findings else "all promises were kept"))
    return 1 if findings else 0


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    with open(sys.argv[1]) as file:
        sys.exit(report([json.loads(line) for line in file]))
