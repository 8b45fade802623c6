"""A real pool that seems to have more servers. The imagined pool of large_pool.py answers only some screens; this one answers all."""
import contextlib
import http.client
import json
import ssl
import threading
from http.server import ThreadingHTTPServer
from urllib.parse import urlsplit

from large_pool import ImaginedHandler


def renamed(name, number):
    return f"{name[:-3]}{number:03}" if number else name


def copy_of(entry, number):
    """The entry of a list for a further server, or for a machine on it."""
    if isinstance(entry, str):
        return renamed(entry, number)
    changes = {key: renamed(entry[key], number) for key in ("name", "server") if key in entry}
    if isinstance(entry.get("id"), int):
        changes["id"] = entry["id"] + 1000 * number
    return entry | changes | ({"isMaster": False, "isVoter": False} if number and "isMaster" in entry else {})


def repeated(entries, real, wanted):
    """Repeats a list until it has `wanted` entries for each `real` ones."""
    return [copy_of(entry, number) for number in range(-(-wanted // real)) for entry in entries][:len(entries) * wanted // real]


def multiply(value, real, wanted):
    if isinstance(value, list):
        return [multiply(entry, real, wanted) for entry in value]
    if not isinstance(value, dict):
        return value
    return {key: repeated(entry, real, wanted) if key == "servers" and isinstance(entry, list) else multiply(entry, real, wanted)
            for key, entry in value.items()}


class MultiplyingHandler(ImaginedHandler):
    def do_GET(self):
        if not self.path.startswith("/v1/") or self.path.startswith("/v1/watch"):
            return super().do_GET()
        return self.do_POST()

    def do_POST(self):
        pool = self.server.pool
        headers = {"Cookie": pool.cookie, "Origin": f"https://{pool.host}", "Content-Type": "application/json"}
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.closing(http.client.HTTPSConnection(pool.host, context=pool.tls)) as link:
            link.request(self.command, self.path, body or None, headers)
            answer = link.getresponse()
            kind, data = answer.getheader("Content-Type", "text/plain"), answer.read()
        if "json" in kind:
            document = multiply(json.loads(data), pool.real, pool.wanted)
            if urlsplit(self.path).path == "/v1/vms" and "machines" in document:
                document["machines"] = repeated(document["machines"], pool.real, pool.wanted)
            data = json.dumps(document).encode()
        self.send_response(answer.status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)
        self.wfile.flush()


class MultipliedPool:
    def __init__(self, address, state, real, wanted):
        self.host, self.real, self.wanted = urlsplit(address).netloc, real, wanted
        self.cookie = "; ".join(f"{cookie['name']}={cookie['value']}" for cookie in state["cookies"])
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.ended = threading.Event()

    def changes(self, since):
        while True:
            yield {"index": since, "master": "alpha", "age": 0}
            if self.ended.wait(1):
                return


@contextlib.contextmanager
def multiplied(address, state, servers):
    """Yields the address of pages that show the three servers at `address`, and their machines, again and again."""
    with ThreadingHTTPServer(("127.0.0.1", 0), MultiplyingHandler) as server:
        server.daemon_threads = True
        server.pool = MultipliedPool(address, state, 3, servers)
        # A browser closes its connections at any time. Other failures show as a screen that does not load.
        server.handle_error = lambda *_: None
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.pool.ended.set()
            server.shutdown()
