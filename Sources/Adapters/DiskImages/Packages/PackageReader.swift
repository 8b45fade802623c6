import AgentPorts
import OpenSSLTransport
import PoolModel

/// Finds the machine and the disk images of an uploaded file: a single image, or a tar archive. Both may be compressed.
struct PackageReader {
    /// An image of the package. `bytes` are unpacked, and nil for an empty disk.
    struct Member {
        var record: PackageMember
        let bytes: ForeignBytes?
    }

    private static let mostTextBytes = 48 << 10

    private let file: ForeignBytes
    private let isRaw: Bool
    private let allowance: DecompressedBytes.Allowance
    private let isWanted: () -> Bool

    /// - Parameter isWanted: asked again and again. The work ends when it returns false.
    init(of file: ForeignBytes, _ limits: ImageLimits = ImageLimits(), isRaw: Bool = false, while isWanted: @escaping () -> Bool = { true })
    {
        self.isRaw = isRaw
        self.file = file
        self.isWanted = isWanted
        allowance = DecompressedBytes.Allowance(forPackageOf: file.length, limits, while: isWanted)
    }

    /// Reads the whole package, and compares it with its checksums.
    func contents() throws(VolumeError) -> (members: [Member], machines: [PackagedMachine]) {
        var package = try describe(isChecked: true)
        var members: [Member] = []
        for image in package.images {
            let member = try member(image)
            members.append(member)
            if let stated = image.statedSize, Mebibytes(roundingUp: stated) > member.record.size {
                package.omit([ImportOmission(.setting, "capacity of \(image.name), which is larger than its image")])
            }
        }
        // Each server keeps these texts in its memory, and a package of 1 MiB counts little in a quota.
        var texts: [String] = []
        for machine in package.machines {
            texts += [machine.name, machine.size, machine.summary, machine.configuration]
            for list in [
                machine.disks, machine.devices, machine.drives, machine.interfaces.map(\.network), machine.omissions.map(\.subject),
            ] {
                texts += list
            }
        }
        guard texts.reduce(0, { $0 + $1.utf8.count + 8 }) <= Self.mostTextBytes else {
            throw file.refusal("has too many sizes, devices or long names", "Remove the sizes that you do not need from its descriptor.")
        }
        return (members, package.machines)
    }

    /// Finds one image again.
    func bytes(of wanted: PackageMember) throws(VolumeError) -> ForeignBytes {
        let images = try describe(isChecked: false).images
        // A single image has the name that the caller gave the file.
        guard let image = images.first(where: { $0.name == wanted.name }), case let found = try member(image), let bytes = found.bytes,
            found.record.format == wanted.format, found.record.length == wanted.length, found.record.size == wanted.size
        else { throw file.wasChanged }
        return bytes
    }

    private func describe(isChecked: Bool) throws(VolumeError) -> DescribedPackage {
        let stream = try DecompressedBytes(file, allowance)
        let content = stream.map { ForeignBytes($0, name: file.name, isPacked: true) } ?? file
        guard try TarReader.isArchive(content) else {
            var package = DescribedPackage(of: file)
            try package.add(PackageImage(.image, try content.part(at: 0, length: try stream?.measure() ?? file.length, name: file.name)))
            return package
        }
        let package: DescribedPackage
        if try content.has(Array(XVAArchive.descriptorName.utf8) + [0], at: 0) {
            var isSound: (([UInt8], String) -> Bool)?
            if isChecked { isSound = Self.isSound }
            package = try XVAArchive.read(content, while: isWanted, isSound: isSound)
            _ = try stream?.measure()
        } else {
            let archive = try TarArchive(content)
            // An archive that is cut between two files looks whole. With a manifest, the checksums decide.
            guard archive.hasEnd || archive.files.contains(where: { $0.name.lowercased().hasSuffix(".mf") }) else {
                throw file.refusal(
                    "is cut off: it has neither the end of a tar archive nor a manifest",
                    "Copy it again. If you know that it is whole, unpack it with `tar -xf FILE`, and import the result.")
            }
            // The decompressor finishes before any reader goes back.
            _ = try stream?.measure()
            package = try describe(archive, isChecked: isChecked)
        }
        return package
    }

