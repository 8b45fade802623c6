#!/usr/bin/env python3
"""Times each command, each operation of the API and each screen of the web UI, with a small and with a large pool.

usage: features.py PROGRAM [--machines 5000] [--mebibytes 128] [--repeats 3] [--only SUBJECT...] [--json FILE]

The small pool has a fiftieth of the machines. Both have a group, an account, a rule, a disk and a tag for each 50 machines, and each
hundredth machine runs. The commands work on a machine whose vm.cfg grows with the pool. Its disk has --mebibytes of data in the large pool,
and a sixteenth of that in the small one. The pools take turns with each subject of feature_steps.py.

  a command      from its start to its end
  an operation   the mean of the agents' own times (ovm_api_request_seconds), for the requests of the commands and the screens
  a screen       from a link to the picture that has all its data

The exit status is 1 if a step fails, or if a command or an operation has neither a time nor a reason in feature_steps.py. A step is left
out if an older program lacks its command, option or screen. The subject `screens` needs the Python of .build/web.
"""
import argparse
import collections
import contextlib
import http.client
import json
import os
import re
import shlex
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "Chaos"), str(HERE.parent / "Manual"), str(HERE.parent / "Web"), str(HERE.parents[2] / "Deploy/reference")]
import bench  # noqa: E402
import feature_steps  # noqa: E402
import mentions  # noqa: E402
import ratios  # noqa: E402
from command_page import Command  # noqa: E402
from servers import Failure, enter_namespaces, run  # noqa: E402

# Only a command that hangs reaches this limit.
LIMIT_SECONDS = 600


class Operations:
    """Reads the times of requests from the metrics of all agents."""

    def __init__(self, pool):
        self.pool = pool
        self.before = {}
        paths = pool.ask("GET", "/openapi.json")["paths"]
        self.routes = {one["operationId"]: f"{method.upper()} {path}" for path in paths for method, one in paths[path].items()}

    def text(self, address, path):
        with contextlib.closing(http.client.HTTPSConnection(address, context=self.pool.context, timeout=60)) as connection:
            connection.request("GET", path, headers={"Authorization": f"Bearer {self.pool.token}"})
            answer = connection.getresponse()
            if answer.status >= 300:
                raise OSError(f"GET {path} has the status {answer.status}.")
            return answer.read().decode()

    def counters(self, server):
        text = self.text(server["query"], "/metrics")
        lines = re.findall(r'(?m)^ovm_api_(request_seconds_sum|request_seconds_count|requests_total)\{operation="(\w+)"(.*)\} (\S+)', text)
        found = collections.Counter()
        for metric, operation, labels, value in lines:
            if not re.search(r'"[45]xx"', labels):
                found[metric, operation] += float(value)
        return found

    def read(self):
        """Returns the mean milliseconds of each route that has succeeded since the last reading."""
        grown = collections.Counter()
        for server in self.pool.servers:
            now = bench.wait(f"the metrics of {server['name']}", lambda server=server: [self.counters(server)], LIMIT_SECONDS)[0]
            before = self.before.get(server["name"], collections.Counter())
            # After a reboot, the counters begin at zero.
            grown += now - before if before <= now else now
            self.before[server["name"]] = now
        return {route: 1000 * grown["request_seconds_sum", name] / grown["request_seconds_count", name]
                for name, route in self.routes.items() if grown["requests_total", name] and grown["request_seconds_count", name]}


