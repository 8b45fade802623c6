internal import AgentPorts
import Glibc

/// Finds damage in SQLite's write-ahead log that SQLite itself would treat as the end of the log (hazard B16).
///
/// SQLite reads the log up to the first frame with a wrong checksum and ignores the rest. That is right for the torn end of a transaction
/// that was never acknowledged. It is wrong for a flipped bit in the middle.
///
/// This check can tell the two apart. Each transaction is synced before the next one begins, so any data after a transaction proves that it
/// was complete. The format is described at https://www.sqlite.org/fileformat2.html#the_write_ahead_log.
struct WriteAheadLogCheck {
    private static let headerBytes = 32
    private static let frameHeaderBytes = 24

    /// Throws `.damaged` with the number of the first damaged frame, counted from 1.
    static func refuseDamage(in files: StorageFiles) throws(LogStoreError) {
        let name = files.writeAheadLog
        let descriptor = open(name, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return }
            throw .cannotOpen(path: name, reason: "The system reported: \(String(cString: strerror(errno))).")
        }
        defer { close(descriptor) }
        guard let header = try bytes(headerBytes, from: descriptor, name) else { return }
        guard var check = WriteAheadLogCheck(header: header) else {
            // The header is synced before the first frame is written, and it is smaller than a sector. So a damaged header with a frame
            // after it is no torn write.
            if try bytes(frameHeaderBytes + 512, from: descriptor, name) == nil { return }
            throw .damaged(path: name, row: "header")
        }
        while let frame = try bytes(frameHeaderBytes + check.pageBytes, from: descriptor, name) {
            if let damaged = check.damage(after: frame) { throw .damaged(path: name, row: "frame[\(damaged)]") }
        }
    }

    private let pageBytes: Int
    private let salt: ArraySlice<UInt8>
    private let isBigEndian: Bool
    /// The checksum in the last frame or in the header, right or wrong. The next checksum continues from it.
    private var carried: (UInt32, UInt32)
    private var number = 0
    private var firstWrong: Int?
    /// Whether a transaction has ended at or after the first frame with a wrong checksum.
    private var hasEndedSince = false

    /// Nil if the header is damaged or incomplete.
    private init?(header: [UInt8]) {
        let magic = Self.word(header, 0)
        guard magic | 1 == 0x377F_0683 else { return nil }
        isBigEndian = magic & 1 == 1
        pageBytes = Int(Self.word(header, 8))
        salt = header[16..<24]
        carried = (Self.word(header, 24), Self.word(header, 28))
        guard pageBytes >= 512, pageBytes <= 65_536, pageBytes & (pageBytes - 1) == 0 else { return nil }
        guard Self.sum(header[0..<24], from: (0, 0), isBigEndian) == carried else { return nil }
    }

    /// Checks the next frame.
    ///
    /// - Returns: the number of an earlier frame if this one proves that it is damaged and not torn.
    private mutating func damage(after frame: [UInt8]) -> Int? {
        number += 1
        let isOfThisLog = frame[8..<16] == salt
        let start = Self.sum(frame[0..<8], from: carried, isBigEndian)
        let expected = Self.sum(frame[Self.frameHeaderBytes...], from: start, isBigEndian)
        carried = (Self.word(frame, 16), Self.word(frame, 20))
        let isRight = isOfThisLog && expected == carried
        if isRight, hasEndedSince { return firstWrong }
        if !isRight, firstWrong == nil { firstWrong = number }
        if firstWrong != nil, isOfThisLog, Self.word(frame, 4) != 0 { hasEndedSince = true }
        return nil
    }

    private static func word(_ bytes: [UInt8], _ offset: Int) -> UInt32 {
        bytes[offset..<offset + 4].reduce(0) { $0 << 8 | UInt32($1) }
    }

    /// Computes SQLite's checksum. The number of bytes must be a multiple of 8.
    private static func sum(_ bytes: ArraySlice<UInt8>, from start: (UInt32, UInt32), _ isBigEndian: Bool) -> (UInt32, UInt32) {
        var (first, second) = start
        bytes.withUnsafeBytes { raw in
            for offset in stride(from: 0, to: raw.count, by: 8) {
                let left = raw.loadUnaligned(fromByteOffset: offset, as: UInt32.self)
                let right = raw.loadUnaligned(fromByteOffset: offset + 4, as: UInt32.self)
                first &+= (isBigEndian ? UInt32(bigEndian: left) : UInt32(littleEndian: left)) &+ second
                second &+= (isBigEndian ? UInt32(bigEndian: right) : UInt32(littleEndian: right)) &+ first
            }
        }
        return (first, second)
    }

    /// Reads `count` bytes. Returns nil if fewer are left.
    private static func bytes(_ count: Int, from descriptor: Int32, _ name: String) throws(LogStoreError) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: count)
        var filled = 0
        while filled < count {
            let got = buffer.withUnsafeMutableBytes { read(descriptor, $0.baseAddress?.advanced(by: filled), count - filled) }
            if got < 0 && errno == EINTR { continue }
            guard got >= 0 else { throw .inputOutput(path: name, code: errno) }
            if got == 0 { return nil }
            filled += got
        }
        return buffer
    }
}
