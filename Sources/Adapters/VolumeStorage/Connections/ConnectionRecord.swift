import Glibc
import PoolModel
import ServerEnvironment

/// The note of a connection, without its secret. By it, the next run of the agent ends what the pool has removed meanwhile.
struct ConnectionRecord: Codable {
    private let location: String
    private let kind: String
    private let hosts: [String]
    private let path: String
    private let user: String

    init(_ connection: StorageConnection) {
        location = connection.location
        kind = connection.source.kind.rawValue
        hosts = connection.source.hosts
        path = connection.source.path
        user = connection.source.user
    }

    static func all(_ settings: VolumeStorageSettings) -> [StorageConnection] {
        SystemFile.names(in: folder(settings), limit: 4_096).compactMap { name -> StorageConnection? in
            guard name.hasSuffix(".json"), let text = SystemFile.text("\(folder(settings))/\(name)"),
                let record = SmallDocument.decode(ConnectionRecord.self, Array(text.utf8)),
                let kind = StorageProtocol(rawValue: record.kind)
            else { return nil }
            let source = StorageSource(kind: kind, hosts: record.hosts, path: record.path, user: record.user)
            return StorageConnection(location: record.location, source: source)
        }
    }

    func store(_ settings: VolumeStorageSettings) throws(ConnectionFailure) {
        do throws(StorageStop) {
            let bytes = try SmallDocument.encode(self)
            let records = try OpenFolder.making(Self.folder(settings), mode: 0o700)
            if try records.read(name, limit: bytes.count) != bytes { try records.replace(name, with: bytes, by: name + ".new") }
        } catch { throw error.asConnectionFailure(.other) }
    }

    func remove(_ settings: VolumeStorageSettings) { unlink("\(Self.folder(settings))/\(name)") }

    private static func folder(_ settings: VolumeStorageSettings) -> String { settings.runFolder + "/connections" }

    /// FNV-1a, because a location can be too long for a name.
    private var name: String {
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in location.utf8 { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
        return "\(hash).json"
    }
}
