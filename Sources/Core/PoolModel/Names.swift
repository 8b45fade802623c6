// All names are ASCII, so their order is that of their bytes.

/// The name of an Oracle VM Server: 1 to 63 of `[A-Za-z0-9._-]`, beginning with a letter or a digit.
package struct ServerName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil when `text` is outside the bounds above.
    package init?(_ text: String) {
        guard NameRule.accepts(text, longest: 63) else { return nil }
        self.text = text
    }

    /// Whether options and answers use this word instead of the name of a server. No new server gets such a name.
    package var isReserved: Bool { text == "any" || text == "auto" }

    package static func < (left: ServerName, right: ServerName) -> Bool { left.text < right.text }
    package var description: String { text }
}

/// The name of a virtual machine, unique in its pool: 1 to 80 of `[A-Za-z0-9._-]`, beginning with a letter or a digit.
package struct VirtualMachineName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil when `text` is outside the bounds above.
    package init?(_ text: String) {
        guard NameRule.accepts(text, longest: 80) else { return nil }
        self.text = text
    }

    /// Nil unless the text has the form of a UUID. Only the machine with this UUID can have such a name.
    package var uuid: UniqueIdentifier? { text.utf8.count == 36 ? UniqueIdentifier(text) : nil }

    package static func < (left: VirtualMachineName, right: VirtualMachineName) -> Bool {
        left.text < right.text
    }
    package var description: String { text }
}

/// The key of a tag on a virtual machine: 1 to 128 of `[A-Za-z0-9._/-]`.
package struct TagKey: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil when `text` is outside the bounds above.
    package init?(_ text: String) {
        guard (1...128).contains(text.utf8.count), text.utf8.allSatisfy({ NameRule.isNameByte($0) || $0 == UInt8(ascii: "/") }) else {
            return nil
        }
        self.text = text
    }

    package static func < (left: TagKey, right: TagKey) -> Bool { left.text < right.text }
    package var description: String { text }
}

/// The allowed characters of names.
package enum NameRule {
    /// Whether `text` has 1 to `longest` bytes of `[A-Za-z0-9._-]` and begins with a letter or a digit.
    package static func accepts(_ text: String, longest: Int) -> Bool {
        guard let first = text.utf8.first, text.utf8.count <= longest else { return false }
        return isAlphanumeric(first) && text.utf8.allSatisfy(isNameByte)
    }

    /// Whether `text` is the name of an account: a usual name, or a mail address. Both have at most 64 bytes.
    package static func acceptsAccount(_ text: String) -> Bool {
        guard let at = text.utf8.firstIndex(of: UInt8(ascii: "@")) else { return accepts(text, longest: 64) }
        guard text.utf8.count <= 64, let first = text.utf8.first, isAlphanumeric(first) else { return false }
        let domain = String(decoding: text.utf8[at...].dropFirst(), as: UTF8.self)
        return text.utf8[..<at].allSatisfy { isNameByte($0) || $0 == UInt8(ascii: "+") } && accepts(domain, longest: 64)
    }

    static func isNameByte(_ byte: UInt8) -> Bool {
        isAlphanumeric(byte) || byte == UInt8(ascii: ".") || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "-")
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
        default: false
        }
    }
}
