/// An error in received or stored bytes: an unknown message, or a value outside its limits.
package struct WireError: Error, Hashable, Sendable {
    /// One sentence with the field and the error.
    package let message: String
    /// Whether a newer agent wrote the bytes. They then have a kind, a field or a version that this agent does not know.
    package let isNewer: Bool

    package init(_ message: String, isNewer: Bool = false) {
        self.message = message
        self.isNewer = isNewer
    }

    static func unknown(_ what: String) -> WireError {
        WireError("The value of the field `\(what)` is unknown to this version of ovm.", isNewer: true)
    }
    static var unknownField: WireError { WireError("The data has a field that this version of ovm does not know.", isNewer: true) }
    static func missing(_ what: String) -> WireError { WireError("The field `\(what)` is missing.") }
    static func outOfRange(_ what: String) -> WireError { WireError("The value of the field `\(what)` is out of range.") }
}

/// The versions of stored and sent data. They only grow.
package enum WireVersion {
    /// The newest version of the frames between agents. The HELLO of an agent contains it. Two agents use the older version of both.
    package static let frames: UInt32 = 2
    /// The oldest version of frames that this agent supports. Only the builds before 0.1.0 have version 1.
    package static let oldestFrames: UInt32 = 2
    /// The version of snapshots.
    package static let stateSnapshot: UInt32 = 1
}
