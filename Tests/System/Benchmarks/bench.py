#!/usr/bin/env python3
"""Measures a pool of three real agents over HTTPS on loopback.

usage: bench.py OVM [--peers] [--seconds 4] [--repeats 5] [--json FILE]

--peers also measures three etcd servers. Each case runs with ovm and then with etcd. Needs wrk, and etcd for --peers.
Prints a table, and writes it as JSON with --json. The column "others" shows how many cores other programs used. If this is not near 0,
measure again.
"""
import argparse, concurrent.futures, functools, http.client, itertools, json, os, re, shutil, signal, ssl, statistics, subprocess, sys
import tempfile, time, urllib.error, urllib.request

import ratios

HERE = os.path.dirname(os.path.abspath(__file__))
TICKS = os.sysconf("SC_CLK_TCK")
# The machines that are changed in turns. Of two changes of one vm.cfg at the same time, the pool refuses one.
MACHINES = 500
# An account may send 1,000 requests in a second. So wrk goes on to the next account after as many.
ACCOUNTS = 50

# Name, operation, number of clients, whether the requests go to a member that is not the master, the goal for the rate against etcd.
CASES = [
    ("changes of a machine, 64 clients", "change", 64, False, 1),
    ("durable writes, 64 clients", "put", 64, False, 2),
    ("durable writes, 1 client", "put", 1, False, None),
    ("linearizable reads, 64 clients", "get", 64, False, 2),
    ("linearizable reads, 1 client", "get", 1, False, None),
    ("durable writes through another member, 64 clients", "put", 64, True, None),
]


def wait(what, is_so, seconds=60):
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        try:
            value = is_so()
            if value:
                return value
        except (OSError, subprocess.CalledProcessError):
            pass
        time.sleep(0.1)
    sys.exit(f"Waited {seconds} s for {what}.")


def processor_seconds(pid):
    fields = open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


def busy_seconds():
    fields = [int(field) for field in open("/proc/stat").readline().split()[1:]]
    return (fields[0] + fields[1] + fields[2] + fields[5] + fields[6]) / TICKS


def resident_mebibytes(pid):
    return int(re.search(r"VmRSS:\s+(\d+)", open(f"/proc/{pid}/status").read()).group(1)) // 1024


