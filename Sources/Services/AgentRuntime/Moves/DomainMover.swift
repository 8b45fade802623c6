import AgentCore
import AgentPorts
import PoolModel

/// Carries out the two operations of a migration. It connects the hypervisor with the stream to the other server.
struct DomainMover: Sendable {
    let hypervisor: any HypervisorPort
    let transfers: any TransferPort
    /// Nil if this server cannot send or receive disks.
    var disks: (any DiskCarrier)?
    /// It runs within the migration, so that a cancellation also ends the wait for storage.
    var diskGuard: DiskGuard?
    /// Gets the pause so far of a guest that was received.
    var onArrival: @Sendable (GuestPause) -> Void = { _ in }

    /// Carries out `.sendDomain` or `.receiveDomain`.
    ///
    /// - Parameters:
    ///   - progress: receives the transferred MiB, about once a second.
    ///   - cancellation: its end cancels the operation. The function then closes the stream and waits for the hypervisor, which ends soon
    ///     after that. It has to wait because the core acts on the domain next. If the task itself is cancelled, as at the end of the
    ///     agent, the function does not wait.
    func perform(
        _ operation: DomainOperation, progress: @escaping @Sendable (Int) -> Void, cancellation: AsyncStream<Never>
    ) async -> DomainOperationResult {
        let way = MoveWay()
        return await withTaskGroup(of: DomainOperationResult?.self) { group in
            group.addTask { await perform(operation, way, progress) }
            group.addTask {
                for await _ in cancellation {}
                return nil
            }
            while let ended = await group.next() {
                if let result = ended {
                    group.cancelAll()
                    return result
                }
                // Without a stream, only this ends the wait for one.
                if await !way.cancel() { group.cancelAll() }
            }
            preconditionFailure("a migration ended without a result")
        }
    }

    private func perform(
        _ operation: DomainOperation, _ way: MoveWay, _ progress: @escaping @Sendable (Int) -> Void
    ) async -> DomainOperationResult {
        do throws(VolumeError) { try await diskGuard?.claimDisks(of: operation) } catch { return .failed(cause: error.message) }
        do throws(TransferFailure) {
            switch operation {
            case .sendDomain(let domain, let transfer):
                let before = transfer.diskSize.count
                let opened: any TransferStream = try await transfers.openTransfer(transfer)
                let stream = MeteredTransfer(opened, at: transfer.bandwidth, announcesPause: transfer.announcesPause) {
                    progress(before + $0)
                }
                try await way.take(stream)
                let lanes = try await DiskLanes(of: transfer, isSender: true, disks, transfers, way)
                let result = await lanes.send(progress: progress) { await send(domain, transfer, stream, way) }
                // A disk can fail before or after the memory.
                return transfer.disks.isEmpty ? result : await end(result, way)
            case .receiveDomain(let specification, let transfer):
                let stream = MeteredTransfer(try await transfers.awaitTransfer(transfer), at: nil, progress)
                try await way.take(stream)
                let lanes = try await DiskLanes(of: transfer, isSender: false, disks, transfers, way)
                return await lanes.receive(way) { await receive(specification, transfer, stream, way) }
            default: preconditionFailure("\(operation) does not migrate a domain")
            }
        } catch {
            await way.close(error)
            return .failed(cause: error.cause)
        }
    }

    private func send(
        _ domain: UInt32, _ transfer: DomainTransfer, _ stream: MeteredTransfer, _ way: MoveWay
    ) async -> DomainOperationResult {
        let result = await hypervisor.send(domain, transfer, to: stream)
        guard case .done = result else { return await end(result, way) }
        do throws(TransferFailure) {
            // The other end now has the whole memory. It may need a long time to build the domain, but the sender does not wait for that.
            try await stream.finish()
        } catch {
            return await end(.failed(cause: error.cause), way)
        }
        stream.close(nil)
        return .done
    }

    private func receive(
        _ specification: DomainSpecification, _ transfer: DomainTransfer, _ stream: MeteredTransfer, _ way: MoveWay
    ) async -> DomainOperationResult {
        // The memory follows the disks. No domain is built before they exist.
        do throws(TransferFailure) { if !transfer.disks.isEmpty { try await stream.awaitBytes() } } catch {
            return await end(.failed(cause: error.cause), way)
        }
        let result = await hypervisor.receive(specification, transfer, from: stream)
        guard case .done = result else { return await end(result, way) }
        if let pause: GuestPause = await stream.announcedPause() { onArrival(pause) }
        stream.close(nil)
        return .done
    }

    /// Reports the cause to the other end.
    private func end(_ result: DomainOperationResult, _ way: MoveWay) async -> DomainOperationResult {
        guard case .failed(let cause) = result else { return result }
        await way.close(TransferFailure(cause))
        // After a cancellation, the error of the hypervisor is only a consequence.
        return await way.isCancelled ? .failed(cause: MoveWay.cancelled.cause) : result
    }
}
