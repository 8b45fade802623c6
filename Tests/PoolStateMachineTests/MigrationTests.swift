import Placement
import PoolMessages
import PoolModel
import PoolStateMachine
import Testing

@Suite("Migration: handed over or given up, whichever is committed first")
struct MigrationTests {
    /// A machine that runs on `beta`, in a pool of three servers.
    private struct Moving {
        var scene: PoolScene
        let id: VirtualMachineID
        var task = TaskID(0)

        init(isBegun: Bool = true, bandwidth: Int? = nil) throws {
            scene = try PoolScene(servers: 3)
            id = try scene.runMachine(on: PoolScene.two)
            scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
            if isBegun { task = try begin(MigrationRequest(target: PoolScene.three, bandwidth: bandwidth)) }
        }

        var machine: VirtualMachine { get throws { try #require(scene.state.machines[id]) } }
        func reserved(_ server: ServerID) -> Mebibytes { scene.state.reservations(on: server).memory }
        func ended(_ task: TaskID) -> PoolTaskState? { scene.state.tasks[task]?.state }

        mutating func begin(_ wish: MigrationRequest) throws -> TaskID {
            let outcome = scene.apply(.migrateMachine(id, wish))
            guard case .done(.task(let task)) = outcome else { throw SceneError(outcome: outcome) }
            return task
        }

        /// A report of the target, in its current session.
        @discardableResult
        mutating func report(_ word: MigrationReport, by server: ServerID = PoolScene.three, epoch: UInt64 = 2) -> CommandOutcome {
            let session = scene.state.servers[server]?.session ?? .none
            return scene.apply(
                .migrationReported(id, server: server, session: session, epoch: PlacementEpoch(epoch), word), by: .server(server))
        }

        @discardableResult
        mutating func clear(_ epoch: UInt64, on server: ServerID) -> CommandOutcome {
            let session = scene.state.servers[server]?.session ?? .none
            return scene.apply(
                .leftoverGone(id, server: server, session: session, epoch: PlacementEpoch(epoch)), by: .server(server))
        }
    }

    @Test("resources are reserved on both servers until the source has deleted its leftover; the machine gets the next epoch")
    func handsOver() throws {
        var pool = try Moving(bandwidth: 50)
        let asked = try pool.machine
        #expect(asked.status == .migrating && asked.placement?.server == PoolScene.two && asked.placement?.epoch == PlacementEpoch(1))
        #expect(
            asked.migration?.target == PoolScene.three && asked.migration?.epoch == PlacementEpoch(2) && asked.migration?.bandwidth == 50)
        #expect(pool.reserved(PoolScene.two) == Mebibytes(1_000) && pool.reserved(PoolScene.three) == Mebibytes(1_000))

        #expect(pool.report(.received) == .done(.none))
        let handed = try pool.machine
        #expect(handed.placement?.server == PoolScene.three && handed.placement?.epoch == PlacementEpoch(2))
        #expect(handed.placement?.isStarted == false && handed.migration == nil && handed.status == .migrating)
        #expect(handed.leftovers == [MachineLeftover(server: PoolScene.two, epoch: PlacementEpoch(1), memory: Mebibytes(1_000))])
        #expect(pool.reserved(PoolScene.two) == Mebibytes(1_000) && pool.ended(pool.task) == .running)

        pool.scene.observe(pool.id, .running)
        #expect(try pool.machine.status == .running && pool.ended(pool.task) == .done)
        #expect(pool.clear(1, on: PoolScene.two) == .done(.none))
        #expect(try pool.machine.leftovers.isEmpty)
        #expect(pool.reserved(PoolScene.two) == .zero && pool.reserved(PoolScene.three) == Mebibytes(1_000))
        #expect(pool.scene.state.inconsistency == nil)
        let event = pool.scene.state.events.events.first { $0.kind == PoolEventKind.machineMigrated.rawValue }
        #expect(event?.principal == PoolScene.root, "the event names the account that asked, not the server that reported")
    }

    @Test("the pause is in the task and in the machine's cause")
    func showsPause() throws {
        var pool = try Moving()
        pool.report(.received)

        pool.scene.observe(pool.id, .arrived(GuestPause(.milliseconds(240))))

        let cause: Message = .guestArrived(server: "gamma", pauseMilliseconds: 240, slowedMilliseconds: 0, slowedToPercent: 100)
        let machine: VirtualMachine = try pool.machine
        #expect(pool.ended(pool.task) == .done && pool.scene.state.tasks[pool.task]?.cause == cause)
        #expect(machine.status == .running && machine.cause == cause)
        #expect(cause.words == "The guest runs on server gamma now. The migration paused it for 240 ms.")
    }

