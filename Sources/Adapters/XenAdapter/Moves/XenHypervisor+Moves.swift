import AgentCore
package import AgentPorts
import CXenLight
package import PoolModel

extension XenHypervisor {
    package func send(
        _ domain: UInt32, _ transfer: DomainTransfer, to stream: any TransferStream
    ) async -> DomainOperationResult {
        let operation = DomainOperation.sendDomain(domain: domain, transfer)
        return await move(operation, stream) { socket in
            await socket.pump(to: stream)
        } with: { socket, context throws(XenFailure) in
            try self.send(domain, transfer, to: socket.libxls, operation.words, context)
        }
    }

    package func receive(
        _ specification: DomainSpecification, _ transfer: DomainTransfer, from stream: any TransferStream
    ) async -> DomainOperationResult {
        await move(.receiveDomain(specification, transfer), stream) { socket in
            await socket.pump(from: stream)
        } with: { socket, context throws(XenFailure) in
            try self.create(specification, from: socket.libxls, context)
        }
    }

    /// Runs libxl on one end of a socket pair and the pump on the other, and waits for both.
    private func move(
        _ operation: DomainOperation, _ stream: any TransferStream, pump: @escaping @Sendable (TransferSocket) async -> PumpEnd,
        with call: @escaping @Sendable (TransferSocket, XenContext) throws(XenFailure) -> Void
    ) async -> DomainOperationResult {
        let socket: TransferSocket
        do throws(FileFailure) { socket = try TransferSocket() } catch {
            return .failed(cause: XenFailure(operation.words, reason: error.reason).sentence)
        }
        return await TransferCall.run(stream) {
            await pump(socket)
        } beside: {
            // Needed even if the call never started. Otherwise the pump would wait for ever.
            defer { socket.finish() }
            return await self.run(operation.wordsWithDomain, on: self.movers) { context throws(XenFailure) in
                // Finish when libxl's call ends. The wait for the call can end earlier, together with the agent.
                defer { socket.finish() }
                try call(socket, context)
                return .done
            }
        }
    }

    /// Lets libxl suspend a domain into a descriptor. The guest is never resumed here, even after a failure: the other end may have all of
    /// its memory.
    private func send(
        _ domain: UInt32, _ transfer: DomainTransfer, to descriptor: Int32, _ what: String, _ context: XenContext
    ) throws(XenFailure) {
        try requireOwnership(of: domain, what, context)
        guard try !isSuspended(domain, what, context) else {
            throw XenFailure(
                what,
                reason: "An earlier migration or suspend has left the guest frozen. Only a running guest can migrate.")
        }
        // Write this mark before the guest is suspended. If the agent ended in between, the guest would show as paused and nobody would
        // resume it. The mark stays after a failure: the guest may still suspend itself after libxl has stopped waiting.
        try XenStore(library).write("\(transfer.epoch)", to: "/local/domain/\(domain)/\(OwnershipRecord.sendNode)")
        let flags = transfer.isLive ? LIBXL_SUSPEND_LIVE : 0
        try context.require(library.libxl.libxl_domain_suspend(context.handle, domain, descriptor, flags, nil), what)
        // The pump holds the last bytes back until this call has ended. The other server opens the disks only after it has received them.
        try syncDisks(of: domain, what)
    }

    /// Whether the agent suspended a domain in order to send it.
    func isSent(_ domain: UInt32, _ store: XenStore) -> Bool {
        store.permissions("/local/domain/\(domain)/\(OwnershipRecord.sendNode)").map { OwnershipRecord.isOurs($0) } ?? false
    }
}

/// A call of libxl together with the pump that serves it.
package enum TransferCall {
    private enum Part: Sendable {
        case pumped(PumpEnd)
        case called(DomainOperationResult)
    }

    /// Runs the call and the pump to their ends.
    ///
    /// - Returns: the result of the call. If the stream failed, the stream's error is the result, because it caused the failure of the
    ///   call.
    package static func run(
        _ stream: any TransferStream, pump: @escaping @Sendable () async -> PumpEnd,
        beside call: @escaping @Sendable () async -> DomainOperationResult
    ) async -> DomainOperationResult {
        await withTaskGroup(of: Part.self) { group in
            group.addTask { .pumped(await pump()) }
            group.addTask { .called(await call()) }
            var result = DomainOperationResult.done
            var pumped = PumpEnd.whole
            for await part in group {
                switch part {
                case .pumped(let end): pumped = end
                case .called(let ended):
                    result = ended
                    // Otherwise a pump that waits for the other server would never end.
                    if case .failed(let cause) = ended { stream.close(TransferFailure(cause)) }
                }
            }
            switch (pumped, result) {
            case (.streamFailed(let failure), _): return .failed(cause: failure.cause)
            case (.brokeOff, .done):
                return .failed(cause: "The transfer of the virtual machine's memory was interrupted. Repeat the migration.")
            case (.brokeOff, _), (.whole, _): return result
            }
        }
    }
}
