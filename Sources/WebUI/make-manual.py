#!/usr/bin/env python3
"""Converts the documents into the pages of the manual and their search index, in Sources/WebUI/manual. A dead link is an error.

docs/README.md is the first page, and its lists are the navigation."""
import html
import itertools
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from manual_index import index_of

PAGES = Path(__file__).resolve().parent
ROOT = PAGES.parents[1]
DOCS = ROOT / "docs"
MANUAL = PAGES / "manual"
# Each agent serves these files already.
SERVED = {DOCS / "reference" / "openapi.json": "/openapi.json"}
FRAME = """<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <meta name="color-scheme" content="light dark">
  <title>{title} · ovm manual</title>
  <link rel="icon" href="/ui/assets/icon.svg">
  <link rel="stylesheet" href="/ui/assets/style/manual.css">
  <script type="module" blocking="render" src="/ui/assets/base/theme.js"></script>
  <script type="module" src="/ui/assets/components/manual-field.js"></script>
</head>
<body>
  <header>
    <a class="home" href="/ui/assets/manual/index.html"><img src="/ui/assets/icon.svg" alt="" width="26" height="26">ovm manual</a>
    <div role="search"></div>
    <a class="to-contents" href="#all.pages">Contents</a>
    <a class="button small" href="/ui/">Open the pool</a>
  </header>
  <main>{body}</main>
  <nav class="contents" id="all.pages" aria-label="Pages of the manual">{contents}</nav>
  {outline}
</body>
</html>
"""


def without_tags(text):
    return re.sub(r"<[^>]+>", "", text)


class Page:
    def __init__(self, source, name):
        self.source = source
        self.name = str(name)
        self.file = MANUAL / f"{name}.html"
        self.address = f"/ui/assets/manual/{name}.html"
        # The level and the text of each heading, by its anchor.
        self.headings = {}
        body = subprocess.run(["cmark-gfm", "--extension", "table", source], check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
        if "<!-- raw HTML omitted -->" in body:
            sys.exit(f"{source} has HTML, which the manual cannot show. Put it between backquotes, then run: make pages")
        body = re.sub(r"<h(\d)>(.*?)</h\1>", self.anchored, body)
        # The search leads to single rows of long tables. No heading has a dot in its anchor.
        rows = itertools.count(1)
        body = re.sub("<tr>", lambda _: f'<tr id="row.{next(rows)}">', body)
        # Wide parts scroll sideways, also with the keyboard.
        body = body.replace("<table>", '<div class="scrolls" tabindex="0"><table>').replace("</table>", "</table></div>")
        self.body = body.replace("<pre>", '<pre tabindex="0">')

    def anchored(self, heading):
        """Gives a heading the anchor that it has on GitHub."""
        level, text = heading.groups()
        anchor = plain = re.sub(r"[^\w -]", "", html.unescape(without_tags(text)).lower()).replace(" ", "-")
        repeats = 0
        while anchor in self.headings:
            repeats += 1
            anchor = f"{plain}-{repeats}"
        self.headings[anchor] = (int(level), without_tags(text))
        return f'<h{level} id="{anchor}">{text}</h{level}>'

    def address_of(self, link, pages):
        if link.startswith("https://"):
            return link
        path, mark, anchor = link.partition("#")
        target = Path(os.path.normpath(self.source.parent / path)) if path else self.source
        if target in SERVED:
            return SERVED[target]
        if target not in pages or (anchor and anchor not in pages[target].headings):
            sys.exit(f"{self.source} links to {link}, which the manual does not have. Fix the link, then run: make pages")
        return pages[target].address + mark + anchor

    def write(self, contents):
        sections = "".join(f'<a href="#{anchor}">{text}</a>' for anchor, (level, text) in self.headings.items() if level == 2)
        outline = sections and f'<nav class="outline" aria-label="On this page"><h2>On this page</h2>{sections}</nav>'
        contents = contents.replace(f'"{self.address}"', f'"{self.address}" aria-current="page"')
        _, title = next(iter(self.headings.values()))
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.write_text(FRAME.format(title=title, body=self.body, contents=contents, outline=outline), encoding="utf-8")


def contents_of(index):
    """The headings of the first page, each with the links to pages below it."""
    parts = []
    for title, section in re.findall(r"<h2 [^>]*>(.*?)</h2>(.*?)(?=<h2|\Z)", index.body, re.DOTALL):
        links = re.findall(r'(<a href="/ui/[^>]*>)(.*?</a>)', section)
        parts += [f"<h2>{title}</h2>", *(tag + text[0].upper() + text[1:] for tag, text in links)]
    return "\n".join(parts)


def main():
    if not shutil.which("cmark-gfm"):
        sys.exit("The converter cmark-gfm is missing. Install it with: Deploy/install-packages.sh pages")
    names = {source: source.relative_to(DOCS).with_suffix("") for source in DOCS.rglob("*.md")} | {DOCS / "README.md": "index"}
    names |= {ROOT / f"{name}.md": name.lower() for name in ["SECURITY", "ARCHITECTURE", "HAZARDS"]}
    pages = {source: Page(source, name) for source, name in names.items()}
    for page in pages.values():
        page.body = re.sub(r'(?<=<a href=")[^"]*', lambda link: page.address_of(link[0], pages), page.body)
    contents = contents_of(pages[DOCS / "README.md"])
    shutil.rmtree(MANUAL, ignore_errors=True)
    for page in pages.values():
        page.write(contents)
    (MANUAL / "search-index.js").write_text(index_of({page.name: page.body for page in pages.values()}), encoding="utf-8")


main()
