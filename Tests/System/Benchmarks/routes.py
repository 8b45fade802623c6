#!/usr/bin/env python3
"""Calls every route of the OpenAPI document, and measures how long this holds up the event loops of three agents.

usage: routes.py OVM [--machines 10000] [--only PATTERN] [--json FILE]

The pool is full: 10,000 machines, almost 1,000 accounts, groups and rules, and one machine with a vm.cfg of 64 KiB and 32,000 long tag keys.
Each route gets two requests. One has the document's example, and names the largest objects. The other has the longest values that the
document allows, and names objects that do not exist. Each request is sent in four ways:

  alone       once
  at once     on 120 connections at the same time
  pipelined   120 times on one connection, before the first answer is read
  stranger    1,000 times on one connection, without a credential, and no answer is read

A pause after each route keeps the account below its limit on requests. The agents measure each turn of their loop
(ovm_event_loop_turn_cpu_seconds). Prints each route with a turn of over 20 ms of processor time. The exit status is 1 after an election.
VERBOSE=1 prints each measurement.
"""
import argparse, collections, concurrent.futures, http.client, itertools, json, os, re, shutil, socket, ssl, sys, tempfile, time, urllib.parse

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "Chaos"))
import ratios
from bench import Pool, fill, fill_others, send_all
from servers import enter_namespaces, run

GOAL_SECONDS, AT_ONCE, TAGS, OTHERS = 0.02, 120, 32_000, 900
# The seconds that a client waits. One account computes on one thread, so 120 views of the past take minutes.
PATIENCE = 5
# A route gets up to 482 requests, and an account may send 1,000 in a second.
ROUTE_SECONDS = 0.5
# The objects that a path names, by the part before the parameter. All other parameters get the example of the document.
LARGEST = {"vms": "largest", "accounts": "account1", "groups": "group1", "rules": "rule1"}
# Answers that never end. Only their head is read.
STREAMS = {"/v1/watch"}
# With a real name, this would take a server from the pool that is measured.
ONLY_UNKNOWN = {("delete", "/v1/servers/{name}")}

Request = collections.namedtuple("Request", "method target body type")
NUMBERS = itertools.count()


def renamed(request):
    """Gives the object of a creation a new name, so that each request does the whole work."""
    if request.method != "POST" or request.target.count("/") > 2:
        return request
    return request._replace(body=re.sub(rb'"name": "(?=[^"]{1,40}")', b'"name": "n%d' % next(NUMBERS), request.body, count=1))


