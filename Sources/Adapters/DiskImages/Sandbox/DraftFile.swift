import AgentPorts
import CLinuxFiles
import Glibc
import Synchronization

/// A new file that another program fills. It is deleted again unless the work succeeds.
final class DraftFile: Sendable {
    let path: String
    private let bytes: Int64
    private let isDevice: Bool
    private let descriptor: Int32
    private let isKept = Atomic(false)

    /// - Parameters:
    ///   - path: a file that does not exist, or a block device, which stays as it is.
    ///   - bytes: the size of the file. It has no content yet, and takes no space.
    init(_ path: String, bytes: Int64) throws(VolumeError) {
        self.path = path
        self.bytes = bytes
        isDevice = Sandbox.isDevice(path)
        guard !isDevice else {
            descriptor = open(path, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { throw .system("open \(path)", errno) }
            return
        }
        descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system("create \(path)", errno) }
        try clear()
    }

    deinit {
        guard descriptor >= 0 else { return }
        close(descriptor)
        if !isDevice, !isKept.load(ordering: .sequentiallyConsistent) { unlink(path) }
    }

    /// Makes the file one hole of the full size.
    func clear() throws(VolumeError) {
        guard ftruncate(descriptor, 0) == 0, ftruncate(descriptor, off_t(bytes)) == 0 else {
            throw .system("extend \(path) to \((bytes + 1_048_575) >> 20) MiB", errno)
        }
    }

    /// Whether the file system may let this file share blocks with the image. The test shares nothing: it begins at the image's end.
    func mayShareBlocks(of image: OpenImage) -> Bool {
        guard !isDevice else { return false }
        // NFS answers EINVAL if the image ends within a block.
        return ovm_clone_range(descriptor, 0, image.descriptor, image.length, 0) == 0 || errno == EINVAL
    }

    /// Shares the blocks of one extent. Returns false if the file system refuses, for example because the extent begins within a block.
    func share(_ extent: ImageMap.Extent, of image: OpenImage) -> Bool {
        ovm_clone_range(descriptor, extent.diskOffset, image.descriptor, extent.fileOffset, extent.length) == 0
    }

    var written: WrittenFile { WrittenFile(descriptor: descriptor, path: path) }

    /// Writes bytes that no program can read where they are. Zeros stay holes.
    ///
    /// - Parameter step: called after each mebibyte, with the offset, and with the numbers of its bytes and of the written ones.
    func fill(from content: ForeignBytes, step: (Int64, Int, Int) throws(VolumeError) -> Void) throws(VolumeError) {
        let file = open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw .system("open \(path)", errno) }
        defer { close(file) }
        let zeros = [UInt8](repeating: 0, count: 64 << 10)
        var offset: Int64 = 0
        while let range = content.data(from: offset) {
            let piece = try content.bytes(at: range.lowerBound, count: min(range.count, 1 << 20))
            var written: Int = 0
            for start in stride(from: 0, to: piece.count, by: zeros.count) {
                var rest = piece[start...].prefix(zeros.count)
                guard rest.withUnsafeBufferPointer({ $0.baseAddress.map { memcmp($0, zeros, rest.count) } }) != 0 else { continue }
                while !rest.isEmpty {
                    let place = off_t(range.lowerBound) + off_t(rest.startIndex)
                    let count = rest.withUnsafeBytes { pwrite(file, $0.baseAddress, $0.count, place) }
                    guard count > 0 || errno == EINTR else { throw .system("write \(path)", errno) }
                    rest = rest.dropFirst(max(0, count))
                    written += max(0, count)
                }
            }
            offset = range.lowerBound + Int64(piece.count)
            try step(offset, piece.count, written)
        }
    }

    /// The file is complete.
    func keep() { isKept.store(true, ordering: .sequentiallyConsistent) }
}
