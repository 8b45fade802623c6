#!/usr/bin/env python3
"""Prints the worst ratios in the results of the benchmarks, and the goals that they miss.

usage: ratios.py FOLDER [--before FOLDER] [--count 10] [--only PATTERN]

A folder has the files that the benchmarks write with --json. `make bench` puts them into .build/bench. With --before, each row also has its
ratio from the files of the same names there, and a second table has the worst rows of that folder.

A ratio is the cost of ovm divided by the other cost: that of a plain tool, of a peer, or of ovm with a small input. So a larger one is
always worse, and a rate counts by its inverse. A time under 10 ms is not ranked, because nobody waits for it. --only searches the names.
"""
import argparse
import json
import math
import re
import sys
from pathlib import Path

LEAST_MILLISECONDS = 10


def row(what, unit, own, rival, other, goal="", is_reached=None):
    """One comparison, as all benchmarks store it. The unit of a rate ends with `/s`."""
    own, other = (float(f"{figure:.4g}") for figure in (own, other))
    return {"case": what, "unit": unit, "ovm": own, "rival": rival, "other": other, "goal": goal, "isReached": is_reached}


def bounded(what, unit, own, rival, other, most=None, least=None):
    """The goal is a limit for our figure, divided by the other one."""
    ratio = quotient(own, other)
    if most:
        return row(what, unit, own, rival, other, f"{ratio:.3g}, at most {most:g}", ratio <= most)
    if least:
        return row(what, unit, own, rival, other, f"{ratio:.3g}, at least {least:g}", ratio >= least)
    return row(what, unit, own, rival, other, f"{ratio:.3g}")


def quotient(one, other):
    return one / other if other else math.inf if one else 1


def show(rows):
    width = max((len(line["case"]) for line in rows), default=0)
    print(f"{'':<{width}} {'ovm':>9} {'other':>9}       {'the other one':<26} goal")
    for line in rows:
        reached = {True: "reached", False: "MISSED", None: ""}[line["isReached"]]
        print(f"{line['case']:<{width}} {line['ovm']:>9g} {line['other']:>9g} {line['unit']:<5} {line['rival']:<26} "
              f"{line['goal']} {reached}".rstrip())


def save(file, rows, **details):
    """Writes the results of one benchmark, if a file is named."""
    if file:
        Path(file).parent.mkdir(parents=True, exist_ok=True)
        Path(file).write_text(json.dumps({"comparisons": rows} | details, indent=2))


def read(folder, only=""):
    """Returns the rows by their names."""
    files = sorted(folder.glob("*.json"))
    if not files:
        sys.exit(f"{folder} has no results. Run `make bench`, or a benchmark with --json {folder}/NAME.json.")
    rows = {}
    for file in files:
        try:
            rows |= {(f"{file.stem}: {line['case']}", line["rival"]): line for line in json.loads(file.read_text())["comparisons"]}
        except (ValueError, KeyError, TypeError):
            sys.exit(f"{file} is no result of the present benchmarks. Delete the file, or run its benchmark again.")
    return {name: line for name, line in rows.items() if re.search(only, name[0])}


def cost(line):
    return quotient(line["other"], line["ovm"]) if line["unit"].endswith("/s") else quotient(line["ovm"], line["other"])


def worst(rows, count):
    felt = [name for name, line in rows.items() if line["ovm"] * {"ms": 1, "s": 1000}.get(line["unit"], math.inf) >= LEAST_MILLISECONDS]
    return sorted(felt, key=lambda name: -cost(rows[name]))[:count]


def table(title, names, columns):
    """Prints Markdown. `columns` has the rows of each set of results, by its heading."""

    def cell(line):
        return f"{cost(line):.3g} ({line['ovm']:g} against {line['other']:g} {line['unit']})" if line else "not measured"

    print(f"\n{title}\n\n| what | against | {' | '.join(columns)} |\n|---|---|{'---|' * len(columns)}")
    for name in names:
        print(f"| {' | '.join([*name, *(cell(rows.get(name)) for rows in columns.values())])} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--before", type=Path)
    parser.add_argument("--count", type=int, default=10)
    parser.add_argument("--only", default="")
    options = parser.parse_args()
    present = read(options.folder, options.only)
    columns = {"before": read(options.before, options.only), "after": present} if options.before else {"ratio": present}
    for heading, rows in columns.items():
        table(f"The worst of {len(rows)} ratios{f' {heading}' if options.before else ''}:", worst(rows, options.count), columns)
    if missed := [name for name, line in present.items() if line["isReached"] is False]:
        table("These miss their goals:", missed, columns)


if __name__ == "__main__":
    main()
