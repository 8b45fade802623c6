import PoolModel
import PoolStateMachine

/// Decides which machines the master starts next, after their servers were off. New machines start as soon as they can.
///
/// The log has the machines that should run again, but no times. Every agent notes the delays, so that a new master continues the sequence.
/// All data here is lost with the process. The sequence then goes on a little earlier or later.
struct StartSchedule: Sendable {
    /// A start that the master proposes. It is void after the machine was placed.
    struct Proposal: Hashable, Sendable {
        let machine: VirtualMachineID
        let epoch: PlacementEpoch
    }

    private struct Failure: Sendable {
        let epoch: PlacementEpoch
        let noticed: MonotonicInstant
    }

    private(set) var proposals: [Proposal] = []
    /// The machines that waited or were being started at the last look, by start order.
    private var awaited: [Int: Set<VirtualMachineID>] = [:]
    /// The time at which the first machine of the present round began to wait.
    private var roundBegan: MonotonicInstant?
    /// The time from which on no server has been missing.
    private var completeSince: MonotonicInstant?
    /// The end of the longest delay of each order. Later orders wait until then.
    private var delayEnds: [Int: MonotonicInstant] = [:]
    /// The newest failed start of each machine.
    private var failures: [VirtualMachineID: Failure] = [:]
    /// The machines that no server can take, until something changes or the time for a review has come.
    private var refused: Set<VirtualMachineID> = []
    private var reviewed = MonotonicInstant.zero
    /// The machine that was checked last, by start order. The next check continues after it, so that no machine is left out.
    private var last: [Int: StartQueue.Rank] = [:]
    /// The time at which the newest machine of a fenced server began to wait.
    private var failoverBegan: MonotonicInstant?
    /// The automatic starts on this server that the log does not have as overdue, by machine.
    private var ownStarts: [(start: Proposal, began: MonotonicInstant)] = []

    /// The number of pairs of a machine and a server that one look compares. A look must not hold up the agent.
    private static let comparisons = 256

    // MARK: Following

    /// Notes which machines have begun to wait, and which ones run now.
    mutating func follow(_ state: PoolState, at now: MonotonicInstant, _ limits: StartLimits) {
        let present = state.awaitedStarts
        guard present != awaited else { return }
        let former = awaited.values.reduce(into: Set<VirtualMachineID>()) { $0.formUnion($1) }
        let current = present.values.reduce(into: Set<VirtualMachineID>()) { $0.formUnion($1) }
        let new = awaited[AwaitedStart.orderOfNew] ?? []
        for id in former.subtracting(current).sorted() {
            failures[id] = nil
            guard let machine = state.machines[id], machine.placement?.isStarted == true, !new.contains(id) else { continue }
            let order = machine.autostart.order
            delayEnds[order] = max(delayEnds[order] ?? .zero, now + machine.autostart.delay)
        }
        let isRoundOver = roundBegan.map { now - $0 >= limits.timeout } ?? true
        if isRoundOver, !current.subtracting(present[AwaitedStart.orderOfNew] ?? []).isSubset(of: former) { roundBegan = now }
        if current.subtracting(former).contains(where: { state.machines[$0]?.awaitedStart?.isFailover == true }) {
            (failoverBegan, last) = (now, [:])
        }
        awaited = present
    }

    /// Notes the beginning of each automatic start on this server.
    mutating func watch(_ state: PoolState, on server: ServerID, at now: MonotonicInstant) {
        ownStarts = state.machines.automaticStarts(on: server).timely.compactMap { id in
            guard let epoch = state.machines[id]?.placement?.epoch else { return nil }
            let start = Proposal(machine: id, epoch: epoch)
            return ownStarts.first { $0.start == start } ?? (start, now)
        }
    }

    func overdue(at now: MonotonicInstant, _ limits: StartLimits) -> [Proposal] {
        ownStarts.filter { now - $0.began >= limits.attempt }.map(\.start)
    }

    /// Forgets which machines no server could take, because something has changed.
    mutating func reconsider() { refused = [] }

    // MARK: Choosing

    /// Chooses the next starts. Without `isMaster` there are none.
    ///
    /// - Parameter isComplete: whether no server is missing that may come back by itself.
    mutating func plan(
        _ state: PoolState, isMaster: Bool, isComplete: Bool, at now: MonotonicInstant, _ limits: StartLimits
    ) {
        proposals = []
        completeSince = isComplete ? completeSince ?? now : nil
        guard isMaster, !awaited.isEmpty else { return }
        if now - reviewed >= limits.review {
            reviewed = now
            refused = []
        }
        // Before FENCED the pool has waited for the missing servers already, and has reached the storage.
        let isFailover = failoverBegan.map { now - $0 < limits.timeout } ?? false
        let isRoundOpen = !isFailover && roundBegan.map { now - $0 < limits.timeout } ?? false
        let areServersBack = completeSince.map { now - $0 >= limits.settling } ?? false
        var planned: [ServerID: Int] = [:]
        var checks = max(4, Self.comparisons / max(1, state.servers.count))
        planNew(state, &planned, &checks, at: now, limits)
        for order in awaited.keys.sorted() where order != AwaitedStart.orderOfNew {
            // Without this wait, the first server that boots would get all machines, and the order would count only among its own.
            if order > 0, isRoundOpen, !areServersBack { return }
            guard !isDelayed(before: order, at: now) else { return }
            // Machines that cannot start must leave some checks for the later orders.
            var share = isRoundOpen ? checks : (checks + 1) / 2
            checks -= share
            // A share of ISO files may only boot more slowly than the servers.
            let mayStart: Bool = choose(in: order, state, &planned, &share, at: now, limits) {
                !isRoundOpen || state.lostMedia(of: $0).isEmpty
            }
            checks += share
            // A start on a server that has become unreachable holds up nobody. It may take for ever.
            let isStarting: Bool = state.machines.isStarting(in: order) { $0.placement?.isConfirmed == true && $0.holdsUpLaterOrders }
            // A machine that cannot start holds up the later orders only for a while. Its storage may never come back.
            if isStarting || mayStart || isRoundOpen && state.machines.startQueues[order] != nil { return }
        }
    }

