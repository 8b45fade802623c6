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

    /// Opens a connection, waits until one of `strangers` is closed, and then returns the answer to a request.
    ///
    /// Each event loop gives seats to its own connections, so the last stranger may get a seat after this connection. If this connection
    /// had ended by then, there would be room for all strangers.
    fileprivate func askForHealth(replacingOneOf strangers: [any Channel]) async throws -> String {
        let channel = try await connect()
        var text = ""
        try await channel.executeThenClose { inbound, outbound in
            while strangers.allSatisfy({ $0.isActive }) { try await Task.sleep(for: .milliseconds(1)) }
            try await outbound.write(ByteBuffer(string: "GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"))
            for try await buffer in inbound { text += String(buffer: buffer) }
        }
        return text
    }
}

@Suite("Connections of unknown callers on a network", .timeLimit(.minutes(2)))
struct StrangerConnectionTests {
    @Test("a new connection replaces one of them, but a known caller keeps its connection", arguments: ["/v1/pool", "/v1/servers/alpha"])
    func makeRoom(path: String) async throws {
        // No time limit ends during the test, so only a new connection can close another one.
        let timeouts = ConnectionTimeouts(handshake: .seconds(3_600), head: .seconds(3_600), idle: .seconds(3_600))
        try await Port.with(timeouts: timeouts) { port in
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

                let newcomer = try await port.askForHealth(replacingOneOf: strangers)
                try await outbound.write(request)
                let second = try await answers.next().map { String(buffer: $0) }
                let left = strangers.filter { $0.isActive }.count

                #expect(newcomer.hasPrefix("HTTP/1.1 200"))
                #expect(left == APILimits.strangers - 1)
                #expect(first?.hasPrefix("HTTP/1.1 200") == true && second?.hasPrefix("HTTP/1.1 200") == true)
            }
        }
    }
}
