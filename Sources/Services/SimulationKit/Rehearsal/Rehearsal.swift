package import APIDocuments
import AgentCore
import Leases
import PoolMessages
package import PoolModel
package import PoolStateMachine
import SimulatedHost

/// Plays a fault on a simulated copy of a real pool. The same state and the same fault give the same result.
package final class Rehearsal {
    package struct Failure: Error, Hashable {
        package let sentence: String
    }

    private let pool: PoolSimulation
    /// The state of the last master.
    private var state: PoolState
    private var master: ServerID?
    private var fenced: Set<ServerID>
    private var poweredOff: [ServerID] = []
    /// The server of each machine that runs or is paused before the fault.
    private let homes: [VirtualMachineID: ServerID]
    private var timeline: RehearsalTimeline
    private let start: Int64
    /// The number of the simulation's events that `timeline` has, or that came before the fault.
    private var taken: Int

    /// The time between two looks at the master, in milliseconds.
    private static let resolution = 50
    /// The longest time after the end of all faults, in milliseconds.
    private static let longest = 3_600_000

    /// - Parameter master: the master of the real pool.
    package init(of real: PoolState, master: ServerID?, voters: [ServerID]) throws(Failure) {
        guard real.pool != nil else { throw Failure(sentence: "The state has no pool.") }
        let copy: PoolCopy
        do { copy = try PoolCopy(of: real, voters: voters) } catch { throw Failure(sentence: error.message) }
        guard copy.settle(master: master) else { throw Failure(sentence: "The simulated copy of the pool has elected no master.") }
        pool = copy.pool
        state = pool.master?.core?.state ?? real
        self.master = pool.master?.id
        fenced = Set(state.activeServers.filter { $0.lease.fence != nil }.map(\.id))
        let guests = pool.serversInOrder.flatMap { server in
            server.host.domainReports.compactMap { $0.ownership.map { ($0.machine, server.id) } }
        }
        homes = Dictionary(guests) { first, _ in first }
        timeline = RehearsalTimeline(running: homes, namesOf: real)
        start = pool.now
        taken = pool.leases.timeline.count
    }

    private var elapsed: Int { Int((pool.now - start) / 1_000_000) }

    /// Call this once.
    package func play(_ request: RehearsalRequest) throws(Failure) -> RehearsalDocument {
        poweredOff = try servers(named: request.powerOff ?? [])
        let isolated = try servers(named: request.isolate ?? [])
        let cut = (request.cutNetworkSeconds ?? 0) * 1_000
        for server in poweredOff {
            timeline.add(.powerOff, on: server, at: 0)
            pool.leases.powerOff(server)
        }
        if cut > 0 {
            timeline.add(.networkCut, on: isolated, at: 0)
            pool.leases.cut(
                request.keepsStorage == true ? [.management, .guests] : .all,
                of: isolated.isEmpty ? pool.serversInOrder.map(\.id) : isolated, milliseconds: cut)
            advance(to: cut)
            timeline.add(.networkBack, on: isolated, at: cut)
        }
        // All leases that will end have ended by then.
        let timing = LeaseTiming(leaseMilliseconds: state.settings.availability.leaseMilliseconds)
        advance(to: cut + Int(timing.wait.wholeNanoseconds / 1_000_000) + 2_000)
        while elapsed < cut + Self.longest, isMoreToCome { advance(to: elapsed + 1_000) }
        let machines = timeline.affected.map(fate).sorted { $0.name < $1.name }
        return RehearsalDocument(
            steps: timeline.steps, machines: machines, untouchedCount: homes.count - machines.count, hasMaster: pool.master != nil,
            milliseconds: elapsed)
    }

    private func servers(named names: [String]) throws(Failure) -> [ServerID] {
        let servers = names.compactMap { ServerName($0).flatMap(state.server(named:))?.id }
        guard servers.count == names.count else { throw Failure(sentence: "A server of the rehearsal has left the pool.") }
        return Set(servers).sorted()
    }

    private func advance(to end: Int) {
        while elapsed < end {
            let before = elapsed
            pool.advance(milliseconds: min(Self.resolution, end - before))
            // An election and FENCED come before the thaws and the starts that they allow.
            lookAtMaster(at: before)
            for entry in pool.leases.timeline[taken...] { timeline.take(entry, at: Int((entry.nanoseconds - start) / 1_000_000)) }
            taken = pool.leases.timeline.count
        }
    }

    private func lookAtMaster(at time: Int) {
        guard let leader = pool.master?.core else { return }
        if leader.identity.server != master { timeline.add(.master, on: leader.identity.server, at: time) }
        (master, state) = (leader.identity.server, leader.state)
        let present = state.activeServers.filter { $0.lease.fence != nil }
        for server in present where !fenced.contains(server.id) {
            timeline.add(.fenced, on: server.id, at: time)
            timeline.giveUp(server.lease.fence?.ended.map(\.machine) ?? [])
        }
        fenced = Set(present.map(\.id))
    }

    /// Whether a server still boots, or the pool will still start a machine.
    private var isMoreToCome: Bool {
        let isBooting = timeline.reset.contains { id in
            guard !poweredOff.contains(id) else { return false }
            guard let run = pool.servers[id]?.core?.identity.run else { return true }
            return pool.master != nil && state.servers[id]?.run != run
        }
        guard !isBooting, pool.master != nil else { return isBooting }
        return timeline.affected.contains { id in
            guard timeline.server(running: id) == nil, let machine = state.machines[id] else { return false }
            guard let placement = machine.placement else {
                return machine.waitsForStart && state.outlook(ofStarting: machine) != .impossible
            }
            return !poweredOff.contains(placement.server) || placement.protection == .on
        }
    }

    private func fate(of id: VirtualMachineID) -> RehearsedMachineDocument {
        var fate = timeline.fate(of: id)
        guard fate.to == nil, let machine = state.machines[id] else { return fate }
        if let placement = machine.placement, placement.protection != .on {
            // The pool's reason is that before the fault, because the server is only silent.
            let cause = pool.original?.protection.obstacle(to: machine)?.wording.detail ?? ""
            (fate.code, fate.reason) = ("not-protected", "The machine is not protected, so it waits for its server. \(cause)")
        } else if pool.master == nil {
            (fate.code, fate.reason) = ("no-master", "The pool has no master, because a majority of its voting servers is gone.")
        } else {
            let cause = state.blockedReason(toStarting: machine) ?? machine.cause
            (fate.code, fate.reason) = (cause.code, cause.wording.detail)
        }
        return fate
    }
}
