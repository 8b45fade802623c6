import Placement
import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("Old copies of a repository (hazard B23)")
struct OldCopyTests {
    /// Three servers see `main`. `web` runs on the first one, which has recorded a mark.
    private struct Site {
        var scene: PoolScene
        let web: VirtualMachineID

        private let added: Repository

        var main: Repository { scene.state.repositories[added.id] ?? added }

        init() throws {
            var scene = try PoolScene.protected()
            web = try Self.run("web", on: PoolScene.one, in: &scene)
            added = try #require(scene.state.repositories.values.first)
            self.scene = scene
            renew(on: PoolScene.one)
        }

        static func run(_ name: String, on server: ServerID, in scene: inout PoolScene) throws -> VirtualMachineID {
            let outcome = scene.apply(.createMachine(try StorageScene.machine(name, new: [try StorageScene.volume("\(name)-disk")])))
            guard case .done(.machine(let machine)) = outcome else { throw SceneError(outcome: outcome) }
            while let job = scene.state.storageJobs.keys.min() { scene.report(job, .done(StorageFindings())) }
            scene.apply(.changeMachine(machine, MachineChange(preferredServers: [.numbered(server)])))
            try scene.start(machine)
            scene.observe(machine, .running)
            scene.apply(.changeMachine(machine, MachineChange(preferredServers: [])))
            return machine
        }

        @discardableResult
        mutating func report(_ finding: MarkReport.Finding, on server: ServerID) -> CommandOutcome {
            let report = MarkReport(server: server, session: scene.session(of: server), recorded: main.mark, finding)
            return scene.apply(.repository(.numbered(main.id), .marked(report)), by: .server(server))
        }

        mutating func renew(on server: ServerID) {
            report(.renewed(RepositoryMark(server: server, serial: 1, index: scene.state.appliedIndex, time: .zero)), on: server)
        }

        mutating func accept(on server: ServerID? = nil) -> String? {
            let outcome = scene.apply(.repository(.numbered(main.id), .accept(server.map { .numbered($0) })))
            return if case .refused(let refusal) = outcome { refusal.message.code } else { nil }
        }

        func refusal(of machine: VirtualMachineID, on server: ServerID) throws -> PlacementRefusalType? {
            let verdicts = scene.state.placer.decidePlacement(for: try #require(scene.state.machines[machine])).verdicts
            return if case .refused(let refusal)? = verdicts.first(where: { $0.server == server })?.finding { refusal.type } else { nil }
        }

        var alerts: [String] {
            AlertCauses(scene.state, at: scene.state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: PoolTime(milliseconds: 1 << 50))
                .map(\.cause.subject).filter { $0.hasPrefix("old-copy/") || $0.hasPrefix("repository/") }
        }
    }

    private static let old = MarkReport.Finding.old(writtenAt: .zero)

    @Test("no migration, failover or job goes to a server with an old copy", arguments: [PoolScene.two, PoolScene.three])
    func avoidsCopy(holder: ServerID) throws {
        var site = try Site()
        site.report(Self.old, on: holder)

        let migration = site.scene.apply(.migrateMachine(site.web, MigrationRequest(target: holder)))
        site.scene.fence(PoolScene.one)
        site.scene.apply(.startMachine(site.web), by: .master(PoolScene.two))
        for name in ["a", "b", "c"] { site.scene.apply(.createVolume(try StorageScene.volume(name))) }

        guard case .refused(let refusal) = migration else { throw SceneError(outcome: migration) }
        #expect(refusal.message.includes(.seesOldCopy(repository: "main")))
        let server = try #require(site.scene.state.machines[site.web]?.placement?.server)
        #expect(server != holder && server != PoolScene.one)
        #expect(site.scene.state.storageJobs.values.map(\.server) == [server, server, server])
        #expect(site.alerts == ["old-copy/\(site.main.id)"])
    }

    @Test("an old copy outlasts a reboot, and ends when the server finds the mark")
    func outlastsReboot() throws {
        var site = try Site()
        site.report(Self.old, on: PoolScene.three)

        site.scene.open(PoolScene.three, facts: PoolScene.sharedFacts())
        let afterReboot = try site.refusal(of: site.web, on: PoolScene.three)
        site.report(.current, on: PoolScene.three)

        #expect(afterReboot == .oldCopy)
        #expect(try site.refusal(of: site.web, on: PoolScene.three) == nil && site.alerts.isEmpty)
    }

