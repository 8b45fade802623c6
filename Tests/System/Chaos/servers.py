"""Real agents and holders on simulated hosts. Each server has a network, mounts and a small disk of its own.

This module takes the place of the hardware and of systemd. All times are CLOCK_MONOTONIC in nanoseconds, as in the hosts' journals.
"""
import collections, contextlib, http.client, json, os, shutil, signal, socket, ssl, subprocess, sys, tempfile, threading, time

NAMES = ["alpha", "bravo", "charlie", "delta", "echo", "foxtrot", "golf", "hotel"]
# The length of a lease, and the time after which a silent server is fenced, in seconds.
PROFILES = {"fast": (3, 7), "normal": (10, 14)}
PEER_PORT, API_PORT = 8899, 4443

now = time.monotonic_ns


class Failure(Exception):
    """The pool did not do what this program needs."""


def enter_namespaces():
    """Runs this program again in namespaces of its own. All processes, devices and mounts end with it, also after SIGKILL."""
    if os.getpid() == 1:
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        return
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    os.execvp("unshare", ["unshare", *user, "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child", sys.executable, *sys.argv])


def run(*command, text=None):
    done = subprocess.run(command, input=text, text=True, capture_output=True)
    if done.returncode:
        raise Failure(f"`{' '.join(command)}` failed: {done.stdout}{done.stderr.strip()}")
    return done.stdout


def wait(what, look, seconds=120):
    """Repeats `look` until it returns a true value."""
    deadline, last = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if value := look():
                return value
        except (OSError, Failure) as error:
            last = f" The last error was: {error}"
        time.sleep(0.2)
    raise Failure(f"Waited {seconds} s for {what}.{last}")


def call_host(data, **call):
    """Sends a `HostCall` to the simulated host of a data directory, and returns its reply."""
    with socket.socket(socket.AF_UNIX) as host:
        host.settimeout(10)
        host.connect(f"{data}/simulated.sock")
        host.sendall(json.dumps({"id": 1, "call": call}).encode() + b"\n")
        return json.loads(host.makefile().readline())["reply"]


