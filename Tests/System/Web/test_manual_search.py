"""The search of the manual, in its own field and in the palette.

The tests of the ranking have their own pages, so a change of the documents does not break them."""
import re
import sys

import pytest
from playwright.sync_api import expect

from conftest import HERE

sys.path.append(str(HERE.parents[2] / "Sources" / "WebUI"))
from manual_index import index_of  # noqa: E402

MANUAL = "/ui/assets/manual/"
INDEX = re.compile(r"/manual/search-index\.js")


def text(title, introduction, *sections):
    """The HTML of a page. A section is its heading and its content."""
    parts = [f'<h2 id="{heading.lower().replace(" ", "-")}">{heading}</h2>\n{content}' for heading, content in sections]
    return f'<h1 id="top">{title}</h1>\n<p>{introduction}</p>\n' + "\n".join(parts)


def table(*rows):
    cells = ("".join(f"<td>{cell}</td>" for cell in row) for row in rows)
    return "<table>" + "".join(f'<tr id="row.{number}">{row}</tr>' for number, row in enumerate(cells)) + "</table>"


OPTIONS = table(("--dry-run", "Only show the plan."), ("--server", "Add the virtual machine to this server."))
PAGES = {
    "index": f'<ul><li><a href="{MANUAL}how-to/monitoring.html">Monitor a pool</a>: the audit log, telemetry</li></ul>',
    "architecture": text("Architecture", "For engineers.", ("Snapshots", "<p>A snapshot of the log replaces older snapshots.</p>")),
    "how-to/monitoring": text("Monitor a pool", "See the load.", ("Who did it", "<p>Each agent writes an audit log.</p>")),
    "how-to/backup": text("Back up machines", "The audit reads a part of each disk. A backup begins with a snapshot."),
    "how-to/restore": text("Restore from a backup", "Restore a machine, or one file.", ("Get one file back", "<p>Browse the disk.</p>")),
    "how-to/snapshots": text("Take a snapshot", "It keeps one moment.", ("Copies", "<p>The pool copies a &lt;b&gt;disk&lt;/b&gt;.</p>")),
    "how-to/single-sign-on": text("Log in with the directory", "People then need no password."),
    "how-to/accounts": text("Accounts", "People have roles.", ("Users", "<p>Set a password for somebody who has forgotten it.</p>")),
    "how-to/create-machines": text("Create virtual machines", "Run ovm vm create. A dry run is possible."),
    "how-to/servers": text("Maintain servers", "A server has disks in a datastore.", ("Add a newer server", "<p>Mind the CPU.</p>"),
                           ("Add a server", "<p>Install it first.</p>"), ("Migrate its machines", "<p>They keep running.</p>")),
    "how-to/terraform": text("Terraform", "Describe the pool.", ("ovm_vm", "<p>The resource ovm_vm is a machine.</p>")),
    "reference/words": text("Words of other products", "Our words differ.", ("Table", table(("datastore", "repository")))),
    "reference/commands": text("Commands", "All of them.", ("ovm vm create", OPTIONS), ("ovm server add", "<p>Add a server.</p>"),
                               *((f"ovm snapshot verb{number}", "<p>Change a snapshot.</p>") for number in range(200))),
    "reference/metrics": text("Metrics", "All of them.",
                              ("List", table(*((f"ovm_count_{number}_total", f"Meaning {number}.") for number in range(97))))),
}
FIRST_RESULTS = {
    "audit": "how-to/monitoring.html#who-did-it",
    "telemetry": "how-to/monitoring.html#top",
    "single sign-on": "how-to/single-sign-on.html#top",
    "SSO": "how-to/single-sign-on.html#top",
    "LDAP": "how-to/single-sign-on.html#top",
    "datastores": "reference/words.html#table",
    "restore one file": "how-to/restore.html#get-one-file-back",
    "How do I add a server?": "how-to/servers.html#add-a-server",
    "forgot password": "how-to/accounts.html#users",
    "snapshots": "how-to/snapshots.html#top",
    "snaps": "how-to/snapshots.html#top",
    "copy": "how-to/snapshots.html#copies",
    "migration": "how-to/servers.html#migrate-its-machines",
    "create vm": "how-to/create-machines.html#top",
    "ovm vm create": "reference/commands.html#ovm-vm-create",
    "--dry-run": "reference/commands.html#ovm-vm-create",
    "ovm_": "reference/metrics.html#list",
    "ovm_count_70": "reference/metrics.html#row.70",
}


@pytest.fixture
def reader(tab):
    """Opens the manual without a login. With `pages`, the search knows only these."""

    def open_manual(pages=None, **options):
        screen = tab(storage_state=None, **options)
        if pages:
            screen.page.route(INDEX, lambda route: route.fulfill(content_type="text/javascript", body=index_of(pages)))
        screen.open("assets/manual/index.html")
        return screen, screen.page.get_by_role("combobox", name="Search the manual"), screen.page.get_by_role("option")

    return open_manual


