import AgentPorts
import PoolModel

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
        var others: [ImportOmission] = []
        var fragments = 0
        // The block whose checksum comes next. Only very old exports have no checksums at all.
        var latest: (name: String, bytes: [UInt8])?
        var hasChecksums = false
        while isWanted(), let file = try reader.next() {
            let parts = file.name.split(separator: "/")
            // Blobs of add-ons have no folder.
            guard parts.count == 2, let number = Int32(parts[1].prefix { $0 != "." }) else {
                if others.count < PackagedMachine.mostElements { others.append(ImportOmission(.file, file.name)) }
                continue
            }
            guard !parts[1].contains(".") else {
                guard let block = latest, file.name.hasPrefix(block.name + ".") else { throw damaged(archive, file.name, "has no block") }
                if let isSound, !isSound(block.bytes, try file.text()) { throw damaged(archive, block.name, "does not match its checksum") }
                (latest, hasChecksums) = (nil, true)
                continue
            }
            if hasChecksums, let latest { throw damaged(archive, latest.name, "has no checksum") }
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
            latest = (file.name, isSound == nil ? [] : try file.bytes(at: 0, count: Int(file.length)))
        }
        if hasChecksums, let latest { throw damaged(archive, latest.name, "has no checksum") }
        var package = try descriptor.package(disks.mapValues(\.content))
        package.omit(others)
        return package
    }

    private static func damaged(_ archive: ForeignBytes, _ name: String, _ cause: String) -> VolumeError {
        archive.refusal("is damaged: \(PlainText.shown(name)) \(cause)", "Export the machine again.")
    }
}
