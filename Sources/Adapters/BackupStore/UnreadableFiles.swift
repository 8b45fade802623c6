import AgentPorts
import Glibc

/// Finds the files of a target that give I/O errors for good. restic only retries such a file, for up to 15 minutes.
struct UnreadableFiles {
    static let folder = "damaged"
    private static let readings = 3
    private static let pauseMilliseconds: Int32 = 1_000

    private let restic: Restic
    /// Nil for S3.
    private let files: (any StoredFiles)?

    init(_ restic: Restic) {
        self.restic = restic
        files = restic.files as? any StoredFiles
    }

    /// Whether each of several readings fails, while the target answers in between. A dead mount gives the same error for all files.
    ///
    /// - Throws: all other faults, such as a lost connection.
    func isLasting(_ file: String) throws(BackupError) -> Bool {
        guard let files else { return false }
        for reading in 0..<Self.readings {
            if reading > 0 { poll(nil, 0, Self.pauseMilliseconds) }
            do {
                _ = try files.read(file, limit: Pack.mostBytes)
                return false
            } catch {
                guard Faults.isReadError(error.detail) else { throw error }
            }
            guard try files.read("config", limit: 4_096) != nil else { throw BackupError(.noRepository) }
        }
        return true
    }

    /// Runs restic. Ends it at the first file with a lasting error, and returns that file. restic goes on after a passing error.
    func first(
        in program: WatchedProgram, onOutput: (UnsafeRawBufferPointer) throws(BackupError) -> Void
    ) throws(BackupError) -> String? {
        var found: String?
        var watched = program
        watched.judge = { line in
            do throws(BackupError) {
                if found == nil, let file = try blamed(in: line), try isLasting(file) { found = file }
            } catch {
                // restic retries, and reports this fault itself if it stays.
            }
            return found == nil ? program.judge(line) : BackupError(.damaged, line)
        }
        do { try restic.run(watched, onOutput: onOutput) } catch {
            guard found != nil, error.kind == .damaged else { throw error }
        }
        return found
    }

    /// Runs restic until it succeeds, and sets aside each file that stops it.
    func runSettingAside(_ arguments: [String]) throws(BackupError) {
        var moved: Set<String> = []
        while let found = try first(in: restic.program(arguments), onOutput: { _ in }) {
            guard moved.insert(found).inserted else { throw BackupError(.damaged, "\(found) gives I/O errors, and cannot be moved") }
            try setAside(found)
        }
    }

    func readableParts(of file: String) throws(BackupError) -> [UInt8] { try files?.readableParts(of: file, limit: Pack.mostBytes) ?? [] }

    /// The file keeps its bytes, so nothing is lost if the storage recovers.
    func setAside(_ file: String) throws(BackupError) { try files?.move(file, into: Self.folder) }

    /// restic names only the first digits of the file.
    private func blamed(in line: String) throws(BackupError) -> String? {
        guard files != nil, let (kind, digits) = Faults.unreadableFile(in: line) else { return nil }
        let list: String = ["data": "packs", "snapshot": "snapshots"][kind] ?? kind
        guard let name = try restic.identifiers(of: list).first(where: { $0.hasPrefix(digits) }) else { return nil }
        return kind == "data" ? Pack.file(name) : "\(list)/\(name)"
    }
}
