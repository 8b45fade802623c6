import Glibc

/// Reads files of /proc and /sys. The system does not report their sizes in advance.
package enum SystemFile {
    /// The largest number of bytes that are read. Only the table of mounts can be longer.
    private static let longest = 64 * 1_024

    /// Returns the text of a file, or nil if it cannot be read. In /sys this may mean that the value is unknown now.
    package static func text(_ path: String) -> String? { text(path, longest: longest) }

    package static func text(_ path: String, longest: Int) -> String? {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4_096)
        while bytes.count < longest {
            let count = read(descriptor, &chunk, chunk.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { return nil }
            if count == 0 { break }
            bytes.append(contentsOf: chunk[..<count])
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Returns the names in a folder, sorted, at most `limit`. The result is empty if the folder does not exist.
    package static func names(in folder: String, limit: Int) -> [String] {
        guard let stream = opendir(folder) else { return [] }
        defer { closedir(stream) }
        var names: [String] = []
        while names.count < limit, let entry = readdir(stream) {
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    /// Returns the target of a symbolic link as written in the link, or nil if there is no link.
    package static func linkTarget(_ path: String) -> String? {
        var bytes = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = readlink(path, &bytes, bytes.count)
        return count > 0 ? String(decoding: bytes[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self) : nil
    }

    package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
}
