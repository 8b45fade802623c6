import AgentPorts
import Logging
import NIOCore
import OpenSSLTransport
import PoolModel
import WireFormat

/// The steps of a connection from its start to its end, for both directions.
extension PeerNetwork {
    /// Prepares a new channel. Runs on the network's event loop.
    nonisolated func initialize(_ channel: any Channel, route: PeerRoute?) -> EventLoopFuture<Void> {
        channel.eventLoop.makeCompletedFuture {
            let limits = configuration.limits
            let id = try self.assumeIsolated { try $0.register(channel, route: route) }
            do {
                let options = channel.syncOptions
                try options?.setOption(.tcpOption(.tcp_nodelay), value: 1)
                for (option, value) in LostPeerDetection.socketOptions(limits) { try options?.setOption(option, value: value) }
                // The same time limit applies to the handshake and to the introduction, which includes the handshake.
                var tlsLimits = TLSLimits()
                tlsLimits.handshakeTimeout = limits.introduction
                let tls = try self.configuration.tls.context.makeHandler(route == nil ? .accepting : .connecting, limits: tlsLimits)
                try channel.pipeline.syncOperations.addHandler(tls)
                try channel.pipeline.syncOperations.addHandler(PeerConnectionHandler(id: id, network: self, limits: limits))
            } catch {
                let message = Self.describe(error)
                self.assumeIsolated { $0.failed(id, message) }
                throw error
            }
        }
    }

    private func register(_ channel: any Channel, route: PeerRoute?) throws(PeerRefusal) -> PeerConnectionID {
        guard !isClosing else { throw .closing }
        // The member connects again as soon as this agent has connected to it.
        guard knowsPeers else { throw .starting }
        if route == nil { makeRoomForStranger() }
        let id = PeerConnectionID(number: nextNumber())
        let wait = TimeAmount.nanoseconds(configuration.limits.introduction.wholeNanoseconds)
        let timer = eventLoop.scheduleTask(in: wait) { self.assumeIsolated { $0.end(id, .notIntroducedInTime) } }
        connections[id] = PeerConnection(channel: channel, route: route, introductionTimer: timer)
        // Every channel has this event, also if its initialization or its connection fails.
        channel.closeFuture.whenComplete { _ in self.assumeIsolated { $0.closed(id) } }
        return id
    }

    /// Closes the oldest connection without an introduction, if there are too many. A member introduces itself in milliseconds. If the
    /// newest were closed, idle clients could keep members out.
    private func makeRoomForStranger() {
        // A connection that was closed in this turn of the loop disappears in the next one. It must not be counted as the oldest again.
        let strangers = connections.filter { $0.value.isStranger && $0.value.refusal != .tooManyStrangers }.keys
        guard strangers.count >= configuration.limits.strangers, let oldest = strangers.min() else { return }
        guard let channel = connections[oldest]?.channel else { return }
        connections[oldest]?.refusal = .tooManyStrangers
        do {
            // The connection is closed below TLS. A TLS shutdown would wait for a client that does not read, and keep the place occupied.
            try channel.pipeline.syncOperations.context(handlerType: OpenSSLHandler.self).close(promise: nil)
        } catch {
            channel.close(promise: nil)
        }
    }

    /// Checks the certificate after the handshake: the other end must be the expected member.
    func handshakeCompleted(_ id: PeerConnectionID, _ peer: PeerIdentity?) {
        guard let connection = connections[id] else { return }
        guard case .server(let pool, let number) = peer?.identity, number > 0 else { return end(id, .withoutIdentity) }
        guard pool == configuration.pool.description else { return end(id, .anotherPool) }
        let server = ServerID(number)
        if let route = connection.route, route.server != server {
            return end(id, .anotherServer(name: nameInLog(server)))
        }
        guard peers[server] != nil || dismissed[server] != nil else { return end(id, .notAMember(server)) }
        connections[id]?.server = server
        if let route = connection.route { introduce(id, on: route.channel) }
    }

    private func introduce(_ id: PeerConnectionID, on channel: PeerChannel) {
        let pool = configuration.pool
        let server = configuration.server
        let generation = configuration.generation
        let isDismissal = connections[id]?.server.map { dismissed[$0] != nil } ?? false
        let hello = PeerHello(
            pool: pool, server: server, channel: channel, generation: generation, address: configuration.announcedAddress,
            isDismissal: isDismissal)
        write(.hello(hello), on: id)
        flush(id)
    }

