package import AgentPorts
package import PoolModel
import PoolStateMachine

/// The ports of an agent. Only the executable chooses their adapters.
package struct AgentPortSet: Sendable {
    package let storage: any LogStore
    package let hypervisor: any HypervisorPort
    package let peers: any PeerPort
    package let transfers: any TransferPort
    package let clock: any ClockPort
    package let stateSnapshots: any StateSnapshotEncoding
    package let authority: any AuthorityPort
    /// Nil if this server does no work on the pool's storage. It then reports no repositories.
    package let volumes: (any VolumePort)?
    /// Nil if this server runs no checks.
    package let checks: (any ServerCheckPort)?
    /// It gets the time on which the voters agree.
    package var poolClock: PoolClock?
    /// Nil if this server cannot reboot itself.
    package var power: (any PowerPort)?
    /// Nil if this server cannot work on backup targets.
    package var backups: (any BackupPort)?
    /// Nil if this server records no writes of guests.
    package var writes: (any WriteRecordPort)?
    /// Nil if this server has no storage that can be shared.
    package var marks: (any RepositoryMarkPort)?
    /// Nil if migrations always use the peer addresses.
    package var migrationNetwork: MigrationNetworkKeeper?
    /// Nil if this agent writes secrets as they are.
    package var secrets: SecretKeyring?
    /// Nil if this server has no lease holder. It then protects no machine.
    package let holder: (any HolderPort)?
    package let slots: (any SlotPort)?

    package init(
        storage: any LogStore, hypervisor: any HypervisorPort, peers: any PeerPort, transfers: any TransferPort, clock: any ClockPort,
        stateSnapshots: any StateSnapshotEncoding, authority: any AuthorityPort, volumes: (any VolumePort)? = nil,
        checks: (any ServerCheckPort)? = nil, holder: (any HolderPort)? = nil, slots: (any SlotPort)? = nil
    ) {
        self.holder = holder
        self.slots = slots
        self.storage = storage
        self.hypervisor = hypervisor
        self.peers = peers
        self.transfers = transfers
        self.clock = clock
        self.stateSnapshots = stateSnapshots
        self.authority = authority
        self.volumes = volumes
        self.checks = checks
    }

    var secretPort: any SecretPort {
        guard let secrets else { return NoSecretKey() }
        return secrets
    }
}

extension HypervisorPort {
    /// Returns the facts of this server, with those of the repositories that it sees.
    package func facts(seeing places: [RepositoryPlace], through volumes: (any VolumePort)?) async throws(HypervisorError) -> ServerFacts {
        var facts = try await self.facts()
        guard let volumes else { return facts }
        if !places.isEmpty { facts = facts.seeing(await volumes.recentSightings(of: places)) }
        facts.connections = volumes.connectionFacts()
        return facts
    }
}

/// The agent must end, and must not run again until an operator acts.
package struct AgentHalt: Error, Hashable, Sendable {
    /// One sentence for the cause, and one for what to do.
    package let message: String
    /// Whether no agent may ever use this data directory again.
    package let isFinal: Bool

    package init(message: String, isFinal: Bool = false) {
        self.message = message
        self.isFinal = isFinal
    }
}
