import Glibc

/// Reads and writes an open file, a pipe or a terminal at its present position. The caller owns the descriptor.
package struct FileStream: Sendable {
    /// A refused call, with the value of `errno`.
    package struct Failure: Error, Hashable {
        package let code: Int32

        /// The system's words, such as `Permission denied`.
        package var reason: String { String(cString: strerror(code)) }
    }

    package let descriptor: Int32

    package static let standardInput = FileStream(STDIN_FILENO)
    package static let standardOutput = FileStream(STDOUT_FILENO)
    package static let standardError = FileStream(STDERR_FILENO)

    package init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// Opens a file for reading. The caller closes it.
    package init(reading path: String) throws(Failure) {
        descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Failure(code: errno) }
    }

    /// Reads `limit` bytes. There are fewer at the end of the file only.
    package func read(upTo limit: Int) throws(Failure) -> [UInt8] {
        var failure: Failure?
        let bytes = [UInt8](unsafeUninitializedCapacity: limit) { buffer, done in
            while done < limit, let start = buffer.baseAddress {
                let count = Glibc.read(descriptor, start + done, limit - done)
                if count < 0, errno == EINTR { continue }
                if count < 0 { failure = Failure(code: errno) }
                guard count > 0 else { return }
                done += count
            }
        }
        if let failure { throw failure }
        return bytes
    }

    /// Writes all bytes.
    package func write(_ bytes: [UInt8]) throws(Failure) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw Failure(code: count < 0 ? errno : EIO) }
            rest = rest.dropFirst(count)
        }
    }

    /// Sets the position, in bytes from the start.
    package func seek(to offset: Int64) throws(Failure) {
        guard lseek(descriptor, off_t(offset), SEEK_SET) >= 0 else { throw Failure(code: errno) }
    }

    /// Goes to the end, and returns the size in bytes. This works for devices too.
    package func seekToEnd() throws(Failure) -> Int64 {
        let size = lseek(descriptor, 0, SEEK_END)
        guard size >= 0 else { throw Failure(code: errno) }
        return Int64(size)
    }

    package func close() { Glibc.close(descriptor) }
}
