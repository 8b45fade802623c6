import AgentCore
package import AgentPorts
import Logging
import NIOCore
import NIOPosix
import OpenSSLTransport
package import PoolModel
import WireFormat

/// One attempt to migrate a virtual machine. Both ends use the same values.
struct TransferAttempt: Hashable {
    let machine: VirtualMachineID
    let epoch: PlacementEpoch
    /// See `DomainTransfer.lane`. Only lane 0 counts as a migration.
    var lane = 0

    /// A test of the migration network. The receiver discards its bytes.
    static let probe: TransferAttempt = TransferAttempt(machine: VirtualMachineID(0), epoch: PlacementEpoch(0), lane: Int(Int32.max))
}

/// The transfers of this agent.
struct TransferBoard {
    /// A transfer that this server waits for. The sender has not connected yet.
    struct Awaited {
        let peer: ServerID
        let met: EventLoopPromise<PeerTransferStream>
    }

    /// A request that this server does not expect yet.
    struct Call {
        let attempt: TransferAttempt
        let server: ServerID
        let stream: PeerTransferStream
        /// Refuses the request after the time limit.
        let timer: Scheduled<Void>
    }

    var awaited: [TransferAttempt: Awaited] = [:]
    var calls: [PeerConnectionID: Call] = [:]
    /// The number of connections that this server has opened or is opening.
    var sending = 0
}

/// The migration of domains. Each domain has its own connection, which the sending server opens. Its event loop there is not that of the
/// agents' messages.
extension PeerNetwork: TransferPort {
    package func openTransfer(_ transfer: DomainTransfer) async throws(TransferFailure) -> any TransferStream {
        guard !isClosing, let peer = peers[transfer.peer] else {
            throw TransferFailure("The source server does not know the address of the target server. Check `ovm server ls`.")
        }
        guard let (host, port) = Self.hostAndPort(addresses.address(of: peer)) else {
            throw TransferFailure(
                """
                The pool has stored "\(peer.address)" as the address of server \(peer.name), but an address must have the form HOST:PORT. \
                Report this as a bug in ovm.
                """
            )
        }
        let attempt: TransferAttempt = TransferAttempt(machine: transfer.machine, epoch: transfer.epoch, lane: transfer.lane)
        if let second: String = await provenMigrationAddress(of: peer) {
            return try await connect(attempt, to: peer, host: second, port: port, within: configuration.limits.probe)
        }
        guard !Task.isCancelled else { throw TransferFailure("The migration was cancelled.") }
        return try await connect(attempt, to: peer, host: host, port: port, within: configuration.limits.connecting)
    }

    /// Opens the connection of an attempt, and waits until the other end has accepted it.
    func connect(
        _ transfer: TransferAttempt, to peer: PeerDescription, host: String, port: Int, within limit: Duration
    ) async throws(TransferFailure) -> PeerTransferStream {
        let counted = transfer.lane == 0 ? 1 : 0
        guard counted == 0 || board.sending < configuration.limits.transfers else {
            throw TransferFailure(
                "The source server has reached its limit of \(configuration.limits.transfers) outgoing migrations. Try again later.")
        }
        board.sending += counted
        let loop = configuration.consoleLoops.next()
        do {
            let (channel, stream, opened) = try await ClientBootstrap(group: loop)
                .connectTimeout(.nanoseconds(limit.wholeNanoseconds))
                .connect(host: host, port: port) { channel in
                    // A name can have several addresses. Each of them gets a channel, and only one channel connects.
                    let opened = channel.eventLoop.makePromise(of: Void.self)
                    return channel.eventLoop.makeCompletedFuture {
                        do { return (channel, try self.prepare(channel, transfer, to: peer, opened), opened) } catch {
                            opened.fail(error)
                            throw error
                        }
                    }
                }
            channel.closeFuture.whenComplete { _ in self.eventLoop.execute { self.assumeIsolated { $0.board.sending -= counted } } }
            try await awaitAnswer(opened, on: channel, stream, from: peer)
            return stream
        } catch let failure as TransferFailure {
            throw failure
        } catch {
            // There was no channel whose end could reduce the number.
            board.sending -= counted
            throw TransferFailure(Self.explain("Target server \(peer.name) cannot be reached", error))
        }
    }

