import AgentPorts
import Dispatch
import Glibc
import PoolModel
import Synchronization

/// The reason why work on the storage ended early.
enum StorageStop: Error, Hashable, Sendable {
    /// Nobody wants the result any more.
    case cancelled
    case failed(VolumeError)

    /// - Parameter message: one sentence with the cause, and one with the advice.
    static func other(_ message: String) -> StorageStop { .failed(VolumeError(.other, message)) }

    static func owned(_ location: String, by pool: String) -> StorageStop {
        .other(
            """
            The repository at \(location) belongs to another pool (\(pool.prefix(36))). If that pool is lost or has stopped using the \
            repository, take it over (`ovm storage create \(location.shellWord) --take-over`).
            """)
    }

    static func nothingToTakeOver(_ location: String) -> StorageStop {
        .other(
            """
            \(SystemText.thisServer) finds no repository to take over at \(location), or another one than the pool knows. Mount the \
            storage, or make a new repository (`ovm storage create \(location.shellWord)`).
            """)
    }

    static func foreign(_ path: String) -> StorageStop {
        .other("The pool did not make \(path) for this disk, so it does not change the file. Check the repository (`ovm storage check`).")
    }

    static func shrunk(_ path: String) -> StorageStop {
        .other("\(path) became shorter during the copy. Try again when the file is not in use.")
    }

    static let notInBin = StorageStop.other("The bin does not have this disk any more. Check the bin (`ovm disk ls --deleted`).")

    /// The original does not fit into its copy. A copy has at least the size that the pool has recorded for the original.
    static func tooLarge(_ original: String, bytes: Int64) -> StorageStop {
        let size = Mebibytes(roundingUp: bytes)
        return .other(
            "The copy cannot be smaller than the original disk (\(original)). Record its size first (`ovm disk resize DISK --size \(size.count)M`)."
        )
    }

    /// The system refused a call.
    ///
    /// - Parameters:
    ///   - action: the refused action, as in "The agent cannot …".
    ///   - code: the value of `errno`.
    static func system(_ action: String, _ code: Int32) -> StorageStop {
        switch code {
        case ENOSPC, EDQUOT:
            .failed(VolumeError(.full, "There is no space left to \(action). Delete unused disks or ISO files, then try again."))
        case EROFS:
            .other("The agent cannot \(action), because the storage is read-only. Mount the storage read-write, then try again.")
        case ENOMEM, EMFILE, ENFILE:
            .other("The agent cannot \(action): \(SystemText.error(code)). Try again when the server is less busy.")
        case EACCES, EPERM:
            .other("The agent cannot \(action): \(SystemText.error(code)). Check the permissions of the storage, then try again.")
        case ELOOP:
            .other("The agent cannot \(action), because it follows no link on shared storage. Use the path to which the link leads.")
        case EFBIG:
            .other("The agent cannot \(action): \(SystemText.error(code)). Use a repository whose file system allows larger files.")
        default:
            .other("The agent cannot \(action): \(SystemText.error(code)). Check the storage, then try again.")
        }
    }
}

/// Texts from the C library.
enum SystemText {
    /// This server as the subject of a sentence. A failed task does not show its server, and the engines do not know the server's name.
    static var thisServer: String {
        var buffer = [CChar](repeating: 0, count: 256)
        guard gethostname(&buffer, 255) == 0 else { return "The server that ran the task" }
        let name = String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return "The server \(name)"
    }

    /// Returns the meaning of an `errno` value, for example "No space left on device". This function is thread-safe.
    static func error(_ number: Int32) -> String {
        var buffer = [CChar](repeating: 0, count: 128)
        guard strerror_r(number, &buffer, buffer.count) == 0 else { return "error \(number)" }
        return String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}

/// Tells a blocking piece of work that nobody waits for it any more.
final class StopSign: Sendable {
    private let isSet = Atomic(false)
    private let bell = DispatchSemaphore(value: 0)

    func set() {
        isSet.store(true, ordering: .releasing)
        bell.signal()
    }

    func check() throws(StorageStop) {
        if isSet.load(ordering: .acquiring) { throw .cancelled }
    }

    /// Blocks like `pause`, and returns whether the sign is set.
    func isSet(within time: Duration) -> Bool {
        do throws(StorageStop) { try pause(for: time) } catch { return true }
        return false
    }

    /// Blocks this thread for a time, or until the sign is set.
    func pause(for time: Duration) throws(StorageStop) {
        guard time > .zero else { return try check() }
        let nanoseconds = Int(clamping: time.components.seconds) * 1_000_000_000 + Int(time.components.attoseconds / 1_000_000_000)
        guard bell.wait(timeout: .now() + .nanoseconds(nanoseconds)) == .success else { return }
        bell.signal()
        throw .cancelled
    }
}