    /// - Returns: whether the connection stays open.
    func received(_ id: PeerConnectionID, _ frame: PeerFrame) -> Bool {
        guard let connection = connections[id], connection.refusal == nil, let server = connection.server else { return false }
        let isListenedTo = connection.isIntroduced && connection.route == nil
        switch frame {
        case .hello(let hello) where isRight(hello, connection):
            guard hello.wireVersion >= WireVersion.oldestFrames else {
                end(id, .tooOld(hello.wireVersion, oldest: WireVersion.oldestFrames))
                return false
            }
            guard !endsMembership(hello, on: id, connection, server) else { return false }
            guard hello.generation == configuration.generation else {
                refuse(hello, on: id, connection, server)
                return false
            }
            addresses.heard(hello.address, of: server)
            introduced(id, connection, hello.channel, server)
        case .message(let message) where isListenedTo:
            latest[server] = id
            receiver?.received(message, from: server)
        case .goodbye where isListenedTo: connections[id]?.saidGoodbye = true
        case .hello, .message, .goodbye, .consoleCall, .consoleAccepted, .consoleBytes, .consoleEnd, .transferCall, .transferAccepted,
            .transferBytes, .transferEnd, .transferPause:
            end(id, .introducedWrongly)
            return false
        }
        return true
    }

    private func isRight(_ hello: PeerHello, _ connection: PeerConnection) -> Bool {
        guard !connection.isIntroduced, hello.server == connection.server, hello.pool == configuration.pool else { return false }
        guard let route = connection.route else { return true }
        return hello.channel == route.channel
    }

    /// Ends the connection if one of the two servers is out of the pool. Nothing that a dismissed server says counts.
    private func endsMembership(_ hello: PeerHello, on id: PeerConnectionID, _ connection: PeerConnection, _ server: ServerID) -> Bool {
        if dismissed[server] != nil {
            if connection.route == nil { introduce(id, on: hello.channel) }
            end(id, .notAMember(server))
            return true
        }
        // The servers of an earlier generation may have formed a pool of their own, and removed this server there.
        guard hello.isDismissal, hello.generation == configuration.generation || hello.generation.isLater(than: configuration.generation)
        else { return false }
        end(id, .dismissed)
        receiver?.dismissed(by: server)
        return true
    }

    /// Refuses an agent of another generation of the pool (hazard B21). That agent first receives the HELLO of this one, because the agent
    /// of the earlier generation must end.
    private func refuse(_ hello: PeerHello, on id: PeerConnectionID, _ connection: PeerConnection, _ server: ServerID) {
        if connection.route == nil { introduce(id, on: hello.channel) }
        let isLater = hello.generation.isLater(than: configuration.generation)
        end(id, .anotherGeneration(isLater: isLater, name: nameInLog(server)))
        if isLater { receiver?.superseded(by: server) }
    }

    private func introduced(_ id: PeerConnectionID, _ connection: PeerConnection, _ kind: PeerChannel, _ server: ServerID) {
        connections[id]?.isIntroduced = true
        connection.introductionTimer.cancel()
        // Only the answer to our HELLO shows that the other end has accepted our certificate (TLS 1.3).
        if let route = connection.route { return connected(route, id) }
        // A newer connection replaces an older one. The end of the older one may not have been noticed yet.
        for (former, other) in connections where former != id && other.server == server && other.channelKind == kind {
            end(former, .replaced)
        }
        connections[id]?.channelKind = kind
        introduce(id, on: kind)
        // A peer that connects to us can be reached, so we connect to it without further pause (hazard L9).
        for channel in PeerChannel.allCases { retryAtOnce(PeerRoute(server: server, channel: channel)) }
    }

    /// Stores the first error of a connection.
    func failed(_ id: PeerConnectionID, _ message: String) {
        if connections[id]?.failure == nil { connections[id]?.failure = message }
    }

    /// Closes a connection after all written frames were sent.
    func end(_ id: PeerConnectionID, _ refusal: PeerRefusal) {
        guard let connection = connections[id] else { return }
        if connection.refusal == nil { connections[id]?.refusal = refusal }
        flush(id)
        connection.channel.close(promise: nil)
    }

    private func closed(_ id: PeerConnectionID) {
        guard let connection = connections.removeValue(forKey: id) else { return }
        connection.introductionTimer.cancel()
        forgetTransfer(id)
        if let route = connection.route { return lost(route, id, cause: connection.cause) }
        if connection.isStranger, !isClosing { counters.refusedStranger() }
        logEnd(of: connection)
        guard let server = connection.server, latest[server] == id else { return }
        latest[server] = nil
        // If this agent closed the connection itself, that is no sign that the peer has died.
        if connection.refusal == nil, !connection.saidGoodbye { receiver?.connectionClosed(server) }
    }

    private func logEnd(of connection: PeerConnection) {
        guard let cause = connection.cause, !isClosing else { return }
        let (isAdmitted, suppressed) = lines.admit(at: .now())
        guard isAdmitted else { return }
        let address = connection.channel.remoteAddress?.ipAddress ?? "an unknown address"
        var metadata: Logger.Metadata = [:]
        if let server = connection.server { metadata["server"] = "\(server)" }
        if suppressed > 0 { metadata["unlogged"] = "\(suppressed)" }
        let text =
            connection.refusal == nil
            ? "A connection from \(address) failed. \(Self.sentence(cause))"
            : Self.sentence("The connection from \(address) was closed, because \(cause)")
        log.log(level: connection.isIntroduced && connection.refusal == nil ? .info : .warning, "\(text)", metadata: metadata)
    }
}
