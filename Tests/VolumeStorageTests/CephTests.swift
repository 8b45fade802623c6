import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("Repositories in Ceph", .serialized)
struct CephTests {
    private let piece = PieceSet.pieceBytes

    /// Two servers, and a disk of three pieces.
    private struct World {
        let fixture: CephFixture
        let first: VolumeStorage
        let second: VolumeStorage
        let web: VolumePlace

        init() async throws {
            let fixture = try await CephFixture()
            self.fixture = fixture
            first = fixture.storage(pool: 4)
            second = fixture.storage(pool: 4, on: ServerID(2))
            web = VolumePlace(repository: fixture.place, file: "web", label: label(1))
            _ = await first.perform(.prepare(fixture.place), as: attempt(1), progress: { _ in })
            _ = await first.perform(.create(web, size: Mebibytes(12)), as: attempt(2), progress: { _ in })
        }

        /// Returns the path of the device.
        func activate(on storage: VolumeStorage, for use: VolumeUse) async throws -> String {
            try await storage.activate(web, for: use)
            return try storage.engine(for: fixture.place).open("web").path
        }
    }

    @Test("a cluster that is named by its port of version 1 gets encrypted devices")
    func encrypts() async throws {
        let world = try await World()
        _ = try await world.activate(on: world.first, for: .start)
        let connection = CephConnection(location: world.fixture.place.location, world.first.settings)
        connection.remember(world.fixture.source)

        let request = try await StorageThreads().run { (_) throws(StorageStop) -> String in
            try connection.probeEncryption()
            return try connection.client().login.kernelRequest
        }

        #expect(request.hasSuffix(",ms_mode=prefer-secure"))
        #expect(try connection.attachments.device("web") != nil && connection.encryption() == .encrypted)
    }

    @Test(
        "a cluster that cannot encrypt works, and is reported as unencrypted",
        arguments: [
            // Its OSD has only version 1.
            (#"(0, forward()[1].replace(b'"v2"', b'"v1"')) if b"osd dump" in request else forward()"#, false),
            // A firewall closes the port of version 2.
            (#"(110, b"") if b"[v2:" in request else forward()"#, false),
            // It allows only the mode `crc`.
            (#"(110, b"") if b'"secure"' in request else forward()"#, true),
        ])
    func worksUnencrypted(answer: String, isVersion2: Bool) async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let storage = fixture.storage(pool: 4, on: ServerID(1), client: fixture.client(answering: answer))
        let connection = CephConnection(location: fixture.place.location, storage.settings)
        connection.remember(fixture.source)

        let client = try await StorageThreads().run { (_) throws(StorageStop) -> CephClient in
            try connection.probeEncryption()
            _ = try connection.client().images.names()
            return try connection.client()
        }

        #expect(client.login.isVersion2 == isVersion2 && connection.encryption() == .unencrypted)
    }

    private func send(_ byte: UInt8, at offset: Int64 = 0, to path: String) throws {
        let file = try OpenFile.device(at: path, writable: true)
        try file.write([UInt8](repeating: byte, count: 4_096), at: offset)
        try file.sync()
    }

    @Test("a migration bars nobody, a start bars the former writer, and that server can start the machine again")
    func barsFormerWriter() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        let old = try await world.activate(on: world.first, for: .start)
        _ = try await world.activate(on: world.second, for: .migrationTarget)
        try send(1, to: old)

        let new = try await world.activate(on: world.second, for: .start)
        try send(2, to: new)

        #expect(throws: StorageStop.self) { try send(3, to: old) }
        await #expect(throws: VolumeError.self) { try await world.first.activate(world.web, for: .reboot) }
        try await world.second.activate(world.web, for: .reboot)
        let again = try await world.activate(on: world.first, for: .migrationTarget)
        let found = try OpenFile.device(at: again, writable: false).read(limit: 1)
        #expect(found == [2])
    }

    /// The disk after the pool has fenced the first server.
    private func afterFence(_ place: VolumePlace, isInUse: Bool = false) -> VolumePlace {
        var later = place
        later.writers.asOf = LogIndex(10)
        later.writers.lost = [ServerID(1)]
        later.writers.isInUse = isInUse
        return later
    }

    @Test("each use of a disk first bars the writer of a fenced server")
    func barsBeforeEachUse() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        let web = afterFence(world.web)
        let size = Mebibytes(12)
        let scene = try await Scene()
        func other(_ number: UInt64) -> VolumePlace { VolumePlace(repository: web.repository, file: "v\(number)", label: label(number)) }
        let operations: [StorageOperation?] = [
            .copy(other(2), from: web, size: size), .snapshot([VolumeClone(other(3), of: web, size: size, isInUse: false)]),
            .copy(scene.volume("disks/moved.img"), from: web, size: size), nil, .resize(web, to: size), .delete(web),
        ]
        for (index, operation) in operations.enumerated() {
            let old = try await world.activate(on: world.first, for: .migrationTarget)
            try send(1, to: old)

            if let operation {
                let cause = await world.second.perform(operation, as: attempt(UInt64(index) + 5), progress: { _ in }).cause
                #expect(cause == nil, "use \(index)")
            } else {
                await (try world.second.capture(CaptureRequest(disks: [.volume(web)], isRunning: false))).end(.release)
            }

            #expect(throws: StorageStop.self, "use \(index)") { try send(2, to: old) }
        }
    }

