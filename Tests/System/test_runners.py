#!/usr/bin/env python3
"""A runner that calls a failure green would hide every other test. So these tests plant failures in a small repository."""
import contextlib
import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import run

sys.path.append(str(Path(__file__).with_name("Benchmarks")))
import instructions
import ratios

# The suite must not end before the runner has seen the signal. A program that starts just then misses the runner's own signal.
INTERRUPT = "kill -TERM $PPID; timeout --foreground 20 tail -f /dev/null"


class AllSuites(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in "Tests/System/Releases", ".build":
            (self.root / folder).mkdir(parents=True)
        for name in "run_all.py", "commands.py", "suites.py", "Releases/seal.py":
            shutil.copy(Path(__file__).parent / name, self.root / "Tests/System" / name)
        (self.root / ".gitignore").write_text(".build\n__pycache__\n")
        (self.root / "Makefile").write_text("good:\nbroken:\n\tfalse\n")
        subprocess.run(["git", "init", "-q"], cwd=self.root, check=True)
        self.commit()

    def commit(self):
        subprocess.run("git add -A && git -c user.name=a -c user.email=a@example.org commit -q -m a", shell=True, cwd=self.root, check=True)

    def define(self, needs="good", keys={}, **scripts):
        """A suite is in the short size, unless it has other keys."""
        text = "".join(f"[{name}]\nproves = 'A fact.'\nminutes = 1\nneeds = ['{needs}']\n{keys.get(name, 'short = {}')}\n"
                       f"run = '''echo {name}${{PARTS:+=$PARTS}} >>.build/ran\n{script}'''\n" for name, script in scripts.items())
        (self.root / "Tests/System/suites.toml").write_text(text)

    def run_all(self, *names, **variables):
        """Returns the exit status, the suites that ran, and all stored results."""
        ran = self.root / ".build/ran"
        ran.write_text("")
        status = subprocess.run([self.root / "Tests/System/run_all.py", *names], capture_output=True,
                                env={"PATH": os.environ["PATH"], **variables}).returncode
        results = json.loads((self.root / ".build/test-all/results.json").read_text())
        return status, ran.read_text().split(), {name: run["result"] for name, run in results.items()}

    def test_only_a_suite_that_ran_well_is_a_success(self):
        self.define(a="true", b="exit 77", c="false | cat\ntrue")
        self.assertEqual(self.run_all(), (1, ["a", "b", "c"], {"a": "passed", "b": "could not run", "c": "failed"}))
        self.assertEqual(self.run_all("b")[0], 1)

    def test_no_suite_runs_after_a_failed_build(self):
        self.define(a="false")
        self.run_all()
        self.define(needs="broken", a="true")
        self.assertEqual(self.run_all(), (1, [], {"a": "not built"}))

    def test_it_goes_on_after_an_interruption(self):
        self.define(a="true", b=f"[ -e .build/again ] || {{ touch .build/again; {INTERRUPT}; }}", c="true")
        self.assertEqual(self.run_all(), (1, ["a", "b"], {"a": "passed"}))
        self.assertEqual(self.run_all(), (0, ["b", "c"], {"a": "passed", "b": "passed", "c": "passed"}))
        self.assertEqual(self.run_all()[:2], (0, []))

    def test_a_changed_file_makes_all_suites_due(self):
        self.define(a="true", b="true")
        self.run_all()
        (self.root / "new.swift").write_text("")
        self.assertEqual(self.run_all("b"), (0, ["b"], {"a": "passed", "b": "passed"}))
        self.assertEqual(self.run_all()[:2], (0, ["a"]))

    def test_a_part_of_a_suite_is_no_proof(self):
        self.define(a="true", b="true")
        self.run_all("a")
        self.assertEqual(self.run_all("b", PARTS="one"), (0, ["b=one"], {"a": "passed"}))
        self.assertEqual(self.run_all()[:2], (0, ["b"]))

    def test_a_suite_is_due_after_a_run_without_a_result(self):
        self.define(a="[ ! -e .build/broken ]", b=f"[ ! -e .build/hangs ] || {{ {INTERRUPT}; }}")
        self.run_all()
        for name, arguments in ("broken", ["--show", "a"]), ("hangs", ["b"]):
            (self.root / ".build" / name).touch()
            self.assertEqual(self.run_all(*arguments)[0], 1)
            (self.root / ".build" / name).unlink()
        self.assertEqual(self.run_all()[:2], (0, ["a", "b"]))

    def test_a_result_does_not_count_for_files_that_changed_meanwhile(self):
        self.define(a="[ -e .build/again ] || touch .build/again new.swift")
        self.run_all()
        (self.root / "new.swift").unlink()
        self.assertEqual(self.run_all()[:2], (0, ["a"]))

    def test_a_result_does_not_count_for_files_that_changed_during_the_build(self):
        (self.root / "Makefile").write_text("good:\n\t[ -e .build/again ] || touch .build/again new.swift\n")
        self.define(a="rm -f new.swift", b="true")
        self.run_all()
        self.assertEqual(self.run_all()[:2], (0, ["a", "b"]))

    def test_a_document_makes_no_suite_due(self):
        self.define(a="true")
        self.run_all()
        (self.root / "README.md").write_text("")
        self.assertEqual(self.run_all()[:2], (0, []))

    def test_the_short_size_proves_no_whole_suite(self):
        self.define(keys={"b": "short = { variables = { PARTS = 'one' } }", "c": ""}, a="true", b="true", c="true")
        self.commit()
        self.assertEqual(self.run_all(), (0, ["a", "b=one"], {"a": "passed", "b:short": "passed"}))
        self.assertEqual(self.run_all("release")[:2], (0, ["b", "c"]))
        self.assertEqual(self.run_all("b:short")[:2], (0, ["b=one"]))

    def test_the_other_suites_run_beside_one_laboratory(self):
        for name in "Deploy/install-packages.sh", "Tests/System/XenLab/build-image.sh":
            (self.root / name).parent.mkdir(exist_ok=True)
            (self.root / name).touch(0o755)
        os.mkfifo(self.root / ".build/meeting")
        on_xen = "short = {}\npackages = ['laboratory']"
        self.define(keys={"b": on_xen, "c": on_xen}, a="timeout 60 cat .build/meeting",
                    b="timeout 60 tee .build/meeting\ntouch .build/ended", c="[ -e .build/ended ]\nfalse")
        self.assertEqual(self.run_all()[::2], (1, {"a": "passed", "b": "passed", "c": "failed"}))

    def seal(self):
        return subprocess.run([self.root / "Tests/System/Releases/seal.py"], capture_output=True, text=True).stderr

    def test_a_release_needs_each_suite_with_its_program(self):
        release = self.root / "Tests/Releases/0.2.0"
        release.mkdir(parents=True)
        self.define(a="true", b="false")
        self.commit()
        self.run_all("release")
        self.assertIn("with this program: b.", self.seal())

        self.define(keys={"a": "short = { run = '[ ! -e .build/broken ]' }"}, a="true", b="true")
        self.assertEqual(self.run_all("release")[:2], (1, []))
        self.run_all("b")
        self.commit()
        self.assertEqual(self.run_all("release")[:2], (0, ["b"]))
        (self.root / "Package.swift").write_text("")
        self.assertIn("Commit them first", self.seal())
        self.commit()
        self.assertIn("with this program: a b.", self.seal())
        self.assertEqual(list(release.iterdir()), [])

        self.assertEqual(self.run_all("release")[:2], (0, ["a", "b"]))
        (self.root / ".build/broken").touch()
        self.run_all("a:short")
        self.assertIn("with this program: a:short.", self.seal())
        (self.root / ".build/broken").unlink()
        self.run_all("a:short")
        self.assertEqual(self.seal(), "")
        head = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=self.root, text=True)
        self.assertEqual((release / "commit").read_text(), head)
        self.assertIn(f"| `b` | {head[:8]} |", (release / "results.md").read_text())
        self.assertIn("must lack the file", self.seal())


