import AgentPorts
import Glibc
import OpenSSLTransport
import PoolModel
import ServerEnvironment
import Synchronization

/// A file that a client sends in parts. Each part continues where the one before it ended.
final class Upload: Sendable {
    private struct Writer: ~Copyable {
        let file: OpenFile
        /// Nil if an earlier attempt has received the first part. Then the whole file is read at the end.
        let digest: ArrivingDigest?
        let record: ArrivingRecord
        /// The number of bytes at the latest beginning of a record.
        var recorded: Int64
    }

    let total: Int64
    private let stride: Int64
    private let lane: CopyLane
    private let watch: WorkWatch
    /// The number of bytes that have arrived. It has its own lock, because a disk may block the writer for a long time.
    private let position: Mutex<(received: Int64, latest: MonotonicInstant)>
    private let writer: Mutex<Writer>
    private let end = CallOutcome<Result<Void, StorageStop>>()

    /// - Parameters:
    ///   - stride: after so many bytes, the disk gets them, and the number is recorded.
    ///   - record: remembers the number of bytes that the disk has.
    init(
        _ file: OpenFile, received: Int64, total: Int64, stride: Int64, _ lane: CopyLane, _ watch: WorkWatch,
        record: @escaping @Sendable (Int64) throws(StorageStop) -> Void
    ) {
        self.total = total
        self.stride = stride
        self.lane = lane
        self.watch = watch
        position = Mutex((received, WorkWatch.now()))
        let digest = received == 0 ? ArrivingDigest() : nil
        writer = Mutex(Writer(file: file, digest: digest, record: ArrivingRecord(file, record: record), recorded: received))
        if received == total { end.finish(.success(.success(()))) }
    }

    var received: Int64 { position.withLock(\.received) }

    /// Writes the next part. Blocks until the system has taken it.
    ///
    /// - Returns: the number of bytes that have arrived.
    func append(_ bytes: [UInt8], at offset: Int64) throws(StorageStop) -> Int64 {
        let result: Result<Int64, StorageStop>? = writer.withLockIfAvailable { writer in
            do throws(StorageStop) { return .success(try append(bytes, at: offset, &writer)) } catch { return .failure(error) }
        }
        // A part of a former connection may still be on its way to the disk.
        guard let result else { throw wrongOffset }
        return try result.get()
    }

    private var wrongOffset: StorageStop {
        let received = received
        return .failed(
            VolumeError(
                .wrongOffset(expected: received), "The server has received \(received) bytes of the upload. Continue at byte \(received)."))
    }

    private func append(_ bytes: [UInt8], at offset: Int64, _ writer: inout Writer) throws(StorageStop) -> Int64 {
        guard offset == received else { throw wrongOffset }
        guard Int64(bytes.count) <= total - offset else {
            throw .other("The upload is larger than the announced \(total) bytes. Start the upload again with the right size.")
        }
        do throws(StorageStop) { try store(bytes, at: offset, &writer) } catch {
            end.finish(.success(.failure(error)))
            throw error
        }
        let received = offset + Int64(bytes.count)
        position.withLock { $0 = (received, WorkWatch.now()) }
        if received == total { end.finish(.success(.success(()))) }
        return received
    }

    private func store(_ bytes: [UInt8], at offset: Int64, _ writer: inout Writer) throws(StorageStop) {
        let file: OpenFile = writer.file
        try lane.write(bytes, to: file, watch.stop) { (part, start) throws(StorageStop) in
            try file.appendWithHoles(part, at: offset + start)
        }
        writer.digest?.add(bytes)
        let received = offset + Int64(bytes.count)
        if received - writer.recorded >= stride {
            try writer.record.begin(received)
            writer.recorded = received
        }
        try watch.advance(to: received, of: total)
    }

    /// Keeps all bytes for the next run of the agent.
    func save() throws(StorageStop) {
        let result: Result<Void, StorageStop> = writer.withLock { writer in
            do throws(StorageStop) {
                try writer.record.begin(received)
                return .success(try writer.record.finish())
            } catch { return .failure(error) }
        }
        try result.get()
    }

