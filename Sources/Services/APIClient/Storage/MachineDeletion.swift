package import APIDocuments

extension PoolClient {
    /// Deletes a virtual machine together with its disks.
    ///
    /// - Returns: the task that deletes the disks, and a sentence about each disk that stays.
    package func deleteMachineWithDisks(_ name: String) async throws(ClientError) -> (done: DoneDocument, kept: [String]) {
        let paths = try await machine(name).requirements.diskPaths
        let volumes = try await volumes(machine: name).volumes
        let done = try await deleteMachine(name, withDisks: true)
        var kept: [String] = []
        for volume in volumes where volume.kind != "iso" {
            guard let present = try await visibleVolume(volume.name), present.status != "deleting" else { continue }
            kept.append(Self.reason(for: present))
        }
        let known = Set(volumes.map(\.path))
        kept += paths.filter { !known.contains($0) }.map { "\($0) was kept, because the pool does not manage that file." }
        return (done, kept)
    }

    private static func reason(for volume: VolumeDocument) -> String {
        let disk = "Disk \"\(volume.name)\""
        if !volume.machines.isEmpty { return "\(disk) was kept, because it is used by \(volume.machines.joined(separator: ", "))." }
        if let template = volume.template { return "\(disk) was kept, because it is used by template \"\(template)\"." }
        let owner = volume.owner.map { " (owner: \($0))" } ?? ""
        return "\(disk)\(owner) was kept, either because something else uses it or because you lack the permission to delete it."
    }

    /// The message after a virtual machine was deleted with its disks, which names the disks that stay.
    package static func sentence(ofDeleted name: String, kept disks: [String]) -> String {
        guard !disks.isEmpty else { return "\(name) was deleted with its disks." }
        return "\(name) was deleted. "
            + disks.joined(separator: " ")
    }
}
