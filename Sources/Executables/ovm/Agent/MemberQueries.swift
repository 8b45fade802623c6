import APIClient
import APIDocuments
import APIServer
import FoundationEssentials
import NIOHTTP1
import NIOPosix
import PoolRequests
import ServerEnvironment

/// Reads from other members with the certificate of this server.
struct MemberQueries: MemberReading {
    let pool: String
    let directory: DataDirectory

    /// A page waits for the answer, so a silent server must not hold it up.
    private static let limits: ClientLimits = {
        var limits = ClientLimits()
        limits.connect = .seconds(1)
        limits.attempt = .seconds(4)
        limits.timeout = .zero
        return limits
    }()

    func read(_ path: String, from server: MemberDocument) async -> [UInt8]? { await send(ClientRequest(.GET, path), to: server) }

    func post(_ body: [UInt8], to path: String, of server: MemberDocument) async -> [UInt8]? {
        await send(ClientRequest(.POST, path, body: Data(body)), to: server)
    }

    private func send(_ request: ClientRequest, to server: MemberDocument) async -> [UInt8]? {
        let file = PoolFile(
            pool: pool, certificate: PoolFile.CertificateFiles(certificate: directory.serverCertificate, key: directory.serverKey),
            servers: [PoolFile.Server(name: server.name, query: server.apiAddress, key: server.key)])
        var limits = Self.limits
        if [API.scanStorage.path(), API.tryStorage.path()].contains(request.path) { limits.attempt = API.storageSearchTime }
        do {
            // These connections stay away from the agent's event loop.
            let client = try FailoverClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton, limits: limits)
            let answer = try await client.send(request)
            await client.shutdown()
            return [UInt8](answer.body)
        } catch {
            return nil
        }
    }
}
