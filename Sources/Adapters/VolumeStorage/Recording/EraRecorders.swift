import CLinuxFiles
import Glibc
import PoolModel
import ServerEnvironment

/// The devices `ovm.era.DOMAIN.DEVICE.NUMBER.DISK`, each a `dm-era` between a guest's device and its disk.
///
/// Such a device is never suspended, and never gets another table. It goes away with the guest's device, and its metadata stays.
struct EraRecorders: WriteRecorders {
    static let prefix = "ovm.era."
    private static let blockBytes: Int64 = 2 << 20
    private static let unable = StorageStop.other("QEMU serves the disk, or the disk is just being attached, moved, resized or copied.")

    let guests: GuestDevices
    let folder: String

    /// Returns the folder of a disk in sysfs, also if `slave` is the folder of its recorder.
    static func disk(below slave: String) -> String {
        guard let name = SystemFile.line("\(slave)/dm/name"), name.hasPrefix(prefix) else { return slave }
        return "\(slave)/slaves/\(name.split(separator: ".").last ?? "")"
    }

    /// `dm-era` marks only the first block of a discard. No discard is longer than a block, so it ends in the next one (hazard B22).
    static func pieces(of blocks: [Int]) -> PieceRuns {
        let blocksInPiece = Int(PieceSet.pieceBytes / blockBytes)
        let ranges = blocks.map { (block) -> Range<UInt32> in
            let last = UInt32((block + 1) / blocksInPiece)
            return UInt32(block / blocksInPiece)..<last + 1
        }
        return PieceRuns(ranges)
    }

    func accepts(_ size: Mebibytes) -> Bool { true }

    // MARK: Beginning

    func attach(_ recorder: UInt64, to path: String) throws(StorageStop) -> Bool {
        guard let domain = guests.writer(of: path)?.domain else { throw Self.unable }
        return try guests.reserving([domain], StopSign()) { () throws(StorageStop) -> Bool in
            let writers = guests.writers(of: path)
            guard writers.count == 1, let device = writers.first, device.domain == domain, device.slaves.count == 1,
                !guests.snapshots.areInUse(of: device)
            else { throw Self.unable }
            try insert(recorder, below: device)
            // The numbers of the written and of the discarded sectors.
            let counts = (SystemFile.line("\(device.folder)/stat") ?? "").split(separator: " ")
            return counts.count > 13 && counts[6] == "0" && counts[13] == "0"
        }
    }

    /// This is a part of each start and of the pause of a migration. So it calls the kernel, and not `dmsetup`.
    private func insert(_ recorder: UInt64, below device: GuestDevices.Device) throws(StorageStop) {
        let disk = Self.disk(below: device.below)
        guard let sectors = Self.number("\(disk)/size"), sectors == Self.number("\(device.folder)/size"),
            let origin = SystemFile.line("\(disk)/dev"), let kernelName = disk.split(separator: "/").last
        else { throw Self.unable }
        let metadata = try makeMetadata(recorder, bytes: sectors * 512)
        defer { withExtendedLifetime(metadata) {} }
        let name = "\(Self.stem(of: device))\(recorder).\(kernelName)"
        // LVM takes a device with such a UUID for a logical volume, and does not look for the guest's volume groups on it.
        guard ovm_mapper_create(name, "LVM-\(name)") == 0 else { throw .system("create \(name)", errno) }
        defer { _ = ovm_mapper_remove_when_closed(name) }
        try Self.activate(name, sectors, "era", "\(metadata.path) \(origin) \(Self.blockBytes / 512)")
        guard let made = self.device(of: recorder), let number = SystemFile.line("\(made.folder)/dev") else { throw Self.unable }
        if !Self.hasShortDiscards(made) {
            try OpenFolder.open("\(made.folder)/queue")?.open("discard_max_bytes", O_WRONLY)?.write(Array("\(Self.blockBytes)".utf8))
        }
        guard Self.hasShortDiscards(made) else { throw .other("The storage discards only units of more than 2 MiB.") }
        try guests.unlimited([device]) { () throws(StorageStop) in try Self.activate(device.name, sectors, "linear", "\(number) 0") }
    }

    private static func activate(_ name: String, _ sectors: Int64, _ target: String, _ arguments: String) throws(StorageStop) {
        guard ovm_mapper_load(name, UInt64(sectors), target, arguments) == 0, ovm_mapper_resume(name) == 0 else {
            throw .system("load the table of \(name)", errno)
        }
    }

