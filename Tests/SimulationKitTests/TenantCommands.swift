import PoolModel
import PoolStateMachine

@testable import SimulationKit

/// Gives the simulator's random commands in the names of two users and a manager. The simulator's own clients are administrators, so
/// their logs hold almost no decision about a right.
struct TenantCommands {
    private static let tenants: [(name: String, role: OperatorRole)] = [("ward", .user), ("pharmacy", .user), ("desk", .manager)]

    private let settings: SimulationSettings
    private var random: SplitMix64
    private var numbers = RandomCommands.Numbers(secret: 1_000_000, value: 1_000_000)
    private var networks: RandomNetworks
    private var snapshots: RandomSnapshots
    private var exports: RandomExports
    private var passthrough: RandomPassthrough

    init(_ settings: SimulationSettings) {
        self.settings = settings
        random = SplitMix64(seed: settings.seed)
        networks = RandomNetworks(seed: settings.seed)
        snapshots = RandomSnapshots(seed: settings.seed)
        exports = RandomExports(seed: settings.seed)
        passthrough = RandomPassthrough(seed: settings.seed)
    }

    mutating func next(in state: PoolState) -> PoolEntry {
        let time = state.poolTime + .milliseconds(100)
        let name = Self.tenants[random.below(Self.tenants.count)].name
        if let command = preparation(of: state) {
            return PoolEntry(command: command, principal: PoolSimulation.operatorPrincipal, proposedAt: time)
        }
        let account = state.account(named: name)?.id ?? AccountID(0)
        return PoolEntry(command: command(in: state), principal: .operator(name: name, account: account, token: nil), proposedAt: time)
    }

    /// Makes a missing account with its group, or sometimes gives a machine to one of the users.
    private mutating func preparation(of state: PoolState) -> PoolCommand? {
        for (name, role) in Self.tenants where state.account(named: name) == nil {
            guard let group = GroupName(name) else { continue }
            guard state.group(named: group) != nil else {
                return .createGroup(GroupDefinition(name: group, quota: GroupQuota(memory: Mebibytes(8_192), virtualCPUs: 8)))
            }
            numbers.secret += 1
            let token = SimulatedIdentity.digest(of: numbers.secret)
            return .createAccount(
                AccountDefinition(name: name, role: role, seesWholePool: role != .user, token: token, groups: [.named(group)]))
        }
        let user = Self.tenants[random.happens(700_000) ? 0 : 1].name
        guard random.happens(100_000), let machine = random.choice(state.machinesInOrder), let group = GroupName(user) else { return nil }
        return .machine(.named(machine.name), .assign(owner: .named(user), group: .named(group)))
    }

    private mutating func command(in state: PoolState) -> PoolCommand {
        let workload = settings.workload
        if let command = networks.next(workload.networkMillionths, in: state) { return command }
        if let command = snapshots.next(in: state, workload) { return command }
        if let command = exports.next(workload.exportMillionths, in: state) { return command }
        if let command = passthrough.next(workload.passthroughMillionths, in: state) { return command }
        let isAboutStorage = random.happens(workload.storageMillionths)
        var commands = RandomCommands(
            state: state, machineCount: workload.machines, servers: state.servers.keys.sorted(), random: random, numbers: numbers)
        let command = (isAboutStorage ? commands.aboutStorage(over: settings.storageProtocol) : nil) ?? commands.next()
        random = commands.random
        numbers = commands.numbers
        return command
    }
}
