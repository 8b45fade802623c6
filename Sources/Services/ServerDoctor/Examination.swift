import APIClient
import APIDocuments
import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import PoolModel
package import ServerEnvironment
import Synchronization

/// One run of `ovm doctor`: the shared checks, the ports, and the failures that the agent has reported.
package struct Examination: Sendable {
    package let report: DoctorReport
    /// Whether a server of the pool has answered with its state.
    package let reachesPool: Bool

    /// The time limits for questions to agents. The command must end soon if they are down.
    private static var limits: ClientLimits {
        var limits = ClientLimits()
        limits.connect = .seconds(5)
        limits.attempt = .seconds(10)
        limits.timeout = .zero
        return limits
    }

    /// - Parameter standardAddresses: the addresses that bootstrap and join use without options.
    package init(_ server: ThisServer, directory: DataDirectory, standardAddresses: [String]) async {
        let calls = BoundedCalls()
        var results: [CheckResult] = []
        var hypervisor = HypervisorKind.xen
        var pool: PoolAnswer?
        switch await calls.run(directory.path, { Membership(directory, isRoot: server.isRoot) }) {
        case .member(let configuration, let file):
            hypervisor = configuration.hypervisor
            results = [await Self.peerPort(configuration), await Self.queryPort(configuration, file)]
            pool = await Self.ask(file, about: configuration.server)
            results += (pool?.unseen ?? []).map {
                .failed(.repositoryUnwritable, "No server sees the repository at \($0).", fix: "Mount or connect its storage.")
            }
            if hypervisor != .witness { results += (pool?.connections ?? []) + (pool?.migrationNetwork ?? []) }
            if pool == nil { results.append(.skipped(.storage, "The repositories are unknown, because no agent of the pool answers.")) }
        case .noPool:
            results = standardAddresses.compactMap { NetworkAddress($0) }.map(Self.freePort)
            results.append(.skipped(.storage, "The server is in no pool yet, so it has no repository."))
        case .hidden: results = [.skipped(.ports, "The check needs root. Run `sudo ovm doctor`.")]
        case .damaged(let message):
            results = [
                .skipped(.ports, "The addresses of the agent are unknown."),
                .failed(.dataDirectoryUnusable, message, fix: "Correct the file, or restore it from a copy."),
            ]
        case nil: results = [.skipped(.ports, "The addresses of the agent are unknown, because the data directory does not answer.")]
        }
        let checks = ServerChecks(server, hypervisor: hypervisor, directory: directory, calls: calls)
        results = await checks.run(repositories: pool?.repositories) + results
        report = DoctorReport(results, agent: pool?.failedChecks ?? [], hasMaster: pool?.hasMaster ?? false)
        reachesPool = pool != nil
    }

    private enum Membership: Sendable {
        case noPool
        /// This user may not look into the data directory.
        case hidden
        case damaged(String)
        case member(AgentConfiguration, PoolFile)

        init(_ directory: DataDirectory, isRoot: Bool) {
            guard access(directory.configurationFile, R_OK) == 0 else {
                self = errno == EACCES && !isRoot ? .hidden : .noPool
                return
            }
            do {
                self = .member(try AgentConfiguration(directory), try PoolFile(path: directory.poolFile))
            } catch {
                self = .damaged((error as? EnvironmentError)?.message ?? (error as? PoolFileError)?.message ?? "\(error)")
            }
        }
    }

    // MARK: Ports

    private static func freePort(_ address: NetworkAddress) -> CheckResult {
        guard let blockedReason = FreePorts.blockedReason(host: address.host, port: address.port) else {
            return .passed(.ports, "An agent can listen on \(address).")
        }
        return .failed(
            .portUnavailable, "An agent cannot listen on \(address), because \(blockedReason.cause).",
            fix: "\(blockedReason.remedy), or give bootstrap or join other addresses with --address and --query.")
    }

    private static func peerPort(_ configuration: AgentConfiguration) async -> CheckResult {
        guard let address = NetworkAddress(configuration.peerAddress) else { return .failed(.agentSilent) }
        do {
            let connecting = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(TimeAmount(limits.connect))
            try await connecting.connect(host: address.host, port: address.port).get().close(promise: nil)
            return .passed(.ports, "The port for other servers, \(address), accepts connections.")
        } catch {
            return .failed(.agentSilent, "The port for other servers, \(address), accepts no connection.")
        }
    }

    /// The client accepts only the keys of the pool's servers. So another program on the port does not pass.
    private static func queryPort(_ configuration: AgentConfiguration, _ file: PoolFile) async -> CheckResult {
        var own = file
        // After a rename, one of the two files may still have the former name. So the address counts first.
        own.servers = file.servers.filter { $0.query == configuration.apiAddress }
        if own.servers.isEmpty { own.servers = file.servers.filter { $0.name == configuration.name } }
        for position in own.servers.indices { own.servers[position].query = configuration.apiAddress }
        let answer = await using(own) { try await $0.query.send(ClientRequest(.GET, API.health.path())) }
        guard answer != nil else { return .failed(.agentSilent, "The agent does not answer clients on \(configuration.apiAddress).") }
        return .passed(.ports, "The agent answers clients on \(configuration.apiAddress).")
    }

    // MARK: The pool

    private struct PoolAnswer {
        let repositories: [RepositoryPlace]
        /// The locations of the repositories that no server sees.
        let unseen: [String]
        let failedChecks: [FailedCheckDocument]
        let hasMaster: Bool
        let connections: [CheckResult]
        let migrationNetwork: [CheckResult]
    }

    private static func ask(_ file: PoolFile, about server: UInt64) async -> PoolAnswer? {
        await using(file) { client in
            let repositories = try await client.repositories().elements.filter { $0.task == nil }
            let places = repositories.compactMap { repository in
                RepositoryKind(rawValue: repository.kind).flatMap { kind in
                    UniqueIdentifier(repository.identity).map { RepositoryPlace(kind: kind, location: repository.location, identity: $0) }
                }
            }
            let hasMaster: Atomic<Bool> = Atomic(true)
            var reader: PoolClient = client
            reader.onOlderState = { _ in hasMaster.store(false, ordering: .relaxed) }
            let own = try await reader.servers().elements.first { $0.id == server }
            var connections: [CheckResult] = []
            for repository in repositories {
                guard let own, let source = repository.source else { continue }
                connections.append(ConnectionCheck.result(of: own.name, to: source, among: repository.connections ?? []))
            }
            for target in await targets(client) {
                guard let own, let mounts = target.connections else { continue }
                connections.append(ConnectionCheck.result(of: own.name, to: target.address, among: mounts))
            }
            return PoolAnswer(
                repositories: places, unseen: repositories.filter(\.servers.isEmpty).map(\.location), failedChecks: own?.failedChecks ?? [],
                hasMaster: hasMaster.load(ordering: .relaxed), connections: connections,
                migrationNetwork: own.map { migrationNetwork(of: $0) } ?? [])
        }
    }

    /// Only the agent tests that network. The report adds the agent's failures.
    static func migrationNetwork(of server: ServerDocument) -> [CheckResult] {
        guard !(server.failedChecks ?? []).contains(where: { ServerFault(rawValue: $0.code)?.check == .migrationNetwork }) else {
            return []
        }
        guard let address: String = server.facts?.migrationAddress else {
            return [.skipped(.migrationNetwork, "The server uses no migration network.")]
        }
        return [.passed(.migrationNetwork, "The agent reports no fault of the migration network, in which it has the address \(address).")]
    }

    /// Only administrators get the targets. The other checks do not need them.
    private static func targets(_ client: PoolClient) async -> [BackupTargetDocument] {
        do { return try await client.readAll(BackupAPI.listBackupTargets).elements } catch { return [] }
    }

    /// Returns nil if the question fails.
    private static func using<Answer>(_ file: PoolFile, _ question: (PoolClient) async throws -> Answer) async -> Answer? {
        var client: PoolClient
        do { client = try PoolClient(file: file, limits: limits, eventLoopGroup: MultiThreadedEventLoopGroup.singleton) } catch {
            return nil
        }
        // Without a master, the last known state is good enough.
        client.onOlderState = { _ in }
        var answer: Answer?
        do { answer = try await question(client) } catch { answer = nil }
        await client.shutdown()
        return answer
    }
}
