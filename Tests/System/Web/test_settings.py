"""The organisation's certificate and the voters, set in the browser and checked from outside."""
import json, socket, ssl, subprocess

from conftest import eventually
from playwright.sync_api import expect

NAME = "pool.example.org"


def is_trusted(server, certificate):
    """Whether a client that trusts only this certificate accepts the server."""
    host, port = server["query"].rsplit(":", 1)
    try:
        with ssl.create_default_context(cafile=certificate).wrap_socket(socket.create_connection((host, int(port))), server_hostname=NAME):
            return True
    except ssl.SSLError:
        return False


def test_all_servers_show_the_certificate_without_a_restart(tab, pool, tmp_path):
    certificate, key = tmp_path / "chain.pem", tmp_path / "key.pem"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "5", "-subj", f"/CN={NAME}", "-addext",
         f"subjectAltName=DNS:{NAME}", "-keyout", key, "-out", certificate], check=True, capture_output=True)
    screen = tab()
    page = screen.open("settings")

    page.get_by_role("button", name="Use your own").click()
    page.get_by_label("Certificate chain").fill(certificate.read_text())
    page.get_by_label("Private key").fill(key.read_text())
    page.get_by_role("button", name="Use it").click()

    expect(page.get_by_role("definition").filter(has_text=NAME)).to_be_visible()
    eventually(lambda: all(is_trusted(server, certificate) for server in pool.servers.values()))
    # `ovm` still trusts the servers by their keys, and warns because only five days are left.
    eventually(lambda: "ovm pool certificate set" in pool.run("pool", "status", "-o", "json", isChecked=False))

    page.get_by_role("button", name="Remove", exact=True).click()
    page.get_by_role("dialog").get_by_role("button", name="Remove").click()
    eventually(lambda: not any(is_trusted(server, certificate) for server in pool.servers.values()))
    screen.check()


def test_an_administrator_sets_and_removes_the_address(tab):
    screen = tab()
    page = screen.open("settings")

    page.get_by_role("button", name="Set address").click()
    page.get_by_label("IP address").fill("192.0.2.10/24")
    page.get_by_label("DNS name").fill(NAME)
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("link", name=NAME)).to_be_visible()
    expect(page.get_by_text("No server", exact=True)).to_have_count(0)

    page.get_by_role("button", name="Remove address").click()
    page.get_by_role("dialog").get_by_role("button", name="Remove").click()
    expect(page.get_by_role("link", name=NAME)).to_have_count(0)
    screen.check()


def test_an_administrator_sets_and_removes_the_migration_network(tab):
    screen = tab()
    page = screen.open("settings")
    for subnet, count in ("192.0.2.0/24", 1), ("", 0):
        page.get_by_role("button", name="Set subnet").click()
        page.get_by_role("dialog").get_by_label("Subnet").fill(subnet)
        page.get_by_role("button", name="Save").click()
        expect(page.get_by_role("dialog")).to_have_count(0)
        expect(page.get_by_text("192.0.2.0/24", exact=True)).to_have_count(count)
    screen.check()


def test_an_administrator_chooses_the_voters(tab, pool):
    screen = tab()
    page = screen.open("settings")
    for chosen in (sorted(pool.servers), []):
        page.get_by_role("button", name="Change").click()
        page.get_by_label("Chosen voters").fill(", ".join(chosen))
        page.get_by_role("button", name="Save").click()
        eventually(lambda: json.loads(pool.run("pool", "settings", "-o", "json")).get("voters", []) == chosen)
        expect(page.get_by_role("definition").filter(has_text=", ".join(sorted(pool.servers)))).to_have_count(2 if chosen else 1)
    screen.check()


def test_a_certificate_that_browsers_refuse_is_not_set(pool, tmp_path):
    certificate, key = tmp_path / "chain.pem", tmp_path / "key.pem"
    for options in (["ec", "-pkeyopt", "ec_paramgen_curve:secp256k1"], ["rsa:2048", "-addext", "extendedKeyUsage=clientAuth"]):
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", *options, "-nodes", "-subj", f"/CN={NAME}", "-addext", f"subjectAltName=DNS:{NAME}",
             "-keyout", key, "-out", certificate], check=True, capture_output=True)
        pool.run("pool", "certificate", "set", certificate, key, isChecked=False)
        assert NAME not in pool.run("pool", "certificate", "show")
