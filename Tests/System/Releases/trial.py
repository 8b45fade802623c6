#!/usr/bin/env python3
"""Builds a program with the next data format, in which the renaming of a server counts as a new command.

usage: trial.py .build/release OUTPUT

It compiles only a copy of the executable's module, with TrialCoding as the coder. It takes all other modules and the compiler's options
from the finished build. A change of `newestFormat` would compile everything again.
"""
import json, re, shlex, subprocess, sys, tempfile
from pathlib import Path

# The options of SwiftPM that write into the build or cost time, with the number of their values.
DROPPED = {"-emit-dependencies": 0, "-emit-module": 0, "-emit-module-path": 1, "-output-file-map": 1, "-index-store-path": 1, "-o": 1,
           "-num-threads": 1, "-incremental": 0, "-enable-batch-mode": 0, "-serialize-diagnostics": 0, "-parseable-output": 0, "-O": 0}
CODER = "stored: stored, coder: WirePoolCoding()"


def step(build, mark):
    """The command of SwiftPM's plan that has this option, with the files that it reads."""
    plan = re.findall(r'args: (\[.*"-module-name","ovm",.*)', build.with_suffix(".yaml").read_text())
    words = next(words for words in map(json.loads, plan) if mark in words)
    command = []
    while words:
        word = words.pop(0)
        if word in DROPPED:
            del words[:DROPPED[word]]
        elif word.startswith("@"):
            files = shlex.split(Path(word[1:]).read_text())
        else:
            command.append(word)
    return command, files


def main(build, output):
    with tempfile.TemporaryDirectory() as folder:
        command, sources = step(build, "-c")
        [original] = [source for source in sources if CODER in Path(source).read_text()]
        changed = Path(folder, Path(original).name)
        changed.write_text(Path(original).read_text().replace(CODER, CODER.replace("WirePool", "Trial")))
        sources.remove(original)
        sources += [changed, Path(__file__).with_name("TrialCoding.swift")]
        subprocess.run([*command, *sources, "-whole-module-optimization", "-o", f"{folder}/ovm.o"], check=True)
        command, objects = step(build, "-emit-executable")
        objects = [each for each in objects if Path(each).parent.name != "ovm.build"]
        subprocess.run([*command, f"{folder}/ovm.o", *objects, "-o", output], check=True)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), sys.argv[2])
