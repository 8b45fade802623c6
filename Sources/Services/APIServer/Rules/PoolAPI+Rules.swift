import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    func listRules(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage(request) { RuleName($0) }
        return try await answerAside(request) { state, _ throws(APIRefusal) in
            let (rules, next) = page.cut(state.rules) { $0.definition.name }
            return RuleListDocument(rules: rules.map { RuleDocument($0, state, isComplete: false) }, next: next?.text)
        }
    }

    func showRule(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request) { state, _ throws(APIRefusal) in
            RuleDocument(try state.rule(atPath: request.parameter("name")), state, isComplete: true)
        }
    }

    func createRule(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let definition = try Self.definition(try RequestDocumentReading.read(CreateRuleRequest.self, from: body))
        let written = try await write(.createRule(definition), for: request, body: body)
        let made = try await lookAfter(written) { state, _ throws(APIRefusal) in
            RuleDocument(try state.rule(atPath: definition.name.text), state, isComplete: true)
        }
        return .json(
            Answered(made.document, meta: made.meta), status: 201,
            headers: [APIReply.Header("Location", "/v1/rules/\(PercentText.encode(definition.name.text))")]
                + APIReply.headers(of: made.meta))
    }

    func changeRule(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let change = try Self.change(try RequestDocumentReading.read(ChangeRuleRequest.self, from: body))
        return try await write(.rule(try Self.rule(request), .change(change)), for: request, body: body) { state, _ throws(APIRefusal) in
            RuleDocument(try state.rule(atPath: request.parameter("name")), state, isComplete: true)
        }
    }

    func deleteRule(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await write(.rule(try Self.rule(request), .delete), for: request) { _, _ throws(APIRefusal) in DoneDocument() }
    }

    // MARK: Reading

    private static func definition(_ wanted: CreateRuleRequest) throws(APIRefusal) -> RuleDefinition {
        guard let name = RuleName(wanted.name) else {
            throw .badValue("name", wanted.name, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        guard let kind = RuleKind(rawValue: wanted.kind) else {
            throw .badField("kind", wanted.kind, expected: "`affinity` or `anti-affinity`")
        }
        let strength = try strength(wanted.strength ?? RuleStrength.hard.rawValue)
        let tags = try selectors(wanted.tags ?? [], most: PoolLimits.tagsPerRule)
        return RuleDefinition(name: name, kind: kind, strength: strength, machines: try machines(wanted.machines ?? []), tags: tags)
    }

    private static func change(_ wanted: ChangeRuleRequest) throws(APIRefusal) -> RuleChange {
        RuleChange(
            strength: try wanted.strength.map { (word) throws(APIRefusal) in try strength(word) },
            addedMachines: try machines(wanted.addMachines ?? []), removedMachines: try machines(wanted.removeMachines ?? []),
            addedTags: try selectors(wanted.addTags ?? [], most: PoolLimits.tagsPerRule),
            removedTags: try selectors(wanted.removeTags ?? [], most: PoolLimits.tagsPerRule))
    }

    private static func strength(_ word: String) throws(APIRefusal) -> RuleStrength {
        guard let strength = RuleStrength(rawValue: word) else { throw .badField("strength", word, expected: "`hard` or `soft`") }
        return strength
    }

    private static func machines(_ texts: [String]) throws(APIRefusal) -> [VirtualMachineName] {
        // The length is checked first, so that a client cannot make this server read a long list. The pool counts again without duplicates.
        try check(texts.count, "A rule can list", 0...PoolLimits.machinesPerRule, "virtual machines")
        var machines: [VirtualMachineName] = []
        for text in texts {
            guard let machine = VirtualMachineName(text) else {
                throw .badValue(
                    "virtual machine name", text, expected: "1 to 80 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
            }
            machines.append(machine)
        }
        return machines
    }

    /// Reads tag selectors: `KEY` or `KEY=VALUE`.
    static func selectors(_ texts: [String], most: Int) throws(APIRefusal) -> [TagSelector] {
        try check(texts.count, "A rule can list", 0...most, "tags")
        var selectors: [TagSelector] = []
        for text in texts {
            guard let selector = TagSelector(text) else { throw .badValue("tag", text, expected: "KEY or KEY=VALUE") }
            selectors.append(selector)
        }
        return selectors
    }
}
