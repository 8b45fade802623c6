import AgentPorts
import DiskImages
import Glibc
import OpenSSLTransport
import PoolModel

/// Makes one file of an export, as a new volume in a folder. So the file has its name only when it is complete.
struct ExportWriter: Sendable {
    private static let piece = 4 << 20
    /// The part of the progress, from 0 to 1,000, at which only the digest is missing.
    private static let written = 800

    let storage: VolumeStorage
    let work: VolumeStorage.Work

    func write(_ disks: [ExportSource], _ recipe: ExportRecipe) async throws(StorageStop) -> StorageFindings {
        guard let folder = work.engine as? any FileEngine, let first = disks.first else {
            throw .other("The repository cannot store the files of an export. Choose a repository that is a folder.")
        }
        var findings = try await storage.make(work, size: .zero) { () throws(StorageStop) in
            switch recipe.format {
            case .raw: try await copy(first)
            case .qcow2: try await convert(first, to: .qcow2, draft: .content, in: folder, progress: 0..<Self.written)
            case .ova: try await pack(disks, recipe, in: folder)
            }
            return try await storage.threads.run { (stop) throws(StorageStop) in
                let draft = try open(.content, in: folder)
                let length = try draft.length()
                let watch = WorkWatch(stop, progress: progress(Self.written..<1_000))
                return try Self.digest(of: draft) { (_, offset) throws(StorageStop) in try watch.advance(to: offset, of: length) }
            }
        }
        findings.bytes = try await storage.length(of: work.volume)
        return findings
    }

    /// See `VolumePort.read`.
    static func read(
        _ count: Int, at offset: Int64, of volume: VolumePlace, _ engine: any StorageEngine, _ pool: PoolID
    ) throws(StorageStop) -> [UInt8] {
        let file = try engine.open(volume.file)
        var bytes = [UInt8](repeating: 0, count: count)
        let read = bytes.withUnsafeMutableBytes { buffer in Result { () throws(StorageStop) in try file.read(into: buffer, at: offset) } }
        guard try read.get() == count, try engine.note(of: volume.file)?.names(volume.label, of: pool) == true else {
            throw .other("\(volume.path) was changed after its export. Delete this export, and export the machine again.")
        }
        return bytes
    }

    // MARK: Formats

    private func copy(_ disk: ExportSource) async throws(StorageStop) {
        let sibling = disk.place.repository == work.volume.repository ? disk.place.file : nil
        try await storage.threads.run { (stop) throws(StorageStop) in
            let source = try storage.engine(for: disk.place.repository).open(disk.place.file)
            let draft = try work.engine.makeDraft(work.file, as: work.attempt, bytes: source.length(), sharing: sibling)
            if draft.isShared { return }
            try work.engine.requireSpace(for: source.status().allocatedBytes)
            let watch = WorkWatch(stop, progress: progress(0..<Self.written)) { () throws(StorageStop) in
                try work.engine.requireSpace(for: 0)
            }
            try DiskCopy(source: source, target: draft.file, pace: storage.pace, watch: watch).run()
        }
    }

    private func convert(
        _ disk: ExportSource, to format: PackageMember.Format, draft: DraftName.Kind, in folder: any FileEngine, progress range: Range<Int>
    ) async throws(StorageStop) {
        let (path, target) = try await storage.threads.run { (_) throws(StorageStop) in
            try folder.requireSpace(for: 0)
            let location = try folder.folder(of: work.file)
            let target = "\(location.folder.path)/\(DraftName(location.name, work.attempt, draft).text)"
            return (try storage.engine(for: disk.place.repository).open(disk.place.file).path, target)
        }
        try await storage.whileSpaceLasts(folder) { () throws(VolumeError) in
            try await storage.images.export(
                disk, at: path, as: format, to: target, bytesPerSecond: storage.settings.copyBytesPerSecond, progress: progress(range))
        }
    }

