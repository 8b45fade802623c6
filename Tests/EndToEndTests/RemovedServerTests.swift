import APIClient
import APIDocuments
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import ServerEnvironment
import Synchronization
import Testing

/// A removed server still has its keys. These tests check that they are useless.
@Suite("A removed server", .serialized, .timeLimit(.minutes(5)))
struct RemovedServerTests {
    @Test("cannot make itself an administrator, and receives no token at its old address")
    func getsNothing() async throws {
        let pool = try KilledPool(servers: 3)
        let path = "\(pool.folder)/pool.json"
        func ovm(_ words: String...) throws -> ProgramScene.Outcome { try pool.scene.run(words + ["--pool", path]) }
        let alpha = try #require(pool.file.servers.first { $0.name == "alpha" })
        let bravo = try #require(pool.file.servers.first { $0.name == "bravo" })
        let certificates = "\(pool.directory("alpha"))/certificates"
        let authority = try CertificateAuthority(
            pool: pool.file.pool, certificate: Certificate(file: "\(certificates)/authority.pem"),
            key: PrivateKey(file: "\(certificates)/authority.key"))
        try pool.scene.eventually("the pool to answer") { try ovm("pool", "master").status == 0 }
        // This happens before the removal. Afterwards the pool replaces its authority and rejects certificates of the old one.
        let forged = try await Self.createToken(at: bravo, authority, as: "admin")
        try pool.scene.eventually("alpha to be removed") {
            // The agents were just started again, so there may be no master yet when the stop is sent.
            _ = try ovm("vm", "stop", "--all", "--force", "--yes")
            return try ovm("server", "delete", "alpha").status == 0
        }
        pool.kill("alpha")

        let thief = try await Thief(at: alpha, authority, credential: Self.credential(of: certificates))
        let listed = try ovm("vm", "ls")
        let connections = thief.connections
        // The next server has the same address with a new key, and the next client does not know of the removal.
        try await thief.close()
        let forger = try await Thief(at: alpha, authority, credential: Self.newServer(1, authority))
        let old = "\(pool.scene.folder)/out-old.json"
        var file = pool.file
        file.servers = [alpha, bravo]
        try file.write(to: old)
        let unaware = try pool.scene.run("vm", "ls", "--pool", old)

        #expect(forged == 401)
        #expect(listed.status == 0 && connections == 0, "\(listed.errors)")
        #expect(try PoolFile(path: path).servers.map(\.name) == ["bravo", "charlie"])
        #expect(unaware.status == 0 && forger.connections == 1 && forger.received == 0, "\(unaware.errors)")
        #expect(try PoolFile(path: old).servers.map(\.name) == ["bravo", "charlie"])
        try await forger.close()
    }

    @Test("knows secrets; its removal lists them, and an alert stays until each is replaced or dismissed")
    func knowsSecrets() throws {
        let pool = try KilledPool(servers: 3)
        func ovm(_ line: String, input: String? = nil) throws -> ProgramScene.Outcome {
            try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/pool.json"], input: input)
        }
        func hasAlert() throws -> Bool { try ovm("alert ls -o json").output.contains("alert-secrets-exposed") }
        try pool.scene.eventually("the webhook") { try ovm("alert set --webhook", input: "http://127.0.0.1:1/first\n").status == 0 }
        var removal = ""
        try pool.scene.eventually("alpha to be removed") {
            _ = try ovm("vm stop --all --force --yes")
            let outcome = try ovm("server delete alpha")
            removal = outcome.output + outcome.errors
            return outcome.status == 0
        }

        #expect(removal.contains("ovm alert set --webhook") && !removal.contains("/first"), "\(removal)")
        try pool.scene.eventually("the alert", hasAlert)
        try pool.scene.eventually("a new webhook") { try ovm("alert set --webhook", input: "http://127.0.0.1:1/second\n").status == 0 }
        #expect(try !ovm("pool secrets ls -o name").output.contains("exposed-webhook"))
        #expect(try ovm("pool secrets dismiss").status == 0)
        try pool.scene.eventually("the end of the alert") { try !hasAlert() }
    }

    /// Requests a join token with a new key, whose certificate was signed by the pool's authority.
    private static func createToken(
        at server: PoolFile.Server, _ authority: CertificateAuthority, as name: String
    ) async throws -> Int {
        let key = try PrivateKey.generate()
        let certificate = try authority.issueOperatorCertificate(name: name, for: SigningRequest(key: key))
        let tls = try TLSContext(
            .queryClient(
                pool: authority.pool, authority: authority.certificate, credential: TLSCredential(certificate: certificate, key: key)))
        let client = FailoverClient(
            poolID: authority.pool, tls: tls, servers: [try #require(NetworkAddress(server.query))], bearer: nil,
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        // The error is not matched by a pattern of the catch clause, because Swift 6.3.1 crashes on that.
        do throws(ClientError) {
            return try await client.send(.keyed(.POST, "/v1/tokens")).status
        } catch {
            guard case .problem(let problem) = error else { throw error }
            return problem.status
        }
    }

    private static func credential(of certificates: String) throws -> TLSCredential {
        try TLSCredential(certificateFile: "\(certificates)/server.pem", keyFile: "\(certificates)/server.key")
    }

    private static func newServer(_ id: UInt64, _ authority: CertificateAuthority) throws -> TLSCredential {
        let key = try PrivateKey.generate()
        return try TLSCredential(certificate: authority.issueServerCertificate(id: id, for: SigningRequest(key: key)), key: key)
    }
}

/// Listens at the address of a removed server, and counts connections and bytes.
private final class Thief: Sendable {
    private let channel: any Channel
    private let counts: Counts

    private final class Counts: Sendable {
        let connections = Mutex(0)
        let bytes = Mutex(0)
    }

    var connections: Int { counts.connections.withLock { $0 } }
    /// The received bytes of requests. A client sends requests only to a trusted server.
    var received: Int { counts.bytes.withLock { $0 } }

    init(at server: PoolFile.Server, _ authority: CertificateAuthority, credential: TLSCredential) async throws {
        let counts = Counts()
        let context = try TLSContext(.queryServer(pool: authority.pool, authority: authority.certificate, credential: credential))
        let address = try #require(NetworkAddress(server.query))
        channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                counts.connections.withLock { $0 += 1 }
                return channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers([try context.makeHandler(.accepting), Reader(counts)])
                }
            }
            .bind(host: address.host, port: address.port).get()
        self.counts = counts
    }

    func close() async throws { try await channel.close() }

    private final class Reader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let counts: Counts

        init(_ counts: Counts) { self.counts = counts }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            counts.bytes.withLock { $0 += unwrapInboundIn(data).readableBytes }
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
}
