import AgentCore
import PoolModel
import SimulatedHost

extension PoolSimulation {
    /// Creates the hypervisor of a server. It runs in true time, not by the server's clock.
    func newHost(of id: ServerID) -> SimulatedHostModel {
        var capacity = SimulatedCapacity(memory: Mebibytes(8_192), reserve: Mebibytes(512), processors: 8)
        if settings.workload.variesProcessors { capacity.processor = MixedProcessors.processor(of: id, like: capacity.processor) }
        capacity.chargesOverhead = settings.workload.chargesOverhead
        if settings.workload.passthroughMillionths > 0 { capacity.devices = RandomPassthrough.cards }
        var durations = SimulatedDurations(
            create: SimulatedSpan(.milliseconds(5), .milliseconds(400)), unpause: SimulatedSpan(.microseconds(500), .milliseconds(20)),
            shutdown: SimulatedSpan(.microseconds(500), .milliseconds(20)), destroy: SimulatedSpan(.milliseconds(1), .milliseconds(100)),
            guestShutdown: SimulatedSpan(.milliseconds(5), .seconds(1)))
        durations.dump = SimulatedSpan(.milliseconds(5), .seconds(1))
        durations.suspend = SimulatedSpan(.milliseconds(5), .seconds(1))
        var host = SimulatedHostModel(
            capacity: capacity, durations: durations, boot: random.identifier(), seed: random.next(), now: instant)
        for path in sharedSavedStates.sorted() { host.setSavedState(path, isThere: true) }
        return host
    }

    private var instant: MonotonicInstant { MonotonicInstant(nanoseconds: now) }

    // MARK: Requests of agents

    func list(_ number: UInt64, on server: SimulatedServer) {
        let listing = server.host.domainReports.filter { !server.requests.hidden.contains($0.domain) }
        let delay = random.nanoseconds(200_000...5_000_000) + max(0, server.hostReadyAt - now)
        queueInput(.domainsListed(listing, number: number), for: server, after: delay)
    }

    /// Sends a request to the host. The delay is short, but sometimes the agent dies before the request arrives.
    func ask(_ operation: DomainOperation, _ id: DomainOperationID, on server: SimulatedServer) {
        mirrors.follow(operation)
        if settings.workload.passthroughMillionths > 0, let sentence = passthrough.fault(of: operation, beside: server.host.domainReports) {
            violated(sentence)
        }
        let delay: ClosedRange<Int64> = random.happens(50_000) ? 1_000_000...200_000_000 : 10_000...1_000_000
        queue.add(
            .hostRequest(server.id, boot: server.host.boot, run: server.run, id, operation), at: now + random.nanoseconds(delay))
    }

    func hostRequested(
        _ id: ServerID, boot: UniqueIdentifier, run: Int, _ operation: DomainOperationID, _ what: DomainOperation,
        _ event: SimulationEvent
    ) {
        guard let server = servers[id], server.host.boot == boot, !isSuspended(server, event) else { return }
        let isOrphan = server.run != run || !server.isRunning
        // Half of the requests of a dead agent are lost with it.
        if isOrphan, random.happens(500_000) { return }
        if server.requests.cancelled.remove(HostRequests.Waiter(run: run, operation: operation)) != nil {
            queueInput(.operationEnded(operation, .failed(cause: "It was cancelled.")), for: server, after: 1_000_000)
            return
        }
        if hides(what, on: server) {
            queueInput(.operationEnded(operation, .done), for: server, after: 1_000_000)
            return
        }
        if plantedBug == .replaysStarts, case .createPaused(let specification) = what {
            server.requests.startsToReplay.append(specification)
        }
        prepareFaults(for: what, on: server)
        begin(withFormerSavedState(what, on: server), on: server, for: HostRequests.Waiter(run: run, operation: operation))
    }

    /// Starts an operation on the host, for a run of the agent or without a request.
    func begin(_ operation: DomainOperation, on server: SimulatedServer, for waiter: HostRequests.Waiter?) {
        let id = server.requests.number(for: waiter)
        if original == nil, let sentence = processors.follow(operation, on: server.host) { violated(sentence) }
        server.host.begin(operation, id: id, now: instant)
        noteMove(operation, id, on: server)
        settle(server)
    }

    // MARK: Results

    func hostWakes(_ id: ServerID, at instant: Int64, _ event: SimulationEvent) {
        guard let server = servers[id], server.requests.wakesAt == instant, !isSuspended(server, event) else { return }
        server.requests.wakesAt = nil
        settle(server)
    }

