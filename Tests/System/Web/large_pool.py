#!/usr/bin/env python3
"""The pages in front of an imagined pool: 64 servers, 10,000 machines, 200 changes a second. It measures the pages alone."""
import argparse
import collections
import itertools
import json
import random
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

PAGES = Path(__file__).resolve().parents[3] / "Sources" / "WebUI"
TYPES = {".js": "text/javascript", ".css": "text/css", ".html": "text/html", ".svg": "image/svg+xml", ".woff2": "font/woff2"}
META = {"meta": {"index": 1, "master": "xen01", "term": 1}}
ACCOUNT = {"name": "anna", "role": "administrator", "groups": [], "status": "active", "hasPassword": True, "hasCertificate": False,
           "isYours": True, "seesWholePool": True, "tokenCount": 0}
EXPLANATION = {"vm": "new-machine", "servers": []} | META
SESSION = {"features": ["storage", "usage"], "singleSignOn": False, "account": ACCOUNT} | META
TONES = ["Running"] * 16 + ["PoweredOff"] * 3 + ["Paused"]
BATCH = 0.1
USAGE = {"times": [int(time.time()) - 15 * step for step in range(240, 0, -1)]}
USAGE |= {measure: [0.5] * 240 for measure in ("processors", "memory", "diskRead", "diskWritten", "networkReceived", "networkSent")}


def imagined_server(number):
    free = {"memoryMiB": 90000, "virtualCPUs": 300, "networkKbps": 15000000}
    return {"id": number, "name": f"xen{number:02}", "status": "active", "isReachable": True, "isMaster": number == 1, "inMaintenance": False, "machineCount": 156,
            "capacity": {"memoryMiB": 512000, "virtualCPUs": 512, "networkKbps": 20000000}, "free": free, "roles": ["vm"], "key": "0", "joinedAt": "2026-01-01T00:00:00Z",
            "apiAddress": f"10.0.0.{number}:4443", "peerAddress": f"10.0.0.{number}:4444"}


def machine(number, chance):
    status = chance.choice(TONES)
    home = f"xen{1 + number % 64:02}"
    size = chance.choice([1024, 2048, 4096])
    needs = {"memoryMiB": size, "virtualCPUs": size // 1024, "maximumMemoryMiB": size, "maximumVirtualCPUs": 4, "newImageMiB": 0, "diskPaths": [f"/OVS/vm{number}.img"],
             "interfaces": [{"bridge": "xenbr0", "rateKbps": 10000}], "domainType": "hvm", "onCrash": "destroy", "onPowerOff": "destroy", "onReboot": "restart"}
    return {"id": number, "name": f"{chance.choice(['web', 'db', 'app', 'build'])}{number:05}", "status": status, "cause": f"The guest runs on server {home}.", "epoch": 1, "tagCount": 2,
            "tags": {"stage": "production", "team": f"t{number % 9}"},
            "operations": ["stop", "reboot", "pause"] if status == "Running" else ["start", "delete"], "isLocked": False, "intent": "running", "autostart": True, "preferredServers": [],
            "startOrder": 5, "startDelaySeconds": 0, "owner": "anna", "uuid": f"{number:032x}", "requirements": needs, **({} if status == "PoweredOff" else {"server": home})}


def volume(number, name, kind, **more):
    return {"id": number, "name": name, "kind": kind, "repository": "main", "path": f"/OVS/{name}", "sizeMiB": 20480, "status": "ready", "approved": True, "machines": []} | more


# As in the documents of GET /v1/repositories, /v1/volumes and /v1/templates.
STORAGE = {
    "repositories": [{"id": 1, "name": "main", "kind": "folder", "location": "/OVS", "identity": "0", "status": "ready", "capacityMiB": 4194304, "freeMiB": 1500000,
                      "servers": ["xen01", "xen02"], "volumeCount": 4}],
    "volumes": [volume(1, "web00001", "disk", machines=["web00001"]), volume(2, "debian-12.iso", "iso", sizeMiB=650),
                volume(3, "unknown.iso", "iso", approved=False, sizeMiB=900), volume(4, "broken", "disk", status="failed", cause="The disk is full."),
                volume(5, "shop-ova", "package", contents={"members": [{"name": "disk1.vmdk", "format": "vmdk", "sizeMiB": 8192}]})],
    "templates": [{"id": 1, "name": "debian12", "description": "Debian 12, ready to start", "status": "ready", "domainType": "hvm", "memoryMiB": 2048, "virtualCPUs": 2,
                   "disks": [{"volume": "debian12-1", "sizeMiB": 10240}], "approved": True}],
}


