package import AgentPorts
import PoolModel
package import RaftCore
import SwiftProtobuf

/// Converts entries and configurations to bytes and back, for storage.
package struct WireEntryCoding: EntryCoding {
    package init() {}

    package func encode(_ entry: RaftEntry) -> [UInt8] { WireEntry(entry).bytes }

    package func decode(_ bytes: [UInt8]) throws(EntryCodingError) -> RaftEntry {
        do throws(WireError) {
            return try RaftEntry(wireBytes: bytes)
        } catch {
            throw error.isNewer ? .newer(cause: error.message) : .damaged
        }
    }

    package func encode(_ configuration: RaftConfiguration) -> [UInt8] { WireConfiguration(configuration).bytes }

    package func decodeConfiguration(_ bytes: [UInt8]) -> RaftConfiguration? {
        do {
            let wire = try WireConfiguration(serializedBytes: bytes, options: PeerFrameCoding.decodingOptions)
            return wire.holdsUnknownFields ? nil : try wire.model()
        } catch {
            return nil
        }
    }
}

extension SwiftProtobuf.Message {
    var bytes: [UInt8] {
        do {
            return try serializedBytes()
        } catch {
            // Encoding fails only above 2 GiB, or if a required field (proto2) is missing. Neither is possible here.
            preconditionFailure("our own message could not be encoded: \(error)")
        }
    }

    /// Decodes a message that is stored as bytes inside another one.
    init(checking bytes: [UInt8]) throws(WireError) {
        do {
            try self.init(serializedBytes: bytes, options: PeerFrameCoding.decodingOptions)
        } catch {
            throw WireError("A part of the message is damaged.")
        }
        if holdsUnknownFields { throw .unknownField }
    }
}

extension RaftEntry {
    /// Decodes an entry, and keeps its bytes for the disk and for other servers.
    init(wireBytes bytes: [UInt8]) throws(WireError) { self = try WireEntry(checking: bytes).model(bytes: bytes) }
}

extension PoolEntry {
    var wireBytes: [UInt8] { bytes ?? WirePoolEntry(self).bytes }
}
