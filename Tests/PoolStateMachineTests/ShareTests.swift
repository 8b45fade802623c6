import PoolModel
import PoolStateMachine
import Testing

@Suite("One group cannot use up what all groups share")
struct ShareTests {
    /// Applies commands until one is refused. Returns how many were carried out.
    private func fill(_ scene: inout PoolScene, by principal: Principal, _ command: (Int) throws -> PoolCommand) throws -> Int {
        for number in 0..<20_000 {
            if case .refused = scene.apply(try command(number), by: principal) { return number }
        }
        return 20_000
    }

    @Test("machines: each group leaves as much as it has, and the last tenth is for managers")
    func sharesMachines() throws {
        var pool = try TwoGroups()

        let first = try fill(&pool.scene, by: pool.sara) { .createMachine(try PoolScene.definition("s\($0)", uuid: UInt64($0), disks: [])) }
        let second = try fill(&pool.scene, by: pool.leo) {
            .createMachine(try PoolScene.definition("l\($0)", uuid: 100_000 + UInt64($0), disks: []))
        }

        #expect(first == 4_498 && second == 2_249)
        #expect(throws: Never.self) { try pool.scene.createMachine("manager") }
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("the bytes of tags")
    func sharesTags() throws {
        var pool = try TwoGroups()
        let (value, till) = (String(repeating: "v", count: 1_024), pool.till)
        for number in 0..<32_000 { pool.scene.apply(.putTag(till, key: try PoolScene.tag("k\(number)"), value: value), by: pool.sara) }

        #expect(pool.scene.state.totalTagBytes <= PoolLimits.tagBytes * 45 / 100)
        #expect(pool.scene.apply(.putTag(pool.probe, key: try PoolScene.tag("k"), value: value), by: pool.leo) == .done(.none))
    }

    @Test("storage tasks")
    func sharesJobs() throws {
        let pool = try TwoGroups()
        var storage = try StorageScene(in: pool.scene)

        let count = try fill(&storage.scene, by: pool.sara) { .createVolume(try StorageScene.volume("d\($0)", .empty(Mebibytes(1)))) }

        #expect(count == 4_500)
        #expect(throws: Never.self) { try storage.makeVolume("other", by: pool.leo) }
    }

    @Test("the rate of a bridge")
    func sharesBridge() throws {
        var pool = try TwoGroups()
        var change = NetworkChange()
        change.isForEveryone = true
        pool.scene.apply(.network(.change(try #require(NetworkName("xenbr0")), change)))
        func start(_ name: String, rate: Int, by principal: Principal) throws -> CommandOutcome {
            let definition = try PoolScene.definition(name, memory: 32, interfaces: [AddressTests.interface(rate: rate)])
            pool.scene.apply(.createMachine(definition), by: principal)
            return pool.scene.apply(.machine(.named(definition.name), .start), by: principal)
        }

        expectRefused(try start("whole", rate: 1_000_000, by: pool.sara), .noServerFits)
        _ = try pool.scene.task(try start("large", rate: 450_000, by: pool.sara))
        expectRefused(try start("more", rate: 10_000, by: pool.sara), .noServerFits)
        _ = try pool.scene.task(try start("other", rate: 200_000, by: pool.leo))
        _ = try pool.scene.task(try start("rest", rate: 350_000, by: PoolScene.root))
    }

    @Test(
        "only a manager puts a machine before others in the start order, or delays others",
        arguments: [AutostartChange(order: 0), AutostartChange(delay: .seconds(600))])
    func keepsStartOrder(change: AutostartChange) throws {
        var pool = try TwoGroups()
        let command = PoolCommand.changeMachine(pool.till, MachineChange(autostart: change))

        expectRefused(pool.scene.apply(command, by: pool.sara), .notAllowed)
        #expect(pool.scene.apply(command) == .done(.none))
        #expect(pool.scene.apply(.changeMachine(pool.till, MachineChange(memory: Mebibytes(64))), by: pool.sara) == .done(.none))
    }

    @Test("saved memory counts in the disk quota")
    func countsSavedMemory() throws {
        var pool = try TwoGroups(quota: GroupQuota(disk: Mebibytes(1_500)))
        let second = try pool.scene.createMachine("second", by: pool.sara)
        for machine in [pool.till, second] {
            try pool.scene.start(machine)
            pool.scene.observe(machine, .running)
        }

        _ = try pool.scene.task(pool.scene.apply(.suspendMachine(pool.till), by: pool.sara))

        expectRefused(pool.scene.apply(.suspendMachine(second), by: pool.sara), .quotaExceeded)
    }

    @Test("the bin holds as much as the disk quota, and the rest counts in the quota for a day")
    func countsBin() throws {
        let pool = try TwoGroups(quota: GroupQuota(disk: Mebibytes(1_000)))
        var storage = try StorageScene(in: pool.scene)
        for name in ["first", "second"] {
            try storage.makeVolume(name, by: pool.sara)
            let deletion = try storage.scene.task(storage.scene.apply(.volume(try StorageScene.reference(name), .delete), by: pool.sara))
            storage.scene.report(deletion, .done(StorageFindings()))
        }
        storage.scene.state = try PoolState(restoring: storage.scene.state.parts)

        expectRefused(storage.scene.apply(.createVolume(try StorageScene.volume("third")), by: pool.sara), .quotaExceeded)
        storage.scene.clock += 26 * 3_600_000
        #expect(throws: Never.self) { try storage.makeVolume("fourth", by: pool.sara) }
    }
}
