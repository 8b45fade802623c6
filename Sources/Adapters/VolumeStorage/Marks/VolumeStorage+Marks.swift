package import AgentPorts
package import PoolModel

extension VolumeStorage: RepositoryMarkPort {
    private static let markTime: Duration = .seconds(20)

    package func mark(of server: ServerID, in place: RepositoryPlace) async throws(VolumeError) -> RepositoryMark? {
        try await ask(place, within: Self.markTime) { [pool] (engine) throws(StorageStop) in
            try engine.markArea().mark(of: server, in: pool)
        }
    }

    package func marks(in place: RepositoryPlace) async throws(VolumeError) -> [RepositoryMark] {
        try await ask(place, within: Self.markTime) { [pool] (engine) throws(StorageStop) in try engine.markArea().marks(of: pool) }
    }

    package func write(_ mark: RepositoryMark, in place: RepositoryPlace) async throws(VolumeError) {
        try await ask(place, within: Self.markTime) { [pool] (engine) throws(StorageStop) in try engine.markArea().write(mark, of: pool) }
    }
}
