#!/usr/bin/env python3
"""The command `make demo-xen`: installs an emulated server from the ISO file, starts a guest there, and runs until Ctrl-C.

    demo-xen.py ISO PROGRAM GUEST     PROGRAM is ovm for this computer, and GUEST a disk image. ONCE=1 ends after the steps
"""

import contextlib
import os
import pathlib
import sys
import tempfile

from computers import PASSWORD, SLOWDOWN, Computer, ForwardedClient
from servers import Failure, free_port, step


def demonstrate(server, address, program, guest):
    with step(server.name, "the ISO file installs an empty server"):
        server.insert_answers(pool="demo")
        server.switch_on()
        server.await_installation()
    with step(server.name, "the server boots into Xen, and founds a pool"):
        server.switch_on()
        _, fingerprint, key = server.banner()
    with step(server.name, "a guest boots"):
        ForwardedClient(program, server.folder, address, key).start_guest(guest, server.name)
    print(f"""
The web UI is at https://{address}/
  name:         admin
  password:     {PASSWORD}
  certificate:  {fingerprint}
The server is emulated, so it is slow. A minute of its clock takes {SLOWDOWN} minutes. Ctrl-C ends and deletes it.""", flush=True)
    if not os.environ.get("ONCE"):
        server.process.wait()


def main(iso, program, guest):
    with tempfile.TemporaryDirectory(prefix="ovm-demo-xen-", dir="/var/tmp") as work, contextlib.suppress(KeyboardInterrupt):
        address = f"127.0.0.1:{free_port()}"
        server = Computer(1, pathlib.Path(work), iso, [f"user,restrict=on,net=10.77.0.0/24,hostfwd=tcp:{address}-10.77.0.1:4443"])
        print(f"This takes about 20 minutes. The server's console is in {server.folder}/console.log.", flush=True)
        try:
            demonstrate(server, address, program, guest)
        except (Failure, RuntimeError) as failure:
            sys.exit(str(failure))
        finally:
            server.end()


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) == 4 else sys.exit(__doc__)
