import AgentPorts
import Foundation
import PoolModel
import Synchronization
import Testing

@testable import VolumeStorage

/// Both ends of a connection, in memory.
private final class MemoryStream: TransferStream {
    private let (pieces, source) = AsyncThrowingStream.makeStream(of: [UInt8].self)

    func read() async throws(TransferFailure) -> [UInt8]? {
        do { return try await pieces.first { _ in true } } catch { throw error as? TransferFailure ?? TransferFailure("It broke.") }
    }

    func write(_ bytes: [UInt8]) async throws(TransferFailure) {
        if case .terminated = source.yield(bytes) { throw TransferFailure("It is closed.") }
    }

    func announce(_ pause: GuestPause) {}
    func announcedPause() async -> GuestPause? { nil }
    func finish() async throws(TransferFailure) { source.finish() }
    func close(_ failure: TransferFailure?) { source.finish(throwing: failure) }
}

@Suite("Disks that move")
struct MoveTests {
    private static let region = MirrorTable.region

    @Test("only large holes are left out, as whole regions, and the end of the disk is always copied")
    func findsHoles() {
        let (sectors, data) = (1_000 * Self.region + 7, [0, 100 * Self.region + 5, 120 * Self.region])
        func next(_ sector: Int64) -> Int64 { data.first { $0 >= sector } ?? sectors }

        let holes = MirrorTable.holes(within: [0..<sectors], of: sectors, nextData: next)
        let later = MirrorTable.holes(within: holes, of: sectors) { $0 <= 50 * Self.region ? 50 * Self.region : next($0) }

        #expect(holes == [16 * Self.region..<100 * Self.region, 136 * Self.region..<999 * Self.region])
        #expect(later == [16 * Self.region..<50 * Self.region, 66 * Self.region..<100 * Self.region, holes[1]])
        #expect(MirrorTable.holes(within: [0..<sectors], of: sectors) { $0 } == [])
    }

