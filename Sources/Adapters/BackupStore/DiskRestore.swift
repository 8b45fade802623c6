import AgentPorts
import Glibc

/// Reads the tar stream of `restic dump`. It accepts exactly the pieces of the manifest, in their order and with their sizes.
///
/// restic checks the bytes of each piece against their hash. It cannot know that a whole piece is missing.
struct DiskRestore {
    struct Outcome: Sendable {
        let folders: [Manifest.Disk]
        let sectorBytes: Int?
    }

    private static let block = 512

    private let disk: Manifest.Disk
    private let destination: RestoreDestination
    /// The next piece is number `taken` of the manifest's entry `run`.
    private var (run, taken) = (0, Int64(0))
    private var header: [UInt8] = []
    /// The bytes of the present piece that are still to come, and their place in the disk.
    private var (remaining, offset) = (Int64(0), Int64(0))
    /// The bytes to pass over: padding, or an extended header.
    private var skipped: Int64 = 0
    /// The headers since the last piece. A stream must not go on for ever without pieces.
    private var otherHeaders = 0
    private(set) var doneBytes: Int64 = 0

    init(_ disk: Manifest.Disk, into destination: RestoreDestination) {
        self.disk = disk
        self.destination = destination
    }

    /// Restores a disk, unless several programs should share that work.
    ///
    /// - Returns: the folders that `run(folder:)` must still restore, and the recorded size of the disk's sectors.
    static func run(
        disk name: String, of backup: String, from restic: Restic, into destination: RestoreDestination, mayShare: Bool,
        _ progress: ProgressReport
    ) throws(BackupError) -> Outcome {
        let arguments = try Restic.dump(name, of: backup)
        let settings = restic.call.settings
        return try despitePrune { () throws(BackupError) -> Outcome in
            let began = ContinuousClock.now
            guard let disk = try restic.manifest(of: backup).disks.first(where: { $0.name == name }) else {
                throw BackupError(.notFound, "the backup has no disk \(name)")
            }
            guard disk.bytes == destination.bytes else { throw BackupError(.damaged, "the manifest has another size for \(name)") }
            // Each restic loads the whole index. A slow start shows a large one, for which Domain-0 may lack the memory.
            let folders = mayShare && ContinuousClock.now - began < settings.quickStart ? disk.folders : []
            if folders.count > 1, disk.dataPieces >= Int64(folders.count) * settings.sharedPieces {
                return Outcome(folders: folders, sectorBytes: disk.sectorBytes)
            }
            try copy(disk, arguments, restic, destination, progress)
            return Outcome(folders: [], sectorBytes: disk.sectorBytes)
        }
    }

    /// The destination reads as zeros.
    static func run(folder: Manifest.Disk, of backup: String, from restic: Restic, into destination: RestoreDestination) throws(BackupError)
    {
        let path = "/\(folder.name)/\(Names.folder(Int(folder.pieces[0][0]) / Names.piecesInFolder))"
        try despitePrune { () throws(BackupError) in
            try copy(folder, ["dump", "--no-lock", backup, path], restic, destination, ProgressReport { _ in })
        }
    }

    private static func copy(
        _ disk: Manifest.Disk, _ arguments: [String], _ restic: Restic, _ destination: RestoreDestination, _ progress: ProgressReport
    ) throws(BackupError) {
        var stream = DiskRestore(disk, into: destination)
        let total = disk.dataPieces * BackupImage.pieceBytes
        if total > 0 {
            try restic.run(restic.program(arguments)) { (part) throws(BackupError) in
                try stream.add(part)
                progress.note(stream.doneBytes, of: total)
            }
        }
        try stream.finish()
    }

    /// A restore takes no lock, so a prune may have moved the data to other packs.
    private static func despitePrune<Value>(_ work: () throws(BackupError) -> Value) throws(BackupError) -> Value {
        do throws(BackupError) { return try work() } catch {
            guard Faults.isAbsence(error) else { throw error }
            return try work()
        }
    }

