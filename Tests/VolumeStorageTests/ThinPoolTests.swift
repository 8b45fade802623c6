import Foundation
import PoolModel
import Testing

@testable import VolumeStorage

/// These tests check the command lines. This computer's kernel may have no LVM.
@Suite("Thin pools of LVM")
struct ThinPoolTests {
    private static let pool = UniqueIdentifier(high: 3, low: 4)

    private func storage(_ lvm: StandInLVM) async -> VolumeStorage {
        let storage = Scene.storage(PretendedImages(), lvm.settings)
        _ = await storage.perform(.prepare(lvm.place), as: attempt(1), progress: { _ in })
        return storage
    }

    private func perform(_ storage: VolumeStorage, _ operation: StorageOperation, _ attempt: StorageAttempt) async -> StorageOperationResult
    {
        await storage.perform(operation, as: attempt, progress: { _ in })
    }

    @Test("a disk is made as a draft, and then gets its name")
    func createsDisk() async throws {
        let lvm = try StandInLVM()
        let storage = await storage(lvm)
        let create = StorageOperation.create(lvm.volume("web"), size: Mebibytes(8))

        #expect(await perform(storage, create, attempt(5)) == .done(StorageFindings(size: Mebibytes(8))))
        #expect(await perform(storage, create, attempt(5, 2)) == .done(StorageFindings(size: Mebibytes(8))))

        #expect(
            lvm.changes == [
                "lvchange --addtag ovm-repository=\(Scene.identity) --addtag ovm-pool=\(Self.pool) vg0/thin",
                "lvcreate --yes --type thin --virtualsize 8388608b --name .web-5-1.draft --thinpool thin vg0",
                "lvchange --addtag ovm-pool=\(Self.pool) --addtag ovm-volume=\(label(1).identity) --addtag ovm-task=5 "
                    + "--addtag ovm-name=web --addtag ovm-kind=disk vg0/.web-5-1.draft",
                "lvrename vg0 .web-5-1.draft web",
            ])
        #expect(
            await storage.sightings(of: [lvm.place]) == [
                RepositorySighting(identity: Scene.identity, capacity: Mebibytes(1_024), free: Mebibytes(920), canClone: true)
            ])
    }

    @Test("a busy server does not lose sight of its thin pool, because LVM is slow then", .timeLimit(.minutes(5)))
    func remembersSighting() async throws {
        let lvm = try StandInLVM()
        let storage = Scene.storage {
            lvm.settings(&$0)
            $0.lookTime = .seconds(2)
            // A thin pool is silent after 5.5 times this time.
            $0.silenceTime = .milliseconds(200)
        }
        _ = await storage.perform(.prepare(lvm.place), as: attempt(1), progress: { _ in })
        // On a busy computer the first look can be slow too. It goes on, and a later call has its result.
        var usual = await storage.sightings(of: [lvm.place])
        while usual.isEmpty || !storage.silent(among: [lvm.place]).isEmpty {
            try Task.checkCancellation()
            usual = await storage.sightings(of: [lvm.place])
        }

        let (slow, silent) = await lvm.holding { (await storage.sightings(of: [lvm.place]), storage.silent(among: [lvm.place])) }

        #expect(usual.count == 1 && slow == usual && silent == [Scene.identity])
    }

    @Test("only the periodic look rests after a slow look, and work ends the rest")
    func restsAfterSlowLook() async throws {
        let lvm = try StandInLVM()
        let storage = Scene.storage {
            lvm.settings(&$0)
            $0.lookTime = .seconds(120)
        }
        _ = await perform(storage, .prepare(lvm.place), attempt(1))
        let usual = await storage.sightings(of: [lvm.place])
        storage.lookPace.noteLook(at: lvm.place, from: .zero, to: WorkWatch.now() + .seconds(3_600))
        write("1073741824||10.00|", to: lvm.folder.path + "/volumes/thin")

        let resting = await storage.recentSightings(of: [lvm.place])
        let fresh = await storage.sightings(of: [lvm.place])
        storage.lookPace.noteLook(at: lvm.place, from: .zero, to: WorkWatch.now() + .seconds(3_600))
        _ = await perform(storage, .prepare(lvm.place), attempt(2))
        let afterWork = await storage.recentSightings(of: [lvm.place])

        #expect(usual.count == 1 && resting == usual)
        #expect(fresh.isEmpty && afterWork == usual)
    }

    @Test("a copy is a thin snapshot, and can be larger")
    func clonesDisk() async throws {
        let lvm = try StandInLVM()
        let storage = await storage(lvm)
        _ = await perform(storage, .create(lvm.volume("web"), size: Mebibytes(4)), attempt(5))

        let result = await perform(storage, .copy(lvm.volume("copy"), from: lvm.volume("web"), size: Mebibytes(20)), attempt(6))

        #expect(result == .done(StorageFindings(size: Mebibytes(20))))
        #expect(
            lvm.changes.filter { !$0.hasPrefix("lvchange") }.suffix(3) == [
                "lvcreate --type thin --setactivationskip n --name .copy-6-1.draft vg0/web",
                "lvextend --size 20971520b vg0/.copy-6-1.draft", "lvrename vg0 .copy-6-1.draft copy",
            ])
    }

    @Test("a snapshot starts LVM five times for a disk, and a later attempt knows the clone by its note")
    func takesSnapshot() async throws {
        let lvm = try StandInLVM()
        let storage = await storage(lvm)
        _ = await perform(storage, .create(lvm.volume("web"), size: Mebibytes(4)), attempt(5))
        write("content", to: lvm.folder.path + "/vg0/web")
        write("", to: lvm.folder.path + "/log")
        let clone = VolumeClone(lvm.volume("moment", number: 2), of: lvm.volume("web"), size: Mebibytes(4), isInUse: false)

        let result = await perform(storage, .snapshot([clone]), attempt(6))
        let lines = (read(lvm.folder.path + "/log") ?? "").split(separator: "\n")
        let commands = lines.map { line in String(line.prefix { $0 != " " }) }
        let repeated = await perform(storage, .snapshot([clone]), attempt(6, 2))

        #expect(commands == ["lvs", "lvs", "lvcreate", "lvs", "lvrename"])
        #expect(result == .done(StorageFindings(size: Mebibytes(4))) && repeated == result)
        #expect(read(lvm.folder.path + "/vg0/moment") == "content")
    }

    @Test("a deleted disk stays in the bin, and an old task leaves a newer disk alone")
    func deletesDisk() async throws {
        let lvm = try StandInLVM()
        let storage = await storage(lvm)
        _ = await perform(storage, .create(lvm.volume("web"), size: Mebibytes(4)), attempt(5))

        #expect(await perform(storage, .delete(lvm.volume("web", number: 2)), attempt(4)) == .done(StorageFindings(isFileKept: true)))
        #expect(lvm.volumes == ["web"])
        #expect(await perform(storage, .delete(lvm.volume("web")), attempt(6)) == .done(StorageFindings()))
        #expect(lvm.volumes == [".bin-7-1-web"])
        try storage.engine(for: lvm.place).expire()
        #expect(lvm.volumes == [".bin-7-1-web"])

        var settings = VolumeStorageSettings()
        lvm.settings(&settings)
        settings.binTime = .zero
        try ThinPoolEngine(place: lvm.place, pool: Self.pool, settings: settings).expire()
        #expect(lvm.volumes == [])
    }

    @Test("a disk in a folder is copied to a thin pool")
    func copiesFromFolder() async throws {
        let lvm = try StandInLVM()
        var scene = try await Scene()
        scene.storage = await storage(lvm)
        write("content", to: scene.path("disks/old.img"))

        let copy = StorageOperation.copy(lvm.volume("new"), from: scene.volume("disks/old.img"), size: Mebibytes(4))

        #expect(await perform(scene.storage, copy, attempt(5)) == .done(StorageFindings(size: Mebibytes(4))))
        #expect(read(lvm.folder.path + "/vg0/new")?.hasPrefix("content") == true)
    }

    @Test("uploads need a folder, and names that LVM would refuse are refused at once")
    func refusesOthers() async throws {
        let lvm = try StandInLVM()
        let storage = await storage(lvm)

        #expect(
            await perform(storage, .receive(lvm.volume("iso"), kind: .iso, bytes: 1, nil), attempt(5)).cause?.contains("store only") == true
        )
        for name in ["snapshot1", "web_tdata", "--yes", "a/b", "a b", ""] {
            #expect(await perform(storage, .create(lvm.volume(name), size: Mebibytes(4)), attempt(6)).cause != nil, "\(name)")
        }
        #expect(lvm.volumes == [])
    }

    @Test("a thin pool that shows deleted data to new disks is refused")
    func refusesUnclearedPool() async throws {
        let lvm = try StandInLVM(clearsNewBlocks: false)

        let result = await perform(Scene.storage(PretendedImages(), lvm.settings), .prepare(lvm.place), attempt(1))

        #expect(result.cause?.contains("lvchange --zero y vg0/thin") == true)
    }

    @Test("a copy into a nearly full pool is refused")
    func refusesFullPool() async throws {
        let lvm = try StandInLVM(used: "96.00")
        var scene = try await Scene()
        scene.storage = await storage(lvm)
        write("content", to: scene.path("disks/old.img"))

        let copy = StorageOperation.copy(lvm.volume("new"), from: scene.volume("disks/old.img"), size: Mebibytes(4))

        #expect(await perform(scene.storage, copy, attempt(5)).cause?.contains("96 % full") == true)
        #expect(lvm.volumes == [])
    }
}
