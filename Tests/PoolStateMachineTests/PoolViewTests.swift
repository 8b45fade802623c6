import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("The view of a reader")
struct PoolViewTests {
    private func view(_ pool: TwoGroups, of principal: Principal) -> PoolView {
        PoolView(pool.scene.state, seenBy: pool.scene.state.visibility(of: principal))
    }

    @Test("keeps its machines when the state changes, and shares the unchanged ones with it")
    func keepsMachines() throws {
        var pool = try TwoGroups(servers: 2)
        let before = view(pool, of: PoolScene.root)

        try pool.scene.tag(pool.till, "role", "web")

        let after = view(pool, of: PoolScene.root)
        #expect(before.machine(pool.till)?.tags.count == 0 && after.machine(pool.till)?.tags.count == 1)
        #expect(before.machineCount == 2 && before.storedMachine(pool.probe) === after.storedMachine(pool.probe))
    }

    @Test("has only the reader's machines, rules, tasks, groups and account, and no join tokens")
    func filters() throws {
        var pool = try TwoGroups(servers: 2)
        let till = try #require(pool.scene.state.machines[pool.till])
        let probe = try #require(pool.scene.state.machines[pool.probe])
        let task = try pool.scene.start(pool.till)
        pool.scene.apply(.createRule(try PoolScene.rule("mixed", .antiAffinity, machines: ["till", "probe"])))

        let sara = view(pool, of: pool.sara)
        let leo = view(pool, of: pool.leo)
        let root = view(pool, of: PoolScene.root)

        #expect(Array(sara.machines).map(\.id) == [pool.till] && sara.machineCount == 1 && sara.machinesInOrder.map(\.name) == [till.name])
        #expect(leo.machine(pool.till) == nil && leo.machine(named: till.name) == nil && leo.machine(named: probe.name) != nil)
        #expect(sara.machines(on: PoolScene.one).count + sara.machines(on: PoolScene.two).count == 1)
        #expect(leo.machines(on: PoolScene.one).isEmpty && leo.machines(on: PoolScene.two).isEmpty)
        #expect(sara.task(task) != nil && leo.task(task) == nil && leo.tasks.isEmpty)
        #expect(sara.rules.isEmpty && sara.rules(of: till).isEmpty && root.rules.count == 1 && root.rules(of: till).count == 1)
        #expect(sara.accounts.values.map(\.name) == ["sara"] && Array(sara.groups.keys) == [pool.shop])
        #expect(sara.tokens.isEmpty && !root.tokens.isEmpty)
        #expect(root.isComplete && !sara.isComplete && root.machineCount == 2)
        let reservations = [PoolScene.one, PoolScene.two].map { leo.reservations(on: $0) }
        #expect(reservations.map(\.machines) == [0, 0] && reservations.contains { $0.memory > .zero })
    }

    @Test("a rule of the reader does not show the name of a deleted machine, which may have belonged to others")
    func hidesDeletedMembers() throws {
        var pool = try TwoGroups()
        let third = try pool.scene.createMachine("scale", by: pool.sara)
        pool.scene.apply(.createRule(try PoolScene.rule("mixed", .antiAffinity, machines: ["till", "scale", "probe"])))
        pool.scene.apply(.deleteMachine(pool.probe))

        let shown = view(pool, of: pool.sara).rules.first?.definition.machines.map(\.text)

        #expect(shown == ["scale", "till"] && pool.scene.state.machines[third] != nil)
        #expect(view(pool, of: PoolScene.root).rules.first?.definition.machines.count == 2)
    }

    @Test("without a master, the machines of a silent server are Unknown for readers, and no text proposes what needs a master")
    func showsSilence() throws {
        var scene = try PoolScene(servers: 3)
        let machines = [try scene.runMachine("web", on: PoolScene.two), try scene.runMachine("db", on: PoolScene.three)]

        let shown = scene.state.withoutMaster(silent: [PoolScene.two])

        #expect(machines.map { shown.machines[$0]?.status } == [.unknown, .running])
        let cause = shown.machines[machines[0]]?.cause ?? .empty
        #expect(cause.includes(.startAgentWithoutMaster) && !cause.includes(.startAgentOrDeclareDead))
        #expect(shown.appliedIndex == scene.state.appliedIndex && shown.events.count == scene.state.events.count)
        #expect(scene.state.machines[machines[0]]?.status == .running)
    }

    @Test("a server does not show the unmanaged domains of others, and its obstacle names none of them")
    func hidesDomains() throws {
        var pool = try TwoGroups()
        let unmanagedDomains = [pool.till, pool.probe].map { UnmanagedDomain(machine: $0, domain: 7) }
        pool.scene.apply(.unmanagedDomains(server: PoolScene.one, session: SessionNumber(1), unmanagedDomains), by: .server(PoolScene.one))
        pool.scene.apply(
            .sessionBlocked(server: PoolScene.one, session: SessionNumber(1), blockedReason: .foreign("Domain 7 (probe) runs here.")),
            by: .server(PoolScene.one))

        let sara = try #require(view(pool, of: pool.sara).server(PoolScene.one))
        let root = try #require(view(pool, of: PoolScene.root).server(PoolScene.one))

        #expect(sara.unmanagedDomains.map(\.machine) == [pool.till] && root.unmanagedDomains.count == 2)
        #expect(sara.blockedReason == .blockedReasonHidden(server: "alpha"))
        #expect(root.blockedReason == .foreign("Domain 7 (probe) runs here."))
    }

    @Test("an event belongs to the readers that the machine had then")
    func keepsFormerEvents() throws {
        var pool = try TwoGroups()
        pool.scene.apply(.machine(.numbered(pool.probe), .assign(owner: .named("sara"), group: .numbered(pool.shop))))

        let events = view(pool, of: pool.sara).events(after: .zero, most: 100) ?? []

        #expect(events.map(\.kind) == ["vm-created", "vm-assigned"] && events.map(\.object) == ["till", "probe"])
    }

    @Test("the events of a machine, and refusals to its user, do not name a rule with machines of others")
    func hidesRuleNames() throws {
        var pool = try TwoGroups()
        let scale = try pool.scene.createMachine("scale", by: pool.sara)
        _ = try pool.scene.createMachine("laser", by: pool.leo)
        pool.scene.apply(.createRule(try PoolScene.rule("hidden", .affinity, machines: ["probe", "laser"])))
        let hidden = RuleReference.named(try #require(RuleName("hidden")))
        for machine in [pool.till, scale] {
            let outcome = pool.scene.apply(.changeMachine(machine, MachineChange(addedRules: [hidden])))
            #expect(outcome == .done(.none))
        }

        let events = view(pool, of: pool.sara).events(after: .zero, most: 100) ?? []
        let refused = pool.scene.apply(.createRule(try PoolScene.rule("mine", .antiAffinity, machines: ["till", "scale"])), by: pool.sara)

        let changes = events.filter { $0.kind == "vm-changed" }.map(\.message)
        #expect(changes.allSatisfy { $0.includes(.addedToRules(rules: [Message.hiddenRule])) })
        #expect(events.count { $0.kind == "vm-changed" } == 2)
        guard case .refused(let refusal) = refused else { return #expect(Bool(false), "\(refused)") }
        #expect(refusal.type == .ruleContradicts && refusal.message.includes(.contradictsHiddenRule) && refusal.message["other"] == nil)
    }
}
