#!/usr/bin/python3
"""Holds the sources against each release in Tests/Releases. It needs no build."""
import base64, json, lzma, unittest

import api, schema

RELEASES = sorted((schema.ROOT / "Tests/Releases").iterdir())
OPENAPI = (schema.ROOT / "docs/reference/openapi.json").read_text()


def lines(path):
    return (lzma.decompress(path.read_bytes()).decode() if path.suffix == ".xz" else path.read_text()).splitlines()


class Releases(unittest.TestCase):
    maxDiff = None

    def test_fields_and_words_stay(self):
        for release in RELEASES:
            self.assertEqual(list(schema.breaks(lines(release / "vocabulary.txt"), schema.vocabulary())), [], release.name)

    def test_api_stays(self):
        for release in RELEASES:
            released = json.loads("".join(lines(release / "openapi.json.xz")))
            self.assertEqual(list(api.Comparison(released, json.loads(OPENAPI)).breaks()), [], release.name)

    def test_warnings_have_one_shape(self):
        for name, document in json.loads(OPENAPI)["components"]["schemas"].items():
            if warnings := document.get("properties", {}).get("warnings"):
                shape = "ConfigurationWarning" if name in ("Machine", "MachineCreated", "NextStart") else "Finding"
                self.assertEqual(warnings["items"], {"$ref": f"#/components/schemas/{shape}"}, name)

    def test_each_field_has_a_record(self):
        present = schema.Schema()
        for release in RELEASES:
            missing = {line.split()[1] for line in lines(release / "vocabulary.txt") if line.startswith("field ")}
            for kind, data in (line.split(" ") for line in lines(release / "samples.xz") + lines(release / "logs.xz")[-1:]):
                missing -= present.used(present.parse(kind, base64.b64decode(data)))
            self.assertEqual(sorted(missing), [], "Add these fields to samples.txt, and run `make freeze` again.")


class PlantedChanges(unittest.TestCase):
    def test_words(self):
        source = 'enum A: String {\n    // case no\n    case a, b = "c-d",\n        `e`\n}\nenum B: Int { case f = 4, g }\nMessage(code: "h")'
        self.assertEqual(list(schema.words(source)), ["code h", "word A a", "word A c-d", "word A e", "word B f=4", "word B g=5"])

    def test_vocabulary(self):
        field = "field Uuid.high 1 single fixed64"
        self.assertIn(field, schema.Schema().fields())
        for present, count in [([field, "version f 1", "code new"], 0), ([field, "version f 1", "word A new"], 1),
                               ([field, "version f 2", "word A new"], 0), ([field.replace("1", "3"), "version f 2"], 1)]:
            self.assertEqual(len(list(schema.breaks([field, "version f 1"], present))), count, present)

    def test_minimum_format(self):
        releases = [["field A.old 1", "version newestFormat 1"], ["field A.old 1", "field A.new 2", "version newestFormat 2"]]
        for fields, minimum_format, found in ({"A.old"}, 1, []), ({"A.old", "A.new"}, 1, ["A.new"]), ({"A.new"}, 2, []):
            self.assertEqual(schema.too_new(fields, minimum_format, releases), found)

    def test_api(self):
        def document(request, answer, parameters=(), path="/a"):
            def body(name):
                return {"content": {"application/json": {"schema": {"allOf": [{"$ref": f"#/components/schemas/{name}"}]}}}}
            post = {"parameters": parameters, "requestBody": body("In"), "responses": {"200": body("Out")}}
            return {"paths": {path: {"post": post}}, "components": {"securitySchemes": {}, "schemas": {"In": request, "Out": answer}}}

        def is_broken(old, new):
            return any(api.Comparison(old, new).breaks())

        named = {"properties": {"description": {"type": "string"}}}
        for old, new, of_request, of_answer in [
            ({"description": "a"}, {"description": "b"}, False, False), ({}, named, False, False), (named, {}, True, True),
            (named, {"properties": {"description": {"type": "integer"}}}, True, True),
            ({}, {"required": ["a"]}, True, False), ({"required": ["a"]}, {}, False, True),
            ({"enum": ["a"]}, {"enum": ["a", "b"]}, False, False), ({"enum": ["a"]}, {"enum": ["b"]}, True, True),
            ({"maximum": 2}, {"maximum": 3}, False, False), ({"items": {"minimum": 0}}, {"items": {"minimum": 1}}, True, True),
            ({}, {"pattern": "a"}, True, False), ({}, {"not": {}}, True, True), ({"pattern": "a"}, {"pattern": "a|b"}, True, True),
            ({"pattern": "^((a)(,(a))*)?$"}, {"pattern": "^((a|b)(,(a|b))*)?$"}, False, False),
            ({"pattern": "^((a|b)(,(a|b))*)?$"}, {"pattern": "^((a|c)(,(a|c))*)?$"}, True, True),
        ]:
            self.assertEqual(is_broken(document(old, {}), document(new, {})), of_request, (old, new))
            self.assertEqual(is_broken(document({}, old), document({}, new)), of_answer, (old, new))
        self.assertTrue(is_broken(document({}, {}), document({}, {}, path="/b")))
        for is_required in True, False:
            self.assertEqual(is_broken(document({}, {}), document({}, {}, [{"in": "query", "name": "a", "required": is_required}])), is_required)


if __name__ == "__main__":
    unittest.main()
