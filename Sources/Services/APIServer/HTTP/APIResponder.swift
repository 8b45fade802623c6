import AgentCore
import AgentPorts
import APIDocuments
import Logging
import NIOCore
import PoolModel
import PoolRequests
import Synchronization

/// Passes the requests of all connections to the service, and writes its replies. It runs in the task of a request.
final class APIResponder: Sendable {
    private let service: PoolAPI
    private let log: Logger
    private let date = Mutex(HTTPDate())

    init(service: PoolAPI, log: Logger) {
        self.service = service
        self.log = log
    }

    func respond(to request: ArrivedRequest, over link: ConnectionLink) async {
        let reply = await reply(to: request, link)
        let caller = reply.caller.map {
            RegularCaller(caller: $0, credential: request.credential, lane: service.lanes.executor(for: $0.payer))
        }
        let (isLast, hasBody) = (request.isLast(with: reply.status), request.method != "HEAD")
        let now = service.clock.now().wall
        let text = ResponseText.of(
            reply, date: date.withLock { $0.text(at: now) }, isLast: isLast, hasBody: hasBody, hasChunks: request.isModern)
        switch reply.content {
        case .console(let session):
            link.tell { $0.beginAnswer(for: caller, isStream: false) }
            await WebSocketUpgrade.run(session, on: link.channel)
            link.tell { $0.endAnswer(with: nil, isLast: true) }
        case .stream(let write) where hasBody:
            link.tell { $0.beginAnswer(for: caller, isStream: true) }
            let rest = await Self.stream(write, after: text, into: ResponseSink(link: link, hasChunks: request.isModern))
            link.tell { $0.endAnswer(with: rest, isLast: isLast) }
        case .file(_, let write) where hasBody:
            link.tell { $0.beginAnswer(for: caller, isStream: true) }
            do {
                try await link.write(text)
                try await write { try await link.write(ByteBuffer(bytes: $0)) }
                link.tell { $0.endAnswer(with: ByteBuffer(), isLast: isLast) }
            } catch {
                link.tell { $0.endAnswer(with: nil, isLast: true) }
            }
        case .bytes, .stream, .file:
            link.tell { connection in
                connection.beginAnswer(for: caller, isStream: false)
                connection.endAnswer(with: text, isLast: isLast)
            }
        }
    }

    private func reply(to arrived: ArrivedRequest, _ link: ConnectionLink) async -> APIReply {
        var reply: APIReply
        do throws(APIRefusal) {
            reply = await service.reply(to: try request(arrived, link))
        } catch {
            reply = APIReply(error)
        }
        // A write can return a secret beside a text of the client. Compressed, their length would tell something about the secret.
        if arrived.method == "GET" || arrived.method == "HEAD" {
            return AnswerCompression.compress(reply, accepting: arrived.headers["accept-encoding"])
        }
        // The audit log has all writes, within its limits. The path has names but no secrets. The query and the body are not logged.
        log.log(
            level: reply.status == 201 || reply.status == 202 ? .info : .debug,
            "\(arrived.method) \(APIRefusal.shown(String(arrived.target.prefix { $0 != "?" }))) \(reply.status)")
        return reply
    }

    private func request(_ arrived: ArrivedRequest, _ link: ConnectionLink) throws(APIRefusal) -> APIRequest {
        let credential = try arrived.credential.get()
        var passBody: APIRequest.BodyPassing?
        if arrived.body == nil { passBody = { size, receive throws(APIRefusal) in try await link.passBody(inPartsOf: size, to: receive) } }
        return try APIRequest(
            method: arrived.method, target: arrived.target, headers: arrived.headers, credential: credential, address: arrived.address,
            host: arrived.host, passBody: passBody
        ) { [service, whole = arrived.body] limit throws(APIRefusal) in
            let bytes = if let whole { whole } else { try await link.body(atMost: limit) }
            guard bytes.count <= limit else { throw .bodyTooLarge(limit) }
            if !bytes.isEmpty { service.metrics.received(bodyOf: bytes.count) }
            return bytes
        }
    }

    /// Returns the bytes that end the stream; nil if the stream has failed.
    private static func stream(
        _ write: @concurrent @Sendable (inout any TextSink) async throws -> Void, after head: ByteBuffer, into sink: ResponseSink
    ) async -> ByteBuffer? {
        do {
            try await sink.link.write(head)
            var destination: any TextSink = sink
            try await write(&destination)
            return sink.hasChunks ? ResponseText.lastChunk : ByteBuffer()
        } catch {
            return nil
        }
    }
}

/// Writes the text of a stream to its connection.
private struct ResponseSink: TextSink, Sendable {
    let link: ConnectionLink
    let hasChunks: Bool

    @concurrent func write(_ text: String) async throws {
        guard !text.isEmpty else { return }
        try await link.write(hasChunks ? ResponseText.chunk(text) : ByteBuffer(string: text))
    }
}
