package import AgentPorts
import PoolModel
package import RaftCore
import SwiftProtobuf

/// Converts entries and configurations to bytes and back, for storage.
package struct WireEntryCoding: EntryCoding {
    package init() {}

    package func encode(_ entry: RaftEntry) -> [UInt8] { serialized(WireEntry(entry)) }

    package func decode(_ bytes: [UInt8]) throws(EntryCodingError) -> RaftEntry {
        do throws(WireError) {
            return try RaftEntry(wireBytes: bytes)
        } catch {
            throw error.isNewer ? .newer(cause: error.message) : .damaged
        }
    }

    package func encode(_ configuration: RaftConfiguration) -> [UInt8] { serialized(WireConfiguration(configuration)) }

    package func decodeConfiguration(_ bytes: [UInt8]) -> RaftConfiguration? {
        do {
            let wire = try WireConfiguration(serializedBytes: bytes, options: PeerFrameCoding.decodingOptions)
            return wire.holdsUnknownFields ? nil : try wire.model()
        } catch {
            return nil
        }
    }

    func serialized(_ message: some Message) -> [UInt8] {
        do {
            return try message.serializedBytes()
        } catch {
            // Encoding fails only above 2 GiB, or if a required field (proto2) is missing. Neither is possible here.
            preconditionFailure("our own message could not be encoded: \(error)")
        }
    }
}

extension RaftEntry {
    /// Decodes an entry, and keeps its bytes for the disk and for other servers.
    init(wireBytes bytes: [UInt8]) throws(WireError) {
        let wire: WireEntry
        do {
            wire = try WireEntry(serializedBytes: bytes, options: PeerFrameCoding.decodingOptions)
        } catch {
            throw WireError("A part of the message is damaged.")
        }
        if wire.holdsUnknownFields { throw .unknownField }
        self = try wire.model(bytes: bytes)
    }
}
