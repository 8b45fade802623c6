import AgentCore
import PoolModel
import PoolStateMachine
import SimulatedHost

extension PoolSimulation {
    static let repositoryLocation = "/OVS/pool"

    /// The facts of a server, with the repositories that it sees.
    func facts(of server: SimulatedServer, seeing places: [RepositoryPlace]) -> ServerFacts {
        if let real = server.original?.facts { return leases.findsRepositories(on: server) ? real : real.seeing([]) }
        let seen =
            leases.findsRepositories(on: server)
            ? places.filter { $0.identity == storage.identity || MovingClients.sees($0, server.id) } : []
        return server.host.facts.seeing(
            seen.map { RepositorySighting(identity: $0.identity, capacity: Mebibytes(1 << 20), free: Mebibytes(1 << 19), canClone: true) })
    }

    func lookForRepositories(_ places: [RepositoryPlace], on server: SimulatedServer) {
        queueInput(.factsRead(facts(of: server, seeing: places)), for: server, after: random.nanoseconds(100_000...5_000_000))
        // The facts for an older list may arrive later. A real agent reads its facts again, too.
        if places.count > 1 { queueInput(.factsRead(facts(of: server, seeing: places)), for: server, after: 6_000_000) }
    }
}

/// Carries out the work of the agents on the shared repository.
struct StorageWorker {
    let pool: PoolSimulation

    func perform(_ operation: StorageOperation, _ attempt: StorageAttempt, on server: SimulatedServer) {
        if let other = server.storageWork.keys.first(where: { $0.job == attempt.job }) {
            return pool.violated(
                "Server \(server.id) works on attempts \(other.number) and \(attempt.number) of storage task \(attempt.job).")
        }
        let rivals = pool.serversInOrder.filter { $0.id != server.id && $0.storageWork.keys.contains { $0.job == attempt.job } }
        if let rival = rivals.first {
            return pool.violated("Servers \(rival.id) and \(server.id) work on storage task \(attempt.job) at the same time.")
        }
        server.storageWork[attempt] = SimulatedStorageWork(operation: operation)
        if let sentence = pool.checks.stateSnapshotBroken(operation, on: server.id) { pool.violated(sentence) }
        queueStep(of: attempt, on: server)
    }

    func cancelStorage(_ attempt: StorageAttempt, on server: SimulatedServer) { server.storageWork[attempt]?.isCancelled = true }

    private func queueStep(of attempt: StorageAttempt, on server: SimulatedServer) {
        let isSlow = !pool.isHealing && pool.random.happens(100_000)
        let delay = pool.random.nanoseconds(isSlow ? 200_000_000...3_000_000_000 : 1_000_000...60_000_000)
        pool.queue.add(.storageStep(server.id, run: server.run, attempt), at: pool.now + delay)
    }

    /// Carries out the next step of an operation. All other steps are lost if the agent dies before them.
    func storageStep(_ id: ServerID, run: Int, _ attempt: StorageAttempt, _ event: SimulationEvent) {
        guard let server = pool.servers[id], server.run == run, server.isRunning, let work = server.storageWork[attempt],
            !pool.isPaused(server, event)
        else { return }
        guard pool.leases.paths.reaches(server) else { return pool.queue.add(event, at: pool.now + 200_000_000) }
        server.storageWork[attempt]?.steps += 1
        pool.mirrors.follow(work)
        guard let result = advance(work, attempt, on: server) else {
            queueStep(of: attempt, on: server)
            return crashDuringStorage(server)
        }
        server.storageWork[attempt] = nil
        pool.report.counts.storageOperations += 1
        pool.queueInput(.storageEnded(attempt, result), for: server, after: pool.random.nanoseconds(10_000...5_000_000))
        crashDuringStorage(server)
    }

    private func crashDuringStorage(_ server: SimulatedServer) {
        guard !pool.isHealing, pool.random.happens(pool.settings.faults.crashDuringStorageMillionths) else { return }
        pool.queue.add(.crash(server.id, run: server.run), at: pool.now + pool.random.nanoseconds(1_000...3_000_000))
    }

    /// - Returns: the result after the last step.
    private func advance(_ work: SimulatedStorageWork, _ attempt: StorageAttempt, on server: SimulatedServer) -> StorageOperationResult? {
        if case .backup(let operation) = work.operation { return pool.backups.advance(operation, work, on: server) }
        switch work.operation {
        case .snapshot(let clones, let machine):
            return pool.snapshots.advance(clones, isFreezing: machine != nil, work, attempt, on: server.id)
        case .keepMemory(_, let savedState) where work.steps == 1 && !pool.snapshots.hasSavedState(savedState, on: server):
            return .failed(cause: .foreign("The saved state is missing."))
        case .restoreMemory(_, let savedState): return pool.snapshots.restore(savedState, on: server)
        default: break
        }
        if case .move(let move) = work.operation { return pool.mirrors.advance(move, work, attempt, on: server) }
        if let (place, size) = work.operation.product { return make(place, size, work, attempt) }
        if !pool.isHealing, pool.random.happens(pool.settings.faults.storageFailureMillionths) {
            return .failed(cause: .foreign("The storage failed."))
        }
        switch work.operation {
        case .prepare(let place) where MovingClients.isOwn(place): return .done(StorageFindings())
        case .prepare(let place):
            pool.storage.identity = pool.storage.identity ?? place.identity
            return .done(StorageFindings(identity: pool.storage.identity))
        case .resize(let place, let size): return pool.storage.grow(place, to: size)
        case .adopt(let place): return pool.storage.grow(place, to: .zero)
        case .release: return .done(StorageFindings(isFileKept: true))
        case .delete(let place):
            if let sentence = pool.checks.use(of: place.path) { pool.violated("The disk \(place.path) was deleted, but \(sentence).") }
            return pool.storage.delete(place, trustsName: pool.plantedBug == .deletesByName)
        default: preconditionFailure("\(work.operation) makes a volume")
        }
    }

    /// Makes a new volume: it deletes old drafts, begins a draft, completes it, and gives it the final name.
    private func make(
        _ place: VolumePlace, _ size: Mebibytes, _ work: SimulatedStorageWork, _ attempt: StorageAttempt
    ) -> StorageOperationResult? {
        let path = place.path
        if work.steps == 0 { return pool.storage.begin(place, as: attempt, forgets: pool.plantedBug == .forgetsDrafts) }
        if work.isCancelled {
            pool.storage.discard(path, of: attempt.job)
            return .cancelled
        }
        if !pool.isHealing, pool.random.happens(pool.settings.faults.storageFailureMillionths) {
            pool.storage.discard(path, of: attempt.job)
            return .failed(cause: .foreign("The storage is full."))
        }
        switch work.steps {
        case 1: pool.storage.write(place, as: attempt, size: size, isComplete: false)
        case 2 where pool.plantedBug == .namesUnfinishedVolumes: break
        case 2:
            if case .copy(_, let original, _) = work.operation, pool.storage.files[original.path]?.isComplete != true,
                !pool.storage.lost.contains(original.label.identity)
            {
                pool.violated("The volume \(path) was copied from \(original.path), which is not complete.")
            }
            if case .export(_, let disks, _) = work.operation,
                let disk = disks.map(\.place).first(where: { pool.storage.files[$0.path]?.isComplete != true }),
                !pool.storage.lost.contains(disk.label.identity)
            {
                pool.violated("The file \(path) was exported from \(disk.path), which is not complete.")
            }
            pool.storage.write(place, as: attempt, size: size, isComplete: true)
            pool.snapshots.copied([place], by: attempt.job)
        default: return pool.storage.publish(path, as: attempt)
        }
        return nil
    }
}
