import AgentCore
import AgentPorts
import APIClient
import APIDocuments
import NIOPosix
import PoolModel
import PoolRequests
import PoolStateMachine
import ServerEnvironment

/// Makes clients of the pool's API, as root of this server.
struct PoolClients: Sendable {
    let own: ServerID
    let pool: PoolAccess
    let directory: DataDirectory

    /// A client that asks this server first. It outlasts an election, and a backup target that is slow to open.
    func ofPool(reason: String) async throws -> PoolClient {
        var limits: ClientLimits = ClientLimits()
        limits.attempt = .seconds(180)
        limits.timeout = .seconds(90)
        return try await client(limits, reason: reason) { [own] all in all.filter { $0.id == own } + all.filter { $0.id != own } }
    }

    /// Takes a step on one server, with one attempt.
    func take(_ step: SelfTestStepRequest, on name: String) async throws -> SelfTestStepDocument {
        var limits: ClientLimits = ClientLimits()
        limits.timeout = .zero
        let client: PoolClient = try await self.client(limits, reason: nil) { $0.filter { $0.name.text == name } }
        do {
            let answer: SelfTestStepDocument = try await client.call(SelfTestAPI.takeSelfTestStep, body: step)
            await client.shutdown()
            return answer
        } catch {
            await client.shutdown()
            throw error
        }
    }

    private func client(_ limits: ClientLimits, reason: String?, _ choose: ([Server]) -> [Server]) async throws -> PoolClient {
        let read: GatewayRead<(PoolID?, [Server])> = await pool.read(.stale, seenBy: .everything) { state, _ in
            (state.pool?.pool, state.activeServers)
        }
        guard case .value((let id?, let servers), _) = read else { throw ClientError.cancelled }
        let file: PoolFile = PoolFile(
            pool: id.description,
            certificate: PoolFile.CertificateFiles(certificate: directory.serverCertificate, key: directory.serverKey),
            servers: choose(servers).map { PoolFile.Server(name: $0.name.text, query: $0.apiAddress, key: $0.key.hexadecimal) })
        // These connections stay away from the agent's event loop.
        return try PoolClient(file: file, reason: reason, limits: limits, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
    }
}
