import Glibc
import Synchronization

/// Knows the work that is under way, and tells of it when the process crashes.
///
/// The handler of the signal writes one line for each piece of work to standard error, and adds one byte to a file. It may neither allocate
/// nor lock, so the lines are ready in memory.
package final class CrashRecord: @unchecked Sendable {
    // Unchecked: each line has one writer, between `begin` and `end`. The handler reads without a lock, and may get a torn line.

    /// The place of one line.
    package struct Entry: Sendable {
        fileprivate let offset: Int
    }

    private static let mostLines = 4_096
    /// The first byte of a line has its length, or 0 if the place is free.
    private static let lineBytes = 256
    private static let signals = [SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV]
    /// A crash is forgotten after this time without another one.
    private static let memorySeconds = 24 * 3_600
    /// A handler of a signal has no argument for its owner.
    nonisolated(unsafe) private static var installed: CrashRecord?

    private let lines = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: mostLines * lineBytes)
    private let freeOffsets = Mutex(Array(stride(from: 0, to: mostLines * lineBytes, by: lineBytes).reversed()))
    private let file: UnsafeMutablePointer<CChar>
    private let process = getpid()

    /// - Parameter file: gets one byte for each crash.
    package init(file: String) {
        let name = file.utf8CString
        self.file = .allocate(capacity: name.count)
        for (index, character) in name.enumerated() { self.file[index] = character }
        lines.initialize(repeating: 0)
    }

    deinit {
        lines.deallocate()
        file.deallocate()
    }

    /// Handles the signals of faults from now on. Call this once, before other threads do any work.
    package func install() {
        Self.installed = self
        var action = sigaction()
        action.__sigaction_handler.sa_handler = { signal in
            CrashRecord.installed?.tell()
            // The signal has its default action again.
            raise(signal)
        }
        action.sa_flags = Int32(bitPattern: UInt32(SA_RESETHAND)) | SA_ONSTACK
        for signal in Self.signals { sigaction(signal, &action, nil) }
    }

    /// Notes the beginning of some work.
    ///
    /// - Parameter text: one line without secrets. It is cut after 254 bytes.
    /// - Returns: nil if there is no room for the line.
    package func begin(_ text: String) -> Entry? {
        guard let offset = freeOffsets.withLock({ $0.popLast() }) else { return nil }
        var length = 0
        for byte in text.utf8.prefix(Self.lineBytes - 2) {
            length += 1
            lines[offset + length] = byte
        }
        lines[offset + length + 1] = UInt8(ascii: "\n")
        lines[offset] = UInt8(length + 1)
        return Entry(offset: offset)
    }

    package func end(_ entry: Entry) {
        lines[entry.offset] = 0
        freeOffsets.withLock { $0.append(entry.offset) }
    }

    /// The number of crashes in a row with less than a day between them. 0 after a day without one.
    package static func recentCrashes(in file: String) -> Int {
        var status = stat()
        guard stat(file, &status) == 0 else { return 0 }
        guard time(nil) - status.st_mtim.tv_sec >= memorySeconds else { return Int(status.st_size) }
        unlink(file)
        return 0
    }

    /// Runs in the handler of a signal. A forked child has the handler too, but its crash is not that of this process.
    private func tell() {
        guard getpid() == process, let start = lines.baseAddress else { return }
        let notice: StaticString = "crash: The agent has crashed. Each request that was in work has a line below.\n"
        _ = write(STDERR_FILENO, notice.utf8Start, notice.utf8CodeUnitCount)
        var offset = 0
        while offset < lines.count {
            if start[offset] > 0 { _ = write(STDERR_FILENO, start + offset + 1, Int(start[offset])) }
            offset += Self.lineBytes
        }
        let descriptor = open(file, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o600)
        _ = write(descriptor, notice.utf8Start, 1)
    }
}
