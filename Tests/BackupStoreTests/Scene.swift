import AgentPorts
import Foundation
import PoolModel
import Synchronization
import SystemBasics
import Testing

@testable import BackupStore

/// Counts the written bytes, and gives the same answer to each call.
final class CountingPace: WritePace {
    let written = Atomic(0)
    private let answer: @Sendable () -> Result<Duration, VolumeError>

    init(_ answer: @escaping @Sendable () -> Result<Duration, VolumeError> = { .success(.zero) }) { self.answer = answer }

    func pause(afterReading read: Int, writing count: Int, to file: WrittenFile, hold: () -> Void) throws(VolumeError) -> Duration {
        written.add(count, ordering: .relaxed)
        return try answer().get()
    }
}

/// A store, a target and one disk in a temporary folder.
final class Scene: Sendable {
    static let piece = Int(BackupImage.pieceBytes)
    static let restic = ProcessInfo.processInfo.environment["OVM_RESTIC"] ?? "/usr/bin/restic"
    static let key = "test key 4711"
    static let machine = UniqueIdentifier(high: 1, low: 2)
    static let tests = URL(filePath: #filePath).deletingLastPathComponent().path

    /// The reason why this computer cannot mount a view. Nil if it can.
    static let blockedReason: String? = {
        guard case .failure(let error) = BackupTools.examine() else { return nil }
        return "The tests with FUSE need root, /dev/fuse and the package restic: \(error.detail)"
    }()

    let folder = "/tmp/ovm-\(UUID().uuidString.prefix(8))"
    let store: ResticStore

    var repository: String { "\(folder)/target" }
    var disk: String { "\(folder)/image" }
    var target: BackupAccess {
        var target = BackupAccess(address: repository, key: Self.key)
        target.compresses = false
        return target
    }

    /// The target is a copy of an empty repository whose key is cheap to check. A key from `restic init` takes half a second each time.
    init(_ change: (inout BackupStoreSettings) -> Void = { _ in }) throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        var settings = BackupStoreSettings(folder: "\(folder)/store")
        settings.restic = Self.restic
        change(&settings)
        store = ResticStore(settings)
        try shell("cp -r '\(Self.tests)/Repository' target && mkdir target/{data,index,locks,snapshots} && touch image")
    }

    deinit { WorkFolder.remove(folder) }

    /// Runs commands in the folder, with restic set up for the target. Throws if they fail.
    @discardableResult
    func shell(_ commands: String) throws -> String {
        let start = """
            cd \(folder); export PATH=$(dirname \(Self.restic)):$PATH RESTIC_REPOSITORY=\(repository) RESTIC_PASSWORD='\(Self.key)' \
            HOME=\(folder)
            """
        var output: [UInt8] = []
        let program = ChildProgram(path: "/bin/bash", arguments: ["-c", "\(start)\n\(commands)"])
        let end = try program.run(check: {}, onOutput: { output += $0 }).get()
        guard end.status == 0 else { throw BackupError(.other, end.errors) }
        return String(decoding: output, as: UTF8.self).withoutOuterSpaces
    }

    /// Writes random bytes to the beginning and the end of these pieces.
    func write(_ pieces: some Sequence<Int>, bytes: Int = 8_192) throws {
        let commands = pieces.flatMap { [$0 * Self.piece, ($0 + 1) * Self.piece - bytes] }.map {
            "dd if=/dev/urandom of=image bs=\(bytes) count=1 seek=\($0) oflag=seek_bytes conv=notrunc status=none"
        }
        try shell(commands.joined(separator: " && "))
    }

    /// A backup of the disk. Pieces without a stamp are holes.
    func content(pieces: Int, less: Int = 0, stamps: [Int: Int64], time: Int64 = 1_000) -> BackupContent {
        let bytes = Int64(pieces * Self.piece - less)
        truncate(disk, off_t(bytes))
        return content(BackupImage(name: "xvda", path: disk, bytes: bytes, stamps: (0..<pieces).map { stamps[$0] ?? 0 }), time: time)
    }

    func content(_ image: BackupImage, time: Int64 = 1_000) -> BackupContent {
        let subject = BackupSubject(kind: .machine, identifier: Self.machine, name: "web01", labels: ["group": "a,b=c %ü", "plan": ""])
        return BackupContent(
            subject: subject, time: PoolTime(milliseconds: time), files: ["vm.cfg": Array("name = 'web01' # \(time)\n".utf8)],
            disks: [image])
    }

    /// Backs up a disk whose only piece is new.
    @discardableResult
    func backUpOnePiece(to other: BackupAccess? = nil, bytes: Int = 8_192) async throws -> StoredBackup {
        try write([0], bytes: bytes)
        return try await backUp(content(pieces: 1, stamps: [0: .random(in: 1..<1 << 41)]), to: other).backup
    }

