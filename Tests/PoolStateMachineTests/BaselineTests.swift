import PoolModel
import PoolStateMachine
import Testing

extension PoolScene {
    /// Reports CPUs whose pv guests get this first word of features: 1 is fpu, 2 is vme, 4 is de. Other guests get all features.
    mutating func offer(_ word: UInt32, atMost maximum: UInt32? = nil, vendor: String = "A", on id: ServerID) throws {
        let server = try #require(state.servers[id])
        let old = try #require(server.facts)
        let sets = [UInt32.max, word, maximum ?? word].compactMap { ProcessorFeatures(words: [$0]) }
        var processor = ProcessorFacts(
            vendor: vendor, model: "", sockets: 1, coresPerSocket: 1, threadsPerCore: 1, nodes: 1, features: sets[0], liveDomainTypes: [.pv]
        )
        processor?.pvOffer = FeatureOffer(standard: sets[1], maximum: sets[2])
        let facts = ServerFacts(
            totalMemory: old.totalMemory, reservedMemory: old.reservedMemory, processors: old.processors, cards: old.cards,
            bridges: old.bridges, storageRoots: old.storageRoots, domainTypes: old.domainTypes, hypervisor: old.hypervisor,
            processor: processor, repositories: old.repositories)
        apply(.serverFacts(server: id, session: server.session, facts), by: .server(id))
    }

    func features(of machine: VirtualMachineID) -> [UInt32]? { state.machines[machine]?.processor?.features.words }
}

@Suite("The CPU baseline")
struct BaselineTests {
    private let one = PoolScene.one
    private let two = PoolScene.two
    private let three = PoolScene.three

    private func pool(_ words: UInt32...) throws -> PoolScene {
        var scene = try PoolScene(servers: 3)
        for (server, word) in zip([one, two, three], words) { try scene.offer(word, on: server) }
        return scene
    }

    @Test("a server that is down counts, and a removed one does not")
    func countsMembers() throws {
        var scene = try pool(7, 3, 5)
        _ = scene.reach(three, false)
        let first = try scene.runFreely("first", memory: 100, on: one)
        scene.apply(.removeServer(two))
        let second = try scene.runFreely("second", memory: 100, on: one)

        #expect(scene.features(of: first) == [1] && scene.features(of: second) == [5])
    }

    @Test("a guest that booted without a record gets all features of its server")
    func recordsFormerGuests() throws {
        var scene = try pool()
        let id = try scene.runMachine(on: one)
        try scene.offer(1, on: two)
        try scene.offer(3, on: one)

        #expect(scene.features(of: id) == [3])
    }

    @Test("another vendor has its own baseline, and takes no migration")
    func separatesVendors() throws {
        var scene = try pool(3, 3)
        try scene.offer(5, atMost: 7, vendor: "B", on: three)
        let id = try scene.runFreely("web", memory: 100, on: one)

        #expect(scene.features(of: id) == [3])
        expectRefused(scene.apply(.migrateMachine(id, MigrationRequest(target: three))), .noServerFits)
    }

    @Test("a guest keeps its features when the baseline falls, and migrates only where Xen still accepts them")
    func keepsFeatures() throws {
        var scene = try pool(7, 7, 7)
        let id = try scene.runFreely("web", memory: 100, on: one)
        try scene.offer(3, on: two)
        try scene.offer(3, atMost: 7, on: three)
        let name = try #require(scene.state.servers[two]?.name)
        let expected: [Message] = [
            .baselineLowered(server: name, features: ["de"], rest: 0), .machinesAboveBaseline(server: name, vms: ["web"], rest: 0),
        ]
        let codes = expected.map(\.code)
        let noted = scene.state.events.events.map(\.message).filter { codes.contains($0.code) }
        #expect(noted == expected)

        expectRefused(scene.apply(.migrateMachine(id, MigrationRequest(target: two))), .noServerFits)
        scene.apply(.migrateMachine(id, MigrationRequest(target: three)))
        let migration = try #require(scene.state.machines[id]?.migration)
        scene.apply(
            .migrationReported(id, server: three, session: migration.session, epoch: migration.epoch, .received), by: .server(three))

        #expect(scene.state.machines[id]?.placement?.server == three && scene.features(of: id) == [7])
    }

    @Test("a suspended guest does not resume on its own server after that has lost a feature")
    func guardsResume() throws {
        var scene = try pool(7, 3, 3)
        let id = try scene.runMachine(on: one)
        scene.apply(.suspendMachine(id))
        scene.observe(id, .suspended)
        scene.observe(id, .stopped(.requested, cause: .empty))

        try scene.offer(5, on: one)
        expectRefused(scene.apply(.resumeMachine(id)), .noServerFits)
        for server in [one, two, three] { try scene.offer(7, on: server) }
        scene.apply(.resumeMachine(id))

        #expect(scene.state.machines[id]?.placement?.server == one && scene.features(of: id) == [3])
    }
}
