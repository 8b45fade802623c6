/// The folder of a backup target, as the server that has opened the target sees it.
package struct BackupFolder: Hashable, Sendable {
    /// The path without symbolic links.
    package let path: String
    /// Whether the folder is on a network file system.
    package let isShared: Bool

    package init(path: String, isShared: Bool) {
        self.path = path
        self.isShared = isShared
    }
}

extension BackupTargetDefinition {
    /// The ways in which one fault could destroy both the disks and their backups.
    package func warnings(beside repositories: [Repository]) -> [Message] {
        guard let folder else { return [] }
        let around = repositories.filter { repository in
            repository.place.kind.hasFiles
                && [access.address, folder.path].contains { StoragePath.isAt($0, orBelow: repository.place.location) }
        }
        var warnings = around.map { Message.backupTargetInRepository(repository: $0.name) }
        if !folder.isShared { warnings.append(.backupTargetOnOwnDisk) }
        return warnings
    }
}
