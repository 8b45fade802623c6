import AgentPorts

extension Restic {
    /// An interrupted change or creation can leave several key files for one password.
    private static let mostKeyFiles: Int = 8

    /// Replaces each key file that the present password opens. There is none if an earlier call has done that.
    func replaceKey(by key: String) throws(BackupError) {
        let file: String = try call.work.write("new-key", key.utf8)
        for _ in 0..<Self.mostKeyFiles {
            do { try run(["key", "passwd", "--new-password-file", file]) } catch {
                guard error.kind == .wrongKey else { throw error }
                return
            }
        }
        throw BackupError(.other, "the former key still opens the target")
    }
}
