package import APIDocuments
import Glibc
import NIOCore
import NIOHTTP1
import OpenSSLTransport
import PoolModel
import SystemBasics

/// Saves the file of an export on this computer. The file gets its name only when its length and its checksum are right.
///
/// Until then its name ends with the beginning of the checksum and `.part`. A later run finds that file, and continues.
package struct ExportedFile {
    /// The tries in a row that may bring no byte. Each try asks all servers.
    private static let tries = 5
    /// Parts of this size that have only zeros become holes.
    private static let unit = 64 << 10
    /// The disk gets so many bytes at once while the next ones arrive. Otherwise the sync at the end would write the whole file.
    private static let stride: Int64 = 16 << 20

    private let volume: VolumeDocument
    private let path: String
    private let client: PoolClient

    package init(_ volume: VolumeDocument, to path: String, _ client: PoolClient) {
        self.volume = volume
        self.path = path
        self.client = client
    }

    /// The length in bytes.
    package var length: Int64 { volume.bytes ?? 0 }
    private var draft: String { "\(path).\(volume.sha256?.prefix(8) ?? "").part" }

    /// Refuses a path at which no new file can be made.
    package static func requireFree(_ path: String) throws(ClientError) {
        var status = stat()
        guard lstat(path, &status) != 0 else { throw .badRequest(cause: "\(path) already exists. Choose another place with `--to`.") }
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        guard access(folder, W_OK | X_OK) == 0 else { throw failure(path, errno) }
    }

    /// - Parameter progress: gets the number of bytes that the file has.
    package func save(_ progress: (Int64) -> Void) async throws(ClientError) {
        try Self.requireFree(path)
        // A volume without a checksum is no complete export. The server's refusal says why.
        if volume.sha256 == nil { _ = try await client.query.open(request(from: 0)) }
        let file = FileStream(open(draft, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600))
        guard file.descriptor >= 0 else { throw Self.failure(draft, errno) }
        defer { file.close() }
        let hasher = SHA256Stream()
        var offset = try resume(file, hasher)
        var failures = 0
        while offset < length {
            let former = offset
            do throws(ClientError) { try await receive(into: file, at: &offset, hasher, progress) } catch {
                if offset == 0 { unlink(draft) }
                throw error
            }
            failures = offset > former ? 0 : failures + 1
            guard failures < Self.tries else {
                throw .taskFailed(cause: "The download of \"\(volume.name)\" was interrupted again and again.")
            }
        }
        guard hasher.digest.hexadecimal == volume.sha256 else {
            unlink(draft)
            throw .taskFailed(cause: "The downloaded bytes do not match the checksum of \"\(volume.name)\", and were discarded.")
        }
        guard ftruncate(file.descriptor, off_t(length)) == 0, fsync(file.descriptor) == 0 else { throw Self.failure(draft, errno) }
        try Self.requireFree(path)
        guard rename(draft, path) == 0 else { throw Self.failure(path, errno) }
    }

    /// Reads the bytes of an earlier run, and returns their number.
    private func resume(_ file: FileStream, _ hasher: SHA256Stream) throws(ClientError) -> Int64 {
        var offset: Int64 = 0
        do throws(FileStream.Failure) {
            while case let bytes = try file.read(upTo: Int(min(1 << 20, length - offset))), !bytes.isEmpty {
                bytes.withUnsafeBytes(hasher.add)
                offset += Int64(bytes.count)
            }
        } catch { throw Self.failure(draft, error.code) }
        return offset
    }

    private func request(from offset: Int64) -> ClientRequest {
        ClientRequest(.GET, ExportAPI.downloadVolume.path(volume.name, query: ["from": "\(offset)"]))
    }

    /// Returns when the answer has ended, also if its connection broke.
    private func receive(
        into file: FileStream, at offset: inout Int64, _ hasher: SHA256Stream, _ progress: (Int64) -> Void
    ) async throws(ClientError) {
        let (_, connection) = try await client.query.open(request(from: offset))
        var begun: Int64 = offset
        while offset < length {
            let piece: ByteBuffer?
            // A server may wait a minute for its storage.
            do { piece = try await connection.nextPiece(timeout: .seconds(90)) } catch {
                if error == .cancelled { throw .cancelled }
                return
            }
            guard let piece else { return }
            let code = piece.withUnsafeReadableBytes { [offset] bytes in
                hasher.add(bytes)
                return Self.write(bytes, to: file, at: offset)
            }
            guard code == 0 else { throw Self.failure(draft, code) }
            offset += Int64(piece.readableBytes)
            if offset - begun >= Self.stride {
                // Linux begins to write these pages, and does not wait for them.
                _ = posix_fadvise(file.descriptor, off_t(begun), off_t(offset - begun), POSIX_FADV_DONTNEED)
                begun = offset
            }
            progress(offset)
        }
    }

    /// - Returns: the value of `errno`, or 0.
    private static func write(_ bytes: UnsafeRawBufferPointer, to file: FileStream, at offset: Int64) -> Int32 {
        guard let start = bytes.baseAddress else { return 0 }
        var done = 0
        while done < bytes.count {
            let count = min(unit, bytes.count - done)
            // Compares the part with itself, one byte further.
            let isZero = bytes[done] == 0 && memcmp(start + done, start + done + 1, count - 1) == 0
            let written = isZero ? count : pwrite(file.descriptor, start + done, count, off_t(offset) + off_t(done))
            guard written > 0 || errno == EINTR else { return errno }
            done += max(0, written)
        }
        return 0
    }

    static func failure(_ path: String, _ code: Int32) -> ClientError {
        .badRequest(cause: "\(path) cannot be written: \(String(cString: strerror(code))). Choose another place with `--to`.")
    }
}
