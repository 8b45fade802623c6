import MachineLifecycle
import Placement
import PoolModel

/// The passing reasons why a server with the right equipment could not take a machine: its state, hard rules, and free resources.
struct SpareReadiness {
    private let memory: Mebibytes
    private let overhead: Mebibytes
    private let virtualCPUs: Int
    /// The target of a migration has reserved the machine's resources already.
    private let target: ServerID?
    private let rules: [PlacementRule]

    init(for machine: VirtualMachine, _ state: PoolState) {
        memory = machine.requirements.memory
        overhead = machine.requirements.overhead
        virtualCPUs = machine.requirements.virtualCPUs
        target = machine.migration?.target
        let all: [PlacementRule] = state.placementRules(of: machine)
        rules = all.filter { $0.strength == .hard && !Self.movesAsOne($0, with: machine, state) }
    }

    /// Whether the rule keeps machines together that all leave their server after its failure.
    private static func movesAsOne(_ rule: PlacementRule, with machine: VirtualMachine, _ state: PoolState) -> Bool {
        guard rule.kind == .affinity, let home = machine.placement?.server, let definition = state.rule(named: rule.name)?.definition
        else { return false }
        let scopes: RuleScopes = RuleScopes(state)
        let part: RulePart = scopes.part(of: definition, around: Tenant(owner: machine.owner, group: machine.group))
        return state.machines.placedMembers(of: definition, in: part, scopes).allSatisfy { server, members in
            server == home && members.allSatisfy { state.machines.stored($0)?.summary.protection == .on }
        }
    }

    /// The refusal names no other machine and no rule, because all readers of the machine see it.
    func refusal(of server: Server, _ facts: ServerFacts, _ state: PoolState) -> PlacementRefusal? {
        switch state.placer.availability(of: server) {
        // A server without a master does not know whether the others are silent, or it is itself cut off.
        case .lost: if state.directory[server.id].hasMaster { return .lost }
        case .stopped: return .stopped
        case .inMaintenance: return .inMaintenance
        case .active, .joining, .dead: break
        }
        for rule in rules {
            guard let conflict = rule.conflict(on: server.id, named: { state.servers[$0]?.name }) else { continue }
            return state.placer.shown(.brokenRule(conflict), to: .nothing)
        }
        guard server.id != target else { return nil }
        let reserved: ServerReservations = state.reservations(on: server.id)
        let freeMemory: Mebibytes = facts.capacity - reserved.memory(on: facts)
        let charged: Mebibytes = facts.charged(overhead)
        guard memory + charged <= freeMemory else { return .notEnoughMemory(needed: memory + charged, free: freeMemory, overhead: charged) }
        let freeProcessors: Int = max(0, facts.processors * state.settings.overcommitRatio - reserved.virtualCPUs)
        return virtualCPUs <= freeProcessors ? nil : .notEnoughProcessors(needed: virtualCPUs, free: freeProcessors)
    }
}