    private func awaitAnswer(
        _ opened: EventLoopPromise<Void>, on channel: any Channel, _ stream: PeerTransferStream, from peer: PeerDescription
    ) async throws(TransferFailure) {
        let limits = configuration.limits
        // The other end has a shorter time limit and reports the reason.
        let timeout = TimeAmount.nanoseconds((limits.transferMeeting + limits.introduction).wholeNanoseconds)
        let timer = channel.eventLoop.scheduleTask(in: timeout) {
            stream.close(TransferFailure("Target server \(peer.name) did not answer in time. Check its agent and the network."))
        }
        defer { timer.cancel() }
        do {
            try await withTaskCancellationHandler {
                try await opened.futureResult.get()
            } onCancel: {
                stream.close(TransferFailure("The migration was cancelled."))
            }
        } catch let failure as TransferFailure {
            throw failure
        } catch {
            throw TransferFailure(Self.explain("Target server \(peer.name) cannot be reached", error))
        }
    }

    private nonisolated func prepare(
        _ channel: any Channel, _ transfer: TransferAttempt, to peer: PeerDescription, _ opened: EventLoopPromise<Void>
    ) throws -> PeerTransferStream {
        let (pool, server) = (configuration.pool.description, peer.server.number)
        try Self.setOptions(ofTransfer: channel, configuration.limits)
        var tlsLimits = TLSLimits()
        tlsLimits.handshakeTimeout = configuration.limits.introduction
        let question = PeerTransferHandler.Question(
            call: PeerTransferCall(
                pool: configuration.pool, server: configuration.server, machine: transfer.machine, epoch: transfer.epoch,
                generation: configuration.generation, lane: transfer.lane),
            isExpected: { $0?.identity == .server(pool: pool, id: server) }, opened: opened)
        let handler = PeerTransferHandler(asking: question, of: "Server \(peer.name)", limits: configuration.limits)
        try channel.pipeline.syncOperations.addHandlers([
            try configuration.tls.context.makeHandler(.connecting, limits: tlsLimits), handler,
        ])
        return PeerTransferStream(handler, eventLoop: channel.eventLoop)
    }

    // MARK: Receiving

    package func awaitTransfer(_ transfer: DomainTransfer) async throws(TransferFailure) -> any TransferStream {
        let attempt = TransferAttempt(machine: transfer.machine, epoch: transfer.epoch, lane: transfer.lane)
        guard !isClosing else { throw TransferFailure("The target server's agent is stopping.") }
        guard board.awaited[attempt] == nil else {
            throw TransferFailure(
                "The target server rejected the transfer, because it received the same request twice. You can start a new migration.")
        }
        let name = peers[transfer.peer].map { "Server \($0.name)" } ?? "The source server"
        if let stream = takeCall(for: attempt, from: transfer.peer) { return stream }
        let met = eventLoop.makePromise(of: PeerTransferStream.self)
        board.awaited[attempt] = TransferBoard.Awaited(peer: transfer.peer, met: met)
        let timeout = configuration.limits.transferMeeting
        let timer = eventLoop.scheduleTask(in: .nanoseconds(timeout.wholeNanoseconds)) {
            met.fail(
                TransferFailure("\(name) did not start sending the virtual machine within \(timeout.components.seconds) s."))
        }
        defer {
            timer.cancel()
            board.awaited[attempt] = nil
        }
        do {
            return try await withTaskCancellationHandler {
                try await met.futureResult.get()
            } onCancel: {
                met.fail(TransferFailure("The migration was cancelled."))
            }
        } catch {
            throw error as? TransferFailure ?? TransferFailure(Self.explain("The transfer failed", error))
        }
    }

    /// Returns the waiting request of the right server, if there is one. Refuses all other requests for the same attempt.
    private func takeCall(for attempt: TransferAttempt, from peer: ServerID) -> PeerTransferStream? {
        var found: PeerTransferStream?
        for (id, call) in board.calls.sorted(by: { $0.key < $1.key }) where call.attempt == attempt {
            guard let call = takeCall(id) else { continue }
            if call.server == peer { found = call.stream } else { refuse(id, call.stream, Self.notThePeer) }
        }
        found?.accept()
        return found
    }

