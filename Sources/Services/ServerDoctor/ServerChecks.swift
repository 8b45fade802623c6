package import APIDocuments
package import PoolModel
package import ServerEnvironment

/// The checks that `ovm doctor`, bootstrap, join and the agent share. These are all checks but those of the ports and of the
/// migration network.
package struct ServerChecks: Sendable {
    private static let needingXen: [ServerCheck] = [.xen, .domain0Memory, .bootOptions, .firmware, .consoleLogs, .shutdown, .leaseHolder]

    let hypervisor: HypervisorKind
    private let directory: DataDirectory
    private let server: ThisServer
    private let host: HostChecks
    private let storage: StorageCheck
    private let diskHealth: DiskHealthCheck

    package init(_ server: ThisServer, hypervisor: HypervisorKind, directory: DataDirectory) {
        self.init(server, hypervisor: hypervisor, directory: directory, calls: BoundedCalls())
    }

    init(_ server: ThisServer, hypervisor: HypervisorKind, directory: DataDirectory, calls: BoundedCalls) {
        self.server = server
        self.hypervisor = hypervisor
        self.directory = directory
        host = HostChecks(server: server, calls: calls)
        storage = StorageCheck(server: server, calls: calls)
        diskHealth = DiskHealthCheck(root: server.root, calls: calls)
    }

    /// Runs checks. Each step has a time limit.
    ///
    /// - Parameter repositories: nil if they are unknown.
    package func run(_ checks: [ServerCheck] = ServerCheck.allCases, repositories: [RepositoryPlace]?) async -> [CheckResult] {
        var xen: ThisServer.Xen?
        var results: [CheckResult] = []
        for check in checks where check != .ports && check != .migrationNetwork {
            if hypervisor == .witness, ![.mirrors, .clock, .storage].contains(check) {
                results.append(.skipped(check, "The server is a witness."))
            } else if hypervisor == .simulated, ![.importSandbox, .storage].contains(check) {
                results.append(.skipped(check, "The hypervisor is simulated."))
            } else if hypervisor == .xen, !server.isRoot, ![.mirrors, .bridge, .clock, .storage].contains(check) {
                results.append(.skipped(check, "The check needs root. Run `sudo ovm doctor`."))
            } else {
                if xen == nil, Self.needingXen.contains(check) { xen = await host.askXen() }
                results += await run(check, xen, repositories)
            }
        }
        return results
    }

    private func run(_ check: ServerCheck, _ xen: ThisServer.Xen?, _ repositories: [RepositoryPlace]?) async -> [CheckResult] {
        switch (check, xen) {
        case (.xen, .running(let version, _)): return [.passed(.xen, "Xen \(version) answers.")]
        case (.xen, .unavailable(let cause, let fix)): return [.failed(.xenUnavailable, cause, fix: fix)]
        case (.domain0Memory, .running(_, let commandLine)): return [HostChecks.domain0Memory(commandLine)]
        case (.bootOptions, .running(_, let commandLine)): return [BootChecks(root: server.root, xenCommandLine: commandLine).options()]
        case (.firmware, .running(_, let commandLine)): return [BootChecks(root: server.root, xenCommandLine: commandLine).firmware()]
        case (.guestDisks, _): return [GuestDiskCheck.run(root: server.root)]
        case (.mirrors, _): return [MirrorCheck(root: server.root).run()]
        case (.diskHealth, _): return [await diskHealth.run()]
        case (.consoleLogs, .running): return [await host.consoleLogs()]
        case (.shutdown, .running) where !directory.isFounded: return [.skipped(.shutdown, "The server is in no pool yet.")]
        case (.shutdown, .running): return [await host.shutdown()]
        case (.leaseHolder, .running) where !directory.isFounded: return [.skipped(.leaseHolder, "The server is in no pool yet.")]
        case (.leaseHolder, .running): return [await host.leaseHolder()]
        case (.bridge, _): return [await host.bridge()]
        case (.dhcp, _): return [host.dhcp()]
        case (.tunnels, _): return [host.tunnels()]
        case (.clock, _): return [host.clock()]
        case (.importSandbox, _): return [await ImportCheck.run()]
        case (.backupTools, _): return [await host.backupTools()]
        case (.storage, _):
            let own = await storage.dataDirectory(directory.path)
            guard let repositories, hypervisor != .witness else { return [own] }
            return [own] + (await storage.repositories(repositories))
        case (.xen, nil), (.domain0Memory, _), (.bootOptions, _), (.firmware, _), (.consoleLogs, _), (.shutdown, _), (.leaseHolder, _),
            (.ports, _), (.migrationNetwork, _):
            return [.skipped(check, "The check needs Xen.")]
        }
    }
}
