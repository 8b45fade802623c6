import MachineLifecycle
import Placement
import PoolModel

/// The state of each machine of one lost server, and the next step of the pool for it.
struct MachineFates {
    /// The number of machines whose reasons are compared. The message has each kind of reason once.
    private static let mostReviewed: Int = 8
    private static let mostReasons: Int = 3
    /// The levels and the bytes that the alert needs around the reasons and the names.
    private static let frame: (depth: Int, bytes: Int) = (depth: 4, bytes: 700)

    /// The machines that the pool has freed, and cannot start.
    let stuck: MachineGroup
    /// The machines that still belong to the server.
    let bound: MachineGroup
    /// The other machines that the pool has freed.
    let freed: [StoredMachine]

    private let server: Server
    private let state: PoolState
    private let starts: StuckStarts
    /// Nil if the server is known to be alive, or if its alert has other advice.
    private let forecast: FenceForecast?
    /// The bound machines that a fence would free, and that a server could take.
    private var restarting: [StoredMachine] = []
    /// The bound machines that a fence would free, and that no server could take.
    private var unplaceable: [StoredMachine] = []
    /// The bound machines that only an operator can free.
    private var stranded: [StoredMachine] = []
    /// The other bound machines. Their server is alive, or they should not run again.
    private var unknown: [StoredMachine] = []

    /// - Parameter searchesLeft: limits the expensive searches for a server. A machine without a search counts as one that can start.
    init(of server: Server, _ state: PoolState, _ starts: StuckStarts, forecast: FenceForecast?, searchesLeft: inout Int) {
        self.server = server
        self.state = state
        self.starts = starts
        self.forecast = forecast
        let present: [VirtualMachineID] = state.machines(on: server.id)
        let placements: [EndedPlacement] = (server.lease.fence?.ended ?? []) + (server.death?.ended ?? [])
        let ended: Set<VirtualMachineID> = Set(placements.map(\.machine)).subtracting(present)
        let members: [StoredMachine] = present.compactMap(state.machines.stored)
        bound = MachineGroup(members)
        stuck = MachineGroup(
            starts.all.filter {
                $0.machine.lastServer == server.id || ended.contains($0.machine.id) && $0.machine.awaitedStart?.isRestart == false
            })
        freed = ended.subtracting(stuck.numbers).compactMap(state.machines.stored)
        guard let forecast else {
            unknown = members
            return
        }
        guard case .expected = forecast else {
            stranded = members
            return
        }
        for stored in members {
            guard stored.summary.protection == .on else {
                stranded.append(stored)
                continue
            }
            guard stored.machine.shouldRunAgain else {
                unknown.append(stored)
                continue
            }
            searchesLeft -= 1
            if searchesLeft >= 0, state.placer.decidePlacement(for: stored.machine).chosen == nil {
                unplaceable.append(stored)
            } else {
                restarting.append(stored)
            }
        }
    }

    /// The number of machines that the pool should restart and will not. People get a new message when it grows.
    var countOfFailures: Int {
        let abandoned: Int = server.lease.fence == nil ? stranded.count { $0.summary.protection == .on } : 0
        return stuck.count + unplaceable.count + abandoned
    }

    /// The part of the server's alert that follows its first sentence. Empty if nothing suffers.
    ///
    /// - Parameter repositories: the names of those that no other server reaches.
    func message(repositories: Message) -> Message {
        let moved: Message = MachineGroup(freed.filter { $0.machine.awaitedStart == nil && $0.machine.placement != nil }).names
        let starting: Message = MachineGroup(freed.filter { $0.machine.awaitedStart != nil }).names
        let off: Message = MachineGroup(freed.filter { $0.machine.awaitedStart == nil && $0.machine.placement == nil }).names
        guard !bound.isEmpty || [stuck.names, moved, starting, off, repositories].contains(where: { !$0.isEmpty }) else { return .empty }
        var obstacle: Message?
        var wait: (seconds: Int, isDelayed: Bool)?
        switch forecast {
        case .expected(let seconds, let isDelayed)?:
            wait = restarting.isEmpty ? nil : (seconds: seconds, isDelayed: isDelayed)
            obstacle = state.protection.obstacleToRestart(from: server)
        case .notExpected(let found)?: obstacle = found
        case nil: break
        }
        guard state.context.decides(by: .alertTellsFateOfMachines) else {
            let advice: Message? = stranded.isEmpty ? nil : Message.startAgentOrDeclareDead(server: server.name)
            return .alertServerEffects(
                moved: moved, starting: starting, off: off, bound: bound.names, repositories: repositories, stuck: stuck.names,
                reason: starts.reason(for: stuck) ?? state.protection.obstacleToRestart(from: server) ?? advice)
        }
        let down: MachineGroup = MachineGroup(stuck.numbers.compactMap(state.machines.stored) + unplaceable)
        func fates(_ reasons: [Message]) -> Message {
            .alertMachineFates(
                stuck: down.names, reasons: reasons, off: off, stranded: MachineGroup(stranded).names, obstacle: obstacle,
                unknown: MachineGroup(unknown).names, repositories: repositories, restarting: MachineGroup(restarting).names,
                seconds: wait?.seconds, delayed: wait?.isDelayed, starting: starting, moved: moved, server: server.name)
        }
        return fates(reasons(for: down, bytes: PoolLimits.messageBytes - Self.frame.bytes - fates([]).size))
    }

    /// - Parameter bytes: the room for the reasons. A message that is too large would lose all its facts.
    private func reasons(for group: MachineGroup, bytes: Int) -> [Message] {
        var found: [Message] = []
        var kinds: Set<Set<String>> = []
        var bytesLeft: Int = bytes
        for stored in group.numbers.prefix(Self.mostReviewed).compactMap(state.machines.stored) where found.count < Self.mostReasons {
            guard var reason: Message = reason(for: stored), kinds.insert(Self.codes(in: .message(reason))).inserted else { continue }
            if reason.size > bytesLeft { reason = reason.shortened(toTextBytes: PoolLimits.shortTextBytes) }
            guard reason.size <= bytesLeft, reason.depth + Self.frame.depth <= PoolLimits.messageDepth else { continue }
            let named: Message = .alertReasonOfMachine(vm: stored.machine.name, reason: reason)
            bytesLeft -= named.size
            found.append(named)
        }
        return found
    }

    private func reason(for stored: StoredMachine) -> Message? {
        guard stored.machine.placement?.server == server.id else { return starts.reason(for: MachineGroup([stored])) }
        return StartObstacles.message(for: stored.machine, state.placer.decidePlacement(for: stored.machine), state.placer)
    }

    private static func codes(in value: MessageValue) -> Set<String> {
        switch value {
        case .message(let message): message.arguments.reduce(into: [message.code]) { $0.formUnion(codes(in: $1.value)) }
        case .list(let values): values.reduce(into: []) { $0.formUnion(codes(in: $1)) }
        case .text, .number, .flag, .mebibytes, .rate: []
        }
    }
}
