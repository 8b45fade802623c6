import AgentPorts
import PoolModel
import Synchronization

/// Compares a kept package with the checksum of its upload.
///
/// That reads the whole file. So a result counts for some minutes, while the file keeps its length and its time of change.
final class SoundPackages: Sendable {
    private struct Stamp: Hashable {
        let volume: UniqueIdentifier
        let bytes: Int64
        let modified: PoolTime

        init(of file: OpenFile, _ package: VolumePlace) throws(StorageStop) {
            let status = try file.status()
            volume = package.label.identity
            bytes = status.bytes
            modified = status.modified
        }
    }

    private static let lifetime = Duration.seconds(600)

    private let expiries = Mutex<[Stamp: ContinuousClock.Instant]>([:])

    /// Records a package whose checksum was just computed.
    func add(_ file: OpenFile, as package: VolumePlace) throws(StorageStop) { add(try Stamp(of: file, package)) }

    func require(_ digest: SHA256Digest, of file: OpenFile, as package: VolumePlace, _ stop: StopSign) throws(StorageStop) {
        let stamp = try Stamp(of: file, package)
        if let expiry = expiries.withLock({ $0[stamp] }), ContinuousClock.now < expiry { return }
        guard try FileDigest.compute(file, stop) == digest else {
            let name = package.label.name.text
            throw .other(
                "The file \"\(name)\" was damaged after its upload. Delete it (`ovm disk delete \(name)`), then upload it again.")
        }
        add(stamp)
    }

    private func add(_ stamp: Stamp) {
        let now = ContinuousClock.now
        expiries.withLock { all in
            all = all.filter { now < $0.value }
            all[stamp] = now + Self.lifetime
        }
    }
}
