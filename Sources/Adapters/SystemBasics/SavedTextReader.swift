import Glibc
import Synchronization

/// Reads the `SavedText` of a file or a pipe, as a whole or in lines. The caller owns the descriptor.
package final class SavedTextReader: Sendable {
    private struct Progress {
        var bytes: [UInt8] = []
        var hasEnded: Bool = false
        /// How much of the text the callers have, in bytes of UTF-8.
        var taken: Int = 0
    }

    /// All readers of standard input must share this one, because only its first line has the byte order mark.
    package static let standardInput: SavedTextReader = SavedTextReader(.standardInput)

    private static let mebibytes: Int = 1

    private let stream: FileStream
    private let progress: Mutex<Progress> = Mutex(Progress())

    package init(_ stream: FileStream) { self.stream = stream }

    /// Returns a whole file of at most 1 MiB.
    package static func text(at path: String) throws(SavedText.Failure) -> String {
        let file: FileStream
        do throws(FileStream.Failure) { file = try FileStream(reading: path) } catch { throw .system(error) }
        defer { file.close() }
        return try SavedTextReader(file).rest()
    }

    /// Returns all text that no caller has yet.
    package func rest() throws(SavedText.Failure) -> String {
        try progress.withLock { (progress: inout Progress) throws(SavedText.Failure) -> String in
            while !progress.hasEnded { try read(into: &progress) }
            let text: ArraySlice<UInt8> = try Self.waitingText(progress)
            progress.taken += text.count
            return String(decoding: text, as: UTF8.self)
        }
    }

    /// Returns the next line with its spaces, or nil at the end. The writer of a pipe may wait for an answer before it writes more.
    package func line() throws(SavedText.Failure) -> String? {
        try progress.withLock { (progress: inout Progress) throws(SavedText.Failure) -> String? in
            var text: ArraySlice<UInt8> = try Self.waitingText(progress)
            while !progress.hasEnded, !text.contains(UInt8(ascii: "\n")) {
                try read(into: &progress)
                text = try Self.waitingText(progress)
            }
            guard !text.isEmpty else { return nil }
            let line: ArraySlice<UInt8> = text.prefix { $0 != UInt8(ascii: "\n") }
            progress.taken += line.count + 1
            // `cat` leaves the byte order mark of a second file at the beginning of a line.
            return String(String(decoding: line, as: UTF8.self).trimmingPrefix("\u{FEFF}"))
        }
    }

    /// Empty while the bytes end within a character.
    private static func waitingText(_ progress: Progress) throws(SavedText.Failure) -> ArraySlice<UInt8> {
        do throws(SavedText.Failure) {
            let text: [UInt8] = Array(try SavedText.decode(progress.bytes).utf8)
            // UTF-16 without a mark passes as UTF-8 with a zero after each letter.
            guard !text.contains(0) else { throw SavedText.Failure.notUnicode }
            return text.dropFirst(progress.taken)
        } catch {
            guard error == .notUnicode, !progress.hasEnded else { throw error }
            return []
        }
    }

    private func read(into progress: inout Progress) throws(SavedText.Failure) {
        let size: Int = 64 << 10
        var part: [UInt8] = Array(repeating: 0, count: size)
        let count: Int = Glibc.read(stream.descriptor, &part, size)
        if count < 0, errno == EINTR { return }
        guard count >= 0 else { throw .system(FileStream.Failure(code: errno)) }
        progress.bytes += part.prefix(count)
        progress.hasEnded = count == 0
        guard progress.bytes.count <= Self.mebibytes << 20 else { throw .tooLarge(mebibytes: Self.mebibytes) }
    }
}
