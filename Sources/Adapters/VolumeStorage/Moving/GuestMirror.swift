import Glibc
import ServerEnvironment

/// A guest's device whose table is `mirror`. The kernel copies the old disk to the new one, and sends each write to both. All calls block.
struct GuestMirror: Sendable {
    /// The guest's writes wait for so long at most after a disk has failed, until the agent ends the mirror.
    static let pause = Duration.milliseconds(250)

    let guests: GuestDevices
    let device: GuestDevices.Device
    /// The two disks, as `MAJOR:MINOR`.
    let old: String
    let new: String
    let sectors: Int64

    /// The path under which this server opens the guest's device.
    var path: String { "/dev/\(device.folder.split(separator: "/").last ?? "")" }

    // MARK: Beginning

    /// Finds the guest's device, and changes nothing yet.
    ///
    /// - Parameter copy: a block device that reads as zeros.
    init(of original: String, to copy: OpenFile, among guests: GuestDevices, system: String) throws(StorageStop) {
        var status = stat()
        guard fstat(copy.descriptor, &status) == 0 else { throw .system("read \(copy.path)", errno) }
        guard let device = guests.writer(of: original), let old = SystemFile.line("\(device.below)/dev"),
            let sectors = SystemFile.line("\(device.folder)/size").flatMap({ Int64($0) })
        else {
            throw .other(
                """
                The server cannot mirror \(original), because QEMU or another script serves that disk, or because the machine has \
                stopped. Move the disk while the machine is powered off.
                """)
        }
        guard try copy.length() >= sectors * 512 else { throw .tooLarge(original, bytes: sectors * 512) }
        let blocks = [device.folder, "\(system)/dev/block/\(status.deviceNumber)"].map {
            SystemFile.line("\($0)/queue/logical_block_size").flatMap { Int($0) } ?? 512
        }
        guard blocks[1] <= blocks[0] else {
            throw .other("The new storage has larger sectors than the guest uses (\(blocks[1]) bytes). Choose another repository.")
        }
        self.guests = guests
        self.device = device
        self.old = old
        new = status.deviceNumber
        self.sectors = sectors
    }

    /// Finds the mirror of two volumes. Nil if this server has none.
    init?(between one: String, and other: String, among guests: GuestDevices) {
        func number(of path: String, _ device: GuestDevices.Device) -> String? {
            let slave = device.slaves.first { guests.serves(.init(name: "", domain: "", folder: "", slaves: [$0]), path) }
            return slave.flatMap { SystemFile.line("\($0)/dev") }
        }
        for device in guests.devices() where device.slaves.count > 1 {
            guard let old = number(of: one, device), let new = number(of: other, device),
                let sectors = SystemFile.line("\(device.folder)/size").flatMap({ Int64($0) })
            else { continue }
            self.guests = guests
            self.device = device
            self.old = old
            self.new = new
            self.sectors = sectors
            return
        }
        return nil
    }

    /// Returns the large holes of a disk. A block device knows none.
    func holes(of original: OpenFile, within ranges: [Range<Int64>]? = nil) -> [Range<Int64>] {
        MirrorTable.holes(within: ranges ?? [0..<sectors], of: sectors) { sector in
            do throws(StorageStop) {
                return try original.firstData(from: sector * 512, before: sectors * 512).map { $0 / 512 } ?? sectors
            } catch {
                // The kernel then reads this part, and the mirror fails if it cannot.
                return sector
            }
        }
    }

    /// The bytes that the kernel will copy.
    func bytesToCopy(of original: OpenFile) -> Int64 { holes(of: original).reduce(sectors) { $0 - Int64($1.count) } * 512 }

    /// Loads the table. Waits while a backup has a snapshot of the device.
    func begin(_ original: OpenFile, _ stop: StopSign, check: () throws(StorageStop) -> Void = { () throws(StorageStop) in })
        throws(StorageStop)
    {
        while true {
            if !guests.snapshots.areInUse(of: device), try load(original, known: holes(of: original), stop) { return }
            try check()
            try stop.pause(for: .seconds(1))
        }
    }

