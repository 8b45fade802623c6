internal import Glibc
import PoolModel
import SystemBasics

/// Reads and writes private files. Other users cannot read them. After a crash a file has its old content or the new one, never a part.
package enum SecretFile {
    private static let secretMode: mode_t = 0o600
    private static let publicMode: mode_t = 0o644

    /// Writes a private file of mode 0600. The new content replaces the old one completely or not at all.
    package static func write(_ bytes: [UInt8], to path: String) throws(CertificateError) {
        try replace(path, with: bytes, mode: secretMode)
    }

    /// Writes a file of mode 0644 that everybody may read, such as a certificate. Otherwise like ``write(_:to:)``.
    package static func writePublic(_ bytes: [UInt8], to path: String) throws(CertificateError) {
        try replace(path, with: bytes, mode: publicMode)
    }

    /// Reads a private file. Rejects a file that others can read, or that another user owns.
    ///
    /// - Parameter limit: the largest size, in bytes.
    /// - Throws: ``CertificateError/keyFileUnsafe(path:reason:)``, ``CertificateError/fileFailed(path:operation:errno:)``, or
    ///   ``CertificateError/malformed(what:queue:)`` if the file is too large.
    package static func read(_ path: String, limit: Int) throws(CertificateError) -> [UInt8] {
        try readFile(path, limit: limit, isSecret: true)
    }

    /// Reads a file that a person may have edited, and returns its text in UTF-8. Otherwise like ``read(_:limit:)``.
    ///
    /// - Parameter isSecret: false for a file that everybody may read.
    package static func readText(_ path: String, limit: Int, isSecret: Bool = true) throws(CertificateError) -> [UInt8] {
        let bytes: [UInt8] = try readFile(path, limit: limit, isSecret: isSecret)
        do throws(SavedText.Failure) { return Array(try SavedText.decode(bytes).utf8) } catch {
            throw .notText(path: path, cause: error.cause, advice: error.advice)
        }
    }

    private static func readFile(_ path: String, limit: Int, isSecret: Bool) throws(CertificateError) -> [UInt8] {
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw .fileFailed(path: path, operation: "open", errno: errno) }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0 else { throw .fileFailed(path: path, operation: "fstat", errno: errno) }
        // Check the open file and not its path, because the path could change between the check and the read.
        guard status.st_mode & S_IFMT == S_IFREG else { throw .fileFailed(path: path, operation: "open", errno: EINVAL) }
        if isSecret { try checkSecret(status, path: path) }
        guard Int(status.st_size) <= limit else { throw .malformed(what: "file \(path)", queue: []) }
        return try readAll(file, path: path, limit: limit)
    }

    private static func checkSecret(_ status: stat, path: String) throws(CertificateError) {
        let mode = status.st_mode & 0o7777
        guard status.st_uid == geteuid() else {
            throw .keyFileUnsafe(
                path: path,
                reason: """
                    belongs to user ID \(status.st_uid), but ovm runs with user ID \(geteuid()). \
                    Run ovm as the file's owner, or change the owner with `chown`
                    """)
        }
        guard mode & ~secretMode == 0 else {
            throw .keyFileUnsafe(path: path, reason: "has mode 0\(String(mode, radix: 8)) instead of 0600. Run `chmod 600 \(path)`")
        }
    }

    private static func readAll(_ file: Int32, path: String, limit: Int) throws(CertificateError) -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4096)
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw .fileFailed(path: path, operation: "read", errno: errno) }
            if count == 0 { return bytes }
            bytes.append(contentsOf: chunk[..<count])
            guard bytes.count <= limit else { throw .malformed(what: "file \(path)", queue: []) }
        }
    }

    private static func replace(_ path: String, with bytes: [UInt8], mode: mode_t) throws(CertificateError) {
        let separator = path.lastIndex(of: "/")
        let folder = separator.map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
        let temporary = path + ".new-" + Hexadecimal.encode(Cryptography.randomBytes(8))
        do throws(CertificateError) {
            try writeNew(temporary, bytes, mode: mode)
            guard rename(temporary, path) == 0 else { throw .fileFailed(path: path, operation: "rename", errno: errno) }
        } catch {
            unlink(temporary)
            throw error
        }
        try synchronise(folder)
    }

    private static func writeNew(_ path: String, _ bytes: [UInt8], mode: mode_t) throws(CertificateError) {
        // Create the file with the private mode, so that others can never open it.
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, secretMode)
        guard file >= 0 else { throw .fileFailed(path: path, operation: "open", errno: errno) }
        defer { close(file) }
        var written = 0
        while written < bytes.count {
            let count = bytes[written...].withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw .fileFailed(path: path, operation: "write", errno: errno) }
            written += count
        }
        guard fchmod(file, mode) == 0 else { throw .fileFailed(path: path, operation: "fchmod", errno: errno) }
        guard fsync(file) == 0 else { throw .fileFailed(path: path, operation: "fsync", errno: errno) }
    }

    /// Overwrites a file where it lies, and deletes it. A missing file is no error.
    static func erase(_ path: String) throws(CertificateError) {
        let file: Int32 = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW)
        guard file >= 0 else {
            if errno == ENOENT { return }
            throw .fileFailed(path: path, operation: "open", errno: errno)
        }
        defer { close(file) }
        // A crash must not leave a file without a key under this name.
        guard unlink(path) == 0 else { throw .fileFailed(path: path, operation: "unlink", errno: errno) }
        try synchronise(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) + "/.")
        let zeros: [UInt8] = [UInt8](repeating: 0, count: PrivateKey.byteLimit)
        guard Glibc.write(file, zeros, zeros.count) > 0, fsync(file) == 0 else {
            throw .fileFailed(path: path, operation: "write", errno: errno)
        }
    }

    /// Makes the new name in `folder` durable. Otherwise the old file may return after a power failure.
    private static func synchronise(_ folder: String) throws(CertificateError) {
        let file = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard file >= 0 else { throw .fileFailed(path: folder, operation: "open", errno: errno) }
        defer { close(file) }
        guard fsync(file) == 0 else { throw .fileFailed(path: folder, operation: "fsync", errno: errno) }
    }
}

extension PrivateKey {
    /// Reads a key from a PEM file. The file must have mode 0600 or stricter, and belong to the user of this program.
    package convenience init(file path: String) throws(CertificateError) {
        try self.init(pem: SecretFile.readText(path, limit: Self.byteLimit), what: "private key file \(path)")
    }

    /// Writes the key as a PEM file of mode 0600, durably and in one step.
    package func write(to path: String) throws(CertificateError) {
        try SecretFile.write(pem, to: path)
    }
}

extension Certificate {
    /// Reads the first certificate of a PEM file.
    package convenience init(file path: String) throws(CertificateError) {
        try self.init(
            pem: SecretFile.readText(path, limit: Self.byteLimit * Self.countLimit, isSecret: false), what: "certificate file \(path)")
    }

    /// Writes the certificate as a PEM file of mode 0644, durably and in one step.
    package func write(to path: String) throws(CertificateError) {
        try SecretFile.writePublic(pem, to: path)
    }
}