    @Test("a server with an old copy cannot renew the mark, and a report about a former mark is void")
    func refusesMarks() throws {
        var site = try Site()
        let first = site.main.mark
        site.renew(on: PoolScene.one)
        let second = site.main.mark
        site.report(Self.old, on: PoolScene.three)

        site.renew(on: PoolScene.three)
        let late = MarkReport(server: PoolScene.three, session: site.scene.session(of: PoolScene.three), recorded: first, .current)
        site.scene.apply(.repository(.numbered(site.main.id), .marked(late)), by: .server(PoolScene.three))

        #expect(first != second && site.main.mark == second)
        #expect(try site.refusal(of: site.web, on: PoolScene.three) == .oldCopy)
    }

    @Test("a guest on an old copy runs on, is not called protected, and starts nowhere until an operator gives up its writes")
    func holdsStray() throws {
        var site = try Site()
        let stray = try Site.run("db", on: PoolScene.three, in: &site.scene)

        site.report(Self.old, on: PoolScene.three)

        let state = site.scene.state
        let holder = try #require(state.servers[PoolScene.three])
        #expect(state.machinesToRescue(on: holder, from: state.repositoriesLost(by: holder)).isEmpty)
        #expect(!SpareSearch(for: try #require(state.machines[stray]), state).succeeds(in: state))
        #expect(site.accept(on: PoolScene.one) == Message.strayStillPlaced.code)
        site.scene.fence(PoolScene.three)
        #expect(try site.refusal(of: stray, on: PoolScene.two) == .oldCopy)
        #expect(site.accept(on: PoolScene.one) == nil)
        #expect(try site.refusal(of: stray, on: PoolScene.two) == nil)
    }

    @Test("a new mount frees no guest that runs on the copy, and nothing copies its disks")
    func keepsStray() throws {
        var site = try Site()
        site.report(Self.old, on: PoolScene.one)

        site.report(.current, on: PoolScene.one)

        #expect(try site.refusal(of: site.web, on: PoolScene.two) == .oldCopy)
        let disk = try #require(site.scene.state.volumes.values.first)
        let clone = StorageJob(id: TaskID(1), subject: .make(VolumeID(99), .copy(of: .numbered(disk.id), size: nil)))
        #expect(site.scene.state.obstacle(ofStraysReadBy: clone)?.code == Message.strayRefused.code)
    }

    @Test("a repository cannot leave the pool while a server has an old copy")
    func keepsRepository() throws {
        var site = try Site()
        site.report(Self.old, on: PoolScene.three)

        let outcome = site.scene.apply(.repository(.numbered(site.main.id), .remove))

        guard case .refused(let refusal) = outcome else { throw SceneError(outcome: outcome) }
        #expect(refusal.message.code == Message.oldCopyRefused.code)
    }

    @Test("an operator's word counts for a replica that has the recorded mark, but no suspended guest meets its disks")
    func acceptsYoungReplica() throws {
        var site = try Site()
        let former = site.scene.state.machines[site.web]?.generationID
        #expect(site.accept() == Message.noCopyToAccept.code)
        site.scene.apply(.suspendMachine(site.web))
        site.scene.observe(site.web, .suspended)
        site.scene.observe(site.web, .stopped(.requested, cause: .foreign("Its memory is in its saved state.")))
        #expect(site.accept() == Message.suspendedBeforeAcceptance.code)
        site.scene.apply(.stopMachine(site.web, force: true))

        #expect(site.accept() == nil)

        #expect(site.scene.state.machines[site.web]?.generationID != former)
    }

    @Test("a replica is accepted only while nothing runs on newer storage, and its machines get new generation IDs")
    func acceptsReplica() throws {
        var site = try Site()
        let former = site.scene.state.machines[site.web]?.generationID
        for server in [PoolScene.two, PoolScene.three] { site.report(Self.old, on: server) }
        #expect(site.accept() == Message.copiesDiffer.code)
        #expect(site.accept(on: PoolScene.two) == Message.newerStorageInUse.code)
        site.scene.fence(PoolScene.one)
        #expect(try site.refusal(of: site.web, on: PoolScene.two) == .oldCopy)

        #expect(site.accept() == nil)
        site.renew(on: PoolScene.three)
        #expect(site.main.mark?.server == PoolScene.one)
        site.renew(on: PoolScene.two)

        #expect(try site.main.mark?.server == PoolScene.two && site.refusal(of: site.web, on: PoolScene.two) == nil)
        #expect(site.scene.state.machines[site.web]?.generationID != former)
        #expect(site.scene.state.events.events.contains { $0.message.code == Message.oldCopyAccepted.code })
    }
}
