import AgentCore
import AgentPorts
import APIDocuments
import FoundationEssentials
import MachineDrafts
import NetworkPorts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// Finds out whether the frames of a network travel between all servers. Nothing of that is in the log.
struct NetworkCheckHandlers: Handlers {
    static let routes = [
        Route(NetworkAPI.checkNetwork, checkNetwork),
        Route(NetworkAPI.probeNetwork, probeNetwork),
    ]

    let api: PoolAPI

    private struct Setting: Sendable {
        let network: Network
        let servers: [Server]
        let own: ServerID
    }

    private func setting(of request: APIRequest) async throws(APIRefusal) -> Reading<Setting> {
        return try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
            Setting(
                network: try state.network(atPath: request.parameter("name")), servers: state.activeServers.filter { !$0.isWitness },
                own: context.answeredBy)
        }
    }

    func checkNetwork(_ request: APIRequest) async throws(APIRefusal) -> Reply<NetworkCheckDocument> {
        let read = try await setting(of: request)
        let (setting, check) = (read.document, Int(MachineReading.randomIdentifier().low & 0xFF_FFFF))
        var findings: [String] = []
        var servers = setting.servers
        var results: [String: NetworkProbeDocument] = [:]
        for listen in [false, true] {
            let step = NetworkProbeRequest(check: check, listen: listen)
            results = await withTaskGroup(of: (String, NetworkProbeDocument?).self) { group in
                for server in servers { group.addTask { (server.name.text, await self.result(of: step, on: server, setting)) } }
                return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
            }
            servers.removeAll { server in
                let silence = "It does not answer. Check its agent with `systemctl status ovm-agent`."
                guard let cause = results[server.name.text].map(\.cause) ?? silence else { return false }
                findings.append("Server \(server.name) could not take part. \(cause)")
                return true
            }
        }
        let names = servers.map(\.name.text)
        findings += NetworkVerdict(setting.network, servers: names, heard: results).findings
        return Reply(NetworkCheckDocument(network: setting.network.name.text, servers: names, findings: findings), read)
    }

    func probeNetwork(_ request: APIRequest, _ step: NetworkProbeRequest) async throws(APIRefusal) -> Reply<NetworkProbeDocument> {
        try RequestValues.check(step.check, "number of the check", 0...0xFF_FFFF)
        let read = try await setting(of: request)
        return Reply(await take(step, read.document), read)
    }

    /// Nil if the server does not answer.
    private func result(of step: NetworkProbeRequest, on server: Server, _ setting: Setting) async -> NetworkProbeDocument? {
        guard server.id != setting.own else { return await take(step, setting) }
        do {
            let (path, body) = (NetworkAPI.probeNetwork.path(setting.network.name.text), try APIJSON.bytes(of: step))
            guard let answer = await api.monitoring.members?.post(body, to: path, of: MemberDocument(server)) else { return nil }
            return try APIJSON.decode(NetworkProbeDocument.self, from: Data(answer))
        } catch {
            return nil
        }
    }

    private func take(_ step: NetworkProbeRequest, _ setting: Setting) async -> NetworkProbeDocument {
        var result = NetworkProbeDocument(small: [], large: [])
        let facts = setting.servers.first { $0.id == setting.own }?.facts
        do throws(NetworkError) {
            guard let host = api.monitoring.networks, facts?.bridges.contains(where: { $0.name == setting.network.name.text }) == true
            else {
                let fault = facts?.networkFaults.first { $0.network == setting.network.name }
                throw NetworkError(fault?.cause ?? "It does not have the network. Look at `ovm network show \(setting.network.name)`.")
            }
            guard step.listen else {
                try await host.send(NetworkProbe(check: UInt64(step.check), of: setting.own), in: setting.network)
                return result
            }
            let probes = setting.servers.filter { $0.id != setting.own }.map {
                ($0.name.text, NetworkProbe(check: UInt64(step.check), of: $0.id))
            }
            let heard = try await host.heard(probes.flatMap { [$1.small, $1.large] }, in: setting.network)
            (result.small, result.large) = (
                probes.filter { heard.contains($1.small) }.map(\.0), probes.filter { heard.contains($1.large) }.map(\.0)
            )
        } catch {
            result.cause = error.message
        }
        return result
    }
}

/// Names the servers whose switch ports are probably wrong.
struct NetworkVerdict {
    private static let listedPairs = 16

    private(set) var findings: [String] = []

    /// - Parameter heard: the frames that have reached each server.
    init(_ network: Network, servers: [String], heard: [String: NetworkProbeDocument]) {
        let advice =
            switch network.kind {
            case .bridge: "leads to the same network"
            case .vlan(let tag, _): "carries VLAN \(tag) with its tag"
            case .private: "lets UDP port \(TunnelPlan.port) pass (4789 until the pool has data format 2)"
            }
        func arrives(_ frames: (NetworkProbeDocument) -> [String], _ one: String, _ other: String) -> Bool {
            heard[one].map(frames)?.contains(other) == true && heard[other].map(frames)?.contains(one) == true
        }
        // A path that loses all frames is reported once.
        add(among: servers, "Frames", remedy: advice) { !arrives(\.small, $0, $1) && !arrives(\.large, $0, $1) }
        let needed = network.mtu.map { $0 + (network.kind == .private ? NetworkLimits.tunnelBytes : 0) }
        let size: String = "has an MTU of \(needed.map { "at least \($0)" } ?? "the bridge's size")"
        let fragments: String = " and no smaller one than the server's card, and lets IP fragments pass"
        add(among: servers, "Large frames", remedy: network.kind == .private ? size + fragments : size) {
            arrives(\.small, $0, $1) && !arrives(\.large, $0, $1)
        }
    }

    private mutating func add(among servers: [String], _ subject: String, remedy: String, isBroken: (String, String) -> Bool) {
        let alone = servers.filter { server in servers.allSatisfy { $0 == server || isBroken(server, $0) } }
        if servers.count > 1, alone.count == servers.count {
            return findings.append("\(subject) do not travel between any two servers. Check that each switch port \(remedy).")
        }
        for server in alone where servers.count > 1 {
            findings.append("\(subject) do not travel between \(server) and any other server. Check that its switch port \(remedy).")
        }
        let rest = servers.filter { !alone.contains($0) }
        let pairs = rest.indices.flatMap { index in rest[(index + 1)...].filter { isBroken(rest[index], $0) }.map { (rest[index], $0) } }
        for (one, other) in pairs.prefix(Self.listedPairs) {
            findings.append("\(subject) do not travel between \(one) and \(other). Check that the link between their switches \(remedy).")
        }
        if pairs.count > Self.listedPairs { findings.append("\(pairs.count - Self.listedPairs) more pairs of servers have that fault.") }
    }
}
