import AgentPorts
import PoolModel

/// A small snapshot whose tags name doubtful backups. It comes with each list, and needs no exclusive lock, unlike a new tag on a backup.
enum DoubtMark {
    static let host: String = "ovm-marks"
    private static let prefix: String = "doubtful="
    private static let mostBackups: Int = 500

    static func backups(in tags: [String]) -> [String] { tags.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) } }

    static func write(for backups: [String], _ restic: Restic) throws(BackupError) {
        guard backups.allSatisfy(BackupFindings.isIdentifier) else {
            throw BackupError(.invalid, "the identifier of a backup has a wrong form")
        }
        for start in stride(from: 0, to: backups.count, by: mostBackups) {
            let part: ArraySlice<String> = backups[start...].prefix(mostBackups)
            let file: String = try restic.call.work.write("doubtful", part.map { $0 + "\n" }.joined().utf8)
            try restic.run(["backup", "--force", "--host", host, file] + part.map { "--tag=\(prefix)\($0)" })
        }
    }
}
