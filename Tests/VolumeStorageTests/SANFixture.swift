import AgentPorts
import Foundation
import Glibc
import PoolModel
import Synchronization
import Testing

@testable import VolumeStorage

/// The real LVM on a loop device. Files stand in for the devices of the volumes.
struct SANFixture: EngineFixture {
    let folder: TemporaryFolder
    let lun: OpenFile
    let mapper: FileMapper
    let locks = RecordedLocks()
    let place = RepositoryPlace(kind: .san, location: "360000000000000000e00000000010001", identity: Scene.identity)

    init() throws {
        let folder = try TemporaryFolder()
        let file = try OpenFolder.local(folder.path).makeNameless()
        try file.setLength(512 << 20)
        let lun = try LoopDevices.attach(file)
        self.folder = folder
        self.lun = lun
        mapper = FileMapper(folder: folder, lun: lun)
    }

    func settings(server: UInt64 = 1) -> VolumeStorageSettings {
        var settings = VolumeStorageSettings()
        settings.server = ServerID(server)
        settings.devices = "\(folder.path)/server\(server)"
        settings.runFolder = settings.devices
        settings.captureFolder = "\(folder.path)/captures"
        settings.sanConfiguration = folder.path
        settings.lunMapper = server == 1 ? mapper : FileMapper(folder: folder, lun: lun)
        settings.lookTime = .seconds(120)
        return settings
    }

    func storage(pool: UInt64, _ change: (inout VolumeStorageSettings) -> Void) -> VolumeStorage {
        var own = settings()
        change(&own)
        return VolumeStorage(pool: UniqueIdentifier(high: 3, low: pool), images: PretendedImages(), settings: own, locks: locks)
    }

    func engine(server: UInt64 = 1) -> SANEngine {
        let own = settings(server: server)
        let lock = MetadataLock(location: place.location, port: locks, folder: own.runFolder)
        return SANEngine(place: place, pool: UniqueIdentifier(high: 3, low: 4), settings: own, lock: lock)
    }

    func putForeign(_ file: String, bytes: Int) throws {
        let found = try LUNMetadata(device: lun.path, pool: Scene.identity, settings: settings()).group()
        let group = try #require(found)
        let metadata = LUNMetadata(device: lun.path, pool: group.owner, settings: settings())
        try engine().lock.holding { (lock) throws(StorageStop) in
            try metadata.change(["lvcreate", "-an", "-Zn", "--size", "\(bytes)b", "--name", file, group.name], under: lock)
        }
    }
}

/// Keeps the content of each volume in a file. A new file begins with old data.
final class FileMapper: LUNMapper {
    private let folder: TemporaryFolder
    private let lun: OpenFile
    private let tables = Mutex<[String: [Range<Int64>]]>([:])
    private let clearings = Mutex<[Range<Int64>]>([])

    init(folder: TemporaryFolder, lun: OpenFile) {
        self.folder = folder
        self.lun = lun
    }

    /// The parts of the LUN that the devices have, and those that were cleared.
    var mapped: [String: [Range<Int64>]] { tables.withLock { $0 } }
    var cleared: [Range<Int64>] { clearings.withLock { $0 } }

    func device(ofLUN wwid: String) -> String? { lun.path }
    func sizes() -> [String: Int64] { mapped.mapValues { ranges in Int64(ranges.map(\.count).reduce(0, +)) } }
    func path(of name: String) -> String { "\(folder.path)/\(name)" }

    func map(_ name: String, uuid: String, to ranges: [Range<Int64>], ofLUN wwid: String) throws(StorageStop) {
        if !exists(path(of: name)) { write("DELETED", to: path(of: name)) }
        truncate(path(of: name), ranges.map(\.count).reduce(0, +))
        tables.withLock { $0[name] = ranges }
    }

    func remove(_ name: String) -> Bool {
        let descriptors = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
        let files = descriptors.compactMap { try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\($0)") }
        guard mapped[name] == nil || !files.contains(path(of: name)) else { return false }
        tables.withLock { $0[name] = nil }
        return true
    }

    func cutOff(_ name: String) { tables.withLock { $0[name] = [] } }

    func clear(_ range: Range<Int64>, of name: String) throws(StorageStop) {
        for length in [range.lowerBound, range.upperBound] { truncate(path(of: name), Int(length)) }
        let ranges = mapped[name] ?? []
        clearings.withLock { $0 += ranges }
    }
}

/// Gives the lock at once, and notices a second owner.
final class RecordedLocks: RepositoryLockPort {
    private let taken = Mutex<Set<String>>([])

    func acquire(_ location: String) async throws(VolumeError) {
        guard taken.withLock({ $0.insert(location).inserted }) else { throw VolumeError(.other, "The lock has an owner.") }
    }

    func release(_ location: String) async { taken.withLock { _ = $0.remove(location) } }
    func held() async -> [String] { taken.withLock { $0.sorted() } }
}
