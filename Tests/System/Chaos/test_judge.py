#!/usr/bin/env python3
"""Plants each kind of fault in a history, and expects the judge to find it."""
import unittest

from alert_truth import CHANNELS, Cause, judge_alerts
from data_truth import BYTES, SETTINGS, SIZE, Verdict
from data_world import Moment
from judge import judge, pairs
from servers import promised_protection
from truth import ROWS

ALL = ["alpha", "bravo", "charlie"]


def host(at, server, kind, written=None):
    return {"event": "host", "at": at, "written": written or at, "server": server, "kind": kind, "boot": "b", "domain": 1, "machine": 1, "name": "vm"}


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

    def test_a_frozen_machine_does_not_run_at_the_end(self):
        self.assertEqual(codes(host(10, "alpha", "paused")), ["not-running"])

    def test_an_empty_history_proves_nothing(self):
        self.assertEqual([finding[0] for finding in judge([])], ["incomplete"])


def broken(start, stop, servers, *conditions):
    return [{"event": event, "at": at, "server": server, "condition": condition}
            for event, at in (("broken", start), ("repaired", stop)) for server in servers for condition in conditions]


def isolated(start, stop, servers):
    return broken(start, stop, servers, "network-cut", "storage-hangs")


def says(start, stop, status, server="alpha", master="bravo"):
    return [{"event": "statement", "at": at, "server": "alpha", "master": master, "machines": {"vm": [status, server, "protected"]}}
            for at in range(start, stop)]


def frozen(start, stop=None):
    thaw = [host(stop, "alpha", "unbarred"), host(stop, "alpha", "started")] if stop else []
    return [host(start, "alpha", "paused"), host(start, "alpha", "barred"), *thaw]


def started(at):
    return [host(at, "bravo", "started")]


def moved(at):
    return [host(at, "alpha", "stopped"), *started(at + 1)]


def power_cut(at):
    return [*says(at - 2, at, "Running"), *broken(at, 190, ["alpha"], "power-off"), {"event": "power-off", "at": at, "server": "alpha"}]


def history(*parts, is_full=False):
    """A history of 200 s with the normal profile, in which the machine starts on alpha. The parts have their times in seconds."""
    events = [{"event": "begin", "at": 0, "servers": ALL, "lease": 10, "fence": 14, "disks": {"vm": "main"}, "isFull": is_full},
              host(1, "alpha", "started"), *(event for part in parts for event in part),
              {"event": "read", "at": 199, "began": 198, "values": {"k": 1}}, {"event": "end", "at": 200, "protected": ["vm"]}]
    return [event | dict.fromkeys(("at", "written"), event["at"] * 10**9) for event in sorted(events, key=lambda event: event["at"])]


