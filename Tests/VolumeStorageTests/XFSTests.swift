import SystemBasics
import AgentPorts
import DiskImages
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

/// An XFS file system in a file. The kernel deletes it together with this object, or with this process.
///
/// The file system is unmounted at once. Only the open folder keeps it alive, so not even a killed test leaves a mount or a loop device.
final class SmallXFS: Sendable {
    /// The reason why this computer cannot run the tests. Nil if it can.
    static let blockedReason: String? = {
        do { _ = try SmallXFS() } catch { return "The tests on XFS need root, loop devices and the package xfsprogs: \(error)." }
        return nil
    }()

    private let folder: TemporaryFolder
    private let isMounted: Bool
    private let descriptor: Int32
    /// The folder, also for other processes.
    var path: String { isMounted ? folder.path + "/point" : "/proc/\(getpid())/fd/\(descriptor)" }

    /// - Parameter isMounted: whether it stays mounted as long as this object exists. A sandbox gets only files of mounted file systems.
    init(isMounted: Bool = false) throws {
        folder = try TemporaryFolder()
        let (image, point) = (folder.path + "/image", folder.path + "/point")
        try FileManager.default.createDirectory(atPath: point, withIntermediateDirectories: false)
        write("", to: image)
        truncate(image, 320 << 20)
        try Self.run("/sbin/mkfs.xfs", "-q", image)
        try Self.run("/bin/mount", "-o", "loop", image, point)
        unlink(image)
        self.isMounted = isMounted
        descriptor = open(point, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if !isMounted { try Self.run("/bin/umount", "-l", point) }
    }

    deinit {
        if isMounted { try? Self.run("/bin/umount", "-l", path) }
        close(descriptor)
    }

    static func run(_ program: String, _ arguments: String...) throws {
        let end = try ChildProgram(path: program, arguments: arguments).run(within: .seconds(60), StopSign()) { _ in }
        guard end.status == 0 else { throw StorageStop.other("\(program): \(end.errors)") }
    }
}

@Suite("Repositories on XFS", .enabled(if: SmallXFS.blockedReason == nil, "\(SmallXFS.blockedReason ?? "")"))
struct XFSTests {
    /// Writes a file without holes.
    private func fill(_ path: String, mebibytes: Int) throws {
        let file = OpenFile(descriptor: open(path, O_RDWR | O_CREAT, 0o600), path: path)
        for part in 0..<mebibytes { try file.write([UInt8](repeating: UInt8(part % 250 + 1), count: 1 << 20), at: Int64(part) << 20) }
    }

    @Test("a clone shares all blocks of its original, so it takes no space")
    func clonesDisk() async throws {
        let disk = try SmallXFS()
        let scene = try await Scene(at: disk.path)
        try fill(scene.path("disks/old.img"), mebibytes: 100)
        let before = await scene.storage.sightings(of: [scene.place])

        // Three copies would need more space than there is.
        for number in UInt64(5)...7 {
            let copy = StorageOperation.copy(scene.volume("disks/\(number).img"), from: scene.volume("disks/old.img"), size: Mebibytes(120))
            #expect(await scene.perform(copy, attempt(number)) == .done(StorageFindings(size: Mebibytes(120))))
        }

        #expect(before.map(\.canClone) == [true])
        let old = try Data(contentsOf: URL(filePath: scene.path("disks/old.img")), options: .alwaysMapped)
        let new = try Data(contentsOf: URL(filePath: scene.path("disks/7.img")), options: .alwaysMapped)
        #expect(new.count == 120 << 20 && new.prefix(old.count) == old)
    }

    /// Makes an image of a raw disk with qemu-img, and imports it several times. Each result must have the content of the raw disk.
    private func importImage(of raw: String, as format: String, _ options: String, on disk: SmallXFS, times: Int) async throws {
        let (tool, image) = (DiskImageTool(), disk.path + "/image")
        try SmallXFS.run("/usr/bin/qemu-img", "convert", "-f", "raw", "-O", format, "-o", options, raw, image)
        let member = try #require(try await tool.inspect(image, name: "upload").members.first)
        for number in 1...times {
            try await tool.convert(member, of: image, to: "\(disk.path)/\(number)") { _ in }
            try SmallXFS.run("/usr/bin/qemu-img", "compare", "-f", "raw", "-F", "raw", raw, "\(disk.path)/\(number)")
        }
    }

    @Test(
        "an imported disk shares the blocks of its image, so it takes no space", arguments: [("qcow2", "compat=1.1"), ("vmdk", "compat6")])
    func sharesImage(format: String, options: String) async throws {
        let (disk, folder) = (try SmallXFS(isMounted: true), try TemporaryFolder())
        let raw = folder.path + "/raw"
        try fill(raw, mebibytes: 80)
        try OpenFile(descriptor: open(raw, O_RDWR), path: raw).write([UInt8](repeating: 7, count: 1 << 20), at: 99 << 20)

        // The image and three copies would need more space than there is.
        try await importImage(of: raw, as: format, options, on: disk, times: 3)
    }