    private func load(_ original: OpenFile, known: [Range<Int64>], _ stop: StopSign) throws(StorageStop) -> Bool {
        try guests.reserving([device.domain], stop) { () throws(StorageStop) in
            guard !guests.snapshots.areInUse(of: device) else { return false }
            guard try guests.run(["table", device.name]) == linear(on: old) + "\n" else {
                throw .other("The server is still busy with an earlier move or backup of the disk. Try again in a minute.")
            }
            try stop.check()
            defer { guests.attempt(["resume", device.name]) }
            try guests.suspend([device])
            // The guest may have written into a hole since. The mirror would lose these blocks, and would not notice that.
            let table = MirrorTable.text(sectors: sectors, old: old, new: new, holes: holes(of: original, within: known))
            try guests.run(["reload", device.name], input: table)
            return true
        }
    }

    /// Takes over the mirror of an agent that was killed.
    ///
    /// - Returns: false if that agent has not loaded it, or has ended it.
    func adopt(_ stop: StopSign) throws(StorageStop) -> Bool {
        try guests.reserving([device.domain], stop) { () throws(StorageStop) in
            // The next snapshot would switch to a table that is only loaded.
            try guests.run(["clear", device.name])
            return MirrorTable.Status(try guests.run(["status", device.name]), old: old, new: new) != nil
        }
    }

    // MARK: Watching

    /// Returns the number of regions that are not copied yet. Throws if a disk has failed, so that the caller ends the mirror.
    func missing() throws(StorageStop) -> Int64 {
        guard guests.isAttached(device), let status = MirrorTable.Status(try guests.run(["status", device.name]), old: old, new: new) else {
            throw .other("The virtual machine has stopped during the move. Move the disk again.")
        }
        guard !status.hasOldFailed else {
            throw .other("The present storage of the disk has failed a read or a write. The disk stays there. Check that storage.")
        }
        guard !status.hasNewFailed else {
            throw .other("The new storage has failed a write, or is full. The guest continues on its former disk. Check the new storage.")
        }
        return status.missing
    }

    /// Returns when both disks have the same content.
    func awaitCopy(_ watch: WorkWatch, _ lane: CopyLane, _ throttle: MirrorThrottle) throws(StorageStop) {
        let brake: MirrorBrake = MirrorBrake(of: device.name, lane, throttle)
        let all: Int64 = try missing()
        var left: Int64 = all
        while left > 0 {
            try watch.advance(to: all - left, of: all)
            try brake.run(for: Self.pause, watch.stop)
            let present: Int64 = try missing()
            brake.note(Int(max(0, left - present) * MirrorTable.region * 512))
            left = present
        }
    }

    // MARK: Ending

    func linear(on disk: String) -> String { "0 \(sectors) linear \(disk) 0" }

    /// Gives the guest one of the two disks alone. The kernel repeats the writes that the mirror has held back.
    ///
    /// - Parameter isChecked: whether to throw unless both disks had the same content up to the end.
    func end(on disk: String, isChecked: Bool = false) throws(StorageStop) {
        try guests.reserving([device.domain], StopSign()) { () throws(StorageStop) in
            guard guests.devices().contains(where: { $0.name == device.name && $0.slaves.count > 1 }) else {
                return isChecked ? try requireCopy() : ()
            }
            try guests.run(["reload", device.name, "--table", linear(on: disk)])
            do throws(StorageStop) {
                try guests.suspend([device])
                if isChecked { try requireCopy() }
            } catch {
                guests.attempt(["resume", "--nolockfs", "--noflush", device.name])
                throw error
            }
            try guests.run(["resume", device.name])
        }
    }

    /// Ends a mirror whose other server is gone. Its guard usually does that. The caller has reserved the domain.
    static func endIfCutOff(_ device: GuestDevices.Device, among guests: GuestDevices) throws(StorageStop) {
        let remote = device.slaves.filter { $0.split(separator: "/").last?.hasPrefix("nbd") == true }
        let numbers = (device.slaves.filter { !remote.contains($0) } + remote).compactMap { SystemFile.line("\($0)/dev") }
        guard remote.count == 1, numbers.count == 2, let sectors = SystemFile.line("\(device.folder)/size"),
            MirrorTable.Status(try guests.run(["status", device.name]), old: numbers[0], new: numbers[1])?.hasNewFailed == true
        else { return }
        try guests.change(device, to: "0 \(sectors) linear \(numbers[0]) 0", flushes: false)
    }

    func requireCopy() throws(StorageStop) {
        guard try missing() == 0 else { throw .other("The copy of the disk has fallen behind. Check both storages, then try again.") }
    }
}
