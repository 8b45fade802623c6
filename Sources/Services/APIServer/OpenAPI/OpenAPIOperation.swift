import APIDocuments
import ConsoleStreams

/// One operation of the OpenAPI document.
struct OpenAPIOperation: Sendable {
    var method: String
    /// The path with its parameters. OpenAPI has no syntax for "the rest of the path", so `{key}` can include slashes. The summary then
    /// says so.
    let path: String
    let identifier: String
    let summary: String
    /// The name of the body's schema, or `string` for a JSON string.
    var body: String?
    /// Whether the body is optional.
    var isBodyOptional = false
    var bodyMediaType = Route.json
    /// The header fields of the request that only this operation has.
    var headers: [OpenAPIParameter] = []
    /// The status of success and the name of the answer's schema. The name is nil if the answer is not a document of the pool
    /// (`otherMedia`).
    var success: (status: Int, schema: String?)
    /// The media type of an answer without a schema, or of the stream that a client can request instead of the document.
    var otherMedia: String?
    /// The names and meanings of the query parameters.
    var query: [(name: String, meaning: String)] = []
    var needsCredential = true
    /// Whether success can also be 202, with the same document and the path of a task as Location.
    var mayBeginTask = false
    /// Whether the operation accepts an idempotency key and a reason.
    var isWrite = false
    var problems: [ProblemKind] = []

    static let consistency = (name: "consistency", meaning: "linearizable (default): the newest state; stale: the state of this server")

    /// A read of the pool's state.
    static func read(
        _ path: String, _ identifier: String, _ schema: String, _ summary: String, query: [(name: String, meaning: String)] = [],
        problems: [ProblemKind] = []
    ) -> OpenAPIOperation {
        OpenAPIOperation(
            method: "GET", path: path, identifier: identifier, summary: summary, success: (200, schema), query: [consistency] + query,
            problems: problems)
    }

    /// The same operation, which can also answer with a stream of this media type.
    func streaming(_ media: String) -> OpenAPIOperation {
        var operation = self
        operation.otherMedia = media
        return operation
    }

    /// A read of a list in pages.
    static func list(
        _ path: String, _ identifier: String, _ schema: String, _ summary: String, query: [(name: String, meaning: String)] = [],
        hasHistory: Bool = false, problems: [ProblemKind] = []
    ) -> OpenAPIOperation {
        let moment = hasHistory ? [(name: "at", meaning: "the log index of an earlier state; default: the current state")] : []
        let problems = problems + (hasHistory ? [.notFound, .gone] : [])
        let page = [
            (name: "limit", meaning: "the maximum number of elements in one answer; default: \(APILimits.listElements)"),
            (name: "after", meaning: "`next` of the previous answer, to get the following elements"),
        ]
        return read(path, identifier, schema, summary, query: page + query + moment, problems: problems)
    }

    /// A write.
    static func write(
        _ method: String, _ path: String, _ identifier: String, _ summary: String, body: String? = nil, isBodyOptional: Bool = false,
        success: (status: Int, schema: String?), problems: [ProblemKind] = [.notFound, .conflict]
    ) -> OpenAPIOperation {
        OpenAPIOperation(
            method: method, path: path, identifier: identifier, summary: summary, body: body, isBodyOptional: isBodyOptional,
            success: success, isWrite: true,
            problems: [.badRequest, .forbidden, .keyReused, .tooMany, .outcomeUnknown, .gone] + problems)
    }

    var json: OpenAPIValue {
        var members: [(String, OpenAPIValue)] = [
            ("operationId", .text(identifier)), ("summary", .text(summary)),
            ("description", .text(OpenAPIDocument.descriptions[identifier] ?? summary)), ("parameters", .list(parameters)),
            ("responses", .object(responses)),
        ]
        if let body { members.append(("requestBody", requestBody(body))) }
        if !needsCredential { members.append(("security", .list([]))) }
        return .object(members)
    }

    private var parameters: [OpenAPIValue] {
        let segments = path.split(separator: "/").filter { $0.hasPrefix("{") }.map { part in
            OpenAPIParameter.inPath(String(part.dropFirst().dropLast()), of: path).json
        }
        let inQuery = query.map { OpenAPIParameter.inQuery($0.name, of: path, meaning: $0.meaning).json }
        let inPath = segments + headers.map(\.json)
        guard isWrite else { return inPath + inQuery + (isAboutVersions ? [OpenAPIParameter.ifNoneMatch.json] : []) }
        return inPath + inQuery + [OpenAPIParameter.idempotencyKey.json, OpenAPIParameter.reason.json]
            + (isAboutVersions ? [OpenAPIParameter.ifMatch.json] : [])
    }

    /// Whether the path names an object with a version.
    private var isAboutVersions: Bool { APISubject.maker(for: path)(["name": "", "id": ""]) != nil }

    private func requestBody(_ name: String) -> OpenAPIValue {
        guard bodyMediaType == Route.json else {
            let content = OpenAPIValue.object([("schema", OpenAPISchema.text.json), ("example", .text("..."))])
            return .object([("required", .boolean(true)), ("content", .object([(bodyMediaType, content)]))])
        }
        let schema = name == "string" ? OpenAPISchema.form(.tagValue) : .named(name)
        let content = OpenAPIValue.object([("schema", schema.json), ("example", OpenAPIExample.value(of: schema, called: ""))])
        return .object([("required", .boolean(!isBodyOptional)), ("content", .object([("application/json", content)]))])
    }