    /// Chooses machines that have never run, or have crashed. Many of them may wait for their disks, so they get only a half of the checks.
    private mutating func planNew(
        _ state: PoolState, _ planned: inout [ServerID: Int], _ checks: inout Int, at now: MonotonicInstant, _ limits: StartLimits
    ) {
        var half = checks / 2
        checks -= half
        _ = choose(in: AwaitedStart.orderOfNew, state, &planned, &half, at: now, limits) { _ in true }
        checks += half
    }

    private func isDelayed(before order: Int, at now: MonotonicInstant) -> Bool {
        delayEnds.contains { $0.key < order && now < $0.value }
    }

    /// Adds the machines that a server can take now to the proposals.
    ///
    /// - Returns: whether one of the machines that were checked may start soon, and the later orders wait for it.
    private mutating func choose(
        in order: Int, _ state: PoolState, _ planned: inout [ServerID: Int], _ checks: inout Int, at now: MonotonicInstant,
        _ limits: StartLimits, where isDue: (VirtualMachine) -> Bool
    ) -> Bool {
        guard let queue = state.machines.startQueues[order] else { return false }
        // Each pause begins now, also that of a machine which this look does not reach.
        var pausing: Set<VirtualMachineID> = []
        for member in queue.members where member.hasFailed && !refused.contains(member.rank.machine) {
            guard let machine = state.machines[member.rank.machine], machine.awaitedStart?.isFailover != true else { continue }
            if isDue(machine), isPausing(machine, at: now, limits) { pausing.insert(machine.id) }
        }
        var mayStart = false
        for member in queue.members(after: last[order]) {
            guard checks > 0 else { return mayStart }
            let id: VirtualMachineID = member.rank.machine
            guard !refused.contains(id), !pausing.contains(id), let machine = state.machines[id], isDue(machine) else { continue }
            checks -= 1
            let outlook = state.outlook(ofStarting: machine, planned: planned)
            // After a failed start, the machine of a fenced server goes to the next server at once. It pauses only before a repetition.
            if case .ready(let server) = outlook, machine.awaitedStart?.failures.contains(where: { $0.server == server }) == true,
                isPausing(machine, at: now, limits)
            {
                last[order] = member.rank
                continue
            }
            // A small machine must not overtake a large one that can start.
            if machine.awaitedStart?.isFailover != true || outlook == .impossible { last[order] = member.rank }
            switch outlook {
            case .ready(let server):
                planned[server, default: 0] += 1
                proposals.append(Proposal(machine: machine.id, epoch: machine.epoch))
                mayStart = mayStart || machine.holdsUpLaterOrders
            case .busy: mayStart = mayStart || machine.holdsUpLaterOrders
            case .impossible: refused.insert(machine.id)
            }
        }
        return mayStart
    }

    /// Whether the machine waits after a failed start. The cause may need time, for example a disk array that is still booting.
    private mutating func isPausing(_ machine: VirtualMachine, at now: MonotonicInstant, _ limits: StartLimits) -> Bool {
        guard let awaited = machine.awaitedStart, awaited.isRestart || !awaited.failures.isEmpty else { return false }
        if let failure = failures[machine.id], failure.epoch == machine.epoch {
            return now - failure.noticed < min(limits.longestPause, limits.firstPause * (1 << awaited.doublings))
        }
        failures[machine.id] = Failure(epoch: machine.epoch, noticed: now)
        return true
    }
}

extension VirtualMachine {
    /// A start that hangs, or that fails again and again, may do so for ever.
    fileprivate var holdsUpLaterOrders: Bool { awaitedStart.map { !$0.isOverdue && $0.doublings == 0 } ?? false }
}

/// The times of automatic starts.
package struct StartLimits: Hashable, Sendable {
    /// The time for which machines of order 1 and later wait for missing servers, and for earlier machines that cannot start yet.
    package var timeout: Duration = .seconds(120)
    /// The time in which a server that is back reports its new boot. Only then does the log know what ran there.
    package var settling: Duration = .seconds(3)
    /// The pause after a failed start. It doubles with each repeated failure, up to `longestPause`.
    package var firstPause: Duration = .seconds(1)
    package var longestPause: Duration = .seconds(120)
    /// The time for which one attempt holds up the later orders, and other starts on its server.
    package var attempt: Duration = .seconds(30)
    /// The time after which the master checks again whether a server can take a machine, although nothing has changed.
    package var review: Duration = .seconds(30)

    package init() {}
}

extension PoolCommand {
    /// Whether a server may be able to take a machine after this command that no server could take before.
    ///
    /// This is only a hint. A tag can also help, but tags change often, so the next review finds that.
    var mayHelpStarts: Bool {
        switch self {
        case .machine(_, .start), .machine(_, .putTag), .machine(_, .deleteTag), .machine(_, .openConsole): false
        case .observed(_, _, _, _, .running), .observed(_, _, _, _, .waiting), .createToken, .createAccount, .account, .createGroup: false
        case .observed(_, _, _, _, .arrived), .observed(_, _, _, _, .limited): false
        default: true
        }
    }
}
