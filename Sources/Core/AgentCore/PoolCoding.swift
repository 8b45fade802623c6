package import PoolModel
package import PoolStateMachine
package import RaftCore

/// The encoding of this program. The size of a command and the digest of a state follow from it. WireFormat implements this protocol.
///
/// Equal values give equal bytes, also in another version of the program. So a new field adds no bytes while it has its default value.
package protocol PoolCoding: PoolStateDecoding {
    /// The newest data format that this program can read and apply.
    var newestFormat: Int { get }
    /// The oldest data format that has this command.
    func minimumFormat(of command: PoolCommand) -> Int

    func bytes(of entry: PoolEntry) -> [UInt8]
    /// The bytes for the disk and the peers. They contain `PoolEntry.bytes` unchanged.
    func bytes(of entry: RaftEntry) -> [UInt8]
    func bytes(of parts: PoolStateParts) -> [UInt8]
}

extension PoolCoding {
    // Only a coder that simulates another version of the program replaces these two.
    package var newestFormat: Int { PoolCommand.newestFormat }
    package func minimumFormat(of command: PoolCommand) -> Int { command.minimumFormat }

    /// The size of an entry in the log and on the network, in bytes. It includes the index, the term and the lengths.
    package func size(of entry: PoolEntry) -> Int { (entry.bytes ?? bytes(of: entry)).count + PoolLimits.entryEnvelopeBytes }

    /// The answer to `AgentEffect.computeDigest`.
    package func digest(of state: ComparedState) -> UInt64 { state.digest { bytes(of: $0) } }

    /// Returns the entry with its bytes, so that nobody encodes it again.
    func encoded(_ entry: PoolEntry) -> PoolEntry { entry.bytes == nil ? entry.keeping(bytes(of: entry)) : entry }
}
