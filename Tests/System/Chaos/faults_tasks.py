"""Power cuts while a task of the pool works on a machine. The machine must run again, whatever becomes of the task."""
import time

from faults import case
from servers import Failure, now, running_on, wait

# The commands that begin a copy of the machine, and that delete it.
COPIES = {
    "snapshot": (lambda machine, name: ("snapshot", "create", machine, name), None),
    "clone": (lambda machine, name: ("vm", "clone", machine, name), lambda name: ("vm", "delete", name, "--disks", "--yes")),
    "template": (lambda machine, name: ("template", "create", machine, "--name", name), lambda name: ("template", "delete", name)),
}


def choose_machine(turn):
    return turn.chance.choice(sorted(running_on(turn.server)))


def list_tasks(site):
    return site.ask("GET", "/v1/tasks")["tasks"]


def clean_up(turn, machine, command):
    turn.end_all()
    wait("the pool to recover", turn.site.is_well, 180)
    wait("the tasks to end", lambda: not any(task["status"] in ("running", "waiting") for task in list_tasks(turn.site)), 180)
    if command:
        wait("the deletion of the copy", lambda: turn.site.ovm(*command) is not None)
    for snapshot in turn.site.ask("GET", f"/v1/snapshots?vm={machine}")["snapshots"]:
        turn.site.ovm("snapshot", "delete", machine, snapshot["name"])


@case
def power_cut_in_suspend(turn):
    """The server dies while it writes the guest's memory for a snapshot."""
    machine = choose_machine(turn)
    turn.server.control(inject={"_0": "suspend", "_1": {"hangs": {}}})
    turn.site.ovm("snapshot", "create", machine, f"s{now()}", "--memory", "--no-wait")
    wait(f"{machine} to be suspended", lambda: turn.site.ask("GET", f"/v1/vms/{machine}")["status"] == "Suspending")
    turn.begin(turn.one, "power-off")
    turn.await_failover()
    clean_up(turn, machine, None)


@case
def power_cut_in_copy(turn):
    """The server boots again before it is fenced, but its storage hangs. So its copy of a disk would never end."""
    machine = choose_machine(turn)
    name = f"copy{now()}"
    begin, delete = COPIES[turn.chance.choice(sorted(COPIES))]
    turn.begin(turn.one, "storage-hangs")
    try:
        turn.site.ovm(*begin(machine, name), "--no-wait")
    except Failure as refusal:
        turn.site.record("refusal", cause=str(refusal))
        return
    time.sleep(turn.chance.uniform(0, 1))
    turn.hold(1, turn.one, "power-off")
    turn.await_failover([machine], 60)
    clean_up(turn, machine, delete and delete(name))
