"""The suites of suites.toml in their two sizes, and their results on this computer."""
import contextlib
import fcntl
import hashlib
import json
import subprocess
import threading
import tomllib

from commands import ROOT

LOGS = ROOT / ".build/test-all"
RESULTS = LOGS / "results.json"
PASSED = "passed"
# The files that a result depends on, as paths for git. `make test` checks the documents.
SCOPES = {
    "files": [".", ":!*.md"],
    # These make the program, its packages and the ISO file. A release takes a day, so a fix of one test must not void its other results.
    "program": ["Sources", "Deploy", "Package.swift", "Makefile", ":!*.md", ":!Deploy/install-packages.sh"],
}


def git(*arguments):
    return subprocess.run(["git", *arguments], cwd=ROOT, check=True, capture_output=True, text=True).stdout


def full_suites():
    return tomllib.loads((ROOT / "Tests/System/suites.toml").read_text())


def short_suites():
    """A suite that is smaller here has a name of its own, so that its result does not count for the whole suite."""
    return {f"{name}:short" if suite["short"] else name: suite | suite["short"]
            for name, suite in full_suites().items() if "short" in suite}


def digest(paths):
    whole = hashlib.sha256()
    for name in sorted(set(git("ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *paths).split("\0"))):
        if (ROOT / name).is_file():
            whole.update(name.encode() + hashlib.sha256((ROOT / name).read_bytes()).digest())
    return whole.hexdigest()


def present_digests():
    return {scope: digest(paths) for scope, paths in SCOPES.items()}


def read_results():
    """The last run of each suite: its result, its seconds, its commit, and the digest of each scope."""
    return json.loads(RESULTS.read_text()) if RESULTS.exists() else {}


def remaining(names, scope):
    """The suites that have not run with the present files of the scope, and then those that have failed."""
    present = digest(SCOPES[scope])
    results = {name: run["result"] for name, run in read_results().items() if run[scope] == present}
    return [name for name in names if name not in results] + [name for name in names if results.get(name, PASSED) != PASSED]


@contextlib.contextmanager
def changed_results():
    """Several runs at once share the file."""
    with open(LOGS / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        results = read_results()
        yield results
        draft = LOGS / "draft"
        draft.write_text(json.dumps(results, indent=1))
        draft.replace(RESULTS)


def forget(name):
    with changed_results() as results:
        results.pop(name, None)


class Subject:
    """The files that one run tests."""

    def __init__(self):
        self.is_committed = not git("status", "--porcelain", "--", *SCOPES["files"])
        self._commit = git("rev-parse", "--short=8", "HEAD").strip()
        # A release counts only tests that are committed.
        self._digests = present_digests() | ({} if self.is_committed else {"program": None})
        self._lock = threading.Lock()

    def look_again(self):
        """A scope that has changed once gets no further result, because a build may have read the changed files."""
        with self._lock:
            self._digests = {scope: now if now == self._digests[scope] else None for scope, now in present_digests().items()}

    def record(self, name, result, seconds):
        self.look_again()
        with changed_results() as results:
            results[name] = {"result": result, "seconds": round(seconds), "commit": self._commit, **self._digests}
