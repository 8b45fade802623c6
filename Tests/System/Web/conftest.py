"""A real pool whose agents serve the pages, and a browser. All tests share them."""
import functools
import json
import os
import re
import select
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import pytest
from playwright.sync_api import expect, sync_playwright

HERE = Path(__file__).parent
PASSWORD = "a good password"
# With OVM_PAGES=Sources/WebUI, the agents serve that folder. So a changed page needs no new program.
PAGES = ["--pages", os.path.abspath(os.environ["OVM_PAGES"])] if "OVM_PAGES" in os.environ else []
# Chromium writes these itself when an answer is an error or a connection ends. Tests that provoke that allow them.
PROVOKED = ("Failed to load resource", "net::ERR_", "WebSocket connection")
# The other tests of `make test` use the same processors.
expect.set_options(timeout=20000)


class Pool:
    """A demonstration pool. Its first server is the one that the browser uses."""

    def __init__(self, ovm, folder, *options, isSmall=True):
        self.ovm, self.folder = ovm, folder
        options += ("--small",) if isSmall else ()
        story = subprocess.run([ovm, "pool", "demo", "--dir", folder, "--detach", *options], check=True, stdout=subprocess.PIPE, text=True).stdout
        self.address = re.search(r"https://[0-9.:]+/", story)[0]
        self.name, self.password = re.search(r"name: +(\S+)\n +password: +(\S+)", story).groups()
        self.file = Path(folder) / "pool.json"
        self.servers = {server["name"]: server for server in json.loads(self.file.read_text())["servers"]}
        self.first = next(name for name, server in self.servers.items() if server["query"] in self.address)
        self.ended = set()
        for name in self.servers if PAGES else []:
            self.restart(name)

    def run(self, *arguments, text=None, isChecked=True):
        done = subprocess.run([self.ovm, *arguments], env=os.environ | {"OVM_POOL": str(self.file)}, input=text, text=True, capture_output=True)
        assert done.returncode == 0 or not isChecked, done.stderr
        return done.stdout

    def signal(self, number, *names):
        for name in names:
            os.kill(self.servers[name]["pid"], number)

    def control(self, name, control):
        """Sends a `SimulatedHostControl` to the simulated Xen host of a server."""
        assert "controlled" in self.ask_host(name, {"control": {"_0": control}}), "the simulated host did not answer"

    def ask_host(self, name, call):
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(15)
            link.connect(f"{self.folder}/{name}/simulated.sock")
            link.sendall(json.dumps({"id": 1, "call": call}).encode() + b"\n")
            with link.makefile() as answers:
                return json.loads(answers.readline())["reply"]

    def plant_load(self, vm, **load):
        """Gives a running guest a `SimulatedLoad`."""
        server = json.loads(self.run("vm", "show", vm, "-o", "json"))["server"]
        domain = next(found["domain"] for found in self.ask_host(server, {"list": {}})["domains"]["_0"] if found["name"] == vm)
        self.control(server, {"load": {"domain": domain, "_1": load}})

    def end(self, name, number):
        """Ends the agent of a server. A killed agent keeps the lock of its data directory until its last write has returned."""
        ended = os.pidfd_open(self.servers[name]["pid"])
        self.signal(number, name)
        select.select([ended], [], [])
        os.close(ended)
        self.ended.add(name)

    def start(self, name):
        """Starts the agent of a server again after its end, and waits for its port."""
        log = Path(self.folder) / name / "agent.log"
        with log.open("a") as output:
            agent = subprocess.Popen([self.ovm, "agent", "run", "--data", f"{self.folder}/{name}", *PAGES], stdout=output, stderr=output)
        self.servers[name]["pid"] = agent.pid
        eventually(lambda: agent.poll() is not None or self.answers(name), 60)
        assert agent.poll() is None, f"the agent of {name} has ended with status {agent.returncode}: {log.read_text()[-2000:]}"
        self.ended.discard(name)

    def restart(self, name):
        self.end(name, signal.SIGTERM)
        self.start(name)
        self.wait_for(name)

    def wait_for(self, name):
        eventually(lambda: "active" in self.run("server", "show", name, isChecked=False), 30)

    def answers(self, name):
        host, port = self.servers[name]["query"].removeprefix("https://").rsplit(":", 1)
        with socket.socket() as link:
            return link.connect_ex((host, int(port))) == 0

    def close(self):
        subprocess.run([self.ovm, "pool", "demo", "--dir", self.folder, "--stop"], check=False, stdout=subprocess.DEVNULL)


