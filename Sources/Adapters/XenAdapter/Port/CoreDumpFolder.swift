import Glibc
import PoolModel
import SystemBasics

/// The folder for memory dumps of ended guests. Only root can read it, because a dump contains all secrets of the guest.
package struct CoreDumpFolder: Sendable {
    /// The folder that `xl` uses for its dumps.
    package static let standard = "/var/lib/xen/dump"
    /// The space in bytes that must stay free after a dump. The pool's state and Domain-0's log may be on the same file system.
    package static let reserve: UInt64 = 512 << 20
    /// The space for the headers of a dump, in bytes. The page tables need 1/64 of the memory in addition.
    private static let overhead: UInt64 = 16 << 20
    private static let ending = ".core"
    private static let unfinished = ".core.unfinished"

    package let path: String
    /// Returns the bytes that root can still write, or nil if unknown.
    private let freeBytes: @Sendable (String) -> UInt64?

    package init(_ path: String, freeBytes: @escaping @Sendable (String) -> UInt64? = DraftFile.freeBytes) {
        self.path = path
        self.freeBytes = freeBytes
    }

    /// Lets `write` dump a domain. The file gets its final name only after it is complete and on the disk.
    ///
    /// - Parameters:
    ///   - name: the domain's name.
    ///   - bytes: the size of the memory.
    ///   - time: seconds since 1970, for the file name.
    ///   - write: writes the dump to the given path of an empty file. It throws if that fails.
    /// - Returns: the path of the dump.
    package func dump(
        name: String, bytes: UInt64, time: Int, _ write: (String) throws(FileFailure) -> Void
    ) throws(FileFailure) -> String {
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw FileFailure("create \(path)", errno) }
        let name = Self.safe(name)
        removeUnfinished(of: name)
        let needed = bytes + bytes / 64 + Self.overhead
        if let free = freeBytes(path), free < needed + Self.reserve {
            throw FileFailure(
                reason: """
                    The file system of \(path) has \(Mebibytes(wholeIn: free)) free, but the dump needs \(Mebibytes(wholeIn: needed)) plus \
                    a reserve of \(Mebibytes(wholeIn: Self.reserve)). Free some space there for later dumps.
                    """)
        }
        let stem = "\(path)/\(name)-\(Self.stamp(time))"
        let file = DraftFile(path: stem + Self.ending, draft: stem + Self.unfinished)
        try file.write { (_) throws(FileFailure) in try write(file.draft) }
        return file.path
    }

    /// Removes the unfinished dumps of an agent that ended while it wrote them.
    private func removeUnfinished(of name: String) {
        for file in DraftFile.names(in: path) {
            // Compare the length too, so that `web` does not match `web-1`.
            let isOurs = file.hasPrefix(name + "-") && file.hasSuffix(Self.unfinished)
            if isOurs, file.utf8.count == name.utf8.count + 1 + Self.stamp(0).utf8.count + Self.unfinished.utf8.count {
                unlink("\(path)/\(file)")
            }
        }
    }

    /// Makes a domain name safe for a file name. Characters other than letters, digits, points, dashes and underscores become underscores.
    /// A leading point becomes one too.
    private static func safe(_ name: String) -> String {
        let plain = name.unicodeScalars.prefix(128).map { scalar -> Character in
            let isPlain =
                scalar.isASCII && (scalar.properties.isAlphabetic || ("0"..."9").contains(scalar) || "-._".unicodeScalars.contains(scalar))
            return isPlain ? Character(scalar) : "_"
        }
        let text = String(plain)
        return text.hasPrefix(".") || text.isEmpty ? "_" + text.dropFirst() : text
    }

    /// Formats a time as `20261127T114501Z`.
    private static func stamp(_ time: Int) -> String { CalendarTime.text(time, "%Y%m%dT%H%M%SZ") }
}
