"""A time server (SNTP, RFC 4330) for emulated computers, whose clocks are slower than that of this computer."""

import socket
import struct
import threading

# The seconds from 1900 to 1970.
UNIX_EPOCH = 2_208_988_800


def serve_time(address, clock):
    """Answers with `clock()` until this process ends."""
    listener = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    listener.bind((address, 123))

    def answer():
        while True:
            request, client = listener.recvfrom(1024)
            now = int((clock() + UNIX_EPOCH) * 2**32)
            # Version 4, a server of stratum 1, with a precision of a millisecond. The answer repeats the time of the request.
            listener.sendto(struct.pack("!BBBbII4sQ8sQQ", 0x24, 1, 6, -10, 0, 0, b"LOCL", now, request[40:48], now, now), client)

    threading.Thread(target=answer, daemon=True).start()