    private func describe(_ archive: TarArchive, isChecked: Bool) throws(VolumeError) -> DescribedPackage {
        var headers = SnapshotChains.Headers()
        for member in archive.files where isChecked && isWanted() { headers.add(member) }
        let chains = SnapshotChains(headers)
        // The advice for an archive with several disks would lead to the import of the old one.
        let hasMachine = archive.files.contains { member in DescriptorFormat.allCases.contains { $0 != .vmdk && $0.matches(member.name) } }
        if !hasMachine { try chains.requireNewest(archive.files.map(\.name)) }
        guard let (descriptor, format) = try DescriptorFormat.choose(among: archive.files.map(\.name), in: file.name),
            let found = archive.file(descriptor)
        else {
            guard archive.files.count == 1 else {
                throw file.refusal(
                    "is a tar archive without an .ovf, .vmx or vm.cfg file", "Unpack it with `tar -xf FILE`, then import the disk images.")
            }
            var package = DescribedPackage(of: file)
            try package.add(PackageImage(.image, archive.files[0]))
            return package
        }
        let folder = PackageFolder(around: found) { archive.file($0) }
        var package = try format.read(folder)
        try chains.requireNewest(folder.used)
        let unused = archive.files.map(\.name).filter { !folder.used.contains($0) && !CompanionFiles.isHarmless($0) }
        // Only a machine has a list of omissions.
        if package.machines.isEmpty, let other = unused.first {
            throw file.refusal(
                "has no .ovf, .vmx or vm.cfg file, and \(PlainText.shown(other)) is no part of the disk \(PlainText.shown(descriptor))",
                "Add the descriptor of the machine, or import one disk at a time.")
        }
        if unused.contains(where: CompanionFiles.showsUse) { package.omit([ImportOmission(.running)]) }
        package.omit(unused.map { ImportOmission(.file, $0) })
        if isChecked, let manifest = archive.files.first(where: { $0.name.lowercased().hasSuffix(".mf") }) {
            let checked = try PackageManifest(manifest).check(in: folder, allowance, while: isWanted)
            let unchecked = package.images.compactMap(\.bytes?.name).filter {
                !checked.contains($0) && !checked.contains("\($0).000000000")
            }
            package.omit(unchecked.map { ImportOmission(.checksum, $0) })
        }
        return package
    }

    private func member(_ image: PackageImage) throws(VolumeError) -> Member {
        guard var bytes = image.bytes else {
            let size = image.statedSize ?? 0
            try ImageHeader.check(size: size, of: file)
            return Member(record: PackageMember(name: image.name, format: .raw, length: 0, size: Mebibytes(roundingUp: size)), bytes: nil)
        }
        if image.content != .raw, let stream = try DecompressedBytes(bytes, allowance) {
            let content = ForeignBytes(stream, name: bytes.name, isPacked: true)
            try content.readAhead()
            bytes = try content.part(at: 0, length: try stream.measure(), name: bytes.name)
        }
        let header = image.content == .image ? try ImageHeader(of: bytes, isRaw: isRaw) : nil
        let (format, size) = (header?.format ?? .raw, header?.bytes ?? bytes.length)
        try ImageHeader.check(size: size, of: bytes)
        // The server needs room for a copy of such an image, and the quota counts only the disk.
        guard !bytes.isPacked || bytes.length <= 2 * size + (256 << 20) else {
            throw bytes.refusal("is much larger than its disk", "Convert it with `qemu-img convert -O qcow2 FILE new.qcow2` first.")
        }
        var record = PackageMember(
            name: image.name, format: format, offset: bytes.isPacked ? 0 : bytes.start, length: bytes.length,
            size: Mebibytes(roundingUp: size))
        (record.isPacked, record.isCD) = (bytes.isPacked, image.content == .cd)
        switch image.content {
        case .image where format == .raw:
            record.isUnrecognised = try !RawContent.isKnownDisk(bytes) || Mebibytes(roundingUp: image.statedSize ?? 0) > record.size
            if bytes.length % ImageHeader.sectorBytes != 0 { record.isUnrecognised = true }
        case .image: break
        case .raw: record.isUnrecognised = try RawContent.isCut(bytes)
        case .cd: do { try RawContent.require(bytes, isCD: true) } catch { record.isUnrecognised = true }
        }
        if image.content != .cd, format == .raw { record.firmware = try PartitionTable.firmware(of: bytes) }
        return Member(record: record, bytes: bytes)
    }

    /// An XVA file has XXH64 or, before XenServer 8.1, SHA-1.
    private static func isSound(_ block: [UInt8], _ checksum: String) -> Bool {
        let digits = checksum.filter { !$0.isWhitespace }.lowercased()
        guard digits.count > 16 else { return UInt64(digits, radix: 16) == XXHash.of(block) }
        let digest = RunningDigest(.sha1)
        digest.add(block)
        return digest.hexadecimal() == digits
    }
}
