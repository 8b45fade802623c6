import AgentPorts
import Glibc
import OpenSSLTransport
import PoolModel
import ServerEnvironment

/// Remembers on this server which key file of a target fits its `config`.
///
/// The loser of two creations can leave a key file with the same password and another master key. restic takes the first file that the
/// password opens, unless it gets a hint. It ignores a hint that names no such file.
struct KeyChoice {
    private static let variable = "RESTIC_KEY_HINT="
    /// restic has the same limit.
    private static let mostKeys = 20

    private let path: String

    init(address: String, _ call: StoreCall) { path = "\(call.settings.folder)/key-\(SHA256Digest(of: Array(address.utf8)).hexadecimal)" }

    /// The hint for the environment of restic, if there is one.
    var variables: [String] { SystemFile.text(path).flatMap { Names.isIdentifier($0) ? [Self.variable + $0] : nil } ?? [] }

    /// Whether restic has opened a key file, and could not decrypt `config` with it.
    static func mayHelp(after error: BackupError) -> Bool {
        error.kind == .damaged && ["config or key", "config cannot be loaded"].contains { error.detail.contains($0) }
    }

    /// Tries each key file. Returns the program with the one that fits, or nil if none does.
    func correct(_ program: WatchedProgram, of restic: Restic) throws(BackupError) -> WatchedProgram? {
        for key in try restic.files.keyNames().prefix(Self.mostKeys) {
            let trial = Self.hinting(key, to: restic.program(["cat", "config", "--no-lock"]))
            guard try trial.output(limit: 4_096).end.isSuccess else { continue }
            guard rename(try restic.call.work.write("key", key.utf8), path) == 0 else { throw .system("write \(path)") }
            return Self.hinting(key, to: program)
        }
        return nil
    }

    private static func hinting(_ key: String, to program: WatchedProgram) -> WatchedProgram {
        var copy = program
        copy.variables = program.variables.filter { !$0.hasPrefix(variable) } + [variable + key]
        return copy
    }
}
