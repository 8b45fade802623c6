import APIDocuments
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

    func read<Document: Decodable>(_ type: Document.Type, _ path: String) async throws(ClientError) -> Document {
        var request = ClientRequest(.GET, path)
        request.onOlderState = onOlderState
        return try Self.decode(type, from: try await query.send(request))
    }

    /// Reads all pages of a list.
    func readAll<Document: PagedDocument>(_ type: Document.Type, _ path: String) async throws(ClientError) -> Document {
        var list = try await read(type, path)
        try await follow(&list, path)
        return list
    }

    /// Reads the pages after the first one.
    func follow<Document: PagedDocument>(_ list: inout Document, _ path: String) async throws(ClientError) {
        var pages = 1
        while let next = list.next {
            guard pages < Self.pagesOfList else {
                throw .badAnswer(
                    cause: "The command read \(pages) pages of the list \(path) without reaching the last page.",
                    remedy: ClientError.remedyOfBug)
            }
            list.append(try await read(Document.self, path + (path.contains("?") ? "&" : "?") + "after=\(PercentText.encode(next))"))
            pages += 1
        }
    }

    /// The maximum number of pages, which is far above the pool's own limits.
    private static let pagesOfList = 1_000

    func write<Document: Decodable>(
        _ type: Document.Type, _ method: HTTPMethod, _ path: String
    ) async throws(ClientError) -> Document {
        try Self.decodeWritten(type, from: try await query.send(.keyed(method, path, reason: reason)))
    }

    func write<Document: Decodable>(
        _ type: Document.Type, _ method: HTTPMethod, _ path: String, _ body: some Encodable
    ) async throws(ClientError) -> Document {
        let data = try Self.encode(body)
        return try Self.decodeWritten(type, from: try await query.send(.keyed(method, path, body: data, reason: reason)))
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
    static func decodeWritten<Document: Decodable>(_ type: Document.Type, from response: ClientResponse) throws(ClientError) -> Document {
        do {
            return try decode(type, from: response)
        } catch {
            throw .outcomeUnknown(cause: "The pool's answer cannot be read.")
        }
    }
}
