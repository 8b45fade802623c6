#!/usr/bin/env python3
"""The command `make test-all`: runs the suites of suites.toml, and writes their results to docs/reference/tested.md.

    run_all.py                  all suites that have not passed yet with the present files
    run_all.py SUITE...         these suites, also if they have passed
    run_all.py --show SUITE...  the same with their output on the terminal; tested.md does not change

A variable such as PARTS makes a suite smaller. The page gets no result of such a run.
"""
import contextlib
import fcntl
import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import tomllib

from commands import CANNOT_RUN, ROOT, TIMED_OUT, Commands, clock

PAGE = ROOT / "docs/reference/tested.md"
LOGS = ROOT / ".build/test-all"
# The suites that have run, each with the digest of the files and its result.
PROGRESS = LOGS / "progress.json"
# With one of these variables, a suite does something else than its line of the page says.
VARIATIONS = ["PARTS", "RELEASES", "TARGET", "RUNS", "KILLS", "DURATION", "SERVERS", "PROFILE", "SHORT", "ROUNDS", "RESTRICTED", "EXAMPLES",
              "CROWDS", "MIGRATIONS", "OTHERS", "MEBIBYTES", "BOUND", "PYTEST_ADDOPTS", "OVM_TESTS", "OVM_PAGES", "OVM_HOSTILE_INPUTS",
              "OVM_WRITE_GOLDEN", "OVM_WRITE_OPENAPI", "RELEASE", "MEASURE"]
PASSED = "passed"
# The files that make the program, its packages and the ISO file, as paths for git.
PROGRAM = ["Sources", "Deploy", "Package.swift", "Makefile", ":!*.md", ":!Deploy/install-packages.sh"]
HEAD = """# What was tested

`make test-all` writes this page. Each line is the last run of one suite. A `+` after the commit means that some files differed from it, at
the start or at the end of the run. The time is in minutes and seconds, without the builds that come before the suite.

No suite uses real hardware. "On Xen" means real Xen 4.17 in emulated servers, unless the line names another release.
The [limits](limits.md#what-no-suite-tries) name what no suite tries.

{summary}

| suite | what it proves | commit | result | time |
|---|---|---|---|---|
"""


def git(*arguments):
    return subprocess.run(["git", *arguments], cwd=ROOT, check=True, capture_output=True, text=True).stdout


def present_files():
    """Returns a digest of all files that a suite could use, and the name of their commit. The page of the results does not count."""
    others = ["--", ".", f":!{PAGE.relative_to(ROOT)}"]
    digest = hashlib.sha256()
    for name in sorted(set(git("ls-files", "-z", "--cached", "--others", "--exclude-standard", *others).split("\0"))):
        if (ROOT / name).is_file():
            digest.update(name.encode() + hashlib.sha256((ROOT / name).read_bytes()).digest())
    return digest.hexdigest(), git("rev-parse", "--short=8", "HEAD").strip() + ("+" if git("status", "--porcelain", *others) else "")


def read_suites():
    return tomllib.loads((ROOT / "Tests/System/suites.toml").read_text())


def read_progress():
    return json.loads(PROGRESS.read_text()) if PROGRESS.exists() else {}


def remaining(suites, digest):
    """The suites that have not run with these files, and then those that have failed."""
    results = {name: result for name, (files, result) in read_progress().items() if files == digest}
    return [name for name in suites if name not in results] + [name for name in suites if results.get(name, PASSED) != PASSED]


def proves_present_program(row):
    """Whether the row "COMMIT | RESULT | TIME" of the page has passed, and no later commit has changed the program."""
    commit, result, _ = row.split(" | ")
    if result != PASSED:
        return False
    # git fails for a commit that it does not know, and so for one with a `+`.
    return subprocess.run(["git", "diff", "--quiet", commit, "HEAD", "--", *PROGRAM], cwd=ROOT, capture_output=True).returncode == 0


def summary(rows):
    """A release takes longer than one run, and may use several computers. So the page itself names the suites that are left."""
    commit = git("log", "-1", "--format=%H", "--", *PROGRAM)[:8]
    left = [name for name, row in rows.items() if not proves_present_program(row)]
    text = (f"**{len(rows) - len(left)} of {len(rows)} suites have passed with the program of {commit}.** "
            "A commit that changes only tests or documents has the same program.")
    return text + (f" This command runs the others:\n\n    make test-all SUITES='{' '.join(left)}'" if left else "")


def replace(path, text):
    draft = LOGS / "draft"
    draft.write_text(text)
    draft.replace(path)


