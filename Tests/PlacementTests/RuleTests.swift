import Placement
import PoolModel
import Testing

@Suite("Rules between virtual machines")
struct RuleTests {
    private static let names = ["alpha", "beta", "gamma"]

    private static func servers() throws -> [PlacementCandidate] {
        try names.enumerated().map { try PlacementScene.server(UInt64($0.offset) + 1, $0.element) }
    }

    /// Returns a rule with other members on these servers. Each server has the name of its first member and the number of its members.
    private static func rule(
        _ name: String = "rule", _ kind: RuleKind, _ strength: RuleStrength = .hard, at others: [UInt64: (String, Int)]
    ) throws -> PlacementRule {
        var placed: [ServerID: PlacedMembers] = [:]
        for (server, members) in others {
            placed[ServerID(server)] = PlacedMembers(first: try #require(VirtualMachineName(members.0)), count: members.1)
        }
        return PlacementRule(name: try #require(RuleName(name)), kind: kind, strength: strength, others: placed)
    }

    private static func decide(
        _ rules: [PlacementRule], among servers: [PlacementCandidate]? = nil, without: [UInt64] = [], preferred: [UInt64] = []
    ) throws -> PlacementDecision {
        PlacementPlanner.decide(
            PlacementQuestion(
                requirements: PlacementScene.machine(), preferredServers: preferred.map { ServerID($0) },
                candidates: try servers ?? Self.servers(), overcommitRatio: 4, leftOut: without.map { ServerID($0) }, rules: rules))
    }

    private static func refusals(_ decision: PlacementDecision) -> [String: PlacementRefusal] {
        Dictionary(
            uniqueKeysWithValues: decision.verdicts.compactMap { verdict in
                guard case .refused(let refusal) = verdict.finding else { return nil }
                return (verdict.name.text, refusal)
            })
    }

    @Test("hard anti-affinity refuses each server that has a member, and names the member")
    func keepsApart() throws {
        let decision = try Self.decide([try Self.rule("spread", .antiAffinity, at: [1: ("web01", 1), 2: ("web02", 3)])])

        #expect(decision.chosen == ServerID(3))
        let expected: [String: Message] = [
            "alpha": .hostsOpponent(vm: "web01", others: 0, rule: "spread"), "beta": .hostsOpponent(vm: "web02", others: 2, rule: "spread"),
        ]
        #expect(Self.refusals(decision).mapValues(\.message) == expected)
        #expect(Self.refusals(decision).values.allSatisfy { $0.type.rawValue == "anti-affinity-rule" })
    }

    @Test("hard affinity accepts only the server of the other members, and names that server")
    func keepsTogether() throws {
        let decision = try Self.decide([try Self.rule("pair", .affinity, at: [2: ("db01", 1)])])

        #expect(decision.chosen == ServerID(2))
        let expected = Message.lacksPartner(vm: "db01", others: 0, server: "beta", rule: "pair")
        #expect(Self.refusals(decision).mapValues(\.message) == ["alpha": expected, "gamma": expected])
        #expect(Self.refusals(decision).values.allSatisfy { $0.type.rawValue == "affinity-rule" })
    }

    @Test("a rule changes nothing if none of its other members is placed")
    func isSilentAlone() throws {
        let rules = [try Self.rule("a", .affinity, at: [:]), try Self.rule("b", .antiAffinity, at: [:])]

        #expect(try Self.decide(rules) == Self.decide([]))
    }

    @Test("if the members already run on several servers, affinity accepts each of these servers")
    func choosesAmongSplitMembers() throws {
        let decision = try Self.decide([try Self.rule("pair", .affinity, at: [1: ("db01", 1), 3: ("db02", 1)])])

        #expect(decision.chosen == ServerID(1))
        #expect(decision.verdicts.map(\.name.text) == ["alpha", "gamma", "beta"])
    }

    @Test("contradictory rules refuse every server, and each refusal names its rule")
    func contradicts() throws {
        let rules = [try Self.rule("apart", .antiAffinity, at: [2: ("db01", 1)]), try Self.rule("pair", .affinity, at: [2: ("db01", 1)])]

        let decision = try Self.decide(rules)

        #expect(decision.chosen == nil)
        #expect(
            Self.refusals(decision).mapValues(\.type.rawValue) == [
                "alpha": "affinity-rule", "beta": "anti-affinity-rule", "gamma": "affinity-rule",
            ])
    }

    @Test("fewer broken soft rules count more than any score")
    func softRulesComeFirst() throws {
        let full = try PlacementScene.server(3, "gamma", holding: [PlacementScene.machine(memory: 5_000)])
        let servers = [try PlacementScene.server(1, "alpha"), try PlacementScene.server(2, "beta"), full]
        let rules = [
            try Self.rule("pair", .affinity, .soft, at: [3: ("db01", 1)]),
            try Self.rule("spread", .antiAffinity, .soft, at: [1: ("web01", 1)]),
        ]

        let decision = try Self.decide(rules, among: servers)

        #expect(decision.verdicts.map(\.name.text) == ["gamma", "beta", "alpha"])
        #expect(decision.verdicts.map { $0.brokenRules.map(\.rule?.text) } == [[], ["pair"], ["pair", "spread"]])
        #expect(
            decision.verdicts.last?.brokenRules.map(\.breach) == [
                .softRuleKeepsTogether(rule: "pair", vm: "db01", others: 0, server: "gamma"),
                .softRuleKeepsApart(rule: "spread", vm: "web01", others: 0),
            ])
    }

