package import AgentPorts
package import PoolModel
import Synchronization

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

    package func mount(of place: RepositoryPlace) async throws(VolumeError) -> UInt64 {
        try await ask(place, within: Self.markTime) { (engine) throws(StorageStop) in try engine.markArea().mount() }
    }

    /// A write can outlast its time limit. It would then put an old mark in the place of a recorded one.
    package func write(_ mark: RepositoryMark, to block: MarkBlock, in place: RepositoryPlace) async throws(VolumeError) {
        guard memory.withLock({ $0.markWrites.insert(place).inserted }) else { throw StorageThreads.silent.failure }
        let end: WorkEnd = WorkEnd { self.memory.withLock { _ = $0.markWrites.remove(place) } }
        try await ask(place, within: Self.markTime) { [pool] (engine) throws(StorageStop) in
            defer { end.reach() }
            try engine.markArea().write(mark, to: block, of: pool)
        }
    }
}