    @Test("a limit for the pause must be in its range, and needs a live migration and format 2")
    func reviewsPauseLimit() throws {
        var pool = try Moving(isBegun: false)
        var wish: MigrationRequest = MigrationRequest(target: PoolScene.three)

        wish.pauseLimit = .requested(milliseconds: 99)
        expectRefused(pool.scene.apply(.migrateMachine(pool.id, wish)), .invalidValue)
        wish.pauseLimit = .requested(milliseconds: 100)
        expectRefused(pool.scene.apply(.migrateMachine(pool.id, wish)), .machineStateForbids)

        #expect(PoolCommand.migrateMachine(pool.id, wish).minimumFormat == 2)
    }

    @Test("the first committed end counts, and a later report is refused")
    func firstWordCounts() throws {
        var handed = try Moving()
        handed.report(.received)
        expectRefused(handed.report(.failed(cause: .foreign("Late."))), .staleObservation)
        expectRefused(
            handed.scene.observe(handed.id, .failed(handed.task, cause: .foreign("Late.")), by: PoolScene.two, epoch: PlacementEpoch(1)),
            .staleObservation)
        expectRefused(handed.scene.apply(.cancelTask(handed.task)), .taskNotCancellable)
        #expect(try handed.machine.placement?.server == PoolScene.three)

        var given = try Moving()
        given.scene.observe(given.id, .failed(given.task, cause: .foreign("The connection broke.")))
        expectRefused(given.report(.received), .staleObservation)
        let machine = try given.machine
        #expect(machine.placement?.server == PoolScene.two && machine.migration == nil && given.ended(given.task) == .failed)
        #expect(machine.leftovers == [MachineLeftover(server: PoolScene.three, epoch: PlacementEpoch(2), memory: Mebibytes(1_000))])
        // The source reports when the guest runs again.
        #expect(machine.status == .migrating)
        given.scene.observe(given.id, .running)
        #expect(try given.machine.status == .running)
    }

    /// The ways to end an attempt, in addition to a report of the source.
    enum Ending: CaseIterable {
        case word, cancelled, stopped, guestEnded, sourceStartedAnew, targetStartedAnew, targetBooted, targetReleased, sourceReleased
        case targetLost
    }

    @Test("an attempt is given up if either server drops out; its epoch is never used again", arguments: Ending.allCases)
    func givesUp(ending: Ending) throws {
        var pool = try Moving()
        switch ending {
        case .word: pool.report(.failed(cause: .foreign("There is no memory.")))
        case .cancelled: pool.scene.apply(.cancelTask(pool.task))
        case .stopped: pool.scene.apply(.stopMachine(pool.id, force: false))
        case .guestEnded: pool.scene.observe(pool.id, .ended(.poweredOffItself, isTooSoon: false))
        case .sourceStartedAnew: pool.scene.open(PoolScene.two)
        case .targetStartedAnew: pool.scene.open(PoolScene.three)
        case .targetBooted: pool.scene.open(PoolScene.three, boot: 2)
        case .sourceReleased:
            let session = pool.scene.state.servers[PoolScene.two]?.session ?? .none
            pool.scene.apply(.released(server: PoolScene.two, session: session), by: .server(PoolScene.two))
        case .targetReleased:
            let session = pool.scene.state.servers[PoolScene.three]?.session ?? .none
            pool.scene.apply(.released(server: PoolScene.three, session: session), by: .server(PoolScene.three))
        case .targetLost: pool.scene.reach(PoolScene.three, false)
        }
        let machine = try pool.machine
        #expect(machine.migration == nil && machine.placement?.server == PoolScene.two && machine.placement?.epoch == PlacementEpoch(1))
        #expect(pool.ended(pool.task) == (ending == .cancelled || ending == .stopped ? .cancelled : .failed))
        // After a new boot the target has no copy.
        #expect(machine.leftovers.count == (ending == .targetBooted ? 0 : 1))
        #expect(pool.reserved(PoolScene.three) == (ending == .targetBooted ? .zero : Mebibytes(1_000)))
        #expect(pool.scene.state.inconsistency == nil)
        if case .done = pool.report(.received) { Issue.record("It was handed over all the same.") }

        pool.scene.open(PoolScene.two)
        pool.scene.open(PoolScene.three)
        pool.scene.observe(pool.id, .running)
        let isEnding = ending == .stopped || ending == .guestEnded
        try #require(try pool.machine.status == (isEnding ? .shuttingDown : .running))
        // A machine that shuts down cannot migrate again.
        guard !isEnding else { return }
        _ = try pool.begin(MigrationRequest(target: PoolScene.three))
        #expect(try pool.machine.migration?.epoch == PlacementEpoch(3))
    }

    @Test("the loss of the source does not end the attempt, because the target may have the whole guest")
    func survivesLossOfSource() throws {
        var pool = try Moving()
        pool.scene.reach(PoolScene.two, false)
        #expect(try pool.machine.status == .unknown)

        #expect(pool.report(.received) == .done(.none))
        pool.scene.observe(pool.id, .running)
        #expect(try pool.machine.status == .running && pool.machine.placement?.server == PoolScene.three)
    }

