import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

// Repositories, volumes and templates.
extension PoolDiff {
    /// The fields that servers report, or that are derived from other objects.
    private static let foreignRepositoryFields: Set = [
        "id", "status", "task", "capacityMiB", "freeMiB", "canClone", "servers", "volumeCount", "allocatedMiB", "binMiB",
        "connections", "lockedBy", "oldCopies", "strayMachines",
    ]
    private static let foreignVolumeFields: Set = [
        "id", "task", "uploadTo", "machines", "template", "repository", "path", "contents", "madeWith", "formerUse", "remedy",
    ]
    private static let foreignTemplateFields: Set = ["id", "task", "status", "cause", "remedy", "disks"]

    mutating func compareStorage() throws(APIRefusal) {
        try compareRepositories()
        try compareVolumes()
        try compareTemplates()
    }

    private mutating func compareRepositories() throws(APIRefusal) {
        let (before, after) = (span.before, span.after)
        for id in Set((before.repositories + after.repositories).map(\.id)).sorted() where before.repository(id) != after.repository(id) {
            guard let name = (after.repository(id) ?? before.repository(id))?.name.text else { continue }
            func fields(_ state: PoolView) throws(APIRefusal) -> DocumentFields? {
                try state.repository(id).map { (repository) throws(APIRefusal) in
                    try DocumentFields(RepositoryDocument(repository, state), without: Self.foreignRepositoryFields)
                }
            }
            try add(.repository, name, fields(before), fields(after), changedAt: after.repository(id)?.changedAt)
        }
    }

    private mutating func compareVolumes() throws(APIRefusal) {
        let (before, after) = (span.before, span.after)
        let changed = Set(before.volumes.map(\.id)).union(after.volumes.lazy.map(\.id)).filter { before.volume($0) != after.volume($0) }
        for id in changed.sorted() {
            guard let name = (after.volume(id) ?? before.volume(id))?.name.text else { continue }
            func fields(_ state: PoolView) throws(APIRefusal) -> DocumentFields? {
                try state.volume(id).map { (volume) throws(APIRefusal) in
                    try DocumentFields(VolumeDocument(volume, state), without: Self.foreignVolumeFields)
                }
            }
            try add(.volume, name, fields(before), fields(after), changedAt: after.volume(id)?.changedAt)
        }
    }

    private mutating func compareTemplates() throws(APIRefusal) {
        let (before, after) = (span.before, span.after)
        for id in Set((before.templates + after.templates).map(\.id)).sorted() where before.template(id) != after.template(id) {
            guard let name = (after.template(id) ?? before.template(id))?.name.text else { continue }
            func fields(_ state: PoolView) throws(APIRefusal) -> DocumentFields? {
                try state.template(id).map { (template) throws(APIRefusal) in
                    try DocumentFields(TemplateDocument(template, state, isComplete: true), without: Self.foreignTemplateFields)
                }
            }
            try add(.template, name, fields(before), fields(after), changedAt: after.template(id)?.changedAt)
        }
    }
}
