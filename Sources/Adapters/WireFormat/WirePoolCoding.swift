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

    /// The reason why no agent could read this entry from the log. Nil also for an oversized entry, because the core refuses that one.
    package func fault(of entry: PoolEntry) -> Message? {
        let bytes = entry.wireBytes
        guard bytes.count <= PoolLimits.entryBytes else { return nil }
        do throws(WireError) {
            _ = try WirePoolEntry(checking: bytes).model()
            return nil
        } catch {
            return .foreign("The pool cannot store this change. \(error.message) Make the change with a valid value.")
        }
    }
}
