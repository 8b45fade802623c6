import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("Work on the pool's storage, as one agent performs it")
struct StorageTests {
    private struct Begun {
        let attempt: StorageAttempt
        let operation: StorageOperation
    }

    private static let identity = UniqueIdentifier(high: 6, low: 6)
    private static let place = RepositoryPlace(kind: .folder, location: "/OVS", identity: identity)
    private static let seen = AgentScene.facts.seeing([
        RepositorySighting(identity: identity, capacity: Mebibytes(100_000), free: Mebibytes(50_000), canClone: true)
    ])

    /// Removes and returns the storage operations that wait to be performed.
    private static func take(_ scene: inout AgentScene) -> [Begun] {
        var taken: [Begun] = []
        scene.effects.removeAll { effect in
            guard case .performStorage(let attempt, let operation) = effect else { return false }
            taken.append(Begun(attempt: attempt, operation: operation))
            return true
        }
        return taken
    }

    private static func cancelled(_ scene: AgentScene) -> [StorageAttempt] {
        scene.effects.compactMap { if case .cancelStorage(let attempt) = $0 { attempt } else { nil } }
    }

    /// A serving agent that sees a repository.
    private static func scene(from serving: AgentScene? = nil) throws -> AgentScene {
        var scene: AgentScene = try serving ?? ReconciliationTests.serving()
        let name = try #require(RepositoryName("main"))
        _ = try scene.submit(.addRepository(RepositoryDefinition(name: name, place: place, server: nil)))
        let begun = try #require(take(&scene).first)
        #expect(begun.operation == .prepare(place))
        scene.step(.storageEnded(begun.attempt, .done(StorageFindings(identity: identity))))
        let isTold = scene.effects.contains { if case .repositoriesChanged(let places) = $0 { places == [place] } else { false } }
        #expect(isTold, "the runtime must look for the new repository")
        scene.step(.factsRead(seen))
        return scene
    }

