import AgentPorts
package import PoolModel

/// The introduction of an agent on a connection for the memory of one domain. The agent's certificate proves its identity, and this data
/// must agree with it.
package struct PeerTransferCall: Hashable, Sendable {
    package let pool: PoolID
    package let server: ServerID
    package let wireVersion: UInt32
    package let machine: VirtualMachineID
    /// The epoch of the placement on the receiving server. Together with the machine it identifies the attempt.
    package let epoch: PlacementEpoch
    package let generation: PoolGeneration
    /// See `DomainTransfer.lane`.
    package let lane: Int

    package init(
        pool: PoolID, server: ServerID, machine: VirtualMachineID, epoch: PlacementEpoch, wireVersion: UInt32 = WireVersion.frames,
        generation: PoolGeneration = .first, lane: Int = 0
    ) {
        self.lane = lane
        self.pool = pool
        self.server = server
        self.machine = machine
        self.epoch = epoch
        self.wireVersion = wireVersion
        self.generation = generation
    }
}

extension WireTransferCall {
    init(_ call: PeerTransferCall) {
        self.init()
        pool = WireUuid(call.pool)
        server = call.server.number
        wireVersion = call.wireVersion
        machine = call.machine.number
        epoch = call.epoch.number
        generation = call.generation.number
        lane = UInt32(clamping: call.lane)
    }

    func model() throws(WireError) -> PeerTransferCall {
        PeerTransferCall(
            pool: pool.model, server: try WireField.server(server, "transfer_call.server"), machine: VirtualMachineID(machine),
            epoch: PlacementEpoch(epoch), wireVersion: wireVersion, generation: PoolGeneration(generation), lane: Int(lane))
    }
}

extension WireTransferEnd {
    init(_ failure: TransferFailure?) {
        self.init()
        guard let failure else { return }
        var cause = failure.cause
        while cause.utf8.count > TransferLimits.causeBytes { cause.removeLast() }
        self.cause = cause
    }

    func model() throws(WireError) -> TransferFailure? {
        guard hasCause else { return nil }
        guard cause.utf8.count <= TransferLimits.causeBytes else { throw .outOfRange("transfer_end.cause") }
        return TransferFailure(cause)
    }
}

extension WireTransferPause {
    init(_ pause: GuestPause, sentAfter: Duration) {
        self.init()
        self.pause = WireGuestPause(pause)
        sentAfterMilliseconds = sentAfter.wholeNanoseconds / 1_000_000
    }

    func model() throws(WireError) -> PeerFrame {
        guard sentAfterMilliseconds >= 0 else { throw .outOfRange("transfer_pause.sent_after_milliseconds") }
        return .transferPause(try pause.model(), sentAfter: .milliseconds(sentAfterMilliseconds))
    }
}
