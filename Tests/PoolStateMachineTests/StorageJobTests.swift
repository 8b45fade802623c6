import PoolModel
import PoolStateMachine
import Testing

@Suite("Storage jobs and their servers")
struct StorageJobTests {
    private static let one = PoolScene.one
    private static let two = PoolScene.two
    private static let three = PoolScene.three

    private func begin(_ name: String, in pool: inout StorageScene) throws -> TaskID {
        try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume(name))))
    }

    private func job(_ task: TaskID, in pool: StorageScene) throws -> StorageJob { try #require(pool.scene.state.storageJobs[task]) }

    // MARK: Choice

    @Test("a job goes to the server with the fewest jobs, then to the lowest number, among those that see the repository")
    func choosesServers() throws {
        var pool = try StorageScene(servers: 3, seenBy: [Self.two, Self.three])

        let servers = try (1...4).map { number in try job(try begin("v\(number)", in: &pool), in: pool).server }

        #expect(servers == [Self.two, Self.three, Self.two, Self.three])
        #expect(pool.scene.state.storageJobs(on: Self.two).map(\.attempt) == [1, 1])
        #expect(pool.scene.state.storageJobs(on: Self.one).isEmpty)
    }

    @Test("an upload goes to the server that received the command, if that one sees the repository")
    func choosesServersOfUploads() throws {
        var pool = try StorageScene(servers: 3, seenBy: [Self.one, Self.two])
        func begin(_ name: String, _ origin: VolumeOrigin, at server: ServerID, _ sequence: UInt64) throws -> ServerID? {
            let request = RequestIdentity(member: server, session: SessionNumber(1), sequence: sequence, firstOutstanding: 1)
            let outcome = pool.scene.apply(.createVolume(try StorageScene.volume(name, origin)), request: request)
            return try job(try pool.scene.task(outcome), in: pool).server
        }

        #expect(try begin("a", .upload(bytes: 9, nil), at: Self.two, 1) == Self.two)
        #expect(try begin("b", .upload(bytes: 9, nil), at: Self.two, 2) == Self.two)
        #expect(try begin("c", .upload(bytes: 9, nil), at: Self.three, 1) == Self.one)
        #expect(try begin("d", .empty(Mebibytes(1)), at: Self.two, 3) == Self.one)
    }

    @Test("a repository is prepared by the named server, or by one that has mounted the folder")
    func choosesServerOfPreparation() throws {
        var scene = try PoolScene(servers: 2)
        let facts = ServerFacts(
            totalMemory: Mebibytes(10_000), reservedMemory: Mebibytes(2_000), processors: 16, cards: [], bridges: [],
            storageRoots: [StorageRoot(path: "/data", isShared: false, capacity: Mebibytes(1))], domainTypes: [.pv], hypervisor: "simulated"
        )
        scene.apply(.serverFacts(server: Self.two, session: SessionNumber(1), facts), by: .server(Self.two))

        let named = try scene.task(scene.apply(.addRepository(try StorageScene.repository("a", at: "/a", identity: 1, server: Self.two))))
        let mounted = try scene.task(scene.apply(.addRepository(try StorageScene.repository("b", at: "/data/b", identity: 2))))
        let anywhere = try scene.task(scene.apply(.addRepository(try StorageScene.repository("c", at: "/c", identity: 3))))

        #expect([named, mounted, anywhere].map { scene.state.storageJobs[$0]?.server } == [Self.two, Self.two, Self.one])
    }

    @Test("without a server the task waits and says why, until a server can do it")
    func waits() throws {
        var pool = try StorageScene(servers: 2, seenBy: [Self.two])
        pool.scene.apply(.maintenance(server: Self.two, isOn: true))

        let task = try begin("data", in: &pool)
        let waiting = try pool.task(task)
        pool.scene.apply(.maintenance(server: Self.two, isOn: false))

        #expect(waiting.state == .waiting && waiting.cause.includes(.storageServerInMaintenance(server: "beta")))
        #expect(try job(task, in: pool).server == Self.two && job(task, in: pool).attempt == 1)
        let disk = Message.namedVolume(kind: VolumeKind.disk, volume: "data")
        #expect(
            try pool.task(task).state == .running && pool.task(task).cause == .serverWorksOn(server: "beta", work: "create", object: disk))
    }

    @Test("a task names the repository that no server sees")
    func waitsForRepository() throws {
        var pool = try StorageScene(seenBy: [])

        let task = try begin("data", in: &pool)

        let waiting = try pool.task(task)
        #expect(waiting.cause.includes(.waitingForRepositoryAccess(repositories: ["main"])))
    }

    @Test("a job also begins when a server reports the repository, opens a session or is reachable again")
    func beginsLater() throws {
        for event in 0..<3 {
            var pool = try StorageScene(seenBy: event == 0 ? [] : nil)
            if event == 1 { pool.scene.apply(.released(server: Self.one, session: SessionNumber(1)), by: .server(Self.one)) }
            if event == 2 { pool.scene.reach(Self.one, false) }
            let facts = pool.scene.state.servers[Self.one]?.facts ?? PoolScene.facts()
            let task = try begin("data", in: &pool)
            let before = try job(task, in: pool)

            switch event {
            case 0: pool.see(by: Self.one)
            case 1: pool.scene.open(Self.one, facts: facts)
            default: pool.scene.reach(Self.one, true)
            }

            #expect(before.server == nil && before.attempt == 0)
            #expect(try job(task, in: pool).server == Self.one, "event \(event)")
            #expect(pool.scene.state.inconsistency == nil)
        }
    }

    // MARK: Lost servers

    @Test("an unreachable server keeps its job, because it may still work on the files, and the task says how it goes on")
    func stays() throws {
        var pool = try StorageScene(servers: 2)
        let task = try begin("data", in: &pool)
        let before = try job(task, in: pool)

        pool.scene.reach(Self.one, false)
        let (silent, kept) = (try pool.task(task), try job(task, in: pool))
        pool.scene.reach(Self.one, true)
        let heard = try pool.task(task)
        let done = pool.scene.report(task, .done(StorageFindings()), by: Self.one, attempt: 1)

        #expect(kept == before && silent.state == .running && silent.cause.includes(.startAgentOrDeclareDead(server: "alpha")))
        #expect(heard.cause.includes(.serverWorksOn(server: "alpha", work: "create")) && heard.cause.includes(.namedVolume(volume: "data")))
        #expect(try done == .done(.none) && pool.volume("data").state == .ready)
    }

    @Test("another server continues the job of a dead one as the next attempt, and a late report changes nothing")
    func moves() throws {
        var pool = try StorageScene(servers: 2)
        let task = try begin("data", in: &pool)

        pool.scene.reach(Self.one, false)
        pool.scene.apply(.declareDead(server: Self.one, session: SessionNumber(1)))
        let moved = try job(task, in: pool)
        let late = pool.scene.report(task, .done(StorageFindings()), by: Self.one, attempt: 1)
        let stillMaking = try pool.volume("data").state == .making(task)
        let done = pool.scene.report(task, .done(StorageFindings()))

        #expect(moved.server == Self.two && moved.attempt == 2)
        expectRefused(late, .staleSession)
        #expect(stillMaking && done == .done(.none))
        #expect(try pool.volume("data").state == .ready)
    }

    @Test("after a restart of its agent, the same server continues as the next attempt, even if another one has less to do")
    func continues() throws {
        var pool = try StorageScene(servers: 2)
        let tasks = try (1...3).map { number in try begin("v\(number)", in: &pool) }
        let facts = try #require(pool.scene.state.servers[Self.one]?.facts)

        pool.scene.open(Self.one, facts: facts)

        let jobs = try tasks.map { try job($0, in: pool) }
        #expect(jobs.map(\.server) == [Self.one, Self.two, Self.one] && jobs.map(\.attempt) == [2, 1, 2])
    }

    @Test("a server that gives up a job by itself does not cancel it")
    func repeats() throws {
        var pool = try StorageScene()
        let task = try begin("data", in: &pool)

        pool.scene.report(task, .cancelled)

        #expect(try job(task, in: pool).attempt == 2 && pool.volume("data").state == .making(task))
    }

    @Test("a server that works on storage is not removed; after its agent has stopped, its jobs move or end")
    func leavesRemovedServers() throws {
        var pool = try StorageScene(servers: 2)
        let definition = try StorageScene.repository("local", at: "/local", server: Self.two)
        let preparation = try pool.scene.task(pool.scene.apply(.addRepository(definition)))
        let others = try (1...3).map { number in try begin("v\(number)", in: &pool) }
        let before = try others.map { try job($0, in: pool).server }

        expectRefused(pool.scene.apply(.removeServer(Self.two)), .serverInUse)
        pool.scene.apply(.released(server: Self.two, session: SessionNumber(1)), by: .server(Self.two))
        pool.scene.apply(.removeServer(Self.two))

        #expect(try pool.task(preparation).state == .failed && pool.task(preparation).cause.includes(.serverRemovedBeforePreparing))
        #expect(before == [Self.one, Self.one, Self.two])
        #expect(try others.map { try job($0, in: pool).server } == [Self.one, Self.one, Self.one])
        #expect(pool.scene.state.repositories.count == 1 && pool.scene.state.inconsistency == nil)
    }

    // MARK: Cancelling

    @Test("a job without an attempt ends at once when it is cancelled, and its volume is gone")
    func cancelsWaitingJobs() throws {
        var pool = try StorageScene(seenBy: [])
        let task = try begin("data", in: &pool)

        #expect(pool.scene.apply(.cancelTask(task)) == .done(.none))

        #expect(try pool.task(task).state == .cancelled && pool.scene.state.volumes.isEmpty)
        expectRefused(pool.scene.apply(.cancelTask(task)), .taskNotCancellable)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test(
        "a cancelled job ends when its server has removed the draft; work that was complete before stays",
        arguments: [(StorageOperationResult.cancelled, PoolTaskState.cancelled), (.done(StorageFindings()), .done)])
    func cancels(result: StorageOperationResult, state: PoolTaskState) throws {
        var pool = try StorageScene()
        let task = try begin("data", in: &pool)

        pool.scene.apply(.cancelTask(task))
        let cancelled = try job(task, in: pool)
        pool.scene.report(task, result)

        #expect(cancelled.isCancelled && cancelled.server == Self.one && cancelled.attempt == 1)
        #expect(try pool.task(task).state == state)
        #expect(pool.scene.state.volumes.count == (state == .done ? 1 : 0) && pool.scene.state.inconsistency == nil)
    }

    @Test("a deletion cannot be cancelled")
    func finishesDeletions() throws {
        var pool = try StorageScene()
        try pool.makeVolume("data")
        let task = try pool.scene.task(pool.scene.apply(.volume(try StorageScene.reference("data"), .delete)))

        expectRefused(pool.scene.apply(.cancelTask(task)), .taskNotCancellable)
        pool.scene.report(task, .failed(cause: .foreign("The storage does not answer. Try again later.")))

        #expect(try pool.volume("data").state == .failed(cause: .foreign("The storage does not answer. Try again later.")))
        _ = try pool.scene.task(pool.scene.apply(.volume(try StorageScene.reference("data"), .delete)))
    }
}