    /// Requests a new volume, and returns the task.
    private static func create(
        _ name: String, _ kind: VolumeKind = .disk, _ origin: VolumeOrigin = .empty(Mebibytes(100)), in scene: inout AgentScene
    ) throws -> TaskID {
        let repository = try #require(RepositoryName("main"))
        let definition = VolumeDefinition(
            name: try #require(VolumeName(name)), kind: kind, repository: .named(repository), origin: origin)
        guard case .done(.task(let task)) = try scene.submit(.createVolume(definition)) else { throw AgentScene.NoAnswer() }
        return task
    }

    private static func volume(_ name: String, _ scene: AgentScene) throws -> Volume {
        let name = try #require(VolumeName(name))
        return try #require(scene.core.state.volumes.named(name))
    }

    @Test("a new disk is made at its path, and the result reaches the log")
    func makesDisk() throws {
        var scene = try Self.scene()
        let task = try Self.create("web", in: &scene)

        let begun = try #require(Self.take(&scene).first)
        #expect(begun.attempt == StorageAttempt(job: task, number: 1))
        let place = VolumePlace(repository: Self.place, file: "disks/web.img", label: try Self.volume("web", scene).label)
        #expect(begun.operation == .create(place, size: Mebibytes(100)))
        scene.step(.storageEnded(begun.attempt, .done(StorageFindings(size: Mebibytes(100)))))

        #expect(try Self.volume("web", scene).state == .ready)
        #expect(scene.core.state.tasks[task]?.state == .done)
        scene.elapse(.seconds(2))
        #expect(Self.take(&scene).isEmpty)
    }

    @Test("a copy is made from the path of its original")
    func copies() throws {
        var scene = try Self.scene()
        _ = try Self.create("web", in: &scene)
        scene.step(.storageEnded(try #require(Self.take(&scene).first).attempt, .done(StorageFindings(size: Mebibytes(100)))))
        let original = VolumePlace(try Self.volume("web", scene), in: Self.place)

        _ = try Self.create("copy", .disk, .copy(of: .named(try #require(VolumeName("web"))), size: Mebibytes(300)), in: &scene)

        let copy = VolumePlace(repository: Self.place, file: "disks/copy.img", label: try Self.volume("copy", scene).label)
        #expect(Self.take(&scene).map(\.operation) == [.copy(copy, from: original, size: Mebibytes(300))])
    }

    @Test("four operations run at once, and uploads do not count")
    func limitsOperations() throws {
        var scene = try Self.scene()
        for number in 1...6 { _ = try Self.create("disk\(number)", in: &scene) }
        let upload = try Self.create("cd", .iso, .upload(bytes: 1_000, nil), in: &scene)

        let first = Self.take(&scene)
        #expect(first.count == 5 && first.last?.attempt.job == upload)
        scene.step(.storageEnded(try #require(first.first).attempt, .done(StorageFindings(size: Mebibytes(100)))))

        #expect(Self.take(&scene).map(\.operation).count == 1)
    }

    @Test("operations that wait for silent storage leave their places to other storage")
    func passesSilentStorage() throws {
        var scene = try Self.scene()
        for number in 1...5 { _ = try Self.create("disk\(number)", in: &scene) }
        _ = Self.take(&scene)
        var facts = Self.seen
        facts.failedChecks = FailedChecks.none.adding(silent: [Self.identity])
        scene.step(.factsRead(facts))
        scene.elapse(.seconds(2))

        let other = RepositoryPlace(kind: .folder, location: "/srv/other", identity: UniqueIdentifier(high: 7, low: 7))
        let name = try #require(RepositoryName("other"))
        _ = try scene.submit(.addRepository(RepositoryDefinition(name: name, place: other, server: nil)))

        #expect(Self.take(&scene).map(\.operation) == [.prepare(other)])
    }

    @Test("operations under a copy limit have four places of their own")
    func passesLimitedStorage() throws {
        var serving: AgentScene = try AgentScene(disk: AgentScene().disk, run: 2, coder: AgentScene.Coding(newestFormat: 2))
        serving.elapse(.seconds(3))
        var scene = try Self.scene(from: serving)
        let main = try #require(RepositoryName("main"))
        let outcome = try scene.submit(.repository(.named(main), .limitCopies(mebibytesPerSecond: 1)))
        #expect(outcome == .done(.none))
        for number in 1...5 { _ = try Self.create("disk\(number)", in: &scene) }
        #expect(Self.take(&scene).count == 4)

        let other = RepositoryPlace(kind: .folder, location: "/srv/other", identity: UniqueIdentifier(high: 7, low: 7))
        let name = try #require(RepositoryName("other"))
        _ = try scene.submit(.addRepository(RepositoryDefinition(name: name, place: other, server: nil)))

        #expect(Self.take(&scene).map(\.operation) == [.prepare(other)])
    }

    @Test("a cancelled task cancels its operation, and ends when the draft is gone")
    func cancels() throws {
        var scene = try Self.scene()
        let task = try Self.create("web", in: &scene)
        let begun = try #require(Self.take(&scene).first)

        _ = try scene.submit(.cancelTask(task))
        scene.elapse(.seconds(1))
        #expect(Self.cancelled(scene) == [begun.attempt])
        #expect(scene.core.state.tasks[task]?.state == .running)
        scene.step(.storageEnded(begun.attempt, .cancelled))

        #expect(scene.core.state.tasks[task]?.state == .cancelled)
        #expect(scene.core.state.volumes.isEmpty)
    }

    @Test("the next run repeats an unfinished operation as the next attempt, also a cancelled one, which only removes its draft")
    func repeats() throws {
        var scene = try Self.scene()
        let task = try Self.create("web", in: &scene)
        let second = try Self.create("mail", in: &scene)
        _ = try scene.submit(.cancelTask(second))

        var next = try AgentScene(disk: scene.disk, run: 2)
        next.answerListings()
        next.step(.factsRead(Self.seen))
        next.elapse(.seconds(2))

        let attempts = [StorageAttempt(job: task, number: 2), StorageAttempt(job: second, number: 2)]
        #expect(Self.take(&next).map(\.attempt) == attempts)
        #expect(Self.cancelled(next) == [attempts[1]])
    }

    @Test("an agent that stops cancels its operations first, and releases its session when they have ended")
    func stops() throws {
        var scene = try Self.scene()
        let task = try Self.create("web", in: &scene)
        let begun = try #require(Self.take(&scene).first)

        scene.step(.stop)
        scene.elapse(.seconds(1))
        let isOpen = scene.core.state.servers[ServerID(1)]?.isSessionOpen
        scene.step(.storageEnded(begun.attempt, .cancelled))
        scene.elapse(.seconds(1))

        #expect(Self.cancelled(scene) == [begun.attempt])
        #expect(isOpen == true)
        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == false)
        let job = try #require(scene.core.state.storageJobs[task], "the task goes on after the stop")
        #expect(job.server == nil && !job.isCancelled)
    }

    @Test("an operation that does not end cannot keep the agent from stopping, and the session then stays open")
    func stopsWithoutEnd() throws {
        var scene = try Self.scene()
        _ = try Self.create("web", in: &scene)

        scene.step(.stop)
        scene.elapse(.seconds(7))

        let isStopped = scene.effects.contains { if case .stopped = $0 { true } else { false } }
        #expect(isStopped)
        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == true, "nobody knows whether the server still writes")
    }

    @Test("the master knows the progress of a storage task")
    func reportsProgress() throws {
        var scene = try Self.scene()
        let task = try Self.create("cd", .iso, .upload(bytes: 1_000, nil), in: &scene)
        let begun = try #require(Self.take(&scene).first)

        scene.step(.storageProgressed(begun.attempt, permille: 420))
        scene.elapse(.seconds(2))
        scene.step(.readProgress(ClientRequestID(500)))

        let told = scene.effects.compactMap { if case .answerProgress(_, let tasks) = $0 { tasks } else { nil } }.last
        #expect(told?.map(\.task) == [task])
        #expect(told?.first?.phase == .receiving && told?.first?.permille == 420)
    }

    @Test("an upload whose client sends nothing is shown as interrupted, until more bytes arrive")
    func showsInterruptedUploads() throws {
        var scene = try Self.scene()
        _ = try Self.create("cd", .iso, .upload(bytes: 1_000, nil), in: &scene)
        let begun = try #require(Self.take(&scene).first)
        func phase() -> TaskPhase? {
            scene.elapse(.seconds(2))
            scene.step(.readProgress(ClientRequestID(500)))
            return scene.effects.compactMap { if case .answerProgress(_, let tasks) = $0 { tasks } else { nil } }.last?.first?.phase
        }

        scene.elapse(.seconds(20))
        let before = phase()
        scene.step(.storageProgressed(begun.attempt, permille: 420))

        #expect(before == .uploadPaused)
        #expect(phase() == .receiving)
    }

    @Test("one user gets half of the places, and all users together leave one for managers")
    func sharesPlaces() throws {
        var scene = try Self.scene()
        let repository = try #require(RepositoryName("main"))
        var begun: [Int] = []
        for name in ["sara", "leo"] {
            guard
                case .done(.account(let id)) = try scene.submit(
                    .createAccount(AccountDefinition(name: name, role: .user, token: try AgentScene.digest(UInt8(40 + name.count)))))
            else { throw AgentScene.NoAnswer() }
            for number in 0..<4 {
                let disk = VolumeDefinition(
                    name: try #require(VolumeName("\(name)\(number)")), kind: .disk, repository: .named(repository),
                    origin: .empty(Mebibytes(1)))
                _ = try scene.submit(.createVolume(disk), by: .operator(name: name, account: id, token: nil))
            }
            begun.append(Self.take(&scene).count)
        }
        _ = try Self.create("urgent", in: &scene)

        #expect(begun == [2, 1] && Self.take(&scene).count == 1)
    }
}
