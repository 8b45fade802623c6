"""With 10,000 machines and 200 changes a second, each step shows its effect, and the page draws only what is in view.

`Tests/System/Benchmarks/pages.py` measures how long each step takes."""
import pytest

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
