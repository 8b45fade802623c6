import AgentPorts
import PoolModel

// A disk that leaves a SAN or Ceph without a mirror must have no device through which somebody could still write.
extension VolumeStorage {
    /// Copies a volume, and ends with the removal of its device. Each write until then fails the copy.
    func copyAway(_ work: Work, _ original: VolumePlace, _ size: Mebibytes) async throws(StorageStop) -> StorageFindings {
        let source: any StorageEngine = engine(for: original.repository)
        let writes: DeviceWrites? = try await threads.run { (_) throws(StorageStop) in
            DeviceWrites.watching(try source.open(original.file), system: self.settings.system)
        }
        let findings: StorageFindings = try await copy(work, original, in: work.volume.repository, size)
        try await removeDevice(of: original, ownHolds: 1, unless: writes)
        return findings
    }

    /// Xen's scripts and udev keep a device open for a moment after its domain has ended.
    ///
    /// - Parameter ownHolds: the number of the caller's own holds on the device.
    func removeDevice(of place: VolumePlace, ownHolds: Int = 0, unless writes: DeviceWrites? = nil) async throws(StorageStop) {
        let engine: any StorageEngine = engine(for: place.repository)
        try await threads.run { (stop) throws(StorageStop) in
            for _ in 0..<20 {
                try stop.check()
                try writes?.requireNone()
                if try self.active.remove(place, engine, ownHolds: ownHolds) { return }
                try stop.pause(for: .milliseconds(500))
            }
            throw StorageStop.other(
                "\(SystemText.thisServer) still has \(place.path) open. End the domain or the program that uses it, then try again.")
        }
    }
}
