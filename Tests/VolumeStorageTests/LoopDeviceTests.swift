import SystemBasics
import AgentPorts
import DiskImages
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

/// A plain loop device, as an operator or the script of Xen makes it.
final class AttachedDisk {
    let device: String

    init(_ path: String) throws { device = try Self.losetup("--find", "--show", path) }

    deinit { _ = try? Self.losetup("--detach", device) }

    /// The size that a guest sees, in MiB.
    var mebibytes: Int? {
        let sectors = read("/sys/block/\(device.dropFirst("/dev/".count))/size")?.trimmingCharacters(in: .whitespacesAndNewlines)
        return sectors.flatMap(Int.init).map { $0 / 2_048 }
    }

    private static func losetup(_ arguments: String...) throws -> String {
        var output: [UInt8] = []
        let end = try ChildProgram(path: "/sbin/losetup", arguments: arguments).run(within: .seconds(60), StopSign()) { output += $0 }
        guard end.status == 0 else { throw StorageStop.other("losetup: \(end.errors)") }
        return String(decoding: output, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
    }
}

@Suite("Disks of running machines", .enabled(if: SmallXFS.blockedReason == nil, "\(SmallXFS.blockedReason ?? "")"))
struct LoopDeviceTests {
    @Test("a guest sees the new size of its disk at once")
    func growsWithResize() async throws {
        let scene = try await Scene()
        await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(8)), attempt(5))
        let disk = try AttachedDisk(scene.path("disks/web.img"))

        await scene.perform(.resize(scene.volume("disks/web.img"), to: Mebibytes(24)), attempt(6))

        #expect(disk.mebibytes == 24)
    }

    @Test("a guest also sees the new size if another server made the disk larger")
    func growsWithLook() async throws {
        let (scene, other) = (try await Scene(), try await Scene())
        for scene in [scene, other] { await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(8)), attempt(5)) }
        let (disk, foreign) = (try AttachedDisk(scene.path("disks/web.img")), try AttachedDisk(other.path("disks/web.img")))
        for scene in [scene, other] { truncate(scene.path("disks/web.img"), 24 << 20) }

        _ = await scene.storage.sightings(of: [scene.place])

        #expect(disk.mebibytes == 24)
        #expect(foreign.mebibytes == 8)
    }
}
