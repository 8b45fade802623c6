"""Finds the links and the commands in a document that lead nowhere."""
import html
import re
import subprocess
from functools import cache
from urllib.parse import unquote

# A command ends at a sign of the shell, or where two blanks begin its explanation.
COMMAND = re.compile(r"""(?:^|(?<=[\s(`'"])|(?<=/usr/bin/)|(?<=\./))ovm +(?=[a-z-])(.*?)(?=  | [>#&]| <+ |\$\(|[)`]|$)""")
# After these words, `ovm` is a package, an account, a part of a name or a part of a comment.
NO_COMMAND = re.compile(r"""((apt(-get|-mark)?|dpkg) .*|-user |bug in |-key "|(^|\s)# .*)$""")


@cache
def rendered(path):
    return subprocess.check_output(["cmark-gfm", "--extension", "table", path], text=True)


def anchors(path):
    """As on GitHub, a repeated heading gets a number."""
    found = []
    for heading in re.findall(r"<h\d>(.*?)</h\d>", rendered(path)):
        plain = re.sub(r"[^\w -]", "", html.unescape(re.sub(r"<[^>]+>", "", heading)).lower()).replace(" ", "-")
        found.append(next(name for name in (plain, *(f"{plain}-{count}" for count in range(1, 99))) if name not in found))
    return found


def broken_links(path):
    for link in re.findall(r'<(?:a href|img src)="([^"]*)"', rendered(path)):
        if re.match(r"(https?|mailto):", link):
            continue
        name, _, anchor = unquote(html.unescape(link)).partition("#")
        target = path.parent / name if name else path
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield link


def commands(path):
    """The words after `ovm` in all code of a document."""
    for code in re.findall(r"(?s)<code[^>]*>(.*?)</code>", rendered(path)):
        text = re.sub(r" *\\\n *", " ", html.unescape(code))
        for line in re.split(r"\n|;|&&| \| ", text):
            line = re.sub(r"^\s*(sudo )?\.build/\w+/ovm", "ovm", line)
            for found in COMMAND.finditer(line):
                if not NO_COMMAND.search(line[:found.start()]):
                    yield re.sub(r"\"[^\"]*\"|'[^']*'", "TEXT", found[1]).strip("\"'").split()


def is_known(words, command):
    """Whether the program has these subcommands, options and values. A word in capitals stands for any subcommand."""
    options = []
    for position, word in enumerate(words):
        if re.match(r"\[?--?[a-zA-Z]", word):
            options.append(word.strip("[],.").split("=")[0])
        elif not command.subcommands or (position > 0 and words[position - 1] in ("--pool", "-o")):
            continue
        elif word in command.subcommands:
            command = command.subcommands[word]
        else:
            return word.isupper() or word in ("...", "…")
    for name, value in zip(words, words[1:], strict=False):
        allowed = [each.values for each in command.arguments if name in each.names and each.values]
        if allowed and re.fullmatch(r"[a-z][\w-]*", value) and value not in allowed[0]:
            return False
    takers = [command, *command.descendants()]
    return set(options) <= {"--generate-completion-script", *(name for each in takers for one in each.arguments for name in one.names)}


def unknown_commands(path, root):
    return [" ".join(["ovm", *words]) for words in commands(path) if not is_known(words, root)]
