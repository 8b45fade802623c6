#!/usr/bin/env python3
"""Writes api.d.ts beside this file: the documents and the operations of docs/reference/openapi.json as types of TypeScript."""
import json
import re
from pathlib import Path

HERE = Path(__file__).resolve().parent
PLAIN = {"string": "string", "integer": "number", "number": "number", "boolean": "boolean", "null": "null"}


def members(properties, required):
    fields = (f"{json.dumps(name)}{'' if name in required else '?'}: {type_of(schema)}; " for name, schema in properties.items())
    return "{ " + "".join(fields) + "}"


def type_of(schema):
    """Returns the type for a JSON schema. A schema without a type becomes `unknown`, so that no screen can read a field of it."""
    if "$ref" in schema:
        return schema["$ref"].split("/")[-1]
    if "enum" in schema:
        return " | ".join(json.dumps(value) for value in schema["enum"])
    if "properties" in schema:
        return members(schema["properties"], schema.get("required", []))
    for word, sign in (("allOf", " & "), ("anyOf", " | "), ("oneOf", " | ")):
        if word in schema:
            return sign.join(f"({type_of(part)})" for part in schema[word])
    kind = schema.get("type")
    if isinstance(kind, list):
        return " | ".join(type_of(schema | {"type": one}) for one in kind)
    if kind == "array":
        return f"Array<{type_of(schema.get('items', {}))}>"
    if kind == "object":
        values = schema.get("additionalProperties")
        return f"{{ [name: string]: {type_of(values) if isinstance(values, dict) else 'unknown'} }}"
    return PLAIN.get(kind, "unknown")


def content_type(messages, otherwise):
    """Returns the union of the bodies of these requests or responses. Event streams do not count, because `request` reads none."""
    bodies = [body for message in messages for media, body in message.get("content", {}).items() if media != "text/event-stream"]
    return " | ".join(sorted({f"({type_of(body.get('schema', {}))})" for body in bodies})) or otherwise


def operation_type(operation):
    query = {parameter["name"]: parameter["schema"] for parameter in operation.get("parameters", []) if parameter["in"] == "query"}
    body = content_type([operation.get("requestBody", {})], "never")
    answer = content_type([response for status, response in operation["responses"].items() if status.startswith("2")], "unknown")
    return f"{{ query: {members(query, []) if query else 'never'}; body: {body}; answer: {answer} }}"


def main():
    document = json.loads((HERE / "../../../docs/reference/openapi.json").read_text())
    lines = ["// generate.py writes this file. Do not edit it.", "declare namespace API {"]
    lines += [f"  type {name} = {type_of(schema)};" for name, schema in document["components"]["schemas"].items()]
    lines.append("  interface Operations {")
    for method in ("get", "post", "put", "patch", "delete"):
        lines.append(f"    {method.upper()}: {{")
        for path, operations in document["paths"].items():
            if path.startswith("/v1/") and method in operations:
                # `part()` in api.js has the type "{}", so a path that the pages put together has the type of this key.
                key = re.sub(r"\{\w+\}", "{}", path.removeprefix("/v1"))
                lines.append(f"      {json.dumps(key)}: {operation_type(operations[method])};")
        lines.append("    };")
    (HERE / "api.d.ts").write_text("\n".join([*lines, "  }", "}", ""]))


main()
