import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("A user neither undoes a manager's rule, nor holds up a manager with his own")
struct RuleAuthorTests {
    /// The user sara has the machines `till` and `scale`.
    private func pool(format: Int = PoolCommand.newestFormat) throws -> TwoGroups {
        var pool = try TwoGroups(servers: 3, format: format)
        _ = try pool.scene.createMachine("scale", by: pool.sara)
        return pool
    }

    private func pair(_ name: String, _ kind: RuleKind = .antiAffinity) throws -> RuleDefinition {
        try PoolScene.rule(name, kind, machines: ["till", "scale"])
    }

    private func create(_ rule: RuleDefinition, by principal: Principal, _ scene: inout PoolScene) throws -> RuleID {
        let outcome = scene.apply(.createRule(rule), by: principal)
        guard case .done(.rule(let id)) = outcome else { throw SceneError(outcome: outcome) }
        return id
    }

    @Test("a user changes a manager's rule only if it is from format 1", arguments: [1, 2], 0..<4)
    func guardsRule(format: Int, way: Int) throws {
        var pool = try pool(format: format)
        let third = try pool.scene.createMachine("third", by: pool.sara)
        let rule = try pool.scene.createRule(try PoolScene.rule("apart", machines: ["till", "scale", "third"]))
        let fourth = try pool.scene.createMachine("fourth", by: pool.sara)
        if format == 1 {
            for server in pool.scene.state.activeServers { pool.scene.open(server.id, format: 2) }
            pool.scene.raiseFormat(to: 2)
        }
        pool.scene.state = try PoolState(restoring: pool.scene.state.parts)
        let commands: [PoolCommand] = [
            .changeRule(rule, RuleChange(strength: .soft)), .deleteRule(rule),
            .changeMachine(third, MachineChange(removedRules: [.numbered(rule)])),
            .changeMachine(fourth, MachineChange(addedRules: [.numbered(rule)])),
        ]

        let outcome = pool.scene.apply(commands[way], by: pool.sara)

        #expect(outcome == (format == 1 ? .done(.none) : .refused(PoolRefusal(.notAllowed, .ruleSetByManager(rule: "apart")))))
    }

    @Test("a manager takes a user's rule over by naming its strength, and a rename keeps the author")
    func takesOver() throws {
        var pool = try pool()
        let rule = try create(try pair("mine"), by: pool.sara, &pool.scene)
        #expect(pool.scene.state.rules[rule]?.author == .user)

        pool.scene.apply(.changeRule(rule, RuleChange(strength: .hard)))
        #expect(pool.scene.apply(.changeMachine(pool.till, MachineChange(name: VirtualMachineName("new"))), by: pool.sara) == .done(.none))

        expectRefused(pool.scene.apply(.deleteRule(rule), by: pool.sara), .notAllowed)
        #expect(pool.scene.apply(.changeRule(rule, RuleChange(strength: .hard)), by: pool.sara) == .done(.none))
    }

    @Test("a restored rule keeps its author, but a user cannot name one", arguments: [FormerAuthor.user, .manager, .nobody])
    func restoresAuthor(former: FormerAuthor) throws {
        var pool = try pool()
        var restored = try pair("restored")
        restored.formerAuthor = former
        var forged = try pair("forged")
        forged.formerAuthor = former

        let rules = [try pool.scene.createRule(restored), try create(forged, by: pool.sara, &pool.scene)]

        #expect(rules.map { pool.scene.state.rules[$0]?.author } == [former.author, .user])
    }

    @Test("a user leaves a manager's rule neither by its tag, nor by a move or a deletion", arguments: ["rule", "tag", "hard"])
    func guardsMember(last: String) throws {
        var pool = try pool()
        let both = try pool.scene.createAccount("bea", groups: [pool.shop, pool.lab]).principal
        let key = try PoolScene.tag("role")
        if last != "tag" { pool.scene.apply(.putTag(pool.till, key: key, value: "db"), by: pool.sara) }
        let rule = try pool.scene.createRule(try PoolScene.rule("apart", .antiAffinity, last == "hard" ? .soft : .hard, tags: ["role=db"]))
        if last == "tag" { try pool.scene.tag(pool.till, "role", "db") }
        if last == "hard" { pool.scene.apply(.changeRule(rule, RuleChange(strength: .hard))) }
        let ways: [PoolCommand] = [
            .deleteTag(pool.till, key: key), .putTag(pool.till, key: key, value: "web"), .deleteMachine(pool.till),
            .machine(.numbered(pool.till), .assign(owner: nil, group: .numbered(pool.lab))),
        ]

        for way in ways { expectRefused(pool.scene.apply(way, by: both), .notAllowed) }

        // A user who has joined the rule by himself may leave it.
        #expect(pool.scene.apply(.putTag(pool.probe, key: key, value: "db"), by: pool.leo) == .done(.none))
        #expect(pool.scene.apply(.deleteTag(pool.probe, key: key), by: pool.leo) == .done(.none))
    }

