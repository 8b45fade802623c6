import AgentCore
package import AgentPorts
import CXenControl
import CXenLight
import Logging
package import PoolModel
import Synchronization

extension XenHypervisor {
    package func send(
        _ domain: UInt32, _ transfer: DomainTransfer, to stream: any TransferStream
    ) async -> DomainOperationResult {
        let operation = DomainOperation.sendDomain(domain: domain, transfer)
        let watch: SendWatch = SendWatch(transfer, stream)
        let result: DomainOperationResult = await move(operation, stream) { socket in
            await withDiscardingTaskGroup(returning: PumpEnd.self) { group in
                group.addTask { await watch.keepTime(raising: { cap in await self.raiseCap(of: domain, to: cap) }) }
                let end: PumpEnd = await socket.pump(to: stream)
                group.cancelAll()
                return end
            }
        } with: { socket, context throws(XenFailure) in
            try self.send(domain, transfer, to: socket.libxls, watch, operation.words, context)
        }
        if result == .done, let pause: GuestPause = watch.pause { stream.announce(pause) }
        return result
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
        _ domain: UInt32, _ transfer: DomainTransfer, to descriptor: Int32, _ watch: SendWatch, _ what: String, _ context: XenContext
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
        let scheduling: DomainScheduling = DomainScheduling(domain: domain, context: try XenContext(library), lock: schedulingLock)
        // Otherwise the cap that an earlier migration has left would count as the guest's own.
        try scheduling.endSlowdown()
        let brake: GuestBrake = GuestBrake(scheduling, watch, log)
        memory.withLock { _ = $0.sending.insert(domain) }
        defer { allowDiskLimit(of: domain) }
        if !transfer.isLive { liftDiskLimit(of: domain) }
        let code: Int32 = context.call(
            { library.libxl.libxl_domain_suspend(context.handle, domain, descriptor, flags, nil) },
            readingProgress: { progress in
                brake.take(progress)
                if watch.isSuspendNear { self.liftDiskLimit(of: domain) }
            })
        let isReleased: Bool = brake.release()
        memory.withLock { memory in
            memory.sending.remove(domain)
            if !isReleased { memory.mayHaveSlowedGuests = true }
        }
        // A closed socket kills libxl's helper before it has cleaned up. The guest would go on without large pages.
        if code != 0, transfer.isLive, !ovm_end_dirty_log("libxenctrl.so.\(XenLibraryNames.release)", domain) {
            log.warning("Xen could not stop recording the changed memory of domain \(domain) after its failed migration.")
        }
        try context.require(code, what)
        // The pump holds the last bytes back until this call has ended. The other server opens the disks only after it has received them.
        try syncDisks(of: domain, what)
    }

    /// The thread of the send cannot do this, because it stays in libxl for a whole round.
    private func raiseCap(of domain: UInt32, to cap: Int) async {
        do throws(HypervisorError) {
            try await look("raise the cap of domain \(domain)", timeout: .seconds(1)) { (context: XenContext) throws(XenFailure) -> Void in
                try DomainScheduling(domain: domain, context: context, lock: self.schedulingLock).raise(to: cap)
            }
        } catch {
            if !Task.isCancelled { log.warning("\(error.message)", metadata: ["domain": "\(domain)"]) }
        }
    }

    /// Gives each guest its own cap back that a killed agent, or a failed call, has left slowed down.
    func endSlowdowns(among domains: [DomainReport], _ context: XenContext) {
        guard memory.withLock({ $0.mayHaveSlowedGuests }) else { return }
        let sending: Set<UInt32> = memory.withLock { memory in
            memory.mayHaveSlowedGuests = false
            return memory.sending
        }
        for report in domains where report.ownership != nil && report.state != .dying && !sending.contains(report.domain) {
            do throws(XenFailure) {
                try DomainScheduling(domain: report.domain, context: context, lock: schedulingLock).endSlowdown()
            } catch {
                log.warning("\(error.sentence) The agent will try again.", metadata: ["domain": "\(report.domain)"])
                memory.withLock { $0.mayHaveSlowedGuests = true }
            }
        }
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