    private func takeCall(_ id: PeerConnectionID) -> TransferBoard.Call? {
        guard let call = board.calls.removeValue(forKey: id) else { return nil }
        call.timer.cancel()
        return call
    }

    /// Accepts a request only from a member, and only as the first frame of its connection. Other errors are reported in the answer.
    ///
    /// - Returns: the name of the member for error messages; nil if the connection is closed.
    func admit(_ call: PeerTransferCall, on id: PeerConnectionID) -> String? {
        guard let connection = connections[id], connection.refusal == nil, let server = connection.server else { return nil }
        guard connection.route == nil, !connection.isIntroduced, call.server == server, call.pool == configuration.pool,
            call.generation == configuration.generation, let peer = peers[server]
        else {
            end(id, .introducedWrongly)
            return nil
        }
        guard call.wireVersion >= WireVersion.oldestFrames else {
            end(id, .tooOld(call.wireVersion, oldest: WireVersion.oldestFrames))
            return nil
        }
        connections[id]?.isIntroduced = true
        connection.introductionTimer.cancel()
        return "Server \(peer.name)"
    }

    /// Passes an accepted request to the caller that waits for it, now or within the time limit.
    func arrived(_ call: PeerTransferCall, on id: PeerConnectionID, _ stream: PeerTransferStream) {
        guard let server = connections[id]?.server else { return }
        let attempt = TransferAttempt(machine: call.machine, epoch: call.epoch, lane: call.lane)
        let others = connections.values.filter { $0.transfer.map { ($0.lane == 0) == (call.lane == 0) } ?? false }
        connections[id]?.transfer = attempt
        if attempt == .probe {
            stream.accept()
            return stream.discard()
        }
        // A server has a lane for each disk that it receives, and for each one that it sends.
        guard others.count < configuration.limits.transfers * (call.lane == 0 ? 1 : 2 * PoolLimits.diskPaths) else {
            return refuse(id, stream, "The limit of \(configuration.limits.transfers) incoming migrations was reached.")
        }
        guard !others.contains(where: { $0.transfer == attempt && $0.server == server }) else {
            return refuse(id, stream, "The source server opened a second connection for the same migration.")
        }
        if let awaited = board.awaited[attempt] {
            guard awaited.peer == server else { return refuse(id, stream, Self.notThePeer) }
            board.awaited[attempt] = nil
            awaited.met.succeed(stream)
            return stream.accept()
        }
        let timeout = configuration.limits.transferMeeting
        let timer = eventLoop.scheduleTask(in: .nanoseconds(timeout.wholeNanoseconds)) {
            self.assumeIsolated { network in
                guard network.takeCall(id) != nil else { return }
                network.refuse(
                    id, stream,
                    """
                    The preparations to receive the virtual machine took longer than \(timeout.components.seconds) s.
                    """)
            }
        }
        board.calls[id] = TransferBoard.Call(attempt: attempt, server: server, stream: stream, timer: timer)
    }

    private static let notThePeer = "The migration did not come from the expected source server."

    private func refuse(_ id: PeerConnectionID, _ stream: PeerTransferStream, _ cause: String) {
        // The place is free from now on, before the connection has closed.
        connections[id]?.transfer = nil
        connections[id]?.isRefusedTransfer = true
        let name = connections[id]?.server.map { "\($0)" } ?? "unknown"
        log.warning("This server refused an incoming migration. \(cause)", metadata: ["server": "\(name)"])
        stream.close(TransferFailure(cause))
    }

    /// Removes the request of a connection that has closed.
    func forgetTransfer(_ id: PeerConnectionID) { _ = takeCall(id) }

    /// Ends all waits for a sender.
    func endTransfers() {
        for awaited in board.awaited.values { awaited.met.fail(TransferFailure("The target server's agent is stopping.")) }
    }

    /// Sets the time limit for unacknowledged bytes to that of a transfer without progress.
    static func setOptions(ofTransfer channel: any Channel, _ limits: PeerLimits) throws {
        var patient = limits
        patient.unacknowledged = limits.transferStandstill
        try channel.syncOptions?.setOption(.writeBufferWaterMark, value: PeerTransferHandler.writeMarks)
        for (option, value) in LostPeerDetection.socketOptions(patient) { try channel.syncOptions?.setOption(option, value: value) }
    }
}
