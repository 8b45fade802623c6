import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("No other server has a device of a disk that moves from a SAN or Ceph without a mirror")
struct DeviceRemovalTests {
    /// Three servers see the folder `main` and the repository `far`. The stopped machine `web` has the disk `data` in `far`.
    private struct Pool {
        var scene: PoolScene
        var id: VirtualMachineID = VirtualMachineID(0)
        var facts: ServerFacts = PoolScene.sharedFacts()

        init(_ kind: RepositoryKind = .san, format: Int = 2) throws {
            scene = try PoolScene.protected()
            var definition: RepositoryDefinition = try StorageScene.repository(
                "far", at: kind == .san ? "36a" : "f/36a", kind: kind, identity: 20)
            definition.source = StorageSource(kind: kind == .san ? .san : .ceph, hosts: ["array"], path: "36a", user: "ovm", secret: "AQ==")
            let added: CommandOutcome = scene.apply(.addRepository(definition))
            scene.report(try scene.task(added), .done(StorageFindings()))
            facts.repositories.append(
                RepositorySighting(identity: definition.place.identity, capacity: Mebibytes(9_000), free: Mebibytes(9_000), canClone: false)
            )
            for server in [PoolScene.one, PoolScene.two, PoolScene.three] {
                scene.apply(.serverFacts(server: server, session: scene.session(of: server), facts), by: .server(server))
            }
            let path: String = definition.place.path(of: "data")
            let plain: MachineDefinition = try PoolScene.definition(disks: [MachineDisk(path)])
            let machine: MachineDefinition = MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: "name = 'web'\ndisk = ['phy:\(path),xvda,w']\n",
                requirements: plain.requirements, preferredServers: [], hostSettings: [],
                volumes: [try StorageScene.volume("data", in: "far")])
            let outcome: CommandOutcome = scene.apply(.createMachine(machine))
            guard case .done(.machine(let created)) = outcome else { throw SceneError(outcome: outcome) }
            id = created
            finishJobs()
            scene.state.context.formatVersion = format
        }

        var job: StorageJob { get throws { try #require(scene.state.storageJobs.values.first) } }
        var hasMoved: Bool { scene.state.machines[id]?.requirements.diskPaths == ["/repo/disks/data.img"] }

        mutating func ask() throws -> CommandOutcome {
            scene.apply(.volume(try StorageScene.reference("data"), .move(to: .named(try #require(RepositoryName("main"))))))
        }

        mutating func move() throws -> TaskID {
            let outcome: CommandOutcome = try ask()
            return try scene.task(outcome)
        }

        /// - Returns: the servers that have removed their devices.
        @discardableResult
        mutating func removeDevices() throws -> [ServerID] {
            var servers: [ServerID] = []
            while let server: ServerID = try job.moveStep?.deviceServer {
                try #require(try job.server == server)
                servers.append(server)
                scene.report(try job.id, .done(StorageFindings()))
            }
            return servers
        }

        mutating func finishJobs() {
            while let job: StorageJob = scene.state.storageJobs.values.first(where: { $0.server != nil }) {
                scene.report(job.id, .done(StorageFindings()))
            }
        }

        mutating func release(_ server: ServerID) {
            scene.apply(.released(server: server, session: scene.session(of: server)), by: .server(server))
        }

        mutating func expectEnd(of task: TaskID, _ end: PoolTaskState, sourceLocation: SourceLocation = #_sourceLocation) {
            finishJobs()
            #expect(scene.state.tasks[task]?.state == end && hasMoved == (end == .done), sourceLocation: sourceLocation)
            #expect(scene.state.volumes.values.map(\.state) == [.ready], sourceLocation: sourceLocation)
        }
    }

    @Test("each server removes its device before the copy, and the machine cannot start meanwhile", arguments: [RepositoryKind.san, .ceph])
    func removesDevices(kind: RepositoryKind) throws {
        var pool: Pool = try Pool(kind)
        let task: TaskID = try pool.move()

        expectRefused(pool.scene.apply(.startMachine(pool.id)), .noServerFits)
        #expect(try pool.removeDevices() == [PoolScene.one, PoolScene.two, PoolScene.three])
        #expect(!pool.hasMoved)
        pool.expectEnd(of: task, .done)
    }

    @Test("format 1 copies at once")
    func keepsFormerDecision() throws {
        var pool: Pool = try Pool(format: 1)
        pool.release(PoolScene.three)
        let task: TaskID = try pool.move()

        #expect(try pool.removeDevices().isEmpty && pool.job.onlyServer == nil)
        pool.expectEnd(of: task, .done)
    }

    @Test("a server without an agent prevents the move until it is declared dead")
    func needsEachServer() throws {
        var pool: Pool = try Pool()
        pool.release(PoolScene.three)

        expectRefused(try pool.ask(), .volumeInUse)
        pool.scene.apply(.declareDead(server: PoolScene.three, session: pool.scene.session(of: PoolScene.three)))
        let task: TaskID = try pool.move()

        #expect(try pool.removeDevices() == [PoolScene.one, PoolScene.two])
        pool.expectEnd(of: task, .done)
    }

    @Test(
        "the move fails if a server is lost before it has removed its device", arguments: [PoolScene.one, PoolScene.three], [true, false])
    func losesServer(server: ServerID, isReleased: Bool) throws {
        var pool: Pool = try Pool()
        let task: TaskID = try pool.move()

        if isReleased { pool.release(server) } else { pool.scene.reach(server, false) }

        pool.expectEnd(of: task, .failed)
    }

    @Test("a backup prevents the move, because its server may still make a device")
    func awaitsBackup() throws {
        var pool: Pool = try Pool()
        let name: BackupName = try #require(BackupName("vault"))
        let access: BackupAccess = BackupAccess(address: "/mnt/nas", key: "very-secret")
        pool.scene.apply(.backup(.putTarget(BackupTargetDefinition(name: name, access: access, identity: "a"), isNew: true)))
        pool.scene.apply(.backup(.backUp(.numbered(pool.id), target: nil, freezes: false)))
        try #require(pool.scene.state.backups.jobs.first?.server != nil)

        expectRefused(try pool.ask(), .volumeInUse)
    }

    @Test("an open device, an unmanaged domain and a cancellation end the move before the copy", arguments: 0..<3)
    func endsEarly(cause: Int) throws {
        var pool: Pool = try Pool()
        let task: TaskID = try pool.move()

        switch cause {
        case 0: pool.scene.report(task, .failed(cause: .foreign("The device is open.")))
        case 1: pool.scene.see([UnmanagedDomain(machine: pool.id, domain: 7)], by: PoolScene.two)
        default: pool.scene.apply(.cancelTask(task))
        }

        pool.expectEnd(of: task, cause == 2 ? .cancelled : .failed)
    }

    @Test("the copy ends with the session of its server, whose device nobody has watched since", arguments: [true, false])
    func staysInOneSession(isReleased: Bool) throws {
        var pool: Pool = try Pool()
        let task: TaskID = try pool.move()
        try pool.removeDevices()
        let server: ServerID = try #require(try pool.job.server)

        if isReleased { pool.release(server) } else { pool.scene.open(server, facts: pool.facts) }

        pool.expectEnd(of: task, .failed)
    }

    @Test("a server that has removed its device may stop during the copy")
    func ignoresOtherServers() throws {
        var pool: Pool = try Pool()
        let task: TaskID = try pool.move()
        try pool.removeDevices()

        pool.release(try pool.job.server == PoolScene.two ? PoolScene.three : PoolScene.two)

        pool.expectEnd(of: task, .done)
    }
}
