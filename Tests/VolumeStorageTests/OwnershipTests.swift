import AgentPorts
import Foundation
import Glibc
import PoolModel
import ServerEnvironment
import Testing

@testable import VolumeStorage

/// A test with a kind runs on each engine.
@Suite("The owners of files and repositories")
struct OwnershipTests {
    @Test("a foreign file is neither replaced, enlarged nor deleted, until it is adopted", arguments: RepositoryKind.allCases)
    func keepsForeignFile(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        let volume = world.volume("ledger")
        try world.plant("ledger")

        #expect(await world.perform(.create(volume, size: Mebibytes(4)), 5).cause != nil)
        #expect(await world.perform(.resize(volume, to: Mebibytes(8)), 6).cause != nil)
        #expect(await world.perform(.delete(volume), 7) == .done(StorageFindings(isFileKept: true)))
        #expect(try world.text(of: "ledger") == "PRECIOUS")
        await world.perform(.adopt(volume), 8)
        #expect(await world.perform(.delete(volume), 9) == .done(StorageFindings()))
        #expect(try world.engine.missing(among: [volume.file]) == [volume.file])
    }

    @Test("a task that finds a foreign file after a crash leaves no draft", arguments: RepositoryKind.allCases)
    func leavesNoDraft(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        _ = try world.storage.engine(for: world.place).makeDraft(world.volume("web").file, as: attempt(5), bytes: 1, sharing: nil)
        try world.plant("web")

        #expect(await world.perform(.create(world.volume("web"), size: Mebibytes(4)), 5, 2).cause != nil)
        // An engine does not list its drafts. But on shared block storage each one has a device.
        var names = try world.engine.activeFiles()
        if let thin = world.fixture as? ThinPoolFixture { names = thin.lvm.volumes }
        if kind.hasFiles { names = try FileManager.default.contentsOfDirectory(atPath: world.place.path(of: "disks")) }
        #expect(names == ["web"])
    }

    @Test("a recovered pool does not take the work of a lost task with the same number for its own", arguments: RepositoryKind.allCases)
    func tellsHistoriesApart(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        await world.perform(.create(world.volume("web", number: 1), size: Mebibytes(4)), 5)

        #expect(await world.perform(.create(world.volume("web", number: 2), size: Mebibytes(4)), 5).cause != nil)
    }

