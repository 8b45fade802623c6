"""The pages of metrics, alerts, events and agent.json, from their declarations in Swift. A declaration without its text is an error."""
import re
from collections.abc import Iterator
from functools import cache
from itertools import groupby
from pathlib import Path

from layout import page, prose, table

ROOT: Path = Path(__file__).resolve().parents[2]
COMMENT: str = r"((?:^ *///.*\n)*)"
# These messages are parts of the texts of alerts.
PARTS_OF_ALERTS: set[str] = {"alertNames", "alertServerEffects"}


class Undeclared(Exception):
    """The sources lack something that a page needs."""


@cache
def sources() -> dict[str, str]:
    return {str(path.relative_to(ROOT)): path.read_text() for path in sorted((ROOT / "Sources").rglob("*.swift"))}


def text_of(comment: str, name: str) -> str:
    if not comment:
        raise Undeclared(f"`{name}` has no comment. The manual shows that comment, so add one.")
    return prose(comment.replace("///", ""))


def metrics() -> str:
    rows = []
    for name, source in sources().items():
        found = re.findall(r'MetricFamily\(\s*"(\w+)",\s*\.(\w+)(?:\([^)]*\))?,\s*"([^"\\]+)"\s*\)', source)
        if len(found) != len(re.findall(r"MetricFamily(?:\(|\.init| = \.init)", source)):
            raise Undeclared(f"{name} declares a metric whose name or help is no plain string.")
        rows += [[f"`{metric}`", kind, prose(meaning)] for metric, kind, meaning in found]
    blocks = []
    for prefix, members in groupby(sorted(rows), lambda row: re.sub(r"`(process|ovm_[a-z]+?)s?[_`].*", r"\1", row[0])):
        blocks += [f"## `{prefix}`", table(["metric", "type", "meaning"], members)]
    introduction = """\
Each server has these metrics at `/metrics`. [Monitor a pool](../how-to/monitoring.md#prometheus) sets up Prometheus.
A histogram has three series, whose names end with `_bucket`, `_sum` and `_count`."""
    return page("All metrics", introduction, *blocks)


def alert_wordings() -> dict[str, str]:
    """The words of each message, with its arguments in capitals. PoolMessagesTests holds that file against the program."""
    lines = re.findall(r"(?m)^([\w-]+): (.*)", (ROOT / "Tests/PoolMessagesTests/Golden/messages.txt").read_text())
    plain = {code: re.sub(r" and <rest> more|<effects>", "", words) for code, words in lines}
    return {code: re.sub(r"<(\w+)>", lambda argument: argument[1].upper(), words) for code, words in plain.items()}


def check_findings(holds: dict[str, str], messages: set[str]) -> None:
    """Holds the comments of the alerts against each file that finds their causes."""
    for path, source in sources().items():
        if not re.search(r"\bAlertFinding\b|\.finding\(", source):
            continue
        named = set(re.findall(r"\.(\w+)", source)) & messages
        if missing := sorted(name for name in named - set(holds) - PARTS_OF_ALERTS if name.startswith("alert")):
            raise Undeclared(f'The message `{missing[0]}` needs a comment such as "Alert after 20 s: CAUSE." or "Alert at once: CAUSE."')
        stated = re.findall(r"(\d+) (s|min)\b", " ".join(holds.get(name, "") for name in named))
        used = re.findall(r"\.seconds\((\d+)\)", " ".join(re.findall(r"\bhold\b.*", source)))
        if unstated := set(map(int, used)) - {int(number) * (60 if unit == "min" else 1) for number, unit in stated}:
            raise Undeclared(f"{path} has a hold time of {min(unstated)} s, which the comment of none of its alerts names.")


def alerts() -> str:
    messages = "".join(source for name, source in sources().items() if "/PoolModel/Messages/" in name)
    wordings = alert_wordings()
    rows = {}
    declaration = r"static let (\w+)(?:: Message)? = Message\("
    for comment, name, code in re.findall(rf'(?m){COMMENT} *package {declaration}\s*code: "([\w-]+)"', messages):
        if parts := re.fullmatch(r"Alert (?:at once|after ([^:]+)): (.*)\.", " ".join(comment.replace("///", "").split())):
            rows[name] = [f"`{code}`", prose(parts[2]), parts[1] or "none", prose(wordings[code])]
    check_findings({name: row[2] for name, row in rows.items()}, set(re.findall(declaration, messages)))
    introduction = """\
A cause must last for its hold time. So a restart of an agent, or a short fault, sends nothing. A server that shuts down in order may be
away for 30 minutes, and there are [further exceptions](../how-to/alerts.md#the-causes).

Each message is one example: the real one has the sentences that apply. Words in capitals stand for names, numbers and further sentences.
[Get alerts by mail or in a chat](../how-to/alerts.md) explains the severities, and how to mute an alert."""
    return page("All alerts", introduction, table(["`code`", "cause", "hold time", "message and remedy"], sorted(rows.values())))


def events() -> str:
    source = sources()["Sources/Core/PoolModel/PoolEvent.swift"].split("enum PoolEventKind")[1].split("\n}")[0]
    cases = re.findall(rf'(?m){COMMENT} *case \w+ = "(.*)"$', source)
    if len(cases) != len(re.findall(r"(?m)^ *case ", source)):
        raise Undeclared("Each case of `PoolEventKind` needs a line of its own, with its word as a string.")
    rows = sorted([f"`{kind}`", text_of(comment, kind)] for comment, kind in cases)
    introduction = """\
Each event has one of these kinds. The words stay the same in later releases. `ovm event ls` shows the events, and
[Monitor a pool](../how-to/monitoring.md) explains how to filter and follow them."""
    return page("All events", introduction, table(["kind", "meaning"], rows))


def keys(source: str, depth: int, prefix: str) -> Iterator[list[str]]:
    """The stored properties of a struct, and those of the structs in it."""
    words = {"String": "text", "HypervisorKind": "text", "Int": "number", "UInt64": "number", "String: String": "object"}
    stored = rf"(?m){COMMENT}^ {{{4 * depth}}}(?:(?!static)[\w()]+ )*(?:var|let) (\w+):? ?([^{{\n]*)$"
    for comment, name, kind in re.findall(stored, source):
        bare = kind.strip("[]? ")
        inner = re.search(rf"(?ms)^    package struct {re.escape(bare)}\b.*?^    }}", source)
        if not inner and bare not in words:
            raise Undeclared(f"The key `{name}` of agent.json has a type that {Path(__file__).name} cannot describe. Add it there.")
        is_list = kind.startswith("[") and ":" not in kind
        shape = ("list of " if is_list else "") + words.get(bare, "object") + "s" * is_list
        yield [f"`{prefix}{name}`", shape, "no" if "?" in kind else "yes", text_of(comment, name)]
        if inner:
            yield from keys(inner[0], depth + 1, f"{prefix}{name}{'[]' * is_list}.")


def agent_json() -> str:
    source = sources()["Sources/Adapters/ServerEnvironment/AgentConfiguration.swift"].split("struct AgentConfiguration")[1]
    introduction = """\
Each server has this file in its data directory, usually `/var/lib/ovm`. `ovm pool bootstrap` and `ovm pool join` write it. After a change,
run `systemctl restart ovm-agent` on that server. Its virtual machines keep running.

The required keys are the identity of the server. Change its addresses with `ovm agent set-address`, and leave the other ones alone."""
    return page("The keys of agent.json", introduction, table(["key", "type", "required", "meaning"], keys(source, 1, "")))