class OneSuite(unittest.TestCase):
    def result(self, *commands):
        run.LOGS = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.report = run.Report([])
            return self.report.run("a", *commands, has_tests=True), output.getvalue()

    def test_the_last_line_counts_each_test(self):
        swift = """➜ Test "a" skipped.\n✘ Test "b" recorded an issue\n✘ Test "b" with 2 test cases failed after 1 seconds with 2 issues.
✘ Suite "s" failed after 1 seconds.\n✘ Test run with 5 tests in 1 suite failed after 1 seconds."""
        pytest = "FAILED a.py::test_a[x y] - no\nFAILED a.py::test_a[x z] - no\n2 failed, 3 passed in 1.0s"
        for command, counts in [(f"echo '{swift}'; false", (3, 1)), (f"echo '{pytest}'; false", (3, 2)), ("kill -ABRT $$", (0, 1)),
                                ("echo 'Ran 2 tests in 0.1s'", (2, 0)),
                                ("echo 'ERROR a.py::test_a\nERROR a.py::test_b\n3 passed, 2 errors in 1.0s'; false", (3, 2))]:
            self.result(command)
            self.assertEqual((self.report.passed_tests, self.report.failed_tests), counts, command)

    def test_a_success_has_one_line(self):
        has_passed, output = self.result("echo noise; echo '✔ Test run with 3 tests in 1 suite passed'", "echo '4 passed in 0.1s'")
        self.assertTrue(has_passed)
        self.assertRegex(output, r"\Aok .* 7 tests\n\Z")

    def test_the_first_fault_is_kept_for_the_end(self):
        later = "for n in $(seq 100); do echo '___ test_later ___'; echo 'E   refused'; done"
        self.result(f"echo '___ test_first ___'; echo '    source'; echo 'E   the cause'; {later}; false")
        self.assertEqual(self.report.first_faults[:2], ["a: ___ test_first ___", "a: E   the cause"])
        self.assertEqual(len(self.report.first_faults), run.FAULT_LINES)

    def test_a_suite_without_a_test_fails(self):
        self.assertFalse(self.result("echo '✔ Test run with 0 tests in 0 suites passed'")[0])

    def test_a_crash_names_the_test(self):
        has_passed, output = self.result("echo '◇ Test first started.'; echo '◇ Test second started.'; kill -ABRT $$")
        self.assertFalse(has_passed)
        self.assertIn("second", output)


