import AgentCore
import PoolModel
import SimulatedHost

/// One migration attempt, as both hosts identify it.
struct SimulatedMove: Hashable {
    let machine: VirtualMachineID
    let epoch: PlacementEpoch

    init(_ transfer: DomainTransfer) {
        machine = transfer.machine
        epoch = transfer.epoch
    }
}

// Domains in transit between hosts. Real agents stream a domain over their own connection. Here the whole transfer is one event, which
// comes late or never.
extension PoolSimulation {
    /// Records the migration of a host operation. Delivers the domain if it arrived before the operation began.
    func noteMove(_ operation: DomainOperation, _ id: DomainOperationID, on server: SimulatedServer) {
        switch operation {
        case .sendDomain(_, let transfer): server.requests.sendings[id] = transfer
        case .receiveDomain(_, let transfer):
            let move = SimulatedMove(transfer)
            server.requests.receptions[move] = id
            // The domain may never arrive, so the receiver gives up after a while. Without faults the sender gets enough time to finish.
            let timeout = random.nanoseconds(2_000_000_000...6_000_000_000)
            let isHurried = settings.faults.lossMillionths > 0
            queue.add(.moveAbandoned(server.id, boot: server.host.boot, id), at: now + (isHurried ? timeout : 6_000_000_000))
            guard let travelling = moving.removeValue(forKey: move) else { return }
            arrive(travelling, move, at: server)
        default: return
        }
    }

    /// Sends a complete domain to the target host.
    func sent(_ travelling: TravellingDomain, by id: DomainOperationID, from server: SimulatedServer) {
        guard let transfer = server.requests.sendings.removeValue(forKey: id) else { return }
        mirrors.sent(transfer)
        if plantedBug == .resumesBySelf { resumeSent(transfer, on: server) }
        // Without faults no domain is lost, whatever the seed is.
        let isLost = !isHealing && random.happens(150_000) && settings.faults.lossMillionths > 0
        guard !network.isCut(server.id, transfer.peer), !isLost else { return }
        let length: ClosedRange<Int64> = random.happens(200_000) ? 1_000_000...2_000_000_000 : 100_000...20_000_000
        queue.add(.moveArrives(travelling, SimulatedMove(transfer), at: transfer.peer), at: now + random.nanoseconds(length))
    }

    func moveArrives(_ travelling: TravellingDomain, _ move: SimulatedMove, at id: ServerID, _ event: SimulationEvent) {
        guard let server = servers[id], !isStill(server, event) else { return }
        if server.requests.receptions[move] == nil { moving[move] = travelling } else { arrive(travelling, move, at: server) }
    }

    private func arrive(_ travelling: TravellingDomain, _ move: SimulatedMove, at server: SimulatedServer) {
        // A receiver that hangs misses the domain, and gives up later.
        guard let id = server.requests.receptions[move], server.host.awaitsDomain(id) else { return }
        server.requests.receptions[move] = nil
        mirrors.arrived(move)
        if let sentence = processors.arrive(travelling.features, of: travelling.name, on: server.host) { violated(sentence) }
        server.host.deliver(travelling, to: id, now: MonotonicInstant(nanoseconds: now))
        settle(server)
    }

    /// Ends an incoming migration whose domain did not arrive in time.
    func moveAbandoned(_ id: ServerID, boot: UniqueIdentifier, _ operation: DomainOperationID, _ event: SimulationEvent) {
        guard let server = servers[id], server.host.boot == boot, !isStill(server, event) else { return }
        guard server.requests.receptions.values.contains(operation) else { return }
        end(operation, on: server)
    }

    /// Cancels an operation of an agent after a short delay.
    func cancel(_ id: DomainOperationID, on server: SimulatedServer) {
        queue.add(.hostCancels(server.id, boot: server.host.boot, run: server.run, id), at: now + random.nanoseconds(10_000...2_000_000))
    }

    func hostCancels(_ id: ServerID, boot: UniqueIdentifier, run: Int, _ operation: DomainOperationID, _ event: SimulationEvent) {
        guard let server = servers[id], server.host.boot == boot, !isStill(server, event) else { return }
        let waiter = HostRequests.Waiter(run: run, operation: operation)
        guard let known = server.requests.operation(of: waiter) else {
            server.requests.cancelled.insert(waiter)
            return
        }
        end(known, on: server)
    }

    private func end(_ operation: DomainOperationID, on server: SimulatedServer) {
        server.requests.sendings[operation] = nil
        server.requests.receptions = server.requests.receptions.filter { $0.value != operation }
        server.host.cancel(operation, now: MonotonicInstant(nanoseconds: now))
        settle(server)
    }

    private func isStill(_ server: SimulatedServer, _ event: SimulationEvent) -> Bool {
        guard server.suspendedUntil > now else { return false }
        queue.add(event, at: server.suspendedUntil)
        return true
    }

    // MARK: Planted bugs

    /// Resumes the guest on the source server after a timeout, without a committed decision (fencing: how the promise is tested).
    private func resumeSent(_ transfer: DomainTransfer, on server: SimulatedServer) {
        let suspended = server.host.domainReports.first { $0.ownership?.machine == transfer.machine && $0.state == .suspended }
        guard let suspended else { return }
        queue.add(
            .hostRequest(
                server.id, boot: server.host.boot, run: -1, DomainOperationID(0), .unsuspend(domain: suspended.domain)),
            at: now + random.nanoseconds(100_000_000...1_500_000_000))
    }
}
