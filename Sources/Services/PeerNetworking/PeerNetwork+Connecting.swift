import AgentCore
import AgentPorts
import Logging
import NIOCore
import NIOPosix
import OpenSSLTransport
import PoolModel
import WireFormat

/// The connections that this agent opens.
extension PeerNetwork {
    func setPeersNow(_ listed: [PeerDescription]) {
        guard !isClosing else { return }
        knowsPeers = true
        let former = peers
        let others = listed.filter { $0.server != configuration.server }
        peers = Dictionary(others.map { ($0.server, $0) }) { first, _ in first }
        acceptKeys()
        for (route, link) in outgoing where peers[route.server] == nil {
            link.cancelRetry()
            outgoing[route] = nil
        }
        for (id, connection) in connections {
            guard let server = connection.server ?? connection.route?.server else { continue }
            // This includes a peer whose key has changed.
            guard former[server]?.key != peers[server]?.key else { continue }
            latest[server] = nil
            end(id, .notAMember(server))
        }
        for peer in others where former[peer.server] != peer {
            for channel in PeerChannel.allCases {
                let route = PeerRoute(server: peer.server, channel: channel)
                if outgoing[route] == nil { outgoing[route] = OutgoingLink(pause: configuration.limits.shortestPause) }
                retryAtOnce(route)
            }
        }
    }

    func setDismissedNow(_ servers: [PeerDescription]) {
        dismissed = Dictionary(servers.map { ($0.server, $0) }) { first, _ in first }
        acceptKeys()
    }

    private func acceptKeys() {
        configuration.servers.replace(
            with: Dictionary([peers.values, dismissed.values].joined().map { ($0.server.number, $0.key) }) { first, _ in first })
    }

    /// Starts the next attempt without the rest of the pause.
    func retryAtOnce(_ route: PeerRoute) {
        guard let link = outgoing[route] else { return }
        switch link.state {
        case .connecting, .introducing:
            // If this attempt fails, the next one follows soon.
            outgoing[route]?.pause = configuration.limits.shortestPause
        case .idle, .waiting:
            link.cancelRetry()
            outgoing[route]?.pause = configuration.limits.shortestPause
            connect(route)
        case .connected: break
        }
    }

    private func connect(_ route: PeerRoute) {
        guard !isClosing, outgoing[route] != nil, let peer = peers[route.server] else { return }
        let address = addresses.address(of: peer)
        outgoing[route]?.address = address
        guard let (host, port) = Self.hostAndPort(address) else {
            outgoing[route]?.state = .idle
            return logOnce(route, "its address \"\(address)\" does not have the form HOST:PORT")
        }
        let attempt = nextNumber()
        outgoing[route]?.state = .connecting(attempt: attempt)
        ClientBootstrap(group: eventLoop)
            .connectTimeout(.nanoseconds(configuration.limits.connecting.wholeNanoseconds))
            .channelInitializer { channel in self.initialize(channel, route: route) }
            .connect(host: host, port: port)
            .whenComplete { result in self.assumeIsolated { $0.connectEnded(route, attempt, result) } }
    }

    private func connectEnded(_ route: PeerRoute, _ attempt: UInt64, _ result: Result<any Channel, any Error>) {
        guard case .connecting(attempt) = outgoing[route]?.state else {
            // The peer was removed in the meantime, and possibly added again. The result of this attempt is not needed.
            if case .success(let channel) = result { channel.close(promise: nil) }
            return
        }
        switch result {
        case .success(let channel):
            // The connection may already be closed again.
            guard let id = connections.first(where: { $0.value.channel === channel })?.key else {
                return attemptFailed(route, "that server hung up as soon as this agent connected")
            }
            outgoing[route]?.state = .introducing(id)
        case .failure(let error): attemptFailed(route, Self.describe(error))
        }
    }

    /// The peer has accepted this agent.
    func connected(_ route: PeerRoute, _ id: PeerConnectionID) {
        guard let link = outgoing[route], link.holds(id) else { return end(id, .replaced) }
        outgoing[route]?.state = .connected(id, since: .now())
        outgoing[route]?.loggedCauses = []
        outgoing[route]?.hasDropped = false
        receiver?.connected(route.server)
    }

    /// A connection that this agent opened was closed.
    func lost(_ route: PeerRoute, _ id: PeerConnectionID, cause: String?) {
        guard let link = outgoing[route], link.holds(id) else { return }
        guard case .connected(_, let since) = link.state else {
            return attemptFailed(route, cause ?? "the server closed the connection without accepting this agent")
        }
        // Only a connection that lasted resets the pause. Otherwise two agents with the same certificate would replace each other without
        // any pause.
        let lastingTime = TimeAmount.nanoseconds(configuration.limits.longestPause.wholeNanoseconds)
        if NIODeadline.now() - since >= lastingTime { outgoing[route]?.pause = configuration.limits.shortestPause }
        outgoing[route]?.isFull = false
        outgoing[route]?.hasDropped = false
        logOnce(route, cause ?? "the server closed the connection")
        scheduleConnect(route)
        receiver?.unreachable(route.server)
    }

    private func attemptFailed(_ route: PeerRoute, _ cause: String) {
        logOnce(route, cause)
        if let peer = peers[route.server], let address = outgoing[route]?.address { addresses.failed(address, of: peer) }
        scheduleConnect(route)
        guard outgoing[route]?.hasDropped == true else { return }
        outgoing[route]?.hasDropped = false
        receiver?.unreachable(route.server)
    }

    private func scheduleConnect(_ route: PeerRoute) {
        guard let link = outgoing[route] else { return }
        link.cancelRetry()
        outgoing[route]?.pause = min(link.pause * 2, configuration.limits.longestPause)
        let retry = eventLoop.scheduleTask(in: .nanoseconds(link.pause.wholeNanoseconds)) { self.assumeIsolated { $0.connect(route) } }
        outgoing[route]?.state = .waiting(retry)
    }

    private func logOnce(_ route: PeerRoute, _ cause: String) {
        guard let logged = outgoing[route]?.loggedCauses, !logged.contains(cause) else { return }
        // A peer has up to three addresses, and each can fail in its own way.
        outgoing[route]?.loggedCauses = logged.suffix(2) + [cause]
        let name = nameInLog(route.server)
        log.info("There is no connection to server \(name). \(Self.sentence(cause))", metadata: ["channel": "\(route.channel)"])
    }

    /// The words after "server": the name of a peer, or else its number.
    func nameInLog(_ server: ServerID) -> String { peers[server].map { "\($0.name)" } ?? "number \(server)" }
}