@contextlib.contextmanager
def only_writer():
    """Several runs at once share the page and the progress."""
    with open(LOGS / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def make_due(names):
    """Forgets the results of these suites, so that `make test-all` runs them if this run records no other."""
    with only_writer():
        replace(PROGRESS, json.dumps({name: entry for name, entry in read_progress().items() if name not in names}))


def record(name, digest, commit, result, seconds):
    """Changes the line of one suite. The other lines keep their commit and their result."""
    if present_files()[0] != digest:
        digest = None
        commit = commit.rstrip("+") + "+"
    with only_writer():
        # A suite that was added during this run may have a line already.
        suites = read_suites()
        rows = dict(re.findall(r"(?m)^\| `([\w-]+)` \| [^|]* \| (.*) \|$", PAGE.read_text() if PAGE.exists() else ""))
        rows[name] = f"{commit} | {result if result == PASSED else f'**{result}**'} | {clock(seconds)}"
        rows = {each: rows.get(each, "- | **never run** | -") for each in suites}
        lines = [f"| `{each}` | {suites[each]['proves']} | {row} |\n" for each, row in rows.items()]
        replace(PAGE, HEAD.format(summary=summary(rows)) + "".join(lines))
        replace(PROGRESS, json.dumps(read_progress() | {name: [digest, result]}))


class Runner:
    """Prepares and runs suites. Each target of make is built once."""

    def __init__(self, is_shown):
        self.is_shown = is_shown
        self.commands = Commands()
        self.built = {}

    def run(self, name, suite):
        """Returns the result, its seconds, and the file with the output that explains it."""
        log = LOGS / f"{name}.log"
        installs = [f"Deploy/install-packages.sh {purpose}" for purpose in suite.get("packages", [])]
        if "laboratory" in suite.get("packages", []):
            installs.append("Tests/System/XenLab/build-image.sh")
        if installs and self.command("\n".join(installs), log, minutes=10) != 0:
            return "could not run", 0, log
        began = time.monotonic()
        status = self.command(suite["run"], log, suite["minutes"])
        result = {0: PASSED, CANNOT_RUN: "could not run", TIMED_OUT: "timed out"}.get(status, "failed")
        return result, time.monotonic() - began, log

    def build(self, target):
        """Returns whether the target is built. Prints a failure once."""
        if target not in self.built:
            print(f"Building: make {target}")
            log = LOGS / f"make-{target}.log"
            script = f"make --no-print-directory {target}"
            if target == "release":
                script += '\ncp -p .build/release/ovm "$OVM"'
            self.built[target] = self.command(script, log, minutes=60) == 0
            if not self.built[target]:
                self.print_failure(log)
        return self.built[target]

    def print_failure(self, log):
        if self.is_shown or self.commands.is_stopped:
            return
        for line in [*log.read_text(errors="replace").splitlines()[-40:], f"The whole output is in {log.relative_to(ROOT)}."]:
            print(f"      | {line}")

    def command(self, script, log, minutes):
        # Only a command that hangs reaches this limit, also on a slow computer.
        return self.commands.run(script, None if self.is_shown else log, 3600 + 5 * 60 * minutes)


def main(arguments):
    suites = read_suites()
    wanted = [name for name in arguments if name != "--show"]
    if unknown := [name for name in wanted if name not in suites]:
        sys.exit(f"There is no suite {unknown[0]}. Run `make test-all SUITES=NAME` with one of: {' '.join(suites)}")
    LOGS.mkdir(parents=True, exist_ok=True)
    # The suites get a copy of the program, so a build during the run does not change it.
    copy = tempfile.TemporaryDirectory(prefix="ovm-program-")
    os.chmod(copy.name, 0o755)
    os.environ["OVM"] = f"{copy.name}/ovm"
    digest, commit = present_files()
    names = wanted or remaining(suites, digest)
    if not names:
        print("All suites have passed with the present files. To run one again: make test-all SUITES=NAME")
        return
    print(f"To run: {' '.join(names)}")
    print(f"This takes about {sum(suites[name]['minutes'] for name in names)} min on two cores, and the time for the builds.")

    variations = [name for name in VARIATIONS if os.environ.get(name)]
    if variations and "--show" not in arguments:
        print(f"{variations[0]} is set, so {PAGE.relative_to(ROOT)} gets no result of this run.")
    if os.geteuid() != 0:
        print("Most suites need root, and fail without it.")
    make_due(names)

    runner = Runner(is_shown="--show" in arguments)
    failed = []
    for place, name in enumerate(names):
        is_built = all(map(runner.build, suites[name].get("needs", ["release"])))
        result, seconds, log = runner.run(name, suites[name]) if is_built else ("not built", 0, None)
        if runner.commands.is_stopped:
            rest = f" SUITES='{' '.join(names[place:])}'" if wanted else ""
            sys.exit(f"The suite {name} was interrupted." + ("" if runner.is_shown else f" Go on with: make test-all{rest}"))
        print(f"{'ok' if result == PASSED else 'FAIL':4}  {name:16}{clock(seconds):>7}  {result}")
        if result != PASSED:
            failed.append(name)
        if not is_built:
            continue
        if result != PASSED:
            runner.print_failure(log)
        if not runner.is_shown and not variations:
            record(name, digest, commit, result, seconds)
    if failed:
        sys.exit(f"Not passed: {', '.join(failed)}. After a fix, run: make test-all SUITES='{' '.join(failed)}'")


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    main(sys.argv[1:])
