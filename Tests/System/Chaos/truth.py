"""Holds the statements of the pool, and its deeds, against the world. Each rule yields a code, a tick and a sentence for each finding."""
import collections

from world import RECONNECT, SECOND, lasting, prolong, spans, union

# A master thaws a server at once. So "Frozen" with a master is checked if it occurs, but no run must reach it.
ROWS = ["Running", "Running, without a master", "Frozen, without a master", "Protected", "one server may fail",
        "no harm: a guest ends", "no harm: a freeze begins", "no harm: a freeze ends", "a server has a repository"]
# A status may be out of date for this time.
LAG = 10 * SECOND
# The time for a thaw after its cause has ended.
THAW = 6 * SECOND
# The time from the decision to fence until the machines run.
RESTART = 15 * SECOND
# The further wait after a common fault, and the time for which a server may lack a repository.
PATIENCE = 60 * SECOND
# The last renewal of a lease is up to this much older than the fault.
RENEWAL = 2 * SECOND


def statuses(world, checked):
    """No server repeats a false status for longer than LAG."""
    domains = collections.defaultdict(list)
    for domain in world.domains:
        domains[domain.machine].append(domain)
    disturbed = prolong(world.anywhere(), RECONNECT)
    false = collections.defaultdict(set)
    for statement in world.events["statement"]:
        at = statement["at"]
        for machine, (status, server, _) in statement["machines"].items():
            running = [domain.server for domain in domains[machine] if at in domain.running]
            frozen = [domain.server for domain in domains[machine] if at in domain.frozen]
            is_true = {
                "Running": server in running,
                "Frozen": server in frozen,
                "PoweredOff": not running,
                "Error": not running,
                # Nobody asks for a pause here.
                "Paused": False,
                # A server knows its own domains.
                "Unknown": at in disturbed and not (server == statement["server"] and server in frozen),
            }.get(status, True)
            checked[status if statement["master"] else f"{status}, without a master"] += 1
            if not is_true:
                false[statement["server"], machine, status, server].add(at)
    gap = 3 * SECOND
    for (speaker, machine, status, server), ticks in false.items():
        for span in spans(prolong(ticks, gap)):
            if (length := len(span) - gap) > LAG:
                yield "false-status", span.start, f"{speaker} wrongly reported {machine} as {status} on {server} for {length // SECOND} s."


def recent(world, kind, at, length=3 * SECOND):
    return [event for event in world.events[kind] if at - length <= event["at"] <= at]


def was_protected(world, domain):
    said = [event for event in recent(world, "statement", domain.stop) if event["master"]]
    return bool(said) and said[-1]["machines"][domain.machine][1:] == [domain.server, "protected"]


def outage(world, domain):
    successor = world.successor(domain)
    return set(range(domain.stop, successor.start if successor else world.end))


def restart_limit(world, server, down):
    """A fault of another server can look like a common one, or make a start fail."""
    others = prolong(union(world.during(other) for other in world.servers if other != server), RECONNECT)
    return world.fence + RESTART + (PATIENCE if down & others else 0)


def hindered(world):
    """The times at which the pool may be unable to restart a machine."""
    no_server = set.intersection(*(world.during(server) for server in world.servers))
    return world.without_majority | no_server | world.anywhere("start-hangs", "main-copied", "second-copied")


def protection(world, checked):
    """A protected machine runs again after a power cut, a reset or a crash, as soon as a server can take it."""
    unable = hindered(world)
    for domain in world.domains:
        if domain.fate in (None, "sent") or not was_protected(world, domain):
            continue
        checked["Protected"] += domain.fate == "power-off"
        down = outage(world, domain)
        if len(down - unable) > restart_limit(world, domain.server, down):
            yield "not-protected", domain.stop, f"{domain.machine} was protected, but stayed off for {len(down) // SECOND} s."


def room(world, checked):
    """After "one server may fail", a fault that the pool could know of is no excuse."""
    for cut in world.events["power-off"]:
        at = cut["at"]
        limit = world.fence + RESTART
        said = recent(world, "room", at)
        news = [event for event in world.events["broken"] + world.events["repaired"]
                if at - RESTART < event["at"] < at + limit and event["server"] != cut["server"]]
        lost = [domain for domain in world.domains if (domain.server, domain.stop) == (cut["server"], at) and was_protected(world, domain)]
        if not said or not said[-1]["mayFail"] or not lost:
            continue
        late = [domain.machine for domain in lost if len(outage(world, domain)) > limit]
        if late and news:
            continue
        checked["one server may fail"] += 1
        if late:
            yield "may-not-fail", at, f"One server was said to be spare, but {', '.join(late)} did not run again without {cut['server']}."


