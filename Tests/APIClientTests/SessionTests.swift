import APIDocuments
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import PoolModel
import Testing

@testable import APIClient

/// Greets each client as a mail server does.
private final class MailGreeting: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: "220 mail.example.org\r\n")), promise: nil)
    }
}

@Suite("Sessions of a client")
struct SessionTests {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "session-\(UUID().uuidString)")
    private var path: String { folder.appending(path: "new/pool.json").path }
    private let pool: StandInPool
    private let known: PoolFile

    init() throws {
        pool = try StandInPool()
        let server = PoolFile.Server(name: "a", query: "h:1", key: String(repeating: "0a", count: 32))
        known = PoolFile(pool: pool.identifier, servers: [server])
    }

    @Test("the first login makes the pool file; the logout removes only the session")
    func storesSession() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: folder) } }
        let store = PoolFileStore(path: path)

        try store.begin(session: "first", of: known)
        let begun = try store.read()
        try store.change { $0.token = "old" }
        try store.begin(session: "second", of: known)
        let again = try store.read()
        try store.endSession(successor: "/nowhere")
        let ended = try store.read()
        try store.change { $0.token = nil }
        try store.endSession(successor: "/nowhere")

        #expect(!known.hasCredential && begun.bearer == "first" && begun.servers == known.servers)
        #expect(again.bearer == "second" && again.token == "old")
        #expect(ended.bearer == "old" && ended.session == nil)
        #expect(try !store.read().hasCredential)
        #expect(throws: PoolFileError.otherPool(path: store.path)) {
            try store.begin(session: "x", of: PoolFile(pool: "0b2e4a52-6a0e-4f8e-9f43-4a7a1c3f7d11", servers: known.servers))
        }
    }

    @Test("a file that has no other credential is deleted after the session, if there is a file of the server itself")
    func leavesRoot() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: folder) } }
        let store = PoolFileStore(path: path)
        let ofServer = folder.appending(path: "server.json").path

        try store.begin(session: "first", of: known)
        try known.write(to: ofServer)
        try store.endSession(successor: ofServer)

        #expect(!store.exists && FileManager.default.fileExists(atPath: ofServer))
    }

    @Test("after the end of a session, the other token in the file is not used in its place")
    func staysOneself() async throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: folder) } }
        let problem = String(
            decoding: try APIJSON.encode(ProblemDocument(.unauthenticated, cause: "No.", remedy: "Log in.")), as: UTF8.self)
        let server = try await StandInServer(pool) { _, _ in .answer(status: 401, body: problem) }
        let store = PoolFileStore(path: path)
        try store.begin(session: "ended", of: pool.file(["alpha": server]))
        try store.change { $0.token = "secret" }
        let client = try FailoverClient(file: store.read(), store: store, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

        await #expect(throws: ClientError.self) { try await client.send(ClientRequest(.GET, "/v1/pool")) }

        #expect(server.heard.map { $0.headers.first(name: "Authorization") } == ["Bearer ended"])
        #expect(try store.read().session == "ended" && store.read().token == "secret")
        await client.shutdown()
        try await server.stop()
    }

    @Test("the first contact finds the pool and the key of a server, and sends no secret")
    func meetsServer() async throws {
        let server = try await StandInServer(pool) { _, _ in .answer(status: 200, body: "ok") }

        let known = try await FirstContact.pool(at: server.address, group: MultiThreadedEventLoopGroup.singleton)

        #expect(known.pool == pool.identifier && known.servers.map(\.key) == [pool.key.publicKeyFingerprint.hexadecimal])
        #expect(server.heard.map(\.path) == ["/healthz"] && server.heard.allSatisfy { !$0.headers.contains(name: "Authorization") })
        try await server.stop()
    }

    @Test("a port that is closed, has no TLS or answers no request is refused with one cause and one remedy")
    func refusesWrongPorts() async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        // The port for the other agents shows the certificate of the server too.
        let peers = try await StandInServer(pool) { _, _ in .hangUp }
        let mail = try await ServerBootstrap(group: group)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(MailGreeting()) }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        let plain = try #require(NetworkAddress("127.0.0.1:\(mail.localAddress?.port ?? 0)"))
        func message(_ address: NetworkAddress) async -> String? {
            await #expect(throws: ClientError.self) { try await FirstContact.pool(at: address, group: group) }?.message
        }

        let wrong = [await message(peers.address), await message(plain)]
        try await peers.stop()
        try await mail.close()
        let closed = await message(peers.address)

        #expect(wrong == [peers.address, plain].map { "\($0) answers, but is not the API of an ovm server. \(Self.remedy)" })
        #expect(closed?.hasPrefix("\(peers.address) cannot be reached: Connection refused. Check the address and the port") == true)
    }

    private static let remedy = "Check the port (the default is 4443)."
}