    @discardableResult
    func backUp(_ content: BackupContent, to other: BackupAccess? = nil) async throws(BackupError) -> BackupReceipt {
        try await store.backUp(content, to: other ?? target) { _ in }
    }

    /// Backs up the disk as it is. Returns the identifier of the backup.
    func backUpImage() async throws -> String {
        let image = open(disk, O_RDONLY)
        defer { close(image) }
        let pieces = lseek(image, 0, SEEK_END) / Self.piece
        var stamps: [Int: Int64] = [:]
        let seekData: Int32 = 3
        for piece in 0..<pieces where lseek(image, piece * Self.piece, seekData) / Self.piece == piece { stamps[piece] = 1 }
        return try await backUp(content(pieces: pieces, stamps: stamps)).backup.id
    }

    func list(_ other: BackupAccess? = nil) async throws -> [String] { try await store.list(other ?? target, subject: nil).map(\.id) }

    /// Creates a target twice at the same time, and uses it.
    func expectOneCreation(at new: BackupAccess) async throws {
        async let first = store.open(new, mayCreate: true)
        async let second = store.open(new, mayCreate: true)
        let opened = try await [first, second]
        #expect(opened[0].identity == opened[1].identity)
        #expect(opened[0].isNew != opened[1].isNew)
        try await expectRestore(try await backUpOnePiece(to: new), from: new)
    }

    /// Restores the disk, and compares each byte with a file.
    func expectRestore(
        _ backup: StoredBackup, from other: BackupAccess? = nil, equals file: String = "image", pace: CountingPace = CountingPace()
    ) async throws {
        let bytes = backup.disks[0].bytes
        try shell("rm -f restored; truncate -s \(bytes) restored")
        let path = "\(folder)/restored"
        try await store.restore(disk: "xvda", bytes: bytes, of: backup.id, in: other ?? target, into: path, isZeroed: true, pace: pace) {
            _ in
        }
        try shell("cmp restored \(file) >&2")
    }

    /// The processes that have this folder in their arguments.
    var processes: [pid_t] {
        let all = ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { pid_t($0) }
        return all.filter { arguments(of: $0).contains("\(folder)/store") }
    }

    func arguments(of process: pid_t) -> String {
        guard let file = try? FileStream(reading: "/proc/\(process)/cmdline") else { return "" }
        defer { file.close() }
        return String(decoding: (try? file.read(upTo: 65_536)) ?? [], as: UTF8.self)
    }

    /// The commands of the manual's block that has this text.
    static func manual(_ text: String) throws -> String {
        let page = try String(contentsOfFile: "\(tests)/../../docs/how-to/backup-targets.md", encoding: .utf8)
        return try #require(page.components(separatedBy: "```").first { $0.contains(text) })
    }
}

/// The kind of the error that `work` throws. Nil if it succeeds.
func fault<Value>(_ work: () async throws -> Value) async -> BackupError.Kind? {
    do { _ = try await work() } catch {
        print("The error: \(error)")
        return (error as? BackupError)?.kind
    }
    return nil
}

func eventually(_ isSo: () throws -> Bool) async throws {
    let deadline = ContinuousClock.now + .seconds(60)
    while try !isSo() {
        try #require(ContinuousClock.now < deadline)
        try await Task.sleep(for: .milliseconds(20))
    }
}

/// An image of ones, whose reads a test can hold or break.
final class ScriptedImage: CapturedImage {
    let bytes = 3 * BackupImage.pieceBytes
    let sectorBytes = 4_096
    let stamps: [Int64] = [1, 1, 1]
    let tracking = ChangeTracking.noBase
    let dependsOnPlacement = false
    let path = "/nonexistent"
    let isConfirmed: Bool
    /// Called before each read of the second piece.
    let onRead: @Sendable () throws(VolumeError) -> Void

    init(isConfirmed: Bool = true, onRead: @escaping @Sendable () throws(VolumeError) -> Void = {}) {
        self.isConfirmed = isConfirmed
        self.onRead = onRead
    }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(VolumeError) -> Int {
        if offset / BackupImage.pieceBytes == 1 { try onRead() }
        buffer.initializeMemory(as: UInt8.self, repeating: 1)
        return buffer.count
    }

    func confirm() throws(VolumeError) { if !isConfirmed { throw VolumeError(.full, "The temporary store is full.") } }
}

/// Holds the threads that pass it until it is opened.
final class Gate: Sendable {
    private let state = Mutex((isReached: false, isOpen: false))

    var isReached: Bool { state.withLock { $0.isReached } }

    func open() { state.withLock { $0.isOpen = true } }

    func pass() {
        state.withLock { $0.isReached = true }
        while !state.withLock({ $0.isOpen }) { usleep(5_000) }
    }
}
