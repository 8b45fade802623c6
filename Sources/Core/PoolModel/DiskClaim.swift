/// The file or the part of a device to which the path of a disk leads. Plain volumes need no claim, because each has one path.
package struct DiskClaim: Hashable, Sendable {
    /// The path as the machine spells it.
    package let path: String
    /// Empty unless the machine has the disk open.
    package var parts: [DiskPart]
    /// The usual paths of the files and logical volumes of repositories that the path leads to, sorted.
    package var files: [String]

    package init(path: String, parts: [DiskPart] = [], files: [String] = []) {
        self.path = path
        self.parts = parts
        self.files = files
    }
}

/// Names a file, a disk, or a part of one: `disk naa.5000c500/partition 1`. Each component lies within the one before it.
package struct DiskPart: Hashable, Comparable, Sendable {
    package let text: String

    package init(_ text: String) { self.text = text }

    /// A disk that reports no identity. Only its own server can tell it from another disk of the same size.
    package init(anonymousDiskOf sectors: String) { text = Self.anonymous + sectors }

    private static let anonymous = "any disk of "

    /// The outermost component. Parts with different roots do not overlap.
    package var root: Substring { text.prefix { $0 != "/" } }

    /// A part within this one.
    package func inner(_ component: String) -> DiskPart { DiskPart("\(text)/\(component)") }

    /// Whether a write to one part may change the other.
    ///
    /// - Parameter isOnOneServer: whether the same server has named both.
    package func overlaps(_ other: DiskPart, isOnOneServer: Bool) -> Bool {
        if isOnOneServer, text.hasPrefix(Self.anonymous) { return false }
        return text == other.text || text.hasPrefix(other.text + "/") || other.text.hasPrefix(text + "/")
    }

    package static func < (left: DiskPart, right: DiskPart) -> Bool { left.text < right.text }
}

extension [DiskPart] {
    package func overlap(_ others: [DiskPart], isOnOneServer: Bool) -> Bool {
        contains { part in others.contains { part.overlaps($0, isOnOneServer: isOnOneServer) } }
    }
}
