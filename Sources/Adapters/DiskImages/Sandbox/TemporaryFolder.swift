package import AgentPorts
import Glibc

/// A private folder with a few small files. It exists as long as this object.
package final class TemporaryFolder: Sendable {
    private static let place = "the server's temporary folder"

    package let path: String
    private let names: [String]

    /// - Parameters:
    ///   - files: written at once.
    ///   - later: the names of files that another program may add.
    package init(_ files: [(name: String, text: String)] = [], later: [String] = []) throws(VolumeError) {
        names = files.map(\.name) + later
        let folder = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        // mkdtemp replaces the letters X with the random part of the name.
        var template = Array("\(folder)/ovm-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw .system("create a folder in \(folder)", errno, check: Self.place) }
        path = String(decoding: template.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
        for (name, text) in files { try write(text, to: "\(path)/\(name)") }
    }

    deinit {
        for name in names { unlink("\(path)/\(name)") }
        rmdir(path)
    }

    private func write(_ text: String, to path: String) throws(VolumeError) {
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw .system("create \(path)", errno, check: Self.place) }
        defer { close(file) }
        let bytes = Array(text.utf8)
        // A file of a few kibibytes is written at once.
        let count = Glibc.write(file, bytes, bytes.count)
        guard count == bytes.count else { throw .system("write \(path)", count < 0 ? errno : ENOSPC, check: Self.place) }
    }
}
