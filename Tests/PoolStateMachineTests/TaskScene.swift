import PoolModel
import Testing

@testable import PoolStateMachine

/// Three servers with the repositories `main` and `other`. The protected machine `web` runs on `beta`. The scene plays the agents.
struct TaskScene {
    static let home: ServerID = PoolScene.two
    static let other: UniqueIdentifier = UniqueIdentifier(high: 400, low: 2)

    var scene: PoolScene
    private(set) var id: VirtualMachineID = VirtualMachineID(0)
    /// The servers that send no reports.
    private(set) var dark: Set<ServerID> = []
    private let canClone: Bool
    /// Whether a shared storage root has room for saved states.
    private let sharesMemory: Bool

    var state: PoolState { scene.state }
    var machine: VirtualMachine { get throws { try #require(state.machines[id]) } }
    var servers: [ServerID] { state.activeServers.map(\.id) }

    /// - Parameter boot: if it is set, `web` is an hvm machine with this boot order, and has an ISO file of `other` in its drive.
    init(format: Int = PoolCommand.newestFormat, canClone: Bool = false, sharesMemory: Bool = true, boot: String? = nil) throws {
        self.canClone = canClone
        self.sharesMemory = sharesMemory
        scene = try StorageScene(in: try PoolScene(servers: 3, format: format)).scene
        let added = try scene.task(scene.apply(.addRepository(try StorageScene.repository("other", at: "/other", identity: 2))))
        scene.report(added, .done(StorageFindings(identity: Self.other)))
        for server in servers { scene.open(server, facts: facts()) }
        for server in servers + servers { scene.confirm(server) }
        let access = BackupAccess(address: "/backups", key: "a long key")
        scene.apply(
            .backup(.putTarget(BackupTargetDefinition(name: try #require(BackupName("nas")), access: access, identity: "a"), isNew: true)))
        try create(boot: boot)
        try scene.start(id)
        settle()
        prefer([])
        try #require(try machine.isProtected && machine.status == .running)
    }

    private mutating func create(boot: String?) throws {
        var disks = ["one", "two"].map { MachineDisk("/repo/disks/\($0).img") }
        var text = "name = 'web'\ndisk = ['file:\(disks[0].path),xvda,w', 'file:\(disks[1].path),xvdb,w'"
        if let boot {
            scene.apply(.createVolume(try StorageScene.volume("setup", .upload(bytes: 1_000, nil), kind: .iso, in: "other")))
            settle()
            disks.append(MachineDisk(state.path(of: try #require(state.volume(try StorageScene.reference("setup")))), .read))
            text = "builder = 'hvm'\nboot = '\(boot)'\n# Our disks\n\(text), 'file:\(disks[2].path),hdc:cdrom,r'"
        }
        let plain = try PoolScene.definition()
        let needs = MachineRequirements(domainType: boot == nil ? .pv : .hvm, memory: Mebibytes(1_000), virtualCPUs: 1, disks: disks)
        let definition = MachineDefinition(
            name: plain.name, uuid: plain.uuid, configuration: text + "]\n", requirements: needs, preferredServers: [.numbered(Self.home)],
            hostSettings: [], volumes: [try StorageScene.volume("one"), try StorageScene.volume("two")])
        let outcome = scene.apply(.createMachine(definition))
        guard case .done(.machine(let created)) = outcome else { throw SceneError(outcome: outcome) }
        id = created
        settle()
    }

    func facts(seeing identities: [UniqueIdentifier] = [StorageScene.identity, TaskScene.other]) -> ServerFacts {
        PoolScene.facts(room: sharesMemory ? 100_000 : 100).seeing(
            identities.map { RepositorySighting(identity: $0, capacity: Mebibytes(100_000), free: Mebibytes(100_000), canClone: canClone) })
    }

    mutating func report(_ facts: ServerFacts, of server: ServerID) {
        scene.apply(.serverFacts(server: server, session: scene.session(of: server), facts), by: .server(server))
    }

    mutating func prefer(_ servers: [ServerID]) {
        scene.apply(.changeMachine(id, MachineChange(preferredServers: servers.map { .numbered($0) })))
    }

    func events(_ message: Message) -> [PoolEvent] { state.events.events.filter { $0.message.includes(message) } }

    // MARK: The agents

    /// - Parameter copies: whether copies end. Otherwise only those do that are cancelled, or for which the guest is suspended.
    mutating func settle(copies: Bool = true) {
        for _ in 0..<100 where !step(copies: copies) { return }
        Issue.record("The pool does not come to rest.")
    }

    /// Applies the next entry of the master or of a server.
    ///
    /// - Returns: false if none is due.
    mutating func step(copies: Bool = true) -> Bool {
        let master = Principal.master(servers.first { !dark.contains($0) } ?? PoolScene.one)
        if let due = state.dueSnapshotSteps(at: state.poolTime).first {
            scene.apply(due.command, by: master)
            return true
        }
        if let machine = state.machines[id], machine.waitsForStart, case .ready = state.outlook(ofStarting: machine) {
            scene.apply(.startMachine(id), by: master)
            return true
        }
        return reportDomain() || reportJob(copies: copies || state.machines[id]?.status == .suspended)
    }

    private mutating func reportDomain() -> Bool {
        guard let placement = state.machines[id]?.placement, !dark.contains(placement.server) else { return false }
        switch placement.order?.action {
        case .suspend(_, isWhole: false): scene.observe(id, .suspended)
        case .suspend, .stop, .reboot: scene.observe(id, .stopped(.requested, cause: .empty))
        case .migrate(let migration):
            let report = PoolCommand.migrationReported(
                id, server: migration.target, session: migration.session, epoch: migration.epoch, .received)
            scene.apply(report, by: .server(migration.target))
        case .changeDevice: scene.observe(id, .deviceChanged(placement.order?.task ?? TaskID(0)))
        default:
            guard !placement.isStarted else { return false }
            scene.observe(id, .running)
        }
        return true
    }

    private mutating func reportJob(copies: Bool) -> Bool {
        let working = state.storageJobs.values.filter { job in job.server.map { !dark.contains($0) } == true && (copies || job.isCancelled)
        }
        guard let job = working.min(by: { $0.id < $1.id }) else { return false }
        scene.report(job.id, job.isCancelled ? .cancelled : .done(StorageFindings()))
        return true
    }

    // MARK: Faults

    /// The server stays off. The master fences it only if that frees a machine.
    mutating func cutPower(of server: ServerID) {
        dark.insert(server)
        scene.reach(server, false)
        scene.apply(.lease(server: server, session: scene.session(of: server), .renewal(LeaseRenewal.none)), by: .master(PoolScene.one))
        if !state.protectedMachines(on: server).isEmpty { scene.fence(server) }
    }

    mutating func reboot(_ server: ServerID) {
        dark.remove(server)
        scene.open(server, boot: 1 + state.appliedIndex.number, facts: facts())
        scene.confirm(server)
    }
}
