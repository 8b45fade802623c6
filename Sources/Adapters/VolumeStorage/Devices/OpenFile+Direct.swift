import Glibc

// Other servers and guests write to a shared device past this server's cache.
extension OpenFile {
    private static let alignment = 4_096

    /// Opens the device of a volume with direct I/O. Reads and writes can have any offset and length.
    static func device(at path: String, writable: Bool) throws(StorageStop) -> OpenFile {
        let descriptor = Glibc.open(path, (writable ? O_RDWR : O_RDONLY) | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system("open \(path)", errno) }
        // Other programs open the same device next, with the cache.
        _ = posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
        var status = stat()
        // A file that stands in for a device may end within a block, or have no direct I/O. A device has the size 0 here.
        let isDirect =
            fstat(descriptor, &status) == 0 && Int(status.st_size).isMultiple(of: alignment) && fcntl(descriptor, F_SETFL, __O_DIRECT) == 0
        return OpenFile(descriptor: descriptor, path: path, isDirect: isDirect)
    }

    /// The same file, past the cache if its file system can do that.
    func direct() throws(StorageStop) -> OpenFile {
        let copy: Int32 = fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
        guard copy >= 0 else { throw .system("open \(path)", errno) }
        return OpenFile(descriptor: copy, path: path, isDirect: fcntl(copy, F_SETFL, __O_DIRECT) == 0)
    }

    static func isAligned(_ bytes: UnsafeRawBufferPointer, at offset: Int64) -> Bool {
        bytes.isEmpty || (Int(bitPattern: bytes.baseAddress) | bytes.count | Int(offset)).isMultiple(of: alignment)
    }

    func readUnaligned(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(StorageStop) -> Int {
        let before = Int(offset) % Self.alignment
        let blocks = Self.blocks(for: before + buffer.count)
        defer { blocks.deallocate() }
        let found = try readPlainly(into: blocks, at: offset - Int64(before))
        let count = max(0, min(buffer.count, found - before))
        buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: blocks[before..<before + count]))
        return count
    }

    func writeUnaligned(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(StorageStop) {
        let before = Int(offset) % Self.alignment
        let blocks = Self.blocks(for: before + bytes.count)
        defer { blocks.deallocate() }
        var count = blocks.count
        // The device can end within the last block.
        if count != bytes.count { count = try readPlainly(into: blocks, at: offset - Int64(before)) }
        guard count >= before + bytes.count else { throw .system("write to \(path)", ENOSPC) }
        UnsafeMutableRawBufferPointer(rebasing: blocks[before...]).copyMemory(from: bytes)
        try writePlainly(UnsafeRawBufferPointer(rebasing: blocks[..<count]), at: offset - Int64(before))
    }

    private static func blocks(for count: Int) -> UnsafeMutableRawBufferPointer {
        .allocate(byteCount: (count + alignment - 1) / alignment * alignment, alignment: alignment)
    }
}
