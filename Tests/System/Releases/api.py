"""Finds the changes of an OpenAPI document that break a client of the former one. A change that no rule allows counts as a break."""

import re

PROSE = {"description", "summary", "example", "examples", "deprecated", "tags"}
LOWER = {"minimum", "minLength", "minItems"}
UPPER = {"maximum", "maxLength", "maxItems"}
LIMITS = LOWER | UPPER | {"enum", "pattern", "uniqueItems", "propertyNames"}
# The keys of these objects are names, and more of them may come.
TABLES = {"properties", "responses", "content", "headers"}
REQUEST = {"parameters", "requestBody"}
# The pattern of words with commas between them. It is an enum in another form.
WORD_LIST = re.compile(r"\^\(\(([a-z|-]+)\)\(,\(\1\)\)\*\)\?\$")


class Comparison:
    def __init__(self, old, new):
        self.old = old
        self.new = new
        self.seen = set()

    def breaks(self):
        yield from self.table(*(each["components"]["securitySchemes"] for each in (self.old, self.new)), "securitySchemes", True)
        yield from self.value("security", self.old.get("security"), self.new.get("security"), "security", True)
        for path, methods in self.old["paths"].items():
            yield from self.table(methods, self.new["paths"].get(path, {}), path, False)

    def table(self, old, new, place, is_request):
        for name in old:
            if name in new:
                yield from self.object(old[name], new[name], f"{place} {name}", is_request)
            else:
                yield f"{place}: {name} is gone"

    def object(self, old, new, place, is_request):
        for key in sorted((old.keys() | new.keys()) - PROSE):
            yield from self.value(key, old.get(key), new.get(key), place, is_request or key in REQUEST)

    def value(self, key, old, new, place, is_request):
        if key == "$ref" and old == new:
            name = old.split("/")[-1]
            if (name, is_request) not in self.seen:
                self.seen.add((name, is_request))
                yield from self.object(*(each["components"]["schemas"][name] for each in (self.old, self.new)), name, is_request)
        elif key == "parameters":
            old, new = ({f"{each['in']} {each['name']}": each for each in listed or []} for listed in (old, new))
            yield from self.table(old, new, place, True)
            yield from (f"{place}: {name} is required" for name in new.keys() - old.keys() if new[name].get("required"))
        elif key in TABLES:
            yield from self.table(old or {}, new or {}, place, is_request)
        elif isinstance(old, dict) and isinstance(new, dict):
            yield from self.object(old, new, place, is_request)
        elif key in ("allOf", "anyOf") and old and new and len(old) == len(new):
            yield from self.table(dict(enumerate(old)), dict(enumerate(new)), place, is_request)
        elif old != new and not is_allowed(key, old, new, is_request):
            yield f"{place}: {key} was {old}, and is {new}"


def is_allowed(key, old, new, is_request):
    """A server may accept more, and promise more. An answer may have new words, and its limits grow with those of the requests."""
    if key == "required":
        old, new = ({each} if each is True else set(each or []) for each in (old, new))
        return new <= old if is_request else old <= new
    if key == "requestBody":
        return old is None and not new.get("required")
    if key not in LIMITS:
        return False
    if old is None or new is None:
        return new is None if is_request else old is None
    if key == "enum":
        return set(old) <= set(new)
    if key == "pattern" and all(lists := [WORD_LIST.fullmatch(each) for each in (old, new)]):
        return is_allowed("enum", *(each[1].split("|") for each in lists), is_request)
    return key in LOWER and new < old or key in UPPER and new > old
