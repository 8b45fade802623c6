"""The second factor in the browser. zbarimg reads the QR code, and oathtool makes the codes."""
import os
import subprocess
import time
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest
from playwright.sync_api import expect

from conftest import PASSWORD, Pool, Screen
from test_layout import FIND_FAULTS
from test_screens import findings


@pytest.fixture(scope="module")
def own_pool(tmp_path_factory):
    """The requirement ends the sessions of others, and wrong codes make an address wait. So no other test may share this pool."""
    found = Pool(os.environ.get("OVM", "ovm"), str(tmp_path_factory.mktemp("second-factor")), "--servers", "1")
    yield found
    found.close()


@pytest.fixture
def visitor(browser, own_pool):
    """Opens a page in a browser of its own."""
    screens = []

    def make(path, **options):
        screens.append(Screen(browser.new_context(ignore_https_errors=True, bypass_csp=True, **options), own_pool.address))
        return screens[-1].open(path)

    yield make
    for screen in screens:
        screen.page.context.close()
    for screen in screens:
        screen.check(isProvoked=True)


@pytest.fixture
def administrator(visitor, own_pool):
    """Opens a page with the token of the first account, which the requirement does not concern."""
    def make(path):
        page = visitor(path)
        page.get_by_role("button", name="Use a token instead").click()
        page.get_by_label("Token").fill(own_pool.run("account", "token", "create").strip())
        page.keyboard.press("Enter")
        return page

    return make


def code_of(secret, steps=0):
    """The pool takes each step once, and also the step after the present one."""
    command = ["oathtool", "--totp", "--base32", "--now", f"@{int(time.time()) + 30 * steps}", secret]
    return subprocess.check_output(command, text=True).strip()


def scan(page, folder):
    page.wait_for_selector(".new-secret path[d]")
    page.get_by_role("img", name="QR code").screenshot(path=folder / "code.png")
    address = subprocess.check_output(["zbarimg", "--raw", "--quiet", folder / "code.png"], text=True).strip()
    assert address.startswith("otpauth://totp/")
    secret = parse_qs(urlsplit(address).query)["secret"][0]
    assert page.locator(".new-secret code").inner_text().replace(" ", "") == secret
    return secret


def enter(page, **fields):
    for label, text in fields.items():
        page.get_by_label(label.replace("_", " "), exact=True).fill(text)
    page.keyboard.press("Enter")


def store_codes(page):
    expect(page.locator(".recovery-codes li")).to_have_count(10)
    page.mouse.click(2, 300)
    codes = page.locator(".recovery-codes li").all_inner_texts()
    with page.expect_download() as download:
        page.get_by_role("link", name="Download").click()
    assert Path(download.value.path()).read_text().split()[-10:] == codes
    assert not page.evaluate(FIND_FAULTS)
    page.get_by_role("button", name="I have stored them").click()
    return codes


def test_set_up_log_in_replace_and_remove(visitor, own_pool, tmp_path):
    own_pool.run("account", "create", "tina", "--role", "user", "--password", text=f"{PASSWORD}\n")

    def begin():
        page = visitor("people?tab=you")
        enter(page, Name="tina", Password=PASSWORD)
        return page, page.locator(".card.second-factor")

    page, card = begin()
    card.get_by_role("button", name="Set up").click()
    secret = scan(page, tmp_path)
    first = code_of(secret)
    enter(page, Code=first, Your_password=PASSWORD)
    recovery = store_codes(page)
    expect(card).to_contain_text("10 recovery codes")

    page, card = begin()
    enter(page, Code=first)
    expect(page.get_by_role("alert")).to_be_visible()
    second = code_of(secret, 1)
    enter(page, Code=f"{second[:3]} {second[3:]}")
    expect(card).to_contain_text("10 recovery codes")

    page, card = begin()
    enter(page, Code=recovery[0])
    expect(card).to_contain_text("9 recovery codes")

    card.get_by_role("button", name="Replace").click()
    new_secret = scan(page, tmp_path)
    assert new_secret != secret
    enter(page, Code=code_of(new_secret), Your_password=PASSWORD, Current_code=recovery[1])
    store_codes(page)
    expect(card).to_contain_text("10 recovery codes")

    card.get_by_role("button", name="Remove").click()
    enter(page, Code=code_of(new_secret, 1), Your_password=PASSWORD)
    expect(card.get_by_role("button", name="Set up")).to_be_visible()
    expect(begin()[1]).to_be_visible()


def test_an_administrator_requires_it_and_removes_a_lost_one(visitor, administrator, own_pool, tmp_path):
    own_pool.run("account", "create", "udo", "--role", "user", "--password", text=f"{PASSWORD}\n")
    admin = administrator("settings")
    admin.get_by_role("button", name="Require", exact=True).click()
    admin.get_by_role("dialog").get_by_role("button", name="Require").click()
    try:
        expect(admin.locator(".second-factor .status")).to_have_text("Required")
        page = visitor("vms", viewport={"width": 390, "height": 800})
        enter(page, Name="udo", Password=PASSWORD)
        secret = scan(page, tmp_path)
        assert not findings(page) + page.evaluate(FIND_FAULTS)
        enter(page, Code=code_of(secret))
        store_codes(page)
        expect(page.get_by_role("heading", name="Machines", exact=True)).to_be_visible()

        admin.get_by_role("link", name="Users").click()
        cell = admin.get_by_role("row", name="udo").locator("[data-label='Second factor']")
        expect(cell).to_have_text("On")
        admin.get_by_role("button", name="Actions for udo").click()
        admin.get_by_role("menuitem", name="Remove second factor").click()
        admin.get_by_role("dialog").get_by_role("button", name="Remove").click()
        expect(cell).to_have_text("–")
        page = visitor("vms")
        enter(page, Name="udo", Password=PASSWORD)
        assert scan(page, tmp_path) != secret
    finally:
        admin.goto(f"{own_pool.address}ui/settings")
        admin.get_by_role("button", name="Stop requiring").click()
        admin.get_by_role("dialog").get_by_role("button", name="Stop requiring").click()
        expect(admin.locator(".second-factor .status")).to_have_text("Optional")


def test_the_command_line_sets_it_up_and_logs_in(own_pool, tmp_path):
    own_pool.run("account", "create", "cleo", "--role", "user", "--password", text=f"{PASSWORD}\n")
    (tmp_path / "pool.json").write_text(own_pool.file.read_text())
    (tmp_path / "pool.json").chmod(0o600)
    options = {"env": os.environ | {"OVM_POOL": str(tmp_path / "pool.json")}, "text": True}

    def log_in(code):
        return subprocess.run([own_pool.ovm, "login", "--name", "cleo"], input=f"{PASSWORD}\n{code}\n", **options).returncode

    assert log_in("") == 0
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen([own_pool.ovm, "account", "second-factor", "set", "-o", "name"], **pipes, **options) as setup:
        print(PASSWORD, file=setup.stdin, flush=True)
        address = next(line.strip() for line in setup.stderr if "otpauth://" in line)
        secret = parse_qs(urlsplit(address).query)["secret"][0]
        recovery = setup.communicate(f"{code_of(secret)}\n")[0].split()
    code = code_of(secret, 1)
    assert [log_in(given) for given in ("", code, code, recovery[0], recovery[0])] == [1, 0, 1, 0, 1]
