import Logging
import NIOCore
import NIOEmbedded
import Testing

@testable import APIServer

@Suite("HTTP on one connection", .timeLimit(.minutes(2)))
struct ConnectionTests {
    private let tag = "PUT /v1/vms/web01/tags/a HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n"
    private let bearer = "Authorization: Bearer admin-secret\r\n"
    private let health = "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n"
    private let last = "GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"

    private func statuses(_ text: String) -> [Substring] { text.matches(of: #/HTTP\/1\.1 (\d{3})/#).map(\.output.1) }

    @Test("a client that expects 100 is asked for its body only if the route reads it")
    func continues() async throws {
        try await Port.with { port in
            _ = try await port.scene.createMachine()
            let rest = "Expect: 100-continue\r\nContent-Length: 3\r\n\r\n"

            let refused = try await port.exchange([Array((tag + rest).utf8)]) { $0.hasSuffix("}\n") }
            var accepted = ""
            try await port.connect().executeThenClose { inbound, outbound in
                try await outbound.write(ByteBuffer(string: tag + bearer + rest))
                for try await buffer in inbound {
                    if accepted.isEmpty { try await outbound.write(ByteBuffer(string: "\"x\"")) }
                    accepted += String(buffer: buffer)
                }
            }

            #expect(statuses(refused) == ["401"] && refused.contains("Connection: close\r\n"))
            #expect(statuses(accepted) == ["100", "200"])
        }
    }

    @Test("the body of a refused request is never read as a request")
    func discardsBodies() async throws {
        try await Port.with { port in
            let body = String(repeating: health, count: 5_000)

            let answer = try await port.exchange(tag + "Content-Length: \(body.utf8.count)\r\n\r\n" + body + last)

            #expect(statuses(answer) == ["401", "200"])
        }
    }

    @Test("a request gets its answer before the invalid bytes after it get theirs, and a broken body ends the connection")
    func invalidBytes() async throws {
        try await Port.with { port in
            let after = try await port.exchange(health + "HELLO\r\n\r\n" + last)
            let within = try await port.exchange(tag + bearer + "Transfer-Encoding: chunked\r\n\r\n3\r\n\"x\"\r\nzz\r\n" + last)

            #expect(statuses(after) == ["200", "400"])
            #expect(statuses(within) == ["400"])
        }
    }

    @Test(
        "the connection ends after HTTP/1.0, and after a request for an unknown protocol",
        arguments: ["GET /healthz HTTP/1.0\r\n\r\n", "GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n"])
    func ends(request: String) async throws {
        try await Port.with { port in
            let answer = try await port.exchange(request + health)

            #expect(statuses(answer) == ["200"])
        }
    }

    @Test("a request with another credential on the same connection has the rights of that credential")
    func changesCaller() async throws {
        try await Port.with { port in
            let head = "GET /v1/pool HTTP/1.1\r\nHost: a\r\n"
            let fields = [bearer, bearer, "", "Authorization: Bearer wrong\r\n", "Authorization: Basic a\r\n", bearer]

            let answer = try await port.exchange(fields.map { head + $0 + "\r\n" }.joined() + last)

            #expect(statuses(answer) == ["200", "200", "401", "401", "401", "200", "200"])
        }
    }

    @Test("a client that reads no answers gets no further requests read or begun")
    func limitsWork() async throws {
        final class Reads: ChannelOutboundHandler {
            typealias OutboundIn = ByteBuffer
            var count = 0
            func read(context: ChannelHandlerContext) { count += 1 }
        }
        let responder = APIResponder(service: try await Scene().service, log: Logger(label: "test"))
        let reads = Reads()
        let channel = EmbeddedChannel(handler: reads)
        _ = try HTTPConnection.install(on: channel, responder, nil)
        channel.isWritable = false

        channel.read()
        try channel.writeInbound(ByteBuffer(string: health + health))
        channel.read()

        #expect(reads.count == 1)
        #expect(try channel.finish().isClean)
    }

    @Test("the value of a header cannot begin another field")
    func cleansHeaders() {
        let reply = APIReply(status: 204, headers: [APIReply.Header("Location", "/a\r\nSet-Cookie: b")], content: .bytes([]))

        let text = String(buffer: ResponseText.of(reply, date: nil, isLast: false))

        #expect(text == "HTTP/1.1 204 No Content\r\nLocation: /a  Set-Cookie: b\r\n\r\n")
    }
}