    /// The problems that every operation can return.
    private static let general: [ProblemKind] = [.badRequest, .tooLarge, .tooMany, .internalError, .noMaster]

    private var responses: [(String, OpenAPIValue)] {
        var responses = [(String(success.status), successResponse)]
        if mayBeginTask {
            var begun = self
            begun.success.status = 202
            responses.append(("202", begun.successResponse))
        }
        let general =
            Self.general + (needsCredential ? [.unauthenticated, .forbidden] : [])
            + (body == nil || bodyMediaType != Route.json ? [] : [.tooSlow])
            + (method == "GET" ? [] : [.unsupportedMediaType])
        if method == "GET", isAboutVersions {
            responses.append(("304", .object([("description", .text("The version in If-None-Match is still current."))])))
        }
        let conditions: [ProblemKind] = method != "GET" && isAboutVersions ? [.preconditionFailed] : []
        let statuses = Dictionary(grouping: Set(problems + general + conditions), by: \.status)
        for status in statuses.keys.sorted() {
            let kinds = (statuses[status] ?? []).sorted { $0.rawValue < $1.rawValue }
            responses.append((String(status), problemResponse(kinds)))
        }
        return responses
    }

    private func problemResponse(_ kinds: [ProblemKind]) -> OpenAPIValue {
        let examples = kinds.map { kind in
            (
                kind.rawValue,
                OpenAPIValue.object([
                    ("summary", .text(kind.title)), ("value", .encoded(OpenAPIProblems.example(of: kind, of: self).problem)),
                ])
            )
        }
        let content = OpenAPIValue.object([("schema", OpenAPISchema.named("Problem").json), ("examples", .object(examples))])
        return .object([
            ("description", .text("A problem: \(kinds.map(\.rawValue).joined(separator: ", ")).")),
            ("content", .object([(ProblemDocument.mediaType, content)])),
        ])
    }

    private var answerHeaders: [(String, OpenAPIValue)] {
        var headers = [
            (APIHeader.master, "The Server Pool Master's name; empty if none is known.", OpenAPISchema.text),
            (APIHeader.term, "The election that chose the master, as a number.", .integer),
            (APIHeader.index, "The log index that the answer reflects.", .integer),
            (APIHeader.servers, "The log index at which a server last joined or was removed.", .integer),
        ]
        if isAboutVersions, success.schema != "Done", success.status == 200 {
            headers.append((APIHeader.entityTag, "The version, for If-Match and If-None-Match.", .form(.entityTags)))
        }
        if [201, 202].contains(success.status) { headers.append(("Location", "The path of the new object or task.", .text)) }
        return headers.map { ($0, .object([("description", .text($1)), ("schema", $2.json)])) }
    }

    private var successResponse: OpenAPIValue {
        if success.status == 101 {
            return .object([
                (
                    "description",
                    .text(
                        "The connection is a WebSocket (RFC 6455), with the subprotocol \(WebSocketHandshake.subprotocol) if it was "
                            + "requested. It carries a byte stream in both directions; message boundaries have no meaning.")
                )
            ])
        }
        if success.status == 303 {
            let fields = [("Location", "The next page."), ("Set-Cookie", "The secrets of the login, or the session.")]
            let headers = fields.map { ($0, OpenAPIValue.object([("description", .text($1)), ("schema", OpenAPISchema.text.json)])) }
            return .object([("description", .text("The browser goes to the next page.")), ("headers", .object(headers))])
        }
        if success.status == 204 {
            let offset = OpenAPIValue.object([
                ("description", .text("The number of bytes that have arrived.")), ("schema", OpenAPISchema.integer.json),
            ])
            return .object([("description", .text("Success.")), ("headers", .object([(ResumableUpload.offsetHeader, offset)]))])
        }
        guard let schema = success.schema else {
            let media = otherMedia ?? "text/plain"
            let kind = media == "application/json" ? "object" : "string"
            let content = OpenAPIValue.object([
                ("schema", .object([("type", .text(kind))])), ("example", OpenAPIExample.texts[identifier] ?? .null),
            ])
            return .object([("description", .text("Success.")), ("content", .object([(media, content)]))])
        }
        let answered = OpenAPIValue.object([
            (
                "allOf",
                .list([
                    OpenAPISchema.named(schema).json,
                    .object([
                        ("type", .text("object")), ("required", .list([.text("meta")])),
                        ("properties", .object([("meta", OpenAPISchema.named("Meta").json)])),
                    ]),
                ])
            )
        ])
        return .object([
            ("description", .text("Success. The headers Ovm-Master, Ovm-Term, Ovm-Index and Ovm-Servers repeat `meta`.")),
            ("headers", .object(answerHeaders)),
            (
                "content",
                .object([("application/json", .object([("schema", answered), ("example", OpenAPIExample.answer(of: schema))]))] + stream)
            ),
        ])
    }

    private var stream: [(String, OpenAPIValue)] {
        guard let otherMedia else { return [] }
        let content = OpenAPIValue.object([("schema", .object([("type", .text("string"))])), ("example", OpenAPIExample.stream)])
        return [(otherMedia, content)]
    }
}
