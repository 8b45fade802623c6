"""The manual that the agents serve. make-manual.py itself refuses dead links between its pages."""
import re

from playwright.sync_api import expect

from conftest import HERE

SOURCES = HERE.parents[2] / "Sources" / "WebUI"


def test_each_screen_has_a_page_that_the_agent_serves(playwright, pool):
    pages = dict(re.findall(r'\["([^"]*)", "([^"]+)"\]', (SOURCES / "components" / "manual.js").read_text()))
    screens = re.findall(r'\["([^"]+)", \w+Screen\]', (SOURCES / "screens" / "all.js").read_text())
    assert {key.partition(":")[0] for key in pages} == {"", *screens}
    client = playwright.request.new_context(ignore_https_errors=True)
    for name in set(pages.values()):
        answer = client.get(f"{pool.address}ui/assets/manual/{name}.html")
        assert answer.ok and "<h1 " in answer.text(), name
    client.dispose()


def test_the_manual_has_the_chosen_theme_and_fits_a_phone(tab):
    screen = tab(viewport={"width": 390, "height": 800})
    page = screen.open("storage")
    address = page.get_by_role("link", name="Manual", exact=True).get_attribute("href")
    assert address == "/ui/assets/manual/how-to/storage.html"
    page.evaluate("localStorage.setItem('ovm.theme', 'dark')")
    screen.open(address.removeprefix("/ui/"))
    expect(page.locator("html")).to_have_css("color-scheme", "dark")
    expect(page.locator("h1")).to_be_in_viewport()
    assert page.evaluate("document.documentElement.scrollWidth") <= 390
    page.get_by_role("navigation", name="Pages of the manual").get_by_role("link", name="Limits", exact=True).click()
    expect(page.locator("[aria-current=page]")).to_have_text("Limits")
    screen.check()
