import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("The room for one failure")
struct RoomTests {
    private let one = PoolScene.one
    private let two = PoolScene.two
    private let three = PoolScene.three

    private func twoAndWitness() throws -> PoolScene { try PoolScene(protecting: [PoolScene.capacity(), PoolScene.capacity(), nil]) }

    @Test("a machine that does not fit is named, with the obstacle of the best server")
    func namesMisfit() throws {
        var scene = try twoAndWitness()
        let large = try scene.runFreely("large", memory: 5_000, on: one)
        try scene.runFreely("small", memory: 3_000, on: two)
        #expect(scene.state.roomForOneFailure().hasRoom)

        try scene.runFreely("tiny", memory: 1, on: two)
        let room = scene.state.roomForOneFailure()

        #expect(room.servers.map(\.name.text) == ["alpha", "beta"] && !room.hasRoom)
        #expect(room.servers[0].misfits.map(\.machine) == [large])
        #expect(room.servers[0].misfits.first?.refusal == .notEnoughMemory(needed: Mebibytes(5_000), free: Mebibytes(4_999)))
        #expect(room.message?.includes(.machineDoesNotFit(server: "alpha", vm: "large")) == true)
    }

    @Test("older CPUs and another vendor are room, also for a guest with all features, because it boots there", arguments: ["A", "B"])
    func ignoresProcessors(vendor: String) throws {
        var scene = try twoAndWitness()
        try scene.offer(7, on: one)
        try scene.offer(3, vendor: vendor, on: two)
        var definition = try PoolScene.definition(preferred: [one])
        definition.requirements.processorMode = .host
        scene.apply(.createMachine(definition))
        let id = try #require(scene.state.machines.keys.first)
        try scene.start(id)
        scene.observe(id, .running)
        scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
        expectRefused(scene.apply(.migrateMachine(id, MigrationRequest(target: two))), .noServerFits)
        let room = scene.state.roomForOneFailure()
        #expect(scene.features(of: id) == [7] && room.hasRoom && room.servers[0].protected == [id])

        let session = try #require(scene.state.servers[one]?.session)
        scene.apply(.lease(server: one, session: session, .fenced(.leaseEnded)), by: .master(two))
        scene.apply(.startMachine(id), by: .master(two))

        #expect(scene.state.machines[id]?.placement?.server == two && scene.features(of: id) == [3])
    }

    @Test("a start is reported only if it makes the room worse; a machine that waits for its start counts")
    func findsHarmfulStarts() throws {
        var scene = try twoAndWitness()
        try scene.runFreely("large", memory: 5_000, on: one)
        let (fitting, harmful) = (try scene.createMachine("fitting", memory: 3_000), try scene.createMachine("harmful", memory: 3_001))
        let wanted = try PoolScene.definition("new", memory: 3_001)
        let new = MachineDefinition(
            name: wanted.name, uuid: wanted.uuid, configuration: wanted.configuration, requirements: wanted.requirements,
            preferredServers: [], hostSettings: [], startsWhenReady: true)
        func isHarmful(_ command: PoolCommand) -> Bool {
            scene.state.roomLost(by: PoolEntry(command: command, principal: PoolScene.root, proposedAt: scene.state.poolTime)) != nil
        }

        #expect(!isHarmful(.startMachine(fitting)) && isHarmful(.startMachine(harmful)) && isHarmful(.createMachine(new)))
        try scene.start(harmful)
        #expect(!isHarmful(.startMachine(harmful)) && !isHarmful(.lockMachine(harmful, isOn: true)))
    }

    @Test("a change of the protection, the preferred servers or the rules needs admission, and the cause names the machine that it harms")
    func findsHarmfulChanges() throws {
        var scene = try twoAndWitness()
        // The largest machine lacks room all the time, and must not be blamed.
        let pinned = try scene.runFreely("pinned", memory: 3_000, on: one)
        scene.apply(.changeMachine(pinned, MachineChange(preferredServers: [.numbered(one)])))
        let (web, other) = (try scene.runFreely("web", memory: 1_000, on: one), try scene.runFreely("other", memory: 1_000, on: two))
        let bare = try scene.runFreely("bare", memory: 1_000, on: one)
        scene.apply(.changeMachine(bare, MachineChange(preferredServers: [.numbered(one)], protection: .off)))
        try scene.keep(.antiAffinity, .hard, [other, try scene.createMachine("off")])
        let rule = try #require(scene.state.rules.keys.first)
        func blames(_ name: String, _ machine: VirtualMachineID, _ change: MachineChange) -> Bool {
            let entry = PoolEntry(command: .changeMachine(machine, change), principal: PoolScene.root, proposedAt: scene.state.poolTime)
            let message = scene.state.roomLost(by: entry)?.message
            return entry.command.needsAdmission && message?.includes(.machineDoesNotFit(server: "alpha", vm: name)) == true
        }

        #expect(blames("bare", bare, MachineChange(protection: .on)))
        #expect(blames("web", web, MachineChange(preferredServers: [.numbered(one)])))
        #expect(blames("web", web, MachineChange(addedRules: [.numbered(rule)])))
        #expect(!blames("web", web, MachineChange(preferredServers: [.numbered(one), .numbered(two)])))
    }

    @Test("a reader gets only the machines that the reader sees")
    func hidesMachines() throws {
        var scene = try twoAndWitness()
        try scene.runFreely("a", memory: 5_000, on: one)
        try scene.runFreely("b", memory: 5_000, on: two)

        let room = PoolView(scene.state, seenBy: .some(account: AccountID(99), groups: [])).shown(scene.state.roomForOneFailure())

        #expect(room.cause == .hiddenMachineDoesNotFit(server: "alpha"))
        #expect(room.servers.allSatisfy { !$0.hasRoom && $0.misfits.isEmpty && $0.protected.isEmpty })
    }