    @Test("another pool sees a repository only after a takeover, and the first one then loses it", arguments: RepositoryKind.allCases)
    func hasOneOwner(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        for (number, name) in [(UInt64(1), "web"), (2, "old")] {
            await world.perform(.create(world.volume(name, number: number), size: Mebibytes(4)), 5)
        }
        await world.perform(.delete(world.volume("old", number: 2)), 6)

        #expect(await world.perform(.prepare(world.place), 1, by: world.other).cause != nil)
        #expect(await world.other.sightings(of: [world.place]).isEmpty)
        #expect(
            await world.perform(.takeOver(world.place, isKnown: false), 2, by: world.other)
                == .done(StorageFindings(identity: Scene.identity)))
        #expect(await world.storage.sightings(of: [world.place]).isEmpty)
        #expect(await world.perform(.delete(world.volume("web")), 7).cause != nil)
        #expect(await world.perform(.delete(world.volume("web")), 7, by: world.other) == .done(StorageFindings(isFileKept: true)))
        #expect(try await world.other.bin(of: world.place).map(\.entry) == ["7-2-web"])
    }

    @Test("no pool takes a repository over while its owner writes beats there", arguments: [true, false])
    func waitsForOwner(isAlive: Bool) async throws {
        let world = try await EngineWorld(.folder)
        let slots = world.place.path(of: SlotVolume.name)
        try Data("beat 1".utf8).write(to: URL(fileURLWithPath: slots))
        let other = world.fixture.storage(pool: 9) { settings in
            settings.waitForBeats = {
                if isAlive { _ = FileManager.default.createFile(atPath: slots, contents: Data("beat \(UUID())".utf8)) }
            }
        }

        let result = await world.perform(.takeOver(world.place, isKnown: false), 2, by: other)

        #expect((result.cause != nil) == isAlive)
        #expect(await world.storage.sightings(of: [world.place]).isEmpty != isAlive)
    }

    @Test("a deleted disk comes back with its data, once", arguments: RepositoryKind.allCases)
    func restores(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        try world.plant("web")
        await world.perform(.adopt(world.volume("web")), 5)
        await world.perform(.delete(world.volume("web")), 6)

        for number in 1...2 {
            #expect(await world.perform(.restore(world.volume("back", number: 2), entry: "7-1-web"), 7, number).cause == nil)
        }

        #expect(try world.text(of: "back") == "PRECIOUS")
        for entry in ["7-1-web", "../disks/back", ""] {
            #expect(await world.perform(.restore(world.volume("more", number: 3), entry: entry), 8).cause != nil)
        }
    }

    @Test("descriptions are read back as they were stored", arguments: RepositoryKind.allCases)
    func keepsDescriptions(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)

        try await world.storage.store(["a.cfg": "one", "b.cfg": "two"], in: world.place)
        try await world.storage.store(["a.cfg": nil, "c.cfg": "three"], in: world.place)

        #expect(try await world.storage.descriptions(in: world.place) == ["b.cfg": "two", "c.cfg": "three"])
        #expect(try await world.storage.files(in: world.place).isEmpty)
    }

    @Test("a thin pool keeps its former descriptions if a write was torn")
    func survivesTornDescriptions() async throws {
        let world = try await EngineWorld(.thinPool)
        try await world.storage.store(["a.cfg": "first"], in: world.place)

        // The next change begins with the second half.
        let path = "\(world.storage.settings.devices)/vg0/\(DescriptionVolume.name)"
        try OpenFile(descriptor: open(path, O_RDWR), path: path).write([1], at: DescriptionVolume.bytes / 2 + 4_100)

        #expect(try await world.storage.descriptions(in: world.place) == ["a.cfg": "first"])
        try await world.storage.store(["a.cfg": "second"], in: world.place)
        #expect(try await world.storage.descriptions(in: world.place) == ["a.cfg": "second"])
    }

    @Test("foreign files in the bin stay")
    func keepsForeignBin() async throws {
        let scene = try await Scene { $0.binTime = .zero }
        for name in ["mine", "mine.json"] { write("PRECIOUS", to: scene.path(".bin/\(name)")) }

        try scene.storage.engine(for: scene.place).expire()
        await scene.perform(.emptyBin(scene.place), attempt(5))

        #expect(scene.names(".bin") == ["mine", "mine.json"])
    }

    @Test("neither a mount point without its storage nor a folder in another pool's repository becomes a repository")
    func refusesFalseFolders() async throws {
        let (scene, system) = (try await Scene(), try TemporaryFolder())
        mkdir(system.path + "/etc", 0o700)
        write("nas:/ovs \(system.path) nfs defaults 0 0\n", to: system.path + "/etc/fstab")
        let storage = Scene.storage(pool: 9) { $0.mountTable = MountTable(root: system.path) }

        for path in [system.path, scene.path("disks")] {
            let place = RepositoryPlace(kind: .folder, location: path, identity: UniqueIdentifier(high: 8, low: 8))
            #expect(await storage.perform(.prepare(place), as: attempt(1), progress: { _ in }).cause != nil)
            #expect(!exists(path + "/.ovm-repository"))
        }
    }

    @Test("the files of an inner repository are not those of the outer one")
    func stopsAtInnerRepository() async throws {
        let scene = try await Scene()
        let inner = RepositoryPlace(kind: .folder, location: scene.path("iso"), identity: UniqueIdentifier(high: 8, low: 8))
        for name in [".ovm-repository", "live.img"] { write("", to: scene.path("disks/\(name)")) }

        #expect(try await scene.storage.files(in: scene.place).isEmpty)
        #expect(await scene.perform(.prepare(inner), attempt(5)).cause != nil)
    }

    @Test("the file of an earlier disk with the same name is not copied", arguments: RepositoryKind.allCases)
    func refusesOutdatedFile(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        await world.perform(.create(world.volume("web"), size: Mebibytes(4)), 5)

        #expect(
            await world.perform(.copy(world.volume("copy", number: 3), from: world.volume("web", number: 2), size: Mebibytes(4)), 6).cause
                != nil)
    }

    @Test("a snapshot that was interrupted makes all its clones again", arguments: RepositoryKind.allCases)
    func repeatsSnapshot(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        for name in ["a", "b"] { try world.plant(name) }
        let clones = [(UInt64(2), "a"), (3, "b")].map { number, name in
            VolumeClone(world.volume("\(name)2", number: number), of: world.volume(name), size: Mebibytes(4), isInUse: false)
        }
        // The first attempt has named only the second clone.
        await world.perform(.snapshot([clones[1]]), 5, 1)
        for name in ["a", "b"] { try world.put("later", into: name) }

        #expect(await world.perform(.snapshot(clones), 5, 2).cause == nil)
        try world.put("latest", into: "b")
        #expect(await world.perform(.snapshot([clones[1]]), 5, 3).cause == nil)

        #expect(try [world.text(of: "a2"), world.text(of: "b2")] == ["later", "later"])
    }

    @Test("a clone that has disappeared is not made again from a later moment", arguments: RepositoryKind.allCases)
    func missesClone(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        for name in ["a", "b"] { try world.plant(name) }
        var clones = [(UInt64(2), "a"), (3, "b")].map { number, name in
            VolumeClone(world.volume("\(name)2", number: number), of: world.volume(name), size: Mebibytes(4), isInUse: false)
        }
        #expect(await world.perform(.snapshot(clones), 5, 1).cause == nil)
        clones[1].wasMade = true
        #expect(await world.perform(.snapshot([clones[1]]), 5, 2).cause == nil)

        #expect(await world.perform(.delete(clones[1].place), 6, 1).cause == nil)

        #expect(await world.perform(.snapshot([clones[1]]), 5, 3).cause != nil)
    }
}
