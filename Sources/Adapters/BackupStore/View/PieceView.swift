import AgentPorts
import Glibc
import PoolModel
import Synchronization

/// The content of a backup as a tree of files: `manifest.json`, `vm.cfg`, and pieces such as `xvda/000001/00000300`.
final class PieceView: FuseTree {
    enum Node: Hashable {
        case root
        case file(Int)
        case disk(Int)
        case folder(disk: Int, Int)
        case piece(disk: Int, Int)
    }

    /// An unchanged piece is read again in one of so many backups.
    static let auditPeriod: Int64 = 30

    /// The bytes of the images that restic must read. It may read more.
    let expectedBytes: Int64
    private let files: [(name: String, bytes: [UInt8])]
    private let disks: [BackupImage]
    /// -1 for a captured image.
    private let descriptors: [Int32]
    private let sequence: Int64
    private let bytesRead = Atomic<Int64>(0)

    init(files: [String: [UInt8]], disks: [BackupImage], sequence: Int64, expectedBytes: Int64) throws(BackupError) {
        self.expectedBytes = expectedBytes
        self.files = files.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        self.disks = disks
        self.sequence = sequence
        var failure: BackupError?
        descriptors = disks.map { disk in
            guard disk.captured == nil else { return -1 }
            let descriptor = open(disk.path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
            if descriptor < 0 { failure = .system("open \(disk.path)") }
            return descriptor
        }
        if let failure { throw failure }
    }

    deinit { for descriptor in descriptors where descriptor >= 0 { close(descriptor) } }

    /// The bytes that were read from the images.
    var readBytes: Int64 { bytesRead.load(ordering: .relaxed) }

    /// Whether a piece gets another time than in the backup before, although its stamp is the same.
    static func isAudited(_ index: Int, sequence: Int64) -> Bool { (sequence + Int64(index)) % auditPeriod == 0 }

    /// Nil for a folder.
    func size(of node: Node) -> Int64? {
        switch node {
        case .root, .disk, .folder: nil
        case .file(let number): Int64(files[number].bytes.count)
        case .piece(let disk, let index): Manifest.length(ofPiece: index, in: disks[disk].bytes)
        }
    }

    /// The time of the last change, in nanoseconds. restic reads a file only if its time or its size differs from the backup before.
    func time(of node: Node) -> UInt64 {
        guard case .piece(let disk, let index) = node else { return UInt64(sequence) }
        // The lowest bit changes when the piece is audited. Different stamps never give the same time.
        return UInt64(disks[disk].stamps[index]) * 2 + UInt64((sequence + Int64(index)) / Self.auditPeriod % 2)
    }

    func entries(of node: Node) -> [(name: String, node: Node)] {
        switch node {
        case .root: files.indices.map { (files[$0].name, .file($0)) } + disks.indices.map { (disks[$0].name, .disk($0)) }
        case .disk(let disk):
            (0...disks[disk].stamps.count / Names.piecesInFolder).filter { !pieces(disk, in: $0).isEmpty }
                .map { (Names.folder($0), .folder(disk: disk, $0)) }
        case .folder(let disk, let number): pieces(disk, in: number).map { (Names.piece($0), .piece(disk: disk, $0)) }
        case .file, .piece: []
        }
    }

    func find(_ name: String, in node: Node) -> Node? {
        switch (node, UInt32(name).map(Int.init)) {
        case (.root, _): entries(of: node).first { $0.name == name }?.node
        case (.disk(let disk), let number?): pieces(disk, in: number).isEmpty ? nil : .folder(disk: disk, number)
        case (.folder(let disk, let number), let index?):
            index / Names.piecesInFolder == number && index < disks[disk].stamps.count && disks[disk].stamps[index] != 0
                ? .piece(disk: disk, index) : nil
        default: nil
        }
    }

    /// Fills the buffer from a file, and returns the number of bytes. There are fewer at the end of the file only.
    func read(_ node: Node, at offset: Int64, into room: UnsafeMutableRawBufferPointer) throws(BackupError) -> Int {
        let count = Int(min(Int64(room.count), (size(of: node) ?? 0) - offset))
        guard count > 0 else { return 0 }
        let buffer = UnsafeMutableRawBufferPointer(rebasing: room[..<count])
        if case .file(let number) = node {
            files[number].bytes.withUnsafeBytes { buffer.copyMemory(from: .init(rebasing: $0[Int(offset)..<Int(offset) + count])) }
        } else if case .piece(let disk, let index) = node {
            guard try read(disk: disk, at: Int64(index) * BackupImage.pieceBytes + offset, into: buffer) == count else {
                throw BackupError(.local, "the image of \(disks[disk].name) is shorter than its disk")
            }
            let total = bytesRead.add(Int64(count), ordering: .relaxed).newValue
            // restic cannot save the backup without its last bytes. Afterwards only an exclusive job could delete a wrong one.
            if total >= expectedBytes, offset + Int64(count) == size(of: node) { try confirm() }
        }
        return count
    }

    /// Checks that the captured images have shown their moment so far.
    func confirm() throws(BackupError) {
        do throws(VolumeError) { for disk in disks { try disk.captured?.confirm() } } catch { throw BackupError(.local, error.message) }
    }

    private func read(disk: Int, at offset: Int64, into buffer: UnsafeMutableRawBufferPointer) throws(BackupError) -> Int {
        if let image = disks[disk].captured {
            do { return try image.read(into: buffer, at: offset) } catch {
                // This knows the cause better.
                try confirm()
                throw BackupError(.local, error.message)
            }
        }
        var done = 0
        while done < buffer.count {
            let count = pread(descriptors[disk], buffer.baseAddress?.advanced(by: done), buffer.count - done, off_t(offset) + done)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw .system("read \(disks[disk].path)") }
            if count == 0 { break }
            done += count
        }
        // The bytes would only push other files out of the cache.
        posix_fadvise(descriptors[disk], off_t(offset), done, POSIX_FADV_DONTNEED)
        return done
    }

    private func pieces(_ disk: Int, in folder: Int) -> [Int] {
        let stamps = disks[disk].stamps
        return (folder * Names.piecesInFolder..<(folder + 1) * Names.piecesInFolder).clamped(to: stamps.indices).filter { stamps[$0] != 0 }
    }
}

extension PieceView {
    /// Writes the tree as real files, for a computer that cannot mount it.
    func copy(_ node: Node = .root, to name: String, _ call: StoreCall) throws(BackupError) {
        try call.stop.check()
        guard let size = size(of: node) else {
            guard mkdir("\(call.work.path)/\(name)", 0o700) == 0 else { throw .system("create a folder in \(call.work.path)") }
            for entry in entries(of: node) { try copy(entry.node, to: "\(name)/\(entry.name)", call) }
            return
        }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Int(size), alignment: 4_096)
        defer { buffer.deallocate() }
        _ = try read(node, at: 0, into: buffer)
        try call.work.write(name, buffer)
    }
}
