import FoundationEssentials
import PoolModel

/// The proof that a pool has made or adopted a file: `.NAME.json` beside it, or the tags of a logical volume. A name is no proof.
struct VolumeNote: Codable, Hashable, Sendable {
    static let limit = 4_096

    var pool: String
    /// `VolumeLabel.identity`.
    let volume: String
    /// The task that made the file. So a later attempt of that task knows its own work.
    let job: UInt64
    var name: String
    let kind: String
    /// The SHA-256 of an uploaded or downloaded file.
    var sha256: String?
    /// In the bin of a folder: the pool's time of the deletion, in milliseconds. Release 0.1.0 neither writes nor reads it.
    var deleted: Int64?
    /// In a folder: the length of the file when it got its name. Release 0.1.0 neither writes nor reads it.
    var bytes: Int64?

    static func name(for volume: String) -> String { ".\(volume).json" }

    /// Nil if the note is damaged.
    var label: VolumeLabel? {
        guard let identity = UniqueIdentifier(volume), let name = VolumeName(name), let kind = VolumeKind(rawValue: kind) else {
            return nil
        }
        return VolumeLabel(identity: identity, name: name, kind: kind)
    }

    func names(_ label: VolumeLabel, of pool: PoolID) -> Bool { self.pool == pool.description && volume == label.identity.description }

    /// The least length of the file, if the pool knows it with this size. A resize ends at a whole MiB, and leaves the note as it is.
    func leastBytes(at size: Mebibytes) -> Int64? {
        bytes.map { (first: Int64) -> Int64 in first > size.bytes - (1 << 20) ? min(first, size.bytes) : size.bytes }
    }
}

extension VolumeNote {
    init(_ label: VolumeLabel, of pool: PoolID, job: TaskID, digest: SHA256Digest? = nil, bytes: Int64? = nil) {
        self.init(
            pool: pool.description, volume: label.identity.description, job: job.number, name: label.name.text, kind: label.kind.rawValue,
            sha256: digest?.hexadecimal, bytes: bytes)
    }
}

extension VolumePlace {
    /// The volume's name in the bin. No other volume has it, also after the pool's log was taken back in time.
    var binEntry: String { "\(label.identity.high)-\(label.identity.low)-\(label.name.text.prefix(60))" }
}

/// The file that carries the identity of a folder repository.
struct RepositoryMarker: Codable, Hashable, Sendable {
    static let name = ".ovm-repository"
    static let limit = 4_096

    let identity: String
    /// The pool that owns the repository. No other pool sees it. Nil in a file that an operator has written: it then belongs to every pool
    /// that has added it.
    var pool: String?

    func belongs(to pool: PoolID) -> Bool { (self.pool ?? pool.description) == pool.description }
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
