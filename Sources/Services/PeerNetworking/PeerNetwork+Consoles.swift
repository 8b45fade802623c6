import AgentCore
package import AgentPorts
import ConsoleStreams
import NIOCore
import NIOPosix
import OpenSSLTransport
package import PoolModel
import WireFormat

/// The consoles of virtual machines on other servers. Each console has its own connection. Its event loop is not that of the agents'
/// messages.
extension PeerNetwork: ConsoleGateway {
    package func open(_ request: ConsoleRequest, on server: ServerID) async throws(ConsoleFailure) -> any ConsoleStream {
        guard !isClosing, let peer = peers[server] else {
            throw .lost(cause: "The server that received your command cannot reach the virtual machine's server at the moment.")
        }
        guard let (host, port) = Self.hostAndPort(addresses.address(of: peer)) else {
            throw .faulty(
                cause:
                    """
                    The pool has stored "\(peer.address)" as the address of server \(peer.name), but an address must have the form \
                    HOST:PORT. Report this as a bug in ovm.
                    """
            )
        }
        let loop = configuration.consoleLoops.next()
        let call = PeerConsoleCall(
            pool: configuration.pool, server: configuration.server, request: request, generation: configuration.generation)
        do {
            let (channel, stream, opened) = try await ClientBootstrap(group: loop)
                .connectTimeout(.nanoseconds(configuration.limits.connecting.wholeNanoseconds))
                .connect(host: host, port: port) { channel in
                    // A name can have several addresses. Each of them gets a channel, and only one channel connects.
                    let opened = channel.eventLoop.makePromise(of: Void.self)
                    return channel.eventLoop.makeCompletedFuture {
                        do { return (channel, try self.prepare(channel, call, to: peer, opened), opened) } catch {
                            opened.fail(error)
                            throw error
                        }
                    }
                }
            let timeout = TimeAmount.nanoseconds(ConsoleLimits.opening.wholeNanoseconds)
            let timer = loop.scheduleTask(in: timeout) { channel.close(promise: nil) }
            defer { timer.cancel() }
            try await withTaskCancellationHandler {
                try await opened.futureResult.get()
            } onCancel: {
                channel.close(promise: nil)
            }
            return stream
        } catch let failure as ConsoleFailure {
            throw failure
        } catch {
            throw .lost(cause: Self.explain("Server \(peer.name), which runs the virtual machine, cannot be reached", error))
        }
    }

    private nonisolated func prepare(
        _ channel: any Channel, _ call: PeerConsoleCall, to peer: PeerDescription, _ opened: EventLoopPromise<Void>
    ) throws -> ChannelConsoleStream {
        let limits = configuration.limits
        let (pool, server) = (configuration.pool.description, peer.server.number)
        try Self.setOptions(of: channel, limits)
        var tlsLimits = TLSLimits()
        tlsLimits.handshakeTimeout = limits.introduction
        let question = PeerConsoleFraming.Question(
            call: call, isExpected: { $0?.identity == .server(pool: pool, id: server) }, opened: opened)
        let framing = PeerConsoleFraming(asking: question, frameBytes: limits.strangerFrameBytes)
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandlers([try configuration.tls.context.makeHandler(.connecting, limits: tlsLimits), framing])
        return try ChannelConsoleStream(
            on: channel, lostCause: "The connection to server \(peer.name), which runs the virtual machine, was lost.")
    }

    // MARK: Answering

    /// Accepts a request only from a member, and only as the first frame of its connection. Returns nil for all others.
    func admit(_ call: PeerConsoleCall, on id: PeerConnectionID) -> (any ConsoleCallReceiver)? {
        guard let connection = connections[id], connection.refusal == nil, let server = connection.server else { return nil }
        guard connection.route == nil, !connection.isIntroduced, call.server == server, call.pool == configuration.pool,
            call.generation == configuration.generation, peers[server] != nil, let consoles
        else {
            end(id, .introducedWrongly)
            return nil
        }
        guard call.wireVersion >= WireVersion.oldestFrames else {
            end(id, .tooOld(call.wireVersion, oldest: WireVersion.oldestFrames))
            return nil
        }
        connections[id]?.isIntroduced = true
        connections[id]?.isConsole = true
        connection.introductionTimer.cancel()
        guard connections.values.count(where: \.isConsole) <= configuration.limits.consoles else {
            write(
                .consoleEnd(
                    .tooMany(cause: "The virtual machine's server has reached its limit of \(configuration.limits.consoles) consoles.")),
                on: id)
            end(id, .tooManyConsoles)
            return nil
        }
        return consoles
    }

    /// Sets a longer time limit for unacknowledged bytes than for messages, because a viewer may be slow.
    static func setOptions(of channel: any Channel, _ limits: PeerLimits) throws {
        var patient = limits
        patient.unacknowledged = limits.unreadConsole
        try channel.syncOptions?.setOption(.tcpOption(.tcp_nodelay), value: 1)
        for (option, value) in LostPeerDetection.socketOptions(patient) { try channel.syncOptions?.setOption(option, value: value) }
    }
}

/// A request for a console from another member, before it is answered.
struct PeerCall: ConsoleCall {
    let request: ConsoleRequest
    let caller: ServerID
    let stream: ChannelConsoleStream
    let eventLoop: any EventLoop
    let sayAccepted: @Sendable () -> Void

    func accept() -> any ConsoleStream {
        eventLoop.execute(sayAccepted)
        return stream
    }

    func refuse(_ failure: ConsoleFailure) { stream.close(failure) }
}
