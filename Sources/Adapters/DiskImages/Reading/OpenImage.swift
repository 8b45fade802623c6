import AgentPorts
import Glibc

/// An uploaded file or logical volume, open for reading.
final class OpenImage: ByteSource {
    let length: Int64
    let descriptor: Int32

    init(_ path: String, name: String) throws(VolumeError) {
        // Without O_NONBLOCK the agent would wait for ever if the path were a pipe.
        descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw .system("open \(PlainText.shown(name))", errno) }
        var status = stat()
        // A package in a thin pool is a block device.
        guard fstat(descriptor, &status) == 0, [S_IFREG, S_IFBLK].contains(status.st_mode & S_IFMT) else {
            close(descriptor)
            throw VolumeError(
                .other,
                "The server's copy of \(PlainText.shown(name)) is not a regular file. Upload the file again."
            )
        }
        length = Int64(max(0, lseek(descriptor, 0, SEEK_END)))
    }

    deinit { close(descriptor) }

    func bytes(at offset: Int64, count: Int, of name: String) throws(VolumeError) -> [UInt8] {
        var failure: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            while filled < count {
                let number = pread(descriptor, buffer.baseAddress?.advanced(by: filled), count - filled, off_t(offset) + off_t(filled))
                if number < 0, errno == EINTR { continue }
                guard number > 0 else {
                    // The file may have become shorter since it was opened.
                    failure = number < 0 ? errno : EIO
                    return
                }
                filled += number
            }
        }
        guard failure == 0 else { throw .system("read \(PlainText.shown(name))", failure) }
        return bytes
    }
}

extension VolumeError {
    /// The system refused a call.
    ///
    /// - Parameters:
    ///   - action: the refused action, as in "The server cannot …".
    ///   - code: the value of `errno`.
    ///   - place: what the operator should check.
    static func system(_ action: String, _ code: Int32, check place: String? = nil) -> VolumeError {
        var text = [CChar](repeating: 0, count: 128)
        let isKnown = strerror_r(code, &text, text.count) == 0
        let reason = isKnown ? String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self) : "error \(code)"
        guard code != ENOSPC, code != EDQUOT else {
            let remedy = place.map { "Free some space in \($0)" } ?? "Delete unused disks or ISO files"
            return VolumeError(.full, "The server cannot \(action), because no space is left. \(remedy), then try again.")
        }
        guard code != ENOMEM, code != EMFILE, code != ENFILE else {
            return VolumeError(.other, "The server cannot \(action): \(reason). Try again when the server is less busy.")
        }
        guard code != EFBIG else {
            return VolumeError(.other, "The server cannot \(action), because the file system does not allow such a large file.")
        }
        let aspect = code == EACCES || code == EPERM ? "the permissions of " : ""
        return VolumeError(.other, "The server cannot \(action): \(reason). Check \(aspect)\(place ?? "the storage"), then try again.")
    }
}