class Document:
    """Makes the requests for the operations of an OpenAPI document."""

    def __init__(self, document, names):
        self.document, self.names = document, names

    def operations(self):
        """Reads come first and deletions last, so that the largest objects exist as long as possible."""
        found = [(method, path, operation) for path, methods in self.document["paths"].items() for method, operation in methods.items()]
        return sorted(found, key=lambda one: (one[0] != "get", one[0] == "delete", -len(one[1])))

    def requests(self, method, path, operation):
        kinds = [True] if (method, path) in ONLY_UNKNOWN else [False, True]
        return list(dict.fromkeys(self.request(method, path, operation, is_longest) for is_longest in kinds))

    def request(self, method, path, operation, is_longest):
        target, query = path, {}
        for parameter in operation.get("parameters", []):
            name, example = parameter["name"], parameter.get("example")
            value = self.longest(parameter["schema"], example) if is_longest else example
            if parameter["in"] == "path":
                owner = path.split("/{" + name + "}")[0].rsplit("/", 1)[1]
                value = value if is_longest else self.names.get(owner, value)
                target = target.replace("{" + name + "}", urllib.parse.quote(str(value), safe=""))
            elif parameter["in"] == "query" and (parameter.get("required") or is_longest and name in ("name", "tag", "limit", "prefix")):
                query[name] = value
        target += "?" + urllib.parse.urlencode(query) if query else ""
        for kind, content in operation.get("requestBody", {}).get("content", {}).items():
            body = self.longest(content["schema"], content["example"]) if is_longest else content["example"]
            # With the voter of the example, the pool would refuse each change of the settings.
            if path == "/v1/pool/settings":
                body = {key: value for key, value in body.items() if key not in ("voters", "requireSecondFactor")}
            return Request(method.upper(), target, json.dumps(body).encode(), kind)
        return Request(method.upper(), target, b"", None)

    def longest(self, schema, example):
        """Returns the example, with each text and list as long as the schema allows."""
        while "$ref" in schema or "anyOf" in schema:
            schema = self.document["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]] if "$ref" in schema else schema["anyOf"][0]
        if isinstance(example, dict):
            return {key: self.longest(schema.get("properties", {}).get(key, {}), value) for key, value in example.items()}
        if isinstance(example, list):
            return [self.longest(schema.get("items", {}), example[0])] * schema.get("maxItems", 1) if example else []
        if not isinstance(example, str) or "enum" in schema:
            return schema.get("maximum", example)
        if "\n" in example:
            return example + "#" * (schema.get("maxLength", 0) - len(example))
        repeats = re.findall(r"\{\d+,(\d+)\}", schema.get("pattern", ""))
        return example.ljust(schema.get("maxLength") or (int(repeats[0]) if repeats else 0), "a")


class Caller:
    """Sends a request to the master in each of the four ways. The methods return the status codes."""

    def __init__(self, pool):
        self.pool, self.strangers = pool, 0
        self.host, port = pool.url(False).removeprefix("https://").rsplit(":", 1)
        self.port = int(port)
        self.threads = concurrent.futures.ThreadPoolExecutor(AT_ONCE)
        self.connections = [http.client.HTTPSConnection(self.host, self.port, context=pool.context, timeout=PATIENCE) for _ in range(AT_ONCE)]

    def headers(self, request):
        return {"Authorization": f"Bearer {self.pool.token}"} | ({"Content-Type": request.type} if request.type else {})

    def send(self, connection, request):
        # The server closes a connection that was idle, so a failure is tried once more.
        for _ in range(2):
            try:
                connection.request(request.method, request.target, request.body or None, self.headers(request))
                answer = connection.getresponse()
                connection.close() if request.target in STREAMS else answer.read()
                return answer.status
            except TimeoutError:
                connection.close()
                return "late"
            except (OSError, http.client.HTTPException):
                connection.close()
        return "closed"

    def alone(self, request):
        return [self.send(self.connections[0], request)]

    def at_once(self, request):
        return list(self.threads.map(lambda connection: self.send(connection, renamed(request)), self.connections))

    def connect(self, source):
        return self.pool.context.wrap_socket(socket.create_connection((self.host, self.port), timeout=PATIENCE, source_address=(source, 0)))

    @staticmethod
    def text(request, headers):
        fields = "".join(f"{name}: {value}\r\n" for name, value in (headers | {"Content-Length": len(request.body)}).items())
        return f"{request.method} {request.target} HTTP/1.1\r\nHost: pool\r\n{fields}\r\n".encode() + request.body

    def pipelined(self, request):
        headers, received = self.headers(request), bytearray()
        with self.connect("127.0.0.2") as end:
            try:
                end.sendall(b"".join(self.text(renamed(request), headers) for _ in range(AT_ONCE - 1)))
                end.sendall(self.text(request, headers | {"Connection": "close"}))
                deadline = time.monotonic() + PATIENCE
                while (part := end.recv(1 << 20)) and request.target not in STREAMS and time.monotonic() < deadline:
                    received += part
            except OSError:
                pass
        return [int(status) for status in re.findall(rb"HTTP/1.1 (\d{3}) ", received)]

    def stranger(self, request):
        # An address that has failed often is turned away early, so each stranger has a new one.
        self.strangers += 1
        with self.connect(f"127.1.{self.strangers // 250}.{self.strangers % 250 + 1}") as end:
            end.settimeout(0.1)
            try:
                end.sendall(self.text(request, {"Content-Type": request.type or "text/plain"}) * 1000)
                time.sleep(0.05)
            except OSError:
                pass
        return []


class Loops:
    """Reads from the metrics of all agents what has happened since the last reading."""

    def __init__(self, pool):
        self.pool, self.before = pool, collections.Counter()
        self.connections = [http.client.HTTPSConnection(one["query"], context=pool.context, source_address=("127.0.0.3", 0)) for one in pool.servers]
        self.read()

    def metrics(self, connection):
        connection.request("GET", "/metrics", headers={"Authorization": f"Bearer {self.pool.token}"})
        return connection.getresponse().read().decode()

    def read(self):
        """Returns the number of turns up to each bound in seconds (not cumulative), and the number of elections."""
        now = collections.Counter()
        for connection in self.connections:
            try:
                text = self.metrics(connection)
            except (OSError, http.client.HTTPException):
                connection.close()
                text = self.metrics(connection)
            below = 0
            for bound, count in re.findall(r'^ovm_event_loop_turn_cpu_seconds_bucket\{le="(.*)"\} (\d+)', text, re.M):
                now[float(bound)] += int(count) - below
                below = int(count)
            now["elections"] += int(re.search(r"^ovm_raft_elections_begun_total (\d+)", text, re.M).group(1))
        turns, self.before = now - self.before, now
        return turns, turns.pop("elections", 0)


def fill_to_limits(pool, machines):
    """The pool keeps a little room, so that the routes that create something do their work."""
    fill(pool, machines - 20)
    pool.ask("POST", "/v1/vms", {"configuration": "name = 'largest'\nmemory = 64\n" + "#" * 65_000 + "\n"})
    fill_others(pool, OTHERS)
    send_all(pool, [("PUT", f"/v1/vms/largest/tags/{number:a>128}", "x") for number in range(TAGS * machines // 10_000)])
    # The account gets its whole burst back.
    time.sleep(2)


def measure(pool, only):
    others = [server["name"] for server in pool.servers if server["name"] != pool.master()]
    document, caller, loops = Document(pool.ask("GET", "/openapi.json"), LARGEST | {"servers": others[0]}), Caller(pool), Loops(pool)
    rows = []
    for method, path, operation in document.operations():
        route = f"{method.upper()} {path}"
        if not re.search(only, route):
            continue
        began, statuses = time.monotonic(), {}
        for way in (caller.alone, caller.at_once, caller.pipelined, caller.stranger):
            requests = document.requests(method, path, operation)
            statuses[way.__name__] = collections.Counter(status for request in requests for status in way(request))
        turns, elections = loops.read()
        row = {
            "route": route, "seconds": round(time.monotonic() - began, 2), "statuses": statuses, "turns": sum(turns.values()),
            "longTurns": sum(count for bound, count in turns.items() if bound > GOAL_SECONDS),
            "longestAtMostSeconds": max(turns, default=0), "elections": elections,
        }
        rows.append(row)
        time.sleep(max(0, began + ROUTE_SECONDS - time.monotonic()))
        if os.environ.get("VERBOSE"):
            print(json.dumps(row), file=sys.stderr, flush=True)
        if row["longTurns"] or elections:
            print(f"{route}: {row['longTurns']} long turns of at most {row['longestAtMostSeconds'] * 1000:g} ms, {elections} elections", flush=True)
    return rows


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--machines", type=int, default=10_000)
    parser.add_argument("--only", default="")
    parser.add_argument("--json")
    options = parser.parse_args()
    # The examples of the document name other computers. The agents must not reach them.
    enter_namespaces()
    run("ip", "link", "set", "lo", "up")
    folder = tempfile.mkdtemp(prefix="ovm-bench-")
    pool = Pool(os.path.abspath(options.program), folder)
    # One route replaces the authority.
    pool.context.verify_mode = ssl.CERT_NONE
    try:
        fill_to_limits(pool, options.machines)
        rows = measure(pool, options.only)
    finally:
        pool.stop()
        shutil.rmtree(folder, ignore_errors=True)
    total = {key: sum(row[key] for row in rows) for key in ("turns", "longTurns", "elections")}
    print(f"{len(rows)} routes: {total['longTurns']} of {total['turns']:,} turns took over {GOAL_SECONDS * 1000:g} ms, "
          f"none over {max(row['longestAtMostSeconds'] for row in rows) * 1000:g} ms; {total['elections']} elections")
    ratios.save(options.json, [], routes=rows)
    sys.exit(1 if total["elections"] else 0)


if __name__ == "__main__":
    main()
