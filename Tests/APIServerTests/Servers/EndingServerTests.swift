import HummingbirdCore
import Logging
import NIOCore
import NIOPosix
import OpenSSLTransport
import Testing

@testable import APIServer

/// Each test runs in its own process, because NIO ends the process if the writer of an open connection is released.
@Suite("Ending the query port while clients connect", .timeLimit(.minutes(2)))
struct EndingServerTests {
    @Test("an accepted connection that is never served does not end the process")
    func unservedConnection() async {
        await #expect(processExitsWith: .success) {
            try await Port.with { port in
                let secure = SecureHTTPChannel(
                    http: HTTP1Channel(responder: { _, _, _ in }), tls: port.tls, rateLimiter: ClientRateLimiter())
                let group = MultiThreadedEventLoopGroup.singleton
                let closed = group.next().makePromise(of: Void.self)
                let server = try await ServerBootstrap(group: group)
                    .childChannelInitializer { channel in
                        channel.closeFuture.cascade(to: closed)
                        return secure.setup(channel: channel, logger: Logger(label: "test")).map { _ in }
                    }
                    .bind(host: "127.0.0.1", port: 0).get()
                let address = try #require(server.localAddress)

                let client = try await ClientBootstrap(group: group).connect(to: address).get()
                try await client.close()

                try await closed.futureResult.get()
                try await server.close()
            }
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
