"""The pages use each operation, query parameter and request field of the API, or api_gaps.txt says why they do not."""
import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

HERE = Path(__file__).parent
PAGES = HERE.parents[2] / "Sources/WebUI"
DOCUMENT = json.loads((HERE.parents[2] / "docs/reference/openapi.json").read_text())


def fields(schema):
    """The optional fields of a schema, with dots for those of nested objects. The type check demands the required ones."""
    if "$ref" in schema:
        yield from fields(DOCUMENT["components"]["schemas"][schema["$ref"].split("/")[-1]])
    for inner in [*schema.get("allOf", []), *schema.get("anyOf", []), *schema.get("oneOf", []), *filter(None, [schema.get("items")])]:
        yield from fields(inner)
    for name, inner in schema.get("properties", {}).items():
        if name not in schema.get("required", []):
            yield name
        yield from (f"{name}.{field}" for field in fields(inner))


def offered():
    """Maps each item of the API to the item that contains it."""
    items = {}
    for path, operations in DOCUMENT["paths"].items():
        for method, operation in operations.items():
            name = f"{method.upper()} {re.sub(r'{[^}]+}', '{}', path)}"
            items[name] = None
            items |= {f"{name} ?{one['name']}": name for one in operation.get("parameters", []) if one["in"] == "query"}
            body = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
            items |= {f"{name} {field}": f"{name} {field.rpartition('.')[0]}".strip() for field in fields(body)}
    return items


def excuses():
    """The items of api_gaps.txt. Each paragraph has items, and then their reason as indented lines."""
    found = []
    for paragraph in (HERE / "api_gaps.txt").read_text().split("\n\n"):
        lines = [line for line in paragraph.splitlines() if not line.startswith("#")]
        assert not lines or (lines[-1].startswith("  ") and not lines[0].startswith(" ")), f"items or their reason are missing: {lines}"
        for method, path, *names in (line.split() for line in lines if not line.startswith(" ")):
            found += [f"{method} {path} {name}" for name in names] or [f"{method} {path}"]
    return found


def covers(excuse, gap):
    return excuse == gap or (excuse.startswith("* * ") and gap.endswith(excuse[3:]))


@pytest.fixture(scope="module")
def gaps():
    """The unused items. The parts of an unused item do not count."""
    compiler = shutil.which("tsc")
    assert compiler, "tsc is missing: run `Deploy/install-packages.sh types`"
    subprocess.run([PAGES / "types/generate.py"], check=True)
    used = set(json.loads(subprocess.run(["node", HERE / "api_usage.js", compiler, PAGES], check=True, stdout=subprocess.PIPE).stdout))
    items = offered()
    return [item for item, whole in items.items() if item not in used and (whole is None or whole in used or whole not in items)]


def test_each_gap_has_a_reason(gaps):
    known = excuses()
    unexplained = [gap for gap in gaps if not any(covers(excuse, gap) for excuse in known)]
    assert not unexplained, "Use these in the pages, or give a reason in api_gaps.txt:\n" + "\n".join(unexplained)


def test_each_reason_has_a_gap(gaps):
    stale = [excuse for excuse in excuses() if not any(covers(excuse, gap) for gap in gaps)]
    assert not stale, "The pages use these, or the API lacks them. Delete them from api_gaps.txt:\n" + "\n".join(stale)
