import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("Decisions that a data format has changed (hazard B20)")
struct ChangedDecisionTests {
    /// The user sara creates a rule for two of her machines, and changes it.
    private func changeOwnRule(in pool: inout TwoGroups, machine: String? = nil, tag: String? = nil) throws -> CommandOutcome {
        let name = "desk\(pool.scene.state.appliedIndex)"
        _ = try pool.scene.createMachine(name, by: pool.sara)
        let created = pool.scene.apply(.createRule(try PoolScene.rule(name, machines: ["till", name])), by: pool.sara)
        guard case .done(.rule(let rule)) = created else { throw SceneError(outcome: created) }
        let change = RuleChange(
            addedMachines: machine.flatMap { VirtualMachineName($0) }.map { [$0] } ?? [],
            addedTags: tag.flatMap { TagSelector($0) }.map { [$0] } ?? [])
        return pool.scene.apply(.changeRule(rule, change), by: pool.sara)
    }

    @Test("a user adds no foreign machine and no tag to a rule")
    func reviewsRuleAfterChange() throws {
        var pool = try TwoGroups()
        _ = try pool.scene.createMachine("scale", by: pool.sara)

        expectRefused(try changeOwnRule(in: &pool, machine: "probe"), .machineNotFound)
        expectRefused(try changeOwnRule(in: &pool, tag: "env"), .notAllowed)
        #expect(try changeOwnRule(in: &pool, machine: "scale") == .done(.none))

        let rules = pool.scene.state.rules.values.map(\.definition)
        #expect(rules.map(\.machines.count).sorted() == [2, 2, 3] && rules.allSatisfy(\.tags.isEmpty))
    }

    @Test("the former decision holds until the format rises, also after a state snapshot")
    func keepsFormerDecision() throws {
        var pool = try TwoGroups(format: 1)
        pool.scene.open(PoolScene.one, format: 2)
        #expect(try changeOwnRule(in: &pool, machine: "probe") == .done(.none))
        #expect(try changeOwnRule(in: &pool, tag: "env") == .done(.none))

        pool.scene.raiseFormat(to: 2)
        pool.scene.state = try PoolState(restoring: pool.scene.state.parts)

        expectRefused(try changeOwnRule(in: &pool, machine: "probe"), .machineNotFound)
    }

    @Test("advice names the servers that keep the pool on the former decisions")
    func namesLaggingServers() throws {
        var scene = try PoolScene(servers: 2, format: 1)
        func advice() -> [Message] {
            PoolAdvice(state: scene.state).findings.map(\.cause.message).filter { $0.includes(.alertUpgradeUnfinished) }
        }
        #expect(advice() == [])

        scene.open(PoolScene.one, format: 2)
        #expect(advice() == [.alertUpgradeUnfinished(servers: Message.naming(["beta"]))])

        scene.open(PoolScene.two, format: 2)
        #expect(advice() == [])
    }

    @Test("a rise repairs the state once for each decision that it passes, in the order of the table")
    func repairsOnce() throws {
        func decision(format: Int, digit: Int) -> ChangedDecision {
            ChangedDecision(format: format) { $0.settings.overcommitRatio = $0.settings.overcommitRatio * 10 + digit }
        }
        let table = [
            decision(format: 2, digit: 1), decision(format: 3, digit: 2), decision(format: 2, digit: 3), decision(format: 4, digit: 4),
        ]
        var state = try PoolScene(format: 1).state
        state.settings.overcommitRatio = 0

        state.enter(format: 3, with: table)
        #expect(state.settings.overcommitRatio == 123)
        state.enter(format: 4, with: table)
        #expect(state.settings.overcommitRatio == 1_234)
    }

    @Test("each decision has a format that this program supports")
    func hasKnownFormats() {
        #expect(ChangedDecision.all.allSatisfy { (2...PoolCommand.newestFormat).contains($0.format) })
    }
}