class TruthTests(unittest.TestCase):
    def finds(self, expected, *parts):
        self.assertEqual([finding[0] for finding in judge(history(*parts))], expected)

    def test_a_status_may_be_late_but_not_false(self):
        self.finds([], says(10, 40, "Running"))
        self.finds([], says(10, 15, "Running", "bravo"))
        self.finds(["false-status"], says(10, 40, "Running", "bravo"))
        for status in ("Frozen", "PoweredOff", "Unknown"):
            self.finds(["false-status"], says(10, 40, status))

    def test_a_server_without_a_master_must_report_its_freeze(self):
        for status, expected in (("Frozen", []), ("Running", ["false-status"]), ("Unknown", ["false-status"])):
            self.finds(expected, isolated(10, 50, ALL), frozen(20, 52), says(20, 50, status, master=None))

    def test_the_source_of_an_undecided_migration_is_frozen_only_with_its_server(self):
        sent = [host(18, "alpha", "paused"), host(18, "alpha", "sent"), host(52, "alpha", "started")]
        for bar, expected in (([host(20, "alpha", "barred")], []), ([], ["false-status"])):
            self.finds(expected, isolated(10, 50, ALL), sent, bar, says(20, 50, "Frozen", master=None))

    def test_no_guest_goes_to_an_old_copy(self):
        for server, expected in (("charlie", []), ("bravo", ["old-copy"])):
            self.finds(expected, broken(20, 60, [server], "main-copied"), power_cut(30), started(45))

    def test_a_protected_machine_runs_again_as_soon_as_it_can(self):
        self.finds([], power_cut(30), started(45))
        self.finds(["not-protected"], power_cut(30), started(70))
        self.finds([], power_cut(30), broken(5, 150, ["charlie"], "agent-killed"), started(170))
        self.finds(["not-protected"], says(28, 30, "Running"), [host(30, "alpha", "ended")], started(170))

    def test_a_machine_without_a_spare_server_is_judged_as_protected(self):
        leased = {"protection": {"status": "unprotected", "keepsLease": True}}
        self.assertEqual(promised_protection(leased), "protected")
        self.assertEqual(promised_protection(leased | {"waitsForDisks": True}), "unprotected")
        self.assertEqual(promised_protection({"protection": {"status": "unprotected"}}), "unprotected")

    def test_no_known_fault_excuses_a_pool_in_which_one_server_may_fail(self):
        for may_fail, since, expected in ((True, 5, ["may-not-fail"]), (False, 5, []), (True, 31, [])):
            said = [{"event": "room", "at": 29, "mayFail": may_fail}]
            self.finds(expected, broken(since, 150, ["charlie"], "agent-killed"), said, power_cut(30), started(170))

    def test_a_guest_may_end_only_after_a_whole_lease_of_its_own_server(self):
        self.finds([], isolated(10, 50, ["alpha"]), frozen(20), started(25))
        self.finds(["needless-end"], isolated(20, 24, ["alpha"]), moved(25))
        self.finds(["needless-end"], isolated(10, 50, ["charlie"]), moved(25))
        self.finds(["needless-end"], isolated(10, 30, ["alpha"]), moved(90))

    def test_a_late_server_gets_a_minute_after_a_common_fault(self):
        late = isolated(10, 30, ALL[1:]) + isolated(10, 150, ["alpha"]) + frozen(20)
        self.finds(["needless-end"], late, started(45))
        self.finds([], late, started(105))

    def test_two_harmless_faults_end_no_guest(self):
        self.finds(["needless-end"], broken(5, 60, ["alpha"], "agent-ended"), broken(10, 28, ALL, "storage-hangs"), frozen(20), started(29))

    def test_only_lost_disks_end_a_guest_and_only_if_it_can_run_elsewhere(self):
        lost = broken(10, 150, ["alpha"], "main-lost")
        self.finds([], lost, moved(75))
        self.finds(["useless-end"], lost, [host(75, "alpha", "stopped")], started(155))
        self.finds(["needless-end"], broken(10, 150, ["alpha"], "isos-lost"), moved(75))

    def test_a_stall_excuses_a_reset_only_with_high_availability(self):
        reset = broken(10, 25, ["alpha"], "stalled") + [host(21, "alpha", "reset")] + moved(21)
        self.finds([], reset)
        self.finds(["needless-end", "needless-reset"], reset, [{"event": "high-availability", "at": 5, "isOn": False}])

    def test_a_migration_needs_no_fault(self):
        self.finds([], [host(8, "alpha", "paused"), host(9, "alpha", "sent"), host(11, "alpha", "stopped")], started(10))

    def test_a_freeze_needs_the_loss_of_both_ways(self):
        self.finds(["needless-freeze"], broken(10, 30, ALL, "storage-hangs"), frozen(20, 31))

    def test_a_repository_that_is_back_renews_a_lease_only_after_an_agent_has_seen_it(self):
        killed = broken(30, 30, ALL, "agent-killed")
        self.finds([], broken(10, 30, ["alpha"], "main-lost"), killed, frozen(39, 40))
        self.finds(["needless-freeze"], broken(10, 20, ["alpha"], "main-lost"), killed, frozen(39, 40))
        self.finds(["needless-freeze"], broken(10, 30, ["alpha"], "storage-hangs"), killed, frozen(39, 40))

    def test_a_freeze_ends_with_its_cause_also_without_a_master(self):
        cause = broken(5, 100, ALL[1:], "agent-ended") + broken(10, 25, ALL, "storage-hangs")
        self.finds([], cause, frozen(20, 28))
        self.finds(["long-freeze"], cause, frozen(20, 101))

    def test_a_full_run_must_check_each_row(self):
        self.assertEqual([finding[0] for finding in judge(history(is_full=True))], ["unchecked"] * len(ROWS))

    def test_only_conditions_at_the_same_time_are_a_pair(self):
        events = history(broken(5, 20, ["alpha"], "deaf"), broken(10, 30, ALL, "slots-cut"), broken(40, 50, ["alpha"], "stalled"))
        self.assertEqual(pairs(events), {("deaf", "slots-cut of all"): 1})


