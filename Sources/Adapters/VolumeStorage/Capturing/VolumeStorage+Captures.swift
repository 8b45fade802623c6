package import AgentPorts
import Glibc
package import PoolModel
import Synchronization

extension VolumeStorage: CapturePort {
    package func capture(_ request: CaptureRequest) async throws(VolumeError) -> any Capture {
        var places: [VolumePlace] = []
        for case .volume(let place) in request.disks { places.append(place) }
        // Afterwards each image has its device open.
        let held = await active.hold(places)
        defer { active.release(held) }
        let escort: CopyControl.Escort? = if let job: TaskID = request.job { await copies.escort(job) } else { nil }
        do throws(StorageStop) {
            return try await threads.run { (stop) throws(StorageStop) in
                let sources = try request.disks.map { (disk) throws(StorageStop) in try self.source(disk, request) }
                let moment = try self.moments.take(sources, freezing: request.freezing, stop)
                var disks: [CapturedDisk] = []
                for (disk, image) in zip(request.disks, moment.images) {
                    let isRecorded = request.recorded.contains(disk)
                    let home: RepositoryPlace? = if case .volume(let place) = disk { place.repository } else { nil }
                    let way: CopyLane = self.lane(of: request.job, from: home, to: nil)
                    let isCompared: Bool = request.tracksChanges && !isRecorded
                    disks.append(try CapturedDisk(image, comparing: isCompared, isRecorded: isRecorded, way, stop))
                }
                return CapturedMoment(disks: disks, isFrozen: moment.isFrozen, threads: self.threads, escort: escort)
            }
        } catch { throw error.failure }
    }

    private func source(_ disk: CaptureRequest.Disk, _ request: CaptureRequest) throws(StorageStop) -> Moments.Source {
        switch disk {
        case .path(let path):
            return Moments.Source(path: path, volume: nil, isInUse: request.isRunning, allowedDiskPaths: request.allowedDiskPaths)
        case .volume(let place):
            let engine = engine(for: place.repository)
            try engine.barLostWriters(of: place)
            try engine.requireSound(place, of: pool)
            return Moments.Source(path: place.path, volume: (place, engine), isInUse: request.isRunning)
        }
    }

    package func pingGuestAgent(of machine: UniqueIdentifier) async -> Bool {
        do throws(StorageStop) {
            return try await threads.ask(within: .seconds(3)) { () throws(StorageStop) in self.moments.agents?.ping(machine) ?? false }
        } catch { return false }
    }
}

private struct CapturedMoment: Capture {
    let disks: [CapturedDisk]
    let isFrozen: Bool
    let threads: StorageThreads
    let escort: CopyControl.Escort?

    var images: [any CapturedImage] { disks }

    func end(_ ending: CaptureEnding) async {
        escort?.end()
        // If the storage does not answer, the thread finishes the work later.
        do throws(StorageStop) { try await threads.run { (_) throws(StorageStop) in for disk in disks { disk.end(ending) } } } catch {
            return
        }
    }
}

private final class CapturedDisk: CapturedImage {
    private struct Reader: Sendable {
        let file: OpenFile
        let lane: CopyLane
    }

    let bytes: Int64
    let sectorBytes: Int
    let stamps: [Int64]
    let tracking: ChangeTracking
    let dependsOnPlacement: Bool
    let path: String
    private let image: StillImage
    private let isCompared: Bool
    private let isRecorded: Bool
    private let ended: StopSign = StopSign()
    /// Nil after the end, because an open device cannot be removed.
    private let reader: Mutex<Reader?>

    init(_ image: StillImage, comparing: Bool, isRecorded: Bool, _ lane: CopyLane, _ stop: StopSign) throws(StorageStop) {
        let disk = try image.still()
        self.image = image
        isCompared = comparing
        self.isRecorded = isRecorded
        path = disk.path
        dependsOnPlacement = disk.dependsOnPlacement
        let opened = try OpenFile.disk(at: path)
        // The storage chooses the length, and each piece takes memory.
        guard try opened.length() <= 64 << 40 else { throw .other("The disk \(disk.path) has more than 64 TiB. Use smaller disks.") }
        // Linux would read ahead into the pieces that have not changed.
        _ = posix_fadvise(opened.descriptor, 0, 0, POSIX_FADV_RANDOM)
        reader = Mutex(Reader(file: opened, lane: lane))
        bytes = try opened.length()
        sectorBytes = try opened.sectorBytes()
        let survey = try disk.survey(bytes: bytes, comparing: comparing, stop)
        stamps = survey.stamps(bytes: bytes)
        tracking = survey.tracking
    }

    deinit { end(.release) }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(VolumeError) -> Int {
        do throws(StorageStop) {
            guard let reader: Reader = reader.withLock({ $0 }) else { throw .cancelled }
            let count: Int = Int(max(0, min(Int64(buffer.count), bytes - offset)))
            try reader.lane.read(count, for: nil, ended) { (part) throws(StorageStop) in
                let start: Int64 = offset + Int64(part.lowerBound)
                // A guest's request would wait behind all bytes that are read ahead.
                let ahead: Int64 = min(PieceSet.pieceBytes - start % PieceSet.pieceBytes, Int64(reader.lane.pieceBytes))
                _ = posix_fadvise(reader.file.descriptor, off_t(start), off_t(ahead), POSIX_FADV_WILLNEED)
                let room: UnsafeMutableRawBufferPointer = UnsafeMutableRawBufferPointer(rebasing: buffer[part])
                guard try reader.file.read(into: room, at: start) == part.count else { throw .system("read \(path)", EIO) }
            }
            return count
        } catch {
            try confirm()
            throw error.failure
        }
    }

    func confirm() throws(VolumeError) { do throws(StorageStop) { try image.still().confirm() } catch { throw error.failure } }

    func end(_ ending: CaptureEnding) {
        ended.set()
        reader.withLock { $0 = nil }
        image.end { (disk) throws(StorageStop) in
            switch ending {
            case .release: break
            case .keepAsBase where isRecorded: try disk.discardBase()
            case .keepAsBase: if isCompared, tracking != .unsupported { try disk.keep(stamps, bytes: bytes) }
            case .discardBase: try disk.discardBase()
            }
        }
    }
}
