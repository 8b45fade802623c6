"""The text console and the display of a simulated guest."""
import json

import pytest
from playwright.sync_api import expect

from conftest import eventually

COLOURS = "canvas => new Set(new Uint32Array(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.buffer)).size"


def wait_for_colours(page):
    """Waits until the display shows a text: the canvas has the colours of paper and ink, and nothing transparent."""
    eventually(lambda: page.locator("canvas").evaluate(COLOURS) == 2)


def test_the_console_shows_what_is_typed(tab):
    screen = tab()
    page = screen.open("vms/web01/console")
    expect(page.get_by_text("Connected")).to_be_visible()
    expect(page.locator(".xterm-rows")).to_contain_text("web01 login:")
    page.keyboard.type("hello\n")
    expect(page.locator(".xterm-rows")).to_contain_text("hello")
    # Without the style sheet, the text is black on black.
    assert page.locator(".xterm-rows").evaluate("element => getComputedStyle(element).color") == "rgb(223, 228, 236)"
    screen.check()


def test_the_display_shows_a_screen_and_takes_keys(tab, pool):
    screen = tab()
    page = screen.open("vms/win2003/display")
    expect(page.get_by_text("Connected")).to_be_visible()
    wait_for_colours(page)
    before = page.locator("canvas").evaluate("canvas => canvas.toDataURL()")
    page.keyboard.type("typed")
    eventually(lambda: page.locator("canvas").evaluate("canvas => canvas.toDataURL()") != before)
    page.get_by_role("button", name="Ctrl Alt Del").click()
    page.get_by_role("dialog").get_by_role("button", name="Send Ctrl Alt Del").click()
    page.get_by_role("button", name="Type a text").click()
    page.get_by_role("textbox", name="Text").fill("-by-hand\n")
    page.get_by_role("dialog").get_by_role("button", name="Type").click()
    eventually(lambda: "typed-by-hand@win2003" in pool.run("vm", "console", "win2003", "--log"))
    screen.check()


def sent_by(page):
    """Collects the bytes that a page sends to consoles."""
    sent = bytearray()
    page.on("websocket", lambda socket: socket.on("framesent", sent.extend))
    return sent


def await_bytes(page, sent, wanted):
    # Playwright delivers events only during its own calls.
    eventually(lambda: page.evaluate("0") or wanted in sent)


def key_events(*keysyms):
    """The messages of RFB that press these keys, and release them in the opposite order."""
    moves = [(1, keysym) for keysym in keysyms] + [(0, keysym) for keysym in reversed(keysyms)]
    return b"".join(bytes([4, isDown, 0, 0]) + keysym.to_bytes(4) for isDown, keysym in moves)


@pytest.mark.parametrize("kind, keys, wanted", [
    ("display", "Ctrl Alt F2", key_events(0xFFE3, 0xFFE9, 0xFFBF)), ("console", "Ctrl W", b"\x17")], ids=["display", "console"])
def test_special_keys_and_a_window_of_its_own(tab, kind, keys, wanted):
    screen = tab()
    sent = sent_by(screen.page)
    page = screen.open(f"vms/erp-db01/{kind}")
    page.get_by_role("button", name="Keys").click()
    page.get_by_role("button", name=keys).click()
    await_bytes(page, sent, wanted)
    page.get_by_role("button", name="More actions").click()
    with page.expect_popup() as own:
        page.get_by_role("menuitem", name="own window").click()
    expect(own.value.get_by_role("status")).to_have_text("Connected")
    expect(page).to_have_url(f"{screen.address}ui/vms/erp-db01")
    screen.check()


@pytest.mark.parametrize("kind, interrupt", [("display", key_events(0xFFE3, ord("c"))), ("console", b"\x03")], ids=["display", "console"])
def test_the_keyboard_of_a_phone(tab, pool, kind, interrupt):
    screen = tab(viewport={"width": 375, "height": 740}, has_touch=True, is_mobile=True)
    sent = sent_by(screen.page)
    page = screen.open(f"vms/build-agent-3/{kind}")
    expect(page.get_by_role("status")).to_have_text("Connected")
    page.get_by_role("button", name="Keyboard").tap()
    # A phone sends no keys. It composes a word, and may replace it.
    phone = page.context.new_cdp_session(page)
    expect(page.get_by_label("Type into the guest")).to_be_focused()
    phone.send("Input.imeSetComposition", {"text": "Teh", "selectionStart": 3, "selectionEnd": 3})
    page.keyboard.insert_text(f"The-{kind}")
    page.keyboard.insert_text("\n")
    eventually(lambda: f"The-{kind}" in pool.run("vm", "console", "build-agent-3", "--log").replace("eh\b \b\b \b", ""))
    page.get_by_role("button", name="Ctrl", exact=True).tap()
    page.keyboard.insert_text("c")
    await_bytes(page, sent, interrupt)
    assert not page.evaluate("document.documentElement.scrollWidth > innerWidth")
    screen.check()


@pytest.fixture
def installer(pool, tmp_path):
    (tmp_path / "setup.iso").write_bytes((bytes(32768) + b"\x01CD001\x01").ljust(1 << 20, b"\0"))
    pool.run("iso", "upload", str(tmp_path / "setup.iso"), "--name", "setup")
    pool.run("vm", "create", "--file", "-", text='name = "installer"\ntype = "hvm"\nmemory = 64\ndisk = [",raw,hdc,ro,devtype=cdrom"]\n')
    yield
    pool.run("vm", "stop", "installer", "--force", "--yes", isChecked=False)
    pool.run("vm", "delete", "installer", "--yes")
    pool.run("iso", "delete", "setup")


def test_power_and_cd_without_leaving_the_display(tab, pool, installer):
    medium = lambda: json.loads(pool.run("vm", "show", "installer", "-o", "json"))["disks"][0].get("path") or ""
    screen = tab()
    page = screen.open("vms/installer/display")
    expect(page.get_by_role("button", name="Keys")).to_be_disabled()
    page.get_by_role("button", name="Start").click()
    expect(page.get_by_role("status")).to_have_text("Connected", timeout=20000)
    for label, isInserted in (("setup, 1 MiB", True), ("No CD", False)):
        expect(page.locator("header .status")).to_have_text("Running", timeout=20000)
        page.get_by_role("button", name="CD").click()
        page.get_by_label("ISO file").select_option(label=label)
        page.get_by_role("button", name="Change").click()
        eventually(lambda: bool(medium()) == isInserted and "task" not in json.loads(pool.run("vm", "show", "installer", "-o", "json")))
    page.get_by_role("button", name="Power").click()
    page.get_by_role("menuitem", name="Stop").click()
    page.get_by_label("Force off").check()
    page.get_by_role("dialog").get_by_role("button", name="Stop").click()
    expect(page.get_by_role("button", name="Start")).to_be_enabled(timeout=20000)
    # The display may be asked for a moment before the guest has one. noVNC reports that too.
    screen.messages = [message for message in screen.messages if not message.endswith("novnc.js")]
    screen.check(isProvoked=True)
