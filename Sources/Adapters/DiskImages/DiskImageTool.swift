package import AgentPorts
import Glibc
package import PoolModel

/// Reads and converts disk images that came from outside.
///
/// Foreign files are hostile: a header can name any file of the server. Three walls stand against that. Our own code reads the header and
/// refuses images that need other files. QEMU is told the format and never looks for another file. And QEMU runs in a `Sandbox`.
package struct DiskImageTool: Sendable {
    private let limits: ImageLimits
    private let sandbox = Sandbox()
    private let threads = ImageThreads()

    package init(limits: ImageLimits = ImageLimits()) { self.limits = limits }

    /// Looks at an uploaded file. Refuses everything that could reach other files of the server. The files of a package are compared
    /// with its checksums, so this takes as long as reading the whole package.
    ///
    /// - Parameters:
    ///   - name: the name of the file for people. A single disk image gets it, too.
    ///   - isRaw: whether an ISO file, and data that ends within a sector, count as raw data.
    package func inspect(_ path: String, name: String, isRaw: Bool = false) async throws(VolumeError) -> PackageContents {
        try await threads.run { (stop) throws(VolumeError) in
            let file = ForeignBytes(try OpenImage(path, name: name), name: name)
            let contents = try PackageReader(of: file, limits, isRaw: isRaw) { stop.isOff }.contents()
            try stop.check()
            var members: [PackageMember] = []
            for member in contents.members {
                // A packed image is checked when it is unpacked.
                guard let image = member.bytes, !image.isPacked, !member.record.isCD else {
                    members.append(member.record)
                    continue
                }
                var found = try look(at: member.record, image, in: path, stop)
                if found.format != .raw { found.firmware = try firmware(of: found, in: path, stop) }
                members.append(found)
            }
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
    ///   - scratch: the same for an unpacked copy of the image, if `member.needsScratch`. The file is gone afterwards.
    ///   - pace: nil lets the conversion run freely, and leaves its pages to Linux.
    ///   - progress: called at most once a second, with the finished part from 0 to 1,000.
    package func convert(
        _ member: PackageMember, of path: String, to draft: String, through scratch: String? = nil, pace: (any WritePace)? = nil,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws(VolumeError) {
        try await threads.run { (stop) throws(VolumeError) in
            let source = try OpenImage(path, name: member.name)
            let image = try self.image(of: member, in: source, stop)
            // The file must still be the one that was inspected. Any bytes are raw data.
            let header = member.format == .raw ? nil : try ImageHeader(of: image)
            if let header, header.format != member.format { throw image.wasChanged }
            let target = try DraftFile(draft, bytes: member.isCD ? member.length : Self.length(of: member, header))
            if member.needsScratch {
                guard let scratch else { preconditionFailure("a packed image needs a place for its copy") }
                let copy = try DraftFile(scratch, bytes: (member.length + 511) / 512 * 512)
                defer { withExtendedLifetime(copy) {} }
                try unpack(image, to: copy, pace, stop) { progress($0 / 2) }
                let unpacked = try ForeignBytes(try OpenImage(scratch, name: member.name), name: member.name)
                    .part(at: 0, length: member.length, name: member.name)
                let found = try look(at: member, unpacked, in: scratch, stop)
                guard found.size <= member.size else { throw image.isIncomplete }
                try ImageConversion(found, of: scratch, to: target, pace: pace, limits) { progress(500 + $0 / 2) }.run(in: sandbox, stop)
            } else if member.isPacked || member.isCD {
                try unpack(image, to: target, pace, stop, progress)
            } else if member.length > 0, try !shareBlocks(of: member, in: source, at: path, with: target, stop) {
                try ImageConversion(member, of: path, to: target, pace: pace, limits, report: progress).run(in: sandbox, stop)
            }
            target.keep()
        }
    }

    /// The exact length of the disk that `convert` makes. A block device must have it from the beginning.
    package func length(of member: PackageMember, in path: String) async throws(VolumeError) -> Int64 {
        guard member.format != .raw else { return Self.length(of: member, nil) }
        return try await threads.run { (stop) throws(VolumeError) in
            let source: OpenImage = try OpenImage(path, name: member.name)
            return Self.length(of: member, try ImageHeader(of: try self.image(of: member, in: source, stop)))
        }
    }

    /// The copy of a GPT is in the last sector, so the disk keeps its exact length. An empty disk has only a size.
    private static func length(of member: PackageMember, _ header: ImageHeader?) -> Int64 {
        let exact: Int64 = ((header?.bytes ?? member.length) + 511) / 512 * 512
        return Mebibytes(roundingUp: exact) == member.size ? exact : Int64(member.size.count) << 20
    }

    private func image(of member: PackageMember, in source: OpenImage, _ stop: StopSign) throws(VolumeError) -> ForeignBytes {
        let file: ForeignBytes = ForeignBytes(source, name: member.name)
        guard member.isPacked else { return try file.part(at: member.offset, length: member.length, name: member.name) }
        return try PackageReader(of: file, limits, isRaw: member.format == .raw) { stop.isOff }.bytes(of: member)
    }

    private func unpack(
        _ image: ForeignBytes, to draft: DraftFile, _ pace: (any WritePace)?, _ stop: StopSign, _ progress: (Int) -> Void
    ) throws(VolumeError) {
        var reported = ContinuousClock.now
        try draft.fill(from: image) { (offset, read, written) throws(VolumeError) in
            let pause: Duration = try pace?.pause(afterReading: read, writing: written, to: draft.written, hold: {}) ?? .zero
            try stop.wait(for: pause) { () throws(VolumeError) in }
            guard ContinuousClock.now > reported + .seconds(1) else { return }
            reported = .now
            progress(Int(Double(offset) / Double(image.length) * 1_000))
        }
    }

    /// Lets the draft use the blocks that the image already has on the storage, so that no data is read or written.
    ///
    /// - Returns: false if the image must be converted. The draft is then still empty.
    private func shareBlocks(
        of member: PackageMember, in source: OpenImage, at path: String, with draft: DraftFile, _ stop: StopSign
    ) throws(VolumeError) -> Bool {
        guard ImageMap.formats.contains(member.format), draft.mayShareBlocks(of: source) else { return false }
        let lines: [UInt8]
        do throws(VolumeError) { lines = try output(of: .map(member, of: path), member, stop) } catch {
            // An image in very many fragments has too long a map. If the image is damaged, the conversion reports that.
            return false
        }
        guard let map = ImageMap(lines, of: member) else { return false }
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
    private func look(at member: PackageMember, _ image: ForeignBytes, in path: String, _ stop: StopSign) throws(VolumeError)
        -> PackageMember
    {
        let bytes = try ImageDescription.size(in: try output(of: .describe(member, of: path), member, stop), of: image, member.format)
        var tables = ImageTables(of: image) { stop.isOff }
        try tables.requireComplete(member.format)
        var found = PackageMember(
            name: member.name, format: member.format, offset: member.offset, length: member.length, size: Mebibytes(roundingUp: bytes))
        found.isUnrecognised = member.isUnrecognised
        found.isPacked = member.isPacked
        found.firmware = member.firmware
        return found
    }

    /// Lets QEMU read the partition table of an image.
    private func firmware(of member: PackageMember, in path: String, _ stop: StopSign) throws(VolumeError) -> Firmware? {
        guard member.size.count > 1 else { return nil }
        let folder = try TemporaryFolder()
        let start = try DraftFile("\(folder.path)/start", bytes: Int64(PartitionTable.bytes))
        defer { withExtendedLifetime((start, folder)) { _ = unlink(start.path) } }
        let slice = ImageConversion.Slice(length: Int64(PartitionTable.bytes))
        var job = Sandbox.Job.convert(slice, of: member, in: path, to: start.path)
        job.draftBytes = PartitionTable.bytes
        _ = try output(of: job, member, stop)
        return try PartitionTable.firmware(of: ForeignBytes(try OpenImage(start.path, name: member.name), name: member.name))
    }

    private func output(of job: Sandbox.Job, _ member: PackageMember, _ stop: StopSign) throws(VolumeError) -> [UInt8] {
        let end = ContinuousClock.now + limits.inspection
        return try sandbox.output(of: job) { () throws(VolumeError) in
            try stop.check()
            guard ContinuousClock.now < end else {
                throw VolumeError(
                    .other, "The server took too long to read \(PlainText.shown(member.name)). Try again when the server is less busy.")
            }
        }
    }
}

extension PackageMember {
    /// Whether QEMU needs an unpacked copy of the image.
    package var needsScratch: Bool { isPacked && format != .raw }
}
