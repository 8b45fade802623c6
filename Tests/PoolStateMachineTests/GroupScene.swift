import PoolModel
import PoolStateMachine
import Testing

extension PoolScene {
    /// Creates an account, whose commands use no token.
    mutating func createAccount(
        _ name: String, _ role: OperatorRole = .user, groups: [GroupID] = [], seesWholePool: Bool = false
    ) throws -> (id: AccountID, principal: Principal) {
        let digest = Self.digest(name.utf8.reduce(1) { $0 &* 31 &+ UInt64($1) })
        let definition = AccountDefinition(
            name: name, role: role, seesWholePool: seesWholePool, token: digest, groups: groups.map { .numbered($0) })
        let outcome = apply(.createAccount(definition))
        guard case .done(.account(let id)) = outcome else { throw SceneError(outcome: outcome) }
        return (id, .operator(name: name, account: id, token: nil))
    }

    mutating func createGroup(_ name: String, quota: GroupQuota = GroupQuota()) throws -> GroupID {
        let outcome = apply(.createGroup(GroupDefinition(name: try Self.group(name), quota: quota)))
        guard case .done(.group(let id)) = outcome else { throw SceneError(outcome: outcome) }
        return id
    }

    mutating func createMachine(_ name: String, by principal: Principal, memory: Int = 1_000, virtualCPUs: Int = 1) throws
        -> VirtualMachineID
    {
        let outcome = apply(.createMachine(try Self.definition(name, memory: memory, virtualCPUs: virtualCPUs)), by: principal)
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
        return id
    }
}

/// Two groups with a member and a virtual machine each.
struct TwoGroups {
    var scene: PoolScene
    let shop: GroupID
    let lab: GroupID
    /// In the group `shop`, with the machine `till`.
    let sara: Principal
    /// In the group `lab`, with the machine `probe`.
    let leo: Principal
    let till: VirtualMachineID
    let probe: VirtualMachineID

    init(servers: Int = 1, quota: GroupQuota = GroupQuota(), format: Int = PoolCommand.newestFormat) throws {
        scene = try PoolScene(servers: servers, format: format)
        scene.apply(.changeSettings(PoolSettingsChange(allowedDiskPaths: ["/OVS"])))
        shop = try scene.createGroup("shop", quota: quota)
        lab = try scene.createGroup("lab")
        sara = try scene.createAccount("sara", groups: [shop]).principal
        leo = try scene.createAccount("leo", groups: [lab]).principal
        till = try scene.createMachine("till", by: sara)
        probe = try scene.createMachine("probe", by: leo)
    }
}
