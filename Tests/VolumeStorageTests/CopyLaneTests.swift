import AgentPorts
import DiskImages
import Foundation
import Glibc
import PoolModel
import ServerEnvironment
import Testing

@testable import VolumeStorage

@Suite("The lanes of copies")
struct CopyLaneTests {
    private let scene: Scene
    private let file: OpenFile

    init() async throws {
        scene = try await Scene()
        file = OpenFile(descriptor: open(scene.path("disks/draft"), O_RDWR | O_CREAT, 0o600), path: scene.path("disks/draft"))
    }

    private func pause(of lane: CopyLane, after bytes: Int) throws -> Duration {
        try lane.pause(afterReading: bytes, writing: bytes, to: WrittenFile(descriptor: file.descriptor, path: file.path), hold: {})
    }

    @Test("a new limit of a repository applies to the copies that run, to all of them together")
    func followsLimit() throws {
        let lanes = [nil, scene.place].map { scene.storage.lane(of: TaskID(1), from: scene.place, to: $0) }
        for _ in 0..<2 { #expect(try pause(of: lanes[0], after: 1 << 30) == .zero) }

        scene.storage.copies.follow([CopyRule(repository: scene.place, limit: 1)])

        #expect(lanes[0].pieceBytes == 128 << 10)
        #expect(try pause(of: lanes[1], after: 1 << 30) == .zero)
        let waited = try pause(of: lanes[0], after: 1)
        #expect(waited > .seconds(900) && waited <= .seconds(1_024))
        scene.storage.copies.follow([CopyRule(repository: scene.place)])
        #expect(try pause(of: lanes[1], after: 1) == .zero)
    }

    @Test("a job gets the pool's rules before it begins, and its bytes are listed until it ends")
    func countsBytes() async throws {
        let other = RepositoryPlace(kind: .folder, location: "/other", identity: UniqueIdentifier(high: 1, low: 3))
        let fresh = Scene.storage()
        fresh.paceCopies { [CopyRule(repository: other, limit: 8)] }

        let (piece, traffic) = await fresh.copies.accompany(TaskID(7)) { () -> (Int, [CopyTraffic]) in
            let lane = fresh.lane(of: TaskID(7), from: scene.place, to: other)
            #expect(throws: Never.self) { try lane.step(reading: 300, to: file, StopSign()) { 200 } }
            return (lane.pieceBytes, fresh.copyTraffic())
        }

        let read = CopyTraffic(job: TaskID(7), repository: Scene.identity, readBytes: 300)
        #expect(traffic == [read, CopyTraffic(job: TaskID(7), repository: other.identity, writtenBytes: 200)])
        #expect(piece == 1 << 20 && fresh.copyTraffic().isEmpty)
    }

    @Test("the reads of a backup count for its job and against the repository's limit, until its capture ends")
    func pacesCaptures() async throws {
        let disk = scene.volume("disks/web.img")
        await scene.perform(.create(disk, size: Mebibytes(4)), attempt(2))
        let fresh = Scene.storage()
        fresh.paceCopies { [place = scene.place] in [CopyRule(repository: place, limit: 1)] }
        let limit = { fresh.copies.station(of: scene.place).advice(at: .zero, probing: fresh.engine(for: scene.place)).limit }
        var request = CaptureRequest(disks: [.volume(disk)], isRunning: false)
        request.job = TaskID(7)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 128 << 10, alignment: 1)
        defer { buffer.deallocate() }

        let capture = try await fresh.capture(request)
        let before = WorkWatch.now()
        let count = try capture.images[0].read(into: buffer, at: 0)
        let traffic = fresh.copyTraffic()
        await capture.end(.release)

        #expect(count == 128 << 10 && traffic == [CopyTraffic(job: TaskID(7), repository: Scene.identity, readBytes: 128 << 10)])
        #expect(try #require(limit()).pause(before: 0, at: before) >= .milliseconds(125))
        #expect(fresh.copyTraffic().isEmpty)
    }

    @Test("a mirror that overshoots a limit holds the other copies up for some seconds only")
    func forgivesMirror() throws {
        scene.storage.copies.follow([CopyRule(repository: scene.place, limit: 1)])
        let lanes = [1, 2].map { scene.storage.lane(of: TaskID($0), from: scene.place, to: nil) }

        let terms = lanes[0].terms(afterCopying: 1 << 30)

        #expect(terms.limit == 1 << 20)
        #expect(try pause(of: lanes[1], after: 1) <= .seconds(5))
    }

    @Test("a copy begins carefully beside the guests of another server")
    func beginsCarefully() {
        var rule = CopyRule(repository: scene.place)
        rule.hasGuestsElsewhere = true
        scene.storage.copies.follow([rule])

        #expect(scene.storage.lane(of: TaskID(1), from: nil, to: scene.place).pieceBytes == CopyGear.careful.pieceBytes)
    }

    @Test("a piece that the storage refuses ends the copy")
    func reportsFailedWrites() {
        let lane = freeLane()

        #expect(throws: VolumeError.self) {
            try lane.pause(afterReading: 0, writing: 8 << 20, to: WrittenFile(descriptor: -1, path: "draft"), hold: {})
        }
    }

    @Test(
        "the gauges count the requests of a real loop device on a guest's disk, and of no other",
        .enabled(if: SmallXFS.blockedReason == nil, "\(SmallXFS.blockedReason ?? "")"))
    func readsLoopDevices() throws {
        let other = OpenFile(descriptor: open(scene.path("disks/other"), O_RDWR | O_CREAT, 0o600), path: "other")
        for one in [file, other] { try one.setLength(1 << 20) }
        let devices = try [file, other].map { try LoopDevices.attach($0) }
        var gauges = GuestGauges(system: "/sys")
        gauges.find([file.path])

        for device in devices {
            try device.write([UInt8](repeating: 1, count: 4_096))
            try device.sync()
        }

        let written = gauges.read().filter { $0.gauge.hasSuffix("writes") }
        #expect(written.map(\.gauge) == ["\(devices[0].path.dropFirst(5)) writes"] && written.allSatisfy { $0.operations > 0 })
        #expect(!gauges.read().contains { $0.gauge.hasSuffix("writes") })
    }

    @Test("the gauges prefer the device that only the guest uses")
    func prefersGuestDevice() throws {
        let blocks = scene.path("sys/class/block")
        for folder in ["loop0/loop", "loop0/holders/dm-0", "dm-0/holders/dm-1", "dm-1/dm"] {
            try FileManager.default.createDirectory(atPath: "\(blocks)/\(folder)", withIntermediateDirectories: true)
        }
        write("\(file.path)\n", to: "\(blocks)/loop0/loop/backing_file")
        write("ovm.disk.3.51712\n", to: "\(blocks)/dm-1/dm/name")
        write("10 0 80 4294967290 0 0 0 0 0 0 0 0 0 0 0 0 0\n", to: "\(blocks)/dm-1/stat")
        var gauges = GuestGauges(system: scene.path("sys"))
        gauges.find([file.path])

        write("13 0 104 6 0 0 0 0 0 0 0 0 0 0 0 0 0\n", to: "\(blocks)/dm-1/stat")

        #expect(gauges.read() == [CopyGovernor.Reading(gauge: "dm-1 reads", operations: 3, time: .milliseconds(12))])
    }
}
