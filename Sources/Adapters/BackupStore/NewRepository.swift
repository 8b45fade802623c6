import AgentPorts
import Glibc

/// An empty repository that restic has made on this server, for a target that has none.
///
/// Each `restic init` chooses another master key. Two of them at one target would leave a key file that does not fit `config`, and restic
/// opens the first key file that it finds. So only a server whose key file is alone at the target writes `config`.
struct NewRepository {
    private static let fileBytes = 4_096
    static let folders = ["data", "index", "keys", "locks", "snapshots"]

    private let target: any TargetFiles
    private let call: StoreCall
    private let keyName: String
    private let key: [UInt8]
    private let configuration: [UInt8]

    init(for restic: Restic) throws(BackupError) {
        let local = FolderFiles(folder: "\(restic.call.work.path)/new", call: restic.call)
        try restic.run(["init", "--repository-version", "2", "--repo", local.folder])
        guard let keyName = try local.keyNames().first, let key = try local.read("keys/\(keyName)", limit: Self.fileBytes),
            let configuration = try local.read("config", limit: Self.fileBytes)
        else { throw BackupError(.local, "restic has made no repository") }
        target = restic.files
        call = restic.call
        self.keyName = keyName
        self.key = key
        self.configuration = configuration
    }

    /// Copies the repository to the target. Returns false if somebody else has created one there meanwhile.
    ///
    /// - Throws: `unfit` if the target has a key file or backups, but no `config`. These files stay.
    func publish() throws(BackupError) -> Bool {
        try target.create(folders: Self.folders)
        var keys: [String] = []
        var changedAt = ContinuousClock.now
        var mayTry = true
        while try !hasConfiguration() {
            // Another creation is alive while the key files change, also on a slow target.
            let former = keys
            keys = try target.keyNames()
            if keys != former { changedAt = .now }
            guard changedAt.duration(to: .now) < call.settings.answerLimit else {
                throw BackupError(.unfit, "it has a key but no file config: a creation was interrupted, or that file is lost")
            }
            if mayTry, keys.isEmpty {
                try requireNoBackups()
                // Of two servers that write a key and then look, at least one sees the other.
                try target.write("keys/\(keyName)", key)
                keys = try target.keyNames()
                if keys == [keyName] {
                    try writeConfiguration()
                    return true
                }
                try target.remove("keys/\(keyName)")
                // Both may take their keys back. Only one tries again, so they do not meet twice.
                mayTry = keys.min() == keyName
            }
            poll(nil, 0, 500)
        }
        return false
    }

    private func hasConfiguration() throws(BackupError) -> Bool { try target.read("config", limit: Self.fileBytes) != nil }

    private func requireNoBackups() throws(BackupError) {
        for folder in ["index", "snapshots"] {
            guard try target.names(in: folder).contains(where: Names.isIdentifier) else { continue }
            throw BackupError(.unfit, "it has backups whose key file is lost")
        }
    }

    private func writeConfiguration() throws(BackupError) {
        do { try target.write("config", configuration) } catch {
            // After another error, the file may still arrive.
            if error.kind == .targetFull, try !hasConfiguration() { try target.remove("keys/\(keyName)") }
            throw error
        }
    }
}
