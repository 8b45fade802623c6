#!/usr/bin/env python3
"""Measures what operators really do, on a pool of three ovm agents and on a cluster of three Incus servers.

usage: unshare --net --mount pool-work.py OVM [--machines 300] [--no-incus] [--json FILE]       (as root)

Both systems get the same work over HTTPS on loopback, in turns: create machines, read one, list all, change one, and go on after
SIGKILL of the leader. Incus creates empty containers, so neither system copies a disk. Incus 6.0 is Debian's package incus-base
(Debian 13, or bookworm-backports). The last column is the wait of Incus divided by that of ovm. Its goal is 25.
"""
import argparse, concurrent.futures, http.client, json, os, shutil, signal, ssl, statistics, subprocess, tempfile, threading, time

import ratios

# ovm should answer this many times as fast as Incus.
GOAL = 25


def until(is_so, seconds=90):
    end = time.monotonic() + seconds
    while True:
        try:
            if value := is_so():
                return value
        except (OSError, RuntimeError, http.client.HTTPException, subprocess.CalledProcessError):
            if time.monotonic() > end:
                raise
        if time.monotonic() > end:
            raise TimeoutError
        time.sleep(0.005)


class System:
    headers = {}

    def __init__(self):
        self.local, self.context = threading.local(), ssl._create_unverified_context()

    def ask(self, method, path, body=None, server=0, timeout=60):
        connections = self.local.__dict__.setdefault("connections", {})
        connection = connections.pop(server, None) or http.client.HTTPSConnection(self.addresses[server], context=self.context, timeout=timeout)
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"} | self.headers)
        answer = connection.getresponse()
        text = answer.read()
        connections[server] = connection
        if answer.status >= 300:
            raise RuntimeError(f"{method} {path}: {text[:300]}")
        return text

    def processor_seconds(self):
        fields = [open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split() for pid in self.pids]
        return sum(int(n) for one in fields for n in one[11:15]) / os.sysconf("SC_CLK_TCK")


class Ovm(System):
    name = "ovm"

    def __init__(self, program, folder):
        super().__init__()
        self.demo = [program, "pool", "demo", "--small", "--dir", folder + "/ovm"]
        subprocess.run(self.demo + ["--detach"], check=True, stdout=subprocess.DEVNULL)
        pool = json.load(open(folder + "/ovm/pool.json"))
        self.headers = {"Authorization": "Bearer " + pool["token"]}
        self.names, self.addresses, self.pids = ([server[key] for server in pool["servers"]] for key in ("name", "query", "pid"))

    def create(self, name): self.ask("POST", "/v1/vms", {"configuration": f"name = '{name}'\nmemory = 64\n"})
    def read(self, name): self.ask("GET", "/v1/vms/" + name)
    def list(self): self.ask("GET", "/v1/vms")
    def change(self, name, number, **where): self.ask("PATCH", "/v1/vms/" + name, {"description": f"text {number}"}, **where)
    def leader(self): return self.names.index(json.loads(self.ask("GET", "/v1/master"))["meta"]["master"])
    def stop(self): subprocess.run(self.demo + ["--stop"], stdout=subprocess.DEVNULL)


