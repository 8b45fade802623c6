package import APIDocuments

extension PoolClient {
    /// All rules between virtual machines, by name.
    package func rules() async throws(ClientError) -> Page<RuleDocument> { try await readAll(API.listRules) }

    /// A rule with its members.
    package func rule(_ name: String) async throws(ClientError) -> RuleDocument { try await call(API.showRule, name) }

    package func createRule(_ request: CreateRuleRequest) async throws(ClientError) -> RuleDocument {
        try await call(API.createRule, body: request)
    }

    package func changeRule(_ name: String, _ request: ChangeRuleRequest) async throws(ClientError) -> RuleDocument {
        try await call(API.changeRule, name, body: request)
    }

    package func deleteRule(_ name: String) async throws(ClientError) { _ = try await call(API.deleteRule, name) }

    /// Where a virtual machine would start, and why.
    ///
    /// - Parameters:
    ///   - memoryMiB: the memory to assume; nil for the present size.
    ///   - virtualCPUs: the number of virtual CPUs to assume; nil for the present number.
    ///   - without: servers that are assumed to be gone.
    package func explain(
        _ name: String, memoryMiB: Int? = nil, virtualCPUs: Int? = nil, without: [String] = []
    ) async throws(ClientError) -> ExplanationDocument {
        let query: APIQuery = [
            "memoryMiB": memoryMiB?.description, "virtualCPUs": virtualCPUs?.description,
            "without": without.isEmpty ? nil : without.joined(separator: ","),
        ]
        return try await call(API.explainMachine, name, query: query)
    }

    /// The same for a virtual machine that does not exist yet.
    package func explain(_ request: ExplainRequest) async throws(ClientError) -> ExplanationDocument {
        try await call(API.explainConfiguration, body: request)
    }
}
