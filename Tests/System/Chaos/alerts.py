#!/usr/bin/env python3
"""alerts.py PROGRAM: takes storage, a server and a guest from a pool of real agents. Judges its alerts, its mails and its webhook."""
import contextlib, json, pathlib, subprocess, sys, time

from alert_truth import ALERT_ROWS, DELIVERY, Cause, judge_alerts, judge_words
from conditions import Conditions
from servers import Failure, Site, enter_namespaces, run, running_on, wait

RECEIVERS = pathlib.Path(__file__).resolve().parents[2] / "AlertingTests" / "receivers.py"
SWITCH = "10.0.0.254"
OF_SERVER = ("alert-server-fenced", "alert-server-unreachable", "alert-server-was-fenced")


class Play(Conditions):
    """Plants the faults, and records the pool's list once a second."""

    def __init__(self, site):
        super().__init__(site)
        self.causes = []
        self.lists = []

    def watch(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            server = next(each for each in self.site.servers if each.is_running("agent"))
            with contextlib.suppress(OSError), contextlib.closing(self.site.connect(server, timeout=3)) as connection:
                status, answer = self.site.request(connection, "GET", "/v1/alerts")
                if status == 200:
                    self.lists.append((time.monotonic(), answer["alerts"]))
            time.sleep(1)

    @contextlib.contextmanager
    def fault(self, condition, servers, kind, name, codes, **details):
        """The fault ends at another time for each server. Its alert must be complete only until the first repair."""
        print(f"{condition}: {', '.join(server.name for server in servers)}", flush=True)
        cause = Cause(kind, name, codes, time.monotonic(), **details)
        self.causes.append(cause)
        self.begin(servers, condition)
        yield
        cause.end = time.monotonic()
        for server in servers:
            self.end([server], condition)
            self.watch(1)

    def lose_storage(self, condition, seconds):
        with self.fault(condition, self.site.servers, "repository", "main", ("alert-repository-lost",), machines=self.site.machines):
            self.watch(seconds)

    def crash_guest(self):
        server = next(each for each in self.site.servers if running_on(each))
        machine = running_on(server)[0]
        domain = [line["domain"] for line in server.journal() if line["kind"] == "started" and line["name"] == machine][-1]
        print(f"crash: {machine}", flush=True)
        at = time.monotonic()
        self.causes.append(Cause("machine", machine, ("alert-guests-crashed",), at, [machine], end=at + 600))
        server.control(endGuest={"domain": domain, "_1": "crash"})

    def play(self):
        self.watch(12)
        # Longer than the hold time of each symptom.
        self.lose_storage("main-lost", 80)
        self.watch(35)
        master = wait("a master", self.site.master)
        other = master.others()[0]
        # An agent looks at its disk once a minute.
        with self.fault("disk-nearly-full", [other], "server", other.name, ("alert-system-disk-nearly-full",), limit=85, linger=65):
            with self.fault("power-off", [master], "server", master.name, OF_SERVER, machines=running_on(master), linger=40):
                self.watch(45)
            self.watch(25)
            self.crash_guest()
            self.watch(20)
        self.lose_storage("storage-hangs", 45)
        self.watch(25)


def main():
    enter_namespaces()
    with Site(sys.argv[1], disk_size="512m") as site, subprocess.Popen(
            ["/usr/bin/python3", RECEIVERS, site.folder, SWITCH], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as receivers:
        ports = json.loads(receivers.stdout.readline())
        received = pathlib.Path(site.folder, "received")
        received.touch()
        run(site.program, "alert", "set", "--mail-to", "ops@example.org", "--mail-server", f"smtp://{SWITCH}:{ports['plain']}", "--webhook",
            "--pool", f"{site.folder}/pool.json", text=f"http://{SWITCH}:{ports['http']}/\n")
        play = Play(site)
        play.play()
        time.sleep(DELIVERY)
        letters = [json.loads(line) for line in received.read_text().splitlines()]
        findings, checked = judge_alerts(play.causes, play.lists, letters)
        findings += judge_words(play.lists, letters)
        findings += [("not-checked", f"The row `{row}` had no check.") for row in ALERT_ROWS if not checked[row]]
        findings += [("crash", json.dumps(event)) for event in site.events if event["event"] == "crash"]
        for letter in letters:
            if letter["channel"] == "mail":
                print(f"{letter['at'] - play.causes[0].begin:6.0f} s  {letter['subject']}")
        for row in ALERT_ROWS:
            print(f"{checked[row]:6} checks: {row}")
        for code, sentence in findings:
            print(f"{code}: {sentence}")
        site.keeps_files = bool(findings)
    return 1 if findings else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(str(failure))
