"""Moves the pool's address by faults of its holder. The kernels, curl and Chromium are the judges."""
import contextlib
import json
import os
import signal
import ssl
import sys
import time

from playwright.sync_api import Error, sync_playwright

from servers import API_PORT, Failure, Server, Site, enter_namespaces, run, wait

ADDRESS = "10.0.0.10"
ADDRESS_6 = "fd00::10"
NAME = "pool.example.org"
# The limits in seconds: from a move to a live page, and from a fault to the end of the former holder's address.
PAGE_LIMIT = 2
END_LIMIT = 5


def require(condition, fault):
    if not condition:
        raise Failure(fault)


def has(server, address=ADDRESS):
    return bool(run("ip", "-n", server.name, "address", "show", "to", address))


def moment(what, look):
    """The time at which `look` becomes true. It looks more often than `wait`."""
    deadline = time.monotonic() + 30
    while not look():
        require(time.monotonic() < deadline, f"Waited 30 s for {what}.")
        time.sleep(0.03)
    return time.monotonic()


def answering(site, host=ADDRESS):
    """The name of the server that answers curl, which verifies the certificate."""
    answer = run("curl", "-sSfg", "--noproxy", "*", "--max-time", "2", "--cacert", f"{site.servers[0].data}/certificates/authority.pem",
                 "--resolve", f"{NAME}:{API_PORT}:{ADDRESS}", "-H", f"Authorization: Bearer {site.token}",
                 f"https://{host}:{API_PORT}/v1/master?consistency=stale")
    return json.loads(answer)["answeredBy"]["name"]


def holder(site, address=ADDRESS):
    """Waits until only the master has the address, and the pool reports that."""
    def look():
        master = site.master()
        is_alone = [server for server in site.servers if has(server, address)] == [master]
        return is_alone and site.are_servers_active() and site.ask("GET", "/v1/pool")["address"].get("server") == master.name and master
    return wait("the master to hold the address", look, 60)


def check_refusals(site):
    codes = {"10.0.0.2/24": "ip-address-reserved", "10.0.0.254/24": "pool-address-in-use", "fd00::fe/64": "pool-address-in-use",
             "10.9.0.10/24": "pool-address-outside-subnets", "10.0.0.10/16": "pool-address-outside-subnets"}
    with contextlib.closing(site.connect(site.servers[0], timeout=10)) as connection:
        for address, code in codes.items():
            _, answer = site.request(connection, "PATCH", "/v1/pool/settings", {"address": address})
            require(answer.get("code") == code, f"The address {address} got the answer {answer}.")


def create_account(site, name):
    """Returns the password. Its hash can take seconds."""
    password = os.urandom(12).hex()
    site.ask("POST", "/v1/accounts", {"name": name, "role": "manager", "password": password}, timeout=30)
    return password


def check_login(site):
    server = holder(site)
    path = f"{site.folder}/login.json"
    password = create_account(site, "ben")
    key = site.ask("GET", f"/v1/servers/{server.name}")["key"]
    run(site.program, "login", "--name", "ben", "--server", ADDRESS, "--server-key", key, "--pool", path, text=f"{password}\n")
    with open(path) as file:
        require(f"{server.address}:{API_PORT}" in file.read(), "The pool file lacks the holder's own address.")


def open_page(playwright, site):
    """Logs in after a click through the warning. Chromium then accepts only this one certificate."""
    browser = playwright.chromium.launch(
        executable_path=os.environ.get("CHROMIUM", "/usr/bin/chromium"), args=["--no-sandbox", "--no-proxy-server"])
    page = browser.new_page()
    with contextlib.suppress(Error):
        page.goto(f"https://{ADDRESS}:{API_PORT}/")
    wait("the login page", lambda: page.keyboard.type("thisisunsafe") or page.get_by_label("Password").count(), 30)
    password = create_account(site, "anna")
    page.get_by_label("Name").fill("anna")
    page.get_by_label("Password").fill(password)
    page.get_by_role("button", name="Log in").click()
    return page


def shows(page, master):
    return page.locator(f'.connection.live[title*="{master.name}"]').count()


