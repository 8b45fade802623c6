import AgentCore
import AgentPorts
import APIDocuments
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import OpenSSLTransport
import PoolModel

/// Passes requests from the HTTP library to the service, and the replies back.
struct APIResponder: Sendable {
    let service: PoolAPI
    let log: Logger

    /// The client sent something else than HTTP while the response was written. Another response would not reach it.
    private struct ConnectionBroken: Error {}

    @concurrent func respond(to request: Request, _ writer: consuming ResponseWriter, on channel: any Channel) async throws {
        let response = await response(to: request, on: channel)
        do {
            try await writer.write(response: response.head, body: response.body)
        } catch is HTTPParserError {
            throw ConnectionBroken()
        }
    }

    private func response(to request: Request, on channel: any Channel) async -> Response {
        var reply: APIReply
        do throws(APIRefusal) {
            reply = await service.reply(to: try await translate(request, channel))
        } catch {
            reply = APIReply(error)
        }
        let path = request.head.path?.prefix { $0 != "?" } ?? ""
        Self.log(request.method.rawValue, String(path), reply.status, to: log)
        if let caller = reply.caller { channel.triggerUserOutboundEvent(ConnectionGuard.Phase.callerKnown(caller), promise: nil) }
        if case .console(let session) = reply.content {
            await WebSocketUpgrade.run(session, on: channel)
            // This response is not sent, because the connection is closed.
            return Response(status: .noContent)
        }
        // A write can return a secret beside a text of the client. Compressed, their length would tell something about the secret.
        if request.method == .get || request.method == .head {
            reply = await AnswerCompression.compress(reply, accepting: request.headers[.acceptEncoding])
        }
        var response = Self.response(reply)
        var date = HTTPDate()
        response.headers[.date] = date.text(at: service.clock.now().wall)
        // The HTTP library stops reading after a request for another protocol. And nobody reads the rest of a file that was refused.
        let isRefusedFile = reply.status >= 300 && request.headers[.contentLength].flatMap { Int($0) } ?? 0 > APILimits.bodyBytes
        if request.headers[.upgrade] != nil || isRefusedFile { response.headers[.connection] = "close" }
        // The answer to HEAD has the length of the body, but no body.
        return request.method == .head ? response.createHeadResponse() : response
    }

    /// Logs a write. New objects and tasks have the level information. All others have the level debug, because the audit log has
    /// them, within its limits.
    ///
    /// - Parameter path: has names but no secrets. The query and the body are not logged.
    static func log(_ method: String, _ path: String, _ status: Int, to log: Logger) {
        guard method != "GET", method != "HEAD" else { return }
        log.log(level: status == 201 || status == 202 ? .info : .debug, "\(method) \(APIRefusal.shown(path)) \(status)")
    }

    private func translate(_ request: Request, _ channel: any Channel) async throws(APIRefusal) -> APIRequest {
        var headers = NamedTexts(capacity: request.headers.count + 1)
        for field in request.headers { headers.append(field.name.canonicalName, field.value) }
        // The HTTP library has removed Host from the fields.
        if let host = request.head.authority { headers.append("host", host) }
        // If there is a token, the certificate is ignored, so it is not read from the connection.
        let authorization = headers.authorization
        let certificate = authorization == nil ? await Self.certificate(of: channel) : nil
        let credential = try ShownCredential(authorization: authorization, certificate: certificate)
        let body = request.body
        // Most commands have no body. Reading one with a time limit needs two tasks.
        let isEmpty = !headers.announceBody
        return try APIRequest(
            method: request.method.rawValue, target: request.head.path ?? "/", headers: headers, credential: credential,
            address: ClientAddress(channel.remoteAddress), host: ClientAddress.host(of: channel.remoteAddress),
            passBody: LongBody(body: isEmpty ? nil : body, channel: channel).pass,
            body: { [metrics = service.metrics] limit throws(APIRefusal) in
                guard !isEmpty else { return [] }
                let bytes = try await BodyReading.collect(body, atMost: limit)
                metrics.received(bodyOf: bytes.count)
                return bytes
            })
    }

