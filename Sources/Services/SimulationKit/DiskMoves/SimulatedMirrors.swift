import PoolModel
import PoolStateMachine
import SimulatedHost

/// The content of the disks that move, and the devices through which their guests write. It checks that the log always names a disk with
/// all acknowledged writes.
final class SimulatedMirrors {
    /// A guest's device. It belongs to the kernel, so it survives the agent.
    struct Device {
        var path: String
        /// The second disk of a mirror.
        var copy: String?
        /// Whether the copy is complete. Until then it has none of the writes that count.
        var isInSync = false
        /// Whether the copy has failed. The kernel then acknowledges no write.
        var isHeld = false
        /// The run of the agent that has suspended the device.
        var suspendedBy: Int?
    }

    private unowned let pool: PoolSimulation
    private var random: SplitMix64
    /// The number of writes that each file has, by path. A new file has none, and a file with a part of a copy has -1.
    private var writes: [String: Int] = [:]
    /// The number of acknowledged writes of each machine that `MovingClients` has made.
    private(set) var acknowledged: [VirtualMachineID: Int] = [:]
    private(set) var devices: [DomainOwnership: Device] = [:]
    /// The content of the disks of migrations, at the moment when their guests were suspended.
    private var travelling: [SimulatedMove: [(path: String, writes: Int)]] = [:]

    init(_ pool: PoolSimulation) {
        self.pool = pool
        random = SplitMix64(seed: pool.settings.seed ^ 0x6D69_7272_6F72)
    }

    private static func isWriter(_ name: VirtualMachineName) -> Bool { name.text.hasPrefix(MovingClients.prefix) }

    private func guests(on server: SimulatedServer) -> [(owner: DomainOwnership, isRunning: Bool)] {
        server.host.domainReports.compactMap { domain in
            domain.ownership.flatMap { devices[$0] == nil ? nil : ($0, domain.state == .running) }
        }
    }

    // MARK: Guests

    /// Lets each running guest write once, every 20 ms from now on.
    func begin() {
        pool.queue.add(.action { [self] in begin() }, at: pool.now + 20_000_000)
        for server in pool.serversInOrder where server.suspendedUntil <= pool.now {
            for (owner, isRunning) in guests(on: server) {
                // A new agent resumes what a killed one has left.
                if server.isRunning, devices[owner]?.suspendedBy != server.run { devices[owner]?.suspendedBy = nil }
                guard isRunning, let device = devices[owner], device.suspendedBy == nil, !device.isHeld else { continue }
                for path in [device.path, device.isInSync ? device.copy : nil].compactMap({ $0 }) { writes[path, default: 0] += 1 }
                acknowledged[owner.machine, default: 0] += 1
            }
        }
        if let sentence = lostWrite { pool.violated(sentence) }
    }

    private var lostWrite: String? {
        for (id, count) in acknowledged.sorted(by: { $0.key < $1.key }) {
            guard let machine = pool.checks.reference.machines[id], let path = machine.requirements.diskPaths.first else { continue }
            guard machine.configuration.contains("'\(path),") else { return "The vm.cfg of \(machine.name) does not name \(path)." }
            guard pool.storage.files[path] == nil || writes[path] != count else { continue }
            return "The log names \(path) for \(machine.name), but that file does not have all of its \(count) acknowledged writes."
        }
        return nil
    }

    /// A sentence about a device that is still suspended or mirrored, or about a volume that still moves.
    var unsettled: String? {
        for server in pool.serversInOrder where !server.isLost {
            for (owner, _) in guests(on: server) where devices[owner]?.copy != nil || devices[owner]?.suspendedBy != nil {
                return "The device of virtual machine \(owner.machine) on server \(server.id) is still suspended or mirrored."
            }
        }
        let state = pool.checks.reference
        let stuck = state.volumes.values.filter { if case .moving(let task) = $0.state { state.storageJobs[task] == nil } else { false } }
        return stuck.map(\.name).min().map { "Disk \($0) still moves." }
    }

    // MARK: Domains

    /// Follows an operation that an agent requests.
    func follow(_ operation: DomainOperation) {
        switch operation {
        case .createPaused(let specification): open(specification)
        case .receiveDomain(let specification, let transfer):
            open(specification)
            for disk in transfer.disks { create(disk.copy, disk.size, as: disk.attempt) }
        default: break
        }
    }

