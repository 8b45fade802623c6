"""Disasters, in which an operator follows the manual or the storage stays away. The hosts' domains show whether a machine ran twice."""
import contextlib
import functools
import os
import shutil
import time

from faults import case, fault
from servers import Failure, Server, is_protected_and_running, run, running_on, wait

# The parts of a data directory that stand for the hardware, and for /run.
HARDWARE = ("journal.jsonl", "holder")


def ovm_on(server, *arguments):
    """Runs a command as root of this server."""
    return server.inside(server.program, *arguments, "--pool", f"{server.data}/pool.json")


def insist(server, *arguments):
    """Repeats a command until the pool accepts it."""
    wait(f"`ovm {' '.join(arguments)}`", lambda: ovm_on(server, *arguments) or True)


def read_authority(server):
    with open(f"{server.data}/certificates/authority.pem") as file:
        return file.read()


def join_again(server, survivor):
    """The server's programs do not run. It joins with an empty data directory."""
    run("ip", "link", "set", "dev", f"to-{server.name}", "up")
    for name in os.listdir(server.data):
        if name not in HARDWARE:
            run("rm", "-r", f"{server.data}/{name}")
    wait(f"{server.name} to join", lambda: server.enrol("join", text=ovm_on(survivor, "pool", "token", "create")) or True)
    server.is_left_out = False


def recover_without(turn, dark):
    """The master survives, because only its log has each acknowledged write."""
    site, survivor = turn.site, turn.server
    turn.begin(dark, "power-off")
    turn.begin(turn.one, "network-cut", "agent-ended")
    survivor.inside(site.program, "pool", "recover", "--data", survivor.data, "--yes", "chaos", "--no-start")
    turn.end(turn.one, "agent-ended")
    for server in dark:
        server.is_left_out = True
        insist(survivor, "server", "declare-dead", server.name, "--yes", server.name)
    wait(f"all machines to run on {survivor.name}", lambda: set(running_on(survivor)) == set(site.machines))


def rebuild(turn, dark):
    """Gives the recovered pool its servers back, and the clients its new authority and keys."""
    site, survivor = turn.site, turn.server
    turn.begin(dark, "power-off")
    former = read_authority(survivor)
    for server in dark:
        insist(survivor, "server", "delete", server.name)
    wait("a new authority", lambda: read_authority(survivor) != former)
    turn.end(turn.one, "network-cut")
    for server in dark:
        join_again(server, survivor)
        turn.end([server], "power-off")
    site.follow_authority(dark[-1])


def set_order(site, machines, order):
    for machine in machines:
        wait(f"a change of {machine}", functools.partial(site.ask, "PATCH", f"/v1/vms/{machine}", {"startOrder": order}))


def former_majority(turn, *late):
    """One room is dark, and the pool is recovered in the other one. The dark room gets its power back before the link between the rooms."""
    turn.aim(wait("a master", turn.site.master))
    dark = turn.others
    # Order 0 waits for no missing server. Servers that do not reach the slots cannot know that their other shares are in use.
    urgent = [machine for machine, share in turn.site.disks.items() if share == "main" or not late]
    set_order(turn.site, urgent, 0)
    recover_without(turn, dark)
    turn.begin(dark, *late)
    turn.end(dark, "power-off")
    time.sleep(turn.long * bool(late))
    turn.end(dark, *late)
    # Long enough for the former majority to start its own machines, and then to fence the survivor.
    time.sleep(turn.long + 15)
    rebuild(turn, dark)
    set_order(turn.site, urgent, 5)


@case
def former_majority_returns(turn):
    former_majority(turn)


@fault
def former_majority_with_late_mount(turn):
    former_majority(turn, "main-lost")


@fault
def former_majority_with_hanging_storage(turn):
    former_majority(turn, "storage-hangs")


@case
def take_over_living_share(turn):
    """A second pool must not get the repository in which the first one writes its beats."""
    site = turn.site
    stranger = Server(site, len(site.servers))
    stranger.set_up("bootstrap", "--name", "second")
    try:
        wait("the second host", lambda: stranger.journal())
        stranger.start("agent")
        insist(stranger, "server", "ls")
        try:
            ovm_on(stranger, "storage", "create", f"{site.shares}/main", "--name", "main", "--take-over")
        except Failure as refusal:
            if "could run twice" not in str(refusal):
                raise
            site.record("refusal", cause=str(refusal))
        else:
            raise Failure("A second pool has taken the repository of a living pool.")
    finally:
        stranger.tear_down()
        for folder in (stranger.data, stranger.records, f"{stranger.data}.runs"):
            shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def slots_follow(turn):
    """vm2 must be protected, and has its disk on the share that is left. So the slots must go there."""
    site = turn.site

    def is_protected():
        return any(machine["name"] == "vm2" and is_protected_and_running(machine) for machine in site.list_machines())

    site.ovm("pool", "set", "--ha-slots", "auto")
    site.ask("PATCH", "/v1/vms/vm2", {"protect": "on"})
    yield
    turn.expect("the slots to leave the dead share", lambda: f"{site.shares}/second" in site.ovm("pool", "settings"), 120)
    turn.expect("vm2 to be protected again", is_protected, 30)
    turn.end_all()
    wait("all servers to see the shares", site.are_shares_seen)
    wait("the slots to return", lambda: site.ovm("pool", "set", "--ha-slots", "main") or True)
    site.ask("PATCH", "/v1/vms/vm2", {"protect": "auto"})


@case
def slots_stay_dead(turn):
    """After a power cut, the NAS with the slots does not come back."""
    with slots_follow(turn):
        turn.begin(turn.all, "power-off", "main-lost")
        turn.end(turn.all, "power-off")
        turn.expect("vm2 to run", lambda: any("vm2" in running_on(server) for server in turn.all), 60)
        turn.expect("an alert about the share", lambda: "alert-repository-lost" in turn.site.ovm("alert", "ls", "-o", "json"), 30)


@fault
def slots_hang_for_good(turn):
    """Each holder has a write to the former place that does not end."""
    with slots_follow(turn):
        turn.begin(turn.all, "main-hangs")
