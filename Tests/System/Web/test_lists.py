"""All lists use one table, and the palette reaches their objects and actions."""
import re

from playwright.sync_api import expect

from large_pool import PAGES


def sources(*patterns, but):
    return {file.name: file.read_text() for pattern in patterns for file in PAGES.glob(pattern) if not file.name.startswith(but)}


def test_no_screen_has_its_own_table():
    scripts = sources("screens/*.js", "components/*.js", but="table")
    styles = sources("style/*.css", but="table")

    assert [name for name, text in scripts.items() if re.search(r'<(table|tr|td)\b|role="(table|grid|row|cell)"|table-window', text)] == []
    assert [name for name, text in styles.items() if re.search(r"\.rows\b|\btable\.plain", text)] == []


def test_each_button_of_the_palette_exists():
    index = (PAGES / "components/palette-index.js").read_text()
    screens = "".join(sources("screens/*.js", "components/*.js", "base/dangers.js", but="palette").values())

    words = re.findall(r'\b(?:menu|button|card): "([^"%]+)', index)

    assert words and [word for word in words if not re.search(rf'["`>]\s*{word}\s*["<$]', screens)] == []


def test_the_palette_opens_the_dialogs_of_other_screens(tab):
    screen = tab()
    page = screen.open("vms")
    expect(page.get_by_role("link", name="web01", exact=True)).to_be_visible()
    for text, entry, title in [("create user", "New account", "New account"), ("rename main", "Rename: main", "Rename main"),
                               ("edit network shop", "Change: shop", "shop")]:
        page.keyboard.press("Control+k")
        page.keyboard.insert_text(text)
        expect(page.get_by_role("listbox").get_by_role("option").first).to_contain_text(entry)
        page.keyboard.press("Enter")
        page.get_by_role("dialog", name=title).get_by_role("button", name="Cancel").click()
    screen.check()
