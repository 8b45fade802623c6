import AgentCore
import PoolModel
import PoolStateMachine

/// All servers compete for the lock of a LUN, with the agent's own `LockStep`. It has random numbers of its own.
final class LockContest {
    enum Phase: CaseIterable { case idle, asking, waiting, writing, releasing }

    /// The memory of one run of an agent.
    struct Contender {
        let run: Int
        var phase = Phase.idle
        var request: ClientRequestID?
        var grantedAt: LogIndex?
    }

    private unowned let pool: PoolSimulation
    private var random: SplitMix64
    private(set) var contenders: [ServerID: Contender] = [:]
    /// The end of the program that writes metadata on each server. It outlives its agent, but no power cut, and the holder can kill it.
    var programs: [ServerID: Int64] = [:]
    /// The number of programs so far.
    private(set) var writes = 0

    init(_ pool: PoolSimulation) {
        self.pool = pool
        random = SplitMix64(seed: pool.settings.seed ^ 0x6C6F_636B)
    }

    private var repository: Repository? { pool.checks.reference.repositories.values.first { $0.place.kind.needsLock } }

    var unsettled: String? {
        guard let owner = repository?.lock?.server, pool.servers[owner]?.isLost == false else { return nil }
        return "Server \(owner) keeps the lock of a LUN."
    }

    /// Lets each server take one step, now and every 20 ms.
    func play() {
        pool.queue.add(.action { [self] in play() }, at: pool.now + 20_000_000)
        guard let id = repository?.id else { return }
        programs = programs.filter { $0.value > pool.now }
        for server in pool.serversInOrder where server.isRunning && server.pausedUntil <= pool.now {
            if pool.checks.reference.servers[server.id]?.isRemoved == false { step(server, on: id) }
        }
        // The log names one owner. So this also finds two writers.
        for writer in programs.keys.sorted() where repository?.lock?.server != writer {
            pool.violated("Server \(writer) writes the metadata of a LUN without its lock.")
        }
    }

    private func step(_ server: SimulatedServer, on id: RepositoryID) {
        // The program has the server's lock file.
        guard programs[server.id] == nil else { return }
        var own = Contender(run: server.run)
        if let known = contenders[server.id], known.run == server.run { own = known }
        let former = own.phase
        advance(&own, server, on: id)
        contenders[server.id] = own
        guard own.phase != former, random.happens(pool.settings.faults.crashDuringStorageMillionths) else { return }
        pool.queue.add(.crash(server.id, run: server.run), at: pool.now + random.nanoseconds(1_000...3_000_000))
    }

    private func advance(_ own: inout Contender, _ server: SimulatedServer, on id: RepositoryID) {
        if let request = own.request {
            guard let answer = pool.clients.writeAnswers[request] else { return }
            let wasAsking = own.phase == .asking
            own = Contender(run: server.run)
            guard wasAsking, case .outcome(.done, let index) = answer else { return }
            own.phase = .waiting
            own.grantedAt = index
            return
        }
        let grantedAt = own.grantedAt
        var next = LockStep.wait
        var lock: RepositoryLock?
        server.examine { agent in
            next = LockStep.next(for: server.id, on: id, grantedAt: grantedAt, in: agent.state)
            lock = agent.state.repositories[id]?.lock
        }
        let wantsLock = own.phase == .waiting || own.phase == .idle && random.happens(30_000)
        guard wantsLock, !pool.isHealing else {
            own = Contender(run: server.run)
            guard let held = lock, held.server == server.id else { return }
            own.phase = .releasing
            own.request = send(.unlock(server.id, takenAt: held.takenAt), about: id, from: server)
            return
        }
        switch next {
        case .wait: break
        case .ask(let request):
            own.phase = .asking
            own.request = send(request, about: id, from: server)
        case .write:
            // Some programs take longer than a lease.
            let longest: Int64 = random.happens(100_000) ? 12_000_000_000 : 300_000_000
            programs[server.id] = pool.now + random.nanoseconds(1_000_000...longest)
            own.phase = .writing
            writes += 1
        }
    }

    private func send(_ request: RepositoryRequest, about id: RepositoryID, from server: SimulatedServer) -> ClientRequestID {
        pool.submit(.repository(.numbered(id), request), to: server, as: .server(server.id))
    }
}
