"""The facts of a history: the conditions of the servers, and the lives of their domains. No statement of the pool enters here.

Time counts in ticks. "The times at which something was so" is a set of ticks, so `&` and `|` mean "and" and "or".
"""
import collections, dataclasses

SECOND = 10
TICK = 10**9 // SECOND
# The time for an election, and for an agent to start or to connect again.
RECONNECT = 12 * SECOND
# The pool cannot notice a shorter common fault for certain.
SHORTEST_COMMON = 5 * SECOND

# With these conditions an agent certainly reaches no other agent. With the doubtful ones it may.
SILENT = ("power-off", "network-cut", "agent-killed", "agent-ended", "agent-stopped")
DOUBTFUL = ("stalled", "deaf", "mute", "link-cut", "disk-slow", "disk-full", "old-directory")
WITHOUT_AGENT = ("agent-killed", "agent-ended", "agent-stopped")
WITHOUT_SLOTS = ("power-off", "slots-cut", "storage-hangs", "main-lost", "main-hangs")


def spans(ticks):
    """The unbroken parts of a set of ticks, as ranges."""
    starts = sorted(tick for tick in ticks if tick - 1 not in ticks)
    stops = sorted(tick + 1 for tick in ticks if tick + 1 not in ticks)
    return list(map(range, starts, stops))


def union(parts):
    return set().union(*parts)


def prolong(ticks, length):
    return union(range(span.start, span.stop + length) for span in spans(ticks))


def lasting(ticks, length):
    """The ticks at which the set has lasted for `length`."""
    return union(span[length:] for span in spans(ticks))


def at_least(count, sets):
    return {tick for tick, found in collections.Counter(tick for ticks in sets for tick in ticks).items() if found >= count}


@dataclasses.dataclass
class Domain:
    """A domain from its first start. `fate` is `power-off`, `reset`, `booted`, `stopped`, `ended` (by its guest), `sent`, or None."""
    machine: str
    server: str
    start: int
    stop: int
    fate: str = None
    running: set = dataclasses.field(default_factory=set)
    frozen: set = dataclasses.field(default_factory=set)


class World:
    def __init__(self, history):
        self.events = collections.defaultdict(list)
        history = [event | {"at": event["at"] // TICK} for event in history]
        for event in history:
            self.events[event["event"]].append(event)
        begin = self.events["begin"][0]
        self.servers = begin["servers"]
        self.disks = begin["disks"]
        self.lease = begin["lease"] * SECOND
        self.fence = begin["fence"] * SECOND
        self.end = history[-1]["at"] + 1
        self.conditions = collections.defaultdict(set)
        self.barred = collections.defaultdict(set)
        self.pinned = collections.defaultdict(set)
        self.without_high_availability = set()
        self.domains = []
        self.read_conditions(history)
        self.read_domains(history)
        self.conclude()

    def during(self, server, *names):
        """The times at which the server had one of these conditions. Without names, any condition counts."""
        return union(ticks for (each, name), ticks in self.conditions.items() if each == server and (name in names or not names))

    def anywhere(self, *names):
        return union(self.during(server, *names) for server in self.servers)

    def successor(self, domain):
        return next((each for each in self.domains if each.machine == domain.machine and each.start > domain.start), None)

    def switch(self, ticks, event, is_on):
        (ticks.update if is_on else ticks.difference_update)(range(event["at"], self.end))

    def read_conditions(self, history):
        for event in history:
            if event["event"] in ("broken", "repaired"):
                self.switch(self.conditions[event["server"], event["condition"]], event, event["event"] == "broken")
            elif event["event"] == "pinned":
                self.switch(self.pinned[event["name"]], event, event["isOn"])
            elif event["event"] == "high-availability":
                self.switch(self.without_high_availability, event, not event["isOn"])
            elif event.get("kind") == "barred":
                # Without unfinished writes, the holder lifts the bar at once.
                self.barred[event["server"]].add(event["at"])
        # An agent that is killed and started within one tick is away all the same.
        for event in self.events["broken"]:
            self.conditions[event["server"], event["condition"]].add(event["at"])

    def read_domains(self, history):
        living = {}
        # The source of a migration stays until the migration is decided, so the holder can still freeze it.
        sent = {}
        for event in history:
            kind = event.get("kind", event["event"])
            key = (event.get("server"), event.get("domain"))
            for each in [each for each in sent if key in (each, (each[0], None))]:
                if kind == "barred":
                    self.switch(sent[each].frozen, event, True)
                elif kind in ("power-off", "reset", "booted", "stopped", "started"):
                    self.switch(sent.pop(each).frozen, event, False)
            if kind == "sent" and key in living:
                sent[key] = living[key]
            if kind == "started" and key not in living:
                living[key] = Domain(event["name"], event["server"], event["at"], self.end)
                self.domains.append(living[key])
            if kind in ("started", "paused") and key in living:
                self.switch(living[key].running, event, kind == "started")
            elif kind in ("power-off", "reset", "booted", "stopped", "ended", "sent"):
                for domain in [living.pop(each) for each in list(living) if key in (each, (each[0], None))]:
                    domain.stop = event["at"]
                    domain.fate = kind
                    self.switch(domain.running, event, False)
        for domain in self.domains:
            # A migration pauses a domain too, but without the bar.
            pauses = spans(set(range(domain.start, domain.stop)) - domain.running)
            domain.frozen |= union(pause for pause in pauses if not self.barred[domain.server].isdisjoint(pause))

    def unchecked(self, server):
        """The times at which the repository of the slots was back, but no agent could tell the holder that it is the right one."""
        wrong = prolong(self.during(server, "main-lost", "main-copied"), SECOND)
        absences = spans(prolong(self.during(server, *WITHOUT_AGENT), RECONNECT))
        return union(range(min(both), absence.stop) for absence in absences if (both := wrong.intersection(absence)))

    def conclude(self):
        """Where the world is unsure, each set errs in favour of the pool."""
        half = (len(self.servers) + 1) // 2
        troubled = {server: prolong(self.during(server, *SILENT, *DOUBTFUL), RECONNECT) for server in self.servers}
        # Any server may have been the master.
        elections = union(range(event["at"], event["at"] + RECONNECT)
                          for event in self.events["broken"] if event["condition"] in SILENT + DOUBTFUL)
        self.without_majority = at_least(half, troubled.values())
        masterless = self.without_majority | elections | self.anywhere("disk-slow", "disk-full")
        self.without_master = {server: troubled[server] | masterless for server in self.servers}
        without_slots = {server: self.during(server, *WITHOUT_SLOTS) for server in self.servers}
        without_beats = {server: prolong(without_slots[server] | self.during(server, "main-copied"), SECOND) | self.unchecked(server)
                         for server in self.servers}
        self.without_renewal = {server: self.without_master[server] & without_beats[server] for server in self.servers}
        self.stalled = {server: self.during(server, "stalled", "holder-stopped") for server in self.servers}
        silent = [self.during(server, *SILENT) for server in self.servers]
        common = spans(at_least(len(self.servers) // 2 + 1, silent)) + spans(set.intersection(*without_slots.values()))
        self.common = union(span for span in common if len(span) >= SHORTEST_COMMON)
