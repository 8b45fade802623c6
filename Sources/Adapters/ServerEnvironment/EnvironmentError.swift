import Glibc

/// An error in this server's files or settings.
package enum EnvironmentError: Error, Hashable, Sendable {
    /// Other users can access `path`.
    case notPrivate(path: String, mode: UInt32)
    /// `path` belongs to another user.
    case notOwned(path: String)
    /// The system call for `operation` on `path` failed. `code` is its `errno`.
    case system(operation: String, path: String, code: Int32)
    /// `path` is not suitable for `operation`. `reason` follows the word "because".
    case refused(operation: String, path: String, reason: String)
    /// A failure that has its own advice. Both parts are whole sentences.
    case failed(cause: String, advice: String)
    /// Another agent runs on this data directory.
    case inUse(path: String)
    /// The directory does not belong to a pool yet.
    case notFounded(path: String)
    /// The directory already belongs to a pool.
    case alreadyFounded(path: String)
    /// agent.json is invalid.
    case badConfiguration(path: String, reason: String)
    /// The data directory at `path` is older than its last run, according to the counter in `runs`. `server` is the server's name in the
    /// pool.
    case outdated(path: String, runs: String, server: String)
    /// No port was free.
    case noFreePort

    /// One sentence for the cause and one for what to do.
    package var message: String {
        switch self {
        case .notPrivate(let path, let mode):
            """
            \(path) contains secrets and must be private, but other users can access it (mode \(String(mode & 0o777, radix: 8))). \
            Run `chmod go= \(path)`, then try again.
            """
        case .notOwned(let path):
            "\(path) belongs to another user. Run ovm as that user, or change the owner with `chown`."
        case .system(_, _, let code):
            withoutGeneralAdvice + (Self.advice(for: code).map { " \($0), then try again." } ?? "")
        case .refused(let operation, let path, let reason):
            "This server cannot \(operation) \(path), because \(reason)."
        case .failed(let cause, let advice):
            "\(cause) \(advice)"
        case .inUse(let path):
            "An agent already uses the data directory \(path). Stop that agent first, or choose another data directory."
        case .notFounded(let path):
            "The data directory \(path) does not belong to a pool. Run `ovm pool bootstrap` or `ovm pool join` first."
        case .alreadyFounded(let path):
            """
            The data directory \(path) already belongs to a pool and will not be overwritten. To keep using that pool, run \
            `systemctl enable --now ovm-agent`. To use a different pool, choose another data directory. \
            Delete \(path) only if its pool no longer exists.
            """
        case .badConfiguration(let path, let reason):
            "\(path) cannot be used, because \(reason). Correct the file, or restore this one file from a backup."
        case .outdated(let path, let runs, let server):
            """
            The data directory \(path) is an old copy. This server (\(server)) lacks the pool's recent changes.
              If the pool has other servers, run `ovm server delete \(server)` on one of them. \
            Then, on \(server), rename \(path) and run `ovm pool join`.
              If \(server) is the only server, you can continue without those changes. To do so, run `rm \(runs)/runs`, then start the \
            agent.
            """
        case .noFreePort:
            "No free port was found on 127.0.0.1. Find the programs that hold many ports (`ss -tanp`), stop them, then try again."
        }
    }

    /// The message for a caller that adds its own advice.
    package var withoutGeneralAdvice: String {
        guard case .system(let operation, let path, let code) = self else { return message }
        return "This server cannot \(operation) \(path): \(String(cString: strerror(code)))."
    }

    private static func advice(for code: Int32) -> String? {
        switch code {
        case ENOSPC, EDQUOT: "Free some space"
        case EACCES, EPERM: "Check the permissions"
        case ENOENT, ENOTDIR: "Check the path"
        case EIO: "Check the disk"
        case ENOLCK: "Check that the file system supports file locks"
        default: nil
        }
    }
}
