import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("Use of disks by machines")
struct DiskTests {
    /// A powered-off machine with this disk.
    private static func machine(
        _ name: String, _ path: String, _ access: DiskAccess = .write, preferred: [ServerID] = [], in scene: inout PoolScene
    ) throws -> VirtualMachineID {
        let definition = try PoolScene.definition(name, preferred: preferred, disks: [MachineDisk(path, access)])
        guard case .done(.machine(let id)) = scene.apply(.createMachine(definition)) else { throw SceneError(outcome: .done(.none)) }
        return id
    }

    private static func message(_ outcome: CommandOutcome) -> Message {
        if case .refused(let refusal) = outcome { refusal.message } else { .empty }
    }

    private static func refusals(of machine: VirtualMachineID, in scene: PoolScene) throws -> [PlacementRefusalType?] {
        let verdicts = scene.state.decidePlacement(for: try #require(scene.state.machines[machine])).verdicts
        return verdicts.sorted { $0.server < $1.server }.map { if case .refused(let refusal) = $0.finding { refusal.type } else { nil } }
    }

    // MARK: Shared storage

    @Test(
        "two machines may use the same disk if both only read it, or if both allow sharing",
        arguments: [
            (DiskAccess.write, DiskAccess.write, false), (.write, .read, false), (.read, .write, false), (.read, .read, true),
            (.sharedWrite, .sharedWrite, true), (.sharedWrite, .write, false), (.write, .sharedWrite, false), (.sharedWrite, .read, false),
            (.sharedWrite, .sharedRead, true), (.read, .sharedRead, true),
        ])
    func sharesDisks(first: DiskAccess, second: DiskAccess, isAllowed: Bool) throws {
        var scene = try PoolScene(servers: 2)
        let one = try Self.machine("one", "/OVS/a.img", first, preferred: [PoolScene.one], in: &scene)
        let other = try Self.machine("other", "/OVS/./a.img", second, preferred: [PoolScene.two], in: &scene)
        try scene.start(one)

        let outcome = scene.apply(.startMachine(other))

        if case .done = outcome { #expect(isAllowed) } else { #expect(!isAllowed) }
        #expect(scene.state.inconsistency == nil)
    }

    @Test("the refusal names the machine, the disk and a command; after this command the other machine starts")
    func explains() throws {
        var scene = try PoolScene(servers: 2)
        let one = try Self.machine("one", "/OVS/a.img", in: &scene)
        let copy = try Self.machine("copy", "/OVS/a.img", in: &scene)
        try scene.start(one)
        scene.observe(one, .running)

        let refused = scene.apply(.startMachine(copy))
        try scene.stop(one)
        scene.observe(one, .stopped(.requested, cause: .foreign("It was stopped.")))

        expectRefused(refused, .noServerFits)
        #expect(Self.message(refused).includes(.diskIsInUse(path: "/OVS/a.img", holder: Message.diskHolder(vm: "one"))))
        #expect(Self.message(refused).includes(.detachOrStopHolder(holder: "one")))
        try scene.start(copy)
    }

    @Test("a suspended machine keeps its disks")
    func keepsDisksOfSuspended() throws {
        var scene = try PoolScene(servers: 2)
        let one = try Self.machine("one", "/OVS/a.img", in: &scene)
        let copy = try Self.machine("copy", "/OVS/a.img", in: &scene)
        try scene.start(one)
        scene.observe(one, .running)
        scene.apply(.suspendMachine(one))
        let early = scene.apply(.startMachine(copy))
        scene.observe(one, .suspended)
        scene.observe(one, .stopped(.requested, cause: .foreign("Its memory is in its image.")))

        let late = scene.apply(.startMachine(copy))
        let resumed = scene.apply(.resumeMachine(one))

        expectRefused(early, .noServerFits)
        expectRefused(late, .noServerFits)
        #expect(Self.message(late).includes(.diskHolder(suspended: true, vm: "one")))
        guard case .done = resumed else { return #expect(Bool(false), "\(resumed)") }
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a running machine cannot attach a disk that another one uses")
    func refusesAttachment() throws {
        var scene = try PoolScene(servers: 2)
        let one = try Self.machine("one", "/OVS/a.img", in: &scene)
        let other = try Self.machine("other", "/OVS/b.img", in: &scene)
        for machine in [one, other] {
            try scene.start(machine)
            scene.observe(machine, .running)
        }
        let machine = try #require(scene.state.machines[other])
        let (taken, free) = ("/OVS/a.img", "/OVS/c.img")
        func attaching(_ path: String) -> DeviceChange {
            DeviceChange(
                DeviceOperation(.attachDisk, device: "xvdb", element: "vdev=xvdb"),
                basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: "name = 'other'", interfaces: [],
                disks: machine.requirements.disks + [MachineDisk(path)])
        }

        let refused = scene.apply(.changeDevice(other, attaching(taken)))
        let begun = scene.apply(.changeDevice(other, attaching(free)))
        let late = try Self.machine("late", free, in: &scene)

        expectRefused(refused, .noServerFits)
        #expect(Self.message(refused).includes(.diskHolder(vm: "one")))
        guard case .done = begun else { return #expect(Bool(false), "\(begun)") }
        expectRefused(scene.apply(.startMachine(late)), .noServerFits)
        #expect(scene.state.inconsistency == nil)
    }

    // MARK: Disks of one server

    @Test("without shared storage, the same path is a different disk on each server")
    func separatesLocalDisks() throws {
        var scene = try PoolScene(servers: 2)
        for server in [PoolScene.one, PoolScene.two] { scene.open(server, facts: PoolScene.facts(root: false)) }
        let one = try Self.machine("one", "/OVS/a.img", preferred: [PoolScene.one], in: &scene)
        let two = try Self.machine("two", "/OVS/a.img", preferred: [PoolScene.two], in: &scene)
        let copy = try Self.machine("copy", "/OVS/a.img", preferred: [PoolScene.two], in: &scene)

        try scene.start(one)
        try scene.start(two)

        #expect(try Self.refusals(of: copy, in: scene) == [.notPreferred, .diskInUse])
    }

    @Test("a machine with a local disk starts only where it ran last, until another single server is named")
    func staysWithItsDisk() throws {
        var scene = try PoolScene(servers: 3)
        for server in [PoolScene.one, PoolScene.two, PoolScene.three] { scene.open(server, facts: PoolScene.facts(root: false)) }
        let machine = try Self.machine("web", "/OVS/a.img", in: &scene)
        let unknown = scene.apply(.startMachine(machine))
        scene.apply(.changeMachine(machine, MachineChange(preferredServers: [.numbered(PoolScene.two)])))
        try scene.start(machine)
        scene.observe(machine, .running)
        try scene.stop(machine)
        scene.observe(machine, .stopped(.requested, cause: .foreign("It was stopped.")))
        scene.apply(.changeMachine(machine, MachineChange(preferredServers: [])))
        let anywhere = try Self.refusals(of: machine, in: scene)
        scene.apply(.changeMachine(machine, MachineChange(preferredServers: [.numbered(PoolScene.one), .numbered(PoolScene.three)])))
        let several = scene.apply(.startMachine(machine))

        // The disk was copied, and its server is gone for good.
        scene.apply(.removeServer(PoolScene.two))
        scene.apply(.changeMachine(machine, MachineChange(preferredServers: [.numbered(PoolScene.three)])))
        try scene.start(machine)

        expectRefused(unknown, .noServerFits)
        #expect(Self.message(unknown).includes(.tieToServer(vm: "web")))
        #expect(anywhere == [.diskElsewhere, nil, .diskElsewhere])
        expectRefused(several, .noServerFits)
        #expect(Self.message(several).includes(.diskIsElsewhere(path: "/OVS/a.img", server: "beta")))
        #expect(scene.state.machines[machine]?.placement?.server == PoolScene.three)
        #expect(scene.state.inconsistency == nil)
    }

    // MARK: Identities

    /// The facts of a server that sees devices with these identities, by path.
    private static func facts(_ devices: [String: String]) -> ServerFacts {
        let plain = PoolScene.facts()
        let roots = devices.map { StorageRoot(path: $0, isShared: false, capacity: .zero, identity: $1) }
        return ServerFacts(
            totalMemory: plain.totalMemory, reservedMemory: plain.reservedMemory, processors: plain.processors, cards: plain.cards,
            bridges: plain.bridges, storageRoots: roots + [StorageRoot(path: "/dev", isShared: false, capacity: .zero)],
            domainTypes: plain.domainTypes, hypervisor: plain.hypervisor, processor: plain.processor)
    }

    @Test("a machine on a SAN starts and migrates where a server reports the same device, and no other machine uses it meanwhile")
    func followsIdentity() throws {
        var scene = try PoolScene(servers: 4)
        let san = ["/dev/mapper/san": "naa.1", "/dev/vg0": "lvm.7"]
        let others = ["/dev/mapper/san": "naa.2", "/dev/vg0": "lvm.8"]
        for (server, devices) in [(PoolScene.one, san), (PoolScene.two, san), (PoolScene.three, others)] {
            scene.open(server, facts: Self.facts(devices))
        }
        scene.open(ServerID(4), facts: Self.facts([:]))
        for path in ["/dev/mapper/san", "/dev/vg0/web"] {
            let name = path.split(separator: "/").joined(separator: "-")
            let machine = try Self.machine(name, path, preferred: [PoolScene.one], in: &scene)
            let copy = try Self.machine("\(name)-copy", path, preferred: [PoolScene.two], in: &scene)
            let apart = try Self.machine("\(name)-apart", path, preferred: [PoolScene.three], in: &scene)
            try scene.start(machine)
            scene.observe(machine, .running)

            expectRefused(scene.apply(.startMachine(copy)), .noServerFits)
            try scene.start(apart)
            scene.apply(.changeMachine(machine, MachineChange(preferredServers: [])))
            let moved = scene.state.migrationOutlook(of: try #require(scene.state.machines[machine]), to: nil)
            try scene.stop(machine)
            scene.observe(machine, .stopped(.requested, cause: .foreign("It was stopped.")))

            #expect(moved?.decision.chosen == PoolScene.two)
            #expect(try Self.refusals(of: machine, in: scene) == [nil, nil, .diskElsewhere, .diskElsewhere])
        }
    }

    @Test(
        "a disk of a SAN has one writer, whatever its path is",
        arguments: [
            (PoolScene.two, "/dev/sdc", false), (PoolScene.one, "/dev/disk/by-id/wwn-0x1", false), (PoolScene.two, "/dev/sdb", true),
            (PoolScene.one, "/dev/sdc", true), (PoolScene.three, "/dev/sdc", true),
        ])
    func knowsOtherPaths(server: ServerID, path: String, isAllowed: Bool) throws {
        var scene = try PoolScene(servers: 3)
        scene.open(PoolScene.three, facts: Self.facts([:]))
        scene.open(PoolScene.one, facts: Self.facts(["/dev/sdb": "naa.1", "/dev/sdc": "naa.2", "/dev/disk/by-id/wwn-0x1": "naa.1"]))
        scene.open(PoolScene.two, facts: Self.facts(["/dev/sdb": "naa.2", "/dev/sdc": "naa.1"]))
        let first = try Self.machine("first", "/dev/sdb", preferred: [PoolScene.one], in: &scene)
        let second = try Self.machine("second", path, preferred: [server], in: &scene)
        try scene.start(first)

        let refusal = Self.message(scene.apply(.startMachine(second)))

        #expect(isAllowed ? refusal.isEmpty : refusal.includes(.diskHolder(vm: "first")))
    }

    @Test("a file in a repository is the same on the servers that see its identity, also if it is no volume")
    func followsRepository() throws {
        var pool = try StorageScene(servers: 3, seenBy: [PoolScene.one, PoolScene.two])
        let session = try #require(pool.scene.state.servers[PoolScene.three]?.session)
        var facts = PoolScene.facts(root: false)
        facts.repositories = []
        pool.scene.apply(.serverFacts(server: PoolScene.three, session: session, facts), by: .server(PoolScene.three))
        let situation = DiskSituation(
            folders: [RepositoryPlace(kind: .folder, location: "/repo", identity: StorageScene.identity)])
        func storage(_ server: ServerID) -> DiskStorage? {
            situation.storage(of: "/repo/running_pool/a.qcow2", on: pool.scene.state.servers[server]?.facts)
        }

        #expect(storage(PoolScene.one) == .identified(StorageScene.identity.description))
        #expect(storage(PoolScene.one) == storage(PoolScene.two) && storage(PoolScene.three) != storage(PoolScene.one))
    }
}
