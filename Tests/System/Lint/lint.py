#!/usr/bin/env python3
"""The suite `lint` for Python, shell and JavaScript: checks each file that release 0.1.0 lacks, also if git does not track it yet.

    lint.py [REPOSITORY]
"""
import re
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
TOOLS = ROOT / ".build/lint/bin"
# The files of the commit in this file are exempt.
EXEMPT = "Tests/Releases/0.1.0/commit"
# Those of Debian 12 and 13. requirements.txt has the versions of the other tools.
SHELLCHECK_VERSIONS = ["0.9.0", "0.10.0"]
SUFFIXES = {".py": "python", ".sh": "shell", ".bash": "shell", ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript"}
INTERPRETERS = {rb"python[\d.]*": "python", rb"(ba|da)?sh": "shell", rb"node": "javascript"}


def git_files(root, *arguments):
    return set(subprocess.run(["git", *arguments], cwd=root, check=True, capture_output=True, text=True).stdout.split("\0")) - {""}


def new_files(root):
    commit = (root / EXEMPT).read_text().strip()
    try:
        exempt = git_files(root, "ls-tree", "-r", "-z", "--name-only", commit)
    except subprocess.CalledProcessError:
        sys.exit(f"The lint needs the commit {commit}, which this folder lacks. Use a whole clone, or run: git fetch --unshallow")
    present = git_files(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    return sorted(Path(name) for name in present - exempt if (root / name).is_file())


def first_line(path):
    with path.open("rb") as file:
        return file.readline(200)


def language(path):
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    line = first_line(path)
    return next((name for pattern, name in INTERPRETERS.items() if re.match(rb"#!.*\b" + pattern + rb"\b", line)), None)


def checks(root):
    """Each command, with the files that it checks."""
    files = {name: [] for name in SUFFIXES.values()}
    for path in new_files(root):
        files.get(language(root / path), []).append(path)
    yield [TOOLS / "ruff", "check", "--quiet", "--no-cache", "--config", HERE / "ruff.toml"], files["python"]
    # The steps of the laboratory are commands in single quotes (SC2016). They also read files of an emulated server (SC1091).
    shellcheck = ["shellcheck", "--norc", "--external-sources", "--source-path=SCRIPTDIR", "--exclude=SC2016,SC1091"]
    scripts = [path for path in files["shell"] if first_line(root / path).startswith(b"#!")]
    yield shellcheck, scripts
    # Another script reads such a file, and uses its variables (SC2034).
    yield [*shellcheck, "--shell=bash", "--exclude=SC2034"], [path for path in files["shell"] if path not in scripts]
    if skipped := [path for path in files["javascript"] if not re.search(r"(?<![._-]min)\.[cm]?js$", path.name)]:
        sys.exit(f"oxlint would skip {skipped[0]}. Give it a name that ends with .js, but not with min.js.")
    yield [TOOLS / "oxlint", "--deny-warnings", "--no-ignore", "--config", HERE / "oxlint.json"], files["javascript"]
    # Scripts in different folders can have the same name, which one run of mypy refuses.
    sources = [path for path in files["python"] if path.parts[0] != "Tests"]
    mypy = [TOOLS / "mypy", "--no-error-summary", "--config-file", HERE / "mypy.ini", "--cache-dir", ROOT / ".build/lint/cache"]
    for folder in sorted({path.parent for path in sources}):
        yield mypy, [path for path in sources if path.parent == folder]


def main(root):
    version = re.search(r"version: (\S+)", subprocess.check_output(["shellcheck", "--version"], text=True))[1]
    if version not in SHELLCHECK_VERSIONS:
        sys.exit(f"This computer has shellcheck {version}. Install one of the versions {', '.join(SHELLCHECK_VERSIONS)}.")
    failed = []
    for command, files in checks(root):
        if files and subprocess.run([*command, "--", *files], cwd=root).returncode != 0:
            failed.append(Path(command[0]).name)
    if failed:
        sys.exit(f"Faults were found by: {' '.join(dict.fromkeys(failed))}")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else ROOT)
