/// The endpoints of the API. Each resource declares its own in its folder.
///
/// The name of a declaration is the `operationId` in the OpenAPI document, and the name of the request in metrics and in the audit log.
package enum API {}

/// The `Request` of an endpoint without a body.
package enum NoBody {}
/// The `Request` of an endpoint whose body has the bytes of a file, in any length.
package enum FileBytes {}
/// The `Response` of an endpoint that answers with a text, a stream, a WebSocket or only a status.
package enum NoDocument {}

/// One operation of the API with the types of its documents. The server's route, the client's call and the OpenAPI operation follow from
/// it.
package struct Endpoint<Request, Response>: Sendable {
    package let operation: APIOperation

    /// `APIOperation` explains the parameters.
    ///
    /// - Parameter kind: by default, GET is a read and each other method is a write.
    init(
        _ method: APIOperation.Method, _ pattern: String, for access: APIOperation.Access, _ summary: String, _ details: String,
        kind: APIOperation.Kind? = nil, isBodyOptional: Bool = false, bodyBytes: Int = APILimits.bodyBytes,
        query: [APIParameter] = [], headers: [APIParameter] = [], status: Int = 200, mayBeginTask: Bool = false, media: String? = nil,
        problems: [ProblemKind] = [], hasDryRun: Bool = false, identifier: String = #function
    ) {
        operation = APIOperation(
            identifier: identifier, method: method.rawValue, pattern: pattern, summary: summary, details: details,
            kind: kind ?? (method == .get ? .read : .write), access: access, request: Request.self, isBodyOptional: isBodyOptional,
            bodyBytes: bodyBytes, ownQuery: query, headers: headers, response: Response.self, status: status, mayBeginTask: mayBeginTask,
            media: media, problems: problems, hasDryRun: hasDryRun)
    }

    /// Returns the percent-encoded path and query of a request. See ``APIOperation/target(_:query:)``.
    package func path(_ values: String..., query: APIQuery = [:]) -> String { operation.target(values, query: query) }
}

/// The query of a request, in order. Parameters without a value are left out.
package typealias APIQuery = KeyValuePairs<String, String?>

/// An endpoint without the types of its documents as parameters, so that a table can have all of them.
package struct APIOperation: Sendable {
    package enum Method: String, Sendable {
        case get = "GET"
        case post = "POST"
        case put = "PUT"
        case patch = "PATCH"
        case delete = "DELETE"
    }

    package enum Kind: Hashable, Sendable {
        /// Reads the pool's state, with the parameter `consistency`.
        case read
        /// Reads a list in pages, with `consistency`, `limit` and `after`. With `hasHistory`, `at` selects an earlier state.
        ///
        /// `by` is the form of the names or numbers by which the list is ordered. `most` is the greatest `limit`.
        case list(by: ValueForm, most: Int = APILimits.listElements, hasHistory: Bool = false)
        /// Proposes a command. It accepts an idempotency key and a reason.
        case write
        /// Has none of these parameters. A client may send it twice.
        case other
    }

    /// The least role that may send the request. The router checks it before a handler reads the body. A server of the pool counts as an
    /// administrator. The rights to the objects are checked later, when a command is applied.
    package enum Access: String, Hashable, Sendable {
        /// The credential is not checked.
        case everyone
        case monitor, viewer, user, manager, administrator
    }

    package let identifier: String
    /// The method in capital letters.
    package let method: String
    /// `{name}` stands for one segment, and a final `{key...}` for the rest of the path.
    package let pattern: String
    package let summary: String
    /// The effects, the rights and the limits, in whole sentences.
    package let details: String
    package let kind: Kind
    package let access: Access

    /// The type of the JSON body, `NoBody` or `FileBytes`.
    package let request: Any.Type
    /// Whether an empty body means the same as `{}`.
    package let isBodyOptional: Bool
    /// The limit for a JSON body.
    package let bodyBytes: Int
    fileprivate let ownQuery: [APIParameter]
    /// The header fields of the request that only this operation has.
    package let headers: [APIParameter]

    /// The type of the answer's document, or `NoDocument`.
    package let response: Any.Type
    /// The status of success.
    package let status: Int
    /// Whether success can also be 202, with the same document and the path of a task as Location.
    package let mayBeginTask: Bool
    /// The media type of an answer without a document, or of the stream that a client can request instead of the document.
    package let media: String?
    /// The problems that do not follow from the kind, the access and the body.
    package let problems: [ProblemKind]
    /// Whether the parameter `dryRun` only checks the request. The handler must write one command, and do nothing else before it.
    package let hasDryRun: Bool

    /// The only media type that the body may have. Web pages of other origins must not be able to send it.
    package var bodyMediaType: String { request == FileBytes.self ? ResumableUpload.mediaType : "application/json" }

    /// All valid query parameters. The server refuses any other name, because it would be ignored.
    package var query: [APIParameter] {
        let consistency = APIParameter(
            "consistency", .words(["linearizable", "stale"]), "linearizable (default): the newest state; stale: the state of this server")
        switch kind {
        case .read: return [consistency] + ownQuery
        case .list(let order, let most, let hasHistory):
            let page = [
                APIParameter("limit", .whole(1...most), "the maximum number of elements in one answer; default: \(most)"),
                APIParameter("after", order, "`next` of the previous answer, to get the following elements"),
            ]
            let moment = APIParameter("at", .positive, "the log index of an earlier state; default: the current state")
            return [consistency] + page + ownQuery + (hasHistory ? [moment] : [])
        case .write where hasDryRun: return ownQuery + [APIParameter("dryRun", .flag, "true only checks the request, and answers 204")]
        case .write, .other: return ownQuery
        }
    }

    /// Returns the percent-encoded path and query of a request.
    ///
    /// - Precondition: `values` has one value for each parameter of the pattern, and `query` has only names that the operation declares.
    package func target(_ values: [String], query given: APIQuery = [:]) -> String { target(values, pairs: Array(given)) }

    /// The same for a query that can have a name several times.
    package func target(_ values: [String], pairs given: [(key: String, value: String?)]) -> String {
        var rest = values[...]
        var target = ""
        for part in pattern.utf8.split(separator: UInt8(ascii: "/")).map(Substring.init) {
            guard part.hasPrefix("{") else {
                target += "/" + part
                continue
            }
            guard let value = rest.popFirst() else { preconditionFailure("\(identifier) got no value for \(part)") }
            let segments = part.hasSuffix("...}") ? value.split(separator: "/", omittingEmptySubsequences: false) : [value[...]]
            for segment in segments { target += "/" + PercentText.encode(String(segment)) }
        }
        precondition(rest.isEmpty, "\(identifier) got \(rest.count) values too many")
        var separator = "?"
        for case (let name, let value?) in given {
            precondition(query.contains { $0.name == name }, "\(identifier) has no query parameter \(name)")
            target += "\(separator)\(name)=\(PercentText.encode(value))"
            separator = "&"
        }
        return target
    }
}

/// A parameter in the query or in the header fields of a request.
package struct APIParameter: Sendable {
    package let name: String
    package let form: ValueForm
    package let meaning: String
    package let isRequired: Bool
    /// Whether a query may have it several times. The server refuses the repetition of any other parameter.
    package let isRepeatable: Bool

    /// The greatest number of values of one parameter.
    package static let mostValues: Int = 32

    package init(_ name: String, _ form: ValueForm, _ meaning: String, isRequired: Bool = false, isRepeatable: Bool = false) {
        self.isRepeatable = isRepeatable
        self.name = name
        self.form = form
        self.meaning = meaning
        self.isRequired = isRequired
    }
}