    @Test("if the source reboots during the transfer, the machine is powered off with the reason")
    func sourceIsBooted() throws {
        var pool = try Moving()
        pool.scene.open(PoolScene.two, boot: 2)
        let machine = try pool.machine
        #expect(machine.status == .poweredOff && machine.placement == nil && machine.migration == nil && pool.ended(pool.task) == .failed)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("if the target's agent dies between the handover and the resume, the machine starts cold and says so")
    func targetDiesAfterwards() throws {
        var pool = try Moving()
        pool.report(.received)
        pool.scene.open(PoolScene.three)
        pool.scene.observe(pool.id, .stopped(.startInterrupted, cause: MachineStopReason.startInterrupted.message))
        let machine = try pool.machine
        #expect(machine.placement?.server == PoolScene.three && machine.placement?.epoch == PlacementEpoch(3))
        #expect(machine.status == .rebooting && pool.ended(pool.task) == .failed)
    }

    @Test("every server has a verdict, and the requested target gives its reason")
    func isRefused() throws {
        var pool = try Moving(isBegun: false)
        func outlook(_ target: ServerID?) throws -> MigrationOutlook {
            try #require(pool.scene.state.migrationOutlook(of: try pool.machine, to: target))
        }
        func hindrance(_ server: ServerID) throws -> PlacementRefusalType? {
            let verdict = try outlook(nil).decision.verdicts.first { $0.server == server }
            guard case .refused(let refusal)? = verdict?.finding else { return nil }
            return refusal.type
        }
        #expect(try outlook(nil).decision.chosen == PoolScene.one && outlook(PoolScene.three).decision.chosen == PoolScene.three)
        #expect(try hindrance(PoolScene.two) == .runsThere && outlook(PoolScene.two).decision.chosen == nil)
        #expect(try !outlook(nil).isLive)

        pool.scene.open(PoolScene.three, facts: PoolScene.facts(root: false))
        #expect(try hindrance(PoolScene.three) == .storageNotShared)
        let refused = pool.scene.apply(.migrateMachine(pool.id, MigrationRequest(target: PoolScene.three)))
        expectRefused(refused, .noServerFits)
        pool.scene.open(PoolScene.three, facts: PoolScene.facts(total: 2_900))
        #expect(try hindrance(PoolScene.three) == .notEnoughMemory)
        expectRefused(pool.scene.apply(.migrateMachine(pool.id, MigrationRequest(bandwidth: 0))), .invalidValue)
        expectRefused(pool.scene.apply(.migrateMachine(pool.id, MigrationRequest(target: ServerID(9)))), .serverNotFound)

        pool.scene.apply(.maintenance(server: PoolScene.one, isOn: true))
        expectRefused(pool.scene.apply(.migrateMachine(pool.id, MigrationRequest())), .noServerFits)
        #expect(try pool.machine.status == .running && pool.machine.epoch == PlacementEpoch(1))
    }

    @Test(
        "a guest migrates only to the same version of Xen or a newer one",
        arguments: [("4.17.5", true), ("4.16.9", false), ("4.20.0", true), ("5.1", true)])
    func looksAtVersions(version: String, fits: Bool) throws {
        var pool = try Moving(isBegun: false)
        func facts(_ version: String) -> ServerFacts {
            let facts = PoolScene.facts()
            return ServerFacts(
                totalMemory: facts.totalMemory, reservedMemory: facts.reservedMemory, processors: facts.processors, cards: facts.cards,
                bridges: facts.bridges, storageRoots: facts.storageRoots, domainTypes: facts.domainTypes, hypervisor: version)
        }
        pool.scene.open(PoolScene.two, facts: facts("4.17.2"))
        pool.scene.open(PoolScene.three, facts: facts(version))
        let chosen = try pool.scene.state.migrationOutlook(of: pool.machine, to: PoolScene.three)?.decision.chosen
        #expect((chosen != nil) == fits)
    }

    @Test("a server in a migration is not removed, and a machine with a leftover is not deleted")
    func keepsWhatIsLeft() throws {
        var pool = try Moving()
        expectRefused(pool.scene.apply(.removeServer(PoolScene.three)), .serverInUse)
        pool.report(.failed(cause: .foreign("No.")))
        expectRefused(pool.scene.apply(.removeServer(PoolScene.three)), .serverInUse)
        pool.scene.apply(.stopMachine(pool.id, force: true))
        pool.scene.observe(pool.id, .stopped(.requested, cause: .foreign("The virtual machine was stopped as requested.")))
        expectRefused(pool.scene.apply(.deleteMachine(pool.id)), .machineStateForbids)
        expectRefused(pool.clear(1, on: PoolScene.three), .staleObservation)
        #expect(pool.clear(2, on: PoolScene.three) == .done(.none))
        #expect(pool.scene.apply(.deleteMachine(pool.id)) == .done(.none))
        #expect(pool.scene.apply(.removeServer(PoolScene.three)) == .done(.none))
    }

    @Test("an unmanaged domain prevents the handover: the guest resumes at the source")
    func isSeenMeanwhile() throws {
        var pool = try Moving()
        pool.scene.see([UnmanagedDomain(machine: pool.id, domain: 9)], by: PoolScene.one)
        pool.report(.received)
        let machine = try pool.machine
        #expect(machine.placement?.server == PoolScene.two && machine.migration == nil && pool.ended(pool.task) == .failed)
        #expect(pool.scene.state.tasks[pool.task]?.cause.includes(.unmanagedInstance(domain: 9, server: "alpha")) == true)
    }

    @Test("anti-affinity counts an incoming machine: another member neither migrates there nor starts there")
    func keepsApartFromTheComing() throws {
        var pool = try Moving()
        let other = try pool.scene.createMachine("other")
        let name = try pool.machine.name.text
        try pool.scene.createRule(PoolScene.rule(machines: [name, "other"]))
        pool.scene.apply(.changeMachine(other, MachineChange(preferredServers: [.numbered(PoolScene.three)])))
        expectRefused(pool.scene.apply(.startMachine(other)), .noServerFits)
        pool.scene.apply(.changeMachine(other, MachineChange(preferredServers: [.numbered(PoolScene.one)])))
        try pool.scene.start(other)
        pool.scene.observe(other, .running)
        expectRefused(pool.scene.apply(.migrateMachine(other, MigrationRequest(target: PoolScene.three))), .noServerFits)
        pool.report(.failed(cause: .foreign("The connection was lost.")))
        pool.scene.apply(.changeMachine(other, MachineChange(preferredServers: [])))
        guard case .done(.task) = pool.scene.apply(.migrateMachine(other, MigrationRequest(target: PoolScene.three))) else {
            Issue.record("What nothing hinders any more was refused.")
            return
        }
    }

    @Test(
        "a hard rule that would be broken now prevents the handover: the guest resumes at the source",
        arguments: RuleKind.allCases)
    func keepsRulesToTheEnd(_ kind: RuleKind) throws {
        var pool = try Moving()
        _ = try pool.scene.runMachine("other", on: kind == .affinity ? PoolScene.one : PoolScene.three)
        try pool.scene.createRule(PoolScene.rule("pair", kind, machines: [try pool.machine.name.text, "other"]))
        pool.report(.received)
        let machine = try pool.machine
        #expect(machine.placement?.server == PoolScene.two && machine.migration == nil && pool.ended(pool.task) == .failed)
        let cause = try #require(pool.scene.state.tasks[pool.task]?.cause)
        #expect(cause.includes(.isForbiddenByRule(kind: kind)))
    }

    @Test("a dead server with a leftover can be removed, and the leftover is dropped")
    func forgetsTheDead() throws {
        var pool = try Moving()
        pool.report(.received)
        pool.scene.observe(pool.id, .running)
        expectRefused(pool.scene.apply(.removeServer(PoolScene.two)), .serverInUse)
        pool.scene.reach(PoolScene.two, false)
        #expect(pool.scene.apply(.removeServer(PoolScene.two)) == .done(.none))
        #expect(try pool.machine.leftovers.isEmpty && pool.scene.state.inconsistency == nil)
    }

    @Test("a machine is not sent while its size changes, even if a pause has replaced the resize")
    func waitsForItsSize() throws {
        var pool = try Moving(isBegun: false)
        pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(900))))
        pool.scene.apply(.pauseMachine(pool.id))
        pool.scene.observe(pool.id, .paused)
        pool.scene.apply(.unpauseMachine(pool.id))
        pool.scene.observe(pool.id, .running)
        try #require(try pool.machine.placement?.formerSize != nil)
        expectRefused(pool.scene.apply(.migrateMachine(pool.id, MigrationRequest())), .machineStateForbids)
    }

    @Test("reports of another server or of a former session are refused")
    func hearsItsTargetOnly() throws {
        var pool = try Moving()
        expectRefused(pool.report(.received, by: PoolScene.one), .staleObservation)
        expectRefused(pool.report(.received, epoch: 1), .staleObservation)
        let old = pool.scene.state.servers[PoolScene.three]?.session ?? .none
        pool.scene.open(PoolScene.three)
        let late = pool.scene.apply(
            .migrationReported(pool.id, server: PoolScene.three, session: old, epoch: PlacementEpoch(2), .received),
            by: .server(PoolScene.three))
        expectRefused(late, .staleSession)
        #expect(try pool.machine.placement?.server == PoolScene.two)
    }
}
