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
    /// - Throws: `unfit` if the target keeps a key file without `config`. Backups may need that file, so it stays.
    func publish() throws(BackupError) -> Bool {
        try target.create(folders: Self.folders)
        let deadline = ContinuousClock.now + call.settings.answerLimit
        while try target.read("config", limit: Self.fileBytes) == nil {
            if try placeOnlyKey() {
                try target.write("config", configuration)
                return true
            }
            guard ContinuousClock.now < deadline else {
                throw BackupError(.unfit, "it has a key but no file config: a creation was interrupted, or that file is lost")
            }
            // Two servers may both have taken their keys back.
            poll(nil, 0, Int32.random(in: 100...1_000))
        }
        return false
    }

    /// Of two servers that write a key and then look, at least one sees the other.
    private func placeOnlyKey() throws(BackupError) -> Bool {
        guard try target.keyNames().isEmpty else { return false }
        try target.write("keys/\(keyName)", key)
        if try target.keyNames() == [keyName] { return true }
        try target.remove("keys/\(keyName)")
        return false
    }
}
