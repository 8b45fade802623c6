import AgentCore
import Leases
package import PoolModel
import PoolStateMachine
import SimulatedHost

/// The lease holders of a simulation, and all that surrounds them: the slots, the networks, the watchdogs and the halted agents.
package final class SimulatedLeases {
    unowned let pool: PoolSimulation
    /// The events so far, in their order. Empty in a simulation without holders.
    package private(set) var timeline: [TimelineEntry] = []
    var checks = LeaseChecks()
    /// Nil until the pool is founded.
    var mutation: LeaseMutation?
    private(set) lazy var paths = SimulatedPaths(self)
    private(set) lazy var slots = SimulatedSlots(self)
    /// The time from a reset to the start of holder and agent, in nanoseconds.
    package var bootTime: ClosedRange<Int64> = 500_000_000...6_000_000_000
    private let isOn: Bool
    private var holders: [ServerID: SimulatedHolder] = [:]
    private var haltedAgents: [ServerID: HaltedAgent] = [:]
    /// The servers whose agent has last found no repository.
    private var blind: Set<ServerID> = []
    private var firstBoots: [ServerID: UniqueIdentifier] = [:]
    /// A mutation: the domains that the next boot of each server restores.
    private var domainsToRestore: [ServerID: [DomainOwnership]] = [:]

    init(_ pool: PoolSimulation) {
        self.pool = pool
        isOn = pool.settings.hasHolders
    }

    func holder(of server: ServerID) -> SimulatedHolder? { holders[server] }

    func later(after nanoseconds: Int64, _ action: @escaping () -> Void) { pool.queue.add(.action(action), at: pool.now + nanoseconds) }

    func record(_ kind: TimelineEntry.Kind, on server: ServerID) {
        timeline.append(TimelineEntry(nanoseconds: pool.now, server: server, kind: kind))
        if pool.settings.faults.leases.areHarmless, kind == .frozen || kind == .reset {
            pool.violated("Server \(server) was \(kind) without need.")
        }
    }

    // MARK: Faults

    /// Cuts the power of a server. It stays off.
    package func powerOff(_ id: ServerID) {
        guard let server = pool.servers[id] else { return }
        record(.poweredOff, on: id)
        pool.cutPower(server)
    }

    /// Cuts networks of these servers. Without the management network a server reaches no other one, not even another of these.
    ///
    /// - Parameter milliseconds: nil for ever.
    package func cut(_ networks: SimulatedNetworks, of servers: [ServerID], milliseconds: Int?) {
        let others = networks.contains(.management) ? pool.serversInOrder.map(\.id) : []
        let links = servers.flatMap { one in
            others.flatMap { [NetworkLink(sender: one, receiver: $0), NetworkLink(sender: $0, receiver: one)] }
        }
        let management = pool.network.cut(Set(links))
        let rest = paths.cut(networks, of: servers)
        guard let milliseconds else { return }
        later(after: Int64(milliseconds) * 1_000_000) { [self] in
            paths.heal(rest)
            pool.heal(management)
        }
    }

    /// Stalls Domain-0 with the agent, the holder and all I/O. The guests, the clocks and the watchdog go on.
    func stallDomainZero(of server: SimulatedServer, nanoseconds: Int64) {
        let end = pool.now + nanoseconds
        server.pausedUntil = max(server.pausedUntil, end)
        holders[server.id]?.stall(until: end)
        paths.stall(server, until: end)
    }

    /// Lets the agent close its log, as on a full disk. It only asks for its lease until it is restarted.
    func haltAgent(of server: SimulatedServer) {
        guard server.isRunning else { return }
        pool.report.counts.haltedAgents += 1
        pool.end(server, isOrderly: false)
        haltedAgents[server.id] = HaltedAgent(server: server.id, boot: bootShown(by: server), peers: server.peers, seed: pool.random.next())
    }

    /// The length of a stall that hits a process now; nil if there is none. Some stalls are longer than a lease and its wait.
    func drawStall() -> Int64? {
        guard !pool.isHealing, pool.random.happens(pool.settings.faults.leases.stallMillionths) else { return nil }
        pool.report.counts.leaseStalls += 1
        return pool.random.nanoseconds(1_000_000...(pool.random.happens(150_000) ? 9_000_000_000 : 1_500_000_000))
    }

    // MARK: The holder's host

    func reset(_ server: SimulatedServer) {
        pool.report.counts.resets += 1
        record(.reset, on: server.id)
        let boot = server.host.boot
        holders[server.id]?.end()
        later(after: 0) { [self] in
            guard server.host.boot == boot else { return }
            pool.cutPower(server)
            pool.queue.add(.restart(server.id), at: pool.now + pool.random.nanoseconds(bootTime))
        }
    }

    func killAgent(of server: SimulatedServer) {
        guard server.isRunning else { return }
        pool.crash(server)
        pool.queue.add(.restart(server.id), at: pool.now + 1_000_000_000)
    }

    func frozen(_ server: SimulatedServer) {
        pool.report.counts.freezes += 1
        record(.frozen, on: server.id)
        guard mutation == .unpausesAfterFreeze else { return }
        for domain in server.host.domainReports where domain.state == .paused && checks.stillFrozen.contains(where: { $0.1 == server.id }) {
            for _ in 0..<2 { pool.begin(.unpause(domain: domain.domain), on: server, for: nil) }
        }
    }

    // MARK: The agent

    func bootShown(by server: SimulatedServer) -> UniqueIdentifier {
        if mutation == .reusedBootIdentifier, let first = firstBoots[server.id] { return first }
        firstBoots[server.id] = server.host.boot
        return server.host.boot
    }

    /// Starts the holder too after a boot, and connects the two.
    func agentStarted(on server: SimulatedServer) {
        guard isOn, server.original?.lease.holder.state ?? .ready == .ready else { return }
        haltedAgents[server.id] = nil
        if let holder = holders[server.id] { return holder.connectAgent() }
        let holder = SimulatedHolder(on: server, self)
        holders[server.id] = holder
        holder.start()
        for guest in domainsToRestore.removeValue(forKey: server.id) ?? [] { restore(guest, on: server) }
    }

    private func restore(_ guest: DomainOwnership, on server: SimulatedServer) {
        guard let machine = pool.checks.reference.machines[guest.machine] else { return }
        server.requests.replayed.insert(guest)
        let specification = DomainSpecification(
            ownership: guest, name: machine.domainName, uuid: machine.uuid, configuration: "", requirements: machine.requirements)
        pool.begin(.createPaused(specification), on: server, for: nil)
    }

    /// Call this before the host loses its domains.
    func powerFails(on server: SimulatedServer) {
        if mutation == .restoredAtBoot { domainsToRestore[server.id] = server.runningDomains.compactMap(\.ownership) }
        checks.powerFails(on: server, pool.checks.reference)
        holders.removeValue(forKey: server.id)?.end()
        haltedAgents[server.id] = nil
        paths.powerCut(of: server.id)
    }

    func tellHolder(_ command: HolderCommand, on server: SimulatedServer) {
        guard let holder = holders[server.id] else { return }
        var stall = drawStall()
        if mutation == .leaseFromAnswer, case .answer = command.kind, !pool.isHealing, pool.random.happens(50_000) {
            stall = 9_000_000_000
        }
        if let stall { server.pausedUntil = max(server.pausedUntil, pool.now + stall) }
        let run = server.run
        later(after: max(0, server.pausedUntil - pool.now) + SimulatedHolder.latency) { [self] in
            guard server.run == run else { return }
            holder.give(.command(HolderCommand(number: command.number, mutated(command.kind, for: holder))))
        }
    }

    private func mutated(_ command: HolderCommand.Kind, for holder: SimulatedHolder) -> HolderCommand.Kind {
        switch (mutation, command) {
        case (.leaseFromAnswer, .answer(let session, let terms, _)): return .answer(session: session, terms: terms, stamp: holder.time)
        case (.freesUnprotected, .configure(var configuration)):
            configuration.unprotected = pool.checks.reference.machinesInOrder.map(\.uuid)
            return .configure(configuration)
        default: return command
        }
    }

    /// Gives an input to the agent, or to the halted agent in its place.
    func give(_ input: AgentInput, toAgentOf server: SimulatedServer, after nanoseconds: Int64) {
        guard haltedAgents[server.id] != nil else { return pool.queueInput(input, for: server, after: nanoseconds) }
        later(after: max(nanoseconds, server.pausedUntil - pool.now)) { [self] in
            for effect in haltedAgents[server.id]?.step(input, at: server.clock.time(at: pool.now)) ?? [] {
                if case .send(let message, let peer) = effect { pool.send(message, from: server, to: peer) }
                if case .tellHolder(let command) = effect { tellHolder(command, on: server) }
            }
        }
    }

    /// - Returns: whether a halted agent has taken the message.
    func haltedAgentTakes(_ message: PeerMessage, from sender: ServerID, at receiver: ServerID) -> Bool {
        guard haltedAgents[receiver] != nil, let server = pool.servers[receiver], !pool.network.isCut(sender, receiver) else {
            return false
        }
        give(.received(message, from: sender), toAgentOf: server, after: 0)
        return true
    }

    /// Whether the agent finds the repositories now.
    func findsRepositories(on server: SimulatedServer) -> Bool {
        guard isOn else { return true }
        if paths.reaches(server) { blind.remove(server.id) } else { blind.insert(server.id) }
        return !blind.contains(server.id)
    }

    /// The agent reads its facts from time to time, and so notices a change of its path to the storage.
    func readFactsSoon(on server: SimulatedServer) {
        later(after: pool.random.nanoseconds(100_000_000...5_000_000_000)) { [self] in
            guard blind.contains(server.id) == paths.reaches(server), let state = server.core?.state else { return }
            pool.lookForRepositories(state.repositories.values.sorted { $0.id < $1.id }.map(\.place), on: server)
        }
    }

    // MARK: The truth

    func observe(_ event: SimulatedHostEvent, on server: SimulatedServer) {
        guard isOn else { return }
        if event.kind == .reset { return reset(server) }
        guard let guest = event.domain?.ownership else { return }
        switch event.kind {
        case .started:
            record(.started(guest.machine), on: server.id)
            checks.thawedOrGone(guest.machine, on: server.id)
            paths.guestStarted(guest, on: server)
            guard checks.isFreed(guest, on: server.id) else { return }
            pool.violated("Virtual machine \(guest.machine) runs on server \(server.id) after FENCED has freed it.")
        case .paused: record(.paused(guest.machine), on: server.id)
        case .stopped:
            record(.stopped(guest.machine), on: server.id)
            checks.thawedOrGone(guest.machine, on: server.id)
            paths.guestGone(guest, on: server.id)
        default: break
        }
    }

    func committed(_ command: PoolCommand) {
        guard isOn, let (server, cause) = checks.committed(command, pool) else { return }
        pool.report.counts.fences += 1
        record(.fenced(cause), on: server)
    }

    /// A sentence about a server that is still frozen; nil if there is none.
    var unsettled: String? {
        for server in pool.checks.reference.activeServers {
            guard let holder = holders[server.id], pool.servers[server.id]?.isLost == false else { continue }
            guard holder.isRunning else { return "The holder of server \(server.id) does not run." }
            if holder.status?.isFrozen == true { return "Server \(server.id) is frozen." }
            if pool.servers[server.id]?.host.isBarred == true { return "Server \(server.id) is barred from the storage." }
            if server.lease.order != nil { return "Server \(server.id) has an order to give up its machines." }
        }
        // A server that was fenced and then removed must never thaw.
        let left = checks.stillFrozen.first { holders[$0.server] != nil && pool.checks.reference.servers[$0.server]?.isRemoved == false }
        return left.map { "Virtual machine \($0.machine) stays paused on server \($0.server) after a freeze." }
    }
}
