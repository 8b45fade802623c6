"""The answers of the first screen, the handling of alerts, and the ways from one screen to the next."""
import pytest
from playwright.sync_api import expect

from api_schema import checked
from conftest import ImaginedPool, Screen
from large_pool import META

PHONE = {"width": 390, "height": 600}
TIME = "2026-01-01T00:00:00Z"


@pytest.fixture(scope="module")
def imagined():
    server = ImaginedPool("--machines", "100", "--changes", "0", "--changing-alerts")
    yield server
    server.close()


@pytest.fixture
def screen(browser, imagined):
    with browser.new_context(viewport={"width": 1440, "height": 900}) as context:
        found = Screen(context, imagined.address)
        yield found
        found.check()


def test_an_answer_is_green_only_for_good_news(screen):
    tones = screen.open("licences").evaluate("""async () => {
      const verdicts = await import("/ui/assets/base/verdicts.js");
      const { PoolView } = await import("/ui/assets/base/pool.js");
      const viewOf = (machine, highAvailability) => {
        const view = new PoolView();
        view.take({ machines: machine ? [{ id: 1, ...machine }] : [], pool: { highAvailability } });
        return view;
      };
      const waiting = { status: "Running", waitsForDisks: true };
      const room = { mayFail: true, hasCapacity: true, keepsMajority: true };
      const backup = (hasPlan, result, ...alerts) =>
        verdicts.backupVerdict(verdicts.countBackups([{ hasPlan, results: [result] }]), alerts);
      const good = { status: "good", time: "today" };
      const space = (repository, ...alerts) =>
        verdicts.spaceVerdict({ capacity: {}, free: {} }, [{ capacityMiB: 9000, freeMiB: 9000 }, repository], alerts);
      return [
        [{ status: "Running" }, { status: "PoweredOff" }, waiting, null].map((machine) => verdicts.runningVerdict(viewOf(machine))),
        [viewOf(), viewOf(null, { protectedMachines: 1, unprotectedMachines: 1 }), viewOf(null, { unprotectedMachines: 1 }),
          viewOf(waiting)].map((view) => verdicts.failureVerdict(room, view)),
        [backup(true, good), backup(false, good), backup(true, { status: "overdue" }), backup(true, good, { subject: "restore-tests" })],
        [space({}), space({ status: "unreachable" }), space({ capacityMiB: 100, freeMiB: 1 }),
          space({}, { subject: "repository/1/space" })],
      ].map((row) => row.map(({ tone }) => tone).join(" "));
    }""")

    assert tones == ["good warn bad quiet", "good warn bad bad", "good warn bad warn", "good warn bad warn"]


def test_an_alert_is_acknowledged_muted_and_reset(screen):
    lost = {"id": 1, "severity": "critical", "subject": "repository/1", "code": "alert-repository-lost", "arguments": {},
            "title": "web01 waits", "message": "It is lost.", "since": TIME, "unsent": [], "machines": ["web01", "web02"],
            "machineCount": 2}
    advice = lost | {"id": 2, "severity": "advice", "subject": "delivery", "message": "Nowhere."}
    marks, sent = {}, []

    def read(route):
        route.fulfill(json=checked("GET /v1/alerts", 200, {"alerts": [lost | marks, advice], "channels": [], "mayHandle": True} | META))

    def handle(route):
        action = route.request.url.rsplit("/", 1)[1]
        sent.append((action, route.request.post_data_json))
        mark = {"by": "anna", "at": TIME, "reason": "cable"}
        marks.clear()
        marks.update({"acknowledge": {"acknowledged": mark}, "mute": {"muted": mark | {"until": TIME}}, "reset": {}}[action])
        route.fulfill(json=lost | marks | META)

    screen.page.route("**/v1/alerts?*", read)
    screen.page.route("**/v1/alerts/1/*", handle)
    page = screen.open()
    expect(page.locator(".urgent li")).to_have_count(1)
    expect(page.locator(".urgent b a")).to_have_text(["web01"])
    expect(page.locator(".urgent .tag-list a")).to_have_text(["web02"])
    for word, place, text in (("Acknowledge", ".urgent", "Acknowledged by anna"), ("Mute", ".heading", "1 open alert, 1 muted")):
        page.locator(".urgent").get_by_role("button", name=word, exact=True).click()
        page.get_by_label("Reason").fill("cable")
        page.keyboard.press("Enter")
        expect(page.locator(place)).to_contain_text(text)
    expect(page.locator(".urgent, .alert-count")).to_have_count(0)
    page.get_by_role("link", name="Alerts", exact=True).click()
    page.get_by_role("button", name="Unmute").click()

    expect(page.locator(".alert-count")).to_have_text("1")
    assert sent == [("acknowledge", {"reason": "cable"}), ("mute", {"seconds": 3600, "reason": "cable"}), ("reset", None)]


