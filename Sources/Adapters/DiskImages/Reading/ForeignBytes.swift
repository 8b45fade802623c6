import AgentPorts
import SystemBasics

/// The bytes of a file that came from outside, or a part of them. Each access is checked against their number.
struct ForeignBytes {
    /// The name for messages.
    let name: String
    let length: Int64
    /// The place of the first byte within its source.
    let start: Int64
    /// Whether the source is not the uploaded file itself. Then no other program can read these bytes where they are.
    let isPacked: Bool
    private let source: any ByteSource

    private static let longestText: Int64 = 8 << 20

    init(_ source: any ByteSource, name: String, isPacked: Bool = false) {
        self.init(name: name, length: source.length, start: 0, isPacked: isPacked, source: source)
    }

    private init(name: String, length: Int64, start: Int64, isPacked: Bool, source: any ByteSource) {
        self.name = name
        self.length = length
        self.start = start
        self.isPacked = isPacked
        self.source = source
    }

    /// Returns a whole descriptor. Zeros may fill its last sector.
    func text() throws(VolumeError) -> String {
        guard length <= Self.longestText else { throw refusal("is too large for a descriptor", "Export the machine again.") }
        let all = try bytes(at: 0, count: Int(length))
        // A single zero can be a half of a letter in UTF-16.
        let end: Int = stride(from: 0, to: all.count - 1, by: 2).first { all[$0] == 0 && all[$0 + 1] == 0 } ?? all.count
        let saved: [UInt8] = Array(all[..<end])
        do throws(SavedText.Failure) {
            let text: String
            if let encoding = DeclaredEncoding.name(in: saved) {
                text = try SavedText.decode(saved, from: encoding)
            } else {
                text = try SavedText.decode(saved)
            }
            guard !text.utf8.dropLast().contains(0) else { throw SavedText.Failure.notUnicode }
            return String(decoding: text.utf8.prefix { $0 != 0 }, as: UTF8.self)
        } catch { throw refusal(error.cause, error.advice) }
    }

    /// Reads the place of all headers, while a decompressor is there. It keeps these bytes for later.
    func readAhead() throws(VolumeError) { if isPacked { _ = try bytes(at: 0, most: 1) } }

    /// The next stretch at or behind `offset` that may have other bytes than zeros.
    func data(from offset: Int64) -> Range<Int64>? {
        guard offset < length, let range = source.data(from: start + offset), range.lowerBound < start + length else { return nil }
        return range.lowerBound - start..<min(range.upperBound - start, length)
    }

    /// Returns exactly `count` bytes.
    ///
    /// - Throws: a refusal if the range is not within the file.
    func bytes(at offset: Int64, count: Int) throws(VolumeError) -> [UInt8] {
        guard contains(offset, count) else { throw isIncomplete }
        return try source.bytes(at: start + offset, count: count, of: name)
    }

    /// Returns `count` bytes, or fewer at the end of the file.
    func bytes(at offset: Int64, most count: Int) throws(VolumeError) -> [UInt8] {
        guard (0...length).contains(offset) else { throw isIncomplete }
        return try bytes(at: offset, count: Int(min(Int64(count), length - offset)))
    }

    /// Returns a part of the file under a name of its own.
    func part(at offset: Int64, length: Int64, name: String) throws(VolumeError) -> ForeignBytes {
        guard length >= 0, (0...self.length).contains(offset), length <= self.length - offset else { throw isIncomplete }
        return ForeignBytes(name: name, length: length, start: start + offset, isPacked: isPacked, source: source)
    }

    private func contains(_ offset: Int64, _ count: Int) -> Bool {
        (0...length).contains(offset) && (0...length - offset).contains(Int64(count))
    }

    /// Whether `signature` is at `offset`.
    func has(_ signature: [UInt8], at offset: Int64) throws(VolumeError) -> Bool {
        guard contains(offset, signature.count) else { return false }
        return try bytes(at: offset, count: signature.count) == signature
    }

    /// A refusal of this file.
    ///
    /// - Parameters:
    ///   - cause: the rest of a sentence that begins with the file's name.
    ///   - advice: one sentence.
    func refusal(_ cause: String, _ advice: String) -> VolumeError { VolumeError(.other, "\(PlainText.shown(name)) \(cause). \(advice)") }

    var isIncomplete: VolumeError { refusal("is incomplete or damaged", "Check the file, then upload it again.") }
    var wasChanged: VolumeError { refusal("was changed on the server after its upload", "Upload the file again.") }
}

/// The origin of foreign bytes: a file, the output of a decompressor, or parts of them.
protocol ByteSource {
    var length: Int64 { get }

    /// Returns exactly `count` bytes. The range is within `length`.
    func bytes(at offset: Int64, count: Int, of name: String) throws(VolumeError) -> [UInt8]

    /// See `ForeignBytes.data`. The offset is within `length`.
    func data(from offset: Int64) -> Range<Int64>?
}

extension ByteSource {
    func data(from offset: Int64) -> Range<Int64>? { offset..<length }
}
