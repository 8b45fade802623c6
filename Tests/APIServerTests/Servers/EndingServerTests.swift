import NIOCore
import NIOPosix
import Testing

@testable import APIServer

/// Each test runs in its own process, because NIO ends the process if a promise of a connection is never fulfilled.
@Suite("Ending the query port while clients connect", .timeLimit(.minutes(2)))
struct EndingServerTests {
    @Test("the end of the server closes idle connections and streams")
    func openConnections() async {
        await #expect(processExitsWith: .success) {
            var clients: [NIOAsyncChannel<ByteBuffer, ByteBuffer>] = []
            try await Port.with { port in
                for path in ["/healthz", "/v1/events"] {
                    let head = "GET \(path) HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer admin-secret\r\nAccept: text/event-stream\r\n\r\n"
                    let client = try await port.connect()
                    clients.append(client)
                    try await client.channel.writeAndFlush(ByteBuffer(string: head))
                }
                while await port.scene.gateway.watcherCount == 0 { await Task.yield() }
            }
            var answers: [String] = []
            for client in clients {
                answers.append(try await client.executeThenClose { inbound, _ in try await inbound.reduce("") { $0 + String(buffer: $1) } })
            }
            #expect(answers.last?.hasPrefix("HTTP/1.1 200") == true)
        }
    }

    @Test("many new connections while the server stops do not end the process")
    func storm() async {
        await #expect(processExitsWith: .success) {
            for _ in 0..<20 {
                try await Port.with { port in
                    let group = MultiThreadedEventLoopGroup.singleton
                    let clients = (0..<60).map { _ in
                        ClientBootstrap(group: group).connect(host: "127.0.0.1", port: port.number).flatMap { $0.close() }
                    }
                    // The other connections are still being opened when the server ends.
                    try await clients[10].get()
                }
            }
        }
    }
}
