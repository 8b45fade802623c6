package import AgentPorts
package import PoolModel
import Synchronization

// Uploads and downloads. Their files can have any length, so they need a repository in a folder.
extension VolumeStorage {
    /// Lets uploads continue in the next run of the agent. Call this before the agent stops and cancels its work.
    package func keepUploads() { memory.withLock { $0.isEnding = true } }

    package func received(for job: TaskID) async -> Int64? { memory.withLock { $0.uploads[job]?.received } }

    package func receive(_ bytes: [UInt8], at offset: Int64, for job: TaskID) async throws(VolumeError) -> Int64 {
        guard let upload = memory.withLock({ $0.uploads[job] }) else {
            throw VolumeError(
                .unknownUpload, "The server is not expecting an upload for task \(job). Look at the task (`ovm task show \(job)`).")
        }
        do throws(StorageStop) {
            return try await threads.run { (_) throws(StorageStop) in try upload.append(bytes, at: offset) }
        } catch { throw error.failure }
    }

    func receive(_ work: Work, _ kind: VolumeKind, _ total: Int64, _ digest: SHA256Digest?) async throws(StorageStop) -> StorageFindings {
        let engine = try fileEngine(work)
        let start = try await threads.run { (_) throws(StorageStop) in try engine.resumeUpload(work.volume, as: work.attempt) }
        guard case .open(let file, let received) = start else { return try await finished(work, start, kind) }
        let watch = WorkWatch(StopSign(), progress: work.progress) { () throws(StorageStop) in try engine.requireSpace(for: 0) }
        let way: CopyLane = lane(of: work.attempt.job, from: nil, to: work.volume.repository, keepsCache: true)
        let upload = Upload(file, received: received, total: total, stride: settings.uploadStride, way, watch) {
            (bytes) throws(StorageStop) in
            try engine.recordReceived(bytes, of: work.file, as: work.attempt)
        }
        do throws(StorageStop) {
            // The entry stays until the volume has its name. So a client that lost the last answer learns that all bytes have arrived.
            memory.withLock { $0.uploads[work.attempt.job] = upload }
            defer { memory.withLock { _ = $0.uploads.removeValue(forKey: work.attempt.job) } }
            try await threads.run { (_) throws(StorageStop) in try engine.requireSpace(for: total - received) }
            try await upload.wait(pause: settings.uploadPause)
            return try await complete(work, file, kind, try await self.digest(of: upload), expected: digest)
        } catch {
            await end(upload, work, after: error)
            throw error
        }
    }

    /// The disk may still write when the agent ends. The upload was cancelled then, and did not fail, so its bytes are kept.
    private func digest(of upload: Upload) async throws(StorageStop) -> SHA256Digest {
        do throws(StorageStop) {
            return try await threads.run { (stop) throws(StorageStop) in try upload.digest(stop) }
        } catch {
            throw Task.isCancelled ? .cancelled : error
        }
    }

    /// Deletes the files of an upload that did not succeed. An agent that ends in order keeps them for its next run.
    private func end(_ upload: Upload, _ work: Work, after stop: StorageStop) async {
        let isKept = stop == .cancelled && memory.withLock(\.isEnding)
        do throws(StorageStop) {
            try await threads.run { (_) throws(StorageStop) in
                if isKept {
                    try upload.save()
                } else {
                    // A record that is written later would be left.
                    upload.settle()
                    try work.engine.discard(work.file, as: work.attempt)
                }
            }
        } catch {
            // A kept upload continues at the last recorded byte. The engine deletes other drafts some days later.
            return
        }
    }

    func download(_ work: Work, _ kind: VolumeKind, _ url: String, _ digest: SHA256Digest?) async throws(StorageStop) -> StorageFindings {
        let (engine, settings) = (try fileEngine(work), settings)
        if let findings = try await threads.run({ (_) throws(StorageStop) in try engine.begin(work.volume, as: work.attempt) }) {
            return try await finished(work, .finished(findings), kind)
        }
        do throws(StorageStop) {
            let (file, found) = try await threads.run { (stop) throws(StorageStop) in
                let draft = try engine.makeDraft(work.file, as: work.attempt, bytes: 0, sharing: nil)
                let watch = WorkWatch(stop, progress: work.progress) { () throws(StorageStop) in try engine.requireSpace(for: 0) }
                let way: CopyLane = self.lane(of: work.attempt.job, from: nil, to: work.volume.repository, keepsCache: true)
                return (draft.file, try FileDownload(url: url, settings: settings, lane: way, watch: watch).run(into: draft.file))
            }
            return try await complete(work, file, kind, found, expected: digest)
        } catch {
            await discard(work)
            throw error
        }
    }

    private func fileEngine(_ work: Work) throws(StorageStop) -> any FileEngine {
        guard let engine = work.engine as? any FileEngine else {
            throw .other("Block storage can store only finished volumes. For uploads and downloads, choose a repository that is a folder.")
        }
        return engine
    }

    /// Checks a complete file, and gives it its name. A hostile package never gets one.
    private func complete(
        _ work: Work, _ file: OpenFile, _ kind: VolumeKind, _ digest: SHA256Digest, expected: SHA256Digest?
    ) async throws(StorageStop) -> StorageFindings {
        try FileDigest.require(expected, digest)
        if kind != .package, !work.volume.label.isRaw {
            do throws(VolumeError) {
                try await images.requireKnownData(in: file.path, name: work.volume.label.name.text, isCD: kind == .iso)
            } catch {
                throw Task.isCancelled ? .cancelled : .failed(error)
            }
        }
        let contents = try await inspect(file.path, work, kind)
        var findings = try await threads.run { (stop) throws(StorageStop) in
            if kind == .package { try self.soundPackages.add(file, as: work.volume) }
            // A guest sees only whole sectors.
            if kind == .disk || kind == .templateDisk { try file.setLength((file.length() + 511) / 512 * 512) }
            return try work.engine.publish(work.volume, as: work.attempt, size: .zero, digest: digest, stop)
        }
        findings.contents = contents
        return findings
    }

    /// The result of an earlier attempt, whose report got lost.
    private func finished(_ work: Work, _ start: UploadStart, _ kind: VolumeKind) async throws(StorageStop) -> StorageFindings {
        guard case .finished(var findings) = start else { throw .cancelled }
        let path = try await threads.run { (_) throws(StorageStop) in try work.engine.open(work.file).path }
        findings.contents = try await inspect(path, work, kind)
        return findings
    }

    private func inspect(_ path: String, _ work: Work, _ kind: VolumeKind) async throws(StorageStop) -> PackageContents? {
        guard kind == .package else { return nil }
        let name = String(work.file.split(separator: "/").last ?? "")
        while !memory.withLock({ $0.inspections.begin(for: work.tenants) }) {
            do { try await Task.sleep(for: .milliseconds(100)) } catch { throw .cancelled }
        }
        defer { memory.withLock { $0.inspections.end(for: work.tenants) } }
        do throws(VolumeError) { return try await images.inspect(path, name: name, isRaw: work.volume.label.isRaw) } catch {
            throw Task.isCancelled ? .cancelled : .failed(error)
        }
    }
}
