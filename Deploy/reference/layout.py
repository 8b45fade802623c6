"""The Markdown that all generated pages share."""
import re
from collections.abc import Iterable, Sequence


def prose(text: str) -> str:
    """Puts a text on one line, and keeps Markdown from reading its signs. Code between backquotes stays."""
    parts = re.split(r"(`[^`]*`)", " ".join(text.split()))
    return "".join(part if part.startswith("`") else re.sub(r"[\\*<\[~]|(?<!\w)_", r"\\\g<0>", part) for part in parts)


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in [head, *rows]]
    return "\n".join([lines[0], "|" + "---|" * len(head), *lines[1:]])


def page(title: str, *blocks: str) -> str:
    return "\n\n".join([f"# {title}", *filter(None, blocks), "`make generate` writes this page from the sources."]) + "\n"
