package struct ProblemDocument: APIObject {
    package var type: String
    package var title: String
    package var status: Int
    package var code: String
    package var arguments: [String: JSONValue]?
    package var detail: String
    package var remedy: RemedyDocument?
    package var refusal: String?
    package var line: Int?
    package var column: Int?
    package var firstIndex: UInt64?
    package var servers: [ServerExplanationDocument]?
    package var meta: ResponseMeta?

    package static let schema = SchemaNotes(
        "Problem", "The reason why a request failed (RFC 9457).",
        [
            Field("type", .problemType, "The stable type of the problem."),
            Field("title", "A short description of the type."),
            Field("status", "The HTTP status."),
            Field(
                "code", "The stable code of `detail`, such as `machine-locked`. Without a code of its own, a problem has its type's name."),
            Field("arguments", "The values in the sentence, by their names. Absent if there are none."),
            Field("detail", "The cause, in whole sentences."),
            Field("remedy", "The advice that follows `detail`. Absent if there is none."),
            Field(
                "refusal", .poolRefusal,
                "The stable identifier of the pool's refusal, such as `machine-name-taken`; absent if the request did not reach the pool."),
            Field("line", "The line of an error in a vm.cfg, counted from 1."),
            Field("column", "The column of an error in a vm.cfg, counted from 1."),
            Field("firstIndex", "The first log index with stored events or a stored state, after a request for an older one."),
            Field("servers", "The reason of each server, if no server can start the machine."),
            Field("meta", "The pool state that the refusal reflects. Absent if the request did not reach the pool."),
        ])

    package init(_ kind: ProblemKind, cause: String, remedy: RemedyDocument?) {
        type = kind.type
        title = kind.title
        status = kind.status
        code = kind.rawValue
        detail = cause
        self.remedy = remedy
    }

    package init(_ kind: ProblemKind, cause: String, remedy: String) {
        self.init(kind, cause: cause, remedy: remedy.isEmpty ? nil : RemedyDocument(text: remedy))
    }

    /// The cause and the advice, for a terminal.
    package var whole: String { detail.followed(by: remedy) }

    /// The whole problem as advice, in both of its forms.
    package var advice: RemedyDocument {
        let text = [detail, remedy?.text ?? ""].filter { !$0.isEmpty }.joined(separator: " ")
        return RemedyDocument(text: text, action: remedy?.action, target: remedy?.target, commandLine: whole)
    }

    /// The kind of the problem; nil for a type that this version does not know.
    package var kind: ProblemKind? { ProblemKind(type: type) }

    /// The media type of a problem.
    package static let mediaType = "application/problem+json"
}

/// The kinds of problems. The raw values are stable, and clients use them to handle errors.
package enum ProblemKind: String, Hashable, Sendable, CaseIterable {
    /// The request is invalid: malformed JSON, a wrong type, or a value out of range.
    case badRequest = "bad-request"
    /// The vm.cfg has an error at `line` and `column`.
    case badConfiguration = "bad-configuration"
    /// The credential is missing or unknown.
    case unauthenticated = "unauthenticated"
    /// The credential does not allow the request.
    case forbidden = "forbidden"
    case notFound = "not-found"
    case methodNotAllowed = "method-not-allowed"
    /// The current state does not allow the request.
    case conflict = "conflict"
    /// `If-Match` does not match the current version.
    case preconditionFailed = "precondition-failed"
    /// No server can start the machine. `servers` has the reasons.
    case noPlacement = "no-placement"
    /// The idempotency key was used for another request.
    case keyReused = "idempotency-key-reused"
    /// The requested events or state are no longer stored. `firstIndex` is the first index that is.
    case gone = "gone"
    case tooLarge = "too-large"
    /// The client did not send the request in time.
    case tooSlow = "too-slow"
    /// The `Content-Type` of the body is not JSON.
    case unsupportedMediaType = "unsupported-media-type"
    /// The path serves only WebSocket connections.
    case upgradeRequired = "upgrade-required"
    /// The machine's server cannot be reached, so the console is not available.
    case consoleUnreachable = "console-unreachable"
    /// The identity provider of the organisation cannot be used now.
    case providerUnavailable = "provider-unavailable"
    /// Another server has what the request needs. `Location` is the address there.
    case elsewhere = "elsewhere"
    /// Something that the request needs is not ready yet, for example the server for an upload. The client can safely retry.
    case notReady = "not-ready"
    /// The storage of a server cannot be read or written now.
    case storageUnavailable = "storage-unavailable"
    /// A limit of the pool or of this server is reached.
    case tooMany = "too-many"
    /// The join token is unknown, used or expired, or its secret is wrong.
    case tokenRefused = "token-refused"
    /// The clocks of the joining server and the pool differ too much.
    case clockDifference = "clock-difference"
    /// The token is for another pool.
    case wrongPool = "wrong-pool"
    /// No master was found. Nothing was changed, and the client can safely retry.
    case noMaster = "no-master"
    /// The request may or may not have been executed.
    case outcomeUnknown = "outcome-unknown"
    /// The answering server failed.
    case internalError = "internal-error"

    /// Reads a `type` URI. Returns nil for an unknown type.
    package init?(type: String) {
        guard type.hasPrefix(Self.prefix) else { return nil }
        self.init(rawValue: String(type.dropFirst(Self.prefix.count)))
    }

    /// The URI of the type.
    package var type: String { Self.prefix + rawValue }

    private static let prefix = "urn:ovm:problem:"

    /// The HTTP status of the answer.
    package var status: Int {
        switch self {
        case .elsewhere: 307
        case .badRequest: 400
        case .unauthenticated: 401
        case .forbidden, .tokenRefused: 403
        case .notFound: 404
        case .methodNotAllowed: 405
        case .tooSlow: 408
        case .conflict, .noPlacement, .wrongPool: 409
        case .gone: 410
        case .preconditionFailed: 412
        case .tooLarge: 413
        case .unsupportedMediaType: 415
        case .badConfiguration, .keyReused, .clockDifference: 422
        case .upgradeRequired: 426
        case .tooMany: 429
        case .internalError: 500
        case .consoleUnreachable, .providerUnavailable: 502
        case .noMaster, .notReady: 503
        case .outcomeUnknown: 504
        case .storageUnavailable: 507
        }
    }

    /// A short description.
    package var title: String {
        switch self {
        case .badRequest: "The request is not valid"
        case .badConfiguration: "The configuration has an error"
        case .unauthenticated: "A valid credential is needed"
        case .forbidden: "Not allowed"
        case .notFound: "Not found"
        case .methodNotAllowed: "Method not allowed"
        case .conflict: "Not possible in the current state"
        case .preconditionFailed: "The request is based on outdated data"
        case .noPlacement: "No server can run the virtual machine"
        case .keyReused: "The idempotency key was used for another request"
        case .gone: "No longer available"
        case .tooLarge: "Too large"
        case .tooSlow: "The request took too long"
        case .unsupportedMediaType: "Media type not supported"
        case .upgradeRequired: "An upgrade to WebSocket is needed"
        case .consoleUnreachable: "The console cannot be reached"
        case .providerUnavailable: "The identity provider cannot be used"
        case .elsewhere: "Send the request to another server"
        case .notReady: "Not ready yet"
        case .storageUnavailable: "The storage cannot be used"
        case .tooMany: "A limit is reached"
        case .tokenRefused: "The join token is refused"
        case .clockDifference: "The clocks differ too much"
        case .wrongPool: "The token is for another pool"
        case .noMaster: "Temporarily unavailable"
        case .outcomeUnknown: "The outcome is unknown"
        case .internalError: "The server could not handle the request"
        }
    }
}
