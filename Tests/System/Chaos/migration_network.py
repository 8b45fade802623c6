#!/usr/bin/env python3
"""Breaks the migration network in several ways. The byte counters of the cables and the hosts' journals are the judges.

    migration_network.py PROGRAM
"""
import json
import os
import signal
import sys

from servers import Failure, Site, enter_namespaces, run, running_on, wait

SUBNET = "10.0.1.0/24"
MIB = 1 << 20
DISK_BYTES = 8 * MIB


def require(condition, fault):
    if not condition:
        raise Failure(fault)


def address(server):
    return server.address.replace("10.0.0.", "10.0.1.")


def wire(site):
    run("ip", "link", "add", "name", "quick", "mtu", "9000", "up", "type", "bridge")
    for server in site.servers:
        run("ip", "link", "add", "name", f"quick-{server.name}", "mtu", "9000", "type", "veth", "peer", "name", "eth1", "mtu", "9000",
            "netns", server.name)
        run("ip", "link", "set", "dev", f"quick-{server.name}", "master", "quick", "up")
        # A switch sees single packets, and not the large ones of the offload.
        server.inside("ip", "link", "set", "dev", "eth1", "gso_max_segs", "1", "up")


def give_address(server):
    server.inside("ip", "address", "add", f"{address(server)}/24", "dev", "eth1")


def received(server):
    """The bytes that the server has received in the first and in the second network."""
    links = json.loads(run("ip", "-n", server.name, "-json", "-stats", "link"))
    return [next(link for link in links if link["ifname"] == name)["stats64"]["rx"]["bytes"] for name in ("eth0", "eth1")]


def faults(site):
    return {server["name"]: codes for server in site.ask("GET", "/v1/servers")["servers"]
            if (codes := [check["code"] for check in server.get("failedChecks", []) if check["code"].startswith("migration-")])}


def alerts(site):
    return [alert["subject"] for alert in site.ask("GET", "/v1/alerts")["alerts"] if alert["subject"].startswith("check/migration-")]


def await_health(site):
    def look():
        found = [server["facts"].get("migrationAddress") for server in site.ask("GET", "/v1/servers")["servers"]]
        return found == [address(server) for server in site.servers] and not faults(site)

    wait("a sound migration network", look)


class Traveller:
    """A machine with a local disk of random bytes."""

    def __init__(self, site):
        self.site = site
        self.content = os.urandom(DISK_BYTES)
        for server in site.servers:
            os.mkdir(f"{site.folder}/{server.name}.local")
            # Only this server sees the content.
            server.inside("mount", "-t", "tmpfs", "local", f"{site.folder}/{server.name}.local")
            site.ovm("storage", "create", f"{site.folder}/{server.name}.local", "--name", f"{server.name}-local", "--server", server.name)
        with open(f"{site.folder}/disk.img", "wb") as file:
            file.write(self.content)
        site.ovm("disk", "import", file.name, "--name", "luggage", "--format", "raw", "--repository", f"{site.servers[0].name}-local")
        site.ovm("vm", "create", "traveller", "--memory", "1G", "--disk", "luggage", "--start")

    def server(self):
        [server] = [server for server in self.site.servers if "traveller" in running_on(server)]
        return server

    def check(self, title, target, network):
        """The disk must arrive whole. It and the simulated memory, about 2 MiB, must take only the network with this number."""
        before = received(target)
        self.site.ovm("vm", "migrate", "traveller", "--to", target.name)
        carried = [after - former for after, former in zip(received(target), before, strict=True)]
        require(self.server() is target, f"{title}: the machine does not run on {target.name}.")
        used = [number for number, count in enumerate(carried, 1) if count >= MIB]
        require(used == [network], f"{title}: the networks carried {carried} bytes.")
        path = self.site.ask("GET", "/v1/volumes/luggage")["path"]
        with open(f"/proc/{target.mounts.pid}/root{path}", "rb") as disk:
            require(disk.read() == self.content, f"{title}: the disk has other bytes.")
        print(f"{title}: {carried[0]} bytes in the first network, {carried[1]} in the second.", flush=True)


def check_break(site, traveller, source, target):
    """The cable fails while the disk travels."""
    before = received(target)[1]
    site.ovm("vm", "migrate", "traveller", "--to", target.name, "--bandwidth", "1", "--no-wait")
    wait("the first bytes", lambda: received(target)[1] > before + MIB)
    run("ip", "link", "set", "dev", f"quick-{target.name}", "nomaster")
    task = wait("the end of the migration", lambda: next(
        (task for task in site.ask("GET", "/v1/tasks")["tasks"] if task["target"] == "traveller" and task["status"] == "failed"), None))
    require(traveller.server() is source, "The machine has left its source.")
    print(f"A break during a migration: {task['cause']}", flush=True)


def main():
    enter_namespaces()
    with Site(sys.argv[1]) as site:
        alpha, bravo, charlie = site.servers
        wire(site)
        give_address(alpha)
        give_address(bravo)
        traveller = Traveller(site)
        traveller.check("Without the setting", bravo, 1)

        site.ovm("pool", "set", "--migration-network", SUBNET)
        wait("the fault of charlie", lambda: faults(site) == {"charlie": ["migration-address-missing"]})
        wait("two addresses", lambda: all(address(server) in site.ovm("server", "show", server.name) for server in (alpha, bravo)))
        wait("the alert", lambda: alerts(site) == ["check/migration-address-missing"])
        traveller.check("With the setting", alpha, 2)
        traveller.check("To a server without an address", charlie, 1)
        give_address(charlie)
        await_health(site)
        wait("the end of the alert", lambda: not alerts(site))
        traveller.check("After it has got one", bravo, 2)

        alpha.end("agent", number=signal.SIGTERM)
        alpha.start("agent")
        wait("alpha to be back", site.are_servers_active)
        traveller.check("At once after a start of the agent", alpha, 2)

        run("ip", "link", "set", "dev", "quick-bravo", "mtu", "1500")
        traveller.check("Through a port with a small MTU", bravo, 1)
        wait("the fault of the MTU", lambda: faults(site).get("alpha") == ["migration-network-silent"])
        run("ip", "link", "set", "dev", "quick-bravo", "mtu", "9000")
        await_health(site)

        check_break(site, traveller, bravo, charlie)
        run("ip", "link", "set", "dev", "quick", "down")
        site.ovm("server", "maintenance", "on", "bravo", "--evacuate")
        require(not running_on(bravo), "The evacuation has left machines.")
        print("An evacuation without the network has ended.", flush=True)
        wait("the alert", lambda: alerts(site) == ["check/migration-network-silent"])

        site.ovm("pool", "set", "--migration-network", "none")
        wait("the end of the faults", lambda: not faults(site) and not alerts(site))
        require(not any("10.0.1." in server.inside("ss", "-ltn") for server in site.servers), "An agent still listens in the subnet.")


main()
