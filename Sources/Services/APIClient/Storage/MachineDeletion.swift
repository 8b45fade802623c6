package import APIDocuments

extension PoolClient {
    /// Deletes a virtual machine together with its disks.
    ///
    /// - Returns: the task that deletes the disks, and a sentence about each disk.
    package func deleteMachineWithDisks(_ name: String) async throws(ClientError) -> (done: DoneDocument, fates: [String]) {
        let found = try await machine(name)
        let paths = found.requirements.diskPaths
        let volumes = try await volumes(machine: name).elements
        let done = try await deleteMachine(name, withDisks: true)
        var fates: [String] = []
        for volume in volumes where volume.kind != "iso" || volume.madeWith == found.name {
            guard let present = try await visibleVolume(volume.name), present.status != "deleting" else {
                fates.append("\(volume.kind == "iso" ? "ISO file" : "Disk") \"\(volume.name)\" was deleted.")
                continue
            }
            fates.append(Self.reason(for: present, isOwn: volume.madeWith == found.name))
        }
        let known = Set(volumes.map(\.path))
        fates += paths.filter { !known.contains($0) }.map { "\($0) was kept, because the pool does not manage that file." }
        return (done, fates)
    }

    private static func reason(for volume: VolumeDocument, isOwn: Bool) -> String {
        let disk = "Disk \"\(volume.name)\""
        if !volume.machines.isEmpty { return "\(disk) was kept, because it is used by \(volume.machines.joined(separator: ", "))." }
        if let template = volume.template { return "\(disk) was kept, because it is used by template \"\(template)\"." }
        guard isOwn else { return "\(disk) was kept, because it was only attached. To delete it, run `ovm disk delete \(volume.name)`." }
        let owner = volume.owner.map { " (owner: \($0))" } ?? ""
        return "\(disk)\(owner) was kept, either because something else uses it or because you lack the permission to delete it."
    }

    /// The message after a virtual machine was deleted with its disks, which names each disk.
    package static func sentence(ofDeleted name: String, disks fates: [String]) -> String {
        (["\(name) was deleted."] + fates).joined(separator: " ")
    }
}
