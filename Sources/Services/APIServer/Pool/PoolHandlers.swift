import AgentCore
import AgentPorts
import APIDocuments
import NetworkPorts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The pool as a whole, its settings, and the description of its API.
struct PoolHandlers: Handlers {
    static let routes = [
        Route(API.description, description),
        Route(API.showMaster, showMaster),
        Route(API.showPool, showPool),
        Route(API.showSettings, showSettings),
        Route(API.changeSettings, changeSettings),
    ]

    let api: PoolAPI

    func description(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        // The text is long and needs no credential. Clients that request it constantly would slow down the others.
        try callers.admitStranger(request, costing: APILimits.descriptionCost)
        return .text(OpenAPIDocument.text, mediaType: "application/json")
    }

    func showMaster(_ request: APIRequest) async throws(APIRefusal) -> Reply<MasterDocument> {
        try await reads.answer(request) { state, context throws(APIRefusal) in MasterDocument(state, context) }
    }

    func showPool(_ request: APIRequest) async throws(APIRefusal) -> Reply<PoolDocument> {
        try await reads.answer(request) { state, _ throws(APIRefusal) in
            PoolDocument(present: state, try state.foundedPool())
        }
    }

    func showSettings(_ request: APIRequest) async throws(APIRefusal) -> Reply<PoolSettingsDocument> {
        try await reads.answer(request) { state, _ throws(APIRefusal) in
            _ = try state.foundedPool()
            return PoolSettingsDocument(state)
        }
    }

    func changeSettings(_ request: APIRequest, _ wanted: ChangeSettingsRequest) async throws(APIRefusal) -> Reply<PoolSettingsDocument> {
        if let ratio = wanted.overcommitRatio {
            try RequestValues.check(ratio, "The CPU overcommit can be", PoolLimits.overcommitRatio, "virtual CPUs per physical CPU")
        }
        if let limit = wanted.voterLimit, !PoolLimits.voterLimits.contains(limit) {
            throw APIRefusal(.badRequest, cause: "The maximum number of voting servers cannot be \(limit).", remedy: "Choose 1, 3, 5 or 7.")
        }
        if let seconds = wanted.voterReplacementSeconds {
            try RequestValues.check(
                Int(seconds), "waiting time for a voter replacement", PoolLimits.voterReplacementSeconds,
                unit: "s")
        }
        try RequestValues.check(wanted.voters?.count ?? 0, "A pool can have", 0...7, "voters")
        var voters: [MemberReference] = []
        for name in wanted.voters ?? [] { voters.append(try References.server(named: name)) }
        var change = PoolSettingsChange(
            overcommitRatio: wanted.overcommitRatio, voterLimit: wanted.voterLimit,
            voterReplacement: wanted.voterReplacementSeconds.map { .seconds($0) }, allowedDiskPaths: wanted.allowDiskPaths ?? [],
            disallowedDiskPaths: wanted.disallowDiskPaths ?? [], correctsTime: wanted.correctTime ?? false,
            voters: wanted.voters == nil ? nil : voters, availability: try ProtectionReading.change(wanted.highAvailability))
        change.requiresSecondFactor = wanted.requireSecondFactor
        if let capacity = wanted.capacity { change.capacity = try capacity.change() }
        change.address = wanted.address
        change.addressName = wanted.addressName
        change.migrationNetwork = wanted.migrationNetwork
        if let address = wanted.address.flatMap({ PoolAddress($0) }), let fault = try await obstacle(to: address) {
            // A refusal of the pool is more exact: it knows that the other computer is a server or a guest.
            throw try await writes.refusal(of: .changeSettings(change), for: request) ?? APIRefusal(PoolRefusal(.networkConflict, fault))
        }
        return try await writes.write(.changeSettings(change), for: request) { state, _ throws(APIRefusal) in
            PoolSettingsDocument(state)
        }
    }

    /// Looks at the network of this server. The server that will hold the address looks again before it takes it.
    private func obstacle(to address: PoolAddress) async throws(APIRefusal) -> Message? {
        let known = try await reads.look(.linearizable, seenBy: .everything) { state, context throws(APIRefusal) in
            let inside = state.activeServers.filter { $0.knownAddresses.contains(where: address.subnet.contains) }.map(\.id)
            return (
                present: state.settings.address, server: state.nameOfServer(context.answeredBy)?.text ?? "",
                isElsewhere: !inside.isEmpty && !inside.contains(context.answeredBy)
            )
        }.document
        guard address != known.present, let fault = await api.monitoring.addresses?.probe(address) else { return nil }
        if fault == .noInterface, known.isElsewhere { return nil }
        // The pool itself answers if only the prefix length changes.
        if case .inUse = fault, address.ip == known.present?.ip { return nil }
        return fault.message(about: address, on: known.server)
    }
}

extension PoolView {
    /// The pool; it exists in each member's state once the first entry is applied.
    func foundedPool() throws(APIRefusal) -> PoolSummary {
        guard let pool else { throw .noMaster("this server has not received the pool's state yet") }
        return pool
    }
}
