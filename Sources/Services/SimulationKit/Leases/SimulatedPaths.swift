import AgentCore
import Leases
import PoolModel
import SimulatedHost

/// The servers' paths to the shared storage and to the guests' network, and the I/O that waits in Domain-0.
final class SimulatedPaths {
    private unowned let leases: SimulatedLeases
    private var cuts: [(number: Int, networks: SimulatedNetworks, servers: [ServerID])] = []
    private var nextCut = 1
    /// The end of a stall of each server's Domain-0.
    private var stalls: [ServerID: Int64] = [:]
    /// The end of a period in which the storage is slow for a server.
    var slowUntil: [ServerID: Int64] = [:]
    /// The I/O of agents and holders that waits for the storage, as on a hard NFS mount. Only a reset drops it.
    private var waiting: [ServerID: [() -> Void]] = [:]
    /// The guests that have a write in Domain-0 which the storage has not taken. Each guest writes all the time.
    private var guestWrites: [ServerID: [DomainOwnership]] = [:]
    /// False for Fibre Channel, where the bar has no effect.
    var canBar = true
    /// Whether an appeal has a connection of its own, as on NFS. Otherwise it waits behind the bar, as on iSCSI.
    var appealsPassBar = true
    /// Whether I/O fails when the storage is away. Otherwise it waits.
    var failsAtOnce = false

    private var pool: PoolSimulation { leases.pool }

    init(_ leases: SimulatedLeases) { self.leases = leases }

    // MARK: Faults

    func isCut(_ networks: SimulatedNetworks, of server: ServerID) -> Bool {
        cuts.contains { $0.networks.contains(networks) && $0.servers.contains(server) }
    }

    /// - Returns: the number for `heal`.
    func cut(_ networks: SimulatedNetworks, of servers: [ServerID]) -> Int {
        defer { nextCut += 1 }
        cuts.append((nextCut, networks, servers))
        changed(servers)
        return nextCut
    }

    /// - Parameter number: nil for all cuts.
    func heal(_ number: Int?) {
        let healed = cuts.filter { $0.number == number ?? $0.number }
        cuts.removeAll { $0.number == number ?? $0.number }
        changed(healed.flatMap(\.servers))
    }

    func stall(_ server: SimulatedServer, until instant: Int64) {
        stalls[server.id] = max(stalls[server.id] ?? 0, instant)
        changed(on: server)
        leases.later(after: instant - pool.now) { self.changed(on: server) }
    }

    func powerCut(of server: ServerID) {
        waiting[server] = nil
        guestWrites[server] = nil
        stalls[server] = nil
    }

    // MARK: I/O

    /// Whether the storage is there for this server, even if Domain-0 is stalled.
    func reaches(_ server: SimulatedServer) -> Bool { !isCut(.storage, of: server.id) && !(server.host.isBarred && canBar) }

    private func isOpen(_ server: SimulatedServer) -> Bool { reaches(server) && stalls[server.id] ?? 0 <= pool.now }

    /// Carries out one read or write after some time. `action` learns whether the storage took it.
    func access(from server: SimulatedServer, _ action: @escaping (Bool) -> Void) {
        let boot = server.host.boot
        leases.later(after: drawLatency(of: server)) { [self] in
            guard server.host.boot == boot else { return }
            if isOpen(server) { return action(true) }
            if failsAtOnce, !reaches(server) { return action(false) }
            waiting[server.id, default: []].append { action(true) }
        }
    }

    /// The same for an appeal.
    func accessPastBar(from server: SimulatedServer, _ action: @escaping (Bool) -> Void) {
        guard appealsPassBar else { return access(from: server, action) }
        let boot = server.host.boot
        leases.later(after: drawLatency(of: server)) { [self] in
            if server.host.boot == boot { action(!isCut(.storage, of: server.id) && stalls[server.id] ?? 0 <= pool.now) }
        }
    }

    private func drawLatency(of server: SimulatedServer) -> Int64 {
        pool.random.nanoseconds(slowUntil[server.id] ?? 0 > pool.now ? 50_000_000...3_000_000_000 : 200_000...3_000_000)
    }

    func unfinishedWrites(of server: SimulatedServer) -> UnfinishedWrites {
        guestWrites[server.id, default: []].isEmpty ? .none : canBar ? .barrable : .unbarrable
    }

    func guestStarted(_ guest: DomainOwnership, on server: SimulatedServer) {
        if !isOpen(server), !guestWrites[server.id, default: []].contains(guest) { guestWrites[server.id, default: []].append(guest) }
    }

    /// Xen lists a domain until its writes have ended. So only a domain that was destroyed too late leaves one behind.
    func guestGone(_ guest: DomainOwnership, on server: ServerID) {
        if !leases.checks.isFreed(guest, on: server) { guestWrites[server]?.removeAll { $0 == guest } }
    }

