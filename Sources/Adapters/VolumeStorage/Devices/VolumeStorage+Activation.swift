package import AgentPorts
package import PoolModel

extension VolumeStorage {
    package func activate(_ volume: VolumePlace, for use: VolumeUse) async throws(VolumeError) {
        guard volume.repository.kind.needsActivation else { return }
        let engine = engine(for: volume.repository)
        let held = await active.hold([volume])
        defer { active.release(held) }
        // Without a time limit: after a failure the machine starts elsewhere, and a late call would bar that server.
        do throws(StorageStop) {
            try await active.threads(of: volume.repository).run { (stop) throws(StorageStop) in
                try engine.admit(volume, of: self.pool, for: use, stop)
            }
        } catch { throw error.failure }
    }

    package func keepActive(_ paths: Set<String>, in places: [RepositoryPlace]) { active.keep(paths, in: places) }

    /// Removes unused devices in the background.
    func sweepDevices() {
        for place in active.places {
            let engine = engine(for: place)
            active.threads(of: place).begin { () throws(StorageStop) in try self.active.sweep(place, engine, at: WorkWatch.now()) }
        }
    }

    /// Keeps the devices that an operation may open.
    func holdDevices(of operation: StorageOperation) async -> Set<ActiveVolumes.Name> {
        switch operation {
        case .backup, .move(.removeDevice): return []
        case .prepare(let place), .takeOver(let place, _), .emptyBin(let place): return await active.hold([], in: place)
        case .create(let place, _), .keepMemory(let place, _), .restoreMemory(let place, _), .restore(let place, _),
            .fetch(let place, _, _), .receive(let place, _, _, _, _), .download(let place, _, _, _),
            .adopt(let place), .resize(let place, _), .delete(let place), .release(let place), .move(.discard(let place)):
            return await active.hold([place])
        case .copy(let place, let other, _), .importDisk(let place, let other, _, _), .move(.mirror(let place, let other, _)),
            .move(.settle(let place, let other)):
            return await active.hold([place, other])
        case .snapshot(let clones, _): return await active.hold(clones.flatMap { [$0.place, $0.original] })
        case .export(_, let disks, _): return await active.hold(disks.map(\.place))
        }
    }
}
