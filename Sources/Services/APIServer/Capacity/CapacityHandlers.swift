import AgentCore
import AgentPorts
import APIDocuments
import Balancing
import PoolMessages
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The room for one failure, and the balance of the load.
struct CapacityHandlers: Handlers {
    static let routes = [
        Route(CapacityAPI.showFailoverCapacity, showFailoverCapacity),
        Route(CapacityAPI.showBalance, showBalance),
        Route(CapacityAPI.applyBalance, applyBalance),
        Route(CapacityAPI.showMachineLoads, showMachineLoads),
    ]

    let api: PoolAPI

    func showFailoverCapacity(_ request: APIRequest) async throws(APIRefusal) -> Reply<FailoverCapacityDocument> {
        let consistency = try RequestValues.consistency(of: request)
        let read = try await look(request, consistency)
        let (state, context) = read.document
        let room = await api.capacity.room(in: state)
        let document = FailoverCapacityDocument(state.shown(room.result), at: room.index, state, voters: context.voters)
        return Reply(document, read, consistency)
    }

    func showBalance(_ request: APIRequest) async throws(APIRefusal) -> Reply<BalanceDocument> {
        let consistency = try RequestValues.consistency(of: request)
        let read = try await look(request, consistency)
        return Reply(BalanceDocument(try await balance(read, mayBeOlder: true), read.document.state), read, consistency)
    }

    func applyBalance(_ request: APIRequest) async throws(APIRefusal) -> Reply<BalanceDocument> {
        let read = try await look(request, .linearizable)
        let balance = try await balance(read, mayBeOlder: false)
        // An empty plan is written too, because the pool checks the permission only then.
        let written = try await writes.write(balance.plan.command, for: request)
        var document = BalanceDocument(balance, read.document.state)
        let after = try await writes.lookAfter(written) { _, _ throws(APIRefusal) in true }
        guard case .task(let task) = written.result else { return Reply(document, after) }
        document.task = task.number
        return Reply(document, after, status: 202, headers: [.location(API.showTask.path(task.description))])
    }

    func showMachineLoads(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineLoadsDocument> {
        let read = try await look(request, .stale)
        var all = await api.capacity.ownLoads()
        if try RequestValues.isSet("wholePool", request) {
            // All callers share one measurement, so it must not depend on what this one sees.
            let whole = try await reads.look(.stale, seenBy: .everything) { state, _ throws(APIRefusal) in state }
            all = await api.capacity.measure(whole.document, on: read.document.context.answeredBy)?.loads ?? [:]
        }
        let loads = all.filter { read.document.state.storedMachine($0.key) != nil }
        let machines = loads.sorted { $0.key < $1.key }.map { MachineLoadDocument(id: $0.key.number, processorsPermille: $0.value) }
        return Reply(MachineLoadsDocument(machines: machines), read)
    }

    private typealias Look = Reading<(state: PoolView, context: AnswerContext)>

    private func look(_ request: APIRequest, _ consistency: ReadConsistency) async throws(APIRefusal) -> Look {
        try await reads.look(request, consistency) { state, context throws(APIRefusal) in (state, context) }
    }

    private func balance(_ read: Look, mayBeOlder: Bool) async throws(APIRefusal) -> CapacityDesk.Balance {
        let (state, context) = read.document
        guard state.isComplete else { throw APIRefusal(.forbidden, .balanceNeedsWholePool) }
        guard let balance = await api.capacity.balance(in: state, on: context.answeredBy, mayBeOlder: mayBeOlder) else {
            throw .notTaken(.agentIsStopping, context)
        }
        return balance
    }
}

extension FailoverCapacityDocument {
    init(_ room: FailureRoom, at index: LogIndex, _ state: PoolView, voters: [ServerID]) {
        let needed = state.serversThatTheMajorityNeeds(voters: voters)
        let majority: Message = voters.count < 3 ? .majorityHasTooFewVoters(servers: needed) : .majorityNeedsServers(servers: needed)
        let servers = room.servers.map { server in
            ServerFailoverCapacityDocument(
                name: server.name.text, hasCapacity: server.hasRoom, isNeededForMajority: needed.contains(server.name),
                protectedCount: server.protected.count, unprotectedCount: server.unprotected.count, unplaceableCount: server.misfits.count,
                unplaceable: server.misfits.prefix(20).map {
                    UnplaceableMachineDocument(name: $0.name.text, memoryMiB: $0.memory.count, cause: $0.reason.advice.text)
                })
        }
        let slots = state.obstacleToFencing
        let shortage = state.shortage(in: room)
        self.init(
            mayFail: room.hasRoom && needed.isEmpty && slots == nil, hasCapacity: room.hasRoom, keepsMajority: needed.isEmpty,
            findings: [needed.isEmpty ? nil : majority, slots, shortage].compactMap { $0.map(FindingDocument.init) }, servers: servers,
            checkedAt: index.number)
    }
}

extension BalanceDocument {
    init(_ balance: CapacityDesk.Balance, _ state: PoolView) {
        self.init(
            servers: balance.plan.servers.map {
                ServerLoadDocument(
                    name: $0.name.text, processorsPermille: $0.before.processors, memoryPermille: $0.before.memory,
                    loadPermille: $0.before.level, plannedPermille: $0.after.level)
            },
            moves: balance.plan.moves.map {
                BalanceMoveDocument(
                    vm: $0.name.text, memoryMiB: $0.memory.count, source: $0.sourceName.text, target: $0.targetName.text,
                    gainPermille: $0.gain)
            }, missing: balance.missing.isEmpty ? nil : balance.missing, blockedReason: state.reasonAgainstBalance?.advice.text)
    }
}
