import AgentPorts
import DiskImages
import Glibc
import OpenSSLTransport
import PoolModel

/// Makes one file of an export, as a new volume in a folder. So the file has its name only when it is complete.
struct ExportWriter: Sendable {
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
            case .qcow2:
                return try await storage.threads.run { (stop) throws(StorageStop) in
                    try recipe.readsOriginal ? convert(original: first, in: folder, stop) : convert(first, in: folder, stop)
                }
            case .ova: try await storage.threads.run { (stop) throws(StorageStop) in try pack(disks, recipe, in: folder, stop) }
            }
            return try await storage.threads.run { (stop) throws(StorageStop) in try digestOfDraft(in: folder, stop) }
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
            try DiskCopy(source: source, target: draft.file, lane: lane(from: disk), watch: watch(0..<Self.written, stop)).run()
        }
    }

    private func convert(original disk: ExportSource, in folder: any FileEngine, _ stop: StopSign) throws(StorageStop) -> SHA256Digest {
        let watch: OriginalWatch = try OriginalWatch(on: try open(disk), in: disk.place.repository, system: storage.settings.system)
        try storage.engine(for: disk.place.repository).requireSound(disk.place, of: storage.pool)
        let digest: SHA256Digest = try convert(disk, in: folder, stop)
        try watch.requireUnchanged()
        return digest
    }

    private func convert(_ disk: ExportSource, in folder: any FileEngine, _ stop: StopSign) throws(StorageStop) -> SHA256Digest {
        let draft: OpenFile = try folder.makeDraft(work.file, as: work.attempt, bytes: 0, sharing: nil).file
        let (reader, output): (ExportedDiskReader, ImageOutput) = try ends(of: disk, in: draft, at: 0, stop)
        try QCOW2Export(disk: reader, output: output, watch: watch(0..<1_000, stop)).run { (bytes) throws(StorageStop) in
            try folder.requireSpace(for: bytes)
        }
        return output.digest
    }

    private func pack(_ disks: [ExportSource], _ recipe: ExportRecipe, in folder: any FileEngine, _ stop: StopSign) throws(StorageStop) {
        let sizes: [Int64] = try disks.map { (disk) throws(StorageStop) in PackageLayout.rounded(try open(disk).length()) }
        let layout = PackageLayout(
            recipe.hardware, sizes: sizes, devices: recipe.disks.map(\.device), seconds: storage.settings.now().seconds)
        let draft: OpenFile = try folder.makeDraft(work.file, as: work.attempt, bytes: layout.firstOffset, sharing: nil).file
        var images: [PackageLayout.Image] = []
        var header: Int64 = layout.firstOffset
        for (index, disk) in disks.enumerated() {
            let range = index * Self.written / disks.count..<(index + 1) * Self.written / disks.count
            let start: Int64 = header + Int64(PackageLayout.blockBytes)
            let (reader, output): (ExportedDiskReader, ImageOutput) = try ends(of: disk, in: draft, at: start, stop)
            // The descriptor has the size from before the first disk was read.
            guard reader.diskBytes >= sizes[index] else { throw .shrunk(disk.place.path) }
            try VMDKExport(disk: reader, output: output, watch: watch(range, stop)).run()
            try draft.write(layout.header(ofImage: index, bytes: output.length), at: header)
            images.append(PackageLayout.Image(bytes: output.length, digest: output.digest))
            header = start + PackageLayout.rounded(output.length)
        }
        try draft.write(layout.end(for: images) { SHA256Digest(of: $0) }, at: header)
        try draft.write(layout.beginning(for: images), at: 0)
    }

    // MARK: Files

    private func open(_ disk: ExportSource) throws(StorageStop) -> OpenFile {
        try storage.engine(for: disk.place.repository).open(disk.place.file)
    }

    /// The client fetches the file next.
    private func lane(from disk: ExportSource) -> CopyLane {
        storage.lane(of: work.attempt.job, from: disk.place.repository, to: work.volume.repository, keepsCache: true)
    }

    private func ends(
        of disk: ExportSource, in draft: OpenFile, at start: Int64, _ stop: StopSign
    ) throws(StorageStop) -> (ExportedDiskReader, ImageOutput) {
        let way: CopyLane = lane(from: disk)
        return (try ExportedDiskReader(try open(disk), into: draft, way, stop), ImageOutput(draft, at: start, way, stop))
    }

    private func watch(_ range: Range<Int>, _ stop: StopSign) -> WorkWatch {
        WorkWatch(stop, progress: { work.progress(range.lowerBound + $0 * range.count / 1_000) }) { () throws(StorageStop) in
            try work.engine.requireSpace(for: 0)
        }
    }

    private func digestOfDraft(in folder: any FileEngine, _ stop: StopSign) throws(StorageStop) -> SHA256Digest {
        let location = try folder.folder(of: work.file)
        // Only a later attempt deletes the draft.
        guard let draft = try location.folder.open(DraftName(location.name, work.attempt).text, O_RDWR) else { throw .cancelled }
        let way: CopyLane = storage.lane(of: work.attempt.job, from: work.volume.repository, to: nil)
        let progress: WorkWatch = WorkWatch(stop, progress: { work.progress(Self.written + $0 * (1_000 - Self.written) / 1_000) })
        let length: Int64 = try draft.length()
        let hasher = SHA256Stream()
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: CopyGear.fastest.pieceBytes, alignment: 4_096)
        defer { buffer.deallocate() }
        var offset: Int64 = 0
        while offset < length {
            let data: Range<Int64> = offset..<min(length, offset + Int64(way.pieceBytes))
            let part: UnsafeMutableRawBufferPointer = UnsafeMutableRawBufferPointer(rebasing: buffer[..<data.count])
            // A hole costs the storage nothing, so it counts against no limit.
            let isHole: Bool = try draft.nextData(from: offset, before: data.upperBound) == nil
            try way.step(reading: isHole ? 0 : part.count, to: nil, stop) { () throws(StorageStop) in
                guard try draft.read(into: part, at: offset) == part.count else { throw .shrunk(draft.path) }
                return 0
            }
            hasher.add(UnsafeRawBufferPointer(part))
            offset = data.upperBound
            try progress.advance(to: offset, of: length)
        }
        return hasher.digest
    }
}
