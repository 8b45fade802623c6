import MachineLifecycle
package import PoolModel

/// Counts the protected machines that write to each repository, and chooses the automatic place of the slots by that.
///
/// A server that loses the storage of its machines should lose its slot too. No other storage should be able to freeze them.
package struct SlotCensus: Sendable {
    /// The master's command that moves the slots.
    package static let move = PoolCommand.changeSettings(PoolSettingsChange(availability: AvailabilityChange(slots: .automatic)))

    private var writers: [RepositoryPlace: Int] = [:]
    private var machines: Int = 0

    package init() {}

    /// Counts on all servers, if any repository can hold the slots. New terms visit the same machines.
    init(of state: PoolState) {
        guard !Self.candidates(in: state).isEmpty else { return }
        for server in state.servers.keys { count(on: server, state) }
    }

    package mutating func count(on server: ServerID, _ state: PoolState) {
        // A machine that has started without slots has only its wish.
        let canProtect: Bool = state.protection.isAvailable && Self.lostPlace(in: state) == nil
        for stored in state.machines(on: server).compactMap({ state.machines.stored($0) }) {
            guard canProtect ? stored.summary.protection != .off : stored.machine.protection != .off else { continue }
            machines += 1
            let written = stored.machine.requirements.disks.filter(\.access.isWritten)
            let places = written.compactMap { state.storage.folders(around: [$0.path]).first }
            for place in Set(places) { writers[place, default: 0] += 1 }
        }
    }

    /// The candidate with the most machines, then the one that the most servers see, then the oldest one.
    func best(in state: PoolState) -> RepositoryPlace? {
        Self.candidates(in: state).min { (writers[$0.place] ?? 0, $0.servers) > (writers[$1.place] ?? 0, $1.servers) }?.place
    }

    /// The place to which the slots should move now. They leave a protected machine only if its storage is lost, so no user can take
    /// them from another.
    package func destination(in state: PoolState) -> RepositoryPlace? {
        guard Self.mayMove(in: state), case .repository(let present)? = state.leaseTerms?.slots, let best = best(in: state) else {
            return nil
        }
        if Self.lostPlace(in: state) != nil { return machines > writers[present, default: 0] ? best : nil }
        guard writers[best] != nil, writers[present] == nil else { return nil }
        let isUsable = Self.hosts(in: state).allSatisfy { server in
            guard server.death == nil, server.sees(present.identity) || !state.protectedMachines(on: server.id).isEmpty else { return true }
            guard state.directory[server.id].isHeard else { return server.sees(best.identity) }
            return state.protection.obstacle(on: server) == nil && server.sees(best.identity)
                && server.facts?.failedChecks.repositories.contains(best.identity) == false
        }
        return isUsable ? best : nil
    }

    /// Whether the pool has a choice, and all servers could confirm new terms. A silent server has no beat at a new place, so the
    /// master could no longer fence it.
    package static func mayMove(in state: PoolState) -> Bool {
        guard state.settings.availability.slotChoice == .automatic, state.repositories.count > 1, state.protection.isAvailable else {
            return false
        }
        return hosts(in: state).allSatisfy { server in
            if !state.directory[server.id].isHeard, state.context.decides(by: .slotsLeaveLostStorage) {
                return state.protectedMachines(on: server.id).isEmpty && state.locksEndedByFence(of: server.id).isEmpty
            }
            let isCalm = server.lease.order == nil && !server.lease.holder.isFrozen && !server.maintenance.isGoingDown
            return server.death != nil || state.directory[server.id].isHeard && isCalm
        }
    }

    /// Whether no machine that wants protection writes to the repository of the slots, not even one that is off. It visits all machines.
    package static func areSlotsWithoutDisks(in state: PoolState) -> Bool {
        guard case .repository(let present)? = state.leaseTerms?.slots else { return false }
        return !state.machines.stored.contains { $0.machine.protection != .off && $0.machine.writes(to: present) }
    }

    /// The repository of the slots, if it is gone or hangs on all servers that report to the pool.
    private static func lostPlace(in state: PoolState) -> RepositoryPlace? {
        guard state.context.decides(by: .slotsLeaveLostStorage), case .repository(let present)? = state.leaseTerms?.slots else {
            return nil
        }
        let heard: [Server] = heardHosts(in: state)
        return heard.isEmpty || heard.contains { $0.reaches(present) } ? nil : present
    }

    /// Whether the place can replace lost slots. The facts of silent servers are too old for that, and no server may lose its protection.
    private static func survives(_ place: RepositoryPlace, in state: PoolState) -> Bool {
        let heard: [Server] = heardHosts(in: state)
        let lacking: [Server] = heard.filter { !$0.reaches(place) }
        return lacking.count * 2 < heard.count && lacking.allSatisfy { state.protectedMachines(on: $0.id).isEmpty }
    }

    private static func heardHosts(in state: PoolState) -> [Server] { hosts(in: state).filter { state.directory[$0.id].isHeard } }

    private static func hosts(in state: PoolState) -> [Server] { state.activeServers.filter { $0.roles.contains(.virtualMachine) } }

    /// The shared repositories that more than half of the servers with machines see, and at least two. By number.
    private static func candidates(in state: PoolState) -> [(place: RepositoryPlace, servers: Int)] {
        let hosts = hosts(in: state)
        guard hosts.contains(where: { $0.lease.holder.state != .missing }) else { return [] }
        let areSlotsLost: Bool = lostPlace(in: state) != nil
        return state.repositories.values.filter(AvailabilityReview.mayHoldSlots).sorted { $0.id < $1.id }.compactMap { repository in
            guard !areSlotsLost || survives(repository.place, in: state) else { return nil }
            let servers = hosts.count { $0.sees(repository.place.identity) }
            return servers > max(1, hosts.count / 2) ? (repository.place, servers) : nil
        }
    }
}
