#!/usr/bin/env python3
"""Fills the disk of one server in a pool without slots. Only its halted agent can renew the lease then. No machine may freeze."""
import signal, sys, time

from servers import Failure, Site, enter_namespaces, wait


def halts(server):
    with open(f"{server.records}/agent.log") as log:
        return log.read().count("The agent has halted")


def hold(site, server, count):
    """Writes until the agent has halted `count` times. Then waits for longer than the master would."""
    def is_halted():
        other = next(each for each in site.servers if each is not server)
        connection = site.connect(other, timeout=5)
        for number in range(20):
            site.request(connection, "PUT", f"/v1/vms/vm0/tags/filler{number}", str(time.time()) * 20)
        connection.close()
        return halts(server) >= count

    wait("the agent to halt", is_halted)
    time.sleep(site.fence + 3)
    if not server.is_running("agent"):
        raise Failure("The halted agent has ended.")


def main():
    enter_namespaces()
    with Site(sys.argv[1]) as site:
        site.ovm("pool", "set", "--ha-slots", "none")
        wait("all machines to be protected", site.is_well)
        server = site.master()
        before = len(server.journal())
        # A restart empties SQLite's log file, so that the next writes need new blocks.
        server.end("agent", number=signal.SIGTERM)
        server.start("agent")
        wait("all machines to be protected", site.is_well)
        server.set_disk_full(True)
        hold(site, server, 1)
        server.end("agent")
        server.start("agent")
        hold(site, server, 2)
        server.set_disk_full(False)
        server.set_file(f"{server.data}/pool.sqlite.refused", False)
        server.end("agent", number=signal.SIGTERM)
        server.start("agent")
        wait("a healthy pool", site.is_well)
        if events := [line for line in server.journal()[before:] if line["kind"] in ("paused", "stopped", "reset", "barred")]:
            raise Failure(f"The machines of {server.name} did not run all the time: {events}")
        print("The machines ran on while their agent was halted, and while it was started with a full disk.")


main()