def check_move(site, page, title, begin, end):
    former = holder(site)
    moment("a live page", lambda: shows(page, former))
    certificate = ssl.get_server_certificate((ADDRESS, API_PORT))
    # The page has asked for its server by then.
    time.sleep(1.5)
    began = time.monotonic()
    begin(former)
    moved = moment("another holder", lambda: any(has(server) for server in former.others()))
    live = moment("the page to continue", lambda: any(shows(page, server) for server in former.others()))
    ended = moment("the end of the former address", lambda: not has(former))
    print(f"{title}: the address moved after {moved - began:.2f} s, and the page was live {live - moved:.2f} s later. "
          f"The former holder lost the address within {ended - began:.2f} s.", flush=True)
    require(live - moved <= PAGE_LIMIT and ended - began <= END_LIMIT, "That was too slow.")
    require(answering(site, NAME) != former.name, "The former holder still answers.")
    require(ssl.get_server_certificate((ADDRESS, API_PORT)) == certificate, "The certificate has changed.")
    end(former)


def check_sources(site):
    server = holder(site)
    for target in ("10.0.0.11", "10.0.0.254"):
        require(f"src {server.address} " in server.inside("ip", "route", "get", target), "The address is the source of a route.")
    sockets = server.inside("ss", "-Htn", f"src {ADDRESS} and sport != :{API_PORT}")
    require(not sockets, f"The address is the source of connections: {sockets}")


def check_conflict(site):
    run("ip", "address", "add", f"{ADDRESS}/32", "dev", "switch")
    began = time.monotonic()
    wait("the alert", lambda: any(alert["code"] == "alert-pool-address" for alert in site.ask("GET", "/v1/alerts")["alerts"]), 40)
    print(f"Another computer took the address: the alert came after {time.monotonic() - began:.0f} s.", flush=True)
    run("ip", "address", "delete", f"{ADDRESS}/32", "dev", "switch")


def check_new_authority(site):
    former = ssl.get_server_certificate((ADDRESS, API_PORT))
    site.ovm("pool", "authority", "rotate")
    wait("a new certificate", lambda: ssl.get_server_certificate((ADDRESS, API_PORT)) != former and answering(site), 30)
    site.context.load_verify_locations(f"{site.servers[0].data}/certificates/authority.pem")


def check_version_6(site):
    site.ovm("pool", "set", "--address", f"{ADDRESS_6}/64")
    former = holder(site, ADDRESS_6)
    require(not has(former) and answering(site, f"[{ADDRESS_6}]") == former.name, "The IPv6 address has not replaced the former one.")
    began = time.monotonic()
    former.power_off()
    # Without an announcement, this computer would keep the former MAC address for longer.
    wait("an answer over IPv6", lambda: answering(site, f"[{ADDRESS_6}]"), END_LIMIT)
    print(f"Power cut with IPv6: curl got an answer after {time.monotonic() - began:.2f} s.", flush=True)


def prepare(site):
    run("ip", "link", "set", "dev", "lo", "up")
    run("ip", "address", "add", "fd00::fe/64", "dev", "switch", "nodad")
    for number, server in enumerate(site.servers, 1):
        server.inside("ip", "address", "add", f"fd00::{number}/64", "dev", "eth0", "nodad")


def power_off(server):
    """Leaves the link up. Chromium would take the change of a link as a hint, which no real client gets."""
    run("bridge", "link", "set", "dev", f"to-{server.name}", "state", "0")
    server.end(*Server.VERBS)


def power_on(server):
    run("bridge", "link", "set", "dev", f"to-{server.name}", "state", "3")
    server.power_on()


FAULTS = {
    "Power cut": (power_off, power_on),
    "SIGKILL": (lambda server: server.end("agent"), lambda server: server.start("agent")),
    "SIGSTOP": (lambda server: server.send(signal.SIGSTOP, "agent"), lambda server: server.send(signal.SIGCONT, "agent")),
    "No majority": (lambda server: server.set_network_cut(True), lambda server: server.set_network_cut(False)),
    "SIGTERM": (lambda server: server.send(signal.SIGTERM, "agent"), lambda server: server.end("agent") or server.start("agent")),
}


def main():
    enter_namespaces()
    with Site(sys.argv[1]) as site:
        prepare(site)
        check_refusals(site)
        site.ovm("pool", "set", "--address", f"{ADDRESS}/24", "--address-name", NAME)
        require(holder(site).name == answering(site), "The master does not answer at the address.")
        check_login(site)
        with sync_playwright() as playwright:
            page = open_page(playwright, site)
            for title, (begin, end) in FAULTS.items():
                check_move(site, page, title, begin, end)
        check_sources(site)
        check_conflict(site)
        check_new_authority(site)
        check_version_6(site)
        site.ovm("pool", "set", "--address", "none")
        wait("the end of the address", lambda: not any(has(server, ADDRESS_6) for server in site.servers), END_LIMIT)


if __name__ == "__main__":
    main()
