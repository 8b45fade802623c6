#!/usr/bin/env python3
"""The command `make seal`: names the present commit as the release that `make freeze` has prepared, and stores its results."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
import suites
from commands import ROOT, clock

HEAD = """# The results of {version}

Each suite has passed with the program of this release. The time is in minutes and seconds, without the builds.

| suite | commit | time |
|---|---|---|
"""


def main():
    prepared = [folder for folder in (ROOT / "Tests/Releases").iterdir() if not (folder / "commit").exists()]
    if len(prepared) != 1:
        sys.exit("Exactly one folder in Tests/Releases must lack the file `commit`. Run `make freeze` for the new version.")
    if suites.git("status", "--porcelain"):
        sys.exit("Some files differ from the last commit. Commit them first.")
    names = list(suites.full_suites())
    runs = suites.read_results()
    program = suites.present_digests()["program"]
    failed = [name for name, run in runs.items() if name not in names and run["program"] == program and run["result"] != suites.PASSED]
    if left := " ".join(suites.remaining(names, "program") + failed):
        sys.exit(f"These suites have not passed with this program: {left}. Run: make test-all SUITES='{left}'")
    [release] = prepared
    rows = [f"| `{name}` | {runs[name]['commit']} | {clock(runs[name]['seconds'])} |\n" for name in names]
    (release / "results.md").write_text(HEAD.format(version=release.name) + "".join(rows))
    (release / "commit").write_text(suites.git("rev-parse", "HEAD"))
    print(f"The present commit is release {release.name}. Commit the new files in {release.relative_to(ROOT)}.")


if __name__ == "__main__":
    main()
