package import AgentCore
import AgentPorts
import PoolModel
package import PoolStateMachine
import SwiftProtobuf

/// Converts the pool's state to the bytes of a snapshot and back. The bytes contain the state's digest. If the digest does not match, the
/// snapshot is rejected.
package struct WireStateSnapshotCoding: StateSnapshotEncoding, PoolStateDecoding {
    package init() {}

    package func encode(_ state: PoolState) -> [UInt8] {
        var wire = WirePoolStateSnapshot(state.parts)
        wire.digest = state.digest
        do {
            return try wire.serializedBytes()
        } catch {
            // Encoding fails only above 2 GiB. The limits of the pool keep snapshots far below that.
            preconditionFailure("our own snapshot could not be encoded: \(error)")
        }
    }

    package func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState {
        do {
            let wire = try WirePoolStateSnapshot(serializedBytes: data, options: PeerFrameCoding.decodingOptions)
            guard wire.version <= WireVersion.stateSnapshot else {
                throw WireError(
                    "Its format has version \(wire.version), but this agent supports only version \(WireVersion.stateSnapshot).",
                    isNewer: true)
            }
            if wire.holdsUnknownFields { throw WireError.unknownField }
            let state = try PoolState(restoring: wire.model())
            guard state.digest == wire.digest else { throw WireError("The checksum is wrong.") }
            return state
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