class ImaginedPool:
    """Answers what the pages read, and changes machines all the time."""

    def __init__(self, machines, changes, changesAlerts=False):
        self.changesAlerts = changesAlerts
        self.chance, self.changesPerSecond = random.Random(7), changes
        free = {"memoryMiB": 5760000, "virtualCPUs": 19200, "networkKbps": 960000000}
        self.pool = {"id": "0", "name": "large", "capacity": {"memoryMiB": 32768000, "virtualCPUs": 32768, "networkKbps": 1280000000}, "free": free,
                     "authority": "0", "formatVersion": 1, "time": "2026-01-01T00:00:00Z",
                     "servers": {"total": 64, "reachable": 64, "inMaintenance": 0},
                     "settings": {"changedAt": 1, "overcommitRatio": 4, "voterLimit": 5, "voterReplacementSeconds": 600}}
        self.lists = {"machines": [machine(number, self.chance) for number in range(1, machines + 1)], "servers": [imagined_server(number) for number in range(1, 65)], "tasks": [], "rules": []} | STORAGE
        self.lists["machines"].sort(key=lambda document: document["name"])

    def summary(self):
        statuses = collections.Counter(document["status"] for document in self.lists["machines"])
        return self.pool | {"machines": {"total": len(self.lists["machines"]), "byStatus": statuses}}

    def answer(self, address):
        path, query = urlsplit(address).path, parse_qs(urlsplit(address).query)
        word = path.split("/")[2]
        kind = {"vms": "machines"}.get(word, word) if path.count("/") == 2 else None
        kind = kind if kind in self.lists else None
        if kind is None:
            return self.single(path.split("/")[2:]) | META
        following = [document for document in self.lists[kind] if document["name"] > query.get("after", [""])[0]]
        page = following[:int(query.get("limit", ["1000"])[0])]
        rest = {"next": page[-1]["name"]} if len(page) < len(following) else {}
        return {kind: page} | rest | META

    def single(self, parts):
        match parts:
            case ["pool"]:
                return self.summary()
            case ["vms", name]:
                found = next((document for document in self.lists["machines"] if document["name"] == name), {})
                return found | {"configuration": "vnc = 0", "configurationVersion": "1"}
            case ["vms", name, "tags"]:
                return {"vm": name, "tags": []}
            case ["templates", name]:
                return next((document for document in self.lists["templates"] if document["name"] == name), {})
            case ["vms", name, "diagnosis"]:
                return {"vm": name, "verdict": "clear", "summary": "The pool sees no bottleneck.", "findings": [], "unmeasured": []}
            case ["usage"]:
                return USAGE
            case ["usage", "recent"]:
                return {"servers": [], "machines": [], "repositories": [], "missing": []}
            case ["usage", "machines"]:
                here = range(64, len(self.lists["machines"]), 64)
                return {"machines": [{"id": number, "processorsPermille": number % 1000} for number in here]}
            case ["alerts"]:
                return {"alerts": [], "channels": [], "mayHandle": True}
            case ["alerts", "settings"]:
                return {"mailTo": [], "hasWebhook": False}
            case ["pool", "failover-capacity"]:
                return {"checkedAt": 1, "mayFail": True, "hasCapacity": True, "keepsMajority": True, "findings": [], "servers": []}
            case ["backup-status"]:
                return {"machines": []}
            case ["networks"]:
                return {"networks": []}
            case ["groups"]:
                return {"groups": []}
            case ["accounts", _, "ssh-keys"]:
                return {"keys": []}
        return {"events": [], "through": 1}

    def changes(self, since):
        for index in itertools.count(since + 1):
            changed = self.chance.sample(self.lists["machines"], int(self.changesPerSecond * BATCH))
            for document in changed:
                document["status"] = self.chance.choice(["Running", "Paused"]) if document.get("server") else "PoweredOff"
            pool = {"pool": self.summary() | {"alertsChangedAt": index}} if self.changesAlerts else {}
            yield {"index": index, "master": "xen01", "age": 0, "machines": changed} | pool
            time.sleep(BATCH)


class ImaginedHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # Without this, the headers and the body leave in two packets, and the second waits 40 ms for the browser.
    wbufsize = 65536
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def handle(self):
        try:
            super().handle()
        except (ConnectionError, TimeoutError):
            pass  # browsers close connections at any time

    def do_GET(self):
        path = urlsplit(self.path).path
        if path == "/v1/watch":
            self.watch()
        elif path.endswith("/console/log"):
            self.reply("text/plain", b"login: ")
        elif path.startswith("/v1/"):
            answer = SESSION if path == "/v1/session" else self.server.pool.answer(self.path)
            self.reply("application/json", json.dumps(answer).encode())
        else:
            file = PAGES / (path.removeprefix("/ui/assets/") if path.startswith("/ui/assets/") else "index.html")
            self.reply(TYPES[file.suffix], file.read_bytes())

    def do_POST(self):
        """The form for a new machine asks where it would run."""
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/v1/explain":
            self.reply("application/json", json.dumps(EXPLANATION).encode())
        else:
            self.send_error(405)

    def reply(self, kind, body):
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
        self.wfile.flush()

    def watch(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Connection", "close")
        self.end_headers()
        self.close_connection = True
        for change in self.server.pool.changes(int(parse_qs(urlsplit(self.path).query)["since"][0])):
            self.wfile.write(f"id: {change['index']}\ndata: {json.dumps(change)}\n\n".encode())
            self.wfile.flush()


if __name__ == "__main__":
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--port", type=int, default=8081)
    arguments.add_argument("--machines", type=int, default=10000)
    arguments.add_argument("--changes", type=int, default=200, help="in a second")
    arguments.add_argument("--changing-alerts", action="store_true", help="lets the pages read the alerts again all the time")
    wanted = arguments.parse_args()
    server = ThreadingHTTPServer(("127.0.0.1", wanted.port), ImaginedHandler)
    server.daemon_threads = True
    server.pool = ImaginedPool(wanted.machines, wanted.changes, wanted.changing_alerts)
    print(f"http://127.0.0.1:{server.server_port}/", flush=True)
    server.serve_forever()
