#!/usr/bin/env python3
"""Shuts down a frozen server with a paused machine. The shutdown unpauses guests, but it must take no pause of the holder."""
import signal
import subprocess
import sys

from conditions import Conditions
from servers import Failure, Site, enter_namespaces, running_on, wait

# The machine has its own pause, and two of the holder.
PAUSES = 3


def main():
    enter_namespaces()
    with Site(sys.argv[1]) as site:
        server = next(each for each in site.servers if each is not site.master() and running_on(each))
        machine = running_on(server)[0]
        site.ovm("vm", "pause", machine)
        Conditions(site).begin([server], "network-cut", "slots-cut")
        wait("the freeze", lambda: any(line["kind"] == "barred" for line in server.journal()))
        server.end("agent", number=signal.SIGTERM)
        before = len(server.journal())
        for _ in range(PAUSES):
            # A command that unpauses the guest would wait minutes for its shutdown.
            subprocess.run(["timeout", "5", *server.enter, site.program, "agent", "stop-guests", "--data", server.data])
        if events := [line for line in server.journal()[before:] if line["kind"] == "started"]:
            raise Failure(f"A frozen machine has run: {events}")
        print("No frozen machine ran during the shutdown.")


main()