    @Test("the lines of a table cover the disk, and none keeps its log")
    func writesTable() {
        #expect(
            MirrorTable.text(sectors: 100_000, old: "7:0", new: "7:1", holes: [0..<40_960]) == """
                0 40960 mirror core 2 2048 nosync 2 7:0 0 7:1 0 1 handle_errors
                40960 59040 mirror core 2 2048 sync 2 7:0 40960 7:1 40960 1 handle_errors

                """)
    }

    @Test("a status counts each line, and any other table is no mirror")
    func readsStatus() throws {
        let text = "0 40960 mirror 2 7:0 7:1 20/20 1 AA 1 core\n40960 59040 mirror 2 7:0 7:1 9/29 1 AD 1 core\n"

        let status = try #require(MirrorTable.Status(text, old: "7:0", new: "7:1"))

        #expect(status.missing == 20 && status.hasNewFailed && !status.hasOldFailed)
        #expect([text, "0 100 linear \n", ""].allSatisfy { MirrorTable.Status($0, old: "7:1", new: "7:0") == nil })
    }

    @Test("only written and discarded sectors count as a change of a block device")
    func noticesWrites() throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("ovm-stat-\(UUID().uuidString)")
        var fields = [String](repeating: "0", count: 17)
        var noticed: [Int] = []

        for index in 0..<17 {
            try Data(fields.joined(separator: "   ").utf8).write(to: file)
            let writes = DeviceWrites(to: "/dev/rbd0", counters: file.path)
            fields[index] = "8"
            try Data(fields.joined(separator: "   ").utf8).write(to: file)
            do throws(StorageStop) { try writes.requireNone() } catch { noticed.append(index) }
        }
        try FileManager.default.removeItem(at: file)

        #expect(noticed == [6, 13])
    }

    @Test("the copy of a device fails if its counters cannot be read")
    func needsCounters() {
        let writes = DeviceWrites(to: "/dev/rbd0", counters: "/dev/null")

        #expect(throws: StorageStop.self) { try writes.requireNone() }
    }

    /// Sends a disk with some data from one repository to another.
    private static func carry(_ change: (inout VolumeStorageSettings) -> Void = { _ in }) async throws -> (
        results: [DomainOperationResult], isEqual: Bool, wasCopiedFirst: Bool
    ) {
        let (near, far) = (try await Scene(), try await Scene(PretendedImages(), at: nil, change))
        let disk = DiskTransfer(
            original: near.volume("disks/web.img"), copy: far.volume("disks/web.img", number: 2), size: Mebibytes(8), isWritten: true,
            attempt: attempt(9))
        await near.perform(.create(disk.original, size: disk.size), attempt(2))
        let file = try FileHandle(forWritingTo: URL(filePath: disk.original.path))
        try file.truncate(atOffset: (7 << 20) + 512)
        try file.seek(toOffset: 3_000_001)
        try file.write(contentsOf: Data((0..<700_000).map { UInt8(truncatingIfNeeded: $0 % 251) }))
        let (there, back) = (MemoryStream(), MemoryStream())
        let wasCopiedFirst = Mutex(false)
        @Sendable func isEqual() -> Bool { FileManager.default.contentsEqual(atPath: disk.original.path, andPath: disk.copy.path) }

        async let received = far.storage.receive(disk, over: DiskLink(outgoing: back, incoming: there))
        let sent = await near.storage.send(disk, over: DiskLink(outgoing: there, incoming: back), progress: { _ in }) {
            wasCopiedFirst.withLock { $0 = isEqual() }
            return .done
        }
        return ([sent, await received], isEqual(), wasCopiedFirst.withLock { $0 })
    }

    @Test("a disk arrives through NBD byte by byte, before the memory is sent")
    func carriesDisk() async throws {
        let (results, isEqual, wasCopiedFirst) = try await Self.carry()

        #expect(results == [.done, .done] && isEqual && wasCopiedFirst)
    }

    @Test("both ends fail if the target cannot serve the disk")
    func failsTogether() async throws {
        let (results, _, wasCopiedFirst) = try await Self.carry { $0.qemuNBD = "/bin/false" }

        #expect(!results.contains(.done) && !wasCopiedFirst)
    }

    @Test("a disk does not travel to other sectors, in either direction", arguments: [true, false])
    func keepsSectors(isToLarger: Bool) async throws {
        let scene = try await Scene()
        let pool = try LargeSectorPool()
        let file = scene.volume("disks/web.img")
        if isToLarger { await scene.perform(.create(file, size: Mebibytes(4)), attempt(2)) }
        let device = if isToLarger { try pool.volume("web", for: 9) } else { try await pool.disk("web", label: "gpt") }
        let disk = DiskTransfer(
            original: isToLarger ? file : device, copy: isToLarger ? device : file, size: Mebibytes(4), isWritten: true, attempt: attempt(9)
        )
        let storage = pool.storage
        let (there, back) = (MemoryStream(), MemoryStream())

        async let received = storage.receive(disk, over: DiskLink(outgoing: back, incoming: there))
        let sent = await storage.send(disk, over: DiskLink(outgoing: there, incoming: back), progress: { _ in }) { .done }
        let answer = await received

        #expect(sent != .done)
        #expect("\(answer)".contains("made for sectors of \(isToLarger ? 512 : 4_096) bytes"))
        withExtendedLifetime((scene, pool)) {}
    }

    @Test("an unfinished copy does not go to the bin")
    func discards() async throws {
        let scene = try await Scene()
        let copy = scene.volume("disks/web.img")
        await scene.perform(.create(copy, size: Mebibytes(1)), attempt(2))

        let result = await scene.perform(.move(.discard(copy)), attempt(2, 2))

        #expect(result == .done(StorageFindings()) && scene.names().isEmpty && scene.names(".bin").isEmpty)
    }
}
