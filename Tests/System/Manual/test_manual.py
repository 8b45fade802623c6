#!/usr/bin/env python3
"""The suite `reference`: holds all documents against the program in the variable OVM."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import mentions

ROOT = Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "Deploy/reference"))
import declared_pages  # noqa: E402
import generate  # noqa: E402
from command_page import Command  # noqa: E402

PROGRAM = Path(os.environ["OVM"]).resolve()
COMMANDS = Command.of_program(PROGRAM)
NAMES = subprocess.check_output(["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.md"], cwd=ROOT, text=True).splitlines()
DOCUMENTS = {name: ROOT / name for name in NAMES if (ROOT / name).exists()}


class Documents(unittest.TestCase):
    maxDiff = None

    def test_no_generated_page_is_stale(self):
        stale = [path.name for path, text in generate.pages(PROGRAM).items() if path.read_text() != text]
        self.assertEqual(stale, [], "Run `make generate`, and review the changes.")

    def test_each_link_has_its_target(self):
        self.assertEqual([f"{name}: {link}" for name, path in DOCUMENTS.items() for link in mentions.broken_links(path)], [])

    def test_the_program_knows_each_command(self):
        self.assertGreater(sum(len(list(mentions.commands(path))) for path in DOCUMENTS.values()), 1000)
        self.assertEqual([f"{name}: {line}" for name, path in DOCUMENTS.items() for line in mentions.unknown_commands(path, COMMANDS)], [])


class PlantedFaults(unittest.TestCase):
    def document(self, text):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "page.md")
        path.write_text(text)
        return path

    def test_links(self):
        path = self.document("# A `b`\n\n[1](#a-b) [2](page.md#a-b) [3](page.md#c) [4\nlines](gone.md) ![5](gone.png) [6][x]\n\n"
                             "[x]: no.md\n")
        self.assertEqual(list(mentions.broken_links(path)), ["page.md#c", "gone.md", "gone.png", "no.md"])

    def test_commands(self):
        path = self.document("`ovm vm start web01`, `ovm vm\nlaunch web01`, `ovm NOUN ls`\n\n```\n"
                             "ovm --pool lab.json vm ls -o json | ovm vms\nsudo ovm vm stop a \\\n  --gently  # --no-option\n```\n")
        self.assertEqual(mentions.unknown_commands(path, COMMANDS), ["ovm vm launch web01", "ovm vms", "ovm vm stop a --gently"])
        for line in ["ovm vm ls -o xml", "ovm vm ls -X", 'ssh xen1 "ovm vms"', "xen1# ovm vms", "apt install ./a.deb && ./ovm vms",
                     "ovm vm stop <vm> --gently"]:
            self.assertEqual(len(mentions.unknown_commands(self.document(f"`{line}`"), COMMANDS)), 1, line)

    def test_a_declaration_without_its_text(self):
        for page, name, old, new in [
            (declared_pages.events, "PoolEvent.swift", "    case ruleDeleted", '    case a = "a"\n    case ruleDeleted'),
            (declared_pages.agent_json, "AgentConfiguration.swift", "    /// The pool's UUID, in lower case.\n", ""),
            (declared_pages.metrics, "StorageMetrics.swift", '"ovm_storage_wal_bytes"', "name"),
            (declared_pages.alerts, "PoolAdvice.swift", ".alertNoMachineRuns", ".alertTest"),
            (declared_pages.alerts, "MachineTroubles.swift", ".seconds(17)", ".seconds(170)"),
            (declared_pages.agent_json, "AgentConfiguration.swift", "package var generation: UInt64?", "var generation = 5"),
        ]:
            sources = declared_pages.sources()
            changed = sources | {path: text.replace(old, new) for path, text in sources.items() if path.endswith(f"/{name}")}
            with self.subTest(name), mock.patch.object(declared_pages, "sources", return_value=changed):
                self.assertRaises(declared_pages.Undeclared, page)


if __name__ == "__main__":
    unittest.main()
