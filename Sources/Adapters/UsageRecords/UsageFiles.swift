import FoundationEssentials
import Glibc
import PoolModel

/// The slots of one step length, in files for equal spans of time. Old files are deleted, so the space is limited.
struct UsageFiles: Sendable {
    /// An absolute path.
    let folder: String
    /// Begins the names of the files.
    let name: String
    /// In seconds.
    let step: Int64
    /// The seconds in one file; a multiple of `step`.
    let span: Int64
    /// The number of files that are kept.
    let count: Int64

    /// Prevents an overflow. No clock reaches it.
    private static let greatestNumber: Int64 = 1 << 32

    private func path(of number: Int64) -> String { "\(folder)/\(name)-\(number)" }

    // MARK: Reading

    /// The slots from a time on, oldest first. A damaged file gives only the slots before the damage.
    ///
    /// - Parameter machine: the only machine whose levels are read; nil for all.
    func slots(since time: Int64, until end: Int64 = .max, only machine: VirtualMachineID? = nil) -> [UsageSlot] {
        numbers.filter { ($0 + 1) * span > time && $0 * span < end }.sorted().flatMap { read($0, only: machine).slots }
            .filter { $0.start >= time && $0.start < end }
    }

    /// The start of the newest slot. Nil if there is none.
    var newest: Int64? { numbers.sorted().reversed().lazy.compactMap { read($0).slots.last?.start }.first }

    private var numbers: [Int64] {
        do {
            return try FileManager.default.contentsOfDirectory(atPath: folder).compactMap { file in
                file.hasPrefix("\(name)-") ? Int64(file.dropFirst(name.count + 1)) : nil
            }.filter { (0...Self.greatestNumber).contains($0) }
        } catch {
            // The folder does not exist yet.
            return []
        }
    }

    /// Returns the slots of a file, and the number of bytes that they take.
    private func read(_ number: Int64, only machine: VirtualMachineID? = nil) -> (slots: [UsageSlot], length: Int) {
        guard let bytes = FileManager.default.contents(atPath: path(of: number)) else { return ([], 0) }
        var slots = [UsageSlot]()
        var length = 0
        var rest = [UInt8](bytes)[...]
        while let slot = UsageSlot(&rest, only: machine), slot.start / span == number, slot.start > slots.last?.start ?? 0 {
            slots.append(slot)
            length = bytes.count - rest.count
        }
        return (slots, length)
    }

    // MARK: Writing

    /// Adds a slot that is newer than all others.
    ///
    /// - Parameter isFirst: whether this process has not written to the file yet. After a crash, the file can end with a part of a slot.
    func append(_ slot: UsageSlot, isFirst: Bool) throws(UsageFailure) {
        if mkdir(folder, 0o700) != 0, errno != EEXIST { throw failure }
        let number = slot.start / span
        let descriptor = open(path(of: number), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw failure }
        defer { close(descriptor) }
        let end = isFirst ? off_t(read(number).length) : lseek(descriptor, 0, SEEK_END)
        let bytes = slot.bytes
        guard end >= 0, ftruncate(descriptor, end) == 0 else { throw failure }
        guard pwrite(descriptor, bytes, bytes.count, end) == bytes.count else {
            let cause = failure
            // Without this, the next slot would follow a part of this one.
            ftruncate(descriptor, end)
            throw cause
        }
    }

    /// Deletes the files that are too old, and those of a future that a wrong clock has shown.
    func prune(at time: Int64) {
        let newest = time / span
        for number in numbers where number <= newest - count || number > newest { unlink(path(of: number)) }
    }

    private var failure: UsageFailure { UsageFailure(folder: folder, reason: String(cString: strerror(errno))) }
}

/// The load could not be stored.
struct UsageFailure: Error, Hashable, Sendable {
    let folder: String
    /// The error text of the system.
    let reason: String

    var message: String { "The folder \(folder) cannot be written: \(reason). Check the disk and its free space." }
}
