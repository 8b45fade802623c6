"""The page of the test suites, from suites.toml."""
import tomllib
from typing import Any

from declared_pages import ROOT
from layout import page, table

INTRODUCTION: str = """\
`make test-all SUITES=release` runs each suite in full, and each release has passed them all. `make test-all` runs the short size.
The time is the usual one of the whole suite, in minutes on two cores.

No suite uses real hardware. "On Xen" means real Xen 4.17 in emulated servers, unless the line names another release.
The [limits](limits.md#what-no-suite-tries) name what no suite tries."""


def short_size(suite: dict[str, Any]) -> str:
    if "short" not in suite:
        return "no"
    return "a part" if {"variables", "run"} & set(suite["short"]) else "all"


def tested() -> str:
    suites = tomllib.loads((ROOT / "Tests/System/suites.toml").read_text())
    rows = ([f"`{name}`", suite["proves"], str(suite["minutes"]), short_size(suite)] for name, suite in suites.items())
    return page("What the test suites prove", INTRODUCTION, table(["suite", "what it proves", "time", "in the short size"], rows))