    @Test("the majority needs each voter that is left, if there are two or if one of three is missing")
    func countsVoters() throws {
        var scene = try twoAndWitness()
        func needed(_ voters: [ServerID]) -> [String] {
            PoolView(scene.state, seenBy: .everything).serversThatTheMajorityNeeds(voters: voters).map(\.text)
        }

        #expect(needed([one, two, three]).isEmpty && needed([one, two]) == ["alpha", "beta"])
        scene.reach(three, false)
        #expect(needed([one, two, three]) == ["alpha", "beta"])
    }

    @Test("a witness is no candidate, and nobody can name it as a place for a machine")
    func leavesWitnessOut() throws {
        var scene = try twoAndWitness()
        let machine = try scene.runFreely("web", memory: 1_000, on: one)

        #expect(
            scene.state.decidePlacement(for: try #require(scene.state.machines[machine])).verdicts.map(\.server).sorted() == [one, two])
        expectRefused(scene.apply(.migrateMachine(machine, MigrationRequest(target: three))), .invalidValue)
        expectRefused(scene.apply(.changeMachine(machine, MachineChange(preferredServers: [.numbered(three)]))), .invalidValue)
    }

    @Test("in random pools, exactly the predicted machines stay off after each server is fenced")
    func agreesWithRestarts() throws {
        var (misfits, restarts) = (Set<PlacementRefusalType>(), 0)
        for seed in 1...UInt64(40) {
            let scene = try randomPool(seed)
            for failure in scene.state.roomForOneFailure().servers {
                #expect(
                    try machinesLeftOff(after: failure.server, scene) == failure.misfits.map(\.machine), "seed \(seed), \(failure.name)")
                misfits.formUnion(failure.misfits.compactMap(\.refusal?.type))
                restarts += failure.protected.count - failure.misfits.count
            }
        }
        let kinds: Set<PlacementRefusalType> = [
            .notEnoughMemory, .notEnoughProcessors, .notEnoughNetwork, .antiAffinityRule, .affinityRule, .bridgeMissing, .storageNotSeen,
        ]
        #expect(kinds.isSubset(of: misfits) && restarts > 200, "\(misfits), \(restarts) restarts")
    }

    private func randomPool(_ seed: UInt64) throws -> PoolScene {
        var random = SplitMix64(seed: seed)
        func below(_ limit: Int) -> Int { Int(random.next() % UInt64(limit)) }
        let count = 3 + below(3)
        var scene = try PoolScene(
            protecting: (0..<count).map { _ in
                PoolScene.capacity(6_000 + 2_000 * below(4), processors: 2 + below(5), hasVLAN: below(4) > 0, isShared: below(10) > 0)
            })
        var machines: [VirtualMachineID] = []
        for number in 0..<count * (3 + below(3)) {
            let interfaces = (0..<below(3)).map { _ in
                InterfaceRequirement(bridge: below(3) == 0 ? "vlan" : "xenbr0", rate: KilobitsPerSecond(60_000 * below(6)))
            }
            let definition = try PoolScene.definition(
                "vm\(number)", memory: 500 * (1 + below(5)), virtualCPUs: 1 + below(4), preferred: [ServerID(UInt64(1 + below(count)))],
                interfaces: interfaces)
            guard case .done(.machine(let machine)) = scene.apply(.createMachine(definition)),
                case .done = scene.apply(.startMachine(machine))
            else { continue }
            scene.observe(machine, .running)
            let preferred = below(6) == 0 ? [one, two, three].map { MemberReference.numbered($0) } : []
            let change = MachineChange(
                preferredServers: preferred, autostart: AutostartChange(order: below(2)), protection: below(8) == 0 ? .off : nil)
            scene.apply(.changeMachine(machine, change))
            machines.append(machine)
        }
        for _ in 0..<below(6) {
            let members = (0..<2 + below(3)).map { _ in machines[below(machines.count)] }
            try scene.keep(below(2) == 0 ? .affinity : .antiAffinity, below(2) == 0 ? .hard : .soft, Set(members).sorted())
        }
        if below(4) == 0 { scene.apply(.maintenance(server: two, isOn: true)) }
        return scene
    }

    /// Fences a server, and starts its machines as the master does. All starts end together when the next one must wait.
    private func machinesLeftOff(after server: ServerID, _ pool: PoolScene) throws -> [VirtualMachineID] {
        var scene = pool
        let session = try #require(scene.state.servers[server]?.session)
        try #require(scene.apply(.lease(server: server, session: session, .fenced(.leaseEnded)), by: .master(one)) == .done(.none))
        let waiting = scene.state.machines.values.filter(\.waitsForStart).sorted {
            ($0.autostart.order, -$0.requirements.memory.count, $0.id) < ($1.autostart.order, -$1.requirements.memory.count, $1.id)
        }
        var (starting, left) = ([VirtualMachine](), [VirtualMachineID]())
        for machine in waiting {
            if scene.state.outlook(ofStarting: machine) == .busy || starting.last?.autostart.order != machine.autostart.order {
                for started in starting { scene.observe(started.id, .running) }
                starting = []
            }
            if case .done = scene.apply(.startMachine(machine.id), by: .master(one)) {
                starting.append(machine)
            } else {
                left.append(machine.id)
            }
        }
        return left
    }
}
