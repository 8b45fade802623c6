import AgentPorts
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

private let piece = Int(PieceSet.pieceBytes)

/// Writes equal bytes into a file.
func put(_ byte: UInt8, count: Int = 512, at offset: Int, in path: String) throws {
    try OpenFile(descriptor: open(path, O_RDWR | O_CREAT, 0o600), path: path).write(Array(repeating: byte, count: count), at: Int64(offset))
}

func content(of path: String) throws -> Data { try Data(contentsOf: URL(filePath: path)) }

/// Backs up as restic does: it reads only the pieces with a new stamp.
struct PieceBackup {
    private var pieces: [Int: (stamp: Int64, bytes: Data)] = [:]
    private var length = 0

    /// - Returns: the pieces that were read.
    @discardableResult
    mutating func update(from image: any CapturedImage) throws -> [Int] {
        length = Int(image.bytes)
        pieces = pieces.filter { $0.key < image.stamps.count && image.stamps[$0.key] == $0.value.stamp }
        let wanted = image.stamps.indices.filter { image.stamps[$0] != 0 && pieces[$0] == nil }
        for index in wanted {
            var bytes = Data(count: piece)
            let count = try bytes.withUnsafeMutableBytes { try image.read(into: $0, at: Int64(index * piece)) }
            pieces[index] = (image.stamps[index], bytes.prefix(count))
        }
        try image.confirm()
        return wanted
    }

    func equals(_ expected: Data) -> Bool {
        var restored = Data()
        for index in 0..<PieceSet.count(in: Int64(length)) {
            restored += pieces[index]?.bytes ?? Data(count: min(piece, length - index * piece))
        }
        return restored == expected
    }
}

extension Scene {
    var disk: String { path("disks/web.img") }

    /// Makes the volume, with data in the pieces 0, 2 and 3.
    fileprivate func makeDisk() async throws {
        await perform(.create(volume("disks/web.img"), size: Mebibytes(22)), attempt(5))
        for index in [0, 2, 3] { try put(1, count: 100_000, at: index * piece, in: disk) }
    }

    fileprivate func capture(isRunning: Bool = true) async throws -> any Capture {
        try await storage.capture(CaptureRequest(disks: [.volume(volume("disks/web.img"))], isRunning: isRunning, tracksChanges: true))
    }

    /// Backs the volume up, compares the backup with it, and returns the pieces that were read.
    @discardableResult
    fileprivate func backUp(to backup: inout PieceBackup, _ ending: CaptureEnding = .keepAsBase) async throws -> [Int] {
        let capture = try await capture()
        let read = try backup.update(from: capture.images[0])
        await capture.end(ending)
        let isEqual = backup.equals(try content(of: disk))
        #expect(isEqual)
        return read
    }
}

@Suite("Captures on XFS", .enabled(if: SmallXFS.blockedReason == nil, "\(SmallXFS.blockedReason ?? "")"))
struct XFSCaptureTests {
    private let files: SmallXFS
    private let scene: Scene
    private var base: String { scene.path(".bases/\(label(1).identity)") }

    init() async throws {
        files = try SmallXFS()
        scene = try await Scene(at: files.path)
        try await scene.makeDisk()
    }

    @Test("a backup reads only the changed pieces, also under a new agent")
    func readsChanges() async throws {
        var (backup, restarted) = (PieceBackup(), scene)
        #expect(try await scene.backUp(to: &backup) == [0, 2, 3])
        #expect(try await scene.backUp(to: &backup) == [])

        try put(2, count: 1, at: 2 * piece + 7, in: scene.disk)
        try put(2, count: 2, at: 5 * piece - 1, in: scene.disk)
        restarted.storage = Scene.storage()

        #expect(try await restarted.backUp(to: &backup) == [2, 4, 5])
        #expect(try await scene.storage.files(in: scene.place).map(\.file) == ["disks/web.img"])
    }

