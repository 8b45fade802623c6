import AgentPorts
import APIDocuments
import OpenSSLTransport
import PoolModel
package import PoolRequests
import PoolStateMachine

/// A request to the query port, independent of its connection. So tests can call the routes without a network.
package struct APIRequest: Sendable {
    /// The part of the request before its body. Each request is copied many times, and this part never changes.
    private final class Head: Sendable {
        let method: String
        let path: String
        let query: [String: String]
        let repetitions: [String: [String]]
        let credential: ShownCredential
        let address: ClientAddress
        let host: String

        init(
            _ method: String, _ path: String, _ query: [String: String], _ repetitions: [String: [String]],
            _ credential: ShownCredential, _ address: ClientAddress, _ host: String
        ) {
            self.method = method
            self.path = path
            self.query = query
            self.repetitions = repetitions
            self.credential = credential
            self.address = address
            self.host = host
        }

        init(_ head: Head, _ credential: ShownCredential) {
            method = head.method
            path = head.path
            query = head.query
            repetitions = head.repetitions
            self.credential = credential
            address = head.address
            host = head.host
        }
    }

    private var head: Head
    /// The method in capital letters.
    package var method: String { head.method }
    /// The path as it was sent, without the query.
    package var path: String { head.path }
    /// The decoded query. The router refuses a second value, unless the parameter is repeatable.
    package var query: [String: String] { head.query }
    /// The values of the query after the first one of their name.
    var repetitions: [String: [String]] { head.repetitions }
    package private(set) var headers: NamedTexts
    package var credential: ShownCredential { head.credential }
    /// The client's address, under which its costs are counted.
    var address: ClientAddress { head.address }
    /// The client's whole address, for the audit log.
    var host: String { head.host }
    /// The identifier of the route's operation.
    var operation = ""
    /// The decoded values of the pattern's parameters.
    package internal(set) var parameters: NamedTexts = [:]
    /// The object of the request, if the object has a version.
    var subject: APISubject?
    /// The caller with the objects that it sees, after the authentication.
    var reader: PoolAccess.Reader?
    /// The bytes of the body, after the route has read them as a document.
    var content: [UInt8] = []
    /// The backup that the request restores or deletes, for the audit log.
    var backup: StoredBackup?
    /// Whether the write of the request is only checked.
    var isDryRun: Bool = false
    let commits = CommitRecord()
    private var collectBody: BodyCollector
    private let passBody: BodyPassing?

    /// Reads the body, up to this number of bytes.
    package typealias BodyCollector = @Sendable (Int) async throws(APIRefusal) -> [UInt8]
    /// Receives a part of the body. The next one is read after that.
    package typealias BodyReceiver = ([UInt8]) async throws(APIRefusal) -> Void
    /// Passes on a body of any length, in parts of this number of bytes. The last part can be shorter.
    package typealias BodyPassing = @Sendable (Int, BodyReceiver) async throws(APIRefusal) -> Void

    /// - Parameters:
    ///   - target: path and query as they were sent.
    ///   - address: the address under which the client's costs are counted. All clients without an address count as one.
    ///   - host: the client's whole address, if it differs.
    ///   - passBody: reads a long body. Nil if `body` is enough.
    /// - Throws: a refusal if the target is invalid.
    init(
        method: String, target: String, headers: NamedTexts, credential: ShownCredential,
        address: ClientAddress = ClientAddress("unknown"), host: String? = nil,
        passBody: BodyPassing? = nil,
        body: @escaping BodyCollector
    ) throws(APIRefusal) {
        guard target.utf8.count <= APILimits.pathBytes else {
            throw .pathTooLong
        }
        guard headers.allValues(satisfy: APIJSON.hasFewMarks) else {
            throw APIRefusal(
                .badRequest, cause: "A header has a letter with more than \(APIJSON.markLimit) combining marks.",
                remedy: "Remove these marks.")
        }
        guard APIJSON.hasFewMarks(target) else { throw .badValue("path", "", expected: "percent-encoded UTF-8") }
        let mark = target.utf8.firstIndex(of: UInt8(ascii: "?"))
        let query = try mark.map { (mark) throws(APIRefusal) in try PercentText.query(target[target.utf8.index(after: mark)...]) }
        let path: String = mark.map { String(target[..<$0]) } ?? target
        head = Head(method, path, query?.first ?? [:], query?.further ?? [:], credential, address, host ?? address.description)
        self.headers = headers
        collectBody = body
        self.passBody = passBody
    }

    /// All values of a repeatable parameter of the query.
    func values(of name: String) -> [String] { query[name].map { [$0] + (repetitions[name] ?? []) } ?? [] }

    /// Returns the same request with another credential.
    func with(credential: ShownCredential) -> APIRequest {
        var request = self
        request.head = Head(head, credential)
        request.reader = nil
        return request
    }

    func with(backup: StoredBackup?) -> APIRequest {
        var request = self
        request.backup = backup
        return request
    }

    /// Returns the same request with its complete body.
    func with(body: [UInt8]) -> APIRequest {
        var request = self
        request.collectBody = { limit throws(APIRefusal) in
            guard body.count <= limit else { throw .bodyTooLarge(limit) }
            return body
        }
        return request
    }

    /// Returns the same request with another idempotency key. Nil removes the key.
    func with(idempotencyKey key: UniqueIdentifier?) -> APIRequest {
        var request = self
        request.headers.remove(Self.idempotencyKey)
        if let key { request.headers.append(Self.idempotencyKey, key.description) }
        return request
    }

    /// Returns the request for one of several commands that make up this request. Each command needs its own idempotency key.
    ///
    /// - Parameter number: the position of the command. The first one has the key of the client. Only that one gets `If-Match`,
    ///   because it changes the version.
    func part(_ number: Int) -> APIRequest {
        var request = self
        if number > 0 { request.headers.remove("if-match") }
        guard let key = headers[Self.idempotencyKey].flatMap({ UniqueIdentifier($0) }) else { return request }
        return request.with(idempotencyKey: UniqueIdentifier(high: key.high, low: key.low ^ UInt64(number)))
    }

    /// Refuses the dry run of several commands, because it would end with the first one.
    func checkDryRun(ofCommands count: Int) throws(APIRefusal) {
        guard isDryRun, count > 1 else { return }
        throw APIRefusal(.badRequest, cause: "A dry run cannot check these changes together.", remedy: "Send one dry run for each value.")
    }

    /// Reads the body, up to `limit` bytes.
    func body(atMost limit: Int = APILimits.bodyBytes) async throws(APIRefusal) -> [UInt8] { try await collectBody(limit) }

    /// Reads a body of any length, and never holds more than one part of it. If the connection breaks, the bytes before that are passed on
    /// too.
    func passBody(inPartsOf size: Int, to receive: BodyReceiver) async throws(APIRefusal) {
        if let passBody { return try await passBody(size, receive) }
        let bytes = try await collectBody(APILimits.bodyBytes)
        for start in stride(from: 0, to: bytes.count, by: size) {
            try await receive(Array(bytes[start..<min(start + size, bytes.count)]))
        }
    }

    /// Returns the value of a path parameter. The route's pattern guarantees that it exists.
    func parameter(_ name: String) -> String { parameters[name] ?? "" }

    // Header names in lower case, as `headers` needs them.
    static let idempotencyKey = APIHeader.idempotencyKey.lowercased()
    static let reasonHeader = APIHeader.reason.lowercased()

    /// Whether the client sent a key that makes a repeated write take effect only once.
    var hasIdempotencyKey: Bool { headers[Self.idempotencyKey] != nil }

    /// Returns the client's idempotency key; nil without a key.
    func clientKey() throws(APIRefusal) -> UniqueIdentifier? {
        guard let text = headers[Self.idempotencyKey] else { return nil }
        guard let key = UniqueIdentifier(text) else {
            throw .badField(APIHeader.idempotencyKey, text, expected: "a UUID in the 8-4-4-4-12 form")
        }
        return key
    }

    /// Whether the client names `mediaType` in `Accept`.
    func accepts(_ mediaType: String) -> Bool {
        (headers["accept"] ?? "").lowercased().split(separator: ",").contains { range in
            range.split(separator: ";").first?.drop { $0 == " " }.prefix { $0 != " " } == mediaType[...]
        }
    }

    /// Returns the client's reason, which is shown in events.
    func reason() throws(APIRefusal) -> String {
        let reason = headers[Self.reasonHeader] ?? ""
        guard reason.utf8.count <= APILimits.reasonBytes else {
            throw APIRefusal(
                .tooLarge, cause: "The reason is longer than \(APILimits.reasonBytes) bytes.",
                remedy: RemedyDocument(
                    text: "Shorten the reason.", commandLine: "Shorten the reason (`--reason`, or the header \(APIHeader.reason))."))
        }
        return reason
    }
}

extension APIRequest {
    /// The machines that the caller may use. Only their vm.cfg is shown with its passwords, because these open the machine's screen.
    var usable: Visibility { reader?.usable ?? .nothing }
}
