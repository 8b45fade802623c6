import APIDocuments
import ConsoleStreams
import PoolRequests

// The operation of the OpenAPI document that follows from the declaration of an endpoint.
extension APIOperation {
    /// The path with its parameters. OpenAPI has no syntax for "the rest of the path", so `{key}` can include slashes. The summary then
    /// says so.
    var path: String { pattern.replacing("...}", with: "}") }

    var json: JSONValue {
        var members: [String: JSONValue] = [
            "operationId": .text(identifier), "summary": .text(summary), "description": .text(details), "parameters": .list(parameters),
            "responses": .object(responses),
        ]
        members["requestBody"] = requestBody
        if access == .everyone { members["security"] = [] } else { members["x-least-role"] = .text(access.rawValue) }
        return .object(members)
    }

    /// Whether the path names an object with a version.
    private var isAboutVersions: Bool { APISubject.maker(for: self)(["name": "", "id": ""]) != nil }

    // MARK: Requests

    private var parameters: [JSONValue] {
        let segments = path.split(separator: "/")
        let inPath = zip(segments, segments.dropFirst()).filter { $1.hasPrefix("{") }.map { resource, part in
            let name = String(part.dropFirst().dropLast())
            let text = resource == "vms" ? "The name or the UUID of the virtual machine." : "Percent-encoded."
            return APIParameter(name, Self.form(of: name, in: resource), text, isRequired: true).json(in: "path")
        }
        var common: [APIParameter] = kind == .write ? [.idempotencyKey, .reason] : []
        if isAboutVersions { common.append(kind == .write ? .ifMatch : .ifNoneMatch) }
        return inPath + headers.map { $0.json(in: "header") } + query.map { $0.json(in: "query") } + common.map { $0.json(in: "header") }
    }

    /// The form of a parameter in a path, by the segment before it.
    private static func form(of name: String, in resource: Substring) -> ValueForm {
        let forms: [Substring: ValueForm] = [
            "servers": .serverName, "vms": .machineName, "rules": .ruleName, "accounts": .accountName, "groups": .groupName,
            "repositories": .repositoryName, "volumes": .volumeName, "templates": .templateName, "tags": .tagKey, "disks": .virtualDevice,
            "cds": .virtualDevice, "snapshots": .machineName, "interfaces": .interfaceName, "networks": .networkName,
            "devices": .deviceName, "alert-thresholds": .ruleName,
        ]
        if resource == "backups" { return .backupIdentifier }
        if ["backup-targets", "backup-plans"].contains(resource) { return .backupName }
        return name == "id" ? .positive : forms[resource] ?? .printable
    }

    /// The schema of a JSON body; nil if the operation has none. The only body that is no object is the value of a tag.
    var bodySchema: OpenAPISchema? { request == NoBody.self || request == FileBytes.self ? nil : OpenAPISchema(request, form: .tagValue) }

    private var requestBody: JSONValue? {
        guard request != NoBody.self else { return nil }
        let example = bodySchema.map { OpenAPIExample.value(of: $0, called: "") } ?? "..."
        return [
            "required": .boolean(!isBodyOptional), "content": [bodyMediaType: ["schema": (bodySchema ?? .text).json, "example": example]],
        ]
    }

    // MARK: Responses

    /// All problems that the operation can return.
    private var allProblems: Set<ProblemKind> {
        var all = Set(problems + [.badRequest, .tooLarge, .tooMany, .internalError, .noMaster])
        if access != .everyone { all.formUnion([.unauthenticated, .forbidden]) }
        if kind == .write { all.formUnion([.forbidden, .keyReused, .outcomeUnknown, .gone]) }
        if case .list(_, _, hasHistory: true) = kind { all.formUnion([.notFound, .gone]) }
        if bodySchema != nil { all.insert(.tooSlow) }
        if method != "GET" { all.insert(.unsupportedMediaType) }
        if method != "GET", isAboutVersions { all.insert(.preconditionFailed) }
        return all
    }

    private var responses: [String: JSONValue] {
        var responses = [String(status): success(status)]
        if mayBeginTask { responses["202"] = success(202) }
        if hasDryRun { responses["204"] = ["description": "With `dryRun`: the pool would accept the request now. Nothing was changed."] }
        if method == "GET", isAboutVersions { responses["304"] = ["description": "The version in If-None-Match is still current."] }
        for (status, kinds) in Dictionary(grouping: allProblems, by: \.status) {
            responses[String(status)] = failure(kinds.sorted { $0.rawValue < $1.rawValue })
        }
        return responses
    }

