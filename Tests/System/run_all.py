#!/usr/bin/env python3
"""The command `make test-all`: runs the suites of suites.toml. Their logs and their results are in .build/test-all.

    run_all.py                  the short size: those of its suites that have not passed yet with the present files
    run_all.py release          all suites in full: those that have not passed yet with the present program
    run_all.py SUITE...         these suites, also if they have passed; `fencing:short` is the short form of `fencing`
    run_all.py --show SUITE...  the same with their output on the terminal, and without a result

A variable such as PARTS makes a suite smaller. Such a run has no result either, but a failure makes the suite due again.
"""
import os
import shlex
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import suites as catalogue
from commands import CANNOT_RUN, ROOT, TIMED_OUT, Commands, clock
from suites import LOGS, PASSED

# With one of these variables, a suite does something else than its text says.
VARIATIONS = ["PARTS", "RELEASES", "TARGET", "RUNS", "KILLS", "DURATION", "SERVERS", "PROFILE", "SHORT", "ROUNDS", "RESTRICTED", "EXAMPLES",
              "CROWDS", "MIGRATIONS", "OTHERS", "MEBIBYTES", "BOUND", "PYTEST_ADDOPTS", "OVM_TESTS", "OVM_PAGES", "OVM_HOSTILE_INPUTS",
              "OVM_WRITE_GOLDEN", "OVM_WRITE_OPENAPI", "RELEASE", "MEASURE", "SEEDS", "RELEASED", "PROGRAMS"]
# The suites get copies of the programs, so a build during the run does not change them.
COPIES = {"release": 'cp -p .build/release/ovm "$OVM"', "test-program": 'cp -p .build/debug/ovmPackageTests.xctest "${TESTS%% *}"'}


def needs_laboratory(suite):
    return "laboratory" in suite.get("packages", [])


class Runner:
    """Prepares and runs suites. Each target of make is built once."""

    def __init__(self, suites, is_shown, has_results):
        self.suites = suites
        self.is_shown = is_shown
        self.has_results = has_results
        self.commands = Commands()
        self.subject = catalogue.Subject()
        self.built = {}
        self.prepared = {}
        self.results = {}
        self.screen = threading.Lock()

    def run_lanes(self, lanes):
        """Runs the suites of each lane one after the other, and the lanes side by side."""
        if len(lanes) > 1:
            # A build would take the time of the other lane's servers.
            for name in sum(lanes, []):
                self.prepare(name)
        with ThreadPoolExecutor(len(lanes)) as workers:
            list(workers.map(lambda lane: [self.run(name) for name in lane], lanes))

    def prepare(self, name):
        """Builds and installs what the suite needs. Returns None, or the result of a suite that cannot begin."""
        if name not in self.prepared:
            suite = self.suites[name]
            installs = [f"Deploy/install-packages.sh {purpose}" for purpose in suite.get("packages", [])]
            installs += ["Tests/System/XenLab/build-image.sh"] * needs_laboratory(suite)
            if not all(map(self.build, suite.get("needs", ["release"]))):
                self.prepared[name] = "not built"
            elif installs and self.command("\n".join(installs), LOGS / f"{name}.log", minutes=10) != 0:
                self.prepared[name] = "could not run"
            else:
                self.prepared[name] = None
        return self.prepared[name]

    def run(self, name):
        suite = self.suites[name]
        log = LOGS / f"{name}.log"
        result = self.prepare(name)
        began = time.monotonic()
        if not result:
            exports = "".join(f"export {key}={shlex.quote(str(value))}\n" for key, value in suite.get("variables", {}).items())
            status = self.command(exports + suite["run"], log, suite["minutes"])
            result = {0: PASSED, CANNOT_RUN: "could not run", TIMED_OUT: "timed out"}.get(status, "failed")
        seconds = time.monotonic() - began
        if self.commands.is_stopped:
            return
        self.results[name] = result
        with self.screen:
            print(f"{'ok' if result == PASSED else 'FAIL':4}  {name:22}{clock(seconds):>7}  {result}")
            if result not in (PASSED, "not built"):
                self.print_failure(log)
        if self.has_results:
            self.subject.record(name, result, seconds)
        elif result != PASSED:
            catalogue.forget(name)

    def build(self, target):
        """Returns whether the target is built. Prints a failure once."""
        if target not in self.built and not self.commands.is_stopped:
            print(f"Building: make {target}")
            log = LOGS / f"make-{target}.log"
            script = f"make --no-print-directory {target}\n{COPIES.get(target, '')}"
            self.subject.look_again()
            self.built[target] = self.command(script, log, minutes=60) == 0
            self.subject.look_again()
            if not self.built[target]:
                self.print_failure(log)
        return self.built.get(target, False)

    def print_failure(self, log):
        if self.is_shown or self.commands.is_stopped:
            return
        for line in [*log.read_text(errors="replace").splitlines()[-40:], f"The whole output is in {log.relative_to(ROOT)}."]:
            print(f"      | {line}")

    def command(self, script, log, minutes):
        # Only a command that hangs reaches this limit, also on a slow computer.
        return self.commands.run(script, None if self.is_shown else log, 3600 + 5 * 60 * minutes)


