import AgentCore
import PoolModel
import PoolStateMachine
import SimulatedHost

// The work of the agents on the shared repository.
extension PoolSimulation {
    static let repositoryLocation = "/OVS/pool"

    /// The facts of a server, with the repositories that it sees.
    func facts(of server: SimulatedServer, seeing places: [RepositoryPlace]) -> ServerFacts {
        let seen = places.filter { $0.identity == storage.identity }
        return server.host.facts.seeing(
            seen.map { RepositorySighting(identity: $0.identity, capacity: Mebibytes(1 << 20), free: Mebibytes(1 << 19), canClone: true) })
    }

    func lookForRepositories(_ places: [RepositoryPlace], on server: SimulatedServer) {
        queueInput(.factsRead(facts(of: server, seeing: places)), for: server, after: random.nanoseconds(100_000...5_000_000))
    }

    // MARK: Operations

    func perform(_ operation: StorageOperation, _ attempt: StorageAttempt, on server: SimulatedServer) {
        if let other = server.storageWork.keys.first(where: { $0.job == attempt.job }) {
            return violated("Server \(server.id) works on attempts \(other.number) and \(attempt.number) of storage task \(attempt.job).")
        }
        let rivals = serversInOrder.filter { $0.id != server.id && $0.storageWork.keys.contains { $0.job == attempt.job } }
        if let rival = rivals.first {
            return violated("Servers \(rival.id) and \(server.id) work on storage task \(attempt.job) at the same time.")
        }
        server.storageWork[attempt] = SimulatedStorageWork(operation: operation)
        if let sentence = checks.stateSnapshotBroken(operation, on: server.id) { violated(sentence) }
        queueStep(of: attempt, on: server)
    }

    func cancelStorage(_ attempt: StorageAttempt, on server: SimulatedServer) { server.storageWork[attempt]?.isCancelled = true }

    private func queueStep(of attempt: StorageAttempt, on server: SimulatedServer) {
        let isSlow = !isHealing && random.happens(100_000)
        let delay = random.nanoseconds(isSlow ? 200_000_000...3_000_000_000 : 1_000_000...60_000_000)
        queue.add(.storageStep(server.id, run: server.run, attempt), at: now + delay)
    }

    /// Carries out the next step of an operation. All other steps are lost if the agent dies before them.
    func storageStep(_ id: ServerID, run: Int, _ attempt: StorageAttempt, _ event: SimulationEvent) {
        guard let server = servers[id], server.run == run, server.isRunning, let work = server.storageWork[attempt],
            !isPaused(server, event)
        else { return }
        server.storageWork[attempt]?.steps += 1
        guard let result = advance(work, attempt) else {
            queueStep(of: attempt, on: server)
            return crashDuringStorage(server)
        }
        server.storageWork[attempt] = nil
        report.counts.storageOperations += 1
        queueInput(.storageEnded(attempt, result), for: server, after: random.nanoseconds(10_000...5_000_000))
        crashDuringStorage(server)
    }

    private func crashDuringStorage(_ server: SimulatedServer) {
        guard !isHealing, random.happens(settings.faults.crashDuringStorageMillionths) else { return }
        queue.add(.crash(server.id, run: server.run), at: now + random.nanoseconds(1_000...3_000_000))
    }

    /// - Returns: the result after the last step.
    private func advance(_ work: SimulatedStorageWork, _ attempt: StorageAttempt) -> StorageOperationResult? {
        if let (place, size) = work.operation.product { return make(place, size, work, attempt) }
        if !isHealing, random.happens(settings.faults.storageFailureMillionths) { return .failed(cause: .foreign("The storage failed.")) }
        switch work.operation {
        case .prepare(let place):
            storage.identity = storage.identity ?? place.identity
            return .done(StorageFindings(identity: storage.identity))
        case .resize(let place, let size): return storage.grow(place, to: size)
        case .adopt(let place): return storage.grow(place, to: .zero)
        case .delete(let place):
            if let sentence = checks.use(of: place.path) { violated("The disk \(place.path) was deleted, but \(sentence).") }
            return storage.delete(place, trustsName: plantedBug == .deletesByName)
        default: preconditionFailure("\(work.operation) makes a volume")
        }
    }

    /// Makes a new volume: it deletes old drafts, begins a draft, completes it, and gives it the final name.
    private func make(
        _ place: VolumePlace, _ size: Mebibytes, _ work: SimulatedStorageWork, _ attempt: StorageAttempt
    ) -> StorageOperationResult? {
        let path = place.path
        if work.steps == 0 { return storage.begin(place, as: attempt, forgets: plantedBug == .forgetsDrafts) }
        if work.isCancelled {
            storage.discard(path, of: attempt.job)
            return .cancelled
        }
        if !isHealing, random.happens(settings.faults.storageFailureMillionths) {
            storage.discard(path, of: attempt.job)
            return .failed(cause: .foreign("The storage is full."))
        }
        switch work.steps {
        case 1: storage.write(place, as: attempt, size: size, isComplete: false)
        case 2 where plantedBug == .namesUnfinishedVolumes: break
        case 2:
            if case .copy(_, let original, _) = work.operation, storage.files[original.path]?.isComplete != true,
                !storage.lost.contains(original.label.identity)
            {
                violated("The volume \(path) was copied from \(original.path), which is not complete.")
            }
            storage.write(place, as: attempt, size: size, isComplete: true)
        default: return storage.publish(path, as: attempt)
        }
        return nil
    }
}