    @Test("a copy out of Ceph succeeds, although the time of a simulated device moves meanwhile")
    func copiesWhileTimeMoves() async throws {
        let world = try await World()
        let scene = try await Scene()
        defer { withExtendedLifetime((world, scene)) {} }
        let path = try await world.activate(on: world.first, for: .start)
        try send(1, to: path)
        let device = try OpenFile.device(at: path, writable: false)
        let copy = StorageOperation.copy(scene.volume("disks/slow.img"), from: world.web, size: Mebibytes(12))

        let result = await world.first.perform(copy, as: attempt(5)) { _ in
            do {
                let before = try device.changeTime()
                while try device.changeTime() == before {}
            } catch {
                Issue.record(error)
            }
        }

        #expect(result.cause == nil)
    }

    @Test("the start on a shared disk bars the fenced server, but no living one, and none that a later state has admitted")
    func barsOnlyLostSharer() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        let third = world.fixture.storage(pool: 4, on: ServerID(3))
        let fenced = try await world.activate(on: world.first, for: .migrationTarget)
        let living = try await world.activate(on: third, for: .migrationTarget)

        try await world.second.activate(afterFence(world.web, isInUse: true), for: .migrationTarget)

        #expect(throws: StorageStop.self) { try send(1, to: fenced) }
        try send(2, to: living)

