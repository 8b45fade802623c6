package import AgentCore
import AgentPorts
import PoolModel
package import PoolStateMachine
import SwiftProtobuf

/// Converts the pool's state to the bytes of a snapshot and back. The bytes end with their checksum. If the checksum does not match, the
/// snapshot is rejected.
package struct WireStateSnapshotCoding: StateSnapshotEncoding, PoolStateDecoding {
    package init() {}

    package func encode(_ state: PoolState) -> [UInt8] {
        var wire = WirePoolStateSnapshot(state.parts)
        wire.version = WireVersion.stateSnapshot
        var bytes = wire.bytes
        bytes += Self.checksumField(of: bytes[...])
        return bytes
    }

    /// Protocol Buffers read two messages in a row as one. So the checksum is a field of the snapshot, and covers all bytes before it.
    private static func checksumField(of bytes: ArraySlice<UInt8>) -> [UInt8] {
        var digest = StateDigest()
        digest.add(bytes)
        // A field with the value zero would be left out.
        return WirePoolStateSnapshot.with { $0.checksum = max(1, digest.result) }.bytes
    }

    private static let checksumBytes = checksumField(of: []).count

    package func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState {
        do {
            let wire = try WirePoolStateSnapshot(serializedBytes: data, options: PeerFrameCoding.decodingOptions)
            guard wire.version <= WireVersion.stateSnapshot else {
                throw WireError(
                    "Its format has version \(wire.version), but this agent supports only version \(WireVersion.stateSnapshot).",
                    isNewer: true)
            }
            if wire.holdsUnknownFields { throw WireError.unknownField }
            guard data.suffix(Self.checksumBytes).elementsEqual(Self.checksumField(of: data.dropLast(Self.checksumBytes))) else {
                throw WireError("The checksum is wrong.")
            }
            return try PoolState(restoring: wire.model())
        } catch let error as WireError where error.isNewer {
            throw PoolStateDecodingError(
                message: """
                    The pool data was written by a newer agent. \(error.message) \
                    Install the newest agent version on this server, then start the agent again.
                    """)
        } catch let error as WireError {
            throw refusal(error.message)
        } catch let error as PoolStateRestoringError {
            throw refusal(error.message)
        } catch {
            throw refusal("The data cannot be decoded.")
        }
    }

    private func refusal(_ cause: String) -> PoolStateDecodingError {
        PoolStateDecodingError(damage: cause)
    }
}
