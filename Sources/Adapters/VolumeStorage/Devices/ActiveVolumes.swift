import PoolModel
import Synchronization

/// Knows which devices of shared block storage this server needs, and removes the others.
///
/// An open device always stays. But Xen and other programs get only a path, so each piece of work names its volumes here.
final class ActiveVolumes: Sendable {
    /// The time for which a device stays after its last work. A guest opens it meanwhile, or `keep` names it.
    static let idleTime = Duration.seconds(30)

    /// A volume, or all hidden volumes of a repository. Drafts and captures are hidden.
    struct Name: Hashable, Sendable {
        let place: RepositoryPlace
        let file: String?

        init(_ file: String?, in place: RepositoryPlace) {
            self.place = place
            self.file = file?.hasPrefix(".") == true ? nil : file
        }
    }

    private struct Memory {
        var paths: Set<String> = []
        /// Empty until the pool's state is known.
        var places: Set<RepositoryPlace> = []
        var users: [Name: Int] = [:]
        var lastUses: [Name: MonotonicInstant] = [:]
        var removing: Set<Name> = []
        var sweeping: Set<RepositoryPlace> = []
        var threads: [RepositoryPlace: StorageThreads] = [:]
    }

    private let memory = Mutex(Memory())

    var places: Set<RepositoryPlace> { memory.withLock { $0.places } }

    func keep(_ paths: Set<String>, in places: [RepositoryPlace]) {
        let wanted = Set(places.filter(\.kind.needsActivation))
        memory.withLock { memory in
            memory.paths = paths
            memory.places = wanted
        }
    }

    /// Starts of machines wait for these threads, so neither copies nor other repositories may use them up.
    func threads(of place: RepositoryPlace) -> StorageThreads {
        memory.withLock { memory in
            let threads = memory.threads[place] ?? StorageThreads()
            memory.threads[place] = threads
            return threads
        }
    }

    /// Keeps the devices of these volumes and of their drafts until `release`.
    func hold(_ volumes: [VolumePlace]) async -> Set<Name> {
        await hold(names: volumes.flatMap { [Name($0.file, in: $0.repository), Name(nil, in: $0.repository)] })
    }

    func hold(_ files: [String], in place: RepositoryPlace) async -> Set<Name> {
        await hold(names: files.map { Name($0, in: place) } + [Name(nil, in: place)])
    }

    private func hold(names all: [Name]) async -> Set<Name> {
        let names = Set(all.filter(\.place.kind.needsActivation))
        memory.withLock { memory in
            for name in names { memory.users[name, default: 0] += 1 }
        }
        // A removal that has begun comes first. If it hangs, the work meets the same storage, and reports that.
        for _ in 0..<600 {
            if memory.withLock({ $0.removing.isDisjoint(with: names) }) { break }
            do { try await Task.sleep(for: .milliseconds(50)) } catch { break }
        }
        return names
    }

    func release(_ names: Set<Name>) {
        let now = WorkWatch.now()
        memory.withLock { memory in
            for name in names {
                let left = (memory.users[name] ?? 1) - 1
                memory.users[name] = left > 0 ? left : nil
                if name.file != nil { memory.lastUses[name] = now }
            }
        }
    }

    /// Removes the device of a volume that no machine has, without waiting for `idleTime`.
    ///
    /// - Returns: false if the device stays, because it is open or other work needs it.
    func remove(_ volume: VolumePlace, _ engine: any StorageEngine, ownHolds: Int = 0) throws(StorageStop) -> Bool {
        let name: Name = Name(volume.file, in: volume.repository)
        guard memory.withLock({ $0.users[name] ?? 0 <= ownHolds && $0.removing.insert(name).inserted }) else { return false }
        defer { memory.withLock { _ = $0.removing.remove(name) } }
        guard try engine.activeFiles().contains(volume.file) else { return true }
        try engine.deactivate(volume.file)
        return try !engine.activeFiles().contains(volume.file)
    }

    /// Removes the devices that nobody needs. It returns at once while a former call waits for the storage.
    func sweep(_ place: RepositoryPlace, _ engine: any StorageEngine, at now: MonotonicInstant) throws(StorageStop) {
        let mayBegin = memory.withLock { memory -> Bool in
            memory.lastUses = memory.lastUses.filter { now - $0.value < Self.idleTime }
            guard memory.places.contains(place) else { return false }
            return memory.sweeping.insert(place).inserted
        }
        guard mayBegin else { return }
        defer { memory.withLock { _ = $0.sweeping.remove(place) } }
        for file in try engine.activeFiles() {
            let name = Name(file, in: place)
            let isUnused = memory.withLock { memory -> Bool in
                guard memory.users[name] == nil, memory.lastUses[name] == nil, !memory.paths.contains(place.path(of: file)) else {
                    return false
                }
                return memory.removing.insert(name).inserted
            }
            guard isUnused else { continue }
            defer { memory.withLock { _ = $0.removing.remove(name) } }
            // The next sweep tries again.
            do throws(StorageStop) { try engine.deactivate(file) } catch { continue }
        }
    }
}
