"""The whole way of an alert: real agents, the web UI, the command line, a real mail server and a webhook."""
import json, pathlib, subprocess

import pytest
from conftest import PASSWORD, eventually
from playwright.sync_api import expect


@pytest.fixture
def receivers(pool, tmp_path):
    program = pathlib.Path(__file__).parents[2] / "AlertingTests" / "receivers.py"
    with subprocess.Popen(["/usr/bin/python3", program, tmp_path], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        yield json.loads(process.stdout.readline())
        pool.run("alert", "unset", "mail", "webhook")


def check_manager_cannot_mute(tab, pool, text):
    pool.run("account", "create", "moritz", "--role", "manager", "--password", text=f"{PASSWORD}\n")
    screen = tab(storage_state=None)
    assert screen.page.request.post(f"{pool.address}v1/session", data={"name": "moritz", "password": PASSWORD}).ok
    alert = screen.open("alerts").get_by_role("listitem").filter(has_text=text)
    expect(alert).to_be_visible()
    expect(alert.get_by_role("button", name="Mute")).to_have_count(0)
    screen.page.close()
    pool.run("account", "delete", "moritz")


def test_an_alert_appears_is_sent_and_ends(tab, pool, receivers, tmp_path):
    def channels(text):
        file = tmp_path / "received"
        messages = [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []
        return {message["channel"] for message in messages if text in message["text"]}

    certificate, key = tmp_path / "chain.pem", tmp_path / "web.pem"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "3", "-subj", "/CN=a.example",
         "-addext", "subjectAltName=DNS:a.example", "-keyout", key, "-out", certificate], check=True, capture_output=True)
    screen = tab()
    page = screen.open("alerts")
    pool.run("pool", "certificate", "set", str(certificate), str(key))
    pool.run("alert", "set", "--webhook", text=f"http://127.0.0.1:{receivers['http']}/s3cret\n")

    page.get_by_role("button", name="Change").click()
    page.get_by_label("Recipients").fill("ops@example.org")
    page.get_by_label("Mail server").fill(f"smtp://127.0.0.1:{receivers['starttls']}")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("definition").filter(has_text="ops@example.org")).to_be_visible()
    page.get_by_role("button", name="Send a test").click()
    expect(page.get_by_text("has sent a test message")).to_have_count(2)
    assert channels("This is a test") == {"mail", "webhook"}

    expect(page.get_by_role("listitem").filter(has_text="certificate expires in 3 days")).to_contain_text("Warning", timeout=20_000)
    eventually(lambda: channels("WARNING: The organisation's certificate") == {"mail", "webhook"})
    assert "ovm pool certificate set" in pool.run("alert", "ls")
    check_manager_cannot_mute(tab, pool, "certificate expires in 3 days")
    expect(page.get_by_role("listitem").filter(has_text="certificate expires in 3 days").get_by_role("button", name="Mute")).to_be_visible()
    assert "s3cret" not in pool.run("alert", "settings", "-o", "json") + page.content()

    pool.run("pool", "certificate", "delete")
    eventually(lambda: channels("no longer so: The organisation's certificate") == {"mail", "webhook"}, seconds=30)
    expect(page.get_by_role("listitem").filter(has_text="certificate expires in 3 days")).to_contain_text("Resolved")
    screen.check()


def test_the_login_changes_between_oauth_and_a_password(tab, pool, receivers):
    def settings():
        return json.loads(pool.run("alert", "settings", "-o", "json"))

    def change(values, login=None):
        page.get_by_role("button", name="Change").click()
        if login:
            page.get_by_label("Login", exact=True).select_option(login)
        for label, value in values.items():
            page.get_by_label(label, exact=True).fill(value)
        screen.check()
        page.get_by_role("button", name="Save").click()
        expect(page.get_by_role("dialog")).to_have_count(0)

    issuer = f"https://127.0.0.1:{receivers['issuer']}/tenant/oauth2/v2.0/token"
    screen = tab()
    page = screen.open("alerts")
    mail = {"Recipients": "ops@example.org", "Mail server": f"smtp://127.0.0.1:{receivers['microsoft365']}", "User": "ovm@example.org"}
    change({**mail, "Token URL": issuer, "Client ID": "app-1", "Client secret": "s3cret"}, login="OAuth")
    expect(page.get_by_role("definition").filter(has_text="app-1")).to_be_visible()
    # The agents do not trust the certificate of this issuer.
    page.get_by_role("button", name="Send a test").click()
    expect(page.get_by_text("got no OAuth token").first).to_be_visible()

    change({"Recipients": "duty@example.org"})
    expect(page.get_by_role("definition").filter(has_text="duty@example.org")).to_be_visible()
    pool.run("alert", "set", "--mail-client-id", "app-2", text="s3cret\n")
    assert (settings()["mailTokenURL"], settings()["mailClientID"]) == (issuer, "app-2")
    assert "s3cret" not in pool.run("alert", "settings") + page.content()

    change({"Password": "s3cret"}, login="Password")
    assert "mailClientID" not in settings() and settings()["mailUser"] == "ovm@example.org"


def test_a_threshold_is_set_changed_and_deleted(tab, pool):
    screen = tab()
    page = screen.open("alerts")
    page.get_by_role("button", name="New threshold").click()
    page.get_by_label("Name", exact=True).fill("old")
    page.get_by_label("Figure").select_option("snapshot-days")
    page.get_by_label("Above, in days").fill("7")
    screen.check()
    page.get_by_role("button", name="Create").click()
    row = page.get_by_role("row", name="old")
    expect(row).to_contain_text("Age of a snapshot above 7 days")

    pool.run("alert", "threshold", "set", "old", "--figure", "cpu-percent", "--above", "99", "--for", "2h", "--vm", "web01")
    expect(row).to_contain_text("For 120 minutes")
    page.get_by_role("button", name="Actions for old").click()
    page.get_by_role("menuitem", name="Change").click()
    page.get_by_label("Tags").fill("env=prod")
    page.get_by_role("button", name="Save").click()
    expect(row).to_contain_text("Tag env=prod; web01")
    assert "env=prod,vm:web01" in pool.run("alert", "threshold", "ls")

    page.get_by_role("button", name="Actions for old").click()
    page.get_by_role("menuitem", name="Delete").click()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(page.get_by_text("The pool has no threshold")).to_be_visible()
    screen.check()
