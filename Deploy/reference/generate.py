#!/usr/bin/env python3
"""generate.py PROGRAM: writes the pages of docs/reference that come from declarations. `make test` fails if one of them is stale."""
import sys
from pathlib import Path

import command_page
import declared_pages
import suite_page

FOLDER: Path = declared_pages.ROOT / "docs/reference"


def pages(program: Path) -> dict[Path, str]:
    return {
        FOLDER / "commands.md": command_page.commands(program),
        FOLDER / "metrics.md": declared_pages.metrics(),
        FOLDER / "alerts.md": declared_pages.alerts(),
        FOLDER / "events.md": declared_pages.events(),
        FOLDER / "agent-json.md": declared_pages.agent_json(),
        FOLDER / "tested.md": suite_page.tested(),
    }


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        for path, text in pages(Path(sys.argv[1]).resolve()).items():
            path.write_text(text)
    except declared_pages.Undeclared as fault:
        sys.exit(str(fault))