    private func changed(_ servers: [ServerID]) {
        for server in servers.compactMap({ pool.servers[$0] }) {
            changed(on: server)
            leases.holder(of: server.id)?.readHost()
        }
    }

    /// Lets the I/O of a server wait or go on, after a change of its path.
    func changed(on server: SimulatedServer) {
        leases.readFactsSoon(on: server)
        let isLeaking = leases.mutation == .noBar && !isCut(.storage, of: server.id)
        if isOpen(server) || isLeaking {
            for guest in guestWrites.removeValue(forKey: server.id) ?? [] where leases.checks.isFreed(guest, on: server.id) {
                pool.violated("A write of virtual machine \(guest.machine) from server \(server.id) reached the storage after FENCED.")
            }
        }
        guard isOpen(server) else {
            for guest in server.runningDomains.compactMap(\.ownership) { guestStarted(guest, on: server) }
            return
        }
        for action in waiting.removeValue(forKey: server.id) ?? [] { action() }
    }
}

/// The slots and order blocks on the shared storage.
final class SimulatedSlots {
    private final class Area {
        var file: UInt64 = 1
        var beats = [SlotContent](repeating: .empty, count: PoolLimits.servers)
        var orders: [Int: SlotOrder] = [:]
        var appeals: [Int: UInt64] = [:]

        var contents: [SlotContent] {
            var contents = beats
            for (slot, mark) in appeals { contents[slot] = contents[slot].including(appeal: mark) }
            return contents
        }

        func result(of beat: Beat, in slot: Int, former: SlotContent) -> BeatResult {
            .written(SlotFindings(of: beat, file: file, former: former, orderMark: orders[slot]?.serial ?? 0, order: orders[slot]))
        }
    }

    private unowned let leases: SimulatedLeases
    private var areas: [SlotPlace: Area] = [:]
    /// The servers that have mounted a copy of the slots.
    private var copies: [ServerID: Area] = [:]
    /// A mutation: the last read of each server, with its time.
    private var caches: [ServerID: (beats: [SlotContent], at: Int64)] = [:]

    init(_ leases: SimulatedLeases) { self.leases = leases }

    func mountCopy(of place: SlotPlace, on server: SimulatedServer) {
        let original = area(at: place, of: server)
        let copy = Area()
        copy.file = original.file + 1
        copy.beats = original.beats
        copy.orders = original.orders
        copy.appeals = original.appeals
        copies[server.id] = copy
    }

    func mountOriginal(on server: SimulatedServer) { copies[server.id] = nil }

    private func area(at place: SlotPlace, of server: SimulatedServer) -> Area {
        let shared = areas[place] ?? Area()
        areas[place] = shared
        return copies[server.id] ?? shared
    }

    /// Writes a beat, and then reads the order block.
    func write(_ beat: Beat, to slot: Int, at place: SlotPlace, from server: SimulatedServer, then: @escaping (BeatResult) -> Void) {
        let area = area(at: place, of: server)
        leases.paths.access(from: server) { [self] isWritten in
            guard isWritten else { return then(.failed) }
            let former = exchange(&area.beats[slot], with: .beat(beat))
            leases.paths.access(from: server) { then($0 ? area.result(of: beat, in: slot, former: former) : .failed) }
        }
    }

    func appeal(_ beat: Beat, to slot: Int, at place: SlotPlace, from server: SimulatedServer, then: @escaping (BeatResult) -> Void) {
        let area = area(at: place, of: server)
        leases.paths.accessPastBar(from: server) { [self] isWritten in
            guard isWritten else { return then(.failed) }
            let former = area.beats[slot]
            area.appeals[slot] = beat.counter ^ beat.boot.low
            leases.paths.accessPastBar(from: server) { then($0 ? area.result(of: beat, in: slot, former: former) : .failed) }
        }
    }

    /// Writes the orders, and then reads the slots. The result takes as long again as the read.
    func visit(_ read: SlotRead, from server: SimulatedServer) {
        let run = server.run
        let area = area(at: read.place, of: server)
        func answer(_ beats: [SlotContent]?) {
            if server.run == run { leases.give(.slotsRead(number: read.number, beats), toAgentOf: server, after: 10_000) }
        }
        leases.paths.access(from: server) { [self] isThere in
            guard isThere, !leases.paths.isCut(.slotReads, of: server.id) else { return answer(nil) }
            for order in read.orders where leases.mutation != .lostIntent { area.orders[order.slot] = order.order }
            let beats = cached(area.contents, on: server.id)
            leases.paths.access(from: server) { answer($0 ? Array(beats.prefix(read.count)) : nil) }
        }
    }

    private func cached(_ beats: [SlotContent], on server: ServerID) -> [SlotContent] {
        guard leases.mutation == .cachedSlots else { return beats }
        if let cache = caches[server], leases.pool.now - cache.at < 15_000_000_000 { return cache.beats }
        caches[server] = (beats, leases.pool.now)
        return beats
    }
}
