import AgentPorts
import PoolModel

@testable import VolumeStorage

/// A prepared repository of any kind, with the agents of two pools. Its functions reach the volumes only through the engine.
struct EngineWorld {
    let fixture: any EngineFixture
    let storage: VolumeStorage
    /// The agent of another pool.
    let other: VolumeStorage

    init(_ kind: RepositoryKind, _ change: (inout VolumeStorageSettings) -> Void = { _ in }) async throws {
        let fixture = try await kind.fixture()
        self.fixture = fixture
        storage = fixture.storage(pool: 4, change)
        other = fixture.storage(pool: 9)
        _ = try engine.prepare(as: attempt(1))
    }

    var place: RepositoryPlace { fixture.place }
    var engine: any StorageEngine { storage.engine(for: place) }

    func volume(_ name: String, number: UInt64 = 1) -> VolumePlace {
        VolumePlace(repository: place, file: place.kind.hasFiles ? "disks/\(name)" : name, label: label(number))
    }

    /// Makes a foreign volume of 4 MiB.
    func plant(_ name: String) throws {
        try fixture.putForeign(volume(name).file, bytes: 4 << 20)
        try put("PRECIOUS", into: name)
    }

    /// Writes as a guest would.
    func put(_ text: String, into name: String) throws {
        try engine.activate(volume(name).file, for: .migrationTarget)
        let file = try OpenFile.device(at: engine.open(volume(name).file).path, writable: true)
        try file.write(Array(text.utf8) + [UInt8](repeating: 0, count: 16))
        try file.sync()
    }

    /// The bytes before the first zero.
    func text(of name: String) throws -> String {
        String(decoding: try engine.open(volume(name).file).read(limit: 64).prefix { $0 != 0 }, as: UTF8.self)
    }

    @discardableResult
    func perform(_ operation: StorageOperation, _ job: UInt64, _ number: Int = 1, by storage: VolumeStorage? = nil) async
        -> StorageOperationResult
    {
        await (storage ?? self.storage).perform(operation, as: attempt(job, number), progress: { _ in })
    }
}