    @Test("a user's rule becomes soft for a manager's rule that contradicts it", arguments: [1, 2], [true, false])
    func yields(format: Int, isNew: Bool) throws {
        var pool = try pool(format: format)
        let own = try create(try pair("mine", .affinity), by: pool.sara, &pool.scene)
        let soft = try pool.scene.createRule(try PoolScene.rule("soft", .antiAffinity, .soft, machines: ["till", "scale"]))

        let outcome = pool.scene.apply(isNew ? .createRule(try pair("apart")) : .changeRule(soft, RuleChange(strength: .hard)))

        guard format == 2 else { return expectRefused(outcome, .ruleContradicts) }
        #expect(pool.scene.state.rules[own]?.definition.strength == .soft)
        #expect(pool.scene.state.events.events.contains { $0.object == "mine" && $0.message.includes(.ruleYieldsToManager) })
        expectRefused(pool.scene.apply(.changeRule(own, RuleChange(strength: .hard)), by: pool.sara), .ruleContradicts)
        #expect(pool.scene.state.inconsistency == nil)
    }

    // MARK: A rolling reboot

    /// Starts a machine of sara on each of these servers.
    private func run(on servers: [ServerID], _ pool: inout TwoGroups) throws -> [VirtualMachineID] {
        try servers.enumerated().map { number, server in
            let plain = try PoolScene.definition("my\(number)", memory: 100)
            var requirements = plain.requirements
            requirements.endActions.onCrash = .preserve
            let definition = MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: plain.configuration, requirements: requirements,
                preferredServers: [.numbered(server)], hostSettings: [])
            let outcome = pool.scene.apply(.createMachine(definition), by: pool.sara)
            guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
            try pool.scene.start(id)
            pool.scene.observe(id, .running)
            pool.scene.apply(.changeMachine(id, MachineChange(preferredServers: [])), by: pool.sara)
            return id
        }
    }

    /// Reboots `beta`, and plays the servers. Returns whether the task has succeeded.
    private func reboot(_ scene: inout PoolScene, afterFirstStep: (inout PoolScene) -> Void = { _ in }) throws -> Bool {
        let task = try scene.task(scene.apply(.maintain(.rebootPool(PoolReboot(servers: [.numbered(PoolScene.two)])))))
        for round in 0..<40 {
            guard let job = scene.state.maintenanceJobs.first else { break }
            scene.apply(.maintain(.advance(task, step: job.step, next: PoolScene.two)), by: .master(PoolScene.one))
            if round == 0 { afterFirstStep(&scene) }
            for machine in scene.state.machinesInOrder { try carryOut(orderOf: machine, &scene) }
            guard scene.state.servers[PoolScene.two]?.maintenance.isRebootOrdered == true else { continue }
            #expect(scene.state.machines(on: PoolScene.two).isEmpty)
            scene.open(PoolScene.two, boot: 2)
        }
        return scene.state.tasks[task]?.state == .done
    }

    private func carryOut(orderOf machine: VirtualMachine, _ scene: inout PoolScene) throws {
        switch machine.placement?.order?.action {
        case .stop: scene.observe(machine.id, .stopped(.requested, cause: .empty))
        case .migrate(let migration):
            scene.apply(
                .migrationReported(machine.id, server: migration.target, session: migration.session, epoch: migration.epoch, .received),
                by: .server(migration.target))
            scene.observe(machine.id, .running)
            for leftover in try #require(scene.state.machines[machine.id]).leftovers {
                let session = scene.session(of: leftover.server)
                scene.apply(
                    .leftoverGone(machine.id, server: leftover.server, session: session, epoch: leftover.epoch),
                    by: .server(leftover.server))
            }
        default: break
        }
    }

    @Test(
        "a rolling reboot breaks only a user's hard rule, and the machines return", arguments: RuleKind.allCases,
        ["user", "manager", "format 1"])
    func rebootsDespiteRule(kind: RuleKind, author: String) throws {
        var pool = try pool(format: author == "format 1" ? 1 : 2)
        let servers = kind == .affinity ? Array(repeating: PoolScene.two, count: 3) : [PoolScene.one, PoolScene.two, PoolScene.three]
        let machines = try run(on: servers, &pool)
        let rule = try PoolScene.rule("mine", kind, machines: ["my0", "my1", "my2"])
        _ = try create(rule, by: author == "manager" ? PoolScene.root : pool.sara, &pool.scene)

        #expect(try reboot(&pool.scene) == (author == "user"))

        #expect(machines.map { pool.scene.state.machines[$0]?.placement?.server } == servers)
    }

    @Test("the members that a user has added to a manager's rule hold up no reboot", arguments: [[], [1], [0, 1, 2]] as [[Int]])
    func rebootsDespiteTags(ofManager: [Int]) throws {
        var pool = try pool()
        let machines = try run(on: [PoolScene.one, PoolScene.two, PoolScene.three], &pool)
        try pool.scene.createRule(try PoolScene.rule("apart", tags: ["db"]))
        for (number, machine) in machines.enumerated() {
            let author = ofManager.contains(number) ? PoolScene.root : pool.sara
            pool.scene.apply(.putTag(machine, key: try PoolScene.tag("db"), value: ""), by: author)
        }

        #expect(try reboot(&pool.scene) == (ofManager.count < 3))
    }

    @Test("a rolling reboot ends the crashed guest of a user, also if it crashes late", arguments: [1, 2], [true, false])
    func endsCrashedGuest(format: Int, isLate: Bool) throws {
        var pool = try pool(format: format)
        let last = try #require(try run(on: [PoolScene.two, PoolScene.two], &pool).last)
        if !isLate { pool.scene.observe(last, .ended(.crashed, isTooSoon: false)) }

        let isDone = try reboot(&pool.scene) { scene in
            if isLate { scene.observe(last, .ended(.crashed, isTooSoon: false)) }
        }

        #expect(isDone == (format == 2))
        #expect((pool.scene.state.machines[last]?.placement == nil) == (format == 2))
    }
}
