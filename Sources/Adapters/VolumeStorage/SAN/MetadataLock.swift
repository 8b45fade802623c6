import AgentPorts
import ServerEnvironment

/// The right to change one LUN: first a lock file of this server, then the lock in the pool's log.
struct MetadataLock: Sendable {
    private let location: String
    private let port: (any RepositoryLockPort)?
    private let file: LockFile

    init(location: String, port: (any RepositoryLockPort)?, folder: String) {
        self.location = location
        self.port = port
        file = LockFile(folder: folder, name: "san-\(location)")
    }

    /// - Parameter work: passes the file on to each program that it starts, because that program can outlive the agent.
    func holding<Value>(_ work: (OpenFile) throws(StorageStop) -> Value) throws(StorageStop) -> Value {
        guard let port else { throw .other("Only the agent of a pool can change the LUN \(location). Report this as a bug in ovm.") }
        return try file.holding { (held) throws(StorageStop) -> Value in
            let failure = PortCall.wait { () async -> VolumeError? in
                do throws(VolumeError) { try await port.acquire(location) } catch { return error }
                return nil
            }
            if let failure { throw StorageStop.failed(failure) }
            defer { PortCall.wait { await port.release(location) } }
            return try work(held)
        }
    }

    /// Gives back a lock under which nothing runs: that of a former agent, of a late answer, or of a failed release.
    func releaseIfUnused() {
        guard let port, PortCall.wait({ await port.held() }).contains(location) else { return }
        do throws(StorageStop) {
            try file.holding(within: .zero) { (_) throws(StorageStop) in PortCall.wait { await port.release(location) } }
        } catch { return }
    }
}
