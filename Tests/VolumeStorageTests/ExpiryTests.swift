import AgentPorts
import Foundation
import Glibc
import PoolModel
import Synchronization
import Testing

@testable import VolumeStorage

/// The pool's time. It is years away from the clocks of the server and of the storage.
private final class PoolClock: Sendable {
    private let state: Mutex<(time: PoolTime, isProven: Bool)>

    init(years: Int64) { state = Mutex((PoolTime(ofFile: Int64(time(nil)) + years * 365 * 86_400), true)) }

    func pass(hours: Int) { state.withLock { $0.time = $0.time + .seconds(hours * 3_600) } }
    func prove(_ isProven: Bool) { state.withLock { $0.isProven = isProven } }

    func connect(_ settings: inout VolumeStorageSettings) {
        settings.now = { self.state.withLock { $0.time } }
        settings.provenNow = { self.state.withLock { $0.isProven ? $0.time : nil } }
    }
}

@Suite("Only the pool's time ends anything", .serialized)
struct ExpiryTests {
    @Test("the bin keeps a disk for a day of the pool's time, and while that time is not proven", arguments: RepositoryKind.allCases)
    func keepsBin(kind: RepositoryKind) async throws {
        let clock = PoolClock(years: -3)
        let world = try await EngineWorld(kind, clock.connect)
        await world.perform(.create(world.volume("web"), size: Mebibytes(4)), 5)
        await world.perform(.delete(world.volume("web")), 6)
        func count(afterHours hours: Int, isProven: Bool = true) throws -> Int {
            clock.pass(hours: hours)
            clock.prove(isProven)
            try world.engine.expire()
            return try world.engine.bin().count
        }

        #expect(try count(afterHours: 23) == 1)
        #expect(try count(afterHours: 2, isProven: false) == 1)
        #expect(try count(afterHours: 0) == 0)
    }

    @Test("the expiry follows as soon as the time is proven, and not an hour later", .timeLimit(.minutes(2)))
    func expiresSoon() async throws {
        let clock = PoolClock(years: 3)
        let scene = try await Scene(PretendedImages(), at: nil, clock.connect)
        await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(1)), attempt(5))
        await scene.perform(.delete(scene.volume("disks/web.img")), attempt(6))
        clock.pass(hours: 25)
        clock.prove(false)
        while await scene.storage.sightings(of: [scene.place]).isEmpty { try Task.checkCancellation() }

        clock.prove(true)

        while exists(scene.path(".bin/7-1-web")) {
            try Task.checkCancellation()
            _ = await scene.storage.sightings(of: [scene.place])
        }
    }

    @Test("an entry of release 0.1.0 has no stamp in a folder, and gets a whole day", arguments: [-3, 3] as [Int64])
    func stampsFormerEntry(years: Int64) async throws {
        let clock = PoolClock(years: years)
        let scene = try await Scene(PretendedImages(), at: nil, clock.connect)
        let engine = scene.storage.engine(for: scene.place)
        await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(1)), attempt(5))
        rename(scene.path("disks/web.img"), scene.path(".bin/7-1-web"))
        rename(scene.path("disks/.web.img.json"), scene.path(".bin/7-1-web.json"))

        var counts: [Int] = []
        for hours in [0, 23, 2] {
            clock.pass(hours: hours)
            try engine.expire()
            counts.append(try engine.bin().count)
        }

        #expect(counts == [1, 1, 0])
    }

    @Test("a forgotten draft goes after a week of the pool's time", arguments: [RepositoryKind.folder, .san, .ceph], [-3, 3] as [Int64])
    func endsDraft(kind: RepositoryKind, years: Int64) async throws {
        let clock = PoolClock(years: years)
        let world = try await EngineWorld(kind, clock.connect)
        let file = world.volume("web").file
        _ = try world.engine.makeDraft(file, as: attempt(5), bytes: 4 << 20, sharing: nil)
        try world.engine.deactivate(DraftName(file, attempt(5)).text)
        func hasDraft(afterDays days: Int) throws -> Bool {
            clock.pass(hours: days * 24)
            try world.engine.expire()
            if let san = world.engine as? SANEngine { return try !san.ownGroup().drafts.isEmpty }
            if let ceph = world.engine as? CephEngine { return try ceph.connection.client().images.names().contains(".web-5-1.draft") }
            return exists(world.place.path(of: "disks/.web-5-1.draft"))
        }

        #expect(try [0, 6, 3].map(hasDraft) == [true, true, false])
    }

    @Test("a proven time that is behind stamps nothing in a folder")
    func stampsWithPresentTime() async throws {
        let clock = PoolClock(years: 3)
        let scene = try await Scene(PretendedImages(), at: nil, clock.connect)
        let engine: any StorageEngine = scene.storage.engine(for: scene.place)
        await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(1)), attempt(5))
        rename(scene.path("disks/web.img"), scene.path(".bin/7-1-web"))
        rename(scene.path("disks/.web.img.json"), scene.path(".bin/7-1-web.json"))
        _ = try engine.makeDraft("disks/mail", as: attempt(6), bytes: 1 << 20, sharing: nil)

        try engine.expire(at: engine.settings.now() + .seconds(-30 * 86_400))
        try engine.expire()

        #expect(exists(scene.path(".bin/7-1-web")) && exists(scene.path("disks/.mail-6-1.draft")))
    }

    @Test("a base stays for 40 days of the pool's time", arguments: [RepositoryKind.folder, .thinPool, .ceph])
    func endsBase(kind: RepositoryKind) async throws {
        let clock = PoolClock(years: 3)
        let world = try await EngineWorld(kind, clock.connect)
        let web = world.volume("web")
        await world.perform(.create(web, size: Mebibytes(4)), 5)
        let request = StillRequest(token: "ab", isInUse: false, holdsGuest: false, allowedDiskPaths: [], deltas: nil)
        if kind == .folder {
            mkdir(world.place.path(of: ".bases"), 0o700)
            write("base", to: world.place.path(of: ".bases/web"))
        } else {
            let image = try #require(try world.engine.stillDisk(of: web, request))
            try image.take()
            try image.finish()
            try image.keep([0], bytes: 4 << 20)
            try image.release()
        }
        func hasBase(afterDays days: Int) throws -> Bool {
            clock.pass(hours: days * 24)
            try world.engine.expire()
            if let thin = world.engine as? ThinPoolEngine { return try thin.lvm.volumes().count == 2 }
            if let ceph = world.engine as? CephEngine { return try !ceph.connection.client().images.snapshots(of: "web").isEmpty }
            return exists(world.place.path(of: ".bases/web"))
        }

        #expect(try [0, 39, 2].map(hasBase) == [true, true, false])
    }
}