    private static func certificate(of channel: any Channel) async -> PeerIdentity? {
        let peer = channel.eventLoop.submit { try channel.pipeline.syncOperations.handler(type: ConnectionGuard.self).peer }
        do {
            return try await peer.get()
        } catch {
            // The channel is closed, so nobody gets the answer.
            return nil
        }
    }

    private static func response(_ reply: APIReply) -> Response {
        var fields = HTTPFields()
        for header in reply.headers {
            guard let name = HTTPFields.Element.Name(header.name) else { continue }
            fields.append(HTTPFields.Element(name: name, value: header.value))
        }
        let status = HTTPResponse.Status(code: reply.status)
        switch reply.content {
        case .console: return Response(status: .internalServerError)
        case .bytes(let bytes):
            // After such a refusal, the rest of the body is not read.
            if reply.status == 413 || reply.status == 408 { fields[.connection] = "close" }
            return Response(status: status, headers: fields, body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
        case .stream(let write):
            let body = ResponseBody { writer in
                var sink: any TextSink = ResponseSink(writer: writer)
                try await write(&sink)
                try await writer.finish(nil)
            }
            return Response(status: status, headers: fields, body: body)
        }
    }
}

/// Writes the text of a stream to a response's body.
private struct ResponseSink: TextSink {
    var writer: any ResponseBodyWriter

    @concurrent mutating func write(_ text: String) async throws { try await writer.write(ByteBuffer(string: text)) }
}

/// Reads a request's body within its limits of size and time.
private enum BodyReading {
    private enum End: Error {
        case tooLarge
        case tooSlow
    }

    static func collect(_ body: RequestBody, atMost limit: Int) async throws(APIRefusal) -> [UInt8] {
        do {
            return try await withThrowingTaskGroup(of: [UInt8].self) { group in
                group.addTask { try await read(body, atMost: limit) }
                group.addTask {
                    try await Task.sleep(for: APILimits.bodyTimeout)
                    throw End.tooSlow
                }
                defer { group.cancelAll() }
                return try await group.next() ?? []
            }
        } catch End.tooLarge {
            throw .bodyTooLarge(limit)
        } catch End.tooSlow {
            throw .bodyTooSlow
        } catch {
            throw incomplete
        }
    }

    static let incomplete = APIRefusal(.badRequest, cause: "The request's body is incomplete.", remedy: "Send the request again.")

    private static func read(_ body: RequestBody, atMost limit: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await part in body {
            guard bytes.count + part.readableBytes <= limit else { throw End.tooLarge }
            bytes += part.readableBytesView
        }
        return bytes
    }
}

/// A body of any length, which is passed on in parts.
private struct LongBody: Sendable {
    /// Nil if the request has none.
    let body: RequestBody?
    let channel: any Channel

    /// Passes on the parts. While one is stored, nothing is read from the connection, so the client has to wait. The time limit is in
    /// `ConnectionGuard`: it closes the connection, and the body ends here.
    func pass(inPartsOf size: Int, to receive: APIRequest.BodyReceiver) async throws(APIRefusal) {
        guard let body else { return }
        var part: [UInt8] = []
        // A buffer of the connection can exceed the size.
        part.reserveCapacity(size + size / 8)
        var isBroken = false
        report(.partExpected)
        do {
            for try await piece in body {
                part.append(contentsOf: piece.readableBytesView)
                guard part.count >= size else { continue }
                report(.partArrived)
                try await receive(part)
                part.removeAll(keepingCapacity: true)
                report(.partExpected)
            }
        } catch let refusal as APIRefusal {
            throw refusal
        } catch {
            isBroken = true
        }
        report(.partArrived)
        if !part.isEmpty { try await receive(part) }
        guard !isBroken else { throw BodyReading.incomplete }
    }

    private func report(_ phase: ConnectionGuard.Phase) { channel.triggerUserOutboundEvent(phase, promise: nil) }
}
