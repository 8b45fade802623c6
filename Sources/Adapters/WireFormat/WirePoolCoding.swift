package import AgentCore
package import PoolModel
package import PoolStateMachine
package import RaftCore

/// The coder that an agent receives.
package struct WirePoolCoding: PoolCoding {
    package init() {}

    package func bytes(of entry: PoolEntry) -> [UInt8] { entry.wireBytes }
    package func bytes(of entry: RaftEntry) -> [UInt8] { WireEntry(entry).bytes }
    /// The bytes lack the version of a snapshot, because agents of different versions must compute the same digest.
    package func bytes(of parts: PoolStateParts) -> [UInt8] { WirePoolStateSnapshot(parts).bytes }
    package func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState { try WireStateSnapshotCoding().decode(data) }
}