    /// QEMU writes a VMDK image only as a file of its own. So one image at a time is made beside the draft, and appended to it.
    private func pack(_ disks: [ExportSource], _ recipe: ExportRecipe, in folder: any FileEngine) async throws(StorageStop) {
        var sizes: [Int64] = []
        // QEMU fills the last sector.
        for disk in disks { sizes.append(PackageLayout.rounded(try await storage.length(of: disk.place))) }
        let layout = PackageLayout(
            recipe.hardware, sizes: sizes, devices: recipe.disks.map(\.device), seconds: storage.settings.now().seconds)
        let draft = try await storage.threads.run { (_) throws(StorageStop) in
            try folder.makeDraft(work.file, as: work.attempt, bytes: layout.firstOffset, sharing: nil).file
        }
        var images: [PackageLayout.Image] = []
        for (index, disk) in disks.enumerated() {
            let range = index * Self.written / disks.count..<(index + 1) * Self.written / disks.count
            try await convert(disk, to: .vmdk, draft: .part, in: folder, progress: range)
            images.append(
                try await storage.threads.run { (stop) throws(StorageStop) in try append(index, to: draft, layout, folder, stop) })
        }
        try await storage.threads.run { [images] (_) throws(StorageStop) in
            try Self.write(layout.end(for: images) { SHA256Digest(of: $0) }, to: draft, at: try draft.length())
            try Self.write(layout.beginning(for: images), to: draft, at: 0)
        }
    }

    private func append(
        _ index: Int, to draft: OpenFile, _ layout: PackageLayout, _ folder: any FileEngine, _ stop: StopSign
    ) throws(StorageStop) -> PackageLayout.Image {
        let part = try open(.part, in: folder)
        let (length, header) = (try part.length(), try draft.length())
        let start = header + Int64(PackageLayout.blockBytes)
        try folder.requireSpace(for: length)
        try Self.write(layout.header(ofImage: index, bytes: length), to: draft, at: header)
        let digest = try Self.digest(of: part) { (bytes, offset) throws(StorageStop) in
            try stop.pause(for: storage.pace.pause(before: bytes.count, at: WorkWatch.now()))
            try stop.check()
            try draft.write(bytes, at: start + offset)
            // Otherwise Linux would collect gigabytes, and then write them at once while the machines wait.
            if offset % (16 * Int64(Self.piece)) == 0 { try draft.sync() }
        }
        try draft.setLength(start + PackageLayout.rounded(length))
        let location = try folder.folder(of: work.file)
        try location.folder.remove(DraftName(location.name, work.attempt, .part).text)
        return PackageLayout.Image(bytes: length, digest: digest)
    }

    // MARK: Files

    private func progress(_ range: Range<Int>) -> @Sendable (Int) -> Void {
        { [report = work.progress] in report(range.lowerBound + $0 * range.count / 1_000) }
    }

    private func open(_ kind: DraftName.Kind, in folder: any FileEngine) throws(StorageStop) -> OpenFile {
        let location = try folder.folder(of: work.file)
        // Only a later attempt deletes the draft.
        guard let file = try location.folder.open(DraftName(location.name, work.attempt, kind).text, O_RDWR) else { throw .cancelled }
        return file
    }

    private static func write(_ bytes: [UInt8], to file: OpenFile, at offset: Int64) throws(StorageStop) {
        try bytes.withUnsafeBytes { buffer in Result { () throws(StorageStop) in try file.write(buffer, at: offset) } }.get()
    }

    /// - Parameter visit: gets each piece with its offset.
    private static func digest(
        of file: OpenFile, _ visit: (UnsafeRawBufferPointer, Int64) throws(StorageStop) -> Void
    ) throws(StorageStop) -> SHA256Digest {
        let hasher = SHA256Stream()
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: piece, alignment: 4_096)
        defer { buffer.deallocate() }
        var offset: Int64 = 0
        while case let count = try file.read(into: buffer, at: offset), count > 0 {
            let bytes = UnsafeRawBufferPointer(rebasing: buffer[..<count])
            hasher.add(bytes)
            try visit(bytes, offset)
            offset += Int64(count)
        }
        return hasher.digest
    }
}
