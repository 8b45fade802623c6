#!/usr/bin/env python3
"""The command `make test`: builds for debugging, and runs the lint, the Swift tests and the browser tests.

    run.py [SUITE...]     a suite is a name that this script prints, such as lint, browser or RaftCoreTests

It builds only what these suites need. It prints one line for each suite, each failure in full, and the numbers of passed and failed tests.
The whole output of each suite is in .build/test.
With OVM=PROGRAM, the end-to-end tests and the browser tests use that program. With NO_SKIPS=1, a skipped test gives exit status 77,
and the tests in long-tests.txt run too.
"""
import fcntl
import os
import re
import shutil
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from commands import CANNOT_RUN, ROOT, Commands, clock

LOGS = ROOT / ".build/test"
MAKE = "make --no-print-directory"
TESTS = ".build/debug/ovmPackageTests.xctest --testing-library swift-testing"
PYTEST = ".build/web/bin/pytest -q -rfEs --durations=10 -p no:cacheprovider Tests/System/Web"
# These tests only compute, on all cores. They get the time that the others leave, so that no agent of a test has to wait for them.
COMPUTING = ["SimulationKitTests", "PoolStateMachineTests", "RaftCoreTests", "AgentCoreTests", "VMConfigFileTests", "PlacementTests",
             "WireFormatTests", "LeasesTests", "PoolModelTests", "PoolMessagesTests", "TidyTests"]
# These belong to the suites backup-targets, nfs, cloud-init and cloud-writers of `make test-all`, and to `make freeze`.
ELSEWHERE = "--skip ServerTargetTests --skip NFSServerTests --skip writeGuestSeeds --skip writeReleaseLogs"
# Only the suites long-tests and tests of `make test-all` run these.
LONG = [] if os.environ.get("NO_SKIPS") else (ROOT / "Tests/System/long-tests.txt").read_text().split()
# Only a command that hangs reaches this limit.
LIMIT_SECONDS = 3600
PROGRESS = re.compile(r"^(◇ |✔ |↳ (Testing Library|Target Platform)|\[\d+/\d+\] )")
# The lines with the cause of a failure in Swift Testing and pytest. The end of the output repeats the first ones of each suite.
FAULT = re.compile(r"(?m)^(?:✘ .* recorded an issue |_+ (?:ERROR at .* of )?test_|E   ).{0,300}")
FAULT_LINES = 10
LINT = """status=0
swift format lint --strict --parallel -r Sources Tests Package.swift || status=1
Tests/System/Lint/lint.py || status=1
exit $status"""
# These suites run the program.
NEED_PROGRAM = ["browser", "releases", "witness", "reference", "EndToEndTests", "VolumeStorageTests"]


class Report:
    """Runs suites, and prints their results."""

    def __init__(self, wanted):
        self.wanted = wanted
        self.commands = Commands()
        self.lock = threading.Lock()
        self.failed = []
        self.first_faults = []
        self.skipped = []
        self.passed_tests = 0
        self.failed_tests = 0

    def wants(self, name):
        return not self.wanted or name in self.wanted

    def run(self, name, *commands, is_computing=False, at_once=1, has_tests=False, is_preparation=False):
        """Runs the commands of one suite. Returns whether all have succeeded.

        A command without tests counts as one test, but a preparation counts only if it fails."""
        began = time.monotonic()

        def run_one(number):
            log = LOGS / (f"{name}.log" if len(commands) == 1 else f"{name}-{number + 1}.log")
            status = self.commands.run(commands[number], log, LIMIT_SECONDS, niceness=15 if is_computing else 0)
            return status, log.read_text(errors="replace")

        with ThreadPoolExecutor(at_once) as workers:
            results = list(workers.map(run_one, range(len(commands))))
        counts = [count_tests(output) for _, output in results]
        # A filter that matches nothing, or a test that ends its process, must not look like a success.
        failures = [(status, output) for (status, output), count in zip(results, counts) if status != 0 or (has_tests and count == 0)]
        with self.lock:
            if self.commands.is_stopped:
                return False
            tests = f"{sum(counts):5} tests" if has_tests else ""
            print(f"{'FAIL' if failures else 'ok':4}  {name:26}{clock(time.monotonic() - began):>7} {tests}".rstrip())
            for status, output in failures:
                print_failure(status, output)
            if failures:
                self.failed.append(name)
                self.first_faults += [f"{name}: {line}" for line in FAULT.findall(failures[0][1])[:FAULT_LINES]]
            for result, count in zip(results, counts):
                output = result[1]
                self.skipped += [f"{name}: {line}" for line in re.findall(r"(?m)^(?:➜|SKIPPED) (.*)", output)]
                failed = max(1, count_failed_tests(output)) if result in failures else 0
                self.failed_tests += failed
                self.passed_tests += max(0, (count if has_tests else not is_preparation) - failed)
        return not failures


