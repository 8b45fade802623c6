import Glibc
import SelfTestGuest
import SystemBasics

/// The file that a simulated guest of the self-test has as its disk. Its blocks are those of the real guest.
struct SimulatedTestDisk {
    struct Scan {
        var sound: Int = 0
        var fault: BlockCheck.Fault?
        var writer: String = "none"
    }

    private static let mebibyte: Int = 1 << 20

    let path: String

    func write(block number: Int, by boot: String, after former: String) throws(GuestFailure) {
        try write(Self.block(number, boot, former), at: (number - 1) * GuestLayout.blockBytes)
    }

    func scan() throws(GuestFailure) -> Scan {
        let zeros: [UInt8] = [UInt8](repeating: 0, count: GuestLayout.blockBytes)
        var scan: Scan = Scan()
        var gap: Int = 0
        // Like the real guest, it gives up after one empty MiB.
        for index in 0..<GuestLayout.blockLimit where gap < Self.mebibyte && scan.fault == nil {
            let bytes: [UInt8] = try read(GuestLayout.blockBytes, at: index * GuestLayout.blockBytes)
            guard memcmp(bytes, zeros, zeros.count) != 0 else {
                gap += zeros.count
                continue
            }
            let words: [String] = String(decoding: bytes.prefix(64), as: UTF8.self).split(separator: " ").map { String($0) }
            if words.count != 3 || memcmp(bytes, Self.block(index + 1, words[1], words[2]), bytes.count) != 0 {
                scan.fault = .damaged
            } else if gap > 0 {
                scan.fault = .lost
            } else if words[2] != scan.writer {
                scan.fault = .secondWriter
            } else {
                scan.sound += 1
                scan.writer = words[1]
            }
        }
        return scan
    }

    /// Returns the digest of the MiB behind the blocks.
    ///
    /// - Parameter fills: whether random bytes are written there first.
    func digest(mebibytes: Int, fills: Bool) throws(GuestFailure) -> String {
        var sum: UInt64 = 0
        for index in 0..<mebibytes {
            let offset: Int = (GuestLayout.blockMebibytes + index) * Self.mebibyte
            let bytes: [UInt8] = fills ? try Self.random() : try read(Self.mebibyte, at: offset)
            if fills { try write(bytes, at: offset) }
            bytes.withUnsafeBytes { buffer in
                var position: Int = 0
                while position < buffer.count {
                    sum = (sum ^ buffer.loadUnaligned(fromByteOffset: position, as: UInt64.self)) &* 0x100_0000_01B3 &+ 1
                    position += 8
                }
            }
        }
        return String(sum, radix: 16)
    }

    private static func block(_ number: Int, _ boot: String, _ former: String) -> [UInt8] {
        let text: [UInt8] = Array("\(number) \(boot) \(former)".utf8.prefix(GuestLayout.blockBytes - 1))
        return text + [UInt8](repeating: UInt8(ascii: " "), count: GuestLayout.blockBytes - 1 - text.count) + [UInt8(ascii: "\n")]
    }

    private static func random() throws(GuestFailure) -> [UInt8] {
        do throws(FileStream.Failure) {
            let source: FileStream = try FileStream(reading: "/dev/urandom")
            defer { source.close() }
            return try source.read(upTo: mebibyte)
        } catch { throw .diskError }
    }

    /// A disk does not grow, so the bytes must lie within the file.
    private func opened(for count: Int, at offset: Int) throws(GuestFailure) -> OwnedDescriptor {
        let file: OwnedDescriptor = OwnedDescriptor(open(path, O_RDWR | O_CLOEXEC))
        var status: stat = stat()
        guard file.number >= 0, fstat(file.number, &status) == 0, status.st_mode & S_IFMT == S_IFREG, offset + count <= status.st_size
        else { throw .diskError }
        return file
    }

    private func read(_ count: Int, at offset: Int) throws(GuestFailure) -> [UInt8] {
        let file: OwnedDescriptor = try opened(for: count, at: offset)
        defer { withExtendedLifetime(file) {} }
        var bytes: [UInt8] = [UInt8](repeating: 0, count: count)
        guard pread(file.number, &bytes, count, off_t(offset)) == count else { throw .diskError }
        return bytes
    }

    private func write(_ bytes: [UInt8], at offset: Int) throws(GuestFailure) {
        let file: OwnedDescriptor = try opened(for: bytes.count, at: offset)
        defer { withExtendedLifetime(file) {} }
        guard pwrite(file.number, bytes, bytes.count, off_t(offset)) == bytes.count else { throw .diskError }
    }
}
