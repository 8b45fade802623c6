"""The faults of chaos.py. A fault only acts on the world: the judge computes what the pool was allowed to do about it."""
import contextlib, time

from conditions import Conditions
from servers import Failure, now, running_on, wait

FAULTS = {}
# The names of the faults with which a round begins.
CASES = []
ISOLATION = ("storage-hangs", "network-cut")


def fault(function):
    """The conditions that a fault leaves behind end with its turn."""
    FAULTS[function.__name__.replace("_", "-")] = function
    return function


def case(function):
    CASES.append(function.__name__.replace("_", "-"))
    return fault(function)


class Turn(Conditions):
    """One fault, with the server that it hits."""

    def __init__(self, site, server, chance):
        super().__init__(site)
        self.chance = chance
        self.all = site.servers
        self.aim(server)
        # Long enough for a wrong decision to show.
        self.long = site.fence + chance.uniform(3, 6)
        # Around the end of the lease and the decision to fence, where the races are.
        self.critical = chance.uniform(site.lease - 1, site.fence + 3)

    def aim(self, server):
        self.server = server
        self.one = [server]
        self.others = server.others()

    def hold(self, seconds, servers, *names, spread=3):
        """Breaks the servers together. Each one is repaired at another time, at most `spread` seconds after the former one."""
        self.begin(servers, *names)
        for server in self.chance.sample(servers, len(servers)):
            time.sleep(seconds)
            self.end([server], *names)
            seconds = self.chance.uniform(0, spread)

    def expect(self, what, look, seconds):
        """Like `wait`, but the run goes on after the finding."""
        try:
            wait(what, look, seconds)
        except Failure as failure:
            self.site.record("failure", cause=str(failure))

    def await_failover(self, machines=None, seconds=30):
        """The machines must start elsewhere while the fault lasts."""
        self.expect(f"the machines of {self.server.name} to start elsewhere", lambda: set(machines or self.site.machines) <= {
            name for other in self.others for name in running_on(other)}, self.site.fence + seconds)

    def gather(self, *machines):
        for machine in machines:
            if machine not in running_on(self.server):
                self.site.migrate(machine, self.server.name)

    @contextlib.contextmanager
    def pinned(self, machine):
        """The machine can neither migrate nor start elsewhere."""
        self.site.ask("PATCH", f"/v1/vms/{machine}", {"preferredServers": [self.server.name]})
        self.site.record("pinned", name=machine, isOn=True)
        yield
        self.site.record("pinned", name=machine, isOn=False)
        self.site.ask("PATCH", f"/v1/vms/{machine}", {"preferredServers": []})

    def end_guest(self, how, seconds):
        """A guest ends by itself, and must come back."""
        machine = self.chance.choice(sorted(running_on(self.server)))
        domain = [line["domain"] for line in self.server.journal() if line["kind"] == "started" and line["name"] == machine][-1]
        self.server.control(endGuest={"domain": domain, "_1": how})
        self.expect(f"{machine} to run after its {how}", lambda: any(machine in running_on(server) for server in self.all), seconds)

    def end_copy(self):
        """All servers get the same storage again. If guests have written to the copy, an operator has to accept that storage."""
        stopped = set()

        def is_settled():
            found = self.site.ask("GET", "/v1/repositories/main")
            if "oldCopies" not in found:
                for machine in set(found.get("strayMachines", [])) - stopped:
                    self.site.record("ordered", name=machine)
                    self.site.ovm("vm", "stop", machine, "--force")
                    stopped.add(machine)
            elif found["servers"]:
                return False
            if "oldCopies" in found or "strayMachines" in found:
                self.site.ovm("storage", "accept", "main")
                return False
            return len(found["servers"]) == len(self.all)

        self.end_all()
        wait("all servers to be active", self.site.are_servers_active, 180)
        # A server with guests looks at the mark every 3 s.
        time.sleep(8)
        wait("the pool to use the storage again", is_settled)
        for machine in sorted(stopped):
            self.site.ovm("vm", "start", machine)

    def fill_disks(self, servers):
        before = {server: server.count_halts() for server in servers}
        self.begin(servers, "disk-full")
        # SQLite first reuses the blocks of its files. The last agent of a pool has nothing to write any more.
        needed = min(len(servers), (len(self.all) + 1) // 2)
        wait("the full disks to halt their agents", lambda: sum(each.count_halts() > before[each] for each in servers) >= needed, 300)


# Cases in which high availability could do harm, or give up

@case
def hang_without_majority(turn):
    turn.begin(turn.others, "agent-ended")
    time.sleep(2)
    turn.hold(turn.site.lease + 14, turn.all, "storage-hangs")
    time.sleep(12)


def hang_beside(turn, name):
    turn.begin(turn.one, name)
    time.sleep(4)
    turn.hold(turn.site.lease + turn.chance.uniform(3, 10), turn.all, "storage-hangs")
    time.sleep(turn.long)


@case
def hang_without_agent(turn):
    hang_beside(turn, "agent-ended")


@case
def hang_without_network(turn):
    hang_beside(turn, "network-cut")


@case
def late_port(turn):
    turn.begin(turn.all, *ISOLATION)
    time.sleep(turn.long)
    turn.end(turn.others, *ISOLATION)
    time.sleep(turn.site.fence + 13)


@case
def lose_isos(turn):
    turn.gather("vm1")
    with turn.pinned("vm1"):
        turn.hold(85, turn.one, "isos-lost")


@case
def lose_disks(turn):
    """Only vm2 may end: vm0 has its disk on another share, and vm3 may run nowhere else."""
    turn.gather("vm0", "vm2", "vm3")
    with turn.pinned("vm3"):
        turn.begin(turn.one, "second-lost")
        turn.await_failover(["vm2"], 120)
        time.sleep(5)
        turn.end_all()


@case
def failing_starts(turn):
    turn.begin(turn.one, "power-off")
    turn.hold(turn.site.fence + 40, turn.others, "starts-fail")
    turn.await_failover(seconds=60)


@case
def hanging_start(turn):
    """The start of the first order hangs. The later order must go ahead."""
    first, *later = sorted(running_on(turn.server))
    target = turn.chance.choice(turn.others)
    turn.site.ask("PATCH", f"/v1/vms/{first}", {"startOrder": 1, "preferredServers": [turn.server.name, target.name]})
    turn.begin([target], "start-hangs")
    turn.begin(turn.one, "power-off")
    turn.await_failover(later, 60)
    turn.end([target], "start-hangs")
    turn.await_failover(seconds=60)
    turn.site.ask("PATCH", f"/v1/vms/{first}", {"startOrder": 5, "preferredServers": []})


@case
def crash_guest(turn):
    turn.end_guest("crash", 45)


@case
def reboot_guest_without_master(turn):
    turn.begin(turn.others, "agent-killed")
    time.sleep(5)
    turn.end_guest("reboot", 30)


@case
def copied_share(turn):
    """The server writes its beats to a copy, so its silence proves nothing."""
    turn.begin(turn.one, "main-copied")
    time.sleep(15)
    turn.hold(turn.long + 5, turn.one, "network-cut")
    wait("all servers to be active", turn.site.are_servers_active)
    turn.end_copy()


@case
def copy_in_outage(turn):
    """The master gets a copy while no other server writes beats. Then all agents forget what they have seen."""
    turn.aim(turn.site.master())
    turn.begin(turn.others, "main-lost")
    time.sleep(5)
    turn.begin(turn.one, "main-copied")
    time.sleep(15)
    turn.begin(turn.all, "agent-killed")
    turn.end(turn.others, "main-lost", "agent-killed")
    time.sleep(turn.long + 15)
    turn.end_copy()


@case
def recover_fenced(turn):
    """An operator believes that a fenced server is the last one. The beats of the others prove him wrong."""
    turn.begin(turn.one, "power-off", "network-cut")
    turn.await_failover()
    turn.end(turn.one, "power-off")
    wait("the agent to start", lambda: turn.server.is_running("agent"))
    time.sleep(15)
    turn.begin(turn.one, "agent-ended")
    try:
        turn.server.inside(turn.site.program, "pool", "recover", "--data", turn.server.data, "--yes", "chaos", "--no-start")
    except Failure as refusal:
        turn.site.record("refusal", cause=str(refusal))
        return
    raise Failure(f"`ovm pool recover` has made a second pool of {turn.server.name}, while the others wrote beats.")


def protect(site, setting):
    for machine in site.machines:
        wait(f"a change of {machine}", lambda: site.ask("PATCH", f"/v1/vms/{machine}", {"protect": setting}))


@case
def stall_in_job(turn):
    """Without protected machines no other server gets the job, so the watchdog must reset nobody."""
    protect(turn.site, "off")
    time.sleep(5)
    turn.site.record("high-availability", isOn=False)
    turn.begin(turn.all, "storage-hangs")
    turn.site.ask("POST", "/v1/volumes", {"name": f"job{now()}", "sizeMiB": 16, "repository": "main"})
    time.sleep(3)
    turn.hold(15, turn.all, "stalled", spread=0.5)
    turn.end_all()
    time.sleep(2)
    turn.site.record("high-availability", isOn=True)
    protect(turn.site, "auto")


@case
def power_cut_without_spare(turn):
    """A pool of three must have withdrawn its statement that one server may fail."""
    turn.begin(turn.others[:1], "agent-killed")
    time.sleep(17)
    turn.hold(turn.site.fence + 17, turn.one, "power-off")


# Single faults

def simple(length, whom, *names):
    return lambda turn: turn.hold(getattr(turn, length), getattr(turn, whom), *names)


FAULTS |= {
    "kill-agent": simple("long", "one", "agent-killed"),
    "stop-agent": simple("long", "one", "agent-stopped"),
    "restart-agent": simple("critical", "one", "agent-ended"),
    "kill-all-agents": simple("long", "all", "agent-killed"),
    "cut-network": simple("long", "one", "network-cut"),
    "cut-one-link": simple("long", "one", "link-cut"),
    "cut-all-networks": simple("long", "all", "network-cut"),
    "cut-storage": simple("long", "one", "slots-cut"),
    "cut-all-storage": simple("long", "all", "slots-cut"),
    "hang-storage": simple("long", "one", "storage-hangs"),
    "hang-all-storage": simple("long", "all", "storage-hangs"),
    "slow-disk": simple("long", "one", "disk-slow"),
    "short-power-cut": simple("critical", "one", "power-off"),
    "power-cut-of-all": simple("critical", "all", "power-off"),
    "isolate-briefly": simple("critical", "one", "slots-cut", "network-cut"),
    "stall": simple("critical", "one", "stalled"),
    "stop-holder": simple("critical", "one", "holder-stopped"),
}


@fault
def kill_holder(turn):
    turn.server.end("holder")
    turn.server.start("holder")
    time.sleep(turn.long)


@fault
def kill_agent_and_holder(turn):
    turn.begin(turn.one, "agent-killed")
    kill_holder(turn)


@fault
def cut_one_way(turn):
    turn.hold(turn.long, turn.one, turn.chance.choice(["deaf", "mute"]))


@fault
def full_disk(turn):
    turn.fill_disks(turn.one)
    time.sleep(turn.long)


@fault
def halt_all_agents(turn):
    turn.fill_disks(turn.all)
    time.sleep(turn.long)


@fault
def old_directory(turn):
    server = turn.server
    old, new = f"{server.records}/old", f"{server.records}/new"
    turn.site.record("broken", server=server.name, condition="old-directory")
    server.end("agent")
    server.move_state(server.data, old)
    server.start("agent")
    time.sleep(3)
    server.end("agent")
    server.move_state(server.data, new)
    server.move_state(old, server.data)
    server.start("agent")
    time.sleep(turn.long)
    with contextlib.suppress(OSError):
        if turn.site.request(turn.site.connect(server, timeout=5), "GET", "/v1/vms")[0] == 200:
            raise Failure(f"The agent of {server.name} works with an old copy of its data directory.")
    server.end("agent")
    server.move_state(new, server.data)
    server.start("agent")
    turn.site.record("repaired", server=server.name, condition="old-directory")


@fault
def cut_everything(turn):
    turn.begin(turn.all, "slots-cut", "network-cut")
    time.sleep(turn.long)
    # The next holder must take over the freeze.
    turn.server.end("holder")
    turn.server.start("holder")


@fault
def power_cut(turn):
    turn.begin(turn.one, "power-off")
    turn.await_failover()


@fault
def isolate(turn):
    turn.begin(turn.one, *ISOLATION)
    turn.await_failover()


# Random faults at the same time

OF_PROCESSES = [("agent-killed",), ("agent-stopped",), ("power-off",), ("stalled",)]
OF_ONE = [("network-cut",), ("deaf",), ("storage-hangs",), ("main-lost",), ("disk-slow",), ISOLATION]
OF_ALL = [("network-cut",), ("storage-hangs",), ("slots-cut",), ISOLATION]


def overlap(turn, count):
    """All faults begin before the first one ends. Each ends at another time for each server."""
    chance = turn.chance
    # Two faults of the processes of one server would undo each other.
    unused = [turn.server, *chance.sample(turn.others, len(turn.others))]
    ends = []
    for kind, names in chance.sample([(kind, names) for kind in (OF_PROCESSES, OF_ONE, OF_ALL) for names in kind], count):
        servers = turn.all if kind is OF_ALL else [chance.choice(turn.all) if kind is OF_ONE else unused.pop(0)]
        time.sleep(chance.expovariate(count - 1.5))
        print(f"{'':11}{' and '.join(names)}: {', '.join(server.name for server in servers)}", flush=True)
        turn.begin(servers, *names)
        length = chance.uniform(turn.site.lease - 1, turn.long)
        ends += [(length + chance.uniform(0, chance.choice([1, turn.long])), server, names) for server in servers]
    began = time.monotonic()
    for seconds, server, names in sorted(ends, key=lambda end: end[0]):
        time.sleep(max(0, began + seconds - time.monotonic()))
        turn.end([server], *names)


@fault
def pair(turn):
    overlap(turn, 2)


@fault
def storm(turn):
    """Three faults at once, during a migration."""
    with contextlib.suppress(Failure):
        turn.site.ask("POST", f"/v1/vms/{turn.chance.choice(turn.site.machines)}/migrate", {})
    overlap(turn, 3)
