#!/usr/bin/env python3
"""Packs the web UI into Sources/WebUI/packed/archive, which becomes part of the program (Sources/C/CPages).

The archive has the digest of everything in its first line. Then follows a line for each file with its path, its digest, its size, and its
size after compression. After an empty line come the contents, plain and compressed. PackedPages.swift reads it."""
import gzip
import hashlib
import os
import subprocess
import sys
from pathlib import Path

PAGES = Path(__file__).resolve().parent
PACKED = PAGES / "packed"
# The browser asks for these files. Each gets everything that it imports, because 30 requests would delay the first picture.
ENTRIES = ["base/app.js", "base/feed-worker.js", "style/all.css", "base/theme.js", "style/manual.css", "components/manual-field.js"]
# Only the screens that need these large libraries load them.
LATE = ["parts/novnc.js", "parts/qrcode.js", "parts/xterm.js"]
OTHERS = ["index.html", "icon.svg", "parts/xterm.css", *(f"parts/Inter-{weight}.woff2" for weight in ("Regular", "Medium", "SemiBold"))]
OTHERS += ["manual/search-index.js"]


def join(entry):
    """Returns a file together with all that it imports. The names of functions stay, so that error messages are readable."""
    options = ["--bundle", "--format=esm", "--minify-whitespace", "--charset=utf8", "--log-level=warning", "--external:*.woff2"]
    command = [PAGES / "parts" / "esbuild", entry, *options, *(f"--external:*/{name}" for name in LATE)]
    done = subprocess.run(command, cwd=PAGES, stdout=subprocess.PIPE)
    if done.returncode:
        sys.exit(f"Sources/WebUI/{entry} cannot be packed. Fix the error above, then run: make pages")
    return done.stdout


def digest(data):
    return hashlib.sha256(data).hexdigest()[:16]


def main():
    if not (PAGES / "parts" / "esbuild").exists():
        sys.exit("The libraries of the web UI are missing. Fetch them with Sources/WebUI/fetch-parts.sh.")
    files = {name: join(name) for name in ENTRIES} | {name: (PAGES / name).read_bytes() for name in LATE + OTHERS}
    files |= {str(page.relative_to(PAGES)): page.read_bytes() for page in sorted(PAGES.glob("manual/**/*.html"))}
    whole = digest(b"".join(f"{name} {digest(data)}\n".encode() for name, data in files.items()) + Path(__file__).read_bytes())
    header = f'#define OVM_PAGES_DIGEST "{whole}"\n'
    known = PACKED / "digest.h"
    if known.exists() and known.read_text() == header:
        return
    # With the digest in their address, browsers can keep the files for ever.
    files["index.html"] = files["index.html"].replace(b"/ui/assets/", f"/ui/assets/{whole}/".encode())
    lines, contents = [whole], []
    for name, data in files.items():
        compressed = gzip.compress(data, 9, mtime=0)
        lines.append(f"{name} {digest(data)} {len(data)} {len(compressed)}")
        contents += [data, compressed]
    PACKED.mkdir(exist_ok=True)
    (PACKED / "archive").write_bytes("\n".join([*lines, "", ""]).encode() + b"".join(contents))
    known.write_text(header)
    os.utime(PAGES.parent / "C" / "CPages" / "pages.c")


main()