@pytest.mark.parametrize("width, height", [(1440, 900), (1280, 720), (1024, 768), (390, 800)])
def test_many_long_alerts_leave_the_four_answers_on_the_first_screen(screen, width, height, tmp_path):
    names = [f"patient-database-{number}" for number in range(40)]
    alert = {"severity": "critical", "code": "alert-server-fenced", "arguments": {}, "since": TIME, "unsent": ["mail"], "machines": names,
             "machineCount": 40, "title": f"{names[0]}, {names[1]} and 38 more cannot restart. Server alpha-in-the-north-wing was fenced",
             "message": "No server in service can take the machine. " * 40 + "The end.", "remedy": {"text": "Stop other machines. " * 30},
             "acknowledged": {"by": "anna", "at": TIME, "reason": "The technician comes. " * 11}}
    alerts = [alert | {"id": number, "subject": f"server/{number}"} for number in range(1, 13)]
    answer = checked("GET /v1/alerts", 200, {"alerts": alerts, "channels": [], "mayHandle": True} | META)
    screen.page.route("**/v1/alerts?*", lambda route: route.fulfill(json=answer))
    screen.page.set_viewport_size({"width": width, "height": height})
    page = screen.open()
    first = page.locator(".urgent li").first

    expect(first).to_be_visible()
    expect(page.locator(".answer")).to_have_count(4)
    expect(page.get_by_text("Checking …")).to_have_count(0)
    page.screenshot(path=tmp_path / "first-screen.png")
    # On a phone, the navigation covers the lower edge of the window.
    edge = page.locator(".side").bounding_box()["y"] if width < 760 else height
    assert max(box["y"] + box["height"] for box in (each.bounding_box() for each in page.locator(".answer").all())) <= edge
    expect(first.get_by_role("link", name=names[0], exact=True)).to_be_in_viewport()

    first.get_by_role("button", name="Show all of the alert").click()
    assert first.locator(".facts-of-alert").evaluate("(text) => text.clientHeight > 0 && text.scrollHeight <= text.clientHeight")
    page.get_by_role("link", name="All 12 alerts").click()
    expect(page.locator(".alert-list > li", has_text="The end.")).to_have_count(12)


@pytest.mark.parametrize("fate, offers", [("restarting", 0), ("stranded", 1)])
def test_an_alert_offers_declare_dead_only_for_machines_that_need_it(screen, fate, offers):
    steps = screen.open("licences").evaluate("""async (fate) => {
      const { stepFor } = await import("/ui/assets/components/alert-list.js");
      const server = { name: "beta", status: "unreachable", isReachable: false, lease: { renewal: "none", protectedMachines: 1 } };
      const alert = { arguments: { effects: { code: "alert-machine-fates", arguments: { [fate]: {} } } } };
      return stepFor(alert, server, { countMachinesOn: () => 1 })?.slice(0, 1) ?? [];
    }""", fate)

    assert steps == ["Declare dead"] * offers


def test_another_machine_is_one_click_away_and_keeps_the_tab(screen):
    last = screen.page.request.get(f"{screen.address}v1/vms").json()["machines"][-1]["name"]
    page = screen.open(f"vms/{last}?tab=history")
    expect(page.locator(".switcher [aria-current]")).to_be_in_viewport()

    page.get_by_placeholder("Find a machine").fill("00007")
    page.locator(".switcher a", has_text="00007").click()

    expect(page.locator("h1")).to_contain_text("00007")
    expect(page.get_by_role("tab", selected=True)).to_have_text("History")
    assert page.get_by_role("tablist").bounding_box()["y"] < 220


def test_a_phone_reaches_each_screen_and_the_buttons_of_a_dialog(screen):
    screen.page.set_viewport_size(PHONE)
    page = screen.open("licences")

    page.get_by_role("button", name="More", exact=True).click()
    for link in page.locator(".side a").all():
        expect(link).to_be_in_viewport(ratio=0.9)
    page.get_by_role("link", name="Alerts", exact=True).click()
    page.get_by_role("button", name="Change").click()

    expect(page.get_by_role("button", name="Save")).to_be_in_viewport(ratio=0.9)


def test_the_agent_serves_the_font(tab):
    screen = tab()
    assert screen.open("licences").evaluate("document.fonts.load('14px Inter').then((fonts) => fonts.length)") == 1
    screen.check()
