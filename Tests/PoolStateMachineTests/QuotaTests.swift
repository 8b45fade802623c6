import PoolModel
import PoolStateMachine
import Testing

@Suite("Quotas of groups")
struct QuotaTests {
    @Test("a start is refused if the running machines of the group would exceed its memory")
    func limitsMemory() throws {
        var pool = try TwoGroups(quota: GroupQuota(memory: Mebibytes(1_500)))
        let second = try pool.scene.createMachine("second", by: pool.sara)
        pool.scene.apply(.startMachine(pool.till), by: pool.sara)

        let refused = pool.scene.apply(.startMachine(second), by: pool.sara)
        try pool.scene.start(pool.probe)
        pool.scene.observe(pool.till, .running)
        try pool.scene.stop(pool.till)
        pool.scene.observe(pool.till, .stopped(.requested, cause: .foreign("It was stopped.")))

        expectRefused(refused, .quotaExceeded)
        guard case .refused(let refusal) = refused else { return }
        #expect(refusal.message.includes(.memoryQuotaExceeded(group: "shop", limit: Mebibytes(1_500), used: Mebibytes(1_000))))
        #expect(refusal.message["mebibytes"] == .number(2_000) && refusal.message["tooLarge"] == nil)
        try pool.scene.start(second)
    }

    @Test("Xen's own memory counts if the limits of a machine are out of proportion", arguments: [4_096, 1_000_000])
    func countsHugeLimit(maximum: Int) throws {
        var pool = try TwoGroups(quota: GroupQuota(memory: Mebibytes(1_000)))
        var definition = try PoolScene.definition("wide")
        definition.requirements.memory = Mebibytes(1_000)
        definition.requirements.maximumMemory = Mebibytes(maximum)
        pool.scene.apply(.createMachine(definition), by: pool.sara)
        let wide = try #require(pool.scene.state.machine(named: definition.name))

        let outcome = pool.scene.apply(.startMachine(wide.id), by: pool.sara)

        if maximum > 4_096 { expectRefused(outcome, .quotaExceeded) }
        #expect(pool.scene.state.usage(of: pool.shop).memory == Mebibytes(maximum > 4_096 ? 0 : 1_000))
    }

    @Test("the virtual CPUs count too, also for a manager and for a resume")
    func limitsProcessors() throws {
        var pool = try TwoGroups(quota: GroupQuota(virtualCPUs: 1))
        let second = try pool.scene.createMachine("second", by: pool.sara)
        try pool.scene.start(pool.till)
        pool.scene.observe(pool.till, .running)
        pool.scene.apply(.suspendMachine(pool.till))
        pool.scene.observe(pool.till, .suspended)
        pool.scene.observe(pool.till, .stopped(.requested, cause: .foreign("Its memory is in its saved state.")))
        try pool.scene.start(second)

        expectRefused(pool.scene.apply(.resumeMachine(pool.till)), .quotaExceeded)
    }

    @Test("a running machine can grow only within the quota, and can always shrink")
    func limitsResizes() throws {
        var pool = try TwoGroups()
        pool.scene.apply(.changeMachine(pool.till, MachineChange(memory: Mebibytes(2_000))))
        pool.scene.apply(.changeMachine(pool.till, MachineChange(memory: Mebibytes(1_500))))
        try pool.scene.start(pool.till)
        pool.scene.observe(pool.till, .running)
        #expect(
            pool.scene.apply(.group(.numbered(pool.shop), .setQuota(GroupQuota(memory: Mebibytes(1_200))))) == .done(.none))

        let grown = pool.scene.apply(.changeMachine(pool.till, MachineChange(memory: Mebibytes(2_000))), by: pool.sara)
        let shrunk = pool.scene.apply(.changeMachine(pool.till, MachineChange(memory: Mebibytes(1_400))), by: pool.sara)

        expectRefused(grown, .quotaExceeded)
        guard case .done(.task) = shrunk else { return #expect(Bool(false), "\(shrunk)") }
    }

    @Test("a machine that waits for its automatic start can grow only within the quota")
    func limitsWaitingMachines() throws {
        var pool = try TwoGroups(quota: GroupQuota(memory: Mebibytes(1_500)))
        try pool.scene.start(pool.till)
        pool.scene.observe(pool.till, .running)
        pool.scene.open(PoolScene.one, boot: 2)
        #expect(pool.scene.state.machines[pool.till]?.waitsForStart == true)

        let grown = pool.scene.apply(.changeMachine(pool.till, MachineChange(memory: Mebibytes(2_000))), by: pool.sara)
        let small = pool.scene.apply(.changeMachine(pool.till, MachineChange(memory: Mebibytes(1_200))), by: pool.sara)

        expectRefused(grown, .quotaExceeded)
        #expect(small == .done(.none))
    }

    @Test("a running machine enters a group only if the quota has room")
    func limitsAssignments() throws {
        var pool = try TwoGroups(quota: GroupQuota(memory: Mebibytes(500)))
        let assign = PoolCommand.machine(.numbered(pool.probe), .assign(owner: nil, group: .numbered(pool.shop)))
        var off = pool.scene
        try pool.scene.start(pool.probe)

        expectRefused(pool.scene.apply(assign), .quotaExceeded)
        #expect(off.apply(assign) == .done(.none))
    }

    @Test("a machine that waits for its automatic start keeps its share, and starts again")
    func keepsShareOfLostMachines() throws {
        var pool = try TwoGroups(servers: 2, quota: GroupQuota(memory: Mebibytes(1_000)))
        let second = try pool.scene.createMachine("second", by: pool.sara)
        try pool.scene.start(pool.till)
        pool.scene.observe(pool.till, .running)
        let server = try #require(pool.scene.state.machines[pool.till]?.placement?.server)
        pool.scene.open(server, boot: 2)
        try #require(pool.scene.state.machines[pool.till]?.waitsForStart == true)

        expectRefused(pool.scene.apply(.startMachine(second), by: pool.sara), .quotaExceeded)
        let started = pool.scene.apply(.startMachine(pool.till), by: .master(PoolScene.one))
        guard case .done(.task) = started else { return #expect(Bool(false), "\(started)") }
    }
}