    func hostReleases(_ id: ServerID, boot: UniqueIdentifier, _ event: SimulationEvent) {
        guard let server = servers[id], server.host.boot == boot, !isSuspended(server, event) else { return }
        control(.release, server)
    }

    /// Controls a host from outside. The host must not refuse this.
    func control(_ control: SimulatedHostControl, _ server: SimulatedServer) {
        if let refusal = server.host.control(control, now: instant) { violated("The host of server \(server.id) refused: \(refusal)") }
        settle(server)
    }

    /// Advances the host to the current time and reports the results to the agents that wait for them.
    func settle(_ server: SimulatedServer) {
        take(server.host.advance(to: instant), of: server)
        guard let deadline = server.host.nextDeadline?.nanoseconds else { return }
        if let wakesAt = server.requests.wakesAt, wakesAt <= deadline { return }
        server.requests.wakesAt = deadline
        queue.add(.hostWakes(server.id, at: deadline), at: deadline)
    }

    private func take(_ changes: [SimulatedHostChange], of server: SimulatedServer) {
        for change in changes {
            switch change {
            case .event(let event): observe(event, on: server)
            case .sent(let id, let travelling): sent(travelling, by: id, from: server)
            case .completed(let id, let result):
                guard let waiter = server.requests.waiter(for: id), waiter.run == server.run else { continue }
                queueInput(.operationEnded(waiter.operation, result), for: server, after: random.nanoseconds(10_000...1_000_000))
            }
        }
        // This hint may be lost, since the agent also lists the domains from time to time.
        if !changes.isEmpty, random.happens(700_000) { queueInput(.domainsChanged, for: server, after: 100_000) }
    }

    /// Passes the events of the host model to the checks. These events are the truth about domains.
    private func observe(_ event: SimulatedHostEvent, on server: SimulatedServer) {
        share(event, of: server)
        leases.observe(event, on: server)
        guard let domain = event.domain, let ownership = domain.ownership else { return }
        switch event.kind {
        case .booted, .savedStateWritten, .savedStateRemoved, .sent, .reset, .barred, .unbarred: break
        case .received:
            report.counts.receptions += 1
            if plantedBug == .runsReceived { begin(.unpause(domain: domain.number), on: server, for: nil) }
        case .savedStateConsumed(let path):
            report.counts.resumes += 1
            if let sentence = checks.consumed(path, by: ownership, server.id) { violated(sentence) }
        case .created:
            guard plantedBug == .runsUnasked || server.requests.replayed.contains(ownership) else { return }
            begin(.unpause(domain: domain.number), on: server, for: nil)
        case .started:
            report.counts.starts += 1
            snapshots.guestBegan(ownership.machine)
            if let sentence = checks.began(ownership, server.id, domain.number) { violated(sentence) }
            if let sentence = checks.volumeMissing(toRun: ownership.machine, storage) { violated(sentence) }
            if let sentence = generations.began(server.host.specification(ofDomain: domain.number)) { violated(sentence) }
        case .dumped:
            report.counts.dumps += 1
            if let sentence = checks.dumped(ownership, server.id) { violated(sentence) }
        case .paused, .ended, .stopped: checks.ended(ownership.machine, server.id, domain.number)
        }
    }

    /// Shows changes on shared storage to all hosts at once.
    private func share(_ event: SimulatedHostEvent, of server: SimulatedServer) {
        let (path, isThere): (String, Bool)
        switch event.kind {
        case .savedStateWritten(let written): (path, isThere) = (written, true)
        case .savedStateConsumed(let gone), .savedStateRemoved(let gone): (path, isThere) = (gone, false)
        default: return
        }
        guard !path.hasPrefix(server.host.savedStateFolder + "/") else { return }
        if isThere { sharedSavedStates.insert(path) } else { sharedSavedStates.remove(path) }
        for other in serversInOrder where other.id != server.id { other.host.setSavedState(path, isThere: isThere) }
    }

    func cutPowerOfHost(of server: SimulatedServer) {
        take(server.host.powerCut(newBoot: random.identifier(), now: instant), of: server)
        server.requests.powerCut()
    }

    /// Postpones an event for a suspended server until the server resumes.
    private func isSuspended(_ server: SimulatedServer, _ event: SimulationEvent) -> Bool {
        guard server.suspendedUntil > now else { return false }
        queue.add(event, at: server.suspendedUntil)
        return true
    }
}