class Server:
    """A simulated host with its agent and its holder."""

    VERBS = {"host": ["simulated-host"], "holder": ["lease-holder"], "agent": ["agent", "run"]}

    def __init__(self, site, number):
        self.site, self.name, self.address = site, NAMES[number], f"10.0.0.{number + 1}"
        # The logs and the journal are outside the small disk, which may be full.
        self.data, self.records = f"{site.folder}/{self.name}", f"{site.folder}/{self.name}.records"
        self.processes, self.held, self.boots, self.lock = {}, set(), 0, threading.RLock()
        self.enter = ["nsenter", f"--net=/run/netns/{self.name}"]
        self.is_cut = False
        # After `ovm pool recover`, the clients stay away from the other servers. These are no part of the pool until they join again.
        self.is_left_out = False
        self.program = site.program
        os.mkdir(self.data)
        os.mkdir(self.records)
        run("mount", "-t", "tmpfs", "-o", f"size={site.disk_size},mode=700", "disk", self.data)
        run("ip", "netns", "add", self.name)
        run("ip", "link", "add", "name", f"to-{self.name}", "type", "veth", "peer", "name", "eth0", "netns", self.name)
        run("ip", "link", "set", "dev", f"to-{self.name}", "master", "switch", "up")
        for words in (f"address add {self.address}/24 dev eth0", "link set dev eth0 up", "link set dev lo up"):
            run("ip", "-n", self.name, *words.split())
        for chain in ("input", "ports"):
            self.inside("nft", f"add table inet cut; add chain inet cut {chain} {{ type filter hook input priority 0; }}")

    def inside(self, *command, text=None):
        return run(*self.enter, *command, text=text)

    def others(self):
        return [other for other in self.site.servers if other is not self]

    def enrol(self, *verb, text=None):
        """Fills the data directory, by `ovm pool bootstrap` or `ovm pool join`."""
        self.inside(self.site.program, "pool", *verb, "--server-name", self.name, "--address", f"{self.address}:{PEER_PORT}", "--query",
                    f"{self.address}:{API_PORT}", "--data", self.data, "--hypervisor", "simulated", "--no-start", text=text)

    def set_up(self, *verb, text=None):
        self.enrol(*verb, text=text)
        for folder in (self.records, self.data):
            open(f"{folder}/journal.jsonl", "w").close()
        run("mount", "--bind", f"{self.records}/journal.jsonl", f"{self.data}/journal.jsonl")
        # On a real server, this folder is in /run.
        os.makedirs(f"{self.data}/holder", exist_ok=True)
        run("mount", "-t", "tmpfs", "-o", "mode=700", "run", f"{self.data}/holder")
        # This process keeps the server's own mounts, also while the power is off.
        self.mounts = subprocess.Popen(["unshare", "--mount", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.mounts.stdout.readline()
        self.enter.append(f"--mount=/proc/{self.mounts.pid}/ns/mnt")
        self.power_on()

    def tear_down(self):
        self.end(*self.VERBS)
        self.mounts.communicate()
        run("umount", "--recursive", "--lazy", self.data)
        run("ip", "link", "delete", "dev", f"to-{self.name}")
        run("ip", "netns", "delete", self.name)

    def control(self, **action):
        """Acts on the host without the agent (`SimulatedHostControl`)."""
        if refusal := call_host(self.data, control={"_0": action})["controlled"].get("refusal"):
            raise Failure(refusal)

    def journal(self):
        with open(f"{self.records}/journal.jsonl") as file:
            return [json.loads(line) for line in file if line.endswith("\n")]

    def count_halts(self):
        """The number of the agent's runs that have ended with a full disk."""
        with open(f"{self.records}/agent.log") as file:
            return file.read().count("renews the lease of this server")

    # Processes

    def is_running(self, kind):
        return kind in self.processes and self.processes[kind].poll() is None

    def start(self, kind):
        with self.lock:
            self.held.discard(kind)
            if self.is_running(kind) or (kind != "host" and not self.is_running("host")):
                return
            variables = {"SWIFT_BACKTRACE": "enable=no", "LD_PRELOAD": self.site.library, "SLOW_DISK": f"{self.records}/slow"}
            # Xen does not wait for the storage.
            if kind != "host":
                variables |= {"SHARES": f"{self.site.shares}/", "SHARES_HANG": f"{self.records}/hang"}
                variables["MAIN_HANGS"] = f"{self.records}/hang-main"
            with open(f"{self.records}/{kind}.log", "a") as log:
                self.processes[kind] = subprocess.Popen(
                    [*self.enter, self.program, *self.VERBS[kind], "--data", self.data],
                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=os.environ | variables, start_new_session=True)

    def send(self, number, *kinds):
        with self.lock:
            for kind in kinds:
                if self.is_running(kind):
                    self.processes[kind].send_signal(number)

    def end(self, *kinds, number=signal.SIGKILL):
        """Ends processes. They stay down until `start`."""
        with self.lock:
            self.held.update(kinds)
            self.send(number, *kinds)
            self.send(signal.SIGCONT, *kinds)
            for kind in self.processes.keys() & kinds:
                self.processes[kind].wait()

    def supervise(self):
        """Starts the services after a boot, and after a crash."""
        with self.lock, open(f"{self.records}/journal.jsonl") as file:
            boots = file.read().count('"booted"')
            for kind in {"holder", "agent"} - self.held:
                code = self.processes[kind].poll() if kind in self.processes else None
                if code is not None and code < 0 and -code not in (signal.SIGKILL, signal.SIGTERM):
                    self.site.record("crash", server=self.name, program=kind, signal=-code)
                if boots > self.boots or (code is not None and code < 0):
                    self.start(kind)
            self.boots = boots

    def power_off(self):
        """The other servers notice only silence: no connection closes."""
        with self.lock:
            self.send(signal.SIGSTOP, *self.VERBS)
            run("ip", "link", "set", "dev", f"to-{self.name}", "down")
            self.send(signal.SIGKILL, *self.VERBS)
            self.end(*self.VERBS)
            self.site.record("power-off", server=self.name)

    def power_on(self):
        with self.lock:
            run("ip", "link", "set", "dev", f"to-{self.name}", "up")
            self.held.clear()
            self.start("host")

    # Network and disks

    def drop(self, others, only_calls=False):
        """Drops all packets from these servers, or only those of the connections that they open."""
        match = f"tcp dport {{ {PEER_PORT}, {API_PORT} }}" if only_calls else ""
        self.inside("nft", f"add rule inet cut input ip saddr {{ {', '.join(other.address for other in others)} }} {match} drop")

    def accept_all(self):
        self.inside("nft", "flush chain inet cut input")

    def set_network_cut(self, is_cut):
        """Cuts this server off from all others. Clients still reach it."""
        self.is_cut = is_cut
        for server in self.site.servers:
            rules = [f"add rule inet cut ports ip saddr {other.address} drop" for other in server.others() if server.is_cut or other.is_cut]
            server.inside("nft", "; ".join(["flush chain inet cut ports", *rules]))

    def set_disk_full(self, is_full):
        self.set_file(f"{self.data}/filler", False)
        if is_full:
            subprocess.run(["dd", "if=/dev/zero", f"of={self.data}/filler", "bs=4k"], stderr=subprocess.DEVNULL)

    @staticmethod
    def set_file(path, exists):
        if exists:
            open(path, "w").close()
        elif os.path.exists(path):
            os.remove(path)

    def move_state(self, source, target):
        """Replaces the agent's log and its run counter in `target` with those of `source`."""
        os.makedirs(target, exist_ok=True)
        for name in ("pool.sqlite", "pool.sqlite-wal", "runs"):
            self.set_file(f"{target}/{name}", False)
            if os.path.exists(f"{source}/{name}"):
                shutil.copy(f"{source}/{name}", target)


class Site:
    """A pool with one shared repository and two protected machines for each server. Use it in `with`, after `enter_namespaces`.

    With `has_more_shares`, vm1 has a CD from the repository `isos`, and the disks of vm2 and vm3 are in the repository `second`.
    """

    def __init__(self, program, servers=3, profile="normal", has_more_shares=False, disk_size="64m"):
        self.disk_size = disk_size
        self.program, self.count, self.profile = os.path.abspath(program), servers, profile
        self.folder = tempfile.mkdtemp(prefix="ovm-chaos-", dir="/var/tmp")
        self.library, self.events, self.servers, self.has_ended = f"{self.folder}/storage.so", [], [], threading.Event()
        self.machines = [f"vm{number}" for number in range(servers * 2)]
        self.shares = f"{self.folder}/shares"
        self.has_more_shares = has_more_shares
        self.disks = {machine: "second" if has_more_shares and machine in ("vm2", "vm3") else "main" for machine in self.machines}
        self.keeps_files = False

    def __enter__(self):
        try:
            self.build()
        except BaseException as error:
            self.__exit__(type(error), error, None)
            raise
        return self

    def build(self):
        run("clang", "-shared", "-fPIC", "-o", self.library, f"{os.path.dirname(os.path.abspath(__file__))}/storage.c")
        run("mount", "-t", "tmpfs", "run", "/run")
        for words in ("link add name switch type bridge", "address add 10.0.0.254/24 dev switch", "link set dev switch up"):
            run("ip", *words.split())
        threading.Thread(target=self.supervise, daemon=True).start()
        for number in range(self.count):
            server = Server(self, number)
            if number == 0:
                server.set_up("bootstrap", "--name", "chaos")
                shutil.copy(f"{server.data}/pool.json", self.folder)
                self.token = json.load(open(f"{self.folder}/pool.json"))["token"]
                self.context = ssl.create_default_context(cafile=f"{server.data}/certificates/authority.pem")
                self.context.check_hostname = False
            else:
                server.set_up("join", text=self.ovm("pool", "token", "create"))
            self.servers.append(server)
            wait(f"{server.name} to be active", self.are_servers_active)
        self.add_share("main")
        if self.has_more_shares:
            self.add_more_shares()
        self.set_profile(self.profile)
        for machine, share in self.disks.items():
            drive = ["--cd", "blank"] if self.has_more_shares and machine == "vm1" else []
            self.ovm("vm", "create", machine, "--memory", "4G", "--disk", "16M", "--repository", share, *drive, "--start")
        wait("all machines to be protected", self.is_well)

    def add_share(self, name):
        os.makedirs(f"{self.shares}/{name}")
        self.ovm("storage", "create", f"{self.shares}/{name}", "--name", name)

    def add_more_shares(self):
        self.add_share("second")
        self.add_share("isos")
        wait("all servers to see the shares", self.are_shares_seen)
        # The judge must know the place of the slots.
        self.ovm("pool", "set", "--ha-slots", "main")
        with open(f"{self.folder}/blank.iso", "wb") as file:
            file.write((bytes(0x8000) + b"\x01CD001").ljust(1 << 20, b"\0"))
        self.ovm("iso", "upload", file.name, "--repository", "isos")

    def __exit__(self, kind, *_):
        self.has_ended.set()
        for server in self.servers:
            server.tear_down()
        if kind or self.keeps_files:
            print(f"The logs of the servers are in {self.folder}/*.records.", file=sys.stderr)
        else:
            shutil.rmtree(self.folder)

    def supervise(self):
        while not self.has_ended.wait(0.5):
            for server in list(self.servers):
                server.supervise()

    def record(self, event, **facts):
        self.events.append({"event": event, "at": now()} | facts)

    def history(self):
        """This program's events and those of the hosts' journals, by their time."""
        domains = [line | {"event": "host", "server": server.name} for server in self.servers for line in server.journal()]
        return sorted(self.events + domains, key=lambda event: event["at"])

    def follow_authority(self, server):
        """After the removal of a server, the pool replaces its authority. The server that has joined last knows all new keys."""
        def is_trusted():
            self.context.load_verify_locations(f"{server.data}/certificates/authority.pem")
            for each in self.servers:
                self.connect(each, timeout=3).close()
            return self.are_servers_active()

        wait("all servers to have certificates of the new authority", is_trusted)
        with open(f"{self.folder}/pool.json") as own, open(f"{server.data}/pool.json") as newest:
            pool = {"pool": json.load(own)["pool"], "token": self.token, "servers": json.load(newest)["servers"]}
        with open(f"{self.folder}/pool.json", "w") as own:
            json.dump(pool, own)

    def set_profile(self, profile):
        self.ovm("pool", "set", "--ha-lease", profile)
        self.lease, self.fence = PROFILES[profile]

    # Asking the pool

    def ovm(self, *arguments):
        return run(self.program, *arguments, "--pool", f"{self.folder}/pool.json")

    def connect(self, server, timeout):
        if server.is_left_out:
            raise ConnectionRefusedError(f"{server.name} was left out of the pool.")
        connection = http.client.HTTPSConnection(server.address, API_PORT, context=self.context, timeout=timeout)
        connection.connect()
        return connection

    def request(self, connection, method, path, body=None, headers={}):
        """Returns the status and the document of the answer."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"} | headers
        try:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            answer = connection.getresponse()
            return answer.status, json.loads(answer.read())
        except http.client.HTTPException as error:
            raise ConnectionError(repr(error))

    def ask(self, method, path, body=None, timeout=3):
        errors = []
        for server in self.servers:
            try:
                connection = self.connect(server, timeout)
                try:
                    status, document = self.request(connection, method, path, body)
                finally:
                    connection.close()
                if status < 300:
                    return document
                errors.append(document["detail"])
            except OSError as error:
                errors.append(str(error))
        raise Failure(f"{method} {path}: {'; '.join(errors)}")

    def master(self):
        name = self.ask("GET", "/v1/master")["meta"].get("master")
        return next((server for server in self.servers if server.name == name), None)

    def list_machines(self):
        return self.ask("GET", "/v1/vms")["machines"]

    def are_servers_active(self):
        return [server["status"] for server in self.ask("GET", "/v1/servers")["servers"]] == ["active"] * len(self.servers)

    def are_shares_seen(self):
        return all(len(share["servers"]) == len(self.servers) for share in self.ask("GET", "/v1/repositories")["repositories"])

    def is_well(self):
        """Whether all servers are back, and all machines run with protection, by the hosts' journals too."""
        if not all(server.is_running(kind) for server in self.servers for kind in Server.VERBS) or not self.are_servers_active():
            return False
        placed = {(machine.get("server"), machine["name"]) for machine in self.list_machines() if is_protected_and_running(machine)}
        return len(placed) == len(self.machines) and placed == {(server.name, name) for server in self.servers for name in running_on(server)}

    def spread(self):
        """Migrates machines until each server has two."""
        while True:
            places = {server.name: [] for server in self.servers}
            for machine in self.list_machines():
                places[machine["server"]].append(machine["name"])
            emptiest, *_, fullest = sorted(places, key=lambda name: len(places[name]))
            if len(places[fullest]) - len(places[emptiest]) < 2:
                return
            self.migrate(places[fullest][0], emptiest)

    def migrate(self, machine, target):
        # The target refuses until it has repeated a check of the storage that has failed.
        wait(f"{target} to take {machine}", lambda: self.ask("POST", f"/v1/vms/{machine}/migrate", {"server": target}))
        wait("a migration", self.is_well)


def promised_protection(machine):
    """A machine without a spare server is shown as unprotected, but must run again too. One that waits for its disks cannot."""
    protection = machine["protection"]
    return "protected" if protection.get("keepsLease") and not machine.get("waitsForDisks") else protection["status"]


def is_protected_and_running(machine):
    return machine["status"] == "Running" and machine.get("protection", {}).get("status") == "protected"


def running_on(server):
    """The names of the domains that run by the journal."""
    domains = {}
    for line in server.journal():
        if line["kind"] == "booted":
            domains = {}
        elif line["kind"] in ("started", "paused", "ended", "stopped"):
            domains[line["domain"]] = line["name"] if line["kind"] == "started" else None
    return [name for name in domains.values() if name]


class Writer(threading.Thread):
    """A client that writes growing numbers into tags. It goes to the next server after each write that is not accepted."""

    KEYS = 2_000

    def __init__(self, site, number, pause=0.05):
        super().__init__(daemon=True)
        self.site, self.number, self.pause, self.is_ending = site, number, pause, threading.Event()
        self.outcomes, self.connection, self.turn = collections.Counter(), None, number
        self.start()

    def run(self):
        value = 0
        while not self.is_ending.wait(self.pause):
            value += 1
            key = f"w{self.number}-{value % self.KEYS}"
            outcome, cause = self.write(key, value)
            self.outcomes[outcome] += 1
            self.site.record("write", key=key, value=value, outcome=outcome, cause=cause)
            # Each writer returns to its own server, so that not all of them wait for the same one.
            is_returning = value % 50 == 0 and self.turn != self.number
            if outcome != "acknowledged" or is_returning:
                self.turn = self.number if is_returning else self.turn + 1
                if self.connection:
                    self.connection.close()
                self.connection = None

    def write(self, key, value):
        """Returns `acknowledged`, `retry` (the pool has not taken the write), `unknown` or `failed`, and the cause."""
        try:
            # A server that stops says so in its last answer, and Python then closes the socket.
            if not self.connection or not self.connection.sock:
                self.connection = self.site.connect(self.site.servers[self.turn % len(self.site.servers)], timeout=2)
                self.connection.sock.settimeout(15)
        except OSError as error:
            return "retry", repr(error)
        try:
            status, document = self.site.request(self.connection, "PUT", f"/v1/vms/vm0/tags/{key}", str(value))
        except OSError as error:
            return "unknown", repr(error)
        return {200: "acknowledged", 429: "retry", 503: "retry", 504: "unknown"}.get(status, "failed"), document.get("code")

    def end(self):
        self.is_ending.set()
        self.join()


class Observer(threading.Thread):
    """A client that records the statements of one server each second. The server answers from its own state, also without a master."""

    def __init__(self, site, server):
        super().__init__(daemon=True)
        self.site = site
        self.server = server
        self.is_ending = threading.Event()
        self.start()

    def run(self):
        while not self.is_ending.wait(1):
            with contextlib.suppress(OSError), contextlib.closing(self.site.connect(self.server, timeout=3)) as connection:
                while self.look(connection) and not self.is_ending.wait(1):
                    pass

    def look(self, connection):
        status, answer = self.site.request(connection, "GET", "/v1/vms?consistency=stale")
        if status != 200:
            return False
        machines = {machine["name"]: [machine["status"], machine.get("server"), promised_protection(machine)]
                    for machine in answer["machines"]}
        master = answer["meta"].get("master")
        self.site.record("statement", server=self.server.name, master=master, machines=machines)
        if master == self.server.name:
            self.site.record("room", mayFail=self.site.request(connection, "GET", "/v1/pool/failover-capacity")[1].get("mayFail", False))
        return True

    def end(self):
        self.is_ending.set()
        self.join()


def read_back(site):
    """Records the values of all tags, from linearizable reads."""
    began, values, after = now(), {}, ""
    while True:
        page = site.ask("GET", f"/v1/vms/vm0/tags?limit=1000{after}")
        values |= {tag["key"]: int(tag["value"]) for tag in page["tags"]}
        if not page.get("next"):
            return site.record("read", began=began, values=values) or True
        after = f"&after={page['next']}"