class Site:
    """A pool of one size, and the times of its steps."""

    def __init__(self, stack, commands, program, machines, mebibytes):
        self.commands = commands
        self.machines = machines
        self.mebibytes = mebibytes
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ovm-bench-", dir="/var/tmp")))
        self.pool = bench.Pool(program, self.folder)
        stack.callback(self.pool.stop)
        # One step replaces the authority.
        self.pool.context.verify_mode = ssl.CERT_NONE
        self.operations = Operations(self.pool)
        # The number of the round. A step needs it for a name that it cannot use again.
        self.turn = 0
        # The milliseconds by the name of a step.
        self.times = collections.defaultdict(list)
        self.timed_commands = set()
        self.lacking = set()

    def run(self, line, text="", statuses=(0,), **environment):
        """Runs a command without timing it. Returns its output."""
        environment = os.environ | {"OVM_POOL": f"{self.pool.folder}/pool.json", "HOME": str(self.folder)} | environment
        done = subprocess.run([self.pool.program, *shlex.split(line)], input=text, text=True, capture_output=True, cwd=self.folder,
                              env=environment, timeout=LIMIT_SECONDS)
        if done.returncode not in statuses:
            raise Failure(f"`ovm {line}` has ended with status {done.returncode}: {done.stderr.strip() or done.stdout[-500:]}")
        return done.stdout

    def time(self, line, **options):
        """Runs a command, and stores its time under its name and its options. Returns its output."""
        words = shlex.split(line)
        command = self.commands
        while words and words[0] in command.subcommands:
            command = command.subcommands[words.pop(0)]
        name = " ".join([command.path, *re.findall(r"(?<= )(?:-o \w+|--[\w-]+)", line)])
        if not mentions.is_known(shlex.split(line), self.commands):
            self.lacking.add(f"ovm {line}")
            return ""
        began = time.monotonic()
        output = self.run(line, **options)
        self.store(name, (time.monotonic() - began) * 1000)
        self.timed_commands.add(command.path)
        return output

    def store(self, name, milliseconds):
        self.times[name].append(milliseconds)

    def store_operations(self, operations):
        for route, milliseconds in operations.read().items():
            self.store(route, milliseconds)

    @contextlib.contextmanager
    def new_pool(self):
        """Yields the pool file of a further pool, whose operations count too."""
        pool = bench.Pool(self.pool.program, tempfile.mkdtemp(dir=self.folder))
        try:
            operations = Operations(pool)
            operations.read()
            yield f"{pool.folder}/pool.json"
            self.store_operations(operations)
        finally:
            pool.stop()

    def document(self, line):
        return json.loads(self.run(f"{line} -o json"))

    def perform(self, subject):
        """Returns the faults."""
        try:
            subject(self)
        except Exception as failure:
            # The other subjects still get their times.
            return [f"{subject.__name__}, {self.machines:,} machines: {type(failure).__name__}: {failure}"]
        finally:
            self.store_operations(self.operations)
        return []


def uncovered(site):
    """The commands and operations of the program that have neither a time nor a reason."""
    commands = {command.path for command in site.commands.descendants() if not command.subcommands}
    timed = site.timed_commands | set(site.times)
    excused = {name for names in feature_steps.REASONS.values() for name in names}
    missing = (commands | set(site.operations.routes.values())) - timed - excused
    return [f"`{name}` has no time. Add a step or a reason to feature_steps.py." for name in sorted(missing)]


def comparisons(small, large):
    return [ratios.bounded(name, "ms", statistics.median(large.times[name]), "a small pool", statistics.median(small.times[name]))
            for name in sorted(large.times.keys() & small.times.keys())]


def main():
    subjects = {subject.__name__: subject for subject in feature_steps.REPEATED + feature_steps.ONCE}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--machines", type=int, default=5000)
    parser.add_argument("--mebibytes", type=int, default=128)
    parser.add_argument("--repeats", type=int, default=3)
    parser.add_argument("--only", nargs="+", choices=subjects, metavar="SUBJECT", help=f"some of: {' '.join(subjects)}")
    parser.add_argument("--json")
    options = parser.parse_args()
    if not (1 <= options.machines <= 9000 and options.mebibytes >= 4 and options.repeats >= 1):
        parser.error("--machines must be 1 to 9000, --mebibytes at least 4, and --repeats at least 1")
    # Steps such as `ovm doctor` and `ovm storage scan` must find no other computer.
    enter_namespaces()
    run("ip", "link", "set", "lo", "up")
    program = os.path.abspath(options.program)
    commands = Command.of_program(program)
    sizes = [(options.machines // 50, max(4, options.mebibytes // 16)), (options.machines, options.mebibytes)]
    faults = []
    with contextlib.ExitStack() as stack:
        sites = [Site(stack, commands, program, *size) for size in sizes]
        for site in sites:
            feature_steps.prepare(site)
            site.operations.read()
        for turn, chosen in enumerate([feature_steps.REPEATED] * options.repeats + [feature_steps.ONCE]):
            for subject in (one for one in chosen if one.__name__ in (options.only or subjects)):
                began = time.monotonic()
                for site in sites:
                    site.turn = turn
                    faults += site.perform(subject)
                print(f"{subject.__name__}: {time.monotonic() - began:.0f} s", file=sys.stderr, flush=True)
    rows = comparisons(*sites)
    ratios.show(rows)
    ratios.save(options.json, rows)
    for step in sorted(sites[1].lacking):
        print(f"Left out, because this program lacks it: {step}")
    if faults := faults or ([] if options.only else uncovered(sites[1])):
        sys.exit("\n".join(faults))


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))
