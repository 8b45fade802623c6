"""The page of all commands, from the help that the program declares."""
import json
import re
import subprocess
import textwrap
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path
from typing import Any, Self

from layout import page, prose, table

# An option that at least this many commands have is described only once.
COMMON_FROM: int = 15
# The parser's own command, and one that only the program itself runs.
LEFT_OUT: list[str] = ["help", "play-rehearsal"]
INTRODUCTION: str = """\
`ovm COMMAND --help` and `man ovm` have the same texts. [The command line](command-line.md) explains pool files, output formats and exit
statuses."""


@dataclass(frozen=True)
class Argument:
    """An operand has no names."""

    names: tuple[str, ...]
    usage: str
    meaning: str
    values: tuple[str, ...]
    is_shown: bool

    @classmethod
    def read(cls, declared: dict[str, Any]) -> Self:
        names = tuple(("--" if name["kind"] == "long" else "-") + name["name"] for name in declared.get("names", []))
        # A name such as `bios|uefi` lists the values themselves.
        value = name if "|" in (name := declared.get("valueName", "")) else name.upper()
        if names:
            usage = ", ".join(names) + (f" {value}" if declared["kind"] == "option" else "")
        else:
            usage = value + "..." * declared["isRepeating"]
            usage = f"[{usage}]" if declared["isOptional"] else usage
        sentences = [declared.get("abstract", ""), declared.get("discussion", "")]
        if values := tuple(declared.get("allValues", [])):
            sentences.append(f"One of: {', '.join(values)}.")
        if default := declared.get("defaultValue"):
            sentences.append(f"Default: {default}.")
        if names and not declared["isOptional"]:
            sentences.append("Required.")
        return cls(names, usage, " ".join(sentences), values, declared["shouldDisplay"] and not {"--help", "--version"} & set(names))


@dataclass
class Command:
    path: str
    abstract: str
    discussion: str
    arguments: list[Argument]
    subcommands: dict[str, "Command"]

    @classmethod
    def of_program(cls, program: Path) -> "Command":
        return cls.read(json.loads(subprocess.check_output([program, "--experimental-dump-help"]))["command"])

    @classmethod
    def read(cls, declared: dict[str, Any]) -> "Command":
        return cls(
            " ".join([*declared.get("superCommands", []), declared["commandName"]]),
            declared.get("abstract", ""),
            declared.get("discussion", ""),
            [Argument.read(each) for each in declared.get("arguments", [])],
            {each["commandName"]: cls.read(each) for each in declared.get("subcommands", [])})

    def descendants(self) -> Iterator["Command"]:
        for name, command in self.subcommands.items():
            if name not in LEFT_OUT:
                yield command
                yield from command.descendants()


def argument_table(arguments: list[Argument]) -> str:
    return table(["argument", "meaning"], ([f"`{each.usage}`", prose(each.meaning)] for each in arguments)) if arguments else ""


def paragraphs(discussion: str) -> Iterator[str]:
    """Lines that begin with blanks are examples."""
    for paragraph in re.split(r"\n\s*\n", discussion):
        for is_example, lines in groupby(paragraph.splitlines(), lambda line: line.startswith(" ")):
            text = "\n".join(lines)
            yield f"```\n{textwrap.dedent(text)}\n```" if is_example else prose(text)


def section(command: Command, common: list[Argument]) -> Iterator[str]:
    shown = [each for each in command.arguments if each.is_shown]
    yield f"{'##' if command.path.count(' ') == 1 else '###'} `{command.path}`"
    yield prose(command.abstract)
    if operands := [each.usage for each in shown if not each.names]:
        yield f"Usage: `{' '.join([command.path, *operands])}`"
    yield from paragraphs(command.discussion)
    yield argument_table([each for each in shown if each not in common])
    if shared := [f"`{each.names[0]}`" for each in shown if each in common]:
        yield f"[Common options](#common-options): {', '.join(shared)}."


def commands(program: Path) -> str:
    shown = list(Command.of_program(program).descendants())
    counts = Counter(each for command in shown for each in command.arguments if each.names and each.is_shown)
    # The list below a command has only the name of an option. So one name has only one common meaning, the most frequent one.
    common = list({each.names: each for each, count in reversed(counts.most_common()) if count >= COMMON_FROM}.values())
    common.sort(key=lambda each: each.names)
    sections = (block for command in shown for block in section(command, common))
    nouns = ([f"[`{each.path}`](#{each.path.replace(' ', '-')})", prose(each.abstract)] for each in shown if each.path.count(" ") == 1)
    return page("All commands", INTRODUCTION, table(["command", "purpose"], nouns), "## Common options", argument_table(common), *sections)
