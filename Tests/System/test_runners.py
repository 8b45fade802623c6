#!/usr/bin/env python3
"""A runner that calls a failure green would hide every other test. So these tests plant failures in a small repository."""
import contextlib
import io
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import run

sys.path.append(str(Path(__file__).with_name("Benchmarks")))
import instructions


class AllSuites(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in "Tests/System", "docs/reference", ".build":
            (self.root / folder).mkdir(parents=True)
        for name in "run_all.py", "commands.py":
            shutil.copy(Path(__file__).parent / name, self.root / "Tests/System")
        (self.root / ".gitignore").write_text(".build\n__pycache__\n")
        (self.root / "Makefile").write_text("good:\nbroken:\n\tfalse\n")
        subprocess.run(["git", "init", "-q"], cwd=self.root, check=True)
        self.commit()

    def commit(self):
        subprocess.run("git add -A && git -c user.name=a -c user.email=a@example.org commit -q -m a", shell=True, cwd=self.root, check=True)

    def define(self, needs="good", **scripts):
        text = "".join(f"[{name}]\nproves = 'A fact.'\nminutes = 1\nneeds = ['{needs}']\nrun = '''echo {name} >>.build/ran\n{script}'''\n"
                       for name, script in scripts.items())
        (self.root / "Tests/System/suites.toml").write_text(text)

    def run_all(self, *names, **variables):
        """Returns the exit status, the suites that ran, and the results on the page."""
        ran = self.root / ".build/ran"
        ran.write_text("")
        status = subprocess.run([self.root / "Tests/System/run_all.py", *names], capture_output=True,
                                env={"PATH": os.environ["PATH"], **variables}).returncode
        rows = re.findall(r"(?m)^\| `(\w+)` \|.*\| \**([a-z ]+?)\** \| [-\d:]+ \|$", (self.root / "docs/reference/tested.md").read_text())
        return status, ran.read_text().split(), dict(rows)

    def test_only_a_suite_that_ran_well_is_a_success(self):
        self.define(a="true", b="exit 77", c="false | cat\ntrue")
        self.assertEqual(self.run_all(), (1, ["a", "b", "c"], {"a": "passed", "b": "could not run", "c": "failed"}))
        self.assertEqual(self.run_all("b")[0], 1)

    def test_no_suite_runs_after_a_failed_build(self):
        self.define(a="false")
        self.run_all()
        self.define(needs="broken", a="true")
        self.assertEqual(self.run_all(), (1, [], {"a": "failed"}))

    def test_it_goes_on_after_an_interruption(self):
        self.define(a="true", b="[ -e .build/again ] || { touch .build/again; kill -TERM $PPID; }", c="true")
        self.assertEqual(self.run_all(), (1, ["a", "b"], {"a": "passed", "b": "never run", "c": "never run"}))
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
        self.assertEqual(self.run_all("b", PARTS="one"), (0, ["b"], {"a": "passed", "b": "never run"}))
        self.assertEqual(self.run_all()[:2], (0, ["b"]))

    def test_a_suite_is_due_after_a_run_without_a_result(self):
        self.define(a="[ ! -e .build/broken ]", b="[ ! -e .build/hangs ] || kill -TERM $PPID")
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

    def left_for_release(self):
        return re.findall(r"SUITES='(.*)'", (self.root / "docs/reference/tested.md").read_text())

    def test_the_page_names_the_suites_that_have_not_passed_with_the_program(self):
        self.define(a="true", b="true", c="false", d="true")
        self.commit()
        self.run_all("a", "c")
        self.assertEqual(self.left_for_release(), ["b c d"])

        self.define(a="true", b="true", c="true", d="true")
        self.commit()
        self.run_all("b", "c", "d")
        self.assertEqual(self.left_for_release(), [])

        (self.root / "Package.swift").write_text("")
        self.run_all("a")
        self.commit()
        self.run_all("b")
        self.assertEqual(self.left_for_release(), ["a c d"])


class OneSuite(unittest.TestCase):
    def result(self, *commands):
        run.LOGS = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with contextlib.redirect_stdout(io.StringIO()) as output:
            return run.Report([]).run("a", *commands, has_tests=True), output.getvalue()

    def test_a_success_has_one_line(self):
        has_passed, output = self.result("echo noise; echo '✔ Test run with 3 tests in 1 suite passed'", "echo '4 passed in 0.1s'")
        self.assertTrue(has_passed)
        self.assertRegex(output, r"\Aok .* 7 tests\n\Z")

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


if __name__ == "__main__":
    unittest.main()
