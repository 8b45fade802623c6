import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine

/// Carries out the `MarkDuty` of each shared repository. Storage that hangs holds up no other repository.
actor MarkKeeper {
    let server: ServerID
    private let run: UniqueIdentifier
    private let pool: any PoolGateway
    private let storage: any RepositoryMarkPort
    private let clock: any ClockPort
    private let recognizer: StorageRecognizer
    private var duties: [RepositoryID: MarkDuty] = [:]
    /// The repositories with a look in progress. Two writes of one server must not overtake each other.
    private var occupied: Set<RepositoryID> = []
    private var known: (index: LogIndex, situations: [MarkSituation])?

    init(server: ServerID, run: UniqueIdentifier, pool: any PoolGateway, storage: any RepositoryMarkPort, clock: any ClockPort) {
        self.server = server
        self.run = run
        self.pool = pool
        self.storage = storage
        self.clock = clock
        recognizer = StorageRecognizer(storage: storage)
    }

    /// Runs until the task is cancelled.
    func follow() async {
        await withDiscardingTaskGroup { group in
            while await Cadence.wait(.seconds(1), idleAt: idleAt, in: pool) {
                for id in await due() { group.addTask { await self.tend(id) } }
            }
        }
    }

    /// The index of a state in which this server keeps no mark.
    private var idleAt: LogIndex? { known?.situations.isEmpty == true ? known?.index : nil }

    /// The repositories at which the server should look now.
    func due() async -> [RepositoryID] {
        let situations: [MarkSituation] = await situations()
        let now: MonotonicInstant = clock.now().monotonic
        return situations.filter { !occupied.contains($0.repository.id) && duties[$0.repository.id]?.isDue($0, at: now) == true }
            .map(\.repository.id)
    }

    /// The facts of the server report storage that fails or hangs.
    func tend(_ id: RepositoryID) async {
        do throws(VolumeError) { _ = try await look(at: id) } catch { return }
    }

    func situation(of id: RepositoryID) async -> MarkSituation? { await situations().first { $0.repository.id == id } }

    func unprovenSince(_ id: RepositoryID) -> LogIndex? { duties[id]?.unprovenSince }

    func noteProof(_ id: RepositoryID) { duties[id]?.noteProof() }

    /// See `MarkDuty.open`.
    func open(_ id: RepositoryID, isAlone: Bool) async -> Bool {
        guard let situation = await situation(of: id) else { return false }
        return duties[id]?.open(situation, isAlone: isAlone) ?? false
    }

    /// Compares the storage with the log, and takes the step that follows.
    ///
    /// - Returns: false if this server sees an old copy.
    func look(at id: RepositoryID) async throws(VolumeError) -> Bool {
        while !occupied.insert(id).inserted {
            do { try await Task.sleep(for: .milliseconds(5)) } catch { throw VolumeError(.interrupted, "The task was cancelled.") }
        }
        defer { occupied.remove(id) }
        guard let situation = await situation(of: id) else { return true }
        duties[id]?.beginLook(at: clock.now().monotonic)
        let mount: UInt64 = try await storage.mount(of: situation.repository.place)
        duties[id]?.note(mount: mount, situation)
        let sight: MarkDuty.Sight = try await judge(situation)
        let now: AgentTime = clock.now()
        switch duties[id]?.step(after: sight, situation, at: now.monotonic, time: now.wall) {
        case .report(let report)?: await send(report, situation)
        case .write(let mark)?: await write(mark, situation)
        case nil: break
        }
        if case .old = sight { return false }
        return true
    }

    /// Unknown storage is no old copy while a guest's server writes marks, because the next one tells.
    private func judge(_ situation: MarkSituation) async throws(VolumeError) -> MarkDuty.Sight {
        let found: MarkDuty.Sight = try await search(situation.repository)
        let isTrusted: Bool = try await recognizer.trusts(situation, hasMark: found == .current)
        guard found == .current, !isTrusted, situation.session != nil else { return found }
        if situation.oldCopy == nil {
            guard !situation.isInUse, await witnesses(of: situation.repository.id).isEmpty else { return found }
        }
        return try await oldSight(of: situation.repository)
    }

    private func oldSight(of repository: Repository) async throws(VolumeError) -> MarkDuty.Sight {
        .old(writtenAt: try await storage.marks(in: repository.place).map(\.time).max())
    }

    private func search(_ repository: Repository) async throws(VolumeError) -> MarkDuty.Sight {
        guard let recorded = repository.mark else { return .current }
        // A read that meets a write can be torn, so one failure proves nothing.
        for _ in 0..<2 {
            let found: RepositoryMark? = try await storage.mark(of: recorded.server, in: repository.place)
            if recorded.isProven(by: found) { return .current }
        }
        return try await oldSight(of: repository)
    }

    /// Full storage takes no mark, and its guests must still start.
    private func write(_ mark: RepositoryMark, _ situation: MarkSituation) async {
        let id: RepositoryID = situation.repository.id
        let goesOn: Bool = duties[id]?.goesOn(after: mark, situation) ?? true
        do throws(VolumeError) {
            try await storage.write(mark, goesOn: goesOn, to: .first, in: situation.repository.place)
            // The first write may have waited for storage that was replaced meanwhile.
            if !situation.isAccepted, try await search(situation.repository) != .current { return }
            try await storage.write(mark, goesOn: goesOn, to: .second, in: situation.repository.place)
        } catch { return }
        if let report = duties[id]?.wrote(mark, situation, at: clock.now().monotonic) { await send(report, situation) }
    }

    /// The next look repeats a report that is lost or void.
    private func send(_ report: MarkReport, _ situation: MarkSituation) async {
        guard await pool.context().mastership.master != nil else { return }
        if case .renewed = report.finding, !situation.isAccepted, await !isSeconded(situation.repository) { return }
        let command: PoolCommand = .repository(.numbered(situation.repository.id), .marked(report))
        _ = await pool.write(command, principal: .server(server), reason: "", idempotency: nil, expected: nil)
    }

    private func isSeconded(_ repository: Repository) async -> Bool {
        let living: [ServerID] = await witnesses(of: repository.id).map(\.id)
        guard !living.isEmpty else { return true }
        let marks: [RepositoryMark]
        do throws(VolumeError) { marks = try await storage.marks(in: repository.place) } catch { return false }
        return duties[repository.id]?.isSeconded(by: marks.filter { living.contains($0.server) }, at: clock.now().monotonic) ?? false
    }

    func witnesses(of id: RepositoryID) async -> [Server] {
        let read: GatewayRead<[Server]> = await pool.read(.stale) { [server] state, _ in
            state.repositories[id].map { state.witnesses(of: $0, besides: server) } ?? []
        }
        guard case .value(let found, _) = read else { return [] }
        return found
    }

    /// Reads the state, and lets each duty follow it.
    private func situations() async -> [MarkSituation] {
        let read: GatewayRead<(LogIndex, [MarkSituation])> = await pool.read(.stale) { [server, run, known] state, _ in
            if let known, known.index == state.appliedIndex { return (known.index, known.situations) }
            return (state.appliedIndex, state.markSituations(on: server, in: run))
        }
        // Another call may have read a newer state meanwhile.
        guard case .value(let (index, situations), _) = read, index > known?.index ?? .zero else { return known?.situations ?? [] }
        known = (index: index, situations: situations)
        var kept: [RepositoryID: MarkDuty] = [:]
        for situation in situations {
            var duty: MarkDuty = duties[situation.repository.id] ?? MarkDuty()
            duty.follow(situation, at: clock.now().monotonic)
            kept[situation.repository.id] = duty
        }
        duties = kept
        return situations
    }
}
