import AgentCore
package import AgentPorts
package import Logging
package import NetworkPorts
package import PoolModel
package import PoolStateMachine

/// Keeps the pool's networks on this server.
package actor NetworkKeeper {
    private static let pause = Duration.milliseconds(500)
    /// The pauses after which it looks at the devices again, although the plan is the same.
    private static let pausesOfReview = 4
    /// The time after which it does that in a pool without networks. The look can then find only leftovers.
    private static let reviewWithoutNetworks: Duration = .seconds(15)
    /// The time in which the switches and the peers show that a new device has cut this server off.
    private static let settling = Duration.seconds(2)

    private let server: ServerID
    private let host: any NetworkPort
    private let log: Logger
    /// Nil until the agent has the pool's present state. An older state would delete the newer networks.
    private var states: [NetworkName: NetworkState]?
    /// The last report of this server. It counts until `states` is known.
    private let former: (bridges: [NetworkBridge], faults: [NetworkFault])
    private var networks: [Network]
    /// It begins as the last reported one, because the peers would drop a server whose facts lack the key.
    private var tunnelKey: [UInt8]
    /// The networks that have cut this server off. A change of such a network is a reason to try again.
    private var withdrawn: Set<Network> = []

    /// - Parameter stored: the state in the agent's own log.
    package init(on server: ServerID, stored: PoolState, host: any NetworkPort, log: Logger) {
        self.server = server
        self.host = host
        self.log = log
        networks = stored.networks.all
        let facts = stored.servers[server]?.facts
        tunnelKey = facts?.tunnelKey ?? []
        former = ((facts?.bridges ?? []).filter { stored.networks[$0.name]?.name.text == $0.name }, facts?.networkFaults ?? [])
    }

    /// Follows the pool until the task is cancelled.
    ///
    /// - Parameter onChange: called when `offering` has another result.
    package func run(in pool: any PoolGateway, onChange: @Sendable () -> Void) async {
        var (kept, pauses) = (NetworkPlan?.none, 0)
        var keptAt: ContinuousClock.Instant = .now
        var idleAt: LogIndex?
        repeat {
            let server = server
            let read = await pool.read(kept == nil ? .linearizable : .stale) { state, _ in NetworkPlan(of: server, state) }
            guard case .value(let plan, let context) = read else { continue }
            pauses += 1
            idleAt = plan.networks.isEmpty ? context.index : nil
            let isReviewDue: Bool = idleAt == nil ? pauses >= Self.pausesOfReview : keptAt + Self.reviewWithoutNetworks <= .now
            guard plan != kept || isReviewDue else { continue }
            let before = states
            let formerKey: [UInt8] = tunnelKey
            tunnelKey = await host.tunnelKey() ?? formerKey
            // This comes first, because a server without a majority could not tell later whether a new VLAN is the cause.
            let known = kept?.networks ?? []
            let hasNewVLAN = plan.networks.contains { $0.vlan != nil && !known.contains($0) }
            let wasConnected = hasNewVLAN ? await Self.isConnected(pool) : false
            let new = await keep(plan)
            (kept, pauses) = (plan, 0)
            keptAt = .now
            if states != before || tunnelKey != formerKey { onChange() }
            guard wasConnected, !new.isEmpty, await Cadence.wait(Self.settling), await !Self.isConnected(pool),
                await !Self.isConnected(pool), !Task.isCancelled
            else { continue }
            withdrawn.formUnion(new)
            _ = await keep(plan)
            onChange()
        } while await Cadence.wait(Self.pause, idleAt: idleAt, in: pool, review: Self.reviewWithoutNetworks)
    }

    /// - Returns: the networks for which a device was put on a card.
    private func keep(_ whole: NetworkPlan) async -> [Network] {
        withdrawn.formIntersection(whole.networks)
        var plan = whole
        plan.networks.removeAll(where: withdrawn.contains)
        var (found, new) = ([NetworkName: NetworkState](), [Network]())
        for (network, state) in zip(plan.networks, await host.keep(plan)) {
            found[network.name] = state
            guard case .ready(let bridge, let cards, isNew: true) = state else { continue }
            found[network.name] = .ready(bridge: bridge, cards: cards, isNew: false)
            new.append(network)
        }
        for network in withdrawn { found[network.name] = .failed(cause: Self.cutOff) }
        for network in whole.networks where found[network.name] != states?[network.name] {
            if case .failed(let cause)? = found[network.name] { log.warning("Network \(network.name) is not ready. \(cause)") }
        }
        (states, networks) = (found, whole.networks)
        return new
    }

    private static let cutOff = """
        The server lost its peers just after it had made the VLAN device, so it deleted the device. Check whether the server uses this VLAN \
        itself. To try again, restart its agent.
        """

    private static func isConnected(_ pool: any PoolGateway) async -> Bool {
        if case .value = await pool.read(.linearizable, { _, _ in }) { true } else { false }
    }

    /// Returns the facts with each ready network as a bridge of that name. So placement needs no rule of its own for networks.
    func offering(_ facts: ServerFacts) -> ServerFacts {
        var (bridges, faults) = states == nil ? former : ([], [])
        for (name, state) in states ?? [:] {
            switch state {
            case .ready(let device, let cards, _):
                bridges.append(NetworkBridge(name: name.text, cards: cards, isNetwork: device != name.text))
            case .failed(let cause): faults.append(NetworkFault(network: name, cause: cause))
            }
        }
        let names = Set(networks.map(\.name.text))
        let own = facts.bridges.filter { !$0.name.hasPrefix("\(NetworkLimits.devicePrefix)br") && !names.contains($0.name) }
        var offered: ServerFacts = facts.offering(own + bridges, except: faults)
        offered.tunnelKey = tunnelKey
        return offered
    }

    /// Returns the bridge of a network on this server. It waits for a network that the agent has not looked at yet.
    func bridge(of network: Network) async throws(NetworkError) -> String {
        for _ in 0..<40 where state(of: network) == nil { guard await Cadence.wait(Self.pause) else { break } }
        switch state(of: network) {
        case .ready(let bridge, _, _): return bridge
        case .failed(let cause): throw NetworkError("Network \(network.name) is not ready on this server. \(cause)")
        case nil: throw NetworkError("The server has not set up network \(network.name) yet. Try again.")
        }
    }

    /// A deleted network may have had the same name. Its bridge leads to another VLAN.
    private func state(of network: Network) -> NetworkState? {
        networks.contains { $0.id == network.id } ? states?[network.name] : nil
    }
}

extension NetworkPlan {
    init(of server: ServerID, _ state: PoolState) {
        let others: [Server] = state.networks.all.isEmpty ? [] : state.activeServers.filter { $0.id != server && !$0.isWitness }
        let peers: [String] = others.map(\.peerHost)
        self.init(networks: state.networks.all, own: state.servers[server]?.peerHost ?? "", peers: Set(peers).sorted())
        guard state.encryptsTunnels else { return }
        let members: [TunnelPlan.Peer] = others.map { (other: Server) -> TunnelPlan.Peer in
            TunnelPlan.Peer(
                other.id, name: other.name.text, host: other.peerHost, key: other.facts?.tunnelKey ?? [],
                isUp: other.isSessionOpen && other.isReachable)
        }
        encryption = TunnelPlan(own: server, peers: members)
    }
}