        var later = world.web
        later.writers.asOf = LogIndex(11)
        try await world.first.activate(later, for: .migrationTarget)
        try await world.second.activate(afterFence(world.web), for: .read)
        try send(3, to: world.first.engine(for: world.fixture.place).open("web").path)
    }

    @Test("a writer of release 0.1.0 names no server, so it is barred only while no machine has the disk")
    func barsNamelessWriter() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        let old = try await world.activate(on: world.first, for: .start)
        let engine = try #require(world.first.engine(for: world.fixture.place) as? CephEngine)
        let device = try #require(try engine.connection.attachments.device("web"))
        try engine.connection.client().record(of: device.image).set(device.address, to: [])

        try await world.second.activate(afterFence(world.web, isInUse: true), for: .read)
        try send(1, to: old)
        try await world.second.activate(afterFence(world.web), for: .read)

        #expect(throws: StorageStop.self) { try send(2, to: old) }
    }

    @Test("a barred server gets no new device at a reboot, also when the image has no writer")
    func staysBarred() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        _ = try await world.activate(on: world.first, for: .start)
        _ = try await world.activate(on: world.second, for: .start)
        try world.second.engine(for: world.fixture.place).deactivate("web")

        await #expect(throws: VolumeError.self) { try await world.first.activate(world.web, for: .reboot) }
    }

    @Test("a new agent sees the repository while no monitor answers")
    func needsNoMonitor() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        let restarted = world.fixture.storage(pool: 4, on: ServerID(1), client: "/nonexistent")

        #expect(try restarted.engine(for: world.fixture.place).look()?.identity == world.fixture.place.identity)
    }

    @Test("the next agent bars the former writer, at whichever change a start was killed")
    func barsAfterKill() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        for step in ["blocklist", "removeKey", "setKey"] {
            let old = try await world.activate(on: world.first, for: .start)
            try send(1, to: old)
            let client = world.fixture.client(dyingAt: step)
            let dying = world.fixture.storage(pool: 4, on: ServerID(2), client: client)
            await #expect(throws: (any Error).self) { try await dying.activate(world.web, for: .start) }
            #expect(exists("\(client).marked"))

            let new = try await world.activate(on: world.second, for: .start)
            try send(2, to: new)

            #expect(throws: StorageStop.self, "\(step)") { try send(3, to: old) }
        }
    }

    @Test("a backup on another server reads only the changes, and no server deletes the capture of another one")
    func readsChanges() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        let path = try await world.activate(on: world.first, for: .start)
        let request = CaptureRequest(disks: [.volume(world.web)], isRunning: true, tracksChanges: true)
        var backup = PieceBackup()
        for offset in [0, 2 * piece] { try send(1, at: offset, to: path) }
        let full = try await world.first.capture(request)
        let firstPieces = try backup.update(from: full.images[0])
        await full.end(.keepAsBase)
        try send(2, at: 2 * piece, to: path)
        let expected = Data(try OpenFile.device(at: path, writable: false).read(limit: 12 << 20))

        let daily = try await world.second.capture(request)
        try send(3, at: 2 * piece, to: path)
        try world.first.moments.tidy(world.first.engine(for: world.fixture.place))
        let laterPieces = try backup.update(from: daily.images[0])
        await daily.end(.keepAsBase)
        // The writer is on another server, so the first base stays.
        let engine = try #require(world.first.engine(for: world.fixture.place) as? CephEngine)
        let makers = try engine.connection.client().images.snapshots(of: "web").compactMap { CephSnapshotName(text: $0)?.server }
        #expect(makers == ["1"])

        let isEqual = backup.equals(expected)
        #expect(firstPieces == [0, 2])
        #expect(laterPieces == [2])
        #expect(isEqual)
    }

    @Test("a clone needs no device, and the device of a volume goes after another server has deleted it")
    func leavesNoDevice() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }
        let engine = try #require(world.second.engine(for: world.fixture.place) as? CephEngine)
        let isCloned = try engine.cloneDraft("copy", as: attempt(3), of: world.web)
        let afterClone = try engine.activeFiles()
        try engine.activate("web", for: .read)

        _ = await world.first.perform(.delete(world.web), as: attempt(4), progress: { _ in })
        try engine.connection.tendBin()

        let afterDeletion = try engine.activeFiles()
        #expect(isCloned)
        #expect(afterClone.isEmpty)
        #expect(afterDeletion.isEmpty)
    }

    @Test("a trial names the location and the caveats, a wrong key and a wrong pool")
    func tries() async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let driver = fixture.storage(pool: 4).ceph
        func fault(_ change: (inout StorageSource) -> Void) -> ConnectionFault? {
            var source = fixture.source
            change(&source)
            do throws(ConnectionFailure) { _ = try driver.trial(of: source, at: nil) } catch { return error.fault }
            return nil
        }

        let offer = try driver.trial(of: fixture.source, at: nil)
        let faults = [
            fault { $0.secret = "AQAAAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAA==" }, fault { $0.secret = "a,ro" }, fault { $0.path = "no" },
        ]

        #expect(offer.location == fixture.place.location)
        #expect(offer.content == .free)
        #expect(offer.caveats == [.oneCopy, .unknownSpace])
        #expect(faults == [.denied, .denied, .notFound])
    }

    @Test("a trial and a scan name a key of the type aes256k")
    func namesKeyType() async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let driver = fixture.storage(pool: 4).ceph
        var source = fixture.source
        source.secret = "AgAAAAAAAAAAACAA" + String(repeating: "B", count: 42) + "A="
        let expected = ConnectionFailure(fault: .keyType, detail: "ceph-common")

        #expect(throws: expected) { try driver.trial(of: source, at: nil) }
        #expect(throws: expected) { try driver.scan(source) }
    }

    @Test("a trial recognises the pool's own repository, and its images have no time")
    func recognises() async throws {
        let world = try await World()
        defer { withExtendedLifetime(world) {} }

        let offer = try world.second.ceph.trial(of: world.fixture.source, at: nil)
        let files = try world.first.engine(for: world.fixture.place).survey().files

        #expect(offer.content == .thisPool)
        #expect(files.count == 1)
        #expect(files.first?.changed == nil)
    }

    @Test("no address that means a whole server is blocklisted")
    func keepsServers() {
        let addresses = ["10.0.0.1:0/7", "[fd00::1]:0/7", "10.0.0.1:0/0", "10.0.0.1", "-h/7"]

        let accepted = addresses.filter { CephWriters.isAddress($0) }

        #expect(accepted == ["10.0.0.1:0/7", "[fd00::1]:0/7"])
    }
}
