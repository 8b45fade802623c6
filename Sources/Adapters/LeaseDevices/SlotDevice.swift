import Glibc
package import Leases
package import PoolModel

/// The reason why the slots cannot be used.
package enum SlotFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// The folder is not the pool's repository. Its storage is probably not mounted.
    case wrongStorage
    /// The file or device has data that no holder of this pool wrote.
    case foreignData
    /// No holder has written here yet.
    case unused
    case system(code: Int32)

    package var description: String {
        switch self {
        case .wrongStorage: "the repository is not mounted there"
        case .foreignData: "it has foreign data in its first \(SlotLayout.size / 1_024) KiB"
        case .unused: "no server has written there yet"
        case .system(let code): String(cString: strerror(code))
        }
    }
}

/// The slots on shared storage, read and written past all caches. Each call blocks as long as the storage does.
///
/// Each call opens the place again, and checks that it is the pool's. So no beat lands in the folder below a mount point.
package struct SlotDevice: Sendable {
    private let isReachable: @Sendable () -> Bool
    private let signer: SlotSigner

    /// - Parameters:
    ///   - secret: returns a secret that all servers of the pool have, and nobody else. Nil if it cannot be read now.
    ///   - isReachable: false makes a call fail. A simulated host cuts its storage in this way.
    package init(secret: @escaping @Sendable () -> [UInt8]?, isReachable: @escaping @Sendable () -> Bool = { true }) {
        signer = SlotSigner(readSecret: secret)
        self.isReachable = isReachable
    }

    /// Writes a beat, then reads the order block. The first beat makes the file, and writes the label.
    package func beat(_ beat: Beat, place: SlotPlace, slot: Int) throws(SlotFault) -> SlotOrder? {
        let area = try open(place, of: beat.owner.pool, O_RDWR | O_CREAT)
        if try area.pool() != beat.owner.pool { try claim(area, at: place, for: beat.owner.pool) }
        try area.write(signer.block(of: beat, slot: slot), at: SlotLayout.offset(ofSlot: slot))
        return signer.order(in: try area.read(SlotLayout.blockSize, at: SlotLayout.offset(ofOrder: slot))[...], slot: slot, after: beat)
    }

    /// Reads the first `count` slots at once, 8 KiB for each. The result has one element for each slot number.
    package func read(_ place: SlotPlace, count: Int, of pool: PoolID) throws(SlotFault) -> [SlotContent] {
        let bytes = try open(place, of: pool, O_RDONLY).read(SlotLayout.offset(ofSlot: count), at: 0)
        let label = bytes.prefix(SlotLayout.blockSize)
        guard SlotLayout.pool(ofLabel: label) == pool else { throw Self.isZero(label) ? .unused : .foreignData }
        let blocks = (0..<count).map { bytes[SlotLayout.offset(ofSlot: $0)..<SlotLayout.offset(ofOrder: $0)] }
        return signer.contents(of: blocks.map { Self.isZero($0) ? nil : $0 })
    }

    /// Writes an order for the holder whose beat is in the slot. Writes nothing if the slot has no beat.
    package func write(_ order: SlotOrder, place: SlotPlace, slot: Int) throws(SlotFault) {
        let area = try open(place, of: order.owner.pool, O_RDWR)
        guard try area.pool() == order.owner.pool else { throw .foreignData }
        let beat = try area.read(SlotLayout.blockSize, at: SlotLayout.offset(ofSlot: slot))
        guard let block = signer.block(of: order, slot: slot, answering: beat[...]) else { return }
        try area.write(block, at: SlotLayout.offset(ofOrder: slot))
    }

    /// Labels an area that has only zeros. In a repository that the pool has taken over, it also takes the slots of the former owner.
    private func claim(_ area: SlotArea, at place: SlotPlace, for pool: PoolID) throws(SlotFault) {
        switch place {
        case .repository:
            let bytes = try area.read(SlotLayout.size, at: 0)[...]
            guard SlotLayout.pool(ofLabel: bytes.prefix(SlotLayout.blockSize)) != nil || Self.isZero(bytes) else { throw .foreignData }
            if area.size < SlotLayout.size, ftruncate(area.descriptor, SlotLayout.size) != 0 { throw .system(code: errno) }
        case .device(let path, _):
            // This fails for a device that is mounted, or that a guest of this server uses.
            _ = try SlotArea(in: AT_FDCWD, path, O_RDONLY | O_EXCL)
            guard area.size >= SlotLayout.size else { throw .system(code: ENOSPC) }
            guard Self.isZero(try area.read(SlotLayout.size, at: 0)[...]) else { throw .foreignData }
        }
        try area.write(SlotLayout.label(of: pool), at: 0)
    }

    private func open(_ place: SlotPlace, of pool: PoolID, _ flags: Int32) throws(SlotFault) -> SlotArea {
        guard isReachable() else { throw .system(code: ENETUNREACH) }
        guard case .repository(let repository) = place else { return try SlotArea(in: AT_FDCWD, place.path, flags & ~O_CREAT) }
        let folder = Glibc.open(repository.location, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw .system(code: errno) }
        defer { close(folder) }
        // FolderEngine of VolumeStorage writes this JSON file. It names an owner, unless an operator has written it.
        let marker = openat(folder, ".ovm-repository", O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        defer { close(marker) }
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count = Glibc.read(marker, &bytes, bytes.count)
        let words = bytes.prefix(max(0, count)).split(separator: UInt8(ascii: "\"")).map { String(decoding: $0, as: UTF8.self) }
        let identifiers = words.compactMap { UniqueIdentifier($0) }
        guard identifiers.contains(repository.identity), identifiers.contains(pool) || !words.contains("pool") else { throw .wrongStorage }
        return try SlotArea(in: folder, String(place.path.split(separator: "/").last ?? ""), flags | O_NOFOLLOW)
    }

    private static func isZero(_ bytes: ArraySlice<UInt8>) -> Bool {
        bytes.withUnsafeBytes { raw in
            raw.baseAddress.map { raw[0] == 0 && memcmp($0, $0 + 1, raw.count - 1) == 0 } ?? true
        }
    }
}

/// An open file or block device with direct I/O.
private final class SlotArea {
    let descriptor: Int32

    init(in folder: Int32, _ name: String, _ flags: Int32) throws(SlotFault) {
        descriptor = openat(folder, name, flags | __O_DIRECT | O_DSYNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system(code: errno) }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    var size: Int { lseek(descriptor, 0, SEEK_END) }

    func pool() throws(SlotFault) -> PoolID? { SlotLayout.pool(ofLabel: try read(SlotLayout.blockSize, at: 0)[...]) }

    /// Bytes after the end of a file are zeros.
    func read(_ count: Int, at offset: Int) throws(SlotFault) -> [UInt8] {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: count, alignment: SlotLayout.blockSize)
        defer { buffer.deallocate() }
        let found = pread(descriptor, buffer.baseAddress, count, offset)
        guard found >= 0 else { throw .system(code: errno) }
        guard found == count || offset + found >= size else { throw .system(code: EIO) }
        var bytes = [UInt8](repeating: 0, count: count)
        bytes.withUnsafeMutableBytes { $0.copyMemory(from: UnsafeRawBufferPointer(rebasing: buffer[..<found])) }
        return bytes
    }

    func write(_ block: [UInt8], at offset: Int) throws(SlotFault) {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: block.count, alignment: SlotLayout.blockSize)
        defer { buffer.deallocate() }
        block.withUnsafeBytes { buffer.copyMemory(from: $0) }
        let written = pwrite(descriptor, buffer.baseAddress, block.count, offset)
        guard written == block.count else { throw .system(code: written < 0 ? errno : EIO) }
    }
}