    /// The guest's writes would fail with the metadata. So it is in memory, and has room for four copies of the kernel's array.
    private func makeMetadata(_ recorder: UInt64, bytes: Int64) throws(StorageStop) -> OpenFile {
        let home = try OpenFolder.making(folder, mode: 0o700)
        let space = try Space(of: home)
        let length = Mebibytes(roundingUp: bytes / Self.blockBytes * 16 + (512 << 10)).bytes
        guard space.free - length >= space.capacity / 2 else { throw .other("\(folder) would be more than half full. Enlarge /run.") }
        let file = try home.make("\(recorder)")
        let code = posix_fallocate(file.descriptor, 0, off_t(length))
        guard code == 0 else { throw .system("allocate \(file.path)", code) }
        return try LoopDevices.attach(file)
    }

    /// Linux does not split a discard into parts below the granularity.
    private static func hasShortDiscards(_ device: GuestDevices.Device) -> Bool {
        guard let longest = number("\(device.folder)/queue/discard_max_bytes"),
            let unit = number("\(device.folder)/queue/discard_granularity")
        else { return false }
        return longest == 0 || (unit <= longest && longest <= blockBytes)
    }

    // MARK: Reading

    func isRecording(_ recorder: UInt64) -> Bool {
        guard let own = device(of: recorder), Self.hasShortDiscards(own),
            let guest = guests.devices().first(where: { own.name.hasPrefix(Self.stem(of: $0)) }), guests.isAttached(guest)
        else { return false }
        return guest.slaves.contains { SystemFile.line("\($0)/dm/name") == own.name }
    }

    func beginEra(of recorder: UInt64) throws(StorageStop) -> UInt32 {
        try holding(recorder) { (name) throws(StorageStop) -> UInt32 in
            try guests.run(["message", name, "0", "checkpoint"])
            return try metadata(of: recorder).era
        }
    }

    func pieces(of recorder: UInt64, since era: UInt32) throws(StorageStop) -> PieceRuns {
        try holding(recorder) { (name) throws(StorageStop) -> PieceRuns in
            let drop = ["message", name, "0", "drop_metadata_snap"]
            // A killed agent may have left one.
            if try metadata(of: recorder).hasSnapshot { try guests.run(drop) }
            try guests.run(["message", name, "0", "take_metadata_snap"])
            defer { guests.attempt(drop) }
            return Self.pieces(of: try metadata(of: recorder).blocksInSnapshot(since: era))
        }
    }

    func finalPieces(of recorder: UInt64, since era: UInt32) throws(StorageStop) -> PieceRuns? {
        guard device(of: recorder) == nil else { return nil }
        return try metadata(of: recorder).finalBlocks(since: era).map { Self.pieces(of: $0) }
    }

    /// A message to a suspended `dm-era` never returns, and the kernel suspends a device to remove it. An open device stays.
    private func holding<Value>(_ recorder: UInt64, _ work: (String) throws(StorageStop) -> Value) throws(StorageStop) -> Value {
        guard let own = device(of: recorder) else { throw Self.unable }
        return try guests.reserving([own.domain], StopSign()) { () throws(StorageStop) -> Value in
            let opened = try OpenFile.disk(at: "/dev/\(own.folder.split(separator: "/").last ?? "")")
            defer { withExtendedLifetime(opened) {} }
            guard SystemFile.line("\(own.folder)/dm/suspended") == "0" else { throw Self.unable }
            return try work(own.name)
        }
    }

    private func device(of recorder: UInt64) -> GuestDevices.Device? {
        guests.devices(Self.prefix).first { $0.name.split(separator: ".").dropLast().last == "\(recorder)" }
    }

    private func metadata(of recorder: UInt64) throws(StorageStop) -> EraMetadata {
        guard let file = try OpenFolder.open(folder)?.open("\(recorder)", O_RDONLY) else { throw Self.unable }
        return try EraMetadata(file)
    }

    private static func stem(of guest: GuestDevices.Device) -> String { "\(prefix)\(guest.name.dropFirst(GuestDevices.prefix.count))." }

    private static func number(_ path: String) -> Int64? { SystemFile.line(path).flatMap { Int64($0) } }
}
