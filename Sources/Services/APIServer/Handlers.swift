import PoolModel
import AgentCore
import AgentPorts
import APIDocuments
import PoolRequests

/// The functions that answer the requests about one resource. A struct lists them in its `routes`, and `PoolAPI.routes` lists the structs.
protocol Handlers: Sendable {
    var api: PoolAPI { get }

    init(api: PoolAPI)
}

extension Handlers {
    var callers: Callers { api.callers }
    var reads: PoolReads { api.reads }
    var writes: PoolWrites { api.writes }
    var clock: any ClockPort { api.clock }
}

/// An answer with a document of this type. A route compiles only if its handler answers with the type that its endpoint declares.
struct Reply<Document: Encodable>: Sendable {
    var plain: APIReply

    /// Creates the answer with a document that was created from a reading.
    init<Source>(
        _ document: Document, _ read: Reading<Source>, _ consistency: ReadConsistency = .linearizable, status: Int = 200,
        headers: [APIReply.Header] = []
    ) {
        let headers = headers + APIReply.headers(of: read.meta) + APIReply.headers(ofAge: read.age, consistency)
        plain = .json(document, meta: read.meta, version: read.version, status: status, headers: headers)
    }

    /// Creates an answer that the client has requested instead of the document, such as a stream.
    init(otherwise plain: APIReply) { self.plain = plain }
}

extension Reply where Document: Sendable {
    init(spliced reply: Reply<SplicedDocument<Document>>) { plain = reply.plain }
}

extension APIJSON {
    /// Encodes one part of an answer.
    static func part(_ document: some Encodable) throws(APIRefusal) -> [UInt8] {
        do {
            return try bytes(of: document)
        } catch {
            // This cannot happen, because our own documents can always be encoded.
            throw APIRefusal(
                .internalError, cause: "Internal error: a part of the pool's state could not be encoded.",
                remedy: "Report this error, and attach the agent's log.")
        }
    }
}

extension APIReply {
    /// The header with the age of the answer to a stale read. Other answers have none.
    static func headers(ofAge age: Duration?, _ consistency: ReadConsistency) -> [APIReply.Header] {
        guard consistency == .stale else { return [] }
        return [APIReply.Header(APIHeader.age, age.map { String(max(0, $0.wholeNanoseconds) / 1_000_000) } ?? "unknown")]
    }
}

extension APIReply.Header {
    /// The header with the path of a new object or task.
    static func location(_ path: String) -> APIReply.Header { APIReply.Header("Location", path) }
}
