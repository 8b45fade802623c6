import CLinuxFiles
import Glibc

/// Copies the content of a file or block device to a draft that reads as zeros. Holes stay holes.
struct DiskCopy {
    /// The units in which zeros are left out. Thin pools and file systems give space in units of about this size.
    private static let unit = 64 << 10

    let source: OpenFile
    let target: OpenFile
    let lane: CopyLane
    let watch: WorkWatch
    /// A file that has data wherever the source has data, for a source that does not know its holes.
    var layout: OpenFile?

    /// Copies all bytes. Other programs have precedence at the disks.
    func run() throws(StorageStop) {
        _ = ovm_set_io_class(3)
        defer { _ = ovm_set_io_class(0) }
        let length = try source.length()
        var offset: Int64 = 0
        var isWithinKernel = true
        while let data = try (layout ?? source).nextData(from: offset, before: length) {
            offset = data.lowerBound
            while offset < data.upperBound {
                let count = Int(min(Int64(lane.pieceBytes), data.upperBound - offset))
                try lane.step(reading: count, to: target, watch.stop) { () throws(StorageStop) in
                    if isWithinKernel { isWithinKernel = try copyWithinKernel(at: offset, count) }
                    return isWithinKernel ? count : try copyByHand(at: offset, count)
                }
                offset += Int64(count)
                try watch.advance(to: offset, of: length)
            }
        }
    }

    /// Lets the kernel or the file server copy.
    ///
    /// - Returns: false if they cannot.
    private func copyWithinKernel(at offset: Int64, _ count: Int) throws(StorageStop) -> Bool {
        var done = 0
        while done < count {
            let copied = ovm_copy_file_range(source.descriptor, target.descriptor, offset + Int64(done), count - done)
            if copied > 0 {
                done += Int(copied)
                continue
            }
            // If the file cannot be read at all, the copy by hand finds the reason.
            let code = copied == 0 ? EIO : errno
            switch code {
            case EINTR: continue
            case EINVAL, EXDEV, EOPNOTSUPP, ENOSYS, EPERM, EBADF, EIO: return false
            default: throw .system("write to \(target.path)", code)
            }
        }
        return true
    }

    /// Returns the number of bytes that it has written.
    private func copyByHand(at offset: Int64, _ count: Int) throws(StorageStop) -> Int {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: count, alignment: 4_096)
        defer { buffer.deallocate() }
        let read = try source.read(into: buffer, at: offset)
        guard read == count else { throw .shrunk(source.path) }
        var written: Int = 0
        var begin = 0
        while begin < count {
            // Neighbours are written together, because each direct write waits for the storage.
            var end = begin
            while end < count, !Self.isZero(UnsafeRawBufferPointer(rebasing: buffer[end..<min(end + Self.unit, count)])) {
                end = min(end + Self.unit, count)
            }
            try target.write(UnsafeRawBufferPointer(rebasing: buffer[begin..<end]), at: offset + Int64(begin))
            written += end - begin
            begin = end + Self.unit
        }
        return written
    }

    /// Compares the buffer with itself, one byte further. That is as fast as memcmp(3).
    static func isZero(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard let start = bytes.baseAddress, bytes[0] == 0 else { return bytes.isEmpty }
        return memcmp(start, start + 1, bytes.count - 1) == 0
    }
}

extension OpenFile {
    /// Returns the next part with data, or nil if only holes follow. Fails if the file now ends before `length`.
    func nextData(from offset: Int64, before length: Int64) throws(StorageStop) -> Range<Int64>? {
        guard let data: Int64 = try firstData(from: offset, before: length) else { return nil }
        let hole: Int64 = ovm_next_hole(descriptor, data)
        return data..<(hole > data ? min(hole, length) : length)
    }

    /// The beginning of that part. The search for its end can take long in a file with many extents.
    func firstData(from offset: Int64, before length: Int64) throws(StorageStop) -> Int64? {
        guard offset < length else { return nil }
        let data: Int64 = ovm_next_data(descriptor, offset)
        guard data < 0 else { return data < length ? max(data, offset) : nil }
        let code: Int32 = errno
        if code == ENXIO {
            // lseek(2) gives the same answer for the last hole and for an offset behind the end.
            guard try self.length() >= length else { throw .shrunk(path) }
            return nil
        }
        // Block devices and some file systems do not know their holes.
        guard code == EINVAL || code == EOPNOTSUPP else { throw .system("read \(path)", code) }
        return offset
    }
}
