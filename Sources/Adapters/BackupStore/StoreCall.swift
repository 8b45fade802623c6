import AgentPorts
import Glibc
import ServerEnvironment
import Synchronization
import SystemBasics

/// One call of the port, on its thread.
struct StoreCall {
    let settings: BackupStoreSettings
    let stop: CallStop
    let work: WorkFolder

    /// Runs `body` with a folder that is gone afterwards.
    static func perform<Value>(
        _ settings: BackupStoreSettings, _ stop: CallStop, _ body: (StoreCall) throws(BackupError) -> Value
    ) -> Result<Value, BackupError> {
        do {
            let work = try WorkFolder(in: settings.folder)
            defer { WorkFolder.remove(work.path) }
            return .success(try body(StoreCall(settings: settings, stop: stop, work: work)))
        } catch {
            return .failure(error)
        }
    }
}

/// Tells a call that its task was cancelled, or that its time is over.
final class CallStop: Sendable {
    private let isSet = Atomic(false)
    private let deadline = Mutex<ContinuousClock.Instant?>(nil)

    /// Gives the call this much time from now on.
    func allow(_ time: Duration) { deadline.withLock { $0 = .now + time } }

    func set() { isSet.store(true, ordering: .relaxed) }

    func check() throws(BackupError) {
        if isSet.load(ordering: .relaxed) { throw BackupError(.cancelled) }
        if let end = deadline.withLock({ $0 }), end <= .now { throw BackupError(.unreadable, "the reading takes too long") }
    }

    /// Blocks for a time, unless `check` fails meanwhile.
    func pause(for time: Duration) throws(BackupError) {
        let end: ContinuousClock.Instant = .now + time
        while case let left = ContinuousClock.now.duration(to: end), left > .zero {
            try check()
            usleep(UInt32(min(left, Duration.milliseconds(100)) / Duration.microseconds(1)))
        }
    }
}

/// Passes on the progress of a call, at most once a second.
final class ProgressReport {
    private let report: (Int) -> Void
    private var next = ContinuousClock.now

    init(_ report: @escaping (Int) -> Void) { self.report = report }

    func note(_ done: Int64, of total: Int64) {
        guard total > 0, ContinuousClock.now >= next else { return }
        next = .now + .seconds(1)
        report(Int(min(done, total) * 1_000 / total))
    }
}

/// The private folder of one call. It has the secrets that programs can only read from files.
struct WorkFolder {
    private static let prefix = "work-"

    let path: String

    init(in folder: String) throws(BackupError) {
        mkdir(folder, 0o700)
        var template = Array("\(folder)/\(Self.prefix)XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw .system("create a folder in \(folder)") }
        path = String(decoding: template.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    /// Writes a file that only its owner can read, and returns its path.
    @discardableResult
    func write(_ name: String, _ bytes: some Sequence<UInt8>) throws(BackupError) -> String {
        let file = open("\(path)/\(name)", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw .system("create a file in \(path)") }
        defer { close(file) }
        do { try FileStream(file).write(Array(bytes)) } catch { throw .system("write a file in \(path)", error.code) }
        return "\(path)/\(name)"
    }

    /// The free space of the file system, in bytes.
    var freeBytes: Int64 {
        var figures = statvfs()
        return statvfs(path, &figures) == 0 ? Int64(clamping: figures.f_bavail * figures.f_frsize) : 0
    }

    /// Removes the folders of an agent that was killed.
    static func removeLeftovers(in folder: String) {
        for name in SystemFile.names(in: folder, limit: .max) where name.hasPrefix(prefix) { remove("\(folder)/\(name)") }
    }

    /// Removes a file, or a folder with its content. It follows no link.
    static func remove(_ path: String) {
        guard unlink(path) != 0, errno == EISDIR else { return }
        for name in SystemFile.names(in: path, limit: .max) { remove("\(path)/\(name)") }
        rmdir(path)
    }
}