    /// Waits for the end of all work on the files of this upload, also if that work fails.
    func settle() {
        writer.withLock { writer in
            do throws(StorageStop) { try writer.record.finish() } catch { return }
        }
    }

    /// Waits until all bytes have arrived.
    ///
    /// - Parameter pause: the longest time between two parts.
    func wait(pause: Duration) async throws(StorageStop) {
        let result = await withTaskCancellationHandler {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await self.watchPauses(pause) }
                let result = await end.wait()
                group.cancelAll()
                return result
            }
        } onCancel: {
            end.finish(.failure(.cancelled))
        }
        switch result {
        case .success(let result): try result.get()
        case .failure(.cancelled), .failure(.refused): throw .cancelled
        case .failure(.timedOut):
            let seconds = pause.components.seconds
            let time = seconds >= 7_200 ? "\(seconds / 3_600) hours" : "\(seconds) s"
            throw .other("The upload failed, because no data arrived for \(time). Upload the file again.")
        }
    }

    private func watchPauses(_ pause: Duration) async {
        while !Task.isCancelled {
            let rest = position.withLock(\.latest) + pause - WorkWatch.now()
            if rest <= .zero { return end.finish(.failure(.timedOut)) }
            do { try await Task.sleep(for: rest) } catch { return }
        }
    }

    /// Returns the SHA-256 of the whole file. Blocks for minutes if an earlier attempt has received a part of a large file.
    func digest(_ stop: StopSign) throws(StorageStop) -> SHA256Digest {
        let result: Result<SHA256Digest, StorageStop> = writer.withLock { writer in
            do throws(StorageStop) {
                // The volume gets its name next. A record that is written later would be left, and could replace the volume's note.
                try writer.record.finish()
                if let digest = writer.digest { return .success(digest.value) }
                return .success(try FileDigest.compute(writer.file, stop))
            } catch { return .failure(error) }
        }
        return try result.get()
    }
}

extension OpenFile {
    /// Zeros take no space. The file must have no other data at their place.
    func appendWithHoles(_ bytes: [UInt8], at offset: Int64) throws(StorageStop) {
        let unit = 64 << 10
        let result: Result<Void, StorageStop> = bytes.withUnsafeBytes { buffer in
            do throws(StorageStop) {
                var done = 0
                for start in stride(from: 0, to: buffer.count, by: unit) {
                    let end = min(start + unit, buffer.count)
                    guard DiskCopy.isZero(UnsafeRawBufferPointer(rebasing: buffer[start..<end])) else { continue }
                    try self.write(UnsafeRawBufferPointer(rebasing: buffer[done..<start]), at: offset + Int64(done))
                    done = end
                }
                // The last byte sets the length. A late ftruncate(2) of a former attempt would cut off the bytes of its successor.
                done = min(done, max(0, buffer.count - 1))
                try self.write(UnsafeRawBufferPointer(rebasing: buffer[done...]), at: offset + Int64(done))
                return .success(())
            } catch { return .failure(error) }
        }
        try result.get()
    }
}

/// The SHA-256 of a file on the disk.
enum FileDigest {
    private static let piece = 4 << 20

    static func compute(_ file: OpenFile, _ stop: StopSign) throws(StorageStop) -> SHA256Digest {
        let hasher = SHA256Stream()
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: piece, alignment: 4_096)
        defer { buffer.deallocate() }
        var offset: Int64 = 0
        while true {
            try stop.check()
            let count = try file.read(into: buffer, at: offset)
            hasher.add(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            offset += Int64(count)
            if count < buffer.count { return hasher.digest }
        }
    }

    /// Refuses a file that is not the one that was announced.
    static func require(_ expected: SHA256Digest?, _ found: SHA256Digest) throws(StorageStop) {
        guard let expected, expected != found else { return }
        throw .other(
            "The SHA-256 checksum of the file is \(found), but \(expected) was expected. Check the file and the checksum, then try again.")
    }
}
