import AgentCore
package import AgentPorts
package import PoolModel
package import PoolStateMachine
import Synchronization

/// Finds this server's address in the pool's migration network, and reports that address and the faults of the network as facts.
package final class MigrationNetworkKeeper: Sendable {
    /// The part of the pool's state that matters here.
    struct Plan: Equatable, Sendable {
        let subnet: Subnet
        /// It can be in the subnet, but it moves between the servers.
        let poolAddress: IPAddress?
        let ownPeerAddress: IPAddress?
        let peers: [ServerID: IPAddress]

        func choose(among addresses: [IPAddress]) -> IPAddress? {
            let inside: [IPAddress] = addresses.filter { subnet.contains($0) && $0 != poolAddress }
            return inside.first { $0 == ownPeerAddress } ?? inside.min()
        }
    }

    private struct Report: Equatable, Sendable {
        var address: IPAddress?
        /// A code of `FailedChecks`.
        var fault: String?
    }

    /// A round takes a second. The server's addresses and the silent peers are checked after so many rounds.
    private static let roundsOfReview: Int = 5
    private static let roundsOfFullProbe: Int = 30

    private let server: ServerID
    private let network: any MigrationNetworkPort
    private let ownAddresses: @Sendable () -> [IPAddress]
    private let storedPlan: Plan?
    private let report: Mutex<Report>

    /// - Parameter stored: the newest state on the disk. With it, the first migrations after a reboot use the network too.
    package init(
        on server: ServerID, stored: PoolState, network: any MigrationNetworkPort, ownAddresses: @escaping @Sendable () -> [IPAddress]
    ) {
        let plan: Plan? = Plan(of: server, stored)
        self.server = server
        self.network = network
        self.ownAddresses = ownAddresses
        storedPlan = plan
        report = Mutex(Report(address: plan?.choose(among: ownAddresses())))
    }

    /// Returns the facts with the newest findings.
    package func completing(_ facts: ServerFacts) -> ServerFacts {
        let newest: Report = report.withLock { $0 }
        var complete: ServerFacts = facts
        complete.migrationAddress = newest.address
        if let fault: String = newest.fault { complete.failedChecks = facts.failedChecks.adding(fault) }
        return complete
    }

    /// Follows the pool until the task is cancelled. The agent must listen at its peer address already.
    ///
    /// - Parameter onChange: called when `completing` has another result.
    package func run(in pool: any PoolGateway, onChange: @Sendable () -> Void) async {
        let server: ServerID = self.server
        var kept: Plan? = storedPlan
        var isCurrent: Bool = false
        var rounds: Int = 0
        var idleAt: LogIndex?
        if await keep(kept, probesAll: false) { onChange() }
        repeat {
            rounds += 1
            // The applied state can be older than the stored one, until the agent has caught up.
            let read: GatewayRead<Plan?> = await pool.read(isCurrent ? .stale : .linearizable) { state, _ in Plan(of: server, state) }
            guard case .value(let plan, let context) = read else { continue }
            isCurrent = true
            idleAt = plan == nil ? context.index : nil
            guard plan != kept || (plan != nil && rounds.isMultiple(of: Self.roundsOfReview)) else { continue }
            kept = plan
            if await keep(plan, probesAll: rounds.isMultiple(of: Self.roundsOfFullProbe)) { onChange() }
        } while await Cadence.wait(.seconds(1), idleAt: idleAt, in: pool)
    }

    /// - Returns: whether the report has changed.
    func keep(_ plan: Plan?, probesAll: Bool) async -> Bool {
        let address: IPAddress? = plan?.choose(among: ownAddresses())
        var found: Report = Report()
        if await network.useMigrationAddresses(own: address, peers: plan?.peers ?? [:]) {
            found.address = address
            let reachesAll: Bool = await network.probeMigrationNetwork(all: probesAll)
            // The pool refuses such a subnet, but a server can join or change its address later.
            if address == plan?.ownPeerAddress { found.fault = FailedChecks.sharedMigrationNetwork }
            if !reachesAll { found.fault = FailedChecks.silentMigrationNetwork }
        } else if plan != nil {
            found.fault = FailedChecks.missingMigrationAddress
        }
        let former: Report = report.withLock { $0 }
        report.withLock { [found] in $0 = found }
        return found != former
    }
}

extension MigrationNetworkKeeper.Plan {
    /// Nil if the pool has no migration network, and for a witness.
    init?(of server: ServerID, _ state: PoolState) {
        guard let subnet: Subnet = state.settings.migrationNetwork, let own: Server = state.servers[server], !own.roles.isEmpty else {
            return nil
        }
        var peers: [ServerID: IPAddress] = [:]
        for other in state.activeServers where other.id != server {
            guard let address: IPAddress = other.facts?.migrationAddress, subnet.contains(address) else { continue }
            peers[other.id] = address
        }
        self.subnet = subnet
        self.peers = peers
        poolAddress = state.settings.address?.ip
        ownPeerAddress = IPAddress(own.peerHost)
    }
}
