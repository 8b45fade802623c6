import Foundation
import PoolModel

@testable import VolumeStorage

/// Storage of one kind that is connected, but not prepared. It goes away with its last reference.
protocol EngineFixture {
    init() async throws
    /// It has the identity `Scene.identity`.
    var place: RepositoryPlace { get }
    /// A new agent, as from `Scene.storage(pool:)`.
    func storage(pool: UInt64, _ change: (inout VolumeStorageSettings) -> Void) -> VolumeStorage
    /// Makes a volume without a note in the prepared repository.
    func putForeign(_ file: String, bytes: Int) throws
}

extension EngineFixture {
    func storage(pool: UInt64) -> VolumeStorage { storage(pool: pool) { _ in } }
}

extension RepositoryKind {
    func fixture() async throws -> any EngineFixture {
        switch self {
        case .folder: return try FolderFixture()
        case .thinPool: return try ThinPoolFixture()
        case .san: return try await Self.make(SANFixture.self)
        case .ceph: return try await Self.make(CephFixture.self)
        }
    }

    private static func make<Fixture: EngineFixture>(_ type: Fixture.Type) async throws -> Fixture { try await Fixture() }
}

struct FolderFixture: EngineFixture {
    let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    var place: RepositoryPlace { RepositoryPlace(kind: .folder, location: folder.path, identity: Scene.identity) }
    func storage(pool: UInt64, _ change: (inout VolumeStorageSettings) -> Void) -> VolumeStorage { Scene.storage(pool: pool, change) }
    func putForeign(_ file: String, bytes: Int) throws { try Data(count: bytes).write(to: URL(fileURLWithPath: place.path(of: file))) }
}

struct ThinPoolFixture: EngineFixture {
    let lvm: StandInLVM
    let mapper = LoopMapper()

    init() throws { lvm = try StandInLVM() }

    var place: RepositoryPlace { lvm.place }

    func storage(pool: UInt64, _ change: (inout VolumeStorageSettings) -> Void) -> VolumeStorage {
        Scene.storage(pool: pool) { settings in
            lvm.settings(&settings)
            settings.thinMapper = mapper
            settings.runFolder = lvm.folder.path + "/run"
            settings.captureFolder = lvm.folder.path + "/captures"
            change(&settings)
        }
    }

    func putForeign(_ file: String, bytes: Int) throws {
        try Data(count: bytes).write(to: URL(fileURLWithPath: "\(lvm.folder.path)/vg0/\(file)"))
        write("\(bytes)||0.00|thin\n", to: "\(lvm.folder.path)/volumes/\(file)")
    }
}
