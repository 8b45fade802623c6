import APIDocuments
import NIOCore
import NIOPosix
import Testing

@testable import APIServer

extension Port {
    /// Opens a connection that sends nothing.
    fileprivate func connectSilently(from address: String) async throws -> any Channel {
        try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(to: SocketAddress(ipAddress: address, port: 0))
            .connect(host: "127.0.0.1", port: number).get()
    }
}

@Suite("Connections of unknown callers on a network", .timeLimit(.minutes(2)))
struct StrangerConnectionTests {
    @Test("a new connection replaces one of them, but a known caller keeps its connection", arguments: ["/v1/pool", "/v1/servers/alpha"])
    func makeRoom(path: String) async throws {
        try await Port.with { port in
            let request = ByteBuffer(string: "GET \(path) HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer admin-secret\r\n\r\n")
            try await port.connect().executeThenClose { inbound, outbound in
                var answers = inbound.makeAsyncIterator()
                try await outbound.write(request)
                let first = try await answers.next().map { String(buffer: $0) }
                var strangers: [any Channel] = []
                // There are two addresses, because one address may not have so many connections.
                for number in 0..<APILimits.strangers {
                    strangers.append(try await port.connectSilently(from: "127.0.0.\(2 + number % 2)"))
                }
                defer { for stranger in strangers { stranger.close(promise: nil) } }

                let newcomer = try await port.exchange("GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                let deadline = ContinuousClock.now + .seconds(30)
                while strangers.allSatisfy({ $0.isActive }), ContinuousClock.now < deadline { try await Task.sleep(for: .milliseconds(1)) }
                // Without the new connection, the time limit for the TLS handshake would close all of them.
                let left = strangers.filter { $0.isActive }.count
                try await outbound.write(request)
                let second = try await answers.next().map { String(buffer: $0) }

                #expect(newcomer.hasPrefix("HTTP/1.1 200"))
                // On a busy computer, the oldest ones reach that time limit meanwhile.
                #expect((1..<APILimits.strangers).contains(left))
                #expect(first?.hasPrefix("HTTP/1.1 200") == true && second?.hasPrefix("HTTP/1.1 200") == true)
            }
        }
    }
}
