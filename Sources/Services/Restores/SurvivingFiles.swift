package import AgentPorts
package import PoolModel
import PoolRequests
package import PoolStateMachine

/// The files in the repositories that are no volumes of this pool. A lost pool may have left them, so they may be newer than any backup.
package struct SurvivingFiles: Sendable {
    package struct File: Sendable {
        package let repository: RepositoryName
        /// Whether a pool has written its note. The adoption of a whole repository takes only such files.
        package let hasNote: Bool
        /// The path within the repository.
        let name: String

        var mention: String { "The file \(APIRefusal.shown(name)) still exists in the repository \"\(repository)\"." }
        var adoption: String { "`ovm storage adopt \(repository)\(hasNote ? "" : " --file PATH")`" }
    }

    /// A name that no file has. Only a repository that answers reports it as missing.
    static let absentFile = "no such file"

    /// The files by their paths on the servers.
    package private(set) var files: [String: File] = [:]
    /// The repositories that this server has read.
    private(set) var places: [RepositoryPlace] = []

    package init() {}

    /// Leaves out each repository that this server cannot read. Lost storage must not stop a restore to other storage.
    package init(in repositories: [Repository], _ volumes: any VolumePort, _ state: PoolView) async {
        for repository in repositories where repository.job == nil {
            // This question ends within seconds. A survey waits much longer for storage that hangs.
            guard await !volumes.missing(among: [Self.absentFile], in: repository.place).isEmpty else { continue }
            do { add(try await volumes.survey(of: repository.place), of: repository, state) } catch { continue }
        }
    }

    private mutating func add(_ survey: RepositorySurvey, of repository: Repository, _ state: PoolView) {
        places.append(repository.place)
        for file in survey.files {
            let path = repository.place.path(of: file.file)
            // A volume that has failed because of the file has only its path.
            let isOwn = state.volume(atPathOnServers: path).map { $0.wasReady || $0.label.identity == file.label?.identity }
            if isOwn ?? state.isTaken(path: path) { continue }
            files[path] = File(repository: repository.name, hasNote: file.label != nil, name: file.file)
        }
    }

    /// Whether any repository has the file that a volume with this name would get.
    func has(_ name: VolumeName, _ kind: VolumeKind) -> Bool {
        places.contains { files[$0.path(of: kind.file(named: name, in: $0.kind))] != nil }
    }

    /// The name of a volume that cannot have its former path. All machines that share a disk find the same name.
    func substitute(for name: String, _ kind: VolumeKind) -> VolumeName? {
        (1...99).lazy.compactMap { VolumeName("\(name.prefix(80))-restored\($0 > 1 ? "\($0)" : "")") }.first { !has($0, kind) }
    }
}