    private func failure(_ kinds: [ProblemKind]) -> JSONValue {
        var examples: [String: JSONValue] = [:]
        for kind in kinds {
            do {
                let problem = try APIJSON.encode(OpenAPIProblems.example(of: kind, of: self).problem)
                examples[kind.rawValue] = ["summary": .text(kind.title), "value": try APIJSON.decode(JSONValue.self, from: problem)]
            } catch {
                preconditionFailure("the example of the problem \(kind) has no JSON: \(error)")
            }
        }
        let content: JSONValue = ["schema": OpenAPISchema.named(ProblemDocument.self).json, "examples": .object(examples)]
        let description = "A problem: \(kinds.map(\.rawValue).joined(separator: ", "))."
        return ["description": .text(description), "content": [ProblemDocument.mediaType: content]]
    }

    private func success(_ status: Int) -> JSONValue {
        if let document = response as? any APIObject.Type { return success(status, with: document) }
        switch status {
        case 101:
            let description = """
                The connection is a WebSocket (RFC 6455), with the subprotocol \(WebSocketHandshake.subprotocol) if it was requested. It \
                carries a byte stream in both directions; message boundaries have no meaning.
                """
            return ["description": .text(description)]
        case 303:
            let headers = [
                "Location": Self.header("The next page.", .text),
                "Set-Cookie": Self.header("The secrets of the login, or the session.", .text),
            ]
            return ["description": "The browser goes to the next page.", "headers": .object(headers)]
        case 204:
            let offset = Self.header("The number of bytes that have arrived.", .integer)
            return ["description": "Success.", "headers": [ResumableUpload.offsetHeader: offset]]
        default: return ["description": "Success.", "content": .object(otherContent)]
        }
    }

    private func success(_ status: Int, with document: any APIObject.Type) -> JSONValue {
        var headers = [
            APIHeader.master: Self.header("The Server Pool Master's name; empty if none is known.", .text),
            APIHeader.term: Self.header("The election that chose the master, as a number.", .integer),
            APIHeader.index: Self.header("The log index that the answer reflects.", .integer),
            APIHeader.servers: Self.header("The log index at which a server last joined or was removed.", .integer),
        ]
        if isAboutVersions, document != DoneDocument.self, status == 200 {
            headers[APIHeader.entityTag] = Self.header("The version, for If-Match and If-None-Match.", ValueForm.entityTags.schema)
        }
        if status == 201 || status == 202 { headers["Location"] = Self.header("The path of the new object or task.", .text) }
        let meta: JSONValue = ["type": "object", "required": ["meta"], "properties": ["meta": OpenAPISchema.named(ResponseMeta.self).json]]
        let schema: JSONValue = ["allOf": [OpenAPISchema.named(document).json, meta]]
        var content = otherContent
        content[Route.json] = ["schema": schema, "example": OpenAPIExample.answer(of: document)]
        return [
            "description": "Success. The headers Ovm-Master, Ovm-Term, Ovm-Index and Ovm-Servers repeat `meta`.",
            "headers": .object(headers), "content": .object(content),
        ]
    }

    /// The content that is no document of the pool, by its media type.
    private var otherContent: [String: JSONValue] {
        guard let media else { return [:] }
        let schema: JSONValue = ["type": media == Route.json ? "object" : "string"]
        return [media: ["schema": schema, "example": OpenAPIExample.texts[identifier] ?? .null]]
    }

    private static func header(_ meaning: String, _ schema: OpenAPISchema) -> JSONValue {
        ["description": .text(meaning), "schema": schema.json]
    }
}

extension APIParameter {
    fileprivate static let idempotencyKey = APIParameter(
        APIHeader.idempotencyKey, .uuid,
        "A UUID. A repeated request with the same UUID changes nothing. The pool keeps up to 100,000 UUIDs, each for 1 min to 24 h.")
    fileprivate static let reason = APIParameter(APIHeader.reason, .reason, "The reason, which events show. At most 256 bytes.")
    fileprivate static let ifMatch = APIParameter(
        "If-Match", .entityTags,
        "The ETag of the object, or the index of its version in quotes. The object changes only if this is still its version.")
    fileprivate static let ifNoneMatch = APIParameter(
        "If-None-Match", .entityTags, "The ETag of an earlier answer. The answer is 304 if nothing has changed.")

    fileprivate func json(in place: String) -> JSONValue {
        var members: [String: JSONValue] = [
            "name": .text(name), "in": .text(place), "description": .text(meaning), "required": .boolean(isRequired),
            "schema": form.schema.json,
        ]
        // An idempotency key has no example, because copies of it would be used twice. An ETag has none, because it would never match.
        if place != "header" || name == APIHeader.reason {
            members["example"] = OpenAPIExample.value(of: form.schema, called: "parameter.\(name)")
        }
        return .object(members)
    }
}
