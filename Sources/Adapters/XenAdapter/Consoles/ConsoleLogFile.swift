package import AgentPorts
import Glibc

/// A log file in which xenconsoled stores the console output of a guest.
package enum ConsoleLogFile {
    /// Returns the last bytes of a log, at most ``ConsoleLimits/logBytes``.
    package static func tail(of path: String) throws(ConsoleFailure) -> [UInt8] {
        // Do not follow a link, and do not block on a pipe.
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard descriptor >= 0 else {
            let code = errno
            if code == ENOENT { throw .noLog(cause: "The virtual machine's server has no console log (\(path)).") }
            throw .faulty(cause: "The virtual machine's server cannot read the console log \(path): \(String(cString: strerror(code))).")
        }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            throw .faulty(cause: "The console log \(path) on the virtual machine's server is not a regular file.")
        }
        return read(ConsoleLimits.logBytes, of: descriptor, size: Int(status.st_size))
    }

    /// Shortens a log of more than ``ConsoleLimits/storedLogBytes`` to its last ``ConsoleLimits/keptLogBytes``.
    ///
    /// xenconsoled appends to the file (`O_APPEND`), so it goes on behind the new end. Output that it writes in this moment may be lost.
    package static func shorten(_ path: String) {
        let descriptor = open(path, O_RDWR | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size > ConsoleLimits.storedLogBytes else {
            return
        }
        let end = read(ConsoleLimits.keptLogBytes, of: descriptor, size: Int(status.st_size))
        guard ftruncate(descriptor, 0) == 0 else { return }
        var rest = end[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return }
            rest = rest.dropFirst(count)
        }
    }

    /// Returns the last bytes of a file, at most `limit`.
    private static func read(_ limit: Int, of descriptor: Int32, size: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: min(size, limit))
        var count = 0
        while count < bytes.count {
            let offset = off_t(size - bytes.count + count)
            let read = bytes.withUnsafeMutableBytes { pread(descriptor, $0.baseAddress?.advanced(by: count), $0.count - count, offset) }
            if read < 0, errno == EINTR { continue }
            // The file became shorter in the meantime, for example by logrotate.
            guard read > 0 else { break }
            count += read
        }
        return Array(bytes[..<count])
    }
}