def count_tests(output):
    """The number of tests that have run, by the last line of Swift Testing, pytest or unittest."""
    if totals := re.findall(r"(?m)^(?:. Test run with|Ran) (\d+) test", output):
        return sum(map(int, totals)) - len(re.findall(r"(?m)^➜ Test ", output))
    return sum(map(int, re.findall(r"\b(\d+) (?:passed|failed|errors?)\b(?=.* in [\d.]+s)", output)))


def count_failed_tests(output):
    """Swift Testing, pytest and unittest each print one line for a test that has failed."""
    return len(re.findall(r"(?m)^(?:✘ Test (?!run with |case passing ).* failed after |(?:FAILED|ERROR) \S+\.py|(?:FAIL|ERROR): test)", output))


def print_failure(status, output):
    lines = output.splitlines()
    shown = [line for line in lines if not PROGRESS.match(line)]
    if status not in (0, 1):
        shown += [line for line in lines if line.startswith("◇ ")][-1:] + [f"The command ended with status {status}."]
    for line in shown or ["The command ran no test."]:
        print(f"      | {line}")


def swift_tests(pattern, is_parallel=False):
    long = "".join(rf" --skip '^{name}\b'" for name in LONG)
    return f"{TESTS} {'--parallel' if is_parallel else '--no-parallel'} --filter '^{pattern}' {ELSEWHERE}{long}"


def end_to_end_commands():
    """One command for each type of EndToEndTests. These tests mostly wait for programs, so several types can run at once."""
    names = subprocess.run(f"{TESTS} --list-tests", shell=True, cwd=ROOT, check=True, capture_output=True, text=True).stdout
    names = "\n".join(name for name in names.splitlines() if name.partition("(")[0] not in LONG)
    types = set(re.findall(r"(?m)^EndToEndTests\.(\w*)", names))
    # A name in backticks has no word at its start. One command for all tests leaves none out.
    if not types or "" in types:
        return [swift_tests(r"EndToEndTests\.")]
    return [swift_tests(rf"EndToEndTests\.{name}\b") for name in sorted(types)]


