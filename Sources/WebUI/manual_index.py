"""Makes the search index of the manual from the HTML of its pages. base/manual-search.js describes the format, and reads it."""
import html
import json
import re
from collections.abc import Iterator

FOLDER = "/ui/assets/manual/"
# How much a match counts, by the first fitting start of the page's name. Operators look for instructions first.
WEIGHTS = {
    ("how-to/", "first-steps/"): 1.0,
    ("reference/commands", "reference/metrics", "reference/alerts", "reference/events", "reference/agent-json"): 0.55,
    ("architecture", "hazards", "reference/tested", "reference/figures", "explanation/fencing-tests"): 0.35,
    ("",): 0.8,
}
# A row below this many lines of its section may be out of the window when the heading is at the top. So a result leads to the row itself.
NEAR_LINES = 8
HEADING = re.compile(r'<h\d id="([^"]*)">(.*?)</h\d>')
BLOCK = re.compile(r"<(tr|pre|p|li)\b([^>]*)>(.*?)(?=</?(?:tr|pre|p|li|ul|ol|table)\b)", re.DOTALL)
LINK = re.compile(r'<a href="([^"#]*)[^>]*>(.*?)</a>', re.DOTALL)


def text_of(markup: str) -> str:
    return " ".join(html.unescape(re.sub(r"<[^>]+>", "", markup)).split())


def lines_of(markup: str) -> Iterator[tuple[str, str]]:
    """Yields the text of each paragraph, list item, line of code and row. The second value is the anchor of a row."""
    for tag, attributes, content in BLOCK.findall(markup):
        if tag == "tr":
            cells = (text_of(cell) for cell in re.findall(r"<td[^>]*>(.*?)</td>", content, re.DOTALL))
            yield " · ".join(filter(None, cells)), "".join(re.findall(r'id="([^"]*)"', attributes))
        else:
            yield from ((text_of(line), "") for line in (content.splitlines() if tag == "pre" else [content]))


def sections_of(body: str) -> Iterator[dict[str, object]]:
    parts = HEADING.split(body)
    for anchor, heading, markup in zip(parts[1::3], parts[2::3], parts[3::3], strict=True):
        lines = [(text, row) for text, row in lines_of(markup) if text]
        section: dict[str, object] = {"anchor": anchor, "heading": text_of(heading), "text": "\n".join(text for text, _ in lines)}
        if rows := {number: row for number, (_, row) in enumerate(lines) if row and number >= NEAR_LINES}:
            section["rows"] = rows
        yield section


def description_of(name: str, first_page: str) -> str:
    """The words of the first page about a page: its link, and the text around that link."""
    address = f"{FOLDER}{name}.html"
    blocks = [content for _, _, content in BLOCK.findall(first_page) if f'href="{address}' in content]
    return text_of(LINK.sub(lambda link: link[2] if link[1] == address else "", " ".join(blocks)))


def index_of(bodies: dict[str, str]) -> str:
    """Takes the HTML of each page by its name. The result is a module, because agents serve no JSON files."""
    pages = [
        {
            "name": name,
            "weight": next(weight for starts, weight in WEIGHTS.items() if name.startswith(starts)),
            "description": description_of(name, bodies["index"]),
            "sections": list(sections_of(body)),
        }
        for name, body in sorted(bodies.items())
        # The first page would repeat each result.
        if name != "index"
    ]
    return f"export default {json.dumps(pages, ensure_ascii=False, separators=(',', ':'))};\n"
