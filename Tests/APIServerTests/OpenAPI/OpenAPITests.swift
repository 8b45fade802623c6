import APIDocuments
import Foundation
import MachineLifecycle
import Placement
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolViews

@Suite("The OpenAPI document")
struct OpenAPITests {
    private func document() throws -> [String: Any] {
        try #require(try JSONSerialization.jsonObject(with: Data(OpenAPIDocument.text.utf8)) as? [String: Any])
    }

    /// The name of a route in the format of the document.
    private func line(_ method: String, _ path: String, _ identifier: String) -> String {
        "\(method) \(path.replacing("...}", with: "}")) \(identifier)"
    }

    @Test("describes each key of each object once, and no other key")
    func describesFields() {
        for (name, object) in OpenAPIDocument.objects {
            #expect(object.notes.fields.map(\.key).sorted() == object.properties.map(\.name).sorted(), "\(name)")
            for text in [object.notes.summary] + object.notes.fields.map(\.description) { #expect(text.hasSuffix("."), "\(name)") }
        }
    }

    @Test("gives each integer of a request its range")
    func boundsIntegers() {
        for (name, object) in OpenAPIDocument.sentObjects {
            for property in object.properties { #expect(property.schema.json != OpenAPISchema.integer.json, "\(name).\(property.name)") }
        }
    }

    @Test("allows null and refuses unknown keys also in the inner objects of a request")
    func describesInnerObjects() throws {
        let validator = SchemaValidator(document: try document())
        let schema: [String: Any] = ["$ref": "#/components/schemas/StorageSource"]
        let absent: [String: Any] = ["address": "nfs://nas/vms", "user": NSNull()]
        let unknown: [String: Any] = ["address": "nfs://nas/vms", "usr": "anna"]

        #expect(validator.mismatches(absent, schema).isEmpty)
        #expect(validator.mismatches(unknown, schema).count == 1)
    }

    @Test(
        "allows the same addresses of devices as the pool",
        arguments: ["000", "03:00.0", "0000:0A:1f.7", "03:20.0", "03:00.8", "1-2", "255-1.199.20", "256-1", "1-0", "1-02", "1-2.", "1.2"])
    func describesDeviceAddresses(text: String) throws {
        let bytes = try APIJSON.bytes(of: ValueForm.deviceAddress.schema.json)
        let schema = try #require(try JSONSerialization.jsonObject(with: Data(bytes)) as? [String: Any])

        let isAllowed = SchemaValidator(document: [:]).mismatches(text, schema).isEmpty

        #expect(isAllowed == (DeviceAddress(text) != nil))
    }

    @Test("has exactly the routes of the service")
    func bothWays() throws {
        let paths = try #require(try document()["paths"] as? [String: [String: [String: Any]]])
        let described = paths.flatMap { path, methods in
            methods.map { line($0.key.uppercased(), path, $0.value["operationId"] as? String ?? "") }
        }

        let routed = PoolAPI.routes.map { line($0.method, $0.pattern, $0.operation) }

        #expect(described.sorted() == routed.sorted())
        #expect(Set(routed).count == routed.count)
    }

    @Test("has only characters that YAML allows, and keeps the control characters of its patterns")
    func isYAML() throws {
        let refused = OpenAPIDocument.text.unicodeScalars.filter { $0.value < 0x20 && $0 != "\n" || (0x7F..<0xA0).contains($0.value) }
        let schemas = try #require((try document()["components"] as? [String: Any])?["schemas"] as? [String: [String: Any]])
        let path = (schemas["InsertMedium"]?["properties"] as? [String: [String: Any]])?["path"]

        #expect(refused.isEmpty)
        #expect(path?["pattern"] as? String == ValueForm.mediumPath.pattern)
    }

    @Test("the documented pattern matches exactly the names that an account can have")
    func describesAccountNames() throws {
        let form = try Regex(try #require(ValueForm.accountName.pattern))
        var names = [""]

        for _ in 1...5 {
            names = names.flatMap { name in "a.+@".map { name + String($0) } }
            #expect(names.filter { ($0.wholeMatch(of: form) != nil) != NameRule.acceptsAccount($0) } == [])
        }
    }

    @Test("the documented pattern matches all cursors, and the service can read them")
    func describesCursors() throws {
        let cursors = [
            PoolStateCursor(index: LogIndex(7), section: .server, name: "alpha"),
            PoolStateCursor(index: LogIndex(1 << 59), section: .vm, name: String(repeating: "w", count: 80)),
            PoolStateCursor(index: LogIndex(117), section: .rule, name: "spread-web"),
            PoolStateCursor(index: LogIndex(117), section: .tag, name: "web01", key: "owner/team"),
        ]
        let form = try Regex(try #require(ValueForm.stateCursor.pattern))

        for cursor in cursors {
            #expect(cursor.text.wholeMatch(of: form) != nil, "\(cursor.text)")
            #expect(PoolStateCursor(cursor.text) == cursor)
        }
        #expect("web".wholeMatch(of: form) == nil)
        guard case .form(let documented) = ValueForm.stateCursor.schema else {
            Issue.record("a cursor is no text")
            return
        }
        #expect(PoolStateCursor(documented.example) != nil)
    }

    @Test("has the same query parameters and access rules as the routes")
    func parameters() throws {
        let paths = try #require(try document()["paths"] as? [String: [String: [String: Any]]])

        for route in PoolAPI.routes {
            let operation = try #require(paths[route.declaration.path]?[route.method.lowercased()])
            let parameters = try #require(operation["parameters"] as? [[String: Any]])
            let query = parameters.filter { $0["in"] as? String == "query" }.compactMap { $0["name"] as? String }
            #expect(query == route.query && Set(query).count == query.count, "\(route.operation)")
            #expect((operation["security"] == nil) == (route.access != .everyone), "\(route.operation)")
        }
    }

    @Test("has all schemas that it refers to")
    func references() throws {
        let schemas = Set(OpenAPIDocument.objects.keys)
        let text = OpenAPIDocument.text
        let used = Set(text.matches(of: /#\/components\/schemas\/([A-Za-z]+)/).map { String($0.1) })

        #expect(used.subtracting(schemas) == [])
        #expect(schemas.subtracting(used).isSubset(of: ["JoinChecked", "Event"]))
    }

    @Test("each operation has a summary, a description, and examples of its request, its answers and its errors")
    func complete() throws {
        let paths = try #require(try document()["paths"] as? [String: [String: [String: Any]]])

        for (path, methods) in paths {
            for (method, operation) in methods {
                let name = "\(method) \(path)"
                let summary = try #require(operation["summary"] as? String)
                let description = try #require(operation["description"] as? String)
                #expect(description.hasSuffix(".") && description != summary, "\(name)")
                let body = (operation["requestBody"] as? [String: Any])?["content"] as? [String: [String: Any]] ?? [:]
                #expect(body.values.allSatisfy { $0["example"] != nil }, "\(name)")
                for (status, response) in try #require(operation["responses"] as? [String: [String: Any]]) {
                    let content = response["content"] as? [String: [String: Any]] ?? [:]
                    #expect(content.isEmpty == ["101", "204", "303", "304"].contains(status), "\(name) \(status)")
                    #expect(content.values.allSatisfy { $0["example"] != nil || $0["examples"] != nil }, "\(name) \(status)")
                }
            }
        }
    }

    @Test("each example matches its schema")
    func examples() throws {
        let document = try document()
        let validator = SchemaValidator(document: document)
        var found: [(place: String, schema: [String: Any], example: Any)] = []
        collectExamples(document, at: "", into: &found)

        #expect(found.count > 400)
        for (place, schema, example) in found { #expect(validator.mismatches(example, schema) == [], "\(place)") }
    }

    /// Collects the examples of all schemas within a value.
    private func collectExamples(
        _ value: Any, at place: String, into found: inout [(place: String, schema: [String: Any], example: Any)]
    ) {
        if let list = value as? [Any] {
            for (position, element) in list.enumerated() { collectExamples(element, at: "\(place)[\(position)]", into: &found) }
        }
        guard let members = value as? [String: Any] else { return }
        if let example = members["example"] { found.append((place, members["schema"] as? [String: Any] ?? members, example)) }
        for (name, example) in members["examples"] as? [String: [String: Any]] ?? [:] {
            found.append(("\(place) \(name)", members["schema"] as? [String: Any] ?? [:], example["value"] ?? NSNull()))
        }
        for (name, member) in members where name != "example" && name != "examples" {
            collectExamples(member, at: "\(place)/\(name)", into: &found)
        }
    }

    @Test("the validator finds wrong values, values out of range and missing keys")
    func validatorBites() throws {
        let validator = SchemaValidator(document: try document())
        let schema = ["$ref": "#/components/schemas/CreateRule"]
        func mismatches(_ json: String) throws -> Int {
            validator.mismatches(try JSONSerialization.jsonObject(with: Data(json.utf8)), schema).count
        }

        #expect(try mismatches(#"{"name": "r", "kind": "affinity", "tags": ["a"], "strength": null}"#) == 0)
        #expect(try mismatches(#"{"name": "r", "kind": "affine", "tags": ["a"]}"#) == 1)
        #expect(try mismatches(#"{"name": "-", "kind": "affinity", "tags": ["a"], "machines": 7}"#) == 2)
        #expect(try mismatches(#"{"kind": "affinity", "tags": ["a"]}"#) == 1)
        #expect(try mismatches(#"{"name": "r", "kind": "affinity", "tags": []}"#) == 2)
        #expect(try mismatches(#"{"name": "r", "kind": "affinity", "tags": ["a"], "extra": 1}"#) == 1)
    }

    @Test("the document lists all values of the service's enumerations")
    func words() throws {
        let schemas = try #require((try document()["components"] as? [String: Any])?["schemas"] as? [String: [String: Any]])
        let sets: [(place: String, words: [String])] = [
            ("Server.status", ServerStatusWord.allCases.map(\.rawValue)), ("Server.roles", ServerRoles.all.words),
            ("ServerFacts.domainTypes", DomainType.allCases.map(\.rawValue)), ("Machine.status", MachineStatus.allCases.map(\.rawValue)),
            ("PlacedMachine.status", MachineStatus.allCases.map(\.rawValue)), ("Machine.intent", MachineIntent.allCases.map(\.rawValue)),
            ("Machine.operations", MachineOperation.allCases.map(\.rawValue)),
            ("Requirements.onCrash", MachineEndActions.crashWords),
            ("Refusal.type", PlacementRefusalType.allCases.map(\.rawValue)), ("Rule.kind", RuleKind.allCases.map(\.rawValue)),
            ("Rule.strength", RuleStrength.allCases.map(\.rawValue)), ("Token.status", TokenStatusWord.allCases.map(\.rawValue)),
            ("Account.role", OperatorRole.allCases.map(\.word)), ("Account.status", AccountStatusWord.allCases.map(\.rawValue)),
            ("Task.kind", PoolTaskKind.allCases.map(\.rawValue)), ("Task.status", PoolTaskState.allCases.map(\.rawValue)),
            ("Event.kind", PoolEventKind.allCases.map(\.rawValue)), ("ChangeEntry.kind", PoolEventKind.allCases.map(\.rawValue)),
            ("ObjectDiff.change", ObjectChange.allCases.map(\.rawValue)), ("Problem.type", ProblemKind.allCases.map(\.type)),
            ("Problem.refusal", PoolRefusalType.allCases.map(\.rawValue)), ("Repository.kind", RepositoryKind.allCases.map(\.rawValue)),
            ("Volume.kind", VolumeKind.allCases.map(\.rawValue)), ("Volume.status", VolumeStatusWord.allCases.map(\.rawValue)),
            ("PackageMember.format", PackageMember.Format.allCases.map(\.rawValue)),
        ]

        for (place, words) in sets {
            let path = place.split(separator: ".").map(String.init)
            let property = try #require((schemas[path[0]]?["properties"] as? [String: [String: Any]])?[path[1]])
            let described = property["enum"] ?? (property["items"] as? [String: Any])?["enum"]
            #expect(described as? [String] == words, "\(place)")
        }
    }

    @Test("the service accepts the format of each example request, so only the pool can refuse it")
    func bodies() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let schemas = try #require((try document()["components"] as? [String: Any])?["schemas"] as? [String: [String: Any]])

        let withSecrets = ["join", "beginSession", "beginBrowserSession", "setCertificate"]
        for operation in OpenAPIDocument.operations where !withSecrets.contains(operation.identifier) {
            guard let body = (operation.request as? any APIObject.Type)?.schema.name, let example = schemas[body]?["example"] else {
                continue
            }
            let target = operation.path.replacing("{name}", with: "web01").replacing("{snapshot}", with: "before")
                .replacing("backups/{id}", with: "backups/4f2a9c1e")
            let bytes = Array(try JSONSerialization.data(withJSONObject: example))
            let answer = try await scene.send(operation.method, target, bytes: bytes)
            #expect([200, 201, 202, 404, 409].contains(answer.status), "\(operation.identifier): \(answer.text)")
        }
    }

    @Test("answers match their schemas")
    func answersMatch() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        _ = try await scene.send("PUT", "/v1/vms/web01/tags/a", "\"b\"")
        let started = try await scene.send("POST", "/v1/vms/web01/start")
        _ = try await scene.send("POST", "/v1/rules", #"{"name": "r", "kind": "anti-affinity", "strength": "soft", "tags": ["a"]}"#)
        _ = try await scene.createMachine("web03")
        _ = try await scene.send("PUT", "/v1/vms/web03/tags/a", "\"b\"")
        let answers = [
            ("Rule", try await scene.send("GET", "/v1/rules/r")), ("RuleList", try await scene.send("GET", "/v1/rules")),
            ("Explanation", try await scene.send("GET", "/v1/vms/web03/explain")),
            ("Master", try await scene.send("GET", "/v1/master")), ("Pool", try await scene.send("GET", "/v1/pool")),
            ("ServerList", try await scene.send("GET", "/v1/servers")), ("MachineList", try await scene.send("GET", "/v1/vms")),
            ("Machine", try await scene.send("GET", "/v1/vms/web01")), ("TagList", try await scene.send("GET", "/v1/vms/web01/tags")),
            ("Explanation", try await scene.send("GET", "/v1/vms/web01/explain?without=beta")), ("TaskBegun", started),
            ("TaskList", try await scene.send("GET", "/v1/tasks")), ("EventList", try await scene.send("GET", "/v1/events")),
            ("Account", try await scene.send("GET", "/v1/accounts/vera")), ("AccountList", try await scene.send("GET", "/v1/accounts")),
            ("AccessTokenList", try await scene.send("GET", "/v1/accounts/vera/tokens")),
            ("Group", try await scene.send("POST", "/v1/groups", #"{"name": "shop"}"#)),
            ("GroupList", try await scene.send("GET", "/v1/groups")),
            ("TokenCreated", try await scene.send("POST", "/v1/tokens")), ("TokenList", try await scene.send("GET", "/v1/tokens")),
            ("PoolState", try await scene.send("GET", "/v1/pool/state?at=7")),
            ("PoolDiff", try await scene.send("GET", "/v1/pool/diff?from=7")), ("Server", try await scene.send("GET", "/v1/servers/alpha")),
            ("MachineCreated", try await scene.createMachine("web02")), ("Problem", try await scene.send("GET", "/v1/vms/none")),
        ]

        let validator = SchemaValidator(document: try document())
        for (schema, answer) in answers {
            let value = try JSONSerialization.jsonObject(with: Data(answer.body), options: .fragmentsAllowed)
            let type = try #require(OpenAPIDocument.objects[schema])
            #expect(undescribedKeys(value, of: type).filter { $0 != "meta" } == [], "\(schema)")
            #expect(validator.mismatches(value, ["$ref": "#/components/schemas/\(schema)"]) == [])
        }
    }

    /// Lists the keys that the schemas of a value and of its members lack. The validator accepts them, as a client must.
    private func undescribedKeys(_ value: Any, of object: OpenAPIObject) -> [String] {
        if let list = value as? [Any] { return list.flatMap { undescribedKeys($0, of: object) } }
        return (value as? [String: Any] ?? [:]).flatMap { key, member -> [String] in
            guard let property = object.properties.first(where: { $0.name == key }) else { return [key] }
            guard let inner = property.schema.reference.flatMap({ OpenAPIDocument.objects[$0.schema.name] }) else { return [] }
            return undescribedKeys(member, of: inner).map { "\(key).\($0)" }
        }
    }
}
