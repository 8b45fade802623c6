#!/usr/bin/env python3
"""Counts the instructions of ten operations of an agent, and of one simulated pool, with callgrind.

usage: instructions.py OVM [--write] [--profiles FOLDER]

Compares the counts with instructions.json. The exit status is 1 if one has risen by over 10 %, or if the file lacks it. OVM must be a
release build. --write stores the counts in that file instead. --profiles keeps the profiles, for callgrind_annotate.

The pool has one server, because callgrind is so slow that three would hold elections. A count has all threads, but not the kernel.
"""
import argparse, http.client, json, os, pathlib, re, shutil, socket, ssl, subprocess, sys, tempfile, time

from bench import wait

COUNTS = pathlib.Path(__file__).with_name("instructions.json")
ALLOWED_PERCENT = 10
MACHINES, WARM_UPS, IDLE_SECONDS = 300, 20, 6
# In its first seconds, a pool searches all machines for plain secrets. That is no part of an operation.
SETTLING_SECONDS = 40
# A count must span many rounds of the agent's timers. So the cheap operations are repeated more often.
USUAL_REPEATS = MACHINES - WARM_UPS
REPEATS = {"read a tag": 900, "read a machine": 600, "list the machines": 60, "start and stop a machine": 40}
# Otherwise each process would have other collisions in its hash tables.
ENVIRONMENT = os.environ | {"SWIFT_DETERMINISTIC_HASHING": "1"}


def callgrind(profile, *command):
    return ["valgrind", "--quiet", "--tool=callgrind", "--fair-sched=yes", f"--callgrind-out-file={profile}", *command]


def total(profile):
    return int(re.search(rb"^totals: (\d+)", profile.read_bytes(), re.M).group(1))


def free_addresses():
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        return [f"127.0.0.1:{end.getsockname()[1]}" for end in (one, other)]


class Agent:
    """The only agent of a new pool, under callgrind."""

    def __init__(self, program, folder):
        data, (peer, query) = folder / "data", free_addresses()
        subprocess.run([program, "pool", "bootstrap", "--name", "counted", "--server-name", "xen1", "--address", peer, "--query", query,
                        "--data", data, "--hypervisor", "simulated", "--no-start"], check=True, stdout=subprocess.DEVNULL)
        token = json.loads((data / "pool.json").read_text())["token"]
        self.headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        context = ssl.create_default_context(cafile=data / "certificates/authority.pem")
        context.check_hostname = False
        self.connection = http.client.HTTPSConnection(query, context=context, timeout=120)
        self.folder, self.dumps, self.log = folder, 0, folder / "agent.log"
        with self.log.open("w") as log:
            self.host = subprocess.Popen([program, "simulated-host", "--data", data], stdout=log, stderr=log)
            command = callgrind(folder / "agent", "--instr-atstart=no", program, "agent", "run", "--data", data)
            self.process = subprocess.Popen(command, env=ENVIRONMENT, stdout=log, stderr=log)

    def send(self, method, path, document=None):
        self.connection.request(method, path, document and json.dumps(document), self.headers)
        answer = self.connection.getresponse()
        text = answer.read()
        if answer.status >= 300:
            raise OSError(f"{method} {path}: {text.decode()}")
        return text

    def is_ready(self):
        if self.process.poll() is not None:
            sys.exit(f"The agent has ended.\n{self.log.read_text()}")
        self.connection.close()
        return json.loads(self.send("GET", "/v1/pool"))["capacity"]["memoryMiB"] > 0

    def finish(self, path, document=None):
        """Begins a task, and waits for its end."""
        number = json.loads(self.send("POST", path, document))["task"]["id"]
        wait(f"the task of {path}", lambda: json.loads(self.send("GET", f"/v1/tasks/{number}?wait=true"))["status"] == "done")

    def tell(self, *command):
        subprocess.run(["vgdb", f"--pid={self.process.pid}", "--max-invoke-ms=0", *command], check=True, capture_output=True, timeout=120)

    def count(self, name, work):
        """Returns the instructions and the seconds of some work."""
        self.tell("zero")
        began = time.monotonic()
        work()
        self.tell("dump")
        seconds = time.monotonic() - began
        self.dumps += 1
        return total((self.folder / f"agent.{self.dumps}").rename(self.folder / f"{name}.callgrind")), seconds

    def stop(self):
        for process in (self.process, self.host):
            process.terminate()
            process.wait()


