import Glibc
import Synchronization

/// A script that the agent writes for libxl. So it fits the agent, and is still there for running guests after the package is gone.
struct InstalledScript {
    /// Several machines can start at the same time, and they share the draft.
    private static let installing = Mutex(())

    let path: String
    let text: String

    /// Writes the script, unless it is there.
    func install() throws(FileFailure) { try Self.installing.withLock { (_) throws(FileFailure) in try write() } }

    private func write() throws(FileFailure) {
        if access(path, X_OK) == 0, isCurrent { return }
        try DraftFile(path: path, draft: path + ".new").write { (descriptor) throws(FileFailure) in
            let bytes = Array(text.utf8)
            guard Glibc.write(descriptor, bytes, bytes.count) == bytes.count, fchmod(descriptor, 0o700) == 0 else {
                throw FileFailure("write \(path)", errno)
            }
        }
    }

    private var isCurrent: Bool {
        let descriptor = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: text.utf8.count + 1)
        let count = read(descriptor, &bytes, bytes.count)
        return count >= 0 && bytes.prefix(count).elementsEqual(text.utf8)
    }
}
