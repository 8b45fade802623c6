import PoolModel
import PoolStateMachine
import Testing

@Suite("Rules in the pool's state")
struct RuleTests {
    @Test("hard anti-affinity spreads machines, and refuses one too many with the reason of every server")
    func spreads() throws {
        var scene = try PoolScene(servers: 2)
        let machines = try scene.createMachines("a", "b", "c")
        try scene.createRule(try PoolScene.rule("spread", machines: ["a", "b", "c"]))
        try scene.start(machines[0])
        try scene.start(machines[1])

        let outcome = scene.apply(.startMachine(machines[2]))

        #expect(Set([try scene.place(of: "a"), try scene.place(of: "b")]) == [PoolScene.one, PoolScene.two])
        expectRefused(outcome, .noServerFits)
        guard case .refused(let refusal) = outcome else { return }
        for opponent in ["a", "b"] { #expect(refusal.message.includes(.hostsOpponent(vm: opponent, rule: "spread"))) }
        #expect(refusal.message.includes(.makeRuleSoft(rule: "spread")))
    }

    @Test("a member on an unreachable server still counts there")
    func countsUnknown() throws {
        var scene = try PoolScene(servers: 2)
        let machines = try scene.createMachines("a", "b")
        try scene.createRule(try PoolScene.rule("pair", .affinity, machines: ["a", "b"]))
        try scene.start(machines[0])
        let server = try #require(try scene.place(of: "a"))
        scene.observe(machines[0], .running)
        scene.reach(server, false)

        expectRefused(scene.apply(.startMachine(machines[1])), .noServerFits)

        scene.reach(server, true)
        try scene.start(machines[1])
        #expect(try scene.place(of: "b") == server)
    }

    @Test("a stopped member does not count")
    func forgetsStopped() throws {
        var scene = try PoolScene(servers: 1)
        let machines = try scene.createMachines("a", "b")
        try scene.createRule(try PoolScene.rule(machines: ["a", "b"]))
        try scene.start(machines[0])
        expectRefused(scene.apply(.startMachine(machines[1])), .noServerFits)

        scene.observe(machines[0], .stopped(.poweredOffItself, cause: .foreign("It powered itself off.")))

        try scene.start(machines[1])
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a rule selects members by their present tags: by key, or by key and value")
    func selectsByTags() throws {
        var scene = try PoolScene(servers: 2)
        let machines = try scene.createMachines("a", "b", "c")
        try scene.createRule(try PoolScene.rule("spread", tags: ["role=web"]))
        try scene.createRule(try PoolScene.rule("zone", .affinity, tags: ["zone"]))
        for machine in machines { try scene.tag(machine, "role", "db") }
        for machine in machines { try scene.start(machine) }
        #expect(try scene.breaches("spread") == [:])

        // No running machine is moved, and the rule is shown as broken.
        for machine in machines { try scene.tag(machine, "role", "web") }
        let together = try scene.breaches("spread")
        try scene.tag(machines[0], "zone", "x")
        try scene.tag(machines[1], "zone", "y")

        #expect(together.values.flatMap { $0 }.count == 2)
        #expect(try scene.breaches("zone") == [1: ["a"], 2: ["b"]])
        #expect(scene.apply(.deleteTag(machines[1], key: try PoolScene.tag("zone"))) == .done(.none))
        #expect(try scene.breaches("zone") == [:])
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a new rule applies to machines that already run, until it is deleted")
    func comesLater() throws {
        var scene = try PoolScene(servers: 1)
        let machines = try scene.createMachines("a", "b", "c")
        for machine in machines { try scene.tag(machine, "role", "web") }
        try scene.start(machines[0])
        try scene.start(machines[1])

        let rule = try scene.createRule(try PoolScene.rule("spread", machines: ["a", "b"], tags: ["role=web"]))

        #expect(try scene.breaches("spread") == [1: ["a", "b"]])
        expectRefused(scene.apply(.startMachine(machines[2])), .noServerFits)
        #expect(scene.apply(.deleteRule(rule)) == .done(.none))
        try scene.start(machines[2])
        expectRefused(scene.apply(.deleteRule(rule)), .ruleNotFound)
        #expect(scene.state.inconsistency == nil)
    }

    @Test("the event of a placement names the soft rules that it breaks")
    func namesBrokenSoftRule() throws {
        var scene = try PoolScene(servers: 1)
        let machines = try scene.createMachines("a", "b")
        try scene.createRule(try PoolScene.rule("spread", .antiAffinity, .soft, machines: ["a", "b"]))
        try scene.start(machines[0])

        try scene.start(machines[1])

        let placed = try #require(scene.state.events.events.last { $0.kind == "vm-placed" })
        #expect(placed.message.includes(.onlySuitableServer) && placed.message.includes(.choiceBreaksRule(server: "alpha")))
        #expect(placed.message.includes(.softRuleKeepsApart(rule: "spread", vm: "a")))
    }

    @Test("the event of a placement says whether free resources or a soft rule chose the server")
    func namesReasonOfChoice() throws {
        var scene = try PoolScene(servers: 2)
        let machines = try scene.createMachines("a", "b")
        try scene.createRule(try PoolScene.rule("pair", .affinity, .soft, machines: ["a", "b"]))

        for machine in machines { try scene.start(machine) }

        let messages = scene.state.events.events.filter { $0.kind == "vm-placed" }.map(\.message)
        #expect(messages.first?["server"] == .text("alpha") && messages.first?.includes(.equallyFree) == true)
        #expect(messages.last?.includes(.machineWillStart(vm: "b", server: "alpha")) == true)
        #expect(messages.last?.includes(.fitsRulesBest) == true)
    }

    @Test(
        "definitions without meaning are refused",
        arguments: [
            ([], [], PoolRefusalType.invalidValue), (["a"], [], .invalidValue), (["a", "none"], [], .machineNotFound),
            ([], (0...16).map { "t\($0)" }, .invalidValue), ([], ["t=" + String(repeating: "v", count: 1_025)], .invalidValue),
        ])
    func refusesDefinitions(machines: [String], tags: [String], type: PoolRefusalType) throws {
        var scene = try PoolScene()
        try scene.createMachines("a", "b")

        expectRefused(scene.apply(.createRule(try PoolScene.rule(machines: machines, tags: tags))), type)
    }

    @Test("names are unique, and the numbers of rules and of machines in a rule are limited")
    func bounds() throws {
        var scene = try PoolScene()
        let names = try (0...128).map { number in
            _ = try scene.createMachine("m\(number)")
            return "m\(number)"
        }
        expectRefused(scene.apply(.createRule(try PoolScene.rule(machines: names))), .invalidValue)
        for number in 0..<1_000 { try scene.createRule(try PoolScene.rule("r\(number)", machines: Array(names.dropFirst()))) }

        expectRefused(scene.apply(.createRule(try PoolScene.rule("r7", tags: ["t"]))), .ruleNameTaken)
        expectRefused(scene.apply(.createRule(try PoolScene.rule("more", tags: ["t"]))), .tooManyRules)
    }

    @Test("hard rules that contradict each other are refused: for two common machines, named or tagged, or for a common tag")
    func refusesContradictions() throws {
        var scene = try PoolScene()
        let machines = try scene.createMachines("a", "b", "c")
        try scene.createRule(try PoolScene.rule("apart", machines: ["a", "b"]))
        try scene.createRule(try PoolScene.rule("zone", .affinity, tags: ["zone=x"]))
        try scene.tag(machines[0], "pair")
        try scene.tag(machines[1], "pair")

        expectRefused(scene.apply(.createRule(try PoolScene.rule("pair", .affinity, machines: ["a", "b"]))), .ruleContradicts)
        expectRefused(scene.apply(.createRule(try PoolScene.rule("pair", .affinity, tags: ["pair"]))), .ruleContradicts)
        expectRefused(scene.apply(.createRule(try PoolScene.rule("zones", tags: ["zone"]))), .ruleContradicts)
        try scene.createRule(try PoolScene.rule("soft", .affinity, .soft, machines: ["a", "b"]))
        try scene.createRule(try PoolScene.rule("other", .affinity, machines: ["b", "c"]))
        try scene.createRule(try PoolScene.rule("zones", tags: ["zone=y"]))
    }

    @Test("a deleted machine leaves its rules, and a rule without members is deleted")
    func forgetsDeletedMembers() throws {
        var scene = try PoolScene(servers: 1)
        let machines = try scene.createMachines("a", "b")
        let rule = try scene.createRule(try PoolScene.rule("spread", machines: ["a", "b"]))
        #expect(scene.apply(.deleteMachine(machines[1])) == .done(.none))
        let left = scene.state.rules[rule]?.definition.machines
        let events = scene.state.events.events.suffix(2).map(\.kind)

        let id = try scene.createMachine("b")
        let again = try #require(scene.state.machines[id])

        #expect(left?.map(\.text) == ["a"] && events == ["vm-deleted", "rule-changed"])
        #expect(scene.state.rules(of: again).isEmpty)
        #expect(scene.apply(.deleteMachine(machines[0])) == .done(.none))
        #expect(scene.state.rules[rule] == nil)
    }

    @Test("rules are part of snapshots and of the digest")
    func survivesStateSnapshot() throws {
        var scene = try PoolScene(servers: 2)
        let machines = try scene.createMachines("a", "b")
        try scene.tag(machines[0], "role", "web")
        try scene.start(machines[0])
        let before = scene.state.digest
        try scene.createRule(try PoolScene.rule("spread", machines: ["a", "b"], tags: ["role", "role=web"]))

        let restored = try PoolState(restoring: scene.state.parts)

        #expect(restored.digest == scene.state.digest)
        #expect(restored.digest != before)
        #expect(restored.rulesInOrder == scene.state.rulesInOrder)
        #expect(scene.state.inconsistency == nil)
        var twice = scene.state.parts
        twice.rules += twice.rules
        #expect(throws: PoolStateRestoringError.self) { try PoolState(restoring: twice) }
    }
}
