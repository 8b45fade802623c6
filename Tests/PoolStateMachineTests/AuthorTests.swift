import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("A user cannot undo what a manager has set")
struct AuthorTests {
    private static let plain = "name = 'web'\n"
    private static let capped = "name = 'web'\ncap = 50\n"

    private func text(_ configuration: String, of id: VirtualMachineID, _ scene: PoolScene) throws -> ConfigurationChange {
        let machine = try #require(scene.state.machines[id])
        return ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: machine), configuration: configuration, requirements: machine.requirements,
            keepsDomain: false, hostSettings: [])
    }

    /// The request that gives `till` a value for the setting, or takes it away.
    private func request(_ setting: GuardedSetting, isOn: Bool, _ pool: TwoGroups) throws -> PoolCommand {
        switch setting {
        case .lock: .lockMachine(pool.till, isOn: isOn)
        case .preferredServers: .changeMachine(pool.till, MachineChange(preferredServers: isOn ? [.numbered(PoolScene.one)] : []))
        case .protection: .changeMachine(pool.till, MachineChange(protection: isOn ? .off : .auto))
        case .cap, .weight, .diskOperations, .diskRate, .interfaceRate:
            .changeMachine(
                pool.till,
                MachineChange(configuration: try text(Self.plain + (isOn ? "\(setting.rawValue) = 50\n" : ""), of: pool.till, pool.scene)))
        }
    }

    private func saving(_ request: NextStartRequest, of id: VirtualMachineID) -> PoolCommand {
        var change = MachineChange()
        change.nextStart = request
        return .changeMachine(id, change)
    }

    @Test("a user cannot boot the guest of the self-test")
    func keepsTestGuest() throws {
        var pool = try TwoGroups()
        let definition = try PoolScene.definition("spy", configuration: "name = 'spy'\ntype = 'pvh'\nkernel = 'ovm-self-test'")

        expectRefused(pool.scene.apply(.createMachine(definition), by: pool.sara), .administratorNeeded)

        pool.scene.apply(.createMachine(definition))
        #expect(pool.scene.state.machine(named: definition.name) != nil)
    }

    @Test("a user cannot name a machine like one of a self-test")
    func keepsNamesOfSelfTests() throws {
        var pool = try TwoGroups()
        let definition = try PoolScene.definition("self-test-1-aaaaaaaaaaaa-db")

        expectRefused(pool.scene.apply(.createMachine(definition), by: pool.sara), .machineNameTaken)

        pool.scene.apply(.createMachine(definition))
        #expect(pool.scene.state.machine(named: definition.name) != nil)
    }

    @Test("only a manager removes a manager's value, and it is the user's own afterwards", arguments: GuardedSetting.allCases)
    func guardsSetting(setting: GuardedSetting) throws {
        var pool = try TwoGroups()
        #expect(pool.scene.apply(try request(setting, isOn: true, pool)) == .done(.none))
        pool.scene.state = try PoolState(restoring: pool.scene.state.parts)

        #expect(pool.scene.apply(try request(setting, isOn: true, pool), by: pool.sara) == .done(.none))
        expectRefused(pool.scene.apply(try request(setting, isOn: false, pool), by: pool.sara), .notAllowed)
        #expect(pool.scene.state.machines[pool.till]?.authors.words(of: .manager) == [setting.rawValue])

        #expect(pool.scene.apply(try request(setting, isOn: false, pool)) == .done(.none))
        for isOn in [true, false] { #expect(pool.scene.apply(try request(setting, isOn: isOn, pool), by: pool.sara) == .done(.none)) }
        #expect(pool.scene.state.machines[pool.till]?.authors == SettingAuthors())
    }

    @Test("a value from format 1 has no author, and stays changeable", arguments: GuardedSetting.allCases)
    func leavesOldValue(setting: GuardedSetting) throws {
        var pool = try TwoGroups(format: 1)
        pool.scene.apply(try request(setting, isOn: true, pool))
        pool.scene.open(PoolScene.one, format: 2)
        pool.scene.raiseFormat(to: 2)

        #expect(pool.scene.apply(try request(setting, isOn: false, pool), by: pool.sara) == .done(.none))
    }

    @Test("a manager takes a value over by naming it", arguments: [GuardedSetting.lock, .preferredServers, .protection])
    func takesOver(setting: GuardedSetting) throws {
        var pool = try TwoGroups()
        pool.scene.apply(try request(setting, isOn: true, pool), by: pool.sara)

        pool.scene.apply(try request(setting, isOn: true, pool))

        expectRefused(pool.scene.apply(try request(setting, isOn: false, pool), by: pool.sara), .notAllowed)
    }

    @Test("the values of a manager's new machine are his")
    func guardsNewMachine() throws {
        var scene = try PoolScene()
        var definition = try PoolScene.definition(preferred: [PoolScene.one], configuration: Self.capped)
        definition.protection = .off

        scene.apply(.createMachine(definition))

        #expect(scene.state.machine(named: definition.name)?.authors.words(of: .manager) == ["preferred-servers", "cap", "protection"])
    }

    @Test(
        "no spelling lifts a cap",
        arguments: ["cap = 0", "cap = ''", "cap = 51", "cap = 50\ncap = 0", "# cap = 50", "cpu_cap = 50", "cap = [50]"])
    func readsCap(line: String) throws {
        var pool = try TwoGroups()
        pool.scene.apply(try request(.cap, isOn: true, pool))
        func edit(_ configuration: String) throws -> CommandOutcome {
            let change = MachineChange(configuration: try text(configuration, of: pool.till, pool.scene))
            return pool.scene.apply(.changeMachine(pool.till, change), by: pool.sara)
        }

        expectRefused(try edit("\(Self.plain)\(line)\n"), .notAllowed)
        #expect(try edit("\(Self.capped)# mine\n") == .done(.none))
    }

    @Test("a cap that waits for the next start is neither discarded nor replaced, and then takes effect")
    func guardsSavedCap() throws {
        var pool = try TwoGroups()
        try pool.scene.start(pool.till)
        pool.scene.observe(pool.till, .running)
        #expect(pool.scene.apply(saving(.save(try text(Self.capped, of: pool.till, pool.scene)), of: pool.till)) == .done(.none))
        let present = try #require(pool.scene.state.machines[pool.till]).configuration

        for request in [NextStartRequest.discard, .save(try text(present, of: pool.till, pool.scene))] {
            expectRefused(pool.scene.apply(saving(request, of: pool.till), by: pool.sara), .notAllowed)
        }
        let own = NextStartRequest.save(try text("\(Self.capped)# mine\n", of: pool.till, pool.scene))
        #expect(pool.scene.apply(saving(own, of: pool.till), by: pool.sara) == .done(.none))
        try pool.scene.stop(pool.till, force: true)
        pool.scene.observe(pool.till, .stopped(.requested, cause: .empty))

        #expect(try #require(pool.scene.state.machines[pool.till]).limits[.cap] == 50)
        expectRefused(pool.scene.apply(try request(.cap, isOn: false, pool), by: pool.sara), .notAllowed)
    }

    @Test("a cap that waits for the next start takes effect although the rest of the saved change fails")
    func appliesCapAlone() throws {
        var pool = try TwoGroups()
        try pool.scene.start(pool.till)
        pool.scene.observe(pool.till, .running)
        #expect(pool.scene.apply(saving(.save(try text(Self.capped, of: pool.till, pool.scene)), of: pool.till)) == .done(.none))
        // The saved change now needs an administrator who does not exist.
        var parts = pool.scene.state.parts
        for index in parts.machines.indices { parts.machines[index].nextStart?.administrators = [AccountID(999)] }
        pool.scene.state = try PoolState(restoring: parts)

        try pool.scene.stop(pool.till, force: true)
        pool.scene.observe(pool.till, .stopped(.requested, cause: .empty))

        let till = try #require(pool.scene.state.machines[pool.till])
        #expect(till.limits[.cap] == 50 && till.nextStart != nil)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a user deletes no machine that has a manager's value", arguments: GuardedSetting.allCases.filter { $0 != .lock })
    func guardsDeletion(setting: GuardedSetting) throws {
        var pool = try TwoGroups()
        pool.scene.apply(try request(setting, isOn: true, pool))

        expectRefused(pool.scene.apply(.deleteMachine(pool.till), by: pool.sara), .notAllowed)

        pool.scene.apply(try request(setting, isOn: false, pool))
        pool.scene.apply(try request(setting, isOn: true, pool), by: pool.sara)
        pool.scene.apply(.deleteMachine(pool.till), by: pool.sara)
        #expect(pool.scene.state.machines[pool.till] == nil)
    }

    @Test("a restore changes no author of a lock, and a user's restore does not pass a manager's lock")
    func keepsLockInRestore() throws {
        var pool = try TwoGroups()
        func despiteLock(_ id: VirtualMachineID) -> PoolCommand {
            .restore(.despiteLock(.numbered(id), .changeMachine(id, MachineChange(memory: Mebibytes(64)))))
        }
        pool.scene.apply(.lockMachine(pool.till, isOn: true))
        pool.scene.apply(.lockMachine(pool.probe, isOn: true), by: pool.leo)

        expectRefused(pool.scene.apply(despiteLock(pool.till), by: pool.sara), .notAllowed)
        #expect(pool.scene.apply(despiteLock(pool.probe)) == .done(.none))

        #expect(pool.scene.apply(.lockMachine(pool.probe, isOn: false), by: pool.leo) == .done(.none))
    }

    // MARK: Backup plans

    private func addPlan(to scene: inout PoolScene, tags: [String] = [], groups: Set<GroupID> = []) throws {
        let name = try #require(BackupName("nas"))
        var plan = BackupPlanDefinition(
            name: name, tags: try tags.map { try #require(TagSelector($0)) }, schedule: BackupSchedule(minuteOfDay: 120), targets: [name],
            retention: BackupRetention(daily: 7))
        plan.groups = groups
        plan.isForAll = tags.isEmpty && groups.isEmpty
        let target = BackupTargetDefinition(name: name, access: BackupAccess(address: "/mnt/nas", key: "very-secret"), identity: "a")
        try #require(scene.apply(.backup(.putTarget(target, isNew: true))) == .done(.none))
        try #require(scene.apply(.backup(.putPlan(plan, isNew: true))) == .done(.none))
    }

    private func giveDisks(_ devices: [String], _ pool: inout TwoGroups, by principal: Principal) throws -> CommandOutcome {
        let disks = zip(["a", "b"], devices).map { "'file:/OVS/\($0).img,\($1),w'" }.joined(separator: ", ")
        let change = MachineChange(configuration: try text("\(Self.plain)disk = [\(disks)]\n", of: pool.till, pool.scene))
        return pool.scene.apply(.changeMachine(pool.till, change), by: principal)
    }

    private func skipped(_ pool: TwoGroups) throws -> [String] {
        SkippedDisks(of: try #require(pool.scene.state.machines[pool.till]), in: PoolView(pool.scene.state, seenBy: .everything)).devices
    }

    @Test("a user's tag leaves no disk out of a plan, also if it is older than the plan", arguments: [1, 2])
    func ignoresUsersSkip(format: Int) throws {
        var pool = try TwoGroups(format: format)
        _ = try giveDisks(["xvda", "xvdb"], &pool, by: pool.sara)
        pool.scene.apply(.putTag(pool.till, key: try PoolScene.tag("no-backup.xvdb"), value: ""), by: pool.sara)
        #expect(try skipped(pool) == ["xvdb"])

        try addPlan(to: &pool.scene)
        pool.scene.apply(.putTag(pool.till, key: try PoolScene.tag("no-backup.xvda"), value: ""), by: pool.sara)

        #expect(try skipped(pool) == (format == 1 ? ["xvda", "xvdb"] : []))
    }

    @Test("only a manager leaves a disk out of a plan, and a user cannot put another disk in its place")
    func guardsSkip() throws {
        var pool = try TwoGroups()
        _ = try giveDisks(["xvda", "xvdb"], &pool, by: pool.sara)
        try addPlan(to: &pool.scene)
        let key = try PoolScene.tag("no-backup.xvdb")
        var tagged = try PoolScene.definition("new")
        tagged.tags = [key: ""]

        expectRefused(pool.scene.apply(.putTag(pool.till, key: key, value: ""), by: pool.sara), .notAllowed)
        expectRefused(pool.scene.apply(.createMachine(tagged), by: pool.sara), .notAllowed)
        try pool.scene.tag(pool.till, key.text)

        #expect(try skipped(pool) == ["xvdb"])
        expectRefused(try giveDisks(["xvdb", "xvda"], &pool, by: pool.sara), .notAllowed)
        #expect(try giveDisks(["xvdc", "xvdb"], &pool, by: pool.sara) == .done(.none))
    }

    @Test("a user keeps the tag by which a manager has put his machine into a plan", arguments: [true, false])
    func guardsTagOfPlan(isPlanFirst: Bool) throws {
        var pool = try TwoGroups()
        let key = try PoolScene.tag("backup")
        if isPlanFirst { try addPlan(to: &pool.scene, tags: ["backup=nightly"]) }
        try pool.scene.tag(pool.till, "backup", "nightly")
        if !isPlanFirst { try addPlan(to: &pool.scene, tags: ["backup=nightly"]) }

        #expect(pool.scene.apply(.putTag(pool.till, key: key, value: "nightly"), by: pool.sara) == .done(.none))
        expectRefused(pool.scene.apply(.deleteTag(pool.till, key: key), by: pool.sara), .notAllowed)
        expectRefused(pool.scene.apply(.putTag(pool.till, key: key, value: "never"), by: pool.sara), .notAllowed)

        // A user who has joined the plan by himself may leave it.
        pool.scene.apply(.putTag(pool.probe, key: key, value: "nightly"), by: pool.leo)
        #expect(pool.scene.apply(.deleteTag(pool.probe, key: key), by: pool.leo) == .done(.none))
    }

    @Test("a user deletes no machine that a manager has put into a plan by a tag", arguments: [1, 2])
    func guardsDeletionInPlan(format: Int) throws {
        var pool = try TwoGroups(format: format)
        try addPlan(to: &pool.scene, tags: ["backup"])
        try pool.scene.tag(pool.till, "backup")
        pool.scene.apply(.putTag(pool.probe, key: try PoolScene.tag("backup"), value: ""), by: pool.leo)

        pool.scene.apply(.deleteMachine(pool.till), by: pool.sara)
        pool.scene.apply(.deleteMachine(pool.probe), by: pool.leo)

        #expect((pool.scene.state.machines[pool.till] != nil) == (format == 2))
        #expect(pool.scene.state.machines[pool.probe] == nil)
    }

    @Test("a user does not move a machine out of the group by which a plan selects it")
    func guardsGroupOfPlan() throws {
        var pool = try TwoGroups()
        let both = try pool.scene.createAccount("bea", groups: [pool.shop, pool.lab]).principal
        try addPlan(to: &pool.scene, groups: [pool.shop])

        expectRefused(
            pool.scene.apply(.machine(.numbered(pool.till), .assign(owner: nil, group: .numbered(pool.lab))), by: both), .notAllowed)
        #expect(
            pool.scene.apply(.machine(.numbered(pool.probe), .assign(owner: nil, group: .numbered(pool.shop))), by: both) == .done(.none))
    }

    // MARK: A user's pin and pause

    /// The administrator owns `till`, which runs on `beta`.
    private func poolWithRunningTill(format: Int = PoolCommand.newestFormat) throws -> TwoGroups {
        var pool = try TwoGroups(servers: 3, format: format)
        pool.scene.apply(.machine(.numbered(pool.till), .assign(owner: .named("root"), group: nil)))
        pool.scene.apply(.changeMachine(pool.till, MachineChange(preferredServers: [.numbered(PoolScene.two)])))
        try pool.scene.start(pool.till)
        pool.scene.observe(pool.till, .running)
        pool.scene.apply(.changeMachine(pool.till, MachineChange(preferredServers: [])))
        return pool
    }

    private func hold(_ pool: inout TwoGroups, by way: String, as principal: Principal) throws {
        if way.contains("pin") {
            pool.scene.apply(.changeMachine(pool.till, MachineChange(preferredServers: [.numbered(PoolScene.two)])), by: principal)
        }
        if way.contains("rule") {
            _ = try pool.scene.createMachine("anchor", by: pool.sara)
            pool.scene.apply(.createRule(try PoolScene.rule("near", .affinity, machines: ["till", "anchor"])), by: principal)
        }
        guard way.contains("pause") else { return }
        pool.scene.apply(.pauseMachine(pool.till), by: principal)
        pool.scene.observe(pool.till, .paused)
    }

    @Test(
        "a manager's machine gives way to a rescue if a user holds it, and not if a manager does", arguments: ["pin", "rule"],
        [true, false])
    func givesWay(way: String, isByUser: Bool) throws {
        var pool = try poolWithRunningTill()
        try hold(&pool, by: way, as: isByUser ? pool.sara : PoolScene.root)
        let sibling = try pool.scene.createMachine("sibling", by: pool.sara)

        let till = try #require(pool.scene.state.machines[pool.till])

        #expect(pool.scene.state.givesWay(till, to: [pool.probe], on: []) == isByUser)
        #expect(!pool.scene.state.givesWay(till, to: [sibling], on: []))
    }

    @Test("the pin or the pause of a manager, or of format 1, refuses a rolling reboot", arguments: ["pin", "pause"], [1, 2])
    func refusesReboot(way: String, format: Int) throws {
        var pool = try poolWithRunningTill(format: format)
        try hold(&pool, by: way, as: format == 1 ? pool.sara : PoolScene.root)

        let task = try pool.scene.task(pool.scene.apply(.maintain(.rebootPool(PoolReboot(servers: [.numbered(PoolScene.two)])))))
        pool.scene.apply(.maintain(.advance(task, step: 0, next: PoolScene.two)), by: .master(PoolScene.one))

        #expect(pool.scene.state.tasks[task]?.cause.includes(.rebootNeedsEmptyServer) == true)
    }

    @Test(
        "a rolling reboot migrates a machine that a user has pinned or paused, and ends no guest", arguments: ["pin", "pause", "pin pause"])
    func rebootsDespiteUser(way: String) throws {
        var pool = try poolWithRunningTill()
        try hold(&pool, by: way, as: pool.sara)
        let task = try pool.scene.task(pool.scene.apply(.maintain(.rebootPool(PoolReboot(servers: [.numbered(PoolScene.two)])))))
        var rebootsEmpty: [Bool] = []

        for _ in 0..<30 {
            guard let job = pool.scene.state.maintenanceJobs.first else { break }
            pool.scene.apply(.maintain(.advance(task, step: job.step, next: PoolScene.two)), by: .master(PoolScene.one))
            try playServers(&pool)
            guard pool.scene.state.servers[PoolScene.two]?.maintenance.isRebootOrdered == true else { continue }
            rebootsEmpty.append(pool.scene.state.machines(on: PoolScene.two).isEmpty)
            pool.scene.open(PoolScene.two, boot: 2)
        }

        let till = try #require(pool.scene.state.machines[pool.till])
        #expect(pool.scene.state.tasks[task]?.state == .done && rebootsEmpty == [true])
        #expect(till.status == (way.contains("pause") ? .paused : .running))
        #expect((till.placement?.server == PoolScene.two) == (way == "pin"))
    }

    /// Carries out the order of `till`. The user tries to pause it again before each migration.
    private func playServers(_ pool: inout TwoGroups) throws {
        let till = try #require(pool.scene.state.machines[pool.till])
        switch till.placement?.order?.action {
        case .pause: pool.scene.observe(till.id, .paused)
        case .unpause:
            pool.scene.observe(till.id, .running)
            expectRefused(pool.scene.apply(.pauseMachine(till.id), by: pool.sara), .machineStateForbids)
        case .migrate(let migration):
            pool.scene.apply(
                .migrationReported(till.id, server: migration.target, session: migration.session, epoch: migration.epoch, .received),
                by: .server(migration.target))
            pool.scene.observe(till.id, .running)
            for leftover in try #require(pool.scene.state.machines[till.id]).leftovers {
                let session = pool.scene.session(of: leftover.server)
                pool.scene.apply(
                    .leftoverGone(till.id, server: leftover.server, session: session, epoch: leftover.epoch), by: .server(leftover.server))
            }
        default: break
        }
    }
}