    private func open(_ specification: DomainSpecification) {
        guard Self.isWriter(specification.name), let path = specification.requirements.diskPaths.first else { return }
        devices[specification.ownership] = Device(path: path)
    }

    /// The guest is suspended, and the mirrors of its disks have ended.
    func sent(_ transfer: DomainTransfer) {
        guard !transfer.disks.isEmpty else { return }
        travelling[SimulatedMove(transfer)] = transfer.disks.map { ($0.copy.path, writes[$0.original.path] ?? 0) }
    }

    func arrived(_ move: SimulatedMove) {
        for disk in travelling.removeValue(forKey: move) ?? [] where pool.storage.files[disk.path] != nil {
            writes[disk.path] = disk.writes
        }
    }

    // MARK: Storage operations

    private func create(_ place: VolumePlace, _ size: Mebibytes, as attempt: StorageAttempt) {
        _ = pool.storage.delete(place, trustsName: false)
        pool.storage.write(place, as: attempt, size: size, isComplete: true)
        _ = pool.storage.publish(place.path, as: attempt)
        writes[place.path] = -1
    }

    /// Follows a step of any other operation.
    func follow(_ work: SimulatedStorageWork) {
        switch work.operation {
        case .copy(let place, let original, _) where work.steps == 2: writes[place.path] = writes[original.path]
        case .create(let place, _) where work.steps == 2: writes[place.path] = nil
        case .delete(let place): requireUnused(place)
        default: break
        }
    }

    private func requireUnused(_ place: VolumePlace) {
        guard pool.storage.files[place.path]?.volume == place.label.identity else { return }
        for server in pool.serversInOrder {
            for (owner, isRunning) in guests(on: server)
            where isRunning && [devices[owner]?.path, devices[owner]?.copy].contains(place.path) {
                pool.violated("The disk \(place.path) was deleted, but virtual machine \(owner.machine) writes to it.")
            }
        }
    }

    /// Carries out one step, as `LocalMove` does.
    ///
    /// - Returns: the result after the last step.
    func advance(_ operation: DiskMoveOperation, _ work: SimulatedStorageWork, _ attempt: StorageAttempt, on server: SimulatedServer)
        -> StorageOperationResult?
    {
        switch operation {
        case .mirror(let place, let original, let size):
            let owner = guests(on: server).first { devices[$0.owner]?.path == original.path }?.owner
            guard let owner else { return .failed(cause: .foreign("The machine has stopped.")) }
            return mirror(owner, to: place, size, work, attempt, server.run)
        case .removeDevice: return .done(StorageFindings())
        case .settle(let place, let other):
            for (owner, _) in guests(on: server) where Set([devices[owner]?.path, devices[owner]?.copy]) == [place.path, other.path] {
                guard devices[owner]?.suspendedBy == server.run else {
                    devices[owner]?.suspendedBy = server.run
                    return nil
                }
                devices[owner] = Device(path: pool.plantedBug == .settlesOnOtherDisk ? other.path : place.path)
            }
            return .done(StorageFindings())
        case .discard(let place):
            requireUnused(place)
            return pool.storage.delete(place, trustsName: false)
        }
    }

    private func mirror(
        _ owner: DomainOwnership, to place: VolumePlace, _ size: Mebibytes, _ work: SimulatedStorageWork, _ attempt: StorageAttempt,
        _ run: Int
    ) -> StorageOperationResult? {
        guard var device = devices[owner] else { return nil }
        defer { devices[owner] = device }
        if work.isCancelled || device.isHeld {
            device = Device(path: device.path)
            return work.isCancelled ? .cancelled : .failed(cause: .foreign("The new storage is full."))
        }
        if device.copy == nil, work.steps == 0 {
            create(place, size, as: attempt)
        } else if device.copy == nil {
            (device.copy, device.suspendedBy) = (place.path, run)
        } else if device.suspendedBy != nil {
            device.suspendedBy = nil
        } else if !pool.isHealing, random.happens(pool.settings.faults.storageFailureMillionths * 5) {
            device.isHeld = true
        } else if !device.isInSync {
            (writes[place.path], device.isInSync) = (writes[device.path], true)
        } else {
            return .done(StorageFindings())
        }
        return nil
    }
}
