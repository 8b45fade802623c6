package import PoolModel

/// The mounts and sessions by which this server reaches shared storage.
package protocol StorageConnectionPort: Sendable {
    /// Names all connections that the pool wants. They are made, repaired and ended in the background.
    func keepConnected(_ connections: [StorageConnection])

    /// Makes one connection now, within 160 s. It ends after some minutes, unless `keepConnected` names it.
    func connect(_ connection: StorageConnection) async throws(ConnectionFailure)

    /// Returns the newest results at once.
    func connectionFacts() -> ConnectionFacts

    /// Tries a source within 160 s, and leaves the storage and this server as they were.
    ///
    /// - Parameter folder: the future mount point. Nil for block storage.
    func trial(of source: StorageSource, at folder: String?) async throws(ConnectionFailure) -> StorageOffer

    /// Lists what the hosts of a source offer to this server, within 160 s.
    func scan(_ source: StorageSource) async throws(ConnectionFailure) -> [StorageOffer]
}

// Storage that only tests use connects nothing.
extension StorageConnectionPort {
    package func keepConnected(_ connections: [StorageConnection]) {}
    package func connect(_ connection: StorageConnection) async throws(ConnectionFailure) {}
    package func connectionFacts() -> ConnectionFacts { ConnectionFacts() }
    package func scan(_ source: StorageSource) async throws(ConnectionFailure) -> [StorageOffer] { [] }

    package func trial(of source: StorageSource, at folder: String?) async throws(ConnectionFailure) -> StorageOffer {
        throw ConnectionFailure(fault: .unreachable)
    }
}
