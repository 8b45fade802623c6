import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("The parts of disks")
struct DiskPartTests {
    @Test(
        "a disk overlaps its partitions, and partitions do not overlap each other",
        arguments: [
            ("disk a", "disk a/partition 1", true), ("disk a/partition 1", "disk a/partition 1", true),
            ("disk a/partition 1", "disk a/partition 10", false), ("disk a", "disk ab", false),
        ])
    func overlaps(one: String, other: String, expected: Bool) {
        #expect(DiskPart(one).overlaps(DiskPart(other), isOnOneServer: false) == expected)
        #expect(DiskPart(other).overlaps(DiskPart(one), isOnOneServer: true) == expected)
    }

    @Test("disks without an identity are one disk if they have one size, unless their server can tell them apart")
    func assumesTheWorst() {
        let disk = DiskPart(anonymousDiskOf: "2048")

        #expect(disk.overlaps(disk.inner("partition 1"), isOnOneServer: false))
        #expect(!disk.overlaps(disk, isOnOneServer: true))
    }
}

@Suite("A disk twice in one machine")
struct DoubleDiskTests {
    @Test("a machine has one path twice only for reading", arguments: DiskAccess.allCases)
    func refusesPath(access: DiskAccess) throws {
        var scene = try PoolScene(servers: 1)
        let definition = try PoolScene.definition(disks: [MachineDisk("/OVS/a.img", .read), MachineDisk("/OVS//a.img", access)])

        let outcome = scene.apply(.createMachine(definition))

        if access.isWritten { expectRefused(outcome, .invalidValue) } else { #expect(scene.state.machines.count == 1) }
    }

    @Test("a machine does not open its own disk through a link", arguments: [true, false])
    func refusesLink(isInRepository: Bool) throws {
        var scene = try PoolScene(servers: 1)
        let paths = ["/OVS/a.img", "/OVS/link.img"]
        let outcome = scene.apply(.createMachine(try PoolScene.definition(disks: paths.map { MachineDisk($0) })))
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
        try scene.start(id)
        let parts = [DiskPart("file 7")]
        let claims =
            isInRepository ? [DiskClaim(path: paths[1], parts: parts, files: [paths[0]])] : paths.map { DiskClaim(path: $0, parts: parts) }

        expectRefused(scene.apply(.disksResolved(id, server: PoolScene.one, claims), by: .server(PoolScene.one)), .volumeInUse)
    }
}

@Suite("The room of a repository")
struct RepositoryRoomTests {
    private func refusal(_ outcome: CommandOutcome) -> PoolRefusalType? {
        if case .refused(let refusal) = outcome { refusal.type } else { nil }
    }

    @Test("one limit holds for empty disks, clones and resizes, and a manager can raise it")
    func limitsAllocation() throws {
        var storage = try StorageScene()
        let disk = try storage.makeVolume("large", .empty(Mebibytes(150_000)), size: 150_000)
        let commands: [PoolCommand] = [
            .createVolume(try StorageScene.volume("second", .empty(Mebibytes(50_001)))),
            .createVolume(try StorageScene.volume("clone", .copy(of: .numbered(disk.id), size: nil))),
            .volume(.numbered(disk.id), .resize(Mebibytes(200_001))),
        ]

        for command in commands { #expect(refusal(storage.scene.apply(command)) == .storageFull) }
        storage.scene.apply(.repository(.numbered(storage.main), .overcommit(percent: 400)))
        for command in commands.prefix(2) { #expect(refusal(storage.scene.apply(command)) == nil) }
    }

    @Test("a full repository keeps its bin", arguments: [5_000, 0])
    func keepsBin(free: Int) throws {
        var storage = try StorageScene()
        var facts = PoolScene.facts()
        facts.repositories = [
            RepositorySighting(
                identity: StorageScene.identity, capacity: Mebibytes(100_000), free: Mebibytes(free), canClone: true, binned: Mebibytes(9))
        ]
        let session = try #require(storage.scene.state.servers[PoolScene.one]?.session)

        storage.scene.apply(.serverFacts(server: PoolScene.one, session: session, facts), by: .server(PoolScene.one))

        #expect(storage.scene.state.storageJobs.isEmpty)
    }

    @Test("a restore counts in the limit, and one entry is restored only once")
    func limitsRestores() throws {
        var storage = try StorageScene()
        func restore(_ name: String, _ size: Int) throws -> PoolRefusalType? {
            refusal(storage.scene.apply(.createVolume(try StorageScene.volume(name, .restored(entry: "7-1-web", size: Mebibytes(size))))))
        }

        #expect(try [restore("large", 300_000), restore("first", 1), restore("second", 1)] == [.storageFull, nil, .volumeInUse])
    }

    @Test("the path of a shared repository does not become a second repository")
    func refusesMountPoint() throws {
        var storage = try StorageScene(servers: 2)

        #expect(
            refusal(storage.scene.apply(.addRepository(try StorageScene.repository("again", server: PoolScene.two))))
                == .repositoryNameTaken)
    }
}
