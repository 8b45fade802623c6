#!/usr/bin/env python3
"""Measures how soon a pool of three real agents and holders works again, and what a rolling restart costs its clients.

silence   from SIGSTOP of the master's agent to the next accepted write. No connection closes. A client writes all the time.
power     from a power cut to the first and to the last start of that server's two machines elsewhere, by the hosts' journals.
reboot    the outcomes of the writes of three clients during `ovm pool reboot`.
"""
import argparse, collections, os, random, signal, statistics, sys, time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "Chaos"))
import judge, ratios
from servers import PROFILES, Failure, Site, Writer, enter_namespaces, now, read_back, running_on, wait


def show(what, values, unit):
    print(f"{what}: median {statistics.median(values):.1f} {unit}, {min(values):.1f} to {max(values):.1f} in {len(values)} trials "
          f"(load {os.getloadavg()[0]:.1f})", flush=True)
    return values


def silence(site, options):
    times = {"settled": [], "new": []}
    writer = Writer(site, 0, pause=0.01)
    for _ in range(options.trials):
        # The followers react sooner if the master has been punctual for 10 s.
        for age, seconds in (("settled", 11), ("new", 1)):
            time.sleep(seconds + random.random() / 10)
            master = wait("a master", site.master)
            connection = site.connect(random.choice([server for server in site.servers if server is not master]), timeout=20)
            site.request(connection, "GET", "/v1/master")
            began = now()
            master.send(signal.SIGSTOP, "agent")
            while site.request(connection, "PUT", "/v1/vms/vm0/tags/failover", "0")[0] != 200:
                pass
            times[age].append((now() - began) / 1e6)
            connection.close()
            master.send(signal.SIGCONT, "agent")
    writer.end()
    return {age: show(f"silent death of a {age} master to the next accepted write", values, "ms") for age, values in times.items()}


def power(site, options):
    figures = {}
    for profile in PROFILES:
        site.set_profile(profile)
        for role in ("member", "master"):
            trials = [cut_power(site, role) for _ in range(max(1, options.trials // 5))]
            for position, which in enumerate(("first", "last")):
                what = f"power cut of a {role} to the {which} start elsewhere, {profile} profile"
                figures[what] = show(what, [trial[position] for trial in trials], "s")
    return figures


def cut_power(site, role):
    wait("a healthy pool", site.is_well)
    site.spread()
    # The cut comes at any moment between two renewals of the lease.
    time.sleep(3 + random.random())
    master = wait("a master", site.master)
    victim = random.choice([server for server in site.servers if (server is master) == (role == "master")])
    machines, began = set(running_on(victim)), now()
    victim.power_off()

    def starts():
        lines = [line for server in site.servers for line in server.journal() if line["kind"] == "started" and line["at"] > began]
        return machines <= {line["name"] for line in lines} and [(line["at"] - began) / 1e9 for line in lines]

    found = wait("the machines to start elsewhere", starts)
    victim.power_on()
    return min(found), max(found)


def reboot(site, options):
    wait("a healthy pool", site.is_well)
    writers = [Writer(site, number + 1, pause=0.005) for number in range(3)]
    began, boots = now(), [server.boots for server in site.servers]
    site.ovm("pool", "reboot", "--yes")
    for writer in writers:
        writer.end()
    if any(server.boots == before for server, before in zip(site.servers, boots)):
        raise Failure("`ovm pool reboot` has left out a server.")
    read_back(site)
    outcomes = sum((writer.outcomes for writer in writers), collections.Counter())
    print(f"rolling restart in {(now() - began) / 1e9:.0f} s: {outcomes['acknowledged']} writes accepted, {outcomes['retry']} to retry, "
          f"{outcomes['unknown'] + outcomes['failed']} failed otherwise ({outcomes['unknown']} with an unknown outcome; load {os.getloadavg()[0]:.1f})")
    for event in site.events:
        if event["at"] > began and event.get("outcome") in ("unknown", "failed"):
            print(f"  {event['outcome']}: {event['cause']}")
    return outcomes


def main():
    parts = {part.__name__: part for part in (silence, power, reboot)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts))
    parser.add_argument("--trials", type=int, default=15, help="of each silent death; each kind of power cut has a fifth of them")
    parser.add_argument("--json")
    options = parser.parse_args()
    enter_namespaces()
    with Site(options.program) as site:
        figures = {name: parts[name](site, options) for name in options.only}
        for _, _, sentence in [*judge.overlaps(site.history()), *judge.lost_writes(site.history())]:
            raise Failure(sentence)
    ratios.save(options.json, [], figures=figures)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))
