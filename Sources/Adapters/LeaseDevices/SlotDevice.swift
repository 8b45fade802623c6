import Glibc
package import Leases
package import PoolModel
import ServerEnvironment

/// The reason why the slots cannot be used.
package enum SlotFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// The folder is not the pool's repository. Its storage is probably not mounted.
    case wrongStorage
    /// The file or device has data that no holder of this pool wrote.
    case foreignData
    /// No holder has written here yet.
    case unused
    case system(code: Int32)
    /// The NFS server has answered with this status.
    case refused(status: UInt32)

    package var description: String {
        switch self {
        case .wrongStorage: "the repository is not mounted there"
        case .foreignData: "it has foreign data in its first \(SlotLayout.size / 1_024) KiB"
        case .unused: "no server has written there yet"
        case .system(let code): String(cString: strerror(code))
        case .refused(let status): "the NFS server answers with the error \(status)"
        }
    }
}

/// The slots on shared storage, read and written past all caches. Each call blocks as long as the storage does.
///
/// Each call opens the place again, and checks that it is the pool's. So no beat lands in the folder below a mount point.
package struct SlotDevice: Sendable {
    private let isReachable: @Sendable () -> Bool
    private let readMounts: @Sendable () -> String
    private let signer: SlotSigner
    /// The folder that is used as `/` for the devices of repositories.
    package var root = ""

    /// - Parameters:
    ///   - secret: returns a secret that all servers of the pool have, and nobody else. Nil if it cannot be read now.
    ///   - isReachable: false makes a call fail. A simulated host cuts its storage in this way.
    ///   - mounts: returns the text of /proc/self/mounts.
    package init(
        secret: @escaping @Sendable () -> [UInt8]?, isReachable: @escaping @Sendable () -> Bool = { true },
        mounts: (@Sendable () -> String)? = nil
    ) {
        readMounts = mounts ?? { SystemFile.text("/proc/self/mounts") ?? "" }
        signer = SlotSigner(readSecret: secret)
        self.isReachable = isReachable
    }

    /// Writes a beat, then reads the order block. The first beat makes the file, and writes the label.
    package func beat(_ beat: Beat, place: SlotPlace, slot: Int) throws(SlotFault) -> SlotFindings {
        let area = try open(place, of: beat.owner.pool, O_RDWR | O_CREAT)
        if try area.pool() != beat.owner.pool { try claim(area, at: place, for: beat.owner.pool) }
        let former = try area.read(2 * SlotLayout.blockSize, at: SlotLayout.offset(ofSlot: slot))
        let content: SlotContent = SlotContent(block: former.prefix(SlotLayout.blockSize))
        // An erasure or a repeated write must not bring back the order block that the holder notes. So the holder replaces all older
        // blocks and outdated orders by its beat, which is no order.
        let block = former.dropFirst(SlotLayout.blockSize)
        if beat.counter(ofOrderBlock: block) < max(1, beat.leastOrderCounter), !isAwaited(block, slot: slot, by: beat, beside: content) {
            try area.write(beat.block, at: SlotLayout.offset(ofOrder: slot))
        }
        try area.write(signer.block(of: beat, slot: slot), at: SlotLayout.offset(ofSlot: slot))
        return try findings(after: beat, slot: slot, former: content, in: area)
    }

    /// Whether the block has an order that this holder must obey, or a removed server that still writes to the same slot.
    private func isAwaited(_ block: ArraySlice<UInt8>, slot: Int, by beat: Beat, beside content: SlotContent) -> Bool {
        guard let order: SlotOrder = SlotOrder(block: block), !order.isIntent else { return false }
        if order.owner == beat.owner { return order.session >= beat.session && signer.order(in: block, slot: slot, after: beat) != nil }
        guard case .beat(let other) = content else { return false }
        return other.owner == order.owner
    }

    /// Writes an appeal, then reads the order block. On NFS it uses a connection of its own, which passes the bar.
    package func appeal(_ beat: Beat, place: SlotPlace, slot: Int) throws(SlotFault) -> SlotFindings {
        guard let address = NFSAddress(of: place.path, mounts: readMounts()) else {
            return try appeal(beat, slot: slot, in: open(place, of: beat.owner.pool, O_RDWR))
        }
        if address.version == .three { return try appeal(beat, slot: slot, in: NFS3File(address)) }
        return try appeal(beat, slot: slot, in: NFS4File(address, client: "ovm appeal \(beat.boot)", attempt: beat.counter))
    }

    private func appeal(_ beat: Beat, slot: Int, in area: some SlotFile) throws(SlotFault) -> SlotFindings {
        let former = SlotContent(block: try area.read(SlotLayout.blockSize, at: SlotLayout.offset(ofSlot: slot))[...])
        guard case .beat(let found) = former, found.owner == beat.owner else { throw .foreignData }
        try area.write(beat.block, at: SlotLayout.offset(ofAppeal: slot))
        return try findings(after: beat, slot: slot, former: former, in: area)
    }

    private func findings(after beat: Beat, slot: Int, former: SlotContent, in area: some SlotFile) throws(SlotFault) -> SlotFindings {
        let block = try area.read(SlotLayout.blockSize, at: SlotLayout.offset(ofOrder: slot))[...]
        let order = signer.order(in: block, slot: slot, after: beat)
        return SlotFindings(
            of: beat, file: try area.number(), former: former, orderMark: SlotLayout.mark(of: block),
            orderCounter: beat.counter(ofOrderBlock: block), order: order)
    }

    /// Reads the first `count` slots at once, 12 KiB for each. The result has one element for each slot number.
    package func read(_ place: SlotPlace, count: Int, of pool: PoolID) throws(SlotFault) -> [SlotContent] {
        let bytes = try open(place, of: pool, O_RDONLY).read(SlotLayout.offset(ofSlot: count), at: 0)
        let label = bytes.prefix(SlotLayout.blockSize)
        guard SlotLayout.pool(ofLabel: label) == pool else { throw Self.isZero(label) ? .unused : .foreignData }
        let blocks = (0..<count).map { bytes[SlotLayout.offset(ofSlot: $0)..<SlotLayout.offset(ofOrder: $0)] }
        return signer.contents(of: blocks.map { Self.isZero($0) ? nil : $0 }).enumerated().map { slot, content in
            let appeal = bytes[SlotLayout.offset(ofAppeal: slot)...].prefix(SlotLayout.blockSize)
            return Self.isZero(appeal) ? content : content.including(appeal: SlotLayout.mark(of: appeal))
        }
    }

    /// Writes an order for the holder whose beat is in the slot.
    package func write(_ order: SlotOrder, place: SlotPlace, slot: Int) throws(SlotFault) {
        let area = try open(place, of: order.owner.pool, O_RDWR)
        guard try area.pool() == order.owner.pool else { throw .foreignData }
        let beat = try area.read(SlotLayout.blockSize, at: SlotLayout.offset(ofSlot: slot))
        try area.write(signer.block(of: order, slot: slot, answering: beat[...]), at: SlotLayout.offset(ofOrder: slot))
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
        guard repository.kind.hasFiles else {
            // The number of a device can belong to another volume by now.
            let area = try SlotArea(in: AT_FDCWD, root + place.path, flags & ~O_CREAT)
            let mark = SlotVolume.mark(repository: repository.identity, pool: pool)
            guard try area.read(mark.count, at: Int(SlotVolume.markOffset)) == mark else { throw .wrongStorage }
            return area
        }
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

/// The open file or device with the slots. No cache lies between a call and the storage.
protocol SlotFile {
    /// The inode of a file, or 0 for a device.
    func number() throws(SlotFault) -> UInt64
    func read(_ count: Int, at offset: Int) throws(SlotFault) -> [UInt8]
    func write(_ block: [UInt8], at offset: Int) throws(SlotFault)
}

/// An open file or block device with direct I/O.
private final class SlotArea: SlotFile {
    let descriptor: Int32

    init(in folder: Int32, _ name: String, _ flags: Int32) throws(SlotFault) {
        descriptor = openat(folder, name, flags | __O_DIRECT | O_DSYNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system(code: errno) }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    var size: Int { lseek(descriptor, 0, SEEK_END) }

    func number() throws(SlotFault) -> UInt64 {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw .system(code: errno) }
        return status.st_mode & S_IFMT == S_IFREG ? UInt64(status.st_ino) : 0
    }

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
