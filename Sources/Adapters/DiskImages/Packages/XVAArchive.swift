import AgentPorts

/// An XVA file: a tar archive with ova.xml, and then one file for each block of a disk, such as `Ref:12/00000005`.
///
/// A missing number stands for a block of zeros, as long as the first block. An empty file only keeps the connection of an export alive.
enum XVAArchive {
    static let descriptorName = "ova.xml"
    private static let mostFragments = 400_000
    private static let mostDisks = 256
    private static let longestBlock: Int64 = 16 << 20

    private struct Disk {
        var content = JoinedBytes()
        let blockBytes: Int64
        var nextNumber: Int64 = 0
    }

    /// - Parameter isSound: compares a block with the text of its checksum file. Nil reads no block.
    static func read(
        _ archive: ForeignBytes, while isWanted: () -> Bool, isSound: (([UInt8], String) -> Bool)?
    ) throws(VolumeError) -> DescribedPackage {
        var reader = TarReader(archive)
        guard let first = try reader.next() else { throw archive.isIncomplete }
        let descriptor = try XVADescriptor(first)
        var disks: [String: Disk] = [:]
        var fragments = 0
        var latest: (name: String, bytes: [UInt8])?
        while isWanted(), let file = try reader.next() {
            let parts = file.name.split(separator: "/")
            // Blobs of add-ons have no folder.
            guard parts.count == 2, let number = Int32(parts[1].prefix { $0 != "." }) else { continue }
            guard !parts[1].contains(".") else {
                if let isSound, let latest, file.name.hasPrefix(latest.name + "."), !isSound(latest.bytes, try file.text()) {
                    throw archive.refusal(
                        "is damaged: the block \(PlainText.shown(latest.name)) does not match its checksum", "Export the machine again.")
                }
                continue
            }
            // The entry leaves the table for a moment, so that its lists are not copied.
            var disk = disks.removeValue(forKey: String(parts[0])) ?? Disk(blockBytes: file.length)
            guard number >= disk.nextNumber, disk.nextNumber > 0 || number == 0, file.length <= longestBlock, disks.count < mostDisks,
                file.start > 0
            else { throw archive.isIncomplete }
            if number == 0 { disk.content.use(archive) }
            fragments -= disk.content.fragments
            try disk.content.appendZeros((Int64(number) - disk.nextNumber) * disk.blockBytes, of: archive)
            try disk.content.append(file.length, at: file.start - archive.start)
            disk.nextNumber = Int64(number) + 1
            fragments += disk.content.fragments
            disks[String(parts[0])] = disk
            guard fragments <= mostFragments else {
                throw archive.refusal("has its data in more than \(mostFragments) fragments", "Export its disks with `xe vdi-export`.")
            }
            if isSound != nil { latest = (file.name, try file.bytes(at: 0, count: Int(file.length))) }
        }
        return try descriptor.package(disks.mapValues(\.content))
    }
}