class System:
    """Servers that this program has started."""

    def __init__(self):
        self.processes = []

    def pids(self):
        return [process.pid for process in self.processes]

    def stop(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait()


class Pool(System):
    """Three agents with simulated hosts, from `ovm pool demo`. They have the default settings."""

    name = "ovm"

    def __init__(self, program, folder):
        super().__init__()
        self.program, self.folder = program, f"{folder}/pool"
        command = [program, "pool", "demo", "--small", "--dir", self.folder, "--detach"]
        self.story = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
        pool = json.load(open(f"{self.folder}/pool.json"))
        self.token, self.servers = pool["token"], pool["servers"]
        # The numbers for the names of `fill`.
        self.numbers = itertools.count()
        self.context = ssl.create_default_context(cafile=self.servers[0]["data"] + "/certificates/authority.pem")
        self.context.check_hostname = False
        self.ask("POST", "/v1/vms", {"configuration": "name = 'bench'\nmemory = 64\n"})

    def pids(self):
        return [server["pid"] for server in self.servers]

    @functools.cached_property
    def tokens(self):
        """Those of new administrators."""
        files = {f"client{number}": f"{self.folder}/client{number}.json" for number in range(ACCOUNTS)}
        for name, file in files.items():
            command = [self.program, "account", "create", name, "--role", "administrator", "--pool-file", file]
            subprocess.run([*command, "--pool", f"{self.folder}/pool.json"], check=True, stdout=subprocess.DEVNULL)
        return [json.load(open(file))["token"] for file in files.values()]

    def restart(self):
        for server in self.servers:
            os.kill(server["pid"], signal.SIGTERM)
            wait("an agent to end", lambda: self.has_ended(server["pid"]))
            log = open(server["data"] + "/agent.log", "a")
            process = subprocess.Popen([self.program, "agent", "run", "--data", server["data"]], stdout=log, stderr=log)
            self.processes = [other for other in self.processes if other.poll() is None] + [process]
            server["pid"] = process.pid
        wait("a master", self.master)

    @staticmethod
    def has_ended(pid):
        try:
            return open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()[0] == "Z"
        except OSError:
            return True

    def ask(self, method, path, body=None):
        errors = []
        for server in self.servers:
            request = urllib.request.Request(
                f"https://{server['query']}{path}", method=method, data=json.dumps(body).encode() if body else None,
                headers={"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
            try:
                return json.load(urllib.request.urlopen(request, context=self.context, timeout=10))
            except urllib.error.HTTPError as error:
                errors.append(error.read().decode())
            except OSError as error:
                errors.append(str(error))
        raise OSError("; ".join(errors))

    def master(self):
        return self.ask("GET", "/v1/master").get("meta", {}).get("master")

    def url(self, is_other):
        master = self.master()
        return "https://" + next(server["query"] for server in self.servers if (server["name"] != master) == is_other)

    def stop(self):
        super().stop()
        subprocess.run([self.program, "pool", "demo", "--dir", self.folder, "--stop"], stdout=subprocess.DEVNULL)


class Client:
    """Sends requests on one connection. It waits if it is over the limit of its account."""

    def __init__(self, pool):
        self.pool, self.connection = pool, None

    def send(self, method, path, document=None):
        if self.connection is None:
            host = self.pool.url(False).removeprefix("https://")
            self.connection = http.client.HTTPSConnection(host, context=self.pool.context, timeout=30)
        head = {"Authorization": f"Bearer {self.pool.token}", "Content-Type": "application/json"}
        self.connection.request(method, path, document and json.dumps(document), head)
        answer = self.connection.getresponse()
        text = answer.read()
        if answer.status == 429:
            time.sleep(int(answer.headers["Retry-After"]))
            return self.send(method, path, document)
        if answer.status >= 300:
            raise RuntimeError(f"{method} {path}: {text.decode()}")
        return json.loads(text)

    def close(self):
        if self.connection:
            self.connection.close()


def send_all(pool, requests):
    """Sends them on eight connections. A request is the arguments of `Client.send`."""

    def send(share):
        client = Client(pool)
        for request in share:
            client.send(*request)
        client.close()

    with concurrent.futures.ThreadPoolExecutor(8) as threads:
        list(threads.map(send, [requests[start::8] for start in range(8)]))


def fill(pool, total, **fields):
    """Creates machines until the pool has so many, with these further fields in each request. Returns the number of new ones."""
    present = pool.ask("GET", "/v1/pool")["machines"]["total"]
    names = [f"{('web', 'db', 'app', 'build')[number % 4]}{number:05}" for number in itertools.islice(pool.numbers, max(0, total - present))]
    send_all(pool, [("POST", "/v1/vms", {"configuration": f"name = '{name}'\nmemory = 64\n"} | fields) for name in names])
    return len(names)


def fill_others(pool, count):
    """Creates so many groups, accounts and rules."""
    kinds = {
        "group": lambda number: {},
        "account": lambda number: {"role": "user", "groups": [f"group{number}"], "tokenDigest": os.urandom(32).hex()},
        "rule": lambda number: {"kind": "anti-affinity", "strength": "soft", "tags": [f"role=r{number}"]},
    }
    for kind, fields in kinds.items():
        send_all(pool, [("POST", f"/v1/{kind}s", {"name": f"{kind}{number}"} | fields(number)) for number in range(count)])


class Etcd(System):
    """Three etcd servers with default settings, mutual TLS between them, and the JSON gateway for clients."""

    name, tokens = "etcd", ["none"]

    def __init__(self, folder):
        super().__init__()
        self.folder = folder
        subprocess.run([f"{HERE}/certificates.sh", f"{folder}/certificates"], check=True)
        names = {number: f"n{number}=https://127.0.0.1:{23800 + number}" for number in (1, 2, 3)}
        for number in names:
            client, peer, own = f"https://127.0.0.1:{23790 + number}", names[number].split("=")[1], f"{folder}/certificates/n{number}"
            authority = f"{folder}/certificates/authority.crt"
            self.processes.append(subprocess.Popen(
                ["etcd", "--name", f"n{number}", "--data-dir", f"{folder}/etcd{number}", "--log-level", "error", "--logger", "zap",
                 "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
                 "--initial-advertise-peer-urls", peer, "--initial-cluster", ",".join(names.values()), "--cert-file", own + ".crt",
                 "--key-file", own + ".key", "--peer-client-cert-auth", "--peer-trusted-ca-file", authority,
                 "--peer-cert-file", own + ".crt", "--peer-key-file", own + ".key"],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        wait("etcd's leader", self.leader)

    def leader(self):
        """Returns the number of the leader, or None."""
        for number in (1, 2, 3):
            status = json.loads(subprocess.run(
                ["etcdctl", "--cacert", f"{self.folder}/certificates/authority.crt", "--endpoints", f"https://127.0.0.1:{23790 + number}",
                 "--command-timeout=1s", "endpoint", "status", "-w", "json"],
                env=os.environ | {"ETCDCTL_API": "3"}, capture_output=True, check=True).stdout)[0]["Status"]
            if status["leader"] == status["header"]["member_id"]:
                return number
        return None

    def url(self, is_other):
        leader = self.leader()
        return f"https://127.0.0.1:{23790 + next(number for number in (1, 2, 3) if (number != leader) == is_other)}"


def run(system, operation, clients, is_other, seconds):
    """Runs wrk once. Also measures the processor time of the servers and of all other programs."""
    command = ["wrk", "-t1", f"-c{clients}", f"-d{seconds}s", "--timeout", "5s", "--latency", "-s", f"{HERE}/requests.lua", system.url(is_other),
               "--", system.name, operation]
    environment = os.environ | {"TOKENS": " ".join(system.tokens), "MACHINES": str(MACHINES)}
    before, all_before, began = sum(map(processor_seconds, system.pids())), busy_seconds(), time.monotonic()
    client = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment)
    output = client.stdout.read()
    usage = os.wait4(client.pid, 0)[2]
    client.returncode = 0
    servers, everything, took = sum(map(processor_seconds, system.pids())) - before, busy_seconds() - all_before, time.monotonic() - began
    found = re.search(r"RESULT (.*)", output)
    if not found:
        sys.exit(f"wrk gave no result: {output}")
    result = json.loads(found.group(1))
    if result["requests"] == 0:
        # The connections of a short run can need all its time on a busy computer.
        print(f"{system.name} has answered no request in {seconds} s.", file=sys.stderr)
        return run(system, operation, clients, is_other, seconds * 2) if seconds < 16 else sys.exit(1)
    return {
        "rate": result["requests"] / result["seconds"], "p50Milliseconds": result["p50_us"] / 1000, "p99Milliseconds": result["p99_us"] / 1000,
        "serverMicroseconds": servers / result["requests"] * 1e6, "failed": result["failed"],
        "others": (everything - servers - usage.ru_utime - usage.ru_stime) / took, "requests": result["requests"],
    }


def measure(systems, options):
    runs = {}
    for _ in range(options.repeats):
        for case in CASES:
            for system in systems:
                runs.setdefault((case[0], system.name), []).append(run(system, *case[1:4], options.seconds))
    rows = []
    for (case, system), found in runs.items():
        row = {key: statistics.median(one[key] for one in found) for key in found[0]}
        rows.append({"case": case, "system": system} | row | {"failed": sum(one["failed"] for one in found)})
    return rows


def measure_other_member(pool, options):
    """Returns the rate of writes through another member, as a share of that through the master.

    The speed of a computer can change within seconds. So this is the median of many short pairs, and the order within a pair alternates."""
    shares = []
    for turn in range(options.repeats * options.seconds):
        rates = {is_other: run(pool, "put", 64, is_other, 1)["rate"] for is_other in (turn % 2 == 0, turn % 2 == 1)}
        shares.append(rates[True] / rates[False])
    return statistics.median(shares)


def measure_growth(program, folder, options):
    """Compares the rate of writes with 10,000 machines to that with 10. Two new pools take turns."""
    pools = []
    try:
        for machines in (10, 10_000):
            pools.append(Pool(program, tempfile.mkdtemp(dir=folder)))
            fill(pools[-1], machines)
        turns = [[run(pool, "put", 64, False, options.seconds)["rate"] for pool in pools] for _ in range(options.repeats)]
        small, large = map(statistics.mean, zip(*turns))
        return ratios.bounded("durable writes with 10,000 machines", "1/s", large, "10 machines", small)
    finally:
        for pool in pools:
            pool.stop()


def measure_simulation(program):
    """Returns the simulated seconds for each second of processor time."""
    text = subprocess.check_output([program, "simulate", "--seeds", "1..30", "--servers", "5", "--seconds", "30"], text=True)
    simulated, used = re.search(r"(\d+) s simulated, ([\d.]+) s of processor time", text).groups()
    return int(simulated) / float(used)


def against_etcd(rows):
    rates = {(row["case"], row["system"]): row["rate"] for row in rows}
    return [ratios.bounded(case, "1/s", rates[case, "ovm"], "etcd", rates[case, "etcd"], least=goal) for case, *_, goal in CASES]


def show(rows, memory):
    print(f"{'':<50} {'system':<6} {'per second':>10} {'p50 ms':>8} {'p99 ms':>8} {'CPU µs':>7} {'others':>6}")
    for row in rows:
        failed = f"  {row['failed']} FAILED" if row["failed"] else ""
        print(f"{row['case']:<50} {row['system']:<6} {row['rate']:>10.0f} {row['p50Milliseconds']:>8.2f} {row['p99Milliseconds']:>8.2f} "
              f"{row['serverMicroseconds']:>7.0f} {row['others']:>6.2f}{failed}")
    for system, found in memory.items():
        print(f"{system}: {', '.join(map(str, found['mebibytes']))} MiB resident after {found['writes']:,} writes")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--peers", action="store_true")
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--repeats", type=int, default=5)
    parser.add_argument("--json")
    options = parser.parse_args()
    program = os.path.abspath(options.program)
    folder, systems = tempfile.mkdtemp(prefix="ovm-bench-"), []
    try:
        systems.append(Pool(program, folder))
        client = Client(systems[0])
        for number in range(MACHINES):
            client.send("POST", "/v1/vms", {"configuration": f"name = 'm{number}'\nmemory = 64\n"})
        client.close()
        if options.peers:
            systems.append(Etcd(folder))
        rows = measure(systems, options)
        writes = {system.name: sum(row["requests"] for row in rows if row["system"] == system.name and "reads" not in row["case"]) for system in systems}
        memory = {system.name: {"mebibytes": [resident_mebibytes(pid) for pid in system.pids()], "writes": int(writes[system.name] * options.repeats)}
                  for system in systems}
        show(rows, memory)
        other = measure_other_member(systems[0], options)
        print(f"ovm: through another member, {other:.2f} times as many writes as through the master")
        while systems:
            systems.pop().stop()
        growth, simulation = measure_growth(program, folder, options), measure_simulation(program)
        print(f"ovm simulate, 5 servers: {simulation:.0f} simulated seconds for each second of processor time")
        comparisons = (against_etcd(rows) if options.peers else []) + [growth]
        ratios.show(comparisons)
        ratios.save(options.json, comparisons, cases=rows, memory=memory, otherMember=other, simulation=simulation)
    finally:
        for system in systems:
            system.stop()
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
