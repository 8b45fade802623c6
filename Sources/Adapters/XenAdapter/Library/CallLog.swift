import CXenLight
import Synchronization

/// The errors that libxl logged during one call. The number of lines is limited. They become the cause of a failure.
final class CallLog: Sendable {
    /// The first error usually names the cause, and the last one the consequence. The lines between them are dropped.
    private struct Lines {
        var first: String?
        var last: String?
        var hasTimedOut = false
    }

    private let lines = Mutex(Lines())

    /// The longest line, in bytes.
    static let longestLine = 300

    func add(_ text: String, level: Int32) {
        guard level >= Int32(XTL_ERROR.rawValue) else { return }
        let line = Self.readable(text)
        lines.withLock { lines in
            // These are libxl's words for a hotplug script, and for a device model. Its error code is the general one.
            // A boot loader does not count, because a guest's disk can make it slow at will.
            let isScript = line.contains("killing execution of") && line.hasSuffix("because of timeout")
            if isScript || line.hasSuffix("startup timed out") { lines.hasTimedOut = true }
            // Before the words of a hotplug script, libxl reports only its exit status.
            if lines.first == nil || line.hasPrefix("script: ") { lines.first = line } else { lines.last = line }
        }
    }

    var hasTimedOut: Bool { lines.withLock(\.hasTimedOut) }

    /// The logged errors, or nil if there are none.
    var cause: String? {
        lines.withLock { lines in
            guard let first = lines.first else { return nil }
            guard let last = lines.last, last != first else { return first }
            return "\(first); \(last)"
        }
    }

    /// Returns a line of limited length, without the position in libxl's source code and without control characters.
    static func readable(_ text: String) -> String {
        var line = text[...]
        // libxl writes `libxl_create.c:1247:domcreate_launch_dm:Domain 3:unable to ..`. libxc writes no position.
        let parts = line.split(separator: ":", maxSplits: 3, omittingEmptySubsequences: false)
        if parts.count == 4, parts[0].hasSuffix(".c"), parts[1].allSatisfy(\.isNumber) { line = parts[3] }
        // The line becomes a part of a sentence.
        while line.last == "." || line.last?.isWhitespace == true { line = line.dropLast() }
        return ForeignText.shown(String(line), longest: longestLine)
    }
}

/// Makes text from outside safe to show.
enum ForeignText {
    /// Returns `text` on one line, without control characters and with at most `longest` bytes.
    static func shown(_ text: String, longest: Int) -> String {
        var bytes: [UInt8] = []
        for scalar in text.unicodeScalars {
            let isPlain = scalar.value >= 0x20 && scalar.value != 0x7F && !(0x80..<0xA0).contains(scalar.value)
            let shown = isPlain && scalar.properties.generalCategory != .format ? scalar : " "
            guard bytes.count + UTF8.width(shown) <= longest else { return trimmed(bytes) + "..." }
            bytes.append(contentsOf: Array(String(Character(shown)).utf8))
        }
        return trimmed(bytes)
    }

    private static func trimmed(_ bytes: [UInt8]) -> String {
        let space = UInt8(ascii: " ")
        let start = bytes.firstIndex { $0 != space } ?? bytes.endIndex
        let end = bytes.lastIndex { $0 != space } ?? start
        guard start < bytes.endIndex else { return "" }
        return String(decoding: bytes[start...end], as: UTF8.self)
    }
}