class ImaginedPool:
    """The process of large_pool.py."""

    def __init__(self, *arguments):
        self.process = subprocess.Popen([sys.executable, HERE / "large_pool.py", "--port", "0", *arguments], stdout=subprocess.PIPE, text=True)
        self.address = self.process.stdout.readline().strip()
        assert self.address, "the imagined pool did not start"

    def close(self):
        self.process.kill()
        self.process.wait()


def launch(playwright, *options, program="/usr/bin/chromium"):
    # The pool has its own certificate authority. The option is for the worker too, which the contexts of Playwright do not reach.
    return playwright.chromium.launch(executable_path=os.environ.get("CHROMIUM", program), headless=True,
                                      args=options or ["--no-sandbox", "--ignore-certificate-errors"])


def log_in(browser, pool):
    context = browser.new_context(ignore_https_errors=True)
    answer = context.request.post(f"{pool.address}v1/session", data={"name": pool.name, "password": pool.password})
    assert answer.ok, answer.text()
    state = context.storage_state()
    context.close()
    return state


@pytest.fixture(scope="session")
def pool(tmp_path_factory):
    found = Pool(os.environ.get("OVM", "ovm"), str(tmp_path_factory.mktemp("pool")))
    yield found
    found.close()


@pytest.fixture(scope="session")
def playwright():
    with sync_playwright() as found:
        yield found


@pytest.fixture(scope="session")
def browser(playwright):
    # The same engine without the window around the page. The full program needs seconds to build a window for each context.
    found = launch(playwright, program="/usr/bin/chromium-headless-shell")
    yield found
    found.close()


@pytest.fixture(scope="session")
def login(browser, pool):
    """Gives the cookie of a session, so that only one test has to log in by hand.

    The pool allows some changes only in the first ten minutes of a session. So a test never gets a session that is older than two.
    """

    @functools.lru_cache(maxsize=1)
    def session(_period):
        return log_in(browser, pool)

    return lambda: session(time.monotonic() // 120)


class Screen:
    """One tab. It remembers what the browser wrote into its console."""

    def __init__(self, context, address):
        self.page, self.address, self.messages = context.new_page(), address, []
        self.page.set_default_timeout(30000)
        self.page.on("console", lambda message: self.messages.append(f"{message.type}: {message.text} {message.location['url']}"))
        self.page.on("pageerror", lambda error: self.messages.append(f"error: {error}"))

    def open(self, path=""):
        self.page.goto(f"{self.address}ui/{path}")
        self.page.wait_for_selector("h1")
        return self.page

    def check(self, isProvoked=False):
        # The browser advises against the way in which the tests read the pixels of a display.
        found = [message for message in self.messages if "willReadFrequently" not in message]
        found = [message for message in found if not (isProvoked and any(word in message for word in PROVOKED))]
        assert not found, "\n".join(found)


@pytest.fixture
def tab(browser, pool, login):
    """Opens tabs that are logged in: `tab(color_scheme="dark")`."""
    contexts = []

    def make(**options):
        standard = {"storage_state": login(), "ignore_https_errors": True, "viewport": {"width": 1360, "height": 860}}
        contexts.append(browser.new_context(**(standard | options)))
        return Screen(contexts[-1], pool.address)

    yield make
    for context in contexts:
        # A route that still fetches its answer would fail in the next test.
        for owner in [*context.pages, context]:
            owner.unroute_all(behavior="ignoreErrors")
        context.close()


@pytest.fixture
def halted(pool):
    """Stops the agents of servers for the time of a test."""
    names = []

    def halt(*wanted):
        names.extend(wanted)
        pool.signal(signal.SIGSTOP, *wanted)

    yield halt
    pool.signal(signal.SIGCONT, *names)
    for name in names:
        pool.wait_for(name)


@pytest.fixture
def killed(pool):
    """Kills the agent of a server. If the test fails before it has started the agent again, the later tests still get a whole pool."""
    yield lambda name: pool.end(name, signal.SIGKILL)
    for name in list(pool.ended):
        pool.start(name)
        pool.wait_for(name)


def eventually(test, seconds=30):
    """Waits for something that no element of a page shows."""
    end = time.monotonic() + seconds
    while not (value := test()):
        assert time.monotonic() < end, "it did not happen in time"
        time.sleep(0.05)
    return value
