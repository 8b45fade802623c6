package struct ResponseMeta: APIObject {
    package var master: String?
    package var term: UInt64
    package var index: UInt64
    package var servers: UInt64?
    package var warnings: [FindingDocument]?

    package static let schema = SchemaNotes(
        "Meta", "The pool state in the answer.",
        [
            Field("master", "The name of the Server Pool Master, as far as the answering server knows; absent if it knows none."),
            Field("term", "The election that chose the master, as a number."),
            Field("index", "The last log index that the answering server had applied."),
            Field(
                "servers",
                "The log index at which a server last joined or was removed. A client with an older list of servers reads the list again."),
            Field("warnings", "The consequences of a change that its sender may not expect. Show all of them. Absent if there are none."),
        ])

    package init(master: String?, term: UInt64, index: UInt64, servers: UInt64? = nil) {
        self.master = master
        self.term = term
        self.index = index
        self.servers = servers
    }
}

extension ResponseMeta {
    /// Adds the key `meta` to the JSON of a document, which must be an object. An entity tag is the digest of the bytes without `meta`, so
    /// this saves a second encoding.
    package func joined(to document: [UInt8]) throws -> [UInt8] {
        precondition(document.first == UInt8(ascii: "{"), "an answer's document is no JSON object")
        var json: [UInt8] = []
        json.reserveCapacity(document.count + 128)
        json.append(contentsOf: "{\"meta\":".utf8)
        json.append(contentsOf: try APIJSON.bytes(of: self))
        if document.dropFirst().first != UInt8(ascii: "}") { json.append(UInt8(ascii: ",")) }
        json.append(contentsOf: document.dropFirst())
        return json
    }
}

/// A document with the state that it reflects. Its JSON has the document's own keys and `meta`.
package struct Answered<Document> {
    package var document: Document
    package var meta: ResponseMeta

    package init(_ document: Document, meta: ResponseMeta) {
        self.document = document
        self.meta = meta
    }

    private enum Key: String, CodingKey { case meta }
}

extension Answered: Encodable where Document: Encodable {
    package func encode(to encoder: any Encoder) throws {
        try document.encode(to: encoder)
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(meta, forKey: .meta)
    }
}

extension Answered: Decodable where Document: Decodable {
    package init(from decoder: any Decoder) throws {
        document = try Document(from: decoder)
        meta = try decoder.container(keyedBy: Key.self).decode(ResponseMeta.self, forKey: .meta)
    }
}

extension Answered: Equatable where Document: Equatable {}
extension Answered: Hashable where Document: Hashable {}
extension Answered: Sendable where Document: Sendable {}

/// The names of the query port's own HTTP headers.
package enum APIHeader {
    /// The name of the Server Pool Master; empty if none is known.
    package static let master = "Ovm-Master"
    package static let term = "Ovm-Term"
    package static let index = "Ovm-Index"
    package static let servers = "Ovm-Servers"
    /// The greatest possible age of the state in the answer to a stale read: the time in milliseconds since the answering server was last
    /// known to have the newest state, or `unknown`.
    package static let age = "Ovm-Age"
    /// The version of the object in the answer, for `If-Match` and `If-None-Match`.
    package static let entityTag = "ETag"
    /// A UUID that makes a repeated write take effect only once.
    package static let idempotencyKey = "Idempotency-Key"
    /// The caller's reason, which is shown in events; at most 256 bytes.
    package static let reason = "Ovm-Reason"
}

package struct DoneDocument: APIObject {
    package var task: UInt64?

    package static let schema = SchemaNotes(
        "Done", "The request was successful.",
        [
            Field("task", "The task that continues the work, for example the deletion of files; absent if nothing is left to do.")
        ])

    package init(task: UInt64? = nil) { self.task = task }
}
