#!/usr/bin/env python3
"""Measures the state machine alone: the choice of a server in a very large pool, the room for one failure, and a write in a small and in a large pool.

usage: placement.py [--peers] [--json FILE]

--peers also runs hail, the allocator of Ganeti, on a cluster of the same size (1,000 servers, 20,000 virtual machines). The time of hail is that
of its process without the time that it needs to read the cluster. Needs ganeti-htools for --peers.
"""
import argparse, json, os, resource, subprocess, sys, tempfile

import ratios

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
HAIL = "/usr/lib/ganeti/iallocators/hail"
GROUP = "b2f6a5c2-0000-4000-8000-000000000001"
SERVERS, MACHINES = 1000, 20000
SIZES = ["memory-size", "cpu-count", "disk-size", "disk-count", "nic-count", "spindle-use"]


def cluster():
    """The cluster in the text format of the htools: groups, nodes, instances, tags, policies."""
    each = MACHINES // SERVERS
    memory = [2048 + number % 4 * 1024 for number in range(MACHINES)]
    nodes, instances = [], []
    for server in range(SERVERS):
        own = range(server * each, (server + 1) * each)
        free = 262144 - 2048 - sum(memory[number] for number in own)
        nodes.append(f"xen{server}|262144|2048|{free}|4194304|4194304|64|{'N' if server else 'M'}|{GROUP}|16||N|0|0|1.0")
        instances += [f"vm{number}|{memory[number]}|10240|{1 + number % 4}|running|Y|xen{server}||ext||1|-" for number in own]
    policy = "1024,1,10240,1,1,1|128,1,1024,1,1,1;32768,16,1048576,16,8,12|plain,ext,drbd|8.0|32.0"
    return "\n".join([f"default|{GROUP}|preferred||", "", *nodes, "", *instances, "", "", f"|{policy}", f"default|{policy}", ""])


def request():
    """A request for one more virtual machine, as Ganeti's master sends it. The cluster is in the other file."""
    limits = lambda *values: dict(zip(SIZES, values))
    policy = {
        "std": limits(1024, 1, 10240, 1, 1, 1), "disk-templates": ["plain", "ext", "drbd"], "vcpu-ratio": 8.0, "spindle-ratio": 32.0,
        "minmax": [{"min": limits(128, 1, 1024, 1, 1, 1), "max": limits(32768, 16, 1048576, 16, 8, 12)}]}
    group = {"name": "default", "alloc_policy": "preferred", "networks": [], "tags": [], "ipolicy": policy}
    wish = {
        "type": "allocate", "name": "new", "memory": 2048, "vcpus": 1, "disks": [{"mode": "rw", "size": 10240, "spindles": 1}],
        "disk_space_total": 10240, "disk_template": "ext", "required_nodes": 1, "os": "x", "hypervisor": "kvm", "tags": [],
        "nics": [{"mac": "52:54:00:00:00:02", "ip": None, "mode": "bridged", "link": "br0", "bridge": "br0"}], "spindle_use": 1,
        "group_name": None}
    return {
        "version": 2, "cluster_name": "lab", "cluster_tags": [], "enabled_hypervisors": ["kvm"], "ipolicy": policy,
        "nodegroups": {GROUP: group}, "nodes": {}, "instances": {}, "request": wish}


def processor_seconds(command):
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    answer = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, answer


def hail():
    with tempfile.TemporaryDirectory() as folder:
        open(f"{folder}/cluster", "w").write(cluster())
        json.dump(request(), open(f"{folder}/request", "w"))
        # A threshold that no balancing reaches: hbal reads the cluster and ends.
        reading, _ = processor_seconds(["hbal", "-t", f"{folder}/cluster", "-e", "1e12"])
        # With its capacity checks hail needs hours for so many servers.
        whole, answer = processor_seconds([HAIL, "--no-capacity-checks", "-t", f"{folder}/cluster", f"{folder}/request"])
        if '"success":true' not in answer.replace(" ", ""):
            sys.exit(f"hail has placed nothing: {answer[:300]}")
        return whole - reading


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peers", action="store_true")
    parser.add_argument("--json")
    arguments = parser.parse_args()
    subprocess.run(["make", "--no-print-directory", "-C", ROOT, "core-benchmark"], check=True, stdout=sys.stderr)
    command = [f"{ROOT}/.build/release/CoreBenchmark"]
    figures = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout)
    print(f"choice of a server among {SERVERS:,} with {MACHINES:,} virtual machines: {figures['place_microseconds'] / 1000:.2f} ms")
    if arguments.peers:
        figures["hail_processor_seconds"] = round(hail(), 2)
        print(f"  the same with hail of Ganeti: {figures['hail_processor_seconds']} s of CPU")
    print(f"room for one failure, 64 servers with 2,000 virtual machines: {figures['room_microseconds'] / 1000:.1f} ms (goal: 50 ms)")
    small, large = figures["write_microseconds_10_machines"], figures["write_microseconds_10000_machines"]
    print(f"a write with 10 virtual machines: {small:.2f} µs; with 10,000: {large:.2f} µs")
    rows = [ratios.bounded("a write with 10,000 machines", "ms", large / 1000, "10 machines", small / 1000)]
    if arguments.peers:
        own = figures["place_microseconds"] / 1e6
        rows.append(ratios.bounded("choice of a server", "s", own, "hail", figures["hail_processor_seconds"]))
    ratios.save(arguments.json, rows, figures=figures)


main()
