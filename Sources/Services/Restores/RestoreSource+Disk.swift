import AgentPorts
import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine

extension RestoreSource {
    /// The new disk for the backup of a disk without a machine.
    ///
    /// - Parameter name: nil takes the former name, or a similar one if that is taken.
    package func disk(
        named name: VolumeName?, repository: String?, group: GroupReference?, beside survivors: SurvivingFiles, _ state: PoolView
    ) throws(APIRefusal) -> (disk: VolumeDefinition, notes: [String]) {
        guard backup.disks.count == 1 else { throw damaged("It does not have exactly one disk.") }
        let former = backup.subject.name
        var volumes = try RestoredVolumes(from: self, repository: repository, beside: survivors, state)
        _ = try volumes.add(
            backup.disks[0].name, .disk, named: former, after: name?.text ?? "\(former)-restored",
            formerRepository: backup.subject.labels["repository"], group: group ?? self.group(in: state).map { .numbered($0.id) })
        let usual = volumes.definitions[0]
        let disk = VolumeDefinition(
            name: name ?? usual.name, kind: .disk, repository: usual.repository, origin: usual.origin, group: usual.group)
        return (disk, name == nil ? volumes.notes : [])
    }
}
