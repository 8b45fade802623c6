import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import WireFormat

/// The real encoding, in a program that may be of another version or have a planted bug.
struct SimulatedCoding: PoolCoding {
    var newestFormat = PoolCommand.newestFormat
    /// The commands that only the newest format has.
    var isNew: @Sendable (PoolCommand) -> Bool = { _ in false }
    /// A planted bug: the restored state has a different event history than the stored state. Only the digest shows the difference.
    var decodesWrongly = false
    /// The state of a rehearsal's first snapshot, which has no bytes. All its agents share this value.
    var original: PoolState?

    func minimumFormat(of command: PoolCommand) -> Int { isNew(command) ? newestFormat : command.minimumFormat }
    func bytes(of entry: PoolEntry) -> [UInt8] { WirePoolCoding().bytes(of: entry) }
    func bytes(of entry: RaftEntry) -> [UInt8] { WirePoolCoding().bytes(of: entry) }
    func bytes(of parts: PoolStateParts) -> [UInt8] { WirePoolCoding().bytes(of: parts) }

    func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState {
        if let original, data.isEmpty { return original }
        let state = try WirePoolCoding().decode(data)
        guard decodesWrongly else { return state }
        var parts = state.parts
        parts.eventDigest &+= 1
        do { return try PoolState(restoring: parts) } catch { return state }
    }
}

extension ComparedState {
    /// A digest of the values instead of their encoding. It also finds a field that the encoding omits, but differs between processes.
    var digestInProcess: UInt64 { digest { withUnsafeBytes(of: $0.hashValue) { Array($0) } } }
}