    @Test("random writes, holes, new sizes and replaced files never hide a change from either of two targets")
    func followsRandomChanges() async throws {
        var (seed, targets) = (UInt64(42), [PieceBackup(), PieceBackup()])
        func draw(_ limit: Int) -> Int {
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(seed >> 33) % limit
        }
        let saved = scene.path("saved")
        try SmallXFS.run("/bin/cp", "--reflink=always", scene.disk, saved)
        for round in 1...48 {
            let (offset, count) = (draw(20 << 20), 1 + draw(draw(2) == 0 ? 5_000 : 5 << 20))
            switch draw(9) {
            case 0: try SmallXFS.run("/usr/bin/fallocate", "--punch-hole", "-o", "\(offset)", "-l", "\(count)", scene.disk)
            case 1: try SmallXFS.run("/usr/bin/fallocate", "--zero-range", "-o", "\(offset)", "-l", "\(count)", scene.disk)
            case 2: #expect(truncate(scene.disk, (12 << 20) + offset / 2) == 0)
            case 3: try SmallXFS.run("/bin/cp", "--reflink=always", "--remove-destination", saved, scene.disk)
            case 4: try SmallXFS.run("/bin/cp", "--reflink=\(draw(2) == 0 ? "always" : "never")", "--remove-destination", scene.disk, saved)
            default: try put(UInt8(round), count: count, at: offset, in: scene.disk)
            }
            try await scene.backUp(to: &targets[draw(2)], draw(5) == 0 ? .release : .keepAsBase)
        }
    }

    @Test("a change is found behind thousands of extents")
    func readsLongMaps() async throws {
        var backup = PieceBackup()
        let file = OpenFile(descriptor: open(scene.disk, O_RDWR), path: scene.disk)
        for block in 0..<4_500 { try file.write([3], at: Int64(block) * 8_192) }
        try await scene.backUp(to: &backup)

        try file.write([4], at: 4_499 * 8_192)

        #expect(FileExtent.count(of: file) > 4_096)
        #expect(try await scene.backUp(to: &backup) == [8])
    }

    @Test("the image stays as it was, and has no name that a killed agent could leave")
    func keepsMoment() async throws {
        let (before, capture) = (try content(of: scene.disk), try await scene.capture())

        try put(9, at: 0, in: scene.disk)

        let isEqual = try content(of: capture.images[0].path) == before
        #expect(isEqual && !capture.images[0].dependsOnPlacement && scene.names(".bases") == [])
        await capture.end(.release)
        #expect(throws: VolumeError.self) { try capture.images[0].confirm() }
    }

    @Test("a base that is not the stamped one gives all pieces new stamps", arguments: ["written", "replaced", "gone", "cut", "audited"])
    func distrustsBase(fault: String) async throws {
        var backup = PieceBackup()
        try await scene.backUp(to: &backup)
        try put(2, at: 0, in: scene.disk)

        switch fault {
        case "written":
            let (file, changed) = (try OpenFile.disk(at: base), try OpenFile.disk(at: base).changeTime())
            // The base now shares all blocks of the changed disk. Older kernels advance a file's time only in steps.
            repeat { try SmallXFS.run("/bin/cp", "--reflink=always", scene.disk, base) } while try file.changeTime() == changed
        case "replaced": try SmallXFS.run("/bin/cp", "--reflink=always", "--remove-destination", scene.disk, base)
        case "gone": unlink(base)
        case "cut": truncate(base + ".json", 60)
        default: await (try await scene.capture()).end(.discardBase)
        }

        #expect(try await scene.backUp(to: &backup) == [0, 2, 3])
        #expect(try await scene.backUp(to: &backup) == [])
    }

    @Test("the base goes with its volume, also if a backup ends after the deletion")
    func deletesBase() async throws {
        var backup = PieceBackup()
        try await scene.backUp(to: &backup)
        let late = try await scene.capture()
        #expect(scene.names(".bases").count == 2)

        await scene.perform(.delete(scene.volume("disks/web.img")), attempt(6))
        #expect(scene.names(".bases") == [])
        await late.end(.keepAsBase)

        #expect(scene.names(".bases") == [])
    }

    @Test("a full repository ends the capture and frees its blocks, and only a stopped machine gets a new one")
    func yieldsSpace() async throws {
        var backup = PieceBackup()
        try await scene.backUp(to: &backup)
        let capture = try await scene.capture()
        let free = try Space(of: #require(try OpenFolder.open(files.path))).free
        try SmallXFS.run("/usr/bin/fallocate", "-l", "\(free - (3 << 20))", scene.path("large"))

        scene.storage.moments.guardSpace()

        #expect(#expect(throws: VolumeError.self) { try backup.update(from: capture.images[0]) }?.kind == .full)
        await capture.end(.keepAsBase)
        #expect(scene.names(".bases") == [])
        #expect(await #expect(throws: VolumeError.self) { _ = try await scene.capture() }?.kind == .full)
        await (try await scene.capture(isRunning: false)).end(.release)
    }

    @Test("the store of a temporary snapshot is a loop device that goes away with its last user")
    func attachesStore() throws {
        let file = try #require(try OpenFolder.open(files.path)).makeNameless()
        try file.setLength(1 << 20)

        let device = try LoopDevices.attach(file)

        #expect(try device.length() == 1 << 20)
        #expect(read("/sys/block/\(device.path.dropFirst(5))/loop/autoclear")?.hasPrefix("1") == true)
    }
}

@Suite("Captures without clones")
struct PlainCaptureTests {
    @Test("a stopped disk is read in place, and a write makes its image invalid")
    func noticesStart() async throws {
        let scene = try await Scene()
        try put(1, at: 2 * piece, in: scene.disk)
        var backup = PieceBackup()
        let capture = try await scene.storage.capture(CaptureRequest(disks: [.path(scene.disk)], isRunning: false, tracksChanges: true))
        try backup.update(from: capture.images[0])
        let isEqual = backup.equals(try content(of: scene.disk))

        try put(2, at: 0, in: scene.disk)

        #expect(isEqual && capture.images[0].tracking == .unsupported && capture.images[0].dependsOnPlacement)
        #expect(throws: VolumeError.self) { try capture.images[0].confirm() }
    }

