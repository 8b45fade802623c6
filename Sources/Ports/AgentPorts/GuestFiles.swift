/// A folder on the disks of a backup. A guest has chosen its names and sizes.
package struct GuestFolder: Sendable {
    package struct Entry: Hashable, Sendable {
        package enum Kind: String, Sendable {
            case folder, file, other
        }

        /// U+FFFD stands for each control character, and for bytes that are no UTF-8.
        package let name: String
        package let kind: Kind
        /// The size of a file or a volume, from 0.
        package let bytes: Int64?

        package init(name: String, kind: Kind, bytes: Int64?) {
            self.name = name
            self.kind = kind
            self.bytes = bytes
        }
    }

    package static let mostEntries = 5_000

    /// Sorted by name.
    package let entries: [Entry]
    /// False if the folder has more than `mostEntries`, or if a part of it cannot be read.
    package let isComplete: Bool

    package init(entries: [Entry], isComplete: Bool) {
        self.entries = entries
        self.isComplete = isComplete
    }
}

/// A file on the disks of a backup. The value keeps nothing open.
package struct GuestFile: Sendable {
    package typealias Sending = @Sendable (_ receive: @Sendable ([UInt8]) async throws -> Void) async throws -> Void

    package let bytes: Int64
    /// Passes on the content in parts. The last part comes only after the whole file was read without an error.
    package let send: Sending

    package init(bytes: Int64, send: @escaping Sending) {
        self.bytes = bytes
        self.send = send
    }
}
