import AgentPorts

/// The text file of a VMDK disk whose data is in other files, such as `web-flat.vmdk` on ESXi (VMware Virtual Disk Format 5.0).
///
/// QEMU never sees this text. The data files are raw or a `SparseExtent`, so they need no program.
enum VMDKDescriptor {
    private static let mostExtents = 900

    static func isDescriptor(_ file: ForeignBytes) throws(VolumeError) -> Bool {
        guard file.length <= 128 << 10 else { return false }
        // The signature is ASCII. Without the other bytes, it is the same after a byte order mark and in UTF-16.
        let letters: [UInt8] = try file.bytes(at: 0, most: 64).drop { $0 >= 0x80 }.filter { $0 != 0 }
        let start = String(decoding: letters, as: UTF8.self).drop(while: \.isWhitespace)
        return start.hasPrefix("# Disk Descr") || start.hasPrefix("version=")
    }

    /// Returns nil for a disk whose data is on a LUN (raw device mapping).
    static func image(of file: ForeignBytes, in folder: PackageFolder) throws(VolumeError) -> PackageImage? {
        let lines = try file.text().split(whereSeparator: \.isNewline).map { $0.drop(while: \.isWhitespace) }
        let settings = lines.map { $0.lowercased().filter { !$0.isWhitespace } }
        try refuseSnapshotOfVirtualBox(file, settings)
        let isChild = settings.contains { $0.hasPrefix("parentfilenamehint=") || $0.hasPrefix("parentcid=") && $0 != "parentcid=ffffffff" }
        guard !isChild else {
            throw file.refusal(
                "is a snapshot, which has only the latest changes of a disk",
                """
                In vSphere, choose "Delete All Snapshots", then copy the folder again. Or merge the files with \
                `qemu-img convert -O vmdk SNAPSHOT.vmdk merged.vmdk`, and write merged.vmdk into the .vmx file.
                """)
        }
        guard !settings.contains(where: { $0.hasPrefix("encryption.") }) else {
            throw file.refusal("is encrypted", "Decrypt the machine in vSphere, then copy its folder again.")
        }
        let extents = lines.filter { line in ["RW ", "RDONLY ", "NOACCESS "].contains(where: line.hasPrefix) }
        guard (1...mostExtents).contains(extents.count) else { throw file.isIncomplete }
        var joined = JoinedBytes()
        var sparseFiles: Set<String> = []
        for line in extents {
            // RW 41943040 VMFS "web-flat.vmdk" 0
            let parts = line.split(separator: "\"", omittingEmptySubsequences: false)
            let words = parts[0].split(whereSeparator: \.isWhitespace)
            guard words.count == 3, let length = bytes(ofSectors: words[1]) else { throw file.isIncomplete }
            switch words[2] {
            case "ZERO": try joined.appendZeros(length, of: file)
            case "VMFSRDM", "VMFSRAW": return nil
            case "SPARSE":
                guard parts.count == 3 else { throw file.isIncomplete }
                guard let data = try folder.file(String(parts[1])) else { throw folder.lacks(String(parts[1])) }
                guard sparseFiles.insert(data.name).inserted else { throw file.isIncomplete }
                let extent = try SparseExtent(data, length: length)
                try folder.spend(tables: extent.tables)
                try extent.append(to: &joined)
            case "VMFS", "FLAT":
                guard parts.count == 3, let start = bytes(ofSectors: parts[2].split(whereSeparator: \.isWhitespace).first ?? "0") else {
                    throw file.isIncomplete
                }
                guard let data = try folder.file(String(parts[1])) else { throw folder.lacks(String(parts[1])) }
                guard data.length >= start + length else {
                    throw data.refusal("has only \(data.length) of its \(start + length) bytes", "Copy the file again.")
                }
                guard extents.count > 1 || data.length < start + length + (1 << 20) else {
                    throw file.refusal("describes only a part of \(PlainText.shown(data.name))", "Copy both files again.")
                }
                let extent = try data.part(at: start, length: length, name: data.name)
                // QEMU can read one whole file where it lies.
                if extents.count == 1, start == 0 { return PackageImage(.raw, extent) }
                try joined.append(extent)
            default:
                throw file.refusal(
                    "has its data in several files of the type \(PlainText.shown(words[2])), which ovm cannot read",
                    "Join them with `qemu-img convert -O vmdk DISK.vmdk joined.vmdk`, and write joined.vmdk into the .vmx file.")
            }
        }
        return PackageImage(.raw, ForeignBytes(joined, name: file.name, isPacked: true))
    }

    /// VirtualBox names the parent only by its UUID. QEMU ignores that, and would read zeros for all unchanged data.
    ///
    /// - Parameter settings: the lines of the description, in lower case and without blanks.
    static func refuseSnapshotOfVirtualBox(_ file: ForeignBytes, _ settings: [some StringProtocol]) throws(VolumeError) {
        let key = "ddb.uuid.parent="
        for line in settings where line.starts(with: key) {
            guard line.dropFirst(key.count).contains(where: { $0.isHexDigit && $0 != "0" }) else { continue }
            throw file.refusal(
                "is a snapshot of VirtualBox, which has only the latest changes of a disk",
                "Merge the files with `VBoxManage clonemedium disk FILE merged.vmdk --format VMDK`, then import merged.vmdk.")
        }
    }

    private static func bytes(ofSectors text: Substring) -> Int64? {
        Int64(text).flatMap { (0..<JoinedBytes.longest >> 9).contains($0) ? $0 << 9 : nil }
    }
}
