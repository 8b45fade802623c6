#!/usr/bin/env python3
"""Plants each kind of fault in a history, and expects the judge to find it."""
import unittest

from judge import judge


def host(at, server, kind, written=None):
    return {"event": "host", "at": at, "written": written or at, "server": server, "kind": kind, "boot": "b", "domain": 1, "machine": 1, "name": "vm"}


def fault(at, may_end=(), may_freeze=()):
    return {"event": "fault", "at": at, "mayEnd": may_end, "mayFreeze": may_freeze}


def codes(*events, found=1):
    """Judges these events in a history in which the machine starts on alpha, and one write is acknowledged."""
    return [finding[0] for finding in judge([
        host(1, "alpha", "started"), {"event": "write", "at": 2, "key": "k", "value": 1, "outcome": "acknowledged"}, *events,
        {"event": "read", "at": 99, "began": 98, "values": {"k": found}}, {"event": "end", "at": 100, "protected": ["vm"]}])]


class JudgeTests(unittest.TestCase):
    def test_a_start_after_a_power_cut_is_right(self):
        self.assertEqual(codes({"event": "power-off", "at": 10, "server": "alpha"}, host(20, "bravo", "started")), [])

    def test_a_start_before_the_power_cut_overlaps(self):
        self.assertEqual(codes({"event": "power-off", "at": 21, "server": "alpha"}, host(20, "bravo", "started")), ["overlap"])

    def test_a_frozen_domain_may_stay_but_must_not_thaw(self):
        frozen = [host(10, "alpha", "paused"), host(20, "bravo", "started")]
        self.assertEqual(codes(*frozen), [])
        self.assertEqual(codes(*frozen, host(30, "alpha", "started")), ["overlap"])

    def test_a_pause_counts_from_its_writing(self):
        self.assertEqual(codes(host(10, "alpha", "paused", written=25), host(20, "bravo", "started")), ["overlap"])

    def test_an_older_value_is_a_lost_write(self):
        self.assertEqual(codes(found=0), ["lost-write"])

    def test_only_a_fault_of_its_server_excuses_the_end_of_a_domain(self):
        moved = [host(10, "alpha", "stopped"), host(20, "bravo", "started")]
        self.assertEqual(codes(fault(5, ["alpha"]), *moved), [])
        self.assertEqual(codes(fault(5, ["bravo"], ["alpha"]), *moved), ["needless-end"])
        self.assertEqual(codes(fault(5, ["alpha"]), {"event": "recovered", "at": 6}, *moved), ["needless-end"])

    def test_a_migration_needs_no_fault(self):
        self.assertEqual(codes(host(8, "alpha", "paused"), host(9, "alpha", "sent"), host(10, "bravo", "started"), host(11, "alpha", "stopped")), [])

    def test_a_freeze_needs_a_fault(self):
        self.assertEqual(codes(host(10, "alpha", "barred")), ["needless-freeze"])

    def test_a_frozen_machine_does_not_run_at_the_end(self):
        self.assertEqual(codes(host(10, "alpha", "paused")), ["not-running"])

    def test_an_empty_history_proves_nothing(self):
        self.assertEqual([finding[0] for finding in judge([])], ["incomplete"])


if __name__ == "__main__":
    unittest.main()
