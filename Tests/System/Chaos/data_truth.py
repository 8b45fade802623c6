"""Holds the pool's statements about data against the bytes."""
import collections, shutil

from data_world import Pool, Refused

GOOD = "a good backup restores"
KEPT = "a backup stays"
HEALED = "the next backup heals"
READABLE = "readable data stays"
ALERT = "a fault has an alert"
OWNER = "a target has one owner"
PLAN = "a plan that is done has backups"
MOMENT = "a backup shows one moment"
RECORD = "a backup reads the changes"
FREE = "a dead job blocks nothing"
BIN = "former disks stay"
BYTES = "bytes"
SIZE = "exact size"
CHANGE = "an acknowledged change stays"
SETTINGS = "settings"
SURVIVOR = "newer data survives a disaster"
PROOF = "verified means read and whole"
TIME = "one wrong clock changes nothing"
SECRET = "the key is the owner's"
WORKS = "the manual's commands work"
ROWS = [GOOD, KEPT, HEALED, READABLE, ALERT, OWNER, PLAN, MOMENT, RECORD, FREE, BIN, BYTES, SIZE, CHANGE, SETTINGS, SURVIVOR, PROOF,
        TIME, SECRET, WORKS]


class Verdict:
    """Counts the checks and the findings of each row."""

    def __init__(self, show=print):
        self.show = show
        self.checks = collections.Counter()
        self.findings = collections.Counter()

    def check(self, row, holds, otherwise):
        self.checks[row] += 1
        if not holds:
            self.findings[row] += 1
            self.show(f"    FINDING ({row}): {otherwise}")
        return holds

    def compare_disks(self, what, wanted, found):
        self.check(BYTES, wanted.keys() == found.keys(), f"{what} has the disks {sorted(found)}, not {sorted(wanted)}.")
        for device in sorted(wanted.keys() & found.keys()):
            right = wanted[device]
            real = found[device]
            self.check(SIZE, len(real) == len(right), f"{what}: {device} has {len(real):,} bytes, not {len(right):,}.")
            self.check(BYTES, real.startswith(right), f"{what}: {device} has other bytes.")

    def compare_settings(self, what, wanted, found):
        lost = [f"{key} is {found.get(key)}, not {value}" for key, value in wanted.items() if found.get(key) != value]
        self.check(SETTINGS, not lost, f"{what}: {'; '.join(lost)}.")

    def compare(self, what, wanted, found):
        self.compare_disks(what, wanted.disks, found.disks)
        self.compare_settings(what, wanted.settings, found.settings)

    def report(self, is_full):
        """Returns the exit status. A row without a check fails a full run."""
        self.show(f"{'row':34}{'checks':>8}{'findings':>10}")
        for row in ROWS:
            self.show(f"{row:34}{self.checks[row]:8}{self.findings[row]:10}")
        unchecked = [row for row in ROWS if is_full and not self.checks[row]]
        for row in unchecked:
            self.show(f"The row `{row}` was never checked.")
        return 1 if self.findings or unchecked else 0


class Auditor:
    """Restores backups in a pool of its own. So no cache helps a restore, and the judged pool learns nothing from it."""

    def __init__(self, site, verdict):
        self.site = site
        self.verdict = verdict
        # The name and the moment of the machine, by the id of its backup.
        self.saved = {}
        # The backups that no retention may delete.
        self.lasting = set()
        # The backups that were restored from `files`.
        self.proven = set()
        self.files = {}
        self.pool = Pool(site, "auditor")
        self.pool.add_repository(self.pool.folder / "scratch")
        self.pool.ask("POST", "groups", {"name": "shop"})

    def note(self, pool, machines):
        """Records the right content of the new backups, and returns them. Call it before a machine changes."""
        new = [backup for backup in pool.backups() if backup["id"] not in self.saved and backup["name"] in machines]
        for backup in new:
            self.saved[backup["id"]] = (backup["name"], machines[backup["name"]])
        return new

    def restore(self, backups):
        """Yields each id with the restored moment, or with the refusal. The backups are a dictionary from ids to machine names."""
        if not backups:
            return
        shutil.rmtree(self.pool.servers[0].data / "backup/cache", ignore_errors=True)
        self.pool.add_target(self.site.target, "--read-only")
        for backup, name in backups.items():
            try:
                self.pool.finish(self.pool.begin(f"backups/{backup}/restore"))
                yield backup, self.pool.look(name)
            except Refused as refusal:
                yield backup, refusal
            self.pool.discard(name)
        self.pool.ask("DELETE", "backup-targets/vault")

    def failures(self, backups):
        """Compares the backups that restore, and returns the refusals of the others."""
        files = self.site.target_files()
        if not self.files.items() <= files.items():
            self.proven.clear()
        self.files = files
        failures = {backup: "The judge has never seen this backup." for backup in backups - self.saved.keys()}
        for backup, found in self.restore({backup: name for backup, (name, _) in self.saved.items() if backup in backups - self.proven}):
            if isinstance(found, Refused):
                failures[backup] = found
            else:
                name, moment = self.saved[backup]
                self.verdict.compare(f"Backup {backup[:8]} of {name}", moment, found)
                self.proven.add(backup)
        return failures

    def require(self, row, backups):
        failures = self.failures(backups)
        for backup in sorted(backups):
            self.verdict.check(row, backup not in failures, f"Backup {backup[:8]} does not restore. {failures.get(backup)}")

    def audit(self):
        """Checks all machines, and all backups that the pool calls good."""
        site = self.site
        self.note(site.pool, site.machines)
        self.require(GOOD, site.pool.good_backups())
        for backup in sorted(self.lasting):
            self.verdict.check(KEPT, (site.target / "snapshots" / backup).exists(), f"The pool has deleted backup {backup[:8]}.")
        for name, moment in site.machines.items():
            site.machines[name] = site.pool.look(name)
            self.verdict.compare(f"The machine {name}", moment, site.machines[name])