def operations(agent):
    """Each function gets a number that it has not had before."""
    def start_and_stop(number):
        agent.finish(f"/v1/vms/m{number}/start")
        agent.finish(f"/v1/vms/m{number}/stop", {"force": True})

    rule = {"kind": "anti-affinity", "strength": "soft"}
    return {
        "write a tag": lambda number: agent.send("PUT", f"/v1/vms/m{number}/tags/role", "web"),
        "read a tag": lambda number: agent.send("GET", f"/v1/vms/m{number % MACHINES}/tags/role"),
        "read a machine": lambda number: agent.send("GET", f"/v1/vms/m{number % MACHINES}"),
        "change a machine": lambda number: agent.send("PATCH", f"/v1/vms/m{number}", {"description": "a" * 200}),
        "list the machines": lambda _: agent.send("GET", "/v1/vms"),
        "read the pool": lambda _: agent.send("GET", "/v1/pool"),
        "create a machine": lambda number: create(agent, f"new{number}"),
        "delete a machine": lambda number: agent.send("DELETE", f"/v1/vms/new{number}"),
        "start and stop a machine": start_and_stop,
        "create a rule": lambda number: agent.send("POST", "/v1/rules", rule | {"name": f"rule{number}", "tags": [f"role=r{number}"]}),
    }


def create(agent, name):
    agent.send("POST", "/v1/vms", {"configuration": f"name = '{name}'\nmemory = 64\nvif = ['bridge=xenbr0']\n"})


def count_operations(agent):
    wait("the agent", agent.is_ready, 300)
    # Only a pool with leases checks the room for one failure.
    agent.send("PATCH", "/v1/pool/settings", {"highAvailability": {"slots": "none"}})
    for number in range(MACHINES):
        create(agent, f"m{number}")
    time.sleep(SETTLING_SECONDS)
    agent.connection.close()
    agent.tell("instrumentation", "on")
    counts = {}
    for name, operation in operations(agent).items():
        for number in range(WARM_UPS):
            operation(number)
        repeats = REPEATS.get(name, USUAL_REPEATS)
        instructions, seconds = agent.count(name, lambda: [operation(WARM_UPS + turn) for turn in range(repeats)])
        # The timers of the agent work by the clock, so a slow computer would get higher counts. Their work grows with the state.
        idle, rest = agent.count("idle", lambda: time.sleep(IDLE_SECONDS))
        agent.connection.close()
        counts[name] = round((instructions - idle / rest * seconds) / repeats)
    return counts


def count_simulation(program, folder):
    profile = folder / "simulate a pool.callgrind"
    command = callgrind(profile, program, "simulate", "--seed", "1", "--servers", "3", "--seconds", "5")
    subprocess.run(command, env=ENVIRONMENT, check=True, stdout=subprocess.DEVNULL)
    return {"simulate a pool": total(profile)}


def faults(counts, known):
    """Returns a sentence for each count that fails."""
    found = [f"Only one of this run and {COUNTS.name} has \"{name}\"." for name in sorted(counts.keys() ^ known.keys())]
    return found + [f"\"{name}\" needs over {ALLOWED_PERCENT} % more instructions." for name in counts
                    if name in known and counts[name] * 100 > known[name] * (100 + ALLOWED_PERCENT)]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--write", action="store_true")
    parser.add_argument("--profiles", type=pathlib.Path)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="ovm-bench-") as path:
        folder = pathlib.Path(path)
        agent = Agent(options.program, folder)
        try:
            counts = count_operations(agent)
        finally:
            agent.stop()
        counts |= count_simulation(options.program, folder)
        if options.profiles:
            options.profiles.mkdir(parents=True, exist_ok=True)
            for profile in folder.glob("*.callgrind"):
                shutil.copy(profile, options.profiles)
    known = json.loads(COUNTS.read_text())
    for name, count in counts.items():
        print(f"{name:<26} {count:>15,}", f"{count / known[name] - 1:>+8.1%}" if name in known else "")
    if options.write:
        COUNTS.write_text(json.dumps(counts, indent=2) + "\n")
    elif found := faults(counts, known):
        sys.exit("\n".join(found) + "\nFind the cause. If it is needed, run `make instructions WRITE=1`, and give the reason in the commit.")


if __name__ == "__main__":
    main()
