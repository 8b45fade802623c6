package import APIDocuments
import PoolModel

extension PoolClient {
    /// The volumes that match all filters, by name. Nil means any.
    package func volumes(
        kind: String? = nil, repository: String? = nil, machine: String? = nil
    ) async throws(ClientError) -> Page<VolumeDocument> {
        try await readAll(API.listVolumes, query: ["kind": kind, "repository": repository, "vm": machine])
    }

    /// The names of the disks that only this virtual machine has.
    package func ownDisks(of machine: String) async throws(ClientError) -> [String] {
        try await volumes(kind: "disk", machine: machine).elements.filter { $0.machines == [machine] }.map(\.name)
    }

    /// The device names of the disks that an export of the virtual machine has.
    package func exportableDevices(of machine: String) async throws(ClientError) -> [String] {
        let disks = try await call(API.showMachine, machine).disks ?? []
        let media = try await volumes(kind: "iso", machine: machine).elements.map(\.path)
        return disks.filter { !$0.isCDROM && !media.contains($0.path ?? "") }.map(\.device)
    }

    package func volume(_ name: String) async throws(ClientError) -> VolumeDocument { try await call(API.showVolume, name) }

    /// Creates a volume. Its document has the task that makes the content.
    package func createVolume(_ request: CreateVolumeRequest) async throws(ClientError) -> VolumeDocument {
        try await call(API.createVolume, body: request)
    }

    /// Creates a volume for a file, or finds the one that an interrupted command has begun. So the same command continues an upload.
    ///
    /// - Parameter acceptsComplete: whether the volume can be complete already, because the caller compares its content.
    package func beginVolume(_ request: CreateVolumeRequest, acceptsComplete: Bool) async throws(ClientError) -> VolumeDocument {
        do throws(ClientError) {
            return try await createVolume(request)
        } catch {
            guard case .problem(let problem) = error, problem.refusal == PoolRefusalType.volumeNameTaken.rawValue else { throw error }
            guard let present = try await visibleVolume(request.name), present.kind == request.kind ?? "disk" else { throw error }
            switch present.status {
            // The content of an uploaded file is compared. Nobody knows where the content of another volume comes from.
            case "creating" where request.upload != nil: return present
            case "ready" where acceptsComplete: return present
            case "failed":
                // Nothing but the name is left of the failed attempt.
                if let task = try await deleteVolume(request.name).task { _ = try await waitForTask(task) }
                return try await createVolume(request)
            default: throw error
            }
        }
    }

    /// Returns nil if the volume does not exist, or if the caller may not see it.
    func visibleVolume(_ name: String) async throws(ClientError) -> VolumeDocument? {
        do throws(ClientError) {
            return try await volume(name)
        } catch {
            guard case .problem(let problem) = error, problem.kind == .notFound else { throw error }
            return nil
        }
    }

    package func changeVolume(_ name: String, _ request: ChangeVolumeRequest, expected: UInt64? = nil) async throws(ClientError)
        -> VolumeDocument
    {
        try await call(API.changeVolume, name, body: request, expected: expected)
    }

    /// - Returns: a document with the task that deletes the file.
    package func moveVolume(_ name: String, to repository: String) async throws(ClientError) -> TaskDocument {
        try await call(DiskMoveAPI.moveVolume, name, body: MoveVolumeRequest(repository: repository)).task
    }

    package func deleteVolume(_ name: String) async throws(ClientError) -> DoneDocument { try await call(API.deleteVolume, name) }
}
