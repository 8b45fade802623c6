"""Compares the documents that tests invent with docs/reference/openapi.json. The pages rely on that file, so a fake answer must follow it."""
import json
from pathlib import Path

API = json.loads((Path(__file__).resolve().parents[3] / "docs/reference/openapi.json").read_text())
TYPES = {"object": dict, "array": list, "string": str, "integer": int, "number": (int, float), "boolean": bool}


def resolved(part):
    while "$ref" in part:
        _, _, group, name = part["$ref"].split("/")
        part = API["components"][group][name]
    return part


def merged(schema):
    """One schema with the fields of all parts of an `allOf`."""
    schema = dict(resolved(schema))
    for part in map(merged, schema.pop("allOf", [])):
        fields = part.get("properties", {}) | schema.get("properties", {})
        schema = part | schema | {"properties": fields, "required": part.get("required", []) + schema.get("required", [])}
    return schema


def differences(value, schema, place):
    """Lists missing fields, unknown fields, wrong types, and values outside an enumeration."""
    schema = merged(schema)
    if value not in schema.get("enum", [value]):
        yield f"{place} cannot be {value!r}"
    if not isinstance(value, TYPES.get(str(schema.get("type")), object)):
        yield f"{place} must have the type {schema['type']}"
    if isinstance(value, list):
        for element in value:
            yield from differences(element, schema.get("items", {}), f"{place}[]")
    if isinstance(value, dict) and (fields := schema.get("properties")):
        yield from (f"{place}.{name} is missing" for name in schema.get("required", []) if name not in value)
        for name, field in value.items():
            yield from differences(field, fields[name], f"{place}.{name}") if name in fields else [f"{place}.{name} is unknown"]


def checked(operation, status, document):
    """Returns the document if the operation can send it: `checked("POST /v1/vms", 201, {...})`."""
    method, path = operation.split()
    answers = API["paths"][path][method.lower()]["responses"]
    formats = resolved(answers.get(str(status)) or answers["default"])["content"]
    content = formats.get("application/json") or formats["application/problem+json"]
    found = sorted(set(differences(document, content["schema"], "answer")))
    assert not found, f"{operation}: {', '.join(found)}"
    return document
