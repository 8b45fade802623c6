"""The API of the pool that a pool file names."""

import hashlib
import http.client
import json
import os
import re
import socket
import ssl
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any
from urllib.parse import quote, urlencode

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

INTERRUPTED = threading.Event()
# The election of a master takes less.
RETRY_SECONDS = 60
ANSWER_SECONDS = 30


class Failure(Exception):
    """A text with the cause, and with what to do."""


class Refused(Failure):
    def __init__(self, problem: dict[str, Any]) -> None:
        super().__init__(words(problem))
        self.problem = problem


class NotFound(Refused):
    """The pool has no such object, or the account does not see it."""


def path(*parts):
    return "/".join(quote(str(part), safe="") for part in parts)


def words(document):
    """The text of a problem, a warning or a task."""
    remedy = document.get("remedy", {})
    reasons = [server["refusal"]["message"] for server in document.get("servers", []) if "refusal" in server]
    return " ".join(filter(None, [document.get("detail"), document.get("cause"), *reasons, remedy.get("commandLine", remedy.get("text"))]))


class PinnedConnection(http.client.HTTPConnection):
    """Trusts one public key, as `ovm` does. No request is sent before the server has proved that it has this key."""

    def __init__(self, server, context):
        super().__init__(server["query"])
        self._key = server["key"].lower()
        self._context = context

    def connect(self):
        plain = socket.create_connection((self.host, self.port), timeout=10)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # With a host name, the server could show the certificate of the organisation, which has another key.
        secure = self._context.wrap_socket(plain)
        key = x509.load_der_x509_certificate(secure.getpeercert(binary_form=True)).public_key()
        if hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest() != self._key:
            secure.close()
            raise ConnectionError("the server does not have the key that the pool file names")
        secure.settimeout(ANSWER_SECONDS)
        self.sock = secure


class Client:
    """Serves one call of Terraform, in one thread."""

    # Later calls begin with the server that has answered.
    _answering = None

    def __init__(self, name, timeout, warn):
        self._timeout = timeout
        self.warn = warn
        if name is None:
            own = os.path.expanduser("~/.config/ovm/pool.json")
            name = os.environ.get("OVM_POOL") or next(filter(os.path.exists, [own, "/var/lib/ovm/pool.json"]), own)
        try:
            self._load(name)
        except OSError as error:
            raise Failure(f"The pool file {name} cannot be used: {error.strerror}. Set `pool` or OVM_POOL to a pool file.") from None
        except UnicodeDecodeError:
            raise Failure(f"The pool file {name} is no text in UTF-8 or UTF-16. Save it as UTF-8.") from None
        except (ValueError, LookupError, TypeError, http.client.InvalidURL):
            raise Failure(f"{name} is no valid pool file. Make one with `ovm account create NAME --role user --pool-file FILE`.") from None

    def _load(self, name):
        with open(os.path.expanduser(name), "rb") as file:
            if os.fstat(file.fileno()).st_mode & 0o077:
                raise Failure(f"Other users can access the pool file {name}. Run `chmod 600 {name}`.")
            # From bytes, this call also reads a byte order mark and UTF-16.
            content = json.load(file)
        self.pool = content["pool"]
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        # PinnedConnection checks the key instead of an authority.
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        self._headers = {}
        if token := content.get("session") or content.get("token"):
            # The error of http.client for an invalid header would show the token.
            if not re.fullmatch(r"[!-~]+", token):
                raise ValueError
            self._headers["Authorization"] = f"Bearer {token}"
        elif files := content.get("certificate"):
            context.load_cert_chain(files["certificate"], files["key"])
        self._connections = {server["query"]: PinnedConnection(server, context) for server in content["servers"]}

    def close(self):
        for connection in self._connections.values():
            connection.close()

    def get(self, target, **query):
        return self._send("GET", f"{target}?{urlencode(query, quote_via=quote)}" if query else target, None, {})[0]

    def find(self, target):
        try:
            return self.get(target)
        except NotFound:
            return None

    def all(self, target, key, **query):
        while True:
            page = self.get(target, **query)
            yield from page[key]
            if "next" not in page:
                return
            query["after"] = page["next"]

    def write(self, method, target, body=None, seconds=ANSWER_SECONDS):
        """Waits for the task of an answer with the status 202. A new object has its task in the answer."""
        document, response = self._send(method, target, body, {"Idempotency-Key": str(uuid.uuid4())}, seconds)
        for warning in document["meta"].get("warnings", []):
            self.warn(words(warning))
        if response.status == 202:
            self.finish(response.headers["Location"].rpartition("/")[2])
        return document

    def finish(self, number):
        def ended():
            task = self.get(path("tasks", number), wait="true")
            return task["status"] not in ("waiting", "running") and task

        task = self.until(ended, f"Task {number} has not ended. Follow it with `ovm task watch {number}`.", pause=0)
        if task["status"] != "done":
            raise Failure(f"Task {number} ({task['kind']}) has the status `{task['status']}`. {words(task)}")

    def until(self, look, complaint, pause=1):
        end = time.monotonic() + self._timeout
        while not (found := look()):
            if INTERRUPTED.wait(pause):
                raise Failure(f"The provider was interrupted. {complaint}")
            if time.monotonic() > end:
                raise Failure(f"The provider has waited for {self._timeout} s (`timeout_seconds`). {complaint}")
        return found

    def _send(self, method, target, body, headers, seconds=ANSWER_SECONDS):
        """Each attempt of a write has the same Idempotency-Key, so the pool carries it out once."""
        if body is not None:
            headers["Content-Type"] = "application/json"
            body = json.dumps(body, ensure_ascii=False).encode()
        end = time.monotonic() + min(self._timeout, RETRY_SECONDS)
        causes = {}
        while True:
            for address in sorted(self._connections, key=lambda each: each != Client._answering):
                connection = self._connections[address]
                try:
                    connection.request(method, f"/v1/{target}", body, self._headers | headers)
                    connection.sock.settimeout(seconds)
                    response = connection.getresponse()
                    content = response.read()
                    document = {} if response.status == 204 else json.loads(content)
                except (OSError, ValueError, http.client.HTTPException) as error:
                    connection.close()
                    causes[address] = f"{address}: {error}."
                    continue
                causes[address] = f"{address}: {words(document)}" if response.status >= 300 else ""
                if response.status == 429:
                    break
                if response.status in (503, 504):
                    continue
                Client._answering = address
                if response.status < 300:
                    return document, response
                raise (NotFound if response.status == 404 else Refused)(document)
            if time.monotonic() > end or INTERRUPTED.wait(1):
                is_write = "Idempotency-Key" in headers
                doubt = ["The pool may have made the change. Import an object that it has created."] if is_write else []
                raise Failure("\n".join(["No server has completed the request.", *causes.values(), *doubt, "Run `ovm pool status`."]))


class DryClient(Client):
    """Only asks whether the pool would accept each write. An earlier step of the run can remove an obstacle: `excuses` finds those."""

    excuses: Callable[[dict[str, Any]], bool]

    def write(self, method: str, target: str, body: Any = None, seconds: int = ANSWER_SECONDS) -> dict[str, Any]:
        # A server of release 0.1.0 has no dry runs. None is left when the pool has format 2.
        if method != "DELETE" and self.get("pool")["formatVersion"] >= 2:
            try:
                self._send(method, f"{target}?dryRun=true", body, {})
            except Refused as refused:
                if not self.excuses(refused.problem):
                    raise
        return {}
