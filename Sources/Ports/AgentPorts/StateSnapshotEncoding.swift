package import PoolStateMachine

/// Encodes a pool's state as the bytes of a snapshot. Core's `PoolStateDecoding` decodes them. WireFormat implements both.
package protocol StateSnapshotEncoding: Sendable {
    /// Equal states always give equal bytes.
    func encode(_ state: PoolState) -> [UInt8]
}