def run_suites(report, modules, small, browser):
    modules = [name for name in modules if report.wants(name)]
    needs_pages = any(map(report.wants, ["browser", "web-types", "reference", "WebPagesTests", "APIServerTests", "EndToEndTests"]))
    needs_tools = needs_pages or report.wants("EscapingTests")
    tools = ["test-tools" if needs_tools else "deps"] + ["lint-tools"] * any(map(report.wants, ["lint", "lint-checks"]))
    if not report.run("packages", f"{MAKE} {' '.join(tools)}", is_preparation=True):
        return
    cores = len(os.sched_getaffinity(0))
    with ThreadPoolExecutor(1) as screen, ThreadPoolExecutor(cores) as computing, ThreadPoolExecutor(cores) as waiting:
        # These commands use the time that the build leaves.
        runs = [computing.submit(report.run, name, command, is_computing=True, has_tests=name not in ("lint", "web-types"))
                for name, command in small.items() if report.wants(name)]
        if any(map(report.wants, NEED_PROGRAM)) and not report.run("build", f"{MAKE} program", is_preparation=True):
            computing.shutdown(cancel_futures=True)
            return
        # These need only the program, so they run while the tests are compiled.
        runs += [screen.submit(report.run, name, command, has_tests=True) for name, command in browser.items() if report.wants(name)]
        if report.wants("releases"):
            runs.append(waiting.submit(report.run, "releases", 'Tests/System/Releases/pool.py "$OVM"'))
        if report.wants("witness"):
            runs.append(waiting.submit(report.run, "witness", 'Tests/System/Releases/witness.py "$OVM"'))
        if report.wants("reference"):
            runs.append(waiting.submit(report.run, "reference", "Tests/System/Manual/test_manual.py", has_tests=True))
        chosen = f"OVM_TESTS='{' '.join(modules)}' " if report.wanted else ""
        if modules and report.run("build-tests", f"{chosen}{MAKE} test-program", is_computing=True, is_preparation=True):
            for name in COMPUTING:
                if name in modules:
                    command = swift_tests(rf"{name}\.", is_parallel=True)
                    runs.append(computing.submit(report.run, name, command, is_computing=True, has_tests=True))
            if "EndToEndTests" in modules:
                runs.append(waiting.submit(report.run, "EndToEndTests", *end_to_end_commands(), at_once=cores + 1, has_tests=True))
            for name in modules:
                if name not in [*COMPUTING, "EndToEndTests"]:
                    runs.append(waiting.submit(report.run, name, swift_tests(rf"{name}\."), has_tests=True))
        for run in runs:
            run.result()


def main(wanted):
    modules = sorted(folder.name for folder in (ROOT / "Tests").glob("*Tests"))
    small = {
        "lint": LINT,
        "lint-checks": "Tests/System/Lint/test_lint.py",
        "web-types": "Sources/WebUI/types/generate.py && tsc --project Sources/WebUI",
        "chaos-judge": "python3 Tests/System/Chaos/test_judge.py",
        "alert-judge": "python3 Tests/System/Chaos/test_alert_words.py",
        "formats": "Tests/System/Releases/test_formats.py",
        "installer": "python3 Tests/System/Server/test_installer.py",
        "firewall": "python3 Tests/System/Server/test_firewall.py",
        "host-settings": "python3 Tests/System/Server/test_host_settings.py",
        "test-runners": "python3 Tests/System/test_runners.py",
    }
    browser = {"browser": PYTEST}
    names = [*small, *browser, "releases", "witness", "reference", *modules]
    if unknown := [name for name in wanted if name not in names]:
        sys.exit(f"There is no suite {unknown[0]}. Run `make test SUITES=NAME` with one of: {' '.join(names)}")
    if not wanted:
        print("This takes about 40 minutes on two cores after `make demo`, and up to three times as long on slow ones.")

    LOGS.parent.mkdir(exist_ok=True)
    lock = open(LOGS.with_suffix(".lock"), "w")
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit("Another `make test` runs in this folder. Wait for its end, and then run `make test` again.")
    shutil.rmtree(LOGS, ignore_errors=True)
    LOGS.mkdir(parents=True)
    os.environ.setdefault("OVM", str(ROOT / ".build/debug/ovm"))
    os.environ["NO_COLOR"] = "1"
    began = time.monotonic()
    report = Report(wanted)
    run_suites(report, modules, small, browser)

    for line in report.first_faults:
        print(line)
    if report.commands.is_stopped:
        sys.exit("The tests were interrupted.")
    for line in report.skipped:
        print(f"Not run here: {line}")
    took = clock(time.monotonic() - began)
    if report.failed:
        # After a failed build, the suites that need it have not run either.
        again = " ".join(report.failed if set(report.failed) <= set(names) else wanted)
        print(f"Failed after {took}: {', '.join(report.failed)}. The logs are in .build/test. Repeat with: make test SUITES='{again}'")
    else:
        print(f"All tests {'that could run ' if report.skipped else ''}have passed in {took}.")
    print(f"{report.passed_tests} passed, {report.failed_tests} failed")
    if report.failed:
        sys.exit(1)
    if report.skipped and os.environ.get("NO_SKIPS"):
        sys.exit(CANNOT_RUN)


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    main(sys.argv[1:])