class InstructionCounts(unittest.TestCase):
    def test_only_a_rise_of_over_a_tenth_fails(self):
        self.assertEqual([len(instructions.faults({"a": count}, {"a": 1000})) for count in (500, 1100, 1101)], [0, 0, 1])

    def test_a_missing_count_fails(self):
        self.assertTrue(instructions.faults({"a": 1}, {}))
        self.assertTrue(instructions.faults({}, {"a": 1}))


class WorstRatios(unittest.TestCase):
    def results(self, *rows):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()), "results")
        ratios.save(folder / "a.json", [ratios.bounded(name, unit, own, "cp", other, **goal) for name, unit, own, other, goal in rows])
        return folder

    def summary(self, *arguments):
        return subprocess.run([sys.executable, ratios.__file__, *arguments], capture_output=True, text=True)

    def tables(self, *arguments):
        return [table.splitlines()[2:] for table in self.summary(*arguments).stdout.split("\n\n") if table.startswith("|")]

    def test_a_rate_counts_by_its_inverse_and_a_short_time_not_at_all(self):
        folder = self.results(("fast", "MiB/s", 900, 100, {}), ("slow", "MiB/s", 100, 400, {}), ("long", "s", 3, 1, {}),
                              ("short", "ms", 9, 1, {}))
        self.assertEqual(self.tables(folder, "--count", "2"),
                         [["| a: slow | cp | 4 (100 against 400 MiB/s) |", "| a: long | cp | 3 (3 against 1 s) |"]])

    def test_before_and_after_have_their_own_worst_rows_and_the_missed_goals_follow(self):
        before = self.results(("old", "s", 9, 1, {"most": 1}), ("rate", "1/s", 1, 1, {"least": 2}))
        after = self.results(("old", "s", 1, 1, {"most": 1}), ("rate", "1/s", 1, 1, {"least": 2}), ("new", "s", 2, 1, {}))
        self.assertEqual(self.tables(after, "--before", before, "--count", "1"), [
            ["| a: old | cp | 9 (9 against 1 s) | 1 (1 against 1 s) |"], ["| a: new | cp | not measured | 2 (2 against 1 s) |"],
            ["| a: rate | cp | 1 (1 against 1 1/s) | 1 (1 against 1 1/s) |"]])

    def test_an_empty_folder_and_a_foreign_file_are_refused(self):
        folder = self.results()
        self.assertIn("has no results", self.summary(folder.parent).stderr)
        (folder / "b.json").write_text("[]")
        self.assertIn("b.json is no result", self.summary(folder).stderr)


if __name__ == "__main__":
    unittest.main()