    @Test(
        "an image is converted if it is compressed, or if its data ends within a block",
        arguments: [("vmdk", "subformat=streamOptimized"), ("qcow2", "compat=1.1"), ("qcow2", "cluster_size=512")])
    func convertsImage(format: String, options: String) async throws {
        let (disk, folder) = (try SmallXFS(isMounted: true), try TemporaryFolder())
        let raw = folder.path + "/raw"
        try fill(raw, mebibytes: 1)
        try OpenFile(descriptor: open(raw, O_RDWR), path: raw).write([UInt8](repeating: 7, count: 512), at: 2 << 20)

        try await importImage(of: raw, as: format, options, on: disk, times: 1)
    }

    @Test("a temporary snapshot gets its store in a local repository, if the system's file system has less room")
    func findsRoomForStore() async throws {
        let system = try SmallXFS()
        let disk = try SmallXFS()
        defer { withExtendedLifetime((system, disk)) {} }
        try fill(system.path + "/logs", mebibytes: 150)
        let scene = try await Scene(at: disk.path) { settings in
            settings.captureFolder = system.path + "/captures"
            settings.lookTime = .seconds(120)
        }
        let original = try OpenFolder.local(system.path).makeNameless()
        try original.setLength(1 << 30)
        #expect(throws: StorageStop.self) { try scene.storage.moments.stores.make(for: original) }

        _ = await scene.storage.sightings(of: [scene.place])
        let store = try scene.storage.moments.stores.make(for: original)

        #expect(store.folder == disk.path)
        #expect(try store.file.status().allocatedBytes >= 32 << 20)
    }

    @Test("a copy that does not fit is refused, and leaves space for running machines")
    func refusesLargeCopy() async throws {
        let (disk, other) = (try SmallXFS(), try await Scene())
        let scene = try await Scene(at: disk.path)
        try fill(scene.path("disks/full.img"), mebibytes: 200)
        try fill(other.path("disks/old.img"), mebibytes: 100)

        let result = await scene.perform(
            .copy(scene.volume("disks/new.img"), from: other.volume("disks/old.img"), size: Mebibytes(100)), attempt(5))

        #expect(result.cause?.contains("must stay free for running machines") == true)
        #expect(scene.names() == ["full.img"])
    }

    @Test("if the disk becomes full, the work ends with a clear error and leaves no draft")
    func endsOnFullDisk() async throws {
        let disk = try SmallXFS()
        let images = PretendedImages { path throws(VolumeError) in
            let file = OpenFile(descriptor: open(path, O_RDWR | O_CREAT, 0o600), path: path)
            do throws(StorageStop) {
                for part in 0..<400 { try file.write([UInt8](repeating: 1, count: 1 << 20), at: Int64(part) << 20) }
            } catch { throw error.failure }
        }
        let scene = try await Scene(images, at: disk.path)
        write("package", to: scene.path("packages/small.qcow2"))
        let member = PackageMember(name: "small", format: .qcow2, length: 7, size: Mebibytes(400))

        let result = await scene.perform(
            .importDisk(scene.volume("disks/new.img"), from: scene.volume("packages/small.qcow2"), member: member), attempt(5))

        #expect(result.cause?.contains("Delete unused disks") == true)
        #expect(scene.names() == [])
        #expect(await scene.perform(.create(scene.volume("disks/next.img"), size: Mebibytes(1)), attempt(6)).cause == nil)
    }

    @Test("a deleted disk stays in the bin until its time is over, also if the repository is nearly full")
    func keepsBin() async throws {
        let disk = try SmallXFS()
        let scene = try await Scene(at: disk.path)
        let engine = scene.storage.engine(for: scene.place)
        await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(1)), attempt(5))
        await scene.perform(.delete(scene.volume("disks/web.img")), attempt(6))

        try fill(scene.path("disks/large.img"), mebibytes: 200)
        try engine.expire()

        #expect(scene.names(".bin") == ["7-1-web", "7-1-web.json"])
    }

    @Test("a new agent sees a full repository, and a deletion there loses nothing before the bin is emptied", arguments: [true, false])
    func survivesFullDisk(hasRoomInBin: Bool) async throws {
        let disk = try SmallXFS()
        var scene = try await Scene(at: disk.path)
        await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(40)), attempt(5))
        if hasRoomInBin { mkdir(scene.path(".bin"), 0o700) }
        try fill(scene.path("disks/web.img"), mebibytes: 40)
        #expect(throws: StorageStop.self) { try fill(scene.path("large"), mebibytes: 400) }
        for number in 0..<2_000 { write(String(repeating: "x", count: 4_096), to: scene.path("small\(number)")) }
        scene.storage = Scene.storage()

        let full = await scene.storage.sightings(of: [scene.place])
        let deleted = await scene.perform(.delete(scene.volume("disks/web.img")), attempt(6))
        #expect(exists(scene.path(deleted.cause == nil ? ".bin/7-1-web" : "disks/web.img")))
        guard hasRoomInBin else {
            await scene.perform(.move(.discard(scene.volume("disks/web.img"))), attempt(7))
            #expect(!exists(scene.path("disks/web.img")))
            return
        }
        let emptied = await scene.perform(.emptyBin(scene.place), attempt(7))

        #expect(full.map(\.free) == [.zero])
        #expect(deleted == .done(StorageFindings()) && emptied.cause == nil)
        #expect(scene.names() == [] && scene.names(".bin") == [])
    }
}
