import FoundationEssentials
import PoolModel

/// The small file beside each volume, `.NAME.json`. It names the task that made the volume. So a later attempt of that task knows its own
/// work, and an attempt of an earlier task leaves the volume alone.
struct VolumeNote: Codable, Hashable, Sendable {
    static let limit = 4_096

    /// The pool that the volume belongs to.
    let pool: String
    let job: UInt64
    /// The SHA-256 of an uploaded or downloaded file.
    var sha256: String?

    static func name(for volume: String) -> String { ".\(volume).json" }
}

/// The file that carries the identity of a folder repository.
struct RepositoryMarker: Codable, Hashable, Sendable {
    static let name = ".ovm-repository"
    static let limit = 4_096

    let identity: String
}

/// Small JSON files that operators can read.
enum SmallDocument {
    static func encode(_ value: some Encodable) throws(StorageStop) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted]
        do { return Array(try encoder.encode(value)) + [UInt8(ascii: "\n")] } catch {
            throw .other("The agent could not convert storage metadata to JSON (\(error)). Report this as a bug in ovm.")
        }
    }

    /// Returns nil if the bytes are something else, for example after an operator has changed the file.
    static func decode<Value: Decodable>(_ type: Value.Type, _ bytes: [UInt8]) -> Value? {
        do { return try JSONDecoder().decode(type, from: Data(bytes)) } catch { return nil }
    }
}
