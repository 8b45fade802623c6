"""Runs the commands of test suites, for run.py and run_all.py."""
import contextlib
import os
import signal
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The exit status of a script that cannot run on this computer.
CANNOT_RUN = 77
# The exit status of a command that has reached its time limit, as with timeout(1).
TIMED_OUT = 124
# The time that a suite gets to stop its servers after a signal.
GRACE_SECONDS = 60


def clock(seconds):
    """Minutes and seconds: 12:05."""
    return f"{round(seconds) // 60}:{round(seconds) % 60:02}"


class Commands:
    """Each command has a process group of its own. A signal to this process stops all commands, and no further one begins."""

    def __init__(self):
        self.is_stopped = False
        self._running = set()
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            signal.signal(number, self._stop)

    def run(self, command, log, limit_seconds, niceness=0):
        """Runs a script of bash in the folder of the repository, and returns its exit status. The output goes to the file `log`, if any."""
        with open(log, "w") if log else contextlib.nullcontext() as output:
            if self.is_stopped:
                return 1
            shell = ["nice", "-n", str(niceness), "bash", "-eu", "-o", "pipefail", "-c", command]
            # The threads of Swift set their niceness back to 0 if they have the right to.
            if niceness and os.geteuid() == 0:
                shell = ["setpriv", "--bounding-set=-sys_nice", "--inh-caps=-sys_nice", *shell]
            process = subprocess.Popen(shell, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, process_group=0)
        self._running.add(process)
        # A signal may have come while the command began.
        if self.is_stopped:
            self._signal(process, signal.SIGINT)
        try:
            return process.wait(limit_seconds)
        except subprocess.TimeoutExpired:
            self._signal(process, signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(GRACE_SECONDS)
            self._signal(process, signal.SIGKILL)
            process.wait()
            return TIMED_OUT
        finally:
            self._running.discard(process)

    def _stop(self, *_):
        # pytest stops its pools only after SIGINT. A second signal does not wait for any suite.
        number = signal.SIGKILL if self.is_stopped else signal.SIGINT
        self.is_stopped = True
        for process in list(self._running):
            self._signal(process, number)

    @staticmethod
    def _signal(process, number):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, number)