    @Test("if every server breaks a soft rule, the server with the fewest members is chosen")
    func softRulesSpread() throws {
        let small = try PlacementScene.server(3, "gamma", facts: PlacementScene.facts(total: 5_000))
        let servers = [try PlacementScene.server(1, "alpha"), try PlacementScene.server(2, "beta"), small]

        let decision = try Self.decide(
            [try Self.rule("spread", .antiAffinity, .soft, at: [1: ("a", 2), 2: ("b", 2), 3: ("c", 1)])], among: servers)

        #expect(decision.chosen == ServerID(3))
    }

    @Test("a decision without the names that its reader may not see still says what the reason is", arguments: RuleKind.allCases)
    func hidesNames(kind: RuleKind) throws {
        let conflict = RuleConflict(
            rule: RuleName("secret-rule"), kind: kind, machine: VirtualMachineName("secret-machine"), count: 2,
            server: ServerName("beta"))
        let alpha = try #require(ServerName("alpha"))
        let disk = DiskHolder(
            path: "/a", machine: VirtualMachineName("secret-machine"), server: ServerID(1), name: alpha, isSuspended: false)
        let decision = PlacementDecision(
            chosen: nil,
            verdicts: [PlacementRefusal.brokenRule(conflict), .diskInUse(disk)].map {
                PlacementVerdict(server: ServerID(1), name: alpha, finding: .refused($0), brokenRules: [conflict])
            })

        let verdicts = decision.naming(machines: { _ in false }, rules: { _ in false }).verdicts
        let messages = verdicts.flatMap { verdict -> [Message] in
            guard case .refused(let refusal) = verdict.finding else { return [.empty] }
            return [refusal.message] + verdict.brokenRules.map(\.breach)
        }

        #expect(messages.allSatisfy { !$0.isEmpty && !$0.description.contains("secret") })
        #expect(messages[0] == .isForbiddenByRule(kind: kind))
        #expect(messages[2] == .diskIsInUse(path: "/a", holder: Message.diskHolder))
        #expect(decision.naming(machines: { _ in true }, rules: { _ in true }) == decision)
    }

    @Test("a soft rule refuses no server")
    func softRulesRefuseNothing() throws {
        let decision = try Self.decide([try Self.rule("spread", .antiAffinity, .soft, at: [1: ("a", 1)])], preferred: [1])

        #expect(decision.chosen == ServerID(1))
        #expect(decision.verdicts.first?.brokenRules.count == 1)
        #expect(decision.verdicts.dropFirst().allSatisfy { $0.brokenRules.isEmpty })
    }

    @Test("machines on a left-out server do not count")
    func leavesOut() throws {
        let rules = [try Self.rule("pair", .affinity, at: [2: ("db01", 1)])]

        let decision = try Self.decide(rules, without: [2])

        #expect(decision.chosen == ServerID(1))
        #expect(Self.refusals(decision) == ["beta": .leftOut])
    }

    @Test("a refusal names the server's state or facts first, then a rule, then missing resources")
    func ordersRefusals() throws {
        let servers = [
            try PlacementScene.server(1, "alpha", availability: .lost),
            try PlacementScene.server(2, "beta", holding: [PlacementScene.machine(memory: 8_000)]),
        ]

        let decision = try Self.decide([try Self.rule("spread", .antiAffinity, at: [1: ("a", 1), 2: ("b", 1)])], among: servers)

        #expect(Self.refusals(decision).mapValues(\.type.rawValue) == ["alpha": "lost", "beta": "anti-affinity-rule"])
    }
}