class Incus(System):
    name = "Incus"

    def __init__(self, folder):
        super().__init__()
        self.addresses, self.processes = [f"127.0.0.1:{8441 + n}" for n in range(3)], []
        for n, address in enumerate(self.addresses):
            os.mkdir(f"{folder}/incus{n}")
            self.processes.append(subprocess.Popen(
                ["/usr/libexec/incus/incusd"], env=os.environ | {"INCUS_DIR": f"{folder}/incus{n}"}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))

            def incus(*words, server=n, text=None):
                environment = os.environ | {"INCUS_DIR": f"{folder}/incus{server}", "INCUS_CONF": folder + "/client"}
                return subprocess.run(["incus", *words], env=environment, input=text or "", text=True, check=True, stdout=subprocess.PIPE).stdout

            incus("admin", "waitready")
            if n == 0:
                settings = {"config": {"core.https_address": address, "images.auto_update_interval": "0"}, "cluster": {"enabled": True, "server_name": "n0"},
                            "storage_pools": [{"name": "p", "driver": "dir"}],
                            "profiles": [{"name": "default", "devices": {"root": {"type": "disk", "path": "/", "pool": "p"}}}]}
            else:
                token = incus("cluster", "add", f"n{n}", "--quiet", server=0).strip()
                settings = {"cluster": {"enabled": True, "server_address": address, "cluster_token": token}}
            incus("admin", "init", "--preseed", text=json.dumps(settings))
        key, certificate = folder + "/key.pem", folder + "/certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes", "-subj", "/CN=bench",
                        "-keyout", key, "-out", certificate], check=True, stderr=subprocess.DEVNULL)
        incus("config", "trust", "add-certificate", certificate, server=0)
        self.context.load_cert_chain(certificate, key)
        self.pids = [process.pid for process in self.processes]

    def create(self, name):
        operation = json.loads(self.ask("POST", "/1.0/instances", {"name": name, "source": {"type": "none"}}))["operation"]
        if error := json.loads(self.ask("GET", operation + "/wait"))["metadata"]["err"]:
            raise RuntimeError(error)

    def read(self, name): self.ask("GET", "/1.0/instances/" + name)
    def list(self): self.ask("GET", "/1.0/instances?recursion=1")

    def change(self, name, number, **where):
        # After a failover the change goes to a profile: a machine of the dead server could not be changed at all.
        self.ask("PATCH", "/1.0/profiles/spare" if where else "/1.0/instances/" + name, {"description": f"text {number}"}, **where)

    def leader(self):
        self.ask("POST", "/1.0/profiles", {"name": "spare"})
        members = json.loads(self.ask("GET", "/1.0/cluster/members?recursion=1"))["metadata"]
        return next(int(member["server_name"][1]) for member in members if "database-leader" in member["roles"])

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()


def measure(system, work, items, clients):
    """Returns the median wait of one request, and the processor time of all three servers for it, in milliseconds."""
    def timed(item):
        began = time.monotonic()
        work(item)
        return time.monotonic() - began
    before = system.processor_seconds()
    with concurrent.futures.ThreadPoolExecutor(clients) as threads:
        waits = list(threads.map(timed, items))
    return round(statistics.median(waits) * 1000, 2), round((system.processor_seconds() - before) / len(items) * 1000, 2)


def failover(system):
    leader = system.leader()
    os.kill(system.pids[leader], signal.SIGKILL)
    began = time.monotonic()
    until(lambda: system.change("m0", 0, server=(leader + 1) % 3, timeout=30) or True)
    return round((time.monotonic() - began) * 1000), None


def row(figures):
    cells = [f"{one['waitMilliseconds']}" + ("" if one["processorMilliseconds"] is None else f" ({one['processorMilliseconds']})")
             for one in figures.values()]
    ratio = f" {figures['Incus']['waitMilliseconds'] / figures['ovm']['waitMilliseconds']:8.0f}" if "Incus" in figures else ""
    return " ".join(f"{cell:>20}" for cell in cells) + ratio


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--machines", type=int, default=300)
    parser.add_argument("--no-incus", action="store_true")
    parser.add_argument("--json")
    options = parser.parse_args()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    folder, systems, figures, names = tempfile.mkdtemp(), [], {}, [f"m{n}" for n in range(options.machines)]
    cases = {
        "create a machine, 4 clients": lambda s: measure(s, s.create, names, 4),
        "read a machine": lambda s: measure(s, s.read, names, 1),
        f"list {len(names)} machines": lambda s: measure(s, lambda _: s.list(), range(20), 1),
        "change a machine": lambda s: measure(s, lambda name: s.change(name, 1), names, 1),
        "SIGKILL of the leader to the next change": failover,
    }
    try:
        systems.append(Ovm(os.path.abspath(options.program), folder))
        if not options.no_incus:
            systems.append(Incus(folder))
        print(f"{'wait (processor time) in ms':<42}", *(f"{system.name:>20}" for system in systems))
        for case, run in cases.items():
            figures[case] = {system.name: dict(zip(("waitMilliseconds", "processorMilliseconds"), run(system))) for system in systems}
            print(f"{case:<42}", row(figures[case]), flush=True)
        waits = {case: [one["waitMilliseconds"] for one in found.values()] for case, found in figures.items()}
        rows = [ratios.bounded(case, "ms", own, "Incus", other, most=1 / GOAL)
                for case, (own, *others) in waits.items() for other in others]
        ratios.save(options.json, rows, figures=figures)
    finally:
        for system in systems:
            system.stop()
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
