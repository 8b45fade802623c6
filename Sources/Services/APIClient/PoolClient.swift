package import APIDocuments
import FoundationEssentials
package import NIOCore
import NIOHTTP1
package import OpenSSLTransport

/// The operations of the query port as functions with typed documents.
///
/// Each write has a new idempotency key. It is carried out only once, even if it is sent several times.
package struct PoolClient: Sendable {
    package let query: FailoverClient
    /// The reason for the caller's changes, for the event log; nil for none.
    package var reason: String?
    /// Accepts the state of one server if there is no Server Pool Master, and receives its age; nil to get only the newest state.
    package var onOlderState: (@Sendable (OlderState) -> Void)?
    /// Receives each warning in the answer to a change, for example that a start has taken away the room for one failure.
    package var onWarning: (@Sendable (FindingDocument) -> Void)?

    package init(_ query: FailoverClient, reason: String? = nil) {
        self.query = query
        self.reason = reason
    }

    /// Makes the client for a pool file. With `store`, the client updates the file when the pool's servers or the token change.
    package init(
        file: PoolFile, store: PoolFileStore? = nil, reason: String? = nil, limits: ClientLimits = ClientLimits(),
        eventLoopGroup: any EventLoopGroup
    ) throws(TLSError) {
        query = try FailoverClient(file: file, store: store, eventLoopGroup: eventLoopGroup, limits: limits)
        self.reason = reason
    }

    /// Closes the connections.
    package func shutdown() async { await query.shutdown() }

    /// Sends a request without a body.
    ///
    /// - Parameter values: the parameters of the endpoint's path, in order and not encoded.
    package func call<Response: Decodable>(
        _ endpoint: Endpoint<NoBody, Response>, _ values: String..., query: APIQuery = [:]
    ) async throws(ClientError) -> Response {
        try await send(endpoint.operation, to: endpoint.operation.target(values, query: query)).document
    }

    /// Sends a request with a body.
    ///
    /// - Parameter expected: the index of the version that a change is based on; nil for any.
    package func call<Request: Encodable, Response: Decodable>(
        _ endpoint: Endpoint<Request, Response>, _ values: String..., body: Request, expected: UInt64? = nil
    ) async throws(ClientError) -> Response {
        try await send(endpoint.operation, to: endpoint.operation.target(values), body: try Self.encode(body), expected: expected).document
    }

    /// Makes a change that is computed from an object, such as `+10G`, without undoing a change that somebody makes at the same time.
    ///
    /// - Parameter change: gets the object, and the version that its request must expect. It runs again after a conflict.
    package func withNewest<Document: Decodable, Outcome>(
        _ endpoint: Endpoint<NoBody, Document>, _ name: String, change: (Document, UInt64) async throws(ClientError) -> Outcome
    ) async throws(ClientError) -> Outcome {
        var tried: [UInt64] = []
        while true {
            let read: (document: Document, response: ClientResponse) = try await send(
                endpoint.operation, to: endpoint.operation.target([name]))
            let tag = read.response.headers.first(name: APIHeader.entityTag) ?? ""
            guard let version = UInt64(tag.dropFirst().prefix(while: \.isNumber)) else {
                throw .badAnswer(cause: "The pool's answer has no version.")
            }
            do throws(ClientError) {
                return try await change(read.document, version)
            } catch {
                guard case .problem(let problem) = error, problem.status == 412 else { throw error }
                guard !tried.contains(version), tried.count < Self.conflicts else { throw error }
                tried.append(version)
            }
        }
    }

    /// The limit for the retries of one change. Another writer has succeeded before each of them.
    private static let conflicts = 16

    /// Reads a document with the state that it reflects.
    func readWithMeta<Response: Decodable>(
        _ endpoint: Endpoint<NoBody, Response>, query: APIQuery = [:]
    ) async throws(ClientError) -> Answered<Response> {
        try await send(endpoint.operation, to: endpoint.path(query: query)).document
    }

    /// Reads all pages of a list.
    package func readAll<List: PagedDocument>(
        _ endpoint: Endpoint<NoBody, List>, _ values: String..., query: APIQuery = [:]
    ) async throws(ClientError) -> List {
        let path = endpoint.operation.target(values, query: query)
        var list: List = try await send(endpoint.operation, to: path).document
        try await follow(&list, endpoint, path)
        return list
    }

    /// Reads the pages after the first one.
    func follow<List: PagedDocument>(_ list: inout List, _ endpoint: Endpoint<NoBody, List>, _ path: String) async throws(ClientError) {
        var pages = 1
        while let next = list.next {
            guard pages < Self.pagesOfList else {
                throw .badAnswer(
                    cause: "The command read \(pages) pages of the list \(path) without reaching the last page.",
                    remedy: ClientError.remedyOfBug)
            }
            let target = path + (path.contains("?") ? "&" : "?") + "after=\(PercentText.encode(next))"
            list.append(try await send(endpoint.operation, to: target).document)
            pages += 1
        }
    }

    /// The maximum number of pages, which is far above the pool's own limits.
    private static let pagesOfList = 1_000

    /// Sends the request of an operation. The kind of the operation decides how the request is repeated.
    func send<Document: Decodable>(
        _ operation: APIOperation, to target: String, body: Data? = nil, expected: UInt64? = nil
    ) async throws(ClientError) -> (document: Document, response: ClientResponse) {
        let method = HTTPMethod(rawValue: operation.method)
        let isRead = method == .GET || operation.kind == .read
        var request =
            operation.kind == .write
            ? .keyed(method, target, body: body, reason: reason, expected: expected)
            : ClientRequest(method, target, body: body, isRepeatable: true)
        if isRead { request.onOlderState = onOlderState }
        let response = try await query.send(request)
        if operation.kind == .write, let onWarning {
            for warning in try Self.decodeWritten(Envelope.self, from: response).meta?.warnings ?? [] { onWarning(warning) }
        }
        return (isRead ? try Self.decode(Document.self, from: response) : try Self.decodeWritten(Document.self, from: response), response)
    }

    /// The part that all answers share.
    private struct Envelope: Decodable {
        let meta: ResponseMeta?
    }

    static func encode(_ document: some Encodable) throws(ClientError) -> Data {
        do {
            return try APIJSON.encode(document)
        } catch {
            throw .badRequest(cause: "The request cannot be encoded as JSON (\(error)). \(ClientError.remedyOfBug)")
        }
    }

    static func decode<Document: Decodable>(_ type: Document.Type, from response: ClientResponse) throws(ClientError) -> Document {
        do {
            return try APIJSON.decode(type, from: response.body)
        } catch {
            throw .badAnswer(cause: "The pool's answer cannot be read.")
        }
    }

    /// Decodes the answer to a write. The write was carried out, so an unreadable answer means that the outcome is unknown.
    private static func decodeWritten<Document: Decodable>(_ type: Document.Type, from response: ClientResponse) throws(ClientError)
        -> Document
    {
        do {
            return try decode(type, from: response)
        } catch {
            throw .outcomeUnknown(cause: "The pool's answer cannot be read.")
        }
    }
}
