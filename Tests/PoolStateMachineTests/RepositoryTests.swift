import PoolModel
import PoolStateMachine
import Testing

@Suite("Repositories")
struct RepositoryTests {
    private static func message(_ outcome: CommandOutcome) -> Message {
        if case .refused(let refusal) = outcome { refusal.message } else { .empty }
    }

    @Test("a new repository is prepared by a server, and takes the identity that the storage has")
    func prepares() throws {
        var scene = try PoolScene()

        let task = try scene.task(scene.apply(.addRepository(try StorageScene.repository("main"))))
        let before = try #require(scene.state.repositories.values.first)
        scene.report(task, .done(StorageFindings(identity: StorageScene.identity)))

        let after = try #require(scene.state.repositories[before.id])
        #expect(before.job == task && before.id == RepositoryID(task.number))
        #expect(after.job == nil && after.place.identity == StorageScene.identity)
        #expect(scene.state.tasks[task]?.state == .done && scene.state.tasks[task]?.subject == .repository(before.id))
        #expect(scene.state.storageJobs.isEmpty && scene.state.inconsistency == nil)
    }

    @Test("storage that is a repository already, or that cannot be prepared, is not added a second time")
    func refusesSameStorage() throws {
        var pool = try StorageScene()

        let same = try pool.scene.task(pool.scene.apply(.addRepository(try StorageScene.repository("copy", at: "/mnt"))))
        pool.scene.report(same, .done(StorageFindings(identity: StorageScene.identity)))
        let broken = try pool.scene.task(pool.scene.apply(.addRepository(try StorageScene.repository("copy", at: "/mnt"))))
        pool.scene.report(broken, .failed(cause: .foreign("The folder does not exist. Create it first.")))

        #expect(pool.scene.state.repositories.count == 1)
        #expect(try pool.task(same).state == .failed && pool.task(same).cause.includes(.storageAlreadyInPool(repository: "main")))
        #expect(try pool.task(broken).cause == .foreign("The folder does not exist. Create it first."))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test(
        "a repository cannot be in the server's own system, and its place has only one spelling",
        arguments: [
            ("/", RepositoryKind.folder, false), ("/etc", .folder, false), ("/usr/lib/ovm", .folder, false), ("/var", .folder, false),
            ("OVS", .folder, false), ("/OVS/", .folder, false), ("/OVS/../etc", .folder, false), ("/OVS//a", .folder, false),
            ("/OVS/a", .folder, true), ("/etc2", .folder, true), ("/var/lib/images", .folder, true), ("vg0", .thinPool, false),
            ("vg0/", .thinPool, false), ("vg0/../sda", .thinPool, false), ("vg0/pool", .thinPool, true),
        ])
    func checksPlaces(location: String, kind: RepositoryKind, isAllowed: Bool) throws {
        var scene = try PoolScene()

        let outcome = scene.apply(.addRepository(try StorageScene.repository("main", at: location, kind: kind)))

        if isAllowed { _ = try scene.task(outcome) } else { expectRefused(outcome, .invalidValue) }
    }

    @Test("names are unique, and a repository can be renamed")
    func renames() throws {
        var pool = try StorageScene()
        let store = try #require(RepositoryName("store"))

        expectRefused(pool.scene.apply(.addRepository(try StorageScene.repository("main", at: "/mnt"))), .repositoryNameTaken)
        let main = RepositoryReference.named(try #require(RepositoryName("main")))
        #expect(pool.scene.apply(.repository(main, .rename(store))) == .done(.none))

        #expect(pool.scene.state.repositories[pool.main]?.name == store)
        expectRefused(pool.scene.apply(.repository(main, .remove)), .repositoryNotFound)
    }

    @Test("a repository is removed with its volumes, but not while a machine, a template or a job uses one")
    func removes() throws {
        var pool = try StorageScene()
        try pool.makeVolume("data")
        let web = try StorageScene.machine("web", disks: [MachineDisk("/repo/disks/data.img")])
        guard case .done(.machine(let machine)) = pool.scene.apply(.createMachine(web)) else { return #expect(Bool(false)) }
        let remove = PoolCommand.repository(.numbered(pool.main), .remove)

        let used = pool.scene.apply(remove)
        pool.scene.apply(.deleteMachine(machine))
        let task = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("more"))))
        let busy = pool.scene.apply(remove)
        pool.scene.report(task, .done(StorageFindings()))
        let done = pool.scene.apply(remove)

        expectRefused(used, .repositoryInUse)
        #expect(Self.message(used).includes(.repositoryUsedByMachine(vm: "web")))
        expectRefused(busy, .repositoryInUse)
        #expect(done == .done(.none) && pool.scene.state.repositories.isEmpty && pool.scene.state.volumes.isEmpty)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("lost storage can be removed: jobs that no server can do end with it")
    func removesLostStorage() throws {
        var pool = try StorageScene()
        pool.see(by: PoolScene.one, isSeen: false)
        let task = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("data"))))

        #expect(pool.scene.apply(.repository(.numbered(pool.main), .remove)) == .done(.none))

        #expect(try pool.task(task).state == .failed && pool.scene.state.storageJobs.isEmpty)
        #expect(pool.scene.state.volumes.isEmpty && pool.scene.state.inconsistency == nil)
    }

    @Test("an event warns once at 80 % and once at 90 %, and other changes of the free space are silent")
    func warnsOfFullness() throws {
        var pool = try StorageScene(servers: 2)
        let before = pool.scene.state.events.count

        for free in [50_000, 40_000, 19_000, 18_000, 9_000, 60_000] {
            for server in [PoolScene.one, PoolScene.two] { pool.see(by: server, free: free) }
        }

        let events = pool.scene.state.events.events.dropFirst(before)
        #expect(events.allSatisfy { $0.kind == PoolEventKind.repositoryFilling.rawValue })
        let codes: [Message] = [.repositoryIsFilling, .repositoryIsFilling, .repositoryHasSpaceAgain]
        #expect(events.map(\.message.code) == codes.map(\.code) && events.allSatisfy { $0.message["repository"] == .text("main") })
        #expect(events.map { $0.message["percent"] } == [.number(81), .number(91), .number(40)])
    }
}
