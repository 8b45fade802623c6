import AgentPorts
import PoolModel

/// The storage of an agent that manages none.
struct NoVolumes: VolumePort {
    private static let message = "This server does not manage storage. Use another server."

    func sightings(of places: [RepositoryPlace]) async -> [RepositorySighting] { [] }

    func perform(
        _ operation: StorageOperation, as attempt: StorageAttempt, progress: @escaping @Sendable (Int) -> Void
    ) async -> StorageOperationResult { .failed(cause: .foreign(Self.message)) }

    func received(for job: TaskID) async -> Int64? { nil }

    func receive(_ bytes: [UInt8], at offset: Int64, for job: TaskID) async throws(VolumeError) -> Int64 {
        throw VolumeError(.unknownUpload, Self.message)
    }

    func files(in place: RepositoryPlace) async throws(VolumeError) -> [StoredFile] { throw VolumeError(.other, Self.message) }
}
