import AgentPorts
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

/// A thin pool from before the refusal, on disks with sectors of 4 KiB. Loop devices are its volumes.
final class LargeSectorPool {
    let lvm: StandInLVM
    let storage: VolumeStorage
    private var devices: [OpenFile] = []

    init(_ images: PretendedImages = PretendedImages()) throws {
        let lvm = try StandInLVM()
        self.lvm = lvm
        storage = Scene.storage(images) { lvm.settings(&$0) }
        _ = try storage.engine(for: lvm.place).prepare(as: attempt(1))
    }

    static func enlargeSectors(of loop: OpenFile) throws {
        // LOOP_SET_BLOCK_SIZE.
        try #require(ioctl(loop.descriptor, 0x4C09, Int32(4_096)) == 0)
    }

    /// Writes a real table with one partition, in the sectors that the file or the device has.
    static func partition(_ path: String, as label: String) throws {
        let sfdisk = SANProgram(path: "/sbin/sfdisk", debianPackage: "fdisk")
        try sfdisk.output(["--no-reread", "--no-tell-kernel", path], input: "label: \(label)\n1MiB,2MiB\n", to: "partition \(path)")
    }

    /// Provides the device of 4 MiB that this job will get as its draft.
    func volume(_ name: String, for job: UInt64) throws -> VolumePlace {
        let file = try OpenFolder.local(lvm.folder.path).makeNameless()
        try file.setLength(4 << 20)
        let loop = try LoopDevices.attach(file)
        try Self.enlargeSectors(of: loop)
        devices.append(loop)
        symlink(loop.path, "\(lvm.folder.path)/vg0/\(DraftName(name, attempt(job)).text)")
        return lvm.volume(name, number: job)
    }

    /// A complete disk. With a label it has that kind of table.
    func disk(_ name: String, label: String?) async throws -> VolumePlace {
        let place = try volume(name, for: 2)
        try #require(await perform(.create(place, size: Mebibytes(4)), 2) == nil)
        if let label { try Self.partition("\(lvm.folder.path)/vg0/\(name)", as: label) }
        return place
    }

    /// Returns the cause of a failure.
    func perform(_ operation: StorageOperation, _ job: UInt64) async -> String? {
        await storage.perform(operation, as: attempt(job), progress: { _ in }).cause
    }
}

@Suite("Sectors of 4 KiB", .serialized)
struct SectorTests {
    private let size = Mebibytes(4)

    @Test("an empty LUN is refused and stays empty")
    func refusesLUN() throws {
        let fixture = try SANFixture()
        try LargeSectorPool.enlargeSectors(of: fixture.lun)

        let stop = #expect(throws: StorageStop.self) { try fixture.engine().prepare(as: attempt(1)) }

        #expect(stop?.failure.message.contains("(512e)") == true)
        #expect(try fixture.lun.read(limit: 8_192).allSatisfy { $0 == 0 })
    }

    @Test("a new thin pool is refused, and one that is a repository already is not")
    func refusesThinPool() throws {
        let lvm = try StandInLVM()
        let device = lvm.folder.path + "/sys/block/dm-1"
        for name in ["dm", "queue"] {
            try FileManager.default.createDirectory(atPath: "\(device)/\(name)", withIntermediateDirectories: true)
        }
        write("vg0-thin_tdata\n", to: device + "/dm/name")
        let storage = Scene.storage { settings in
            lvm.settings(&settings)
            settings.system = lvm.folder.path + "/sys"
        }
        func prepare(with bytes: Int) -> Bool {
            write("\(bytes)\n", to: device + "/queue/logical_block_size")
            return (try? storage.engine(for: lvm.place).prepare(as: attempt(1))) != nil
        }

        #expect([4_096, 512, 4_096].map(prepare) == [false, true, true])
    }

    @Test("no disk is copied to larger sectors")
    func refusesLargerSectors() async throws {
        let scene = try await Scene()
        let pool = try LargeSectorPool()
        let original = scene.volume("disks/web.img")
        await scene.perform(.create(original, size: size), attempt(2))

        let cause = await pool.perform(.copy(try pool.volume("web", for: 3), from: original, size: size), 3)

        #expect(cause?.contains("made for sectors of 512 bytes") == true)
        #expect(pool.lvm.volumes.isEmpty)
        withExtendedLifetime(scene) {}
    }

    @Test("a disk leaves larger sectors only without a table for them", arguments: ["gpt", "dos", nil])
    func leavesLargerSectors(label: String?) async throws {
        let scene = try await Scene()
        let pool = try LargeSectorPool()
        let original = try await pool.disk("web", label: label)

        let cause = await pool.perform(.copy(scene.volume("disks/web.img"), from: original, size: size), 3)

        #expect(cause?.contains("made for sectors of 4096 bytes") == (label == nil ? nil : true))
        #expect(scene.names().contains("web.img") == (label == nil))
    }

    @Test("an import keeps the sectors of its image")
    func refusesImport() async throws {
        let scene = try await Scene()
        let pool = try LargeSectorPool()
        write("image", to: scene.path("disks/package"))
        let member = PackageMember(name: "a", format: .raw, length: 4 << 20, size: size)

        let place = try pool.volume("web", for: 3)
        let cause = await pool.perform(.importDisk(place, from: scene.volume("disks/package"), member: member), 3)

        #expect(cause?.contains("made for sectors of 512 bytes") == true)
        withExtendedLifetime(scene) {}
    }

    @Test("a restored table must fit the sectors of its new place", arguments: ["gpt", "dos"])
    func judgesRestore(label: String) async throws {
        let pool = try LargeSectorPool()
        let place = try await pool.disk("web", label: label)
        let device = try OpenFile.device(at: pool.lvm.folder.path + "/vg0/web", writable: true)
        let file = try OpenFolder.local(pool.lvm.folder.path).make("file")
        func fits(recorded: Int? = nil) -> [Bool] {
            [file, device].map { (try? DiskSectors.requireRestored($0, from: recorded, as: place)) != nil }
        }

        try file.write(device.read(limit: 4 << 20))
        #expect(fits() == [false, true])
        #expect(fits(recorded: 4_096) == [false, true])
        // A guest can keep such a table on a disk with the usual sectors.
        #expect(fits(recorded: 512) == [true, true])

        try file.write([UInt8](repeating: 0, count: 4 << 20))
        try LargeSectorPool.partition(file.path, as: label)
        try device.write(file.read(limit: 4 << 20))
        #expect(fits() == [true, false])
        #expect(fits(recorded: 512) == [true, false])

        try file.write([UInt8](repeating: 0, count: 8_192))
        try device.write([UInt8](repeating: 0, count: 8_192))
        #expect([fits(), fits(recorded: 4_096), fits(recorded: 512)] == [[true, true], [true, true], [true, false]])
    }

    @Test("a capture has the sectors of its disk")
    func capturesSectors() async throws {
        let pool = try LargeSectorPool()
        _ = try await pool.disk("web", label: nil)
        let file = try OpenFolder.local(pool.lvm.folder.path).make("file")
        try file.setLength(4 << 20)
        let paths = ["vg0/web", "file"].map { "\(pool.lvm.folder.path)/\($0)" }

        let capture = try await pool.storage.capture(CaptureRequest(disks: paths.map { .path($0) }, isRunning: false))

        #expect(capture.images.map(\.sectorBytes) == [4_096, 512])
        await capture.end(.release)
    }
}
