import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import SimulatedHost

/// Builds a simulated pool from the state of a real one. Each server has its real facts, its domains, and the state as its snapshot.
struct PoolCopy {
    let pool: PoolSimulation
    /// The servers whose agent runs in the real pool.
    private let active: [Server]
    /// The servers that renew their lease although their agent does not answer.
    private let silent: [Server]

    /// The time that Xen needs to build a domain.
    private static let startTime = Duration.seconds(1)
    /// The time that a server needs to boot, in nanoseconds.
    private static let bootTime: Int64 = 120_000_000_000

    /// - Precondition: the state has a pool.
    init(of real: PoolState, voters: [ServerID]) throws(PoolStateRestoringError) {
        var parts = real.parts
        // The simulated servers have other mainboards.
        for position in parts.servers.indices { parts.servers[position].hardware = nil }
        let state = try PoolState(restoring: parts)
        var settings = SimulationSettings(seed: 1, servers: 1, seconds: 1, faults: .none)
        settings.workload.requestMilliseconds = 0
        settings.protection = .on
        settings.fullCheckInterval = .max
        settings.newestFormat = state.formatVersion
        pool = PoolSimulation(settings, copying: state)
        pool.leases.bootTime = Self.bootTime...Self.bootTime
        let known = state.activeServers.filter { $0.facts != nil && $0.boot != nil && $0.death == nil }
        active = known.filter { $0.isReachable && $0.isSessionOpen }
        silent = known.filter { !($0.isReachable && $0.isSessionOpen) && $0.lease.renewal == .storage }
        let configuration = RaftConfiguration(voters: voters, learners: state.activeServers.map(\.id).filter { !voters.contains($0) })
        let snapshot = StateSnapshot(index: state.appliedIndex, term: Term(1), configuration: configuration, data: [])
        let stored = RaftStoredState(hardState: RaftHardState(term: Term(1), votedFor: nil), stateSnapshot: snapshot, entries: [])
        for server in active + silent { add(server, of: state, storing: stored) }
        // The domains exist before the first agent looks for them.
        pool.advance(milliseconds: 10)
        for server in pool.serversInOrder { runDomains(on: server, of: state) }
        pool.advance(milliseconds: 10)
        for server in pool.serversInOrder {
            server.host.durations = SimulatedDurations(create: SimulatedSpan(Self.startTime))
            pool.start(server)
        }
    }

    private func add(_ real: Server, of state: PoolState, storing stored: RaftStoredState) {
        guard let facts = real.facts, let boot = real.boot else { return }
        let introduction = NewServer(
            name: real.name, peerAddress: real.peerAddress, apiAddress: real.apiAddress, roles: real.roles, key: real.key,
            storage: real.storage, hardware: nil)
        let server = pool.makeServer(real.id, introduction, storing: stored)
        server.original = real
        server.coder.original = state
        server.clock.wallOffset = (state.poolTime.milliseconds - server.clock.time(at: 0).wall.milliseconds) * 1_000_000
        // The pool decides by the real facts. The host only has to accept that.
        var capacity = SimulatedCapacity(
            memory: SimulatedHostLimits.memory, bridges: facts.bridges,
            storageRoots: [StorageRoot(path: "/", isShared: true, capacity: .zero)])
        capacity.devices = facts.devices
        let atOnce = SimulatedSpan(.zero)
        server.host = SimulatedHostModel(
            capacity: capacity, durations: SimulatedDurations(create: atOnce, unpause: atOnce), boot: boot, seed: real.id.number,
            now: MonotonicInstant(nanoseconds: 0))
        for machine in state.machines(on: real.id).compactMap({ state.machines[$0] }) {
            guard let placement = machine.placement, placement.isStarted else { continue }
            var specification = DomainSpecification(
                ownership: DomainOwnership(pool: pool.pool, machine: machine.id, epoch: placement.epoch), name: machine.domainName,
                uuid: machine.uuid, configuration: "", requirements: machine.requirements)
            specification.devices = state.devices.assigned(to: machine).filter { device in
                facts.devices.contains { $0.address == device.address && $0.product == device.product && $0.obstacle == nil }
            }
            // A guest keeps running after its device was unplugged.
            specification.requirements.devices = specification.devices.map(\.name)
            pool.begin(.createPaused(specification), on: server, for: nil)
        }
    }

    private func runDomains(on server: SimulatedServer, of state: PoolState) {
        for domain in server.host.domainReports {
            guard let machine = domain.ownership?.machine, state.machines[machine]?.placement?.domain != .paused else { continue }
            pool.begin(.unpause(domain: domain.domain), on: server, for: nil)
        }
    }

    /// Waits until the agents have taken their domains over, and the same server is master as in the real pool.
    ///
    /// - Returns: false if the simulated pool has not reached that state.
    func settle(master: ServerID?) -> Bool {
        let areOpen = { (pool: PoolSimulation) in
            guard let state = pool.master?.core?.state else { return false }
            return pool.serversInOrder.allSatisfy { state.servers[$0.id]?.run == $0.core?.identity.run }
        }
        guard pool.advance(until: areOpen, milliseconds: 30_000) else { return false }
        if let master, let present = pool.master, present.id != master { pool.step(present, .transferMastership(target: master)) }
        for server in silent.compactMap({ pool.servers[$0.id] }) { pool.crash(server) }
        pool.advance(milliseconds: 5_000)
        return true
    }
}