def plan(wanted):
    """Returns all suites by their names, and the lanes of those that are to run."""
    full, short = catalogue.full_suites(), catalogue.short_suites()
    suites = full | short
    if not wanted:
        # There is only one laboratory. Most other suites wait for timeouts, so they run beside it.
        names = catalogue.remaining(short, "files")
        return suites, [[name for name in names if needs_laboratory(suites[name]) == is_on_xen] for is_on_xen in (False, True)]
    if wanted == ["release"]:
        return suites, [catalogue.remaining(full, "program")]
    if unknown := [name for name in wanted if name not in suites]:
        sys.exit(f"There is no suite {unknown[0]}. Run `make test-all` with SUITES=release, or with some of: {' '.join(sorted(suites))}")
    return suites, [list(dict.fromkeys(wanted))]


def main(arguments):
    is_shown = "--show" in arguments
    wanted = [name for name in arguments if name != "--show"]
    suites, lanes = plan(wanted)
    names = sum(lanes, [])
    if not names:
        print("These suites have all passed, and nothing has changed since. To run one again: make test-all SUITES=NAME")
        return
    print(f"To run: {' '.join(names)}")
    minutes = max(sum(suites[name]["minutes"] for name in lane) for lane in lanes)
    print(f"This takes about {minutes} min on two cores, and the time for the builds.")
    variations = [name for name in VARIATIONS if os.environ.get(name)]
    if variations and not is_shown:
        print(f"{variations[0]} is set, so this run does not count as a result of its suites.")
    if os.geteuid() != 0:
        print("Most suites need root, and fail without it.")

    LOGS.mkdir(parents=True, exist_ok=True)
    copy = tempfile.TemporaryDirectory(prefix="ovm-program-")
    os.chmod(copy.name, 0o755)
    os.environ["OVM"] = f"{copy.name}/ovm"
    os.environ["TESTS"] = f"{copy.name}/ovmPackageTests.xctest --testing-library swift-testing"
    began = time.monotonic()
    runner = Runner(suites, is_shown, has_results=not is_shown and not variations)
    if wanted == ["release"] and not runner.subject.is_committed:
        sys.exit("Some files differ from the last commit, so no result would count for a release. Commit them first.")
    # A suite is due again if this run is interrupted.
    for name in names if runner.has_results else []:
        catalogue.forget(name)
    runner.run_lanes(lanes)

    if runner.commands.is_stopped:
        left = wanted if wanted in ([], ["release"]) else [name for name in names if runner.results.get(name) != PASSED]
        rest = f" SUITES='{' '.join(left)}'" if left else ""
        sys.exit("The run was interrupted." + ("" if is_shown else f" Go on with: make test-all{rest}"))
    failed = [name for name in names if runner.results[name] != PASSED]
    print(f"This took {clock(time.monotonic() - began)}, with the builds.")
    if failed:
        print(f"Not passed: {', '.join(failed)}. After a fix, run: make test-all SUITES='{' '.join(failed)}'")
    print(f"{len(names) - len(failed)} passed, {len(failed)} failed")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    main(sys.argv[1:])