def fenceable(world, server):
    """The times at which the server had stalled, or alone had been cut off for a whole lease."""
    found = lasting(world.stalled[server], world.lease - RENEWAL)
    for span in spans(world.without_renewal[server] | world.stalled[server]):
        if not world.stalled[server].isdisjoint(span):
            found.update(span[world.lease - RENEWAL:])
        began_in_common = world.common.issuperset(range(span.start + SECOND, span.start + 3 * SECOND))
        found |= set(span[world.lease - RENEWAL + PATIENCE * began_in_common:]) - world.common
    return found - world.without_high_availability


def without_disks(world, domain):
    """The times at which the server alone had lacked the disks of this guest for a minute."""
    lost = {server: world.during(server, "storage-hangs", f"{world.disks[domain.machine]}-lost") for server in world.servers}
    return lasting(lost[domain.server] - set.intersection(*lost.values()), PATIENCE - RENEWAL)


def ends(world, checked):
    """The pool ends a guest by destroying its domain, by a reset, or by booting the machine elsewhere."""
    for domain in world.domains:
        successor = world.successor(domain)
        at = min(domain.stop, successor.start if successor else world.end)
        if at == domain.stop and domain.fate not in ("stopped", "reset", "booted"):
            continue
        if any(order["name"] == domain.machine for order in recent(world, "ordered", at, LAG)):
            continue
        checked["no harm: a guest ends"] += 1
        before = range(max(domain.running & set(range(domain.start, at)), default=at) - THAW, at + 1)
        if not fenceable(world, domain.server).isdisjoint(before):
            continue
        if without_disks(world, domain).isdisjoint(before):
            yield "needless-end", at, f"The pool ended {domain.machine} on {domain.server} without need ({domain.fate})."
        elif not successor or successor.server == domain.server or successor.start - at > RESTART or at in world.pinned[domain.machine]:
            yield "useless-end", at, f"The pool ended {domain.machine} on {domain.server}, although it could not start elsewhere."
    for reset in (event for event in world.events["host"] if event["kind"] == "reset"):
        if reset["at"] not in prolong(fenceable(world, reset["server"]), RESTART):
            yield "needless-reset", reset["at"], f"The watchdog reset {reset['server']} without need."


def freezes(world, checked):
    """A freeze needs a whole lease without a renewal, and ends when its cause ends."""
    for domain in (domain for domain in world.domains if domain.frozen):
        server = domain.server
        cause = world.without_renewal[server] | world.stalled[server]
        successor = world.successor(domain)
        for freeze in spans(domain.frozen):
            checked["no harm: a freeze begins"] += 1
            if freeze.start not in prolong(lasting(cause, world.lease - RENEWAL), RENEWAL):
                yield "needless-freeze", freeze.start, f"{server} froze {domain.machine} without need."
                continue
            checked["no harm: a freeze ends"] += 1
            excused = prolong(cause, THAW)
            # After the master has begun to fence a server, only a master can decide.
            if not (fenceable(world, server) & lasting(cause, world.fence - RENEWAL)).isdisjoint(freeze):
                excused |= prolong(cause | world.without_master[server], RESTART)
            if late := [tick for tick in freeze if tick not in excused and not (successor and tick >= successor.start)]:
                yield "long-freeze", late[0], f"{domain.machine} stayed frozen on {server} for {len(late) / SECOND} s too long."


def old_copies(world, checked):
    """No guest starts or arrives on a server that sees a copy of its disks."""
    for domain in world.domains:
        condition = f"{world.disks[domain.machine]}-copied"
        checked["a server has a repository"] += domain.start in world.anywhere(condition)
        if domain.start in world.during(domain.server, condition):
            yield "old-copy", domain.start, f"{domain.machine} continued on {domain.server}, which saw an old copy of its disks."


RULES = [statuses, protection, room, ends, freezes, old_copies]
