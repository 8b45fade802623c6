#!/usr/bin/env python3
"""The firewall that the installer gives a server, with real packets between two network namespaces."""

import concurrent.futures
import ctypes
import os
import pathlib
import select
import socket
import subprocess
import unittest

RULES = pathlib.Path(__file__).resolve().parents[3] / "Deploy/iso/installer/firewall.nft"
NETWORK_NAMESPACE = 0x40000000
PATIENCE = 60


def unshare():
    if ctypes.CDLL(None).unshare(NETWORK_NAMESPACE):
        raise PermissionError("The kernel has refused a network namespace.")


class Computer:
    """A network namespace, with one thread in it."""

    def __init__(self, test):
        self.test = test
        self.thread = test.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        self.inside(unshare)
        self.namespace = f"/proc/{os.getpid()}/task/{self.inside(ctypes.CDLL(None).gettid)}/ns/net"

    def inside(self, function, *arguments, **options):
        return self.thread.submit(function, *arguments, **options).result()

    def run(self, script):
        self.inside(subprocess.run, ["sh", "-ec", script], check=True)

    def socket(self, address, port=0, kind=socket.SOCK_STREAM):
        made = self.test.enterContext(self.inside(socket.socket, socket.AF_INET6 if ":" in address else socket.AF_INET, kind))
        made.settimeout(PATIENCE)
        made.bind((address, port))
        return made

    def listen(self, address, port):
        listener = self.socket(address, port)
        listener.listen()
        return listener


@unittest.skipUnless(os.geteuid() == 0, "A network namespace needs root.")
class Firewall:
    def setUp(self):
        self.server, self.other = Computer(self), Computer(self)
        self.server.run(f"ip link add eth0 type veth peer name eth0 netns {self.other.namespace}")
        for computer, address in (self.server, self.own), (self.other, self.foreign):
            computer.run(f"ip link set lo up; ip address add {address}/{self.prefix} dev eth0; ip link set eth0 up")
        self.server.run(f"nft -f {RULES}")
        self.server.listen(self.own, 22)
        self.settle()

    def settle(self):
        """Packets arrive in their order. So the server has judged all earlier ones when this connection is open."""
        self.other.socket(self.foreign).connect((self.own, 22))

    def open_ports(self, *ports):
        callers = {}
        for port in ports:
            self.server.listen(self.own, port)
            callers[port] = self.other.socket(self.foreign)
            callers[port].setblocking(False)
            callers[port].connect_ex((self.own, port))
        self.settle()
        return [port for port, caller in callers.items() if select.select([], [caller], [], 0)[1]]

    def arrives(self, sender, receiver, size=1):
        sender.sendto(b"x" * size, receiver.getsockname())
        self.settle()
        return bool(select.select([receiver], [], [], 0)[0]) and receiver.recv(size) == b"x" * size

    def test_only_the_ports_of_the_pool_are_open(self):
        self.assertEqual(self.open_ports(111, 4443, 5900, 8899, 9100, 40000), [4443, 5900, 8899])
        sender = self.other.socket(self.foreign, 67, socket.SOCK_DGRAM)
        ports = (68, 111, 546, 8899, 40000)
        reached = [port for port in ports if self.arrives(sender, self.server.socket(self.own, port, socket.SOCK_DGRAM))]
        self.assertEqual(reached, [68, 546, 8899])

    def test_fragments_reach_only_an_open_port(self):
        sender = self.other.socket(self.foreign, 0, socket.SOCK_DGRAM)
        self.assertTrue(self.arrives(sender, self.server.socket(self.own, 8899, socket.SOCK_DGRAM), size=4000))
        self.assertFalse(self.arrives(sender, self.server.socket(self.own, 111, socket.SOCK_DGRAM), size=4000))

    def test_the_address_of_the_pool_has_the_same_ports(self):
        self.server.run(f"ip address add {self.pool}/{self.prefix} dev eth0")
        self.own = self.pool
        self.server.listen(self.own, 22)
        self.assertEqual(self.open_ports(111, 4443), [4443])

    def test_the_server_gets_its_answers(self):
        self.other.listen(self.foreign, 3260)
        self.server.socket(self.own).connect((self.foreign, 3260))
        client, name_server = self.server.socket(self.own, 0, socket.SOCK_DGRAM), self.other.socket(self.foreign, 53, socket.SOCK_DGRAM)
        self.assertFalse(self.arrives(name_server, client))
        client.sendto(b"?", name_server.getsockname())
        self.assertTrue(self.arrives(name_server, client))
        self.assertEqual(self.open_ports(111), [])

    def test_a_filer_calls_back_also_after_a_reload(self):
        self.other.listen(self.foreign, 2049)
        self.server.socket(self.own).connect((self.foreign, 2049))
        self.server.run(f"nft -f {RULES}")
        self.assertEqual(self.open_ports(111, 40000), [111, 40000])
        port_mapper = self.server.socket(self.own, 111, socket.SOCK_DGRAM)
        self.assertTrue(self.arrives(self.other.socket(self.foreign, 0, socket.SOCK_DGRAM), port_mapper))

    def test_a_tunnel_carries_the_frames_of_a_guest(self):
        guest = Computer(self)
        tunnel = "ip link add tunnel up type vxlan id 1 dstport 4789 local {} remote {}"
        self.server.run(f"""{tunnel.format(self.own, self.foreign)}; ip link add private up type bridge; ip link set tunnel master private
            ip link add vif1.0 up master private type veth peer name eth0 netns {guest.namespace}""")
        self.other.run(f"{tunnel.format(self.foreign, self.own)}; ip address add 10.9.0.2/24 dev tunnel")
        guest.run("ip address add 10.9.0.1/24 dev eth0; ip link set eth0 up")
        listener = guest.listen("10.9.0.1", 80)
        self.other.socket("10.9.0.2").connect(("10.9.0.1", 80))
        self.assertEqual(self.enterContext(listener.accept()[0]).getpeername()[0], "10.9.0.2")


class IPv4(Firewall, unittest.TestCase):
    own, foreign, pool, prefix = "10.0.0.11", "10.0.0.12", "10.0.0.10", "24"


class IPv6(Firewall, unittest.TestCase):
    own, foreign, pool, prefix = "fd00::11", "fd00::12", "fd00::10", "64 nodad"


if __name__ == "__main__":
    unittest.main()
