"""With 10,000 machines and 200 changes a second, each step shows its effect, and the page draws only what is in view.

`Tests/System/Benchmarks/pages.py` measures how long each step takes."""
import pytest
from playwright.sync_api import expect

from api_schema import checked
from conftest import ImaginedPool, Screen

# A row has 22 elements, and the window has room for 15 rows.
MOST_ELEMENTS = 1500
# In milliseconds. It only ends the wait for a step that never shows its effect.
TIMEOUT = 60_000
# The time from an event until the picture that shows its effect.
MEASURE = """async ({ act, test, limit = 5000 }) => {
  const [run, isDone] = [new Function(`return ${act}`), new Function(`return ${test}`)];
  const start = performance.now();
  run();
  while (!isDone()) {
    if (performance.now() - start > limit) return limit;
    await new Promise(requestAnimationFrame);
  }
  await new Promise(requestAnimationFrame);
  return performance.now() - start;
}"""
TYPE = "(() => {{ const field = document.querySelector('.find input'); field.value = '{0}'; field.dispatchEvent(new Event('input', {{ bubbles: true }})); }})()"
ROWS = "document.querySelectorAll('.rows-body [role=row]')"
STEPS = {
    "filter": (TYPE.format("web"), f"[...{ROWS}].length && [...{ROWS}].every((row) => row.textContent.includes('web'))"),
    "filter again": (TYPE.format(""), "document.querySelector('.heading .note').textContent === '10,000 machines'"),
    "sort": ("document.querySelector('[aria-sort=none] button').click()", "document.querySelector('[role=columnheader]:nth-child(3)').ariaSort === 'ascending'"),
    "sort by name": ("document.querySelector('[role=columnheader]:nth-child(2) button').click()", "document.querySelector('[role=columnheader]:nth-child(2)').ariaSort === 'ascending'"),
    "scroll": ("window.scrollTo(0, 200000)", f"[...{ROWS}].some((row) => Number(row.dataset.row) > 4500)"),
    "back to the top": ("window.scrollTo(0, 0)", "document.querySelector('[data-row=\"0\"]')"),
    "select all": ("document.querySelector('[aria-label=\"Select all\"]').click()", "document.querySelector('.bulk')?.textContent.includes('10,000 selected')"),
    "select none": ("document.querySelector('[aria-label=\"Clear the selection\"]').click()", "!document.querySelector('.bulk')"),
    "palette": ("document.querySelector('.search').click()", "document.querySelector('.palette')"),
    "close": ("document.querySelector('.palette').dispatchEvent(new Event('cancel', { cancelable: true }))", "!document.querySelector('.palette')"),
    "open a machine": ("document.querySelector('[data-row=\"0\"] a').click()", "document.querySelector('.overview')"),
    "back": ("history.back()", "document.querySelector('[data-row=\"0\"]')"),
    "pool": ("document.querySelector('nav a').click()", "document.querySelector('.pool-picture')"),
    "machines": ("document.querySelector('nav li:nth-child(2) a').click()", "document.querySelector('[data-row=\"0\"]')"),
}
# The tab gets a feed of its own, whose requests a test can see and hold. `report` is its stream.
OWN_STREAM = """delete window.SharedWorker;
window.EventSource = class {
  constructor() {
    window.report = (change) => this.onmessage({ data: JSON.stringify({ index: 2, master: "xen01", age: 0, ...change }) });
    this.pulses = setInterval(report, 100);
  }
  close() { clearInterval(this.pulses); }
};"""


@pytest.fixture(scope="module")
def large():
    server = ImaginedPool()
    yield server
    server.close()


def test_only_what_is_in_view_is_drawn(browser, large):
    context = browser.new_context(viewport={"width": 1360, "height": 860})
    screen = Screen(context, large.address)
    page = screen.open("vms")
    page.wait_for_selector("text=10,000 machines", timeout=30000)
    elements = {}
    for _ in range(2):
        for name, (act, test) in STEPS.items():
            assert page.evaluate(MEASURE, {"act": act, "test": test, "limit": TIMEOUT}) < TIMEOUT, f"{name} did not show its effect"
            elements[name] = max(elements.get(name, 0), page.evaluate("document.getElementsByTagName('*').length"))
    context.close()
    print("elements:", elements)
    assert max(elements.values()) < MOST_ELEMENTS, elements
    screen.check()


@pytest.fixture
def beginning(browser, large):
    """The list of the large pool. Returns its tab, and the requests for long lists, which wait until the test lets them go on."""
    context = browser.new_context(viewport={"width": 1360, "height": 860})
    context.add_init_script(OWN_STREAM)
    screen, held = Screen(context, large.address), []
    screen.page.route(lambda url: "/v1/volumes?" in url or "/v1/vms?" in url and "limit=1000" in url, lambda route: held.append(route))
    expect(screen.open("vms").locator(".connection.live")).to_be_visible()
    yield screen, held
    context.close()


def test_the_first_page_is_live_with_counts_and_one_screenful(beginning, large):
    screen, held = beginning
    page = screen.page
    machines = page.request.get(f"{large.address}v1/vms").json()["machines"]
    pool = page.request.get(f"{large.address}v1/pool").json()
    expect(page.locator(".heading .note")).to_have_text("10,000 machines")
    expect(page.get_by_label("Select all")).to_be_disabled()

    counts = {"total": 9999, "byStatus": {"Running": 9000, "PoweredOff": 990, "Error": 9}, "waitingForDisks": 5, "needingAttention": 20}
    renamed = [machines[0] | {"name": "zebra"}, machines[500] | {"name": "aardvark"}]
    change = {"machines": renamed, "gone": {"machines": [machines[1]["id"], machines[600]["id"]]}}
    page.evaluate("(change) => report(change)", change | {"pool": checked("GET /v1/pool", 200, pool | {"machines": counts})})

    expect(page.locator(".chips button")).to_have_text(["All 9,999", "Running 8,995", "Off 990", "Needs attention 20"])
    expect(page.locator("[data-row='0'] .cell-name")).to_have_text("aardvark")
    expect(page.locator("[data-row='1'] .cell-name")).to_have_text(machines[2]["name"])
    assert not held

    page.evaluate(TYPE.format("a"))
    expect(page.get_by_text("Reading all machines")).to_be_visible()
    expect(page.locator("[data-row]")).to_have_count(0)
    expect(page.locator(".heading .note")).to_have_text("9,999 machines")

    # These pages are older than the stream: they have the former names, and the deleted machines.
    page.unroute_all()
    page.evaluate(TYPE.format(""))
    expect(page.get_by_label("Select all")).to_be_enabled()
    expect(page.locator(".heading .note")).to_have_text("9,998 machines")
    page.evaluate(TYPE.format("zebra"))
    expect(page.locator(".heading .note")).to_have_text("1 of 9,998 machines")
    screen.check()


@pytest.mark.parametrize("step", ["sort", "palette", "pool"])
def test_nothing_else_is_computed_from_the_first_machines(beginning, step):
    screen, _ = beginning
    page = screen.page

    page.evaluate(STEPS[step][0])

    expect(page.get_by_text("Reading all machines")).to_be_visible()
    page.unroute_all()
    expect(page.get_by_text("Reading all machines")).to_be_hidden()
    page.wait_for_function(STEPS[step][1])
    screen.check()


def test_scrolling_reads_the_other_machines(beginning):
    screen, _ = beginning
    screen.page.unroute_all()

    screen.page.evaluate(STEPS["scroll"][0])

    screen.page.wait_for_function(STEPS["scroll"][1])
    screen.check()