def test_the_best_section_comes_first(reader):
    screen, field, results = reader(PAGES)
    for question, address in FIRST_RESULTS.items():
        field.fill("")
        expect(results).to_have_count(0)
        field.fill(question)
        expect(results.first, question).to_have_attribute("href", MANUAL + address)
    screen.check()


def test_a_result_shows_its_row_and_a_long_page_leaves_room(reader):
    screen, field, results = reader(PAGES)
    field.fill("ovm_count_70_total")
    expect(results).to_have_text(["Metrics › Listovm_count_70_total · Meaning 70."])
    expect(results.locator("mark")).to_have_text("ovm_count_70_total")
    field.fill("snapshot")
    expect(results.first).to_contain_text("Take a snapshot")
    expect(results.filter(has_text="Back up machines")).to_have_count(1)
    screen.check()


def test_questions_and_pages_stay_text(reader):
    screen, field, results = reader(PAGES)
    field.fill("<b>copies</b>")
    expect(results.first).to_contain_text("The pool copies a <b>disk</b>.")
    for question in ["((", "[q-\\", ".*", "<img src=qqq>", "--", "größe", "qqq " * 5000]:
        field.fill("")
        expect(screen.page.get_by_role("status")).to_be_hidden()
        field.fill(question)
        expect(screen.page.get_by_role("status")).to_contain_text("Nothing matches")
    screen.check()


def test_the_keyboard_leads_to_a_section(reader):
    screen, field, results = reader()
    page = screen.page
    assert not page.evaluate("performance.getEntriesByType('resource').some(({ name }) => name.includes('search-index'))")
    page.keyboard.press("Control+k")
    expect(field).to_be_focused()
    page.keyboard.type("audit")
    expect(results.first).to_have_attribute("aria-selected", "true")
    page.keyboard.press("Escape")
    expect(results).to_have_count(0)
    page.keyboard.press("/")
    page.keyboard.press("ArrowDown")
    expect(results.nth(1)).to_have_attribute("aria-selected", "true")
    address = results.nth(1).get_attribute("href")
    page.keyboard.press("Enter")
    expect(page).to_have_url(screen.address + address[1:])
    expect(page.locator(":target")).to_be_in_viewport()
    screen.check()


def test_each_result_has_its_anchor(reader):
    screen, _, _ = reader()
    assert screen.page.evaluate("""async (folder) => {
      const missing = [];
      for (const { name, sections } of (await import(`${folder}search-index.js`)).default) {
        const page = await (await fetch(`${folder}${name}.html`)).text();
        const anchors = sections.flatMap(({ anchor, rows = {} }) => [anchor, ...Object.values(rows)]);
        missing.push(...anchors.filter((anchor) => !page.includes(` id="${anchor}"`)).map((anchor) => `${name}#${anchor}`));
      }
      return missing;
    }""", MANUAL) == []


def test_the_results_fit_a_phone(reader):
    screen, field, results = reader(viewport={"width": 390, "height": 800})
    field.fill("single sign-on")
    expect(results.first).to_be_in_viewport(ratio=1)
    assert screen.page.evaluate("document.documentElement.scrollWidth") <= 390
    results.first.click()
    expect(screen.page).to_have_url(re.compile(r"/single-sign-on\.html#"))
    screen.check()


def test_the_search_retries_a_failed_index_and_remembers_an_early_enter(reader):
    screen, field, _ = reader()
    page = screen.page
    page.route(INDEX, lambda route: route.abort(), times=1)
    field.fill("single")
    expect(page.get_by_role("status")).to_contain_text("did not send")
    held = []
    page.route(INDEX, lambda route: held.append(route))
    with page.expect_request(INDEX):
        field.fill("single sign-on")
    field.press("Enter")
    expect(page.get_by_role("status")).to_contain_text("Searching")
    held[0].continue_()
    expect(page).to_have_url(re.compile(r"/single-sign-on\.html#"))
    screen.check(isProvoked=True)


def test_the_palette_finds_the_manual_after_the_pool(tab):
    screen = tab()
    requests = []
    screen.page.on("request", lambda request: requests.append(request.url))
    page = screen.open("vms")
    expect(page.get_by_role("link", name="web01", exact=True)).to_be_visible()
    page.keyboard.press("Control+k")
    results = page.get_by_role("listbox").get_by_role("option")
    expect(results.first).to_be_visible()
    assert not any(INDEX.search(address) for address in requests)
    page.keyboard.insert_text("backup")
    expect(results.last.locator("small")).to_have_text("Manual")
    expect(results.first.locator("small")).to_have_text("Open")
    page.get_by_role("combobox", name="Search, or type a command").fill("single sign-on")
    expect(results.first.locator("small")).to_have_text("Manual")
    with page.context.expect_page() as opened:
        page.keyboard.press("Enter")
    expect(opened.value).to_have_url(re.compile(r"/ui/assets/manual/how-to/single-sign-on\.html#"))
    screen.check()
