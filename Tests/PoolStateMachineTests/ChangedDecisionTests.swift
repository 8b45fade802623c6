import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("Decisions that a data format has changed (hazard B20)")
struct ChangedDecisionTests {
    /// Creates a rule of the user sara, and lets her add the machine of another group and a tag.
    private func widenRule(in pool: inout TwoGroups, named name: String) throws -> [CommandOutcome] {
        _ = try pool.scene.createMachine("desk-\(name)", by: pool.sara)
        let created = pool.scene.apply(.createRule(try PoolScene.rule(name, machines: ["till", "desk-\(name)"])), by: pool.sara)
        guard case .done(.rule(let rule)) = created else { throw SceneError(outcome: created) }
        let machine = RuleChange(addedMachines: [try #require(VirtualMachineName("probe"))])
        let tag = RuleChange(addedTags: [TagSelector(key: try #require(TagKey("env")))])
        return [machine, tag].map { pool.scene.apply(.changeRule(rule, $0), by: pool.sara) }
    }

    @Test("a user adds no foreign machine and no tag to a rule")
    func reviewsRuleAfterChange() throws {
        var pool = try TwoGroups()

        let outcomes = try widenRule(in: &pool, named: "mine")

        expectRefused(outcomes[0], .machineNotFound)
        expectRefused(outcomes[1], .notAllowed)
        let rule = try #require(pool.scene.state.rules.values.first)
        #expect(rule.definition.machines.map(\.text) == ["desk-mine", "till"] && rule.definition.tags.isEmpty)

        _ = try pool.scene.createMachine("scale", by: pool.sara)
        let own = RuleChange(addedMachines: [try #require(VirtualMachineName("scale"))])
        #expect(pool.scene.apply(.changeRule(rule.id, own), by: pool.sara) == .done(.none))
    }

    @Test("the former decision holds until the format rises, also after a state snapshot")
    func keepsFormerDecision() throws {
        var pool = try TwoGroups(format: 1)
        pool.scene.open(PoolScene.one, format: 2)
        #expect(try widenRule(in: &pool, named: "before") == [.done(.none), .done(.none)])

        pool.scene.raiseFormat(to: 2)
        pool.scene.state = try PoolState(restoring: pool.scene.state.parts)

        expectRefused(try widenRule(in: &pool, named: "after")[0], .machineNotFound)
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
