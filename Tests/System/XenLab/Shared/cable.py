#!/usr/bin/env python3
"""cable.py PORT NUMBER: joins the TAP device `lab` to the switch on that UDP port, as server NUMBER."""
import fcntl, os, select, socket, struct, sys

TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454CA, 0x1002
port, number = int(sys.argv[1]), int(sys.argv[2])
switch = ("127.0.0.1", port)

wire = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
wire.bind(("127.0.0.1", port + number))
tap = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH", b"lab", TAP_WITHOUT_HEADER))

while True:
    for ready in select.select([wire, tap], [], [])[0]:
        try:
            if ready is wire:
                os.write(tap, wire.recv(65536))
            else:
                wire.sendto(os.read(tap, 65536), switch)
        except OSError:
            pass  # The device is still down, or the frame is too large. A cable loses it too.
