#!/usr/bin/env python3
"""Measures the cost of the port filters: TCP from one guest to another through two filtered ports, against a plain bridge.

usage: network.py [--pairs N] [--seconds N] [--json FILE]

Network namespaces with veth devices stand for the guests. The rules are those that the agent writes for a guest with an address and a
firewall: a test of HostNetworks keeps the files in its folder Golden equal to them. Needs root, iperf3, iproute2 and nftables.
"""
import argparse, contextlib, json, os, statistics, subprocess

import ratios

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
GOAL = 0.9
# Xen's netback hands over large segments too. A guest without its drivers sends single frames.
CASES = {"large_segments": 65536, "single_frames": 1500}


@contextlib.contextmanager
def process(*command):
    """Yields a program after its first line of output, and ends it afterwards."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as child:
        try:
            child.stdout.readline()
            yield child
        finally:
            child.kill()


def inside(namespace, *command):
    return ["nsenter", "--net", "--target", str(namespace.pid), *command]


def run(namespace, *command, text=None):
    return subprocess.run(inside(namespace, *command), input=text, check=True, stdout=subprocess.PIPE, text=True, timeout=120).stdout


def rules():
    files = [(number, f"{ROOT}/Tests/HostNetworksTests/Golden/guest{number}.nft") for number in (1, 2)]
    return "".join(open(path).read().replace("@PORT@", f"vif{number}.0") for number, path in files)


def gigabits(server, guests, is_filtered, seconds):
    run(server, "nft", "-f", "-", text="flush ruleset\n" + (rules() if is_filtered else ""))
    # Both ends share one core, so each instruction of the filters costs throughput.
    pinned = ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0))), "iperf3"]
    with process(*inside(guests[1], *pinned, "--server", "--one-off", "--forceflush", "--interval", "0")):
        answer = run(guests[0], *pinned, "--client", "10.0.0.12", "--time", str(seconds), "--json")
    # The rate counts only the time in which the two ends had the core. Other programs then change the result less.
    end = json.loads(answer)["end"]
    share = (end["cpu_utilization_percent"]["host_total"] + end["cpu_utilization_percent"]["remote_total"]) / 100
    return end["sum_received"]["bits_per_second"] / 1e9 / share


def measure(segment, pairs, seconds):
    with contextlib.ExitStack() as stack:
        server, *guests = [stack.enter_context(process("unshare", "--net", "sh", "-c", "echo; read end")) for _ in range(3)]
        run(server, "ip", "link", "add", "lan", "up", "type", "bridge")
        for number, guest in enumerate(guests, 1):
            run(server, "ip", *f"link add vif{number}.0 master lan up type veth peer eth0 netns {guest.pid}".split())
            run(guest, "ip", "link", "set", "eth0", "address", f"02:00:00:00:00:0{number}", "gso_max_size", str(segment), "up")
            run(guest, "ip", "address", "add", f"10.0.0.1{number}/24", "dev", "eth0")
        # The order changes from pair to pair.
        orders = [(False, True) if pair % 2 else (True, False) for pair in range(pairs)]
        runs = [{is_filtered: gigabits(server, guests, is_filtered, seconds) for is_filtered in order} for order in orders]
    ratios = [pair[True] / pair[False] for pair in runs]
    return {
        "plain_gigabits": statistics.median(pair[False] for pair in runs),
        "filtered_gigabits": statistics.median(pair[True] for pair in runs),
        "ratio": statistics.median(ratios), "lowest_ratio": min(ratios), "highest_ratio": max(ratios)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--pairs", type=int, default=9)
    parser.add_argument("--seconds", type=int, default=1)
    parser.add_argument("--json")
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        return print("The port filters were not measured: a network namespace needs root.")
    figures = {name: measure(segment, arguments.pairs, arguments.seconds) for name, segment in CASES.items()}
    for name, found in figures.items():
        print(
            f"TCP in {name.replace('_', ' ')}: {found['filtered_gigabits']:.2f} Gbit/s with filters, "
            f"{found['plain_gigabits']:.2f} without; "
            f"ratio {found['ratio']:.2f} ({found['lowest_ratio']:.2f} to {found['highest_ratio']:.2f}; goal: {GOAL})")
    rows = [ratios.bounded(f"TCP in {name.replace('_', ' ')}", "Gbit/s", found["ratio"] * found["plain_gigabits"], "a plain bridge",
                           found["plain_gigabits"], least=GOAL) for name, found in figures.items()]
    ratios.save(arguments.json, rows, figures=figures)


main()
