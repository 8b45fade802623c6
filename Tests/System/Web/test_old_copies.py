"""An operator accepts an old copy of a repository, with a real pool."""
from playwright.sync_api import expect


def test_a_copy_is_shown_and_accepted(tab, pool, tmp_path):
    pool.run("storage", "create", str(tmp_path), "--name", "replica")
    screen = tab()
    page = screen.open("storage?tab=repositories")
    row = page.get_by_role("row", name="replica")
    expect(row).to_contain_text(", ")
    pool.run("disk", "create", "replicated", "--size", "8M", "--repository", "replica")

    (tmp_path / ".ovm-marks").unlink()

    # An idle server looks at the mark four times a minute.
    expect(row).to_contain_text("Only old copies", timeout=60_000)
    page.get_by_role("button", name="Actions for replica").click()
    page.get_by_role("menuitem", name="Accept a copy").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("of unknown age")
    dialog.get_by_role("button", name="Accept").click()
    expect(row).to_contain_text("Ready")
    expect(row).not_to_contain_text("old copy on")
    pool.run("disk", "delete", "replicated")
    pool.run("storage", "delete", "replica")
    screen.check()
