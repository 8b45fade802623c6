import APIDocuments
import Foundation
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import PoolModel
import Testing

@testable import APIClient

@Suite("A client's list of servers", .timeLimit(.minutes(1)))
struct KnownServersTests {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "known-\(UUID().uuidString)")
    private var path: String { folder.appending(path: "pool.json").path }
    private let pool: StandInPool

    init() throws { pool = try StandInPool() }

    @Test("a newer list of servers is read and stored: it has the new server, and the removed one gets no requests")
    func follows() async throws {
        try await inFolder { store in
            let alpha = try await StandInServer(pool) { _, _ in .answer(status: 200, body: "{}") }
            let gamma = try await StandInServer(pool) { _, _ in .answer(status: 200, body: "{}") }
            let (address, key) = (Locked(""), pool.key.publicKeyFingerprint.hexadecimal)
            let beta = try await StandInServer(pool) { request, _ in
                let present = [("beta", address.withLockedValue { $0 }), ("gamma", gamma.address.description)]
                let list = request.path.hasPrefix("/v1/servers") ? Self.list(present, key: key) : "{}"
                return .answer(status: 200, headers: [APIHeader.servers: "12"], body: list)
            }
            address.withLockedValue { $0 = beta.address.description }
            try pool.file(["beta": beta, "alpha": alpha]).write(to: path)
            let client = try FailoverClient(file: store.read(), store: store, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

            _ = try await client.send(ClientRequest(.GET, "/v1/pool"))
            _ = try await client.send(ClientRequest(.GET, "/v1/pool"))
            await client.shutdown()
            try await beta.stop()
            let next = try FailoverClient(file: store.read(), store: store, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
            _ = try await next.send(ClientRequest(.GET, "/v1/pool"))

            #expect(beta.heard.map(\.path) == ["/v1/pool", "/v1/servers?consistency=stale", "/v1/pool"])
            #expect(alpha.connections == 0 && gamma.heard.map(\.path) == ["/v1/pool"])
            #expect(try store.read().servers.map(\.name) == ["beta", "gamma"])
            #expect(try store.read().serversIndex == 12)
            await next.shutdown()
            for server in [alpha, gamma] { try await server.stop() }
        }
    }

    @Test("a server that the pool names by its own address is reached under the address in the file")
    func keepsTunnels() async throws {
        let server = try await StandInServer(pool) { _, _ in .answer(status: 200, body: "{}") }
        var file = pool.file(["alpha": server])
        let key = file.servers[0].key
        file.take([PoolFile.Server(name: "alpha", query: "alpha.example.org:4443", key: key)], at: 12)
        let client = try FailoverClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

        let named = try #require(NetworkAddress("alpha.example.org:4443"))
        let answer = try await client.attempt(ClientRequest(.GET, "/v1/pool"), at: named)

        #expect(answer.status == 200)
        await client.shutdown()
        try await server.stop()
    }

    @Test("an older list, from a server that is behind, changes nothing")
    func ignoresOlder() async throws {
        try await inFolder { store in
            let server = try await StandInServer(pool) { _, _ in
                .answer(status: 200, headers: [APIHeader.servers: "7"], body: "{}")
            }
            var file = pool.file(["alpha": server])
            file.serversIndex = 12
            try file.write(to: path)
            let client = try FailoverClient(file: file, store: store, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

            _ = try await client.send(ClientRequest(.GET, "/v1/pool"))

            #expect(server.heard.map(\.path) == ["/v1/pool"])
            #expect(try store.read() == file)
            await client.shutdown()
            try await server.stop()
        }
    }

    @Test("a server with another key receives no request, even if its certificate is valid")
    func refusesOtherKeys() async throws {
        let server = try await StandInServer(pool, key: try PrivateKey.generate()) { _, _ in .answer(status: 200, body: "{}") }
        let client = try FailoverClient(file: pool.file(["alpha": server]), eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

        let error = await #expect(throws: ClientError.self) { try await client.send(ClientRequest(.GET, "/v1/pool")) }

        #expect(error?.exitCode == 3 && error?.message.contains("key at this address has changed") == true, "\(error?.message ?? "")")
        #expect(server.heard.isEmpty)
        await client.shutdown()
        try await server.stop()
    }

    @Test("while the own token is replaced, the file always has a valid one")
    func replacesToken() async throws {
        try await inFolder { store in
            // The pool accepts the new token, but its first answer is lost.
            let valid = Locked(Self.digest(of: "secret"))
            let server = try await StandInServer(pool) { request, _ in
                let shown = String((request.headers.first(name: "Authorization") ?? "").dropFirst("Bearer ".count))
                guard Self.digest(of: shown) == valid.withLockedValue({ $0 }) else {
                    return .answer(status: 401, body: Self.problem(.unauthenticated))
                }
                guard request.path == "/v1/accounts/admin/token", shown == "secret" else { return .answer(status: 200, body: Self.account) }
                let document = try? APIJSON.decode(ReplaceTokenRequest.self, from: Data(request.body.utf8))
                valid.withLockedValue { $0 = document?.tokenDigest ?? "" }
                return .hangUp
            }
            try pool.file(["alpha": server]).write(to: path)
            let client = try PoolClient(file: store.read(), store: store, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

            let account = try await client.replaceOwnToken(of: "admin", in: store)

            let file = try store.read()
            #expect(account.name == "admin")
            #expect(Self.digest(of: file.token ?? "") == valid.withLockedValue { $0 } && file.nextToken == nil)
            await client.shutdown()
            try await server.stop()
        }
    }

    @Test("after an interrupted replacement, the next command finds and stores the valid token")
    func findsToken() async throws {
        try await inFolder { store in
            let server = try await StandInServer(pool) { request, _ in
                request.headers.first(name: "Authorization") == "Bearer new"
                    ? .answer(status: 200, body: "{}") : .answer(status: 401, body: Self.problem(.unauthenticated))
            }
            var file = pool.file(["alpha": server])
            file.nextToken = "new"
            try file.write(to: path)
            let client = try FailoverClient(file: file, store: store, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

            _ = try await client.send(ClientRequest(.GET, "/v1/pool"))

            #expect(try store.read().token == "new" && store.read().nextToken == nil)
            await client.shutdown()
            try await server.stop()
        }
    }

    private func inFolder(_ body: (PoolFileStore) async throws -> Void) async throws {
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: folder) } }
        try await body(PoolFileStore(path: path))
    }

    private static func digest(of token: String) -> String { SHA256Digest(of: Array(token.utf8)).hexadecimal }

    private static let account = #"""
        {"name":"admin","role":"administrator","status":"active","seesWholePool":true,"groups":[],"hasPassword":false,\#
        "hasCertificate":false,"tokenCount":1,"isYours":true}
        """#

    private static func problem(_ kind: ProblemKind) -> String {
        (try? APIJSON.encode(ProblemDocument(kind, cause: "No.", remedy: "Do."))).map { String(decoding: $0, as: UTF8.self) } ?? ""
    }

    private static func list(_ servers: [(name: String, address: String)], key: String) -> String {
        let none = ResourcesDocument(memoryMiB: 0, virtualCPUs: 0, networkKbps: 0)
        let documents = servers.map { name, address in
            ServerDocument(
                id: 1, name: name, roles: ["vm"], status: "active", isMaster: false, isReachable: true, inMaintenance: false,
                peerAddress: "127.0.0.1:1", apiAddress: address, key: key, session: nil, facts: nil, capacity: none, free: none,
                machineCount: 0, joinedAt: APITime(milliseconds: 0))
        }
        return (try? APIJSON.encode(Page(documents))).map { String(decoding: $0, as: UTF8.self) } ?? ""
    }
}
