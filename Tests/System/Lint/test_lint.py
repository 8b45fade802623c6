#!/usr/bin/env python3
"""Plants a fault for each check of the lint in a small repository."""
import subprocess
import tempfile
import unittest
from pathlib import Path

import lint

UNTYPED = "def half(number):\n    return number / 2\n"
# For each check: a file, a text that it refuses, and one that it accepts.
FAULTS = [
    ("ruff", "Tests/unused.py", "import os\n", UNTYPED),
    ("mypy", "Deploy/half.py", UNTYPED, "def half(number: int) -> float:\n    return number / 2\n"),
    ("mypy", "Deploy/no-suffix", "#!/usr/bin/env python3\ncount: int = ''\n", "#!/usr/bin/env python3\ncount: int = 1\n"),
    ("shellcheck", "Tests/a b.sh", "#!/bin/sh\nrm $1\n", '#!/bin/sh\nrm "$1"\n'),
    ("shellcheck", "Deploy/postinst", "#!/usr/bin/env bash\nrm $1\n", '#!/usr/bin/env bash\nrm "$1"\n'),
    ("shellcheck", "Tests/settings.sh", "rm $1\n", "LIMIT=1\n"),
    ("mypy", "Deploy/ansible_collections/a.py", UNTYPED, 'DOCUMENTATION = ""\nfrom ansible.errors import Error\n\nprint(Error)\n'),
    ("oxlint", "Tests/page.js", "export const title = documnet.title;\n", "export const title = document.title;\n"),
]


class Lint(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for _, name, bad, _ in FAULTS:
            self.write(f"Old/{name}", bad)
        self.git("init", "-q")
        self.commit()
        self.write(lint.EXEMPT, self.git("rev-parse", "HEAD"))

    def git(self, *arguments):
        return subprocess.check_output(["git", *arguments], cwd=self.root, text=True)

    def commit(self):
        self.git("add", "-A")
        self.git("-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-q", "-m", "a")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def verdict(self):
        done = subprocess.run([lint.HERE / "lint.py", self.root], capture_output=True, text=True)
        return done.stderr.splitlines()[-1] if done.returncode else None

    def test_each_check_refuses_its_fault(self):
        for tool, name, bad, _ in FAULTS:
            with self.subTest(name):
                self.write(name, bad)
                self.assertEqual(self.verdict(), f"Faults were found by: {tool}")
            (self.root / name).unlink()

    def test_good_files_pass_beside_those_that_are_exempt(self):
        for _, name, bad, good in FAULTS:
            self.write(name, good)
            self.write(f"Old/{name}", bad + "\n")
        self.assertIsNone(self.verdict())

    def test_a_committed_file_stays_new(self):
        self.write("Tests/unused.py", "import os\n")
        self.commit()
        self.assertEqual(self.verdict(), "Faults were found by: ruff")

    def test_no_file_is_skipped_silently(self):
        self.write("Deploy/tool", "#!/usr/bin/env node\n")
        self.assertIn("would skip Deploy/tool", self.verdict())

    def test_a_missing_commit_is_no_success(self):
        self.write(lint.EXEMPT, "0" * 40)
        self.assertIn("lacks", self.verdict())


if __name__ == "__main__":
    unittest.main()
