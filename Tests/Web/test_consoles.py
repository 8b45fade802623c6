"""The text console and the display of a simulated guest."""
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
