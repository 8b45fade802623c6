package import AgentPorts
import FoundationEssentials
package import PoolModel

/// Reads and converts disk images that came from outside, and makes ISO files for the first boot.
///
/// Foreign files are hostile: a header can name any file of the server. Three walls stand against that. Our own code reads the header and
/// refuses images that need other files. QEMU is told the format and never looks for another file. And QEMU runs in a `Sandbox`.
package struct DiskImageTool: Sendable {
    private let limits: ImageLimits
    private let sandbox = Sandbox()
    private let threads = ImageThreads()

    package init(limits: ImageLimits = ImageLimits()) { self.limits = limits }

    /// Looks at an uploaded file. Refuses everything that could reach other files of the server. The files of an OVA package are compared
    /// with its checksums, so this takes as long as reading the whole package.
    ///
    /// - Parameter name: the name of the file for people. A single disk image gets it, too.
    package func inspect(_ path: String, name: String) async throws(VolumeError) -> PackageContents {
        try await threads.run { (stop) throws(VolumeError) in
            let file = ForeignBytes(try OpenImage(path, name: name), name: name)
            let contents = try PackageReader.contents(of: file) { stop.isOff }
            try stop.check()
            var members: [PackageMember] = []
            for member in contents.members { members.append(try look(at: member, of: path, in: file, stop)) }
            return PackageContents(members: members, machines: contents.machines)
        }
    }

    /// Refuses a file that is no complete raw disk, or no complete ISO file.
    package func requireKnownData(in path: String, name: String, isCD: Bool) async throws(VolumeError) {
        try await threads.run { (_) throws(VolumeError) in
            try RawContent.require(ForeignBytes(try OpenImage(path, name: name), name: name), isCD: isCD)
        }
    }

    /// Converts one disk image of a package to raw data with holes. The caller syncs the draft.
    ///
    /// - Parameters:
    ///   - draft: a file that does not exist yet, or a block device that reads as zeros. After a failure, the file is gone.
    ///   - bytesPerSecond: the limit for writes to the draft. No disk reaches the default.
    ///   - progress: called at most once a second, with the finished part from 0 to 1,000.
    package func convert(
        _ member: PackageMember, of path: String, to draft: String, bytesPerSecond: Int64 = 1 << 40,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws(VolumeError) {
        try await threads.run { (stop) throws(VolumeError) in
            let source = try OpenImage(path, name: member.name)
            let image = try ForeignBytes(source, name: member.name).part(at: member.offset, length: member.length, name: member.name)
            // An empty disk of a package has no content.
            let isEmpty = member.length == 0
            // The file must still be the one that was inspected.
            if !isEmpty, try ImageHeader(of: image).format != member.format {
                throw image.refusal("was changed on the server after its upload", "Upload the file again.")
            }
            let target = try DraftFile(draft, bytes: Int64(member.size.count) << 20)
            if !isEmpty, try !shareBlocks(of: member, in: source, at: path, with: target, stop) {
                try ImageConversion(member, of: path, to: target, bytesPerSecond: bytesPerSecond, limits, report: progress)
                    .run(in: sandbox, stop)
            }
            target.keep()
        }
    }

    /// Converts a raw disk to an image for other hypervisors: qcow2, or the compressed VMDK of OVA files. The caller syncs the draft.
    ///
    /// - Parameters:
    ///   - draft: a file that does not exist yet. After a failure, it is gone.
    ///   - progress: called at most a hundred times, with the finished part from 0 to 1,000.
    package func export(
        _ disk: ExportSource, at path: String, as format: PackageMember.Format, to draft: String, bytesPerSecond: Int64,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws(VolumeError) {
        try await threads.run { (stop) throws(VolumeError) in
            let target = try DraftFile(draft, bytes: 0)
            var conversion = ConversionProgress(timeout: limits.timeout(forDiskOf: disk.size.count), report: progress)
            try sandbox.run(
                .export(path, as: format, to: draft, bytesPerSecond: bytesPerSecond),
                check: { () throws(VolumeError) in
                    try stop.check()
                    try conversion.check()
                    target.beginWriting()
                }, onOutput: { conversion.read($0) })
            target.keep()
        }
    }

    /// Lets the draft use the blocks that the image already has on the storage, so that no data is read or written.
    ///
    /// - Returns: false if the image must be converted. The draft is then still empty.
    private func shareBlocks(
        of member: PackageMember, in source: OpenImage, at path: String, with draft: DraftFile, _ stop: StopSign
    ) throws(VolumeError) -> Bool {
        guard ImageMap.formats.contains(member.format), draft.mayShareBlocks(of: source) else { return false }
        let end = ContinuousClock.now + limits.inspection
        let output: [UInt8]
        do throws(VolumeError) {
            output = try sandbox.output(of: .map(member, of: path)) { () throws(VolumeError) in
                try Self.check(stop, until: end, "read \(PlainText.shown(member.name))")
            }
        } catch {
            // An image in very many fragments has too long a map. If the image is damaged, the conversion reports that.
            return false
        }
        guard let map = ImageMap(output, of: member) else { return false }
        for extent in map.extents {
            try stop.check()
            guard draft.share(extent, of: source) else {
                try draft.clear()
                return false
            }
        }
        return true
    }

    /// Compares our own reading of an image with that of QEMU.
    private func look(
        at member: PackageMember, of path: String, in file: ForeignBytes, _ stop: StopSign
    ) throws(VolumeError) -> PackageMember {
        // An empty disk of a package has no content.
        guard member.length > 0 else { return member }
        let end = ContinuousClock.now + limits.inspection
        let output = try sandbox.output(of: .describe(member, of: path)) { () throws(VolumeError) in
            try Self.check(stop, until: end, "read \(PlainText.shown(member.name))")
        }
        let image = try file.part(at: member.offset, length: member.length, name: member.name)
        let bytes = try ImageDescription.size(in: output, of: image, member.format)
        var tables = ImageTables(of: image) { stop.isOff }
        try tables.requireComplete(member.format)
        var found = PackageMember(
            name: member.name, format: member.format, offset: member.offset, length: member.length, size: Mebibytes(roundingUp: bytes))
        if member.format == .raw { found.isUnrecognised = try !RawContent.isKnownDisk(image) }
        return found
    }

    private static func check(_ stop: StopSign, until end: ContinuousClock.Instant, _ deed: String) throws(VolumeError) {
        try stop.check()
        guard ContinuousClock.now < end else {
            throw VolumeError(.other, "The server took too long to \(deed). Try again when the server is less busy.")
        }
    }
}

extension Mebibytes {
    /// The smallest amount that has room for `bytes`.
    init(roundingUp bytes: Int64) { self.init(Int(bytes >> 20) + (bytes & 0xF_FFFF > 0 ? 1 : 0)) }
}