    mutating func add(_ bytes: UnsafeRawBufferPointer) throws(BackupError) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let wanted = remaining > 0 ? remaining : skipped > 0 ? skipped : Int64(Self.block - header.count)
            let part = UnsafeRawBufferPointer(rebasing: rest.prefix(Int(wanted)))
            rest = rest.dropFirst(part.count)
            let count = Int64(part.count)
            if remaining > 0 {
                try destination.write(part, at: offset)
                remaining = remaining - count
                offset = offset + count
                doneBytes = doneBytes + count
            } else if skipped > 0 {
                skipped -= count
            } else {
                header += part
                if header.count == Self.block { try readHeader() }
            }
        }
    }

    func finish() throws(BackupError) {
        guard run == disk.pieces.count, remaining == 0 else { throw missing }
        try destination.finish()
    }

    private var missing: BackupError {
        BackupError(
            .damaged, "piece \(remaining > 0 ? offset / BackupImage.pieceBytes : disk.pieces[run][0] + taken) of \(disk.name) is missing")
    }

    private mutating func readHeader() throws(BackupError) {
        defer { header.removeAll(keepingCapacity: true) }
        let (name, digits) = (text(0..<100), text(124..<136))
        guard let size = digits.isEmpty ? 0 : Int64(digits, radix: 8), (0...BackupImage.pieceBytes).contains(size), otherHeaders < 64 else {
            throw BackupError(.damaged, "the backup of \(disk.name) has a file that is no piece")
        }
        skipped = -size & Int64(Self.block - 1)
        guard header[156] == UInt8(ascii: "0") else {
            (skipped, otherHeaders) = (skipped + size, otherHeaders + 1)
            return
        }
        guard run < disk.pieces.count else { throw BackupError(.damaged, "\(disk.name) has a piece that the manifest does not list") }
        let index = Int(disk.pieces[run][0] + taken)
        guard name.hasSuffix("/\(Names.piece(index))"), size == Manifest.length(ofPiece: index, in: disk.bytes) else { throw missing }
        remaining = size
        offset = Int64(index) * BackupImage.pieceBytes
        otherHeaders = 0
        (run, taken) = taken + 1 == disk.pieces[run][1] ? (run + 1, 0) : (run, taken + 1)
    }

    private func text(_ range: Range<Int>) -> String { String(decoding: header[range].prefix { $0 != 0 && $0 != 0x20 }, as: UTF8.self) }
}

/// The file or device that a restore fills, from its beginning to its end.
final class RestoreDestination {
    /// The pace learns of so many bytes at once, because zeros can split the writes into single pages.
    private static let countedBytes: Int = 64 << 10
    private static let page = 4_096

    let bytes: Int64
    private let descriptor: Int32
    private let path: String
    private let isZeroed: Bool
    private let pace: any WritePace
    private let stop: CallStop
    private let zeros = [UInt8](repeating: 0, count: 1 << 20)
    /// The end of the last write.
    private var position: Int64 = 0
    private var uncounted: Int = 0

    init(path: String, bytes: Int64, isZeroed: Bool, pace: any WritePace, call: StoreCall) throws(BackupError) {
        self.path = path
        self.bytes = bytes
        self.isZeroed = isZeroed
        self.pace = pace
        stop = call.stop
        descriptor = open(path, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system("open \(path)") }
        guard lseek(descriptor, 0, SEEK_END) >= bytes else { throw BackupError(.destinationFull, "\(path) is smaller than the disk") }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    func write(_ part: UnsafeRawBufferPointer, at offset: Int64) throws(BackupError) {
        try clear(upTo: offset)
        position = offset + Int64(part.count)
        guard isZeroed else { return try put(part, at: offset) }
        // Pages of zeros stay holes.
        var (start, next) = (0, 0)
        while next < part.count, let base = part.baseAddress {
            let count = min(part.count - next, Self.page - Int((offset + Int64(next)) % Int64(Self.page)))
            if memcmp(base + next, zeros, count) == 0 {
                try put(UnsafeRawBufferPointer(rebasing: part[start..<next]), at: offset + Int64(start))
                start = next + count
            }
            next += count
        }
        try put(UnsafeRawBufferPointer(rebasing: part[start...]), at: offset + Int64(start))
    }

    func finish() throws(BackupError) {
        try clear(upTo: bytes)
        guard fsync(descriptor) == 0 else { throw Self.failure() }
    }

    private func clear(upTo end: Int64) throws(BackupError) {
        guard !isZeroed, position < end else { return }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: zeros.count, alignment: Self.page)
        defer { buffer.deallocate() }
        buffer.initializeMemory(as: UInt8.self, repeating: 0)
        while position < end {
            let part = UnsafeRawBufferPointer(rebasing: buffer.prefix(Int(end - position)))
            try put(part, at: position)
            position += Int64(part.count)
        }
    }

    private func put(_ part: UnsafeRawBufferPointer, at offset: Int64) throws(BackupError) {
        var done = 0
        while done < part.count {
            try stop.check()
            let count = pwrite(descriptor, part.baseAddress?.advanced(by: done), part.count - done, off_t(offset) + done)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw Self.failure() }
            done += count
        }
        uncounted += done
        if uncounted >= Self.countedBytes { try keepPace() }
    }

    /// restic waits at its pipe meanwhile.
    private func keepPace() throws(BackupError) {
        let pause: Duration
        do throws(VolumeError) {
            pause = try pace.pause(afterReading: 0, writing: uncounted, to: WrittenFile(descriptor: descriptor, path: path), hold: {})
        } catch {
            throw BackupError(error.kind == .full ? .destinationFull : .local, error.message)
        }
        uncounted = 0
        try stop.pause(for: pause)
    }

    private static func failure(_ code: Int32 = errno) -> BackupError {
        BackupError(code == ENOSPC || code == EDQUOT ? .destinationFull : .local, BackupError.system("write the disk", code).detail)
    }
}
