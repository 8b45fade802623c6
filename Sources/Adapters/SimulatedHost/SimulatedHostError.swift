/// The reason why a simulated host cannot be served.
package enum SimulatedHostError: Error, Hashable, Sendable {
    /// `path` is too long for a Unix domain socket.
    case socketPathTooLong(path: String)
    /// The group or other users can access `path`, which has `mode`.
    case notPrivate(path: String, mode: UInt32)
    /// `path` belongs to another user.
    case notOwned(path: String)
    /// Another simulated host uses `folder`.
    case inUse(folder: String)
    /// simulated.json is invalid.
    case badSettings(path: String, reason: String)
    /// A system call failed. `code` is the value of `errno`.
    case system(operation: String, path: String, code: Int32)

    /// The cause and the solution, one sentence each.
    package var message: String {
        switch self {
        case .socketPathTooLong(let path):
            """
            The socket path \(path) has \(path.utf8.count) bytes, but the limit is \(SimulatedHostLimits.socketPathBytes). \
            Use --data to choose a data directory with a shorter path. For a demo, use --dir instead.
            """
        case .notPrivate(let path, let mode):
            """
            Other users can access \(path) (mode \(String(mode, radix: 8))) and could control the simulated host. \
            Run `chmod go= \(path)`, then try again.
            """
        case .notOwned(let path):
            "\(path) belongs to another user. Run ovm as that user, or change the owner with `chown`."
        case .inUse(let folder):
            "Another simulated host uses \(folder). Stop that host first, or choose another data directory."
        case .badSettings(let path, let reason):
            "\(path) cannot be used, because \(reason). Correct the file, or delete it to use the defaults."
        case .system(let operation, let path, let code):
            "The simulated host cannot \(operation) \(path): \(SystemText.error(code)). Fix the cause, then try again."
        }
    }
}
