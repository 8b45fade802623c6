import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    func description() -> APIReply { .text(OpenAPIDocument.text, mediaType: "application/json") }

    func showMaster(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request) { state, context throws(APIRefusal) in MasterDocument(state, context) }
    }

    func showPool(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request) { state, context throws(APIRefusal) in
            PoolDocument(state, try state.foundedPool(), master: context.mastership.master, at: self.clock.now().wall)
        }
    }

    func showSettings(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request) { state, _ throws(APIRefusal) in
            _ = try state.foundedPool()
            return PoolSettingsDocument(state)
        }
    }

    func changeSettings(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(ChangeSettingsRequest.self, from: body)
        if let ratio = wanted.overcommitRatio {
            try Self.check(ratio, "The CPU overcommit can be", PoolLimits.overcommitRatio, "virtual CPUs per physical CPU")
        }
        if let limit = wanted.voterLimit, !PoolLimits.voterLimits.contains(limit) {
            throw APIRefusal(.badRequest, cause: "The maximum number of voting servers cannot be \(limit).", remedy: "Choose 1, 3, 5 or 7.")
        }
        if let seconds = wanted.voterReplacementSeconds {
            try Self.check(
                Int(seconds), "waiting time for a voter replacement", PoolLimits.voterReplacementSeconds,
                unit: "s")
        }
        try Self.check(wanted.voters?.count ?? 0, "A pool can have", 0...7, "voters")
        var voters: [MemberReference] = []
        for name in wanted.voters ?? [] { voters.append(try Self.server(named: name)) }
        let change = PoolSettingsChange(
            overcommitRatio: wanted.overcommitRatio, voterLimit: wanted.voterLimit,
            voterReplacement: wanted.voterReplacementSeconds.map { .seconds($0) }, allowedDiskPaths: wanted.allowDiskPaths ?? [],
            disallowedDiskPaths: wanted.disallowDiskPaths ?? [], correctsTime: wanted.correctTime ?? false,
            voters: wanted.voters == nil ? nil : voters)
        return try await write(.changeSettings(change), for: request, body: body) { state, _ throws(APIRefusal) in
            PoolSettingsDocument(state)
        }
    }
}

extension PoolView {
    /// The pool; it exists in each member's state once the first entry is applied.
    func foundedPool() throws(APIRefusal) -> PoolSummary {
        guard let pool else { throw PoolAPI.noMaster("this server has not received the pool's state yet") }
        return pool
    }
}
