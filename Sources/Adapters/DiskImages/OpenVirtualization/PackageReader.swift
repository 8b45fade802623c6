import AgentPorts
import PoolModel

/// Finds the disk images of an uploaded file: a single image, or those of an OVA package.
enum PackageReader {
    private static let longestDescriptor = 4 << 20

    /// - Parameter isWanted: asked again and again. The work ends when it returns false.
    static func contents(of file: ForeignBytes, while isWanted: () -> Bool = { true }) throws(VolumeError) -> PackageContents {
        guard try TarArchive.isArchive(file) else {
            return PackageContents(members: [try member(file.name, file, at: 0)])
        }
        let archive = try TarArchive(file)
        let descriptors = archive.files.filter { $0.name.lowercased().hasSuffix(".ovf") }
        guard let descriptor = descriptors.first, descriptors.count == 1 else {
            throw file.refusal(
                "is a tar archive, but not an OVA file, because it does not contain exactly one .ovf file",
                "Unpack the archive with `tar -xf FILE`, then upload the disk image.")
        }
        let machine = try read(descriptor)
        if let manifest = archive.files.first(where: { $0.name.lowercased().hasSuffix(".mf") }) {
            try PackageManifest(manifest).check(archive, while: isWanted)
        }
        guard machine.disks.count <= PoolLimits.packageMembers else {
            throw file.refusal("has more than \(PoolLimits.packageMembers) disks", "Export the machine with fewer disks.")
        }
        var members: [PackageMember] = []
        for disk in machine.disks {
            let member = try member(disk, of: archive, in: file)
            guard !members.contains(where: { $0.name == member.name }) else {
                throw file.refusal("uses the file \(PlainText.shown(member.name)) for two disks", "Export the machine again.")
            }
            members.append(member)
        }
        return PackageContents(members: members, machines: packaged(machine).map { [$0] } ?? [])
    }

    private static func read(_ descriptor: ForeignBytes) throws(VolumeError) -> MachineDescriptor {
        let advice = "Export the machine again, or upload only its disk images."
        guard descriptor.length <= longestDescriptor else {
            throw descriptor.refusal("(the description in the OVA file) is too large", advice)
        }
        let bytes = try descriptor.bytes(at: 0, count: Int(descriptor.length))
        let envelope: XMLElement
        do throws(XMLReader.Mistake) { envelope = try XMLReader.read(bytes) } catch {
            throw descriptor.refusal("(the description in the OVA file) \(error.reason) (line \(error.line))", advice)
        }
        do throws(MachineDescriptor.Mistake) { return try MachineDescriptor(envelope) } catch {
            throw descriptor.refusal(error.cause, error.advice)
        }
    }

    private static func member(
        _ disk: MachineDescriptor.Disk, of archive: TarArchive, in package: ForeignBytes
    ) throws(VolumeError) -> PackageMember {
        guard let path = disk.file else {
            // An empty disk has no file.
            guard let bytes = disk.bytes else {
                throw package.refusal(
                    "does not state the size of the empty disk \(PlainText.shown(disk.name))", "Export the machine again.")
            }
            try ImageHeader.check(size: bytes, of: package)
            return PackageMember(name: PlainText.shown(disk.name), format: .raw, length: 0, size: Mebibytes(roundingUp: bytes))
        }
        guard let file = archive.file(path) else {
            throw package.refusal(
                "lacks the disk image \(PlainText.shown(path))", "Export the machine again, with all its files in one OVA file.")
        }
        return try member(path, file, at: file.start)
    }

    private static func member(_ name: String, _ image: ForeignBytes, at offset: Int64) throws(VolumeError) -> PackageMember {
        let header = try ImageHeader(of: image)
        return PackageMember(
            name: name, format: header.format, offset: offset, length: image.length, size: Mebibytes(roundingUp: header.bytes))
    }

    /// Nil if the descriptor lacks the hardware.
    private static func packaged(_ machine: MachineDescriptor) -> PackagedMachine? {
        machine.memory.map {
            PackagedMachine(
                name: PlainText.shown(machine.name), memory: $0, virtualCPUs: machine.virtualCPUs)
        }
    }
}
