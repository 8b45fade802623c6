#!/usr/bin/env python3
"""seeds.py FOLDER: writes the example of each operation in the OpenAPI document, and variants with boundary values in each field."""
import hashlib
import json
import re
import sys
import urllib.parse
from pathlib import Path

DOCUMENT = json.loads((Path(__file__).resolve().parents[5] / "docs/reference/openapi.json").read_text())
NUMBERS = [0, -1, 2**31, 2**44, 2**63 - 1, -(2**63), 2**64 - 1]
# The objects that RequestFuzz.swift makes. The first machine is off, and the second one runs.
NAMES = {"vms": ["web01", "web02"], "volumes": ["data"], "templates": ["base"], "accounts": ["anna"], "groups": ["shop"],
         "servers": ["alpha"], "repositories": ["main"], "rules": ["apart"], "networks": ["lan"], "snapshots": ["before"], "disks": ["xvda"]}
INTERFACES = ["bridge=xenbr0,rate=500Mb/s@40ms,mtu=1500,devid=1,vlan=7", "rate=500000000Gb/s@4000s"]
CONFIGURATION = """name = "new"\ntype = "hvm"\nmemory = 512\nmaxmem = 1024\nvcpus = 1\nmaxvcpus = 2\nvideoram = 16\nshadow_memory = 8
cpu_weight = 256\ncap = 50\ncpus = "0-3"\nvnc = 1\nvncdisplay = 1\nrtc_timeoffset = 1\nmmio_hole = 512
vif = ["bridge=xenbr0,rate=10Mb/s@50ms"]\ndisk = [",raw,xvdc,r,cdrom"]\n"""
OWN_EXAMPLES = {"attachInterface": [{"interface": text} for text in INTERFACES], "createMachine": [{"configuration": CONFIGURATION}],
                "explainConfiguration": [{"configuration": CONFIGURATION}]}


def resolved(schema):
    while "$ref" in schema or "anyOf" in schema:
        schema = DOCUMENT["components"]["schemas"][schema["$ref"].split("/")[-1]] if "$ref" in schema else schema["anyOf"][0]
    return schema


def variants(value):
    """Yields the value with one number replaced by a boundary, also within a text."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from (value | {key: changed} for changed in variants(inner))
    elif isinstance(value, list):
        yield from ([changed] for inner in value[:1] for changed in variants(inner))
    elif isinstance(value, str):
        for found in re.finditer(r"(?<![A-Za-z\d])\d+", value):
            yield from (value[:found.start()] + str(number) + value[found.end():] for number in (0, 2**31, 2**44, 2**63 - 1))
    elif isinstance(value, int) and not isinstance(value, bool):
        yield from NUMBERS


def bodies(operation):
    """The example, each of its fields alone, and each number that it lacks."""
    content = operation.get("requestBody", {}).get("content", {}).get("application/json")
    if not content:
        return [None]
    example, schema = content["example"], resolved(content["schema"])
    found = [example] + OWN_EXAMPLES.get(operation["operationId"], [])
    if isinstance(example, dict):
        least = {key: example[key] for key in schema.get("required", []) if key in example}
        found += [least] + [least | {key: value} for key, value in example.items()]
        found += [least | {key: 1} for key, field in schema["properties"].items() if "integer" in resolved(field).get("type", "")]
    return found + [changed for body in found[1:] or found for changed in variants(body)]


def targets(path, operation):
    paths = [path]
    queries = [""]
    for parameter in operation["parameters"]:
        name, example = parameter["name"], parameter.get("example")
        if parameter["in"] == "path":
            values = NAMES.get(path.split("/{" + name + "}")[0].split("/")[-1], [example])
            paths = [each.replace("{" + name + "}", urllib.parse.quote(str(value))) for each in paths for value in values]
        elif parameter["in"] == "query":
            queries += ["?" + urllib.parse.urlencode({name: str(value).lower()}) for value in [example, *variants(example)]]
    return [each + query for each in paths for query in queries]


for path, methods in DOCUMENT["paths"].items():
    for method, operation in methods.items():
        account = "ulla" if operation.get("x-least-role") == "user" else "admin"
        for target in targets(path, operation):
            for body in bodies(operation):
                text = f"{account} {method.upper()} {target}\n{'' if body is None else json.dumps(body)}".encode()
                (Path(sys.argv[1]) / hashlib.sha1(text).hexdigest()).write_bytes(text)
