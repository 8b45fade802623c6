import AgentCore
import PoolModel
import PoolStateMachine
import SimulatedHost

/// The truth about fencing. `PoolChecks` finds two running intervals of one machine that overlap. These checks find the causes earlier.
struct LeaseChecks {
    private struct Placed: Hashable {
        let server: ServerID
        let machine: VirtualMachineID
        let epoch: PlacementEpoch
    }

    /// The placements that FENCED has ended.
    private var freed: Set<Placed> = []
    /// The session that the last FENCED of each server closed.
    private var fences: [ServerID: SessionNumber] = [:]
    /// The machines that ran until a holder paused them, with their servers.
    private var frozen: [VirtualMachineID: ServerID] = [:]
    /// The placements whose domains a power cut has ended, with the session of that time.
    private var cutOff: [Placed: SessionNumber] = [:]
    /// The protected machines that should run, as of the entry before the newest one.
    private var wanted: Set<VirtualMachineID> = []

    /// Notes the guests that a power cut ends.
    mutating func powerFails(on server: SimulatedServer, _ state: PoolState) {
        for guest in server.runningDomains.compactMap(\.ownership) {
            cutOff[Placed(server: server.id, machine: guest.machine, epoch: guest.epoch)] = state.servers[server.id]?.session
        }
    }

    func isFreed(_ guest: DomainOwnership, on server: ServerID) -> Bool {
        freed.contains(Placed(server: server, machine: guest.machine, epoch: guest.epoch))
    }

    /// Checks that FENCED lies after the last instant of what it frees.
    ///
    /// - Returns: the fence, if the newest committed entry is one.
    mutating func committed(_ command: PoolCommand, _ pool: PoolSimulation) -> (server: ServerID, cause: FenceCause)? {
        let state = pool.checks.reference
        defer { wanted = Set(state.machines.values.lazy.filter(Self.shouldRun).map(\.id)) }
        if case .machine(.numbered(let machine), .pause) = command { frozen[machine] = nil }
        if case .observed(let machine, let server, let session, let epoch, .stopped) = command, wanted.contains(machine),
            let former = cutOff[Placed(server: server, machine: machine, epoch: epoch)], session > former,
            state.machines[machine]?.placement == nil
        {
            pool.violated("The pool has missed a power cut of server \(server), so it does not start virtual machine \(machine) again.")
        }
        guard case .lease(let id, _, .fenced) = command, let fence = state.servers[id]?.lease.fence,
            fences.updateValue(fence.session, forKey: id) != fence.session
        else { return nil }
        for ended in fence.ended {
            freed.insert(Placed(server: id, machine: ended.machine, epoch: ended.epoch))
            if wanted.contains(ended.machine) { pool.checks.interrupted.insert(ended.machine) }
        }
        for guest in pool.servers[id]?.runningDomains.compactMap(\.ownership) ?? [] where isFreed(guest, on: id) {
            pool.violated("FENCED has freed virtual machine \(guest.machine), which still runs on server \(id).")
        }
        return (id, fence.cause)
    }

    private static func shouldRun(_ machine: VirtualMachine) -> Bool {
        machine.placement.map { $0.protection == .on && $0.domain == .running && $0.order == nil } ?? false
    }

    /// Notes a pause that the holder is about to add.
    mutating func holderPauses(_ number: UInt32, on server: SimulatedServer, _ pool: PoolSimulation) {
        guard let domain = server.host.domainReports.first(where: { $0.domain == number }), let guest = domain.ownership else { return }
        // The host reports the end of a dying domain only when its memory is free.
        if domain.state == .dying { pool.checks.ended(guest.machine, server.id, number) }
        let order = pool.checks.reference.machines[guest.machine]?.placement?.order
        if domain.state == .running, order == nil, !server.host.hasPassthrough(number) { frozen[guest.machine] = server.id }
    }

    mutating func thawedOrGone(_ machine: VirtualMachineID, on server: ServerID) { if frozen[machine] == server { frozen[machine] = nil } }

    /// The machines that a holder has paused, and that have neither run nor gone since. Sorted.
    var stillFrozen: [(machine: VirtualMachineID, server: ServerID)] { frozen.sorted { $0.key < $1.key }.map { ($0.key, $0.value) } }
}