class DataTests(unittest.TestCase):
    def rows(self, disks, settings):
        verdict = Verdict(show=lambda _: None)
        verdict.compare("web", Moment({"xvda": b"data"}, {"isLocked": True}), Moment(disks, settings))
        self.assertEqual(verdict.report(is_full=False), 1 if verdict.findings else 0)
        return set(verdict.findings)

    def test_each_difference_has_its_row(self):
        self.assertEqual(self.rows({"xvda": b"data"}, {"isLocked": True}), set())
        self.assertEqual(self.rows({"xvda": b"date"}, {"isLocked": True}), {BYTES})
        self.assertEqual(self.rows({}, {"isLocked": True}), {BYTES})
        self.assertEqual(self.rows({"xvda": b"data\0"}, {"isLocked": True}), {SIZE})
        self.assertEqual(self.rows({"xvda": b"dat"}, {"isLocked": True}), {SIZE, BYTES})
        self.assertEqual(self.rows({"xvda": b"data"}, {}), {SETTINGS})

    def test_a_row_without_a_check_fails_a_full_run(self):
        self.assertEqual(Verdict(show=lambda _: None).report(is_full=True), 1)


class Alerts(unittest.TestCase):
    """The repository is lost from 100 to 200."""

    LOST = {"id": 1, "severity": "critical", "code": "lost", "object": {"kind": "repository", "name": "main"}, "machines": ["vm"],
            "message": "Repository main is lost. A machine waits."}

    def codes(self, *alerts, at=131, sent=120, channels=CHANNELS, later=()):
        letters = [{"channel": channel, "at": sent, "text": f"(Alert {alert['id']}, since noon)"} for alert in alerts for channel in channels]
        cause = Cause("repository", "main", ("lost",), 100, ["vm"], end=200)
        return {code for code, _ in judge_alerts([cause], [(at, alerts), (240, later)], letters)[0]}

    def test_accepts_the_truth(self):
        self.assertEqual(self.codes(self.LOST, later=[self.LOST | {"id": 2, "severity": "advice"}]), set())

    def test_finds_silence(self):
        self.assertEqual(self.codes(), {"no-alert"})
        self.assertEqual(self.codes(self.LOST, at=125), {"not-checked"})
        self.assertEqual(self.codes(self.LOST, channels=["mail"]), {"not-sent"})
        self.assertEqual(self.codes(self.LOST, sent=132), {"late"})

    def test_finds_false_alerts(self):
        self.assertEqual(self.codes(self.LOST, self.LOST | {"id": 2}), {"twice"})
        self.assertEqual(self.codes(self.LOST, self.LOST | {"id": 2, "code": "no-room"}), {"no-cause"})
        self.assertEqual(self.codes(self.LOST, later=[self.LOST]), {"no-cause"})
        self.assertEqual(self.codes(self.LOST, self.LOST | {"id": 2, "severity": "advice"}), {"needless-message"})
        self.assertEqual(self.codes(self.LOST | {"machines": []}), {"wrong-machines"})
        self.assertEqual(self.codes(self.LOST | {"message": "Leases end. Check main."}), {"root-not-first"})


if __name__ == "__main__":
    unittest.main()