    @Test("a disk that is missing or no disk is refused", arguments: ["/dev/zero", "/tmp", "/nonexistent/disk"])
    func refusesPath(path: String) async {
        await #expect(throws: VolumeError.self) {
            _ = try await Scene.storage().capture(CaptureRequest(disks: [.path(path)], isRunning: false))
        }
    }

    @Test("a path for users must not lead out of their folders", arguments: [true, false])
    func followsLinks(isInside: Bool) async throws {
        let scene = try await Scene()
        try await scene.makeDisk()
        try FileManager.default.createDirectory(atPath: scene.path("users"), withIntermediateDirectories: true)
        try put(1, at: 0, in: scene.path("users/own"))
        symlink(isInside ? "own" : scene.disk, scene.path("users/link"))
        var request = CaptureRequest(disks: [.path(scene.path("users/link"))], isRunning: false)
        request.allowedDiskPaths = [scene.path("users")]

        let capture: (any Capture)?
        do { capture = try await scene.storage.capture(request) } catch { capture = nil }

        #expect((capture != nil) == isInside)
    }

    @Test("a disk that was cut short is neither captured nor copied")
    func refusesShortDisk() async throws {
        let scene = try await Scene()
        try await scene.makeDisk()
        var place = scene.volume("disks/web.img")
        place.size = Mebibytes(22)
        let request = CaptureRequest(disks: [.volume(place)], isRunning: false)
        await (try scene.storage.capture(request)).end(.release)

        truncate(scene.disk, 21 << 20)

        await #expect(throws: VolumeError.self) { _ = try await scene.storage.capture(request) }
        let copy = await scene.perform(.copy(scene.volume("disks/copy.img", number: 2), from: place, size: place.size), attempt(6))
        if case .done = copy { Issue.record("the copy has succeeded") }
    }

    @Test("a snapshot on a file system without clones is a full copy that keeps the holes")
    func copiesSnapshot() async throws {
        let folder = "/dev/shm/ovm-volumes-\(UUID())"
        try #require(mkdir(folder, 0o700) == 0)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let scene = try await Scene(at: folder)
        try await scene.makeDisk()
        let clones = [2, 3].map {
            VolumeClone(scene.volume("disks/\($0).img", number: $0), of: scene.volume("disks/web.img"), size: Mebibytes(22), isInUse: true)
        }

        let result = await scene.perform(.snapshot(clones, freezing: Scene.identity), attempt(6))

        #expect(result == .done(StorageFindings(size: Mebibytes(22))))
        let areEqual = try clones.allSatisfy { try content(of: $0.place.path) == content(of: scene.disk) }
        #expect(areEqual && status(clones[0].place.path).st_blocks < 2_048)
        #expect(scene.names().allSatisfy { DraftName($0) == nil })
    }

    @Test("an extent is unchanged only at the same place, and with no flag but `shared` and `last`")
    func comparesExtents() {
        func extent(_ pieces: Range<Int64>, at place: Int64, _ flags: UInt32 = FileExtent.shared) -> FileExtent {
            FileExtent(range: pieces.lowerBound << 22..<pieces.upperBound << 22, place: place << 22, flags: flags)
        }
        let former = [extent(0..<5, at: 10), extent(6..<7, at: 30), extent(8..<9, at: 40, FileExtent.shared | FileExtent.last)]
        let present = [
            extent(0..<1, at: 10), extent(1..<2, at: 10), extent(2..<3, at: 12, 0), extent(3..<4, at: 13, FileExtent.shared | 0x800),
            extent(4..<6, at: 14), extent(8..<9, at: 40),
        ]

        let changed = FileExtent.differences(former, present, bytes: 9 << 22).members

        #expect(changed.indices.filter { changed[$0] } == [1, 2, 3, 5, 6])
    }
}
