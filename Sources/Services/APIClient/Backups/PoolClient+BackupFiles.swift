import APIDocuments
import Glibc
import NIOCore
import NIOHTTP1
import SystemBasics

extension PoolClient {
    /// Saves one file of a backup on this computer, and returns its length. The file gets its name only when it is complete.
    package func saveFile(
        _ path: String, ofBackup backup: String, to destination: String, progress: (_ received: Int64, _ length: Int64) -> Void
    ) async throws(ClientError) -> Int64 {
        try ExportedFile.requireFree(destination)
        let (head, connection) = try await query.open(ClientRequest(.GET, BackupAPI.downloadBackupFile.path(backup, query: ["path": path])))
        guard let length = head.headers.first(name: "content-length").flatMap({ Int64($0) }) else {
            throw .badAnswer(cause: "The answer does not have the length of the file.", remedy: ClientError.remedyOfBug)
        }
        let folder = destination.lastIndex(of: "/").map { String(destination[...$0]) } ?? ""
        let draft = "\(folder)ovm-\(UInt32.random(in: 0...UInt32.max)).part"
        let file = FileStream(Glibc.open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600))
        guard file.descriptor >= 0 else { throw ExportedFile.failure(draft, errno) }
        defer {
            file.close()
            unlink(draft)
        }
        var received: Int64 = 0
        while received < length {
            var piece: ByteBuffer?
            // A server waits two minutes for its target.
            do { piece = try await connection.nextPiece(timeout: .seconds(150)) } catch {
                if error == .cancelled { throw .cancelled }
            }
            guard let piece else {
                throw .taskFailed(
                    cause: """
                        The download ended after \(received) of \(length) bytes, and was discarded. Try again, or read it in a guest: \
                        `ovm backup attach \(backup) VM`.
                        """)
            }
            do { try file.write(Array(piece.readableBytesView)) } catch { throw ExportedFile.failure(draft, error.code) }
            received += Int64(piece.readableBytes)
            progress(received, length)
        }
        guard fsync(file.descriptor) == 0 else { throw ExportedFile.failure(draft, errno) }
        try ExportedFile.requireFree(destination)
        guard Glibc.rename(draft, destination) == 0 else { throw ExportedFile.failure(destination, errno) }
        return length
    }
}
