import AgentCore
package import PoolModel

/// The state that a domain takes along to another host, as far as the model has it.
package struct TravellingDomain: Hashable, Sendable {
    package let name: String
    package let uuid: UniqueIdentifier
    package let memory: Mebibytes
    package let virtualCPUs: Int
    package let disks: Int
    package let interfaces: Int
    /// The total running time of the domain on all hosts. It never decreases.
    package let hasRun: Duration
    /// The requested end of the guest, which the guest has not carried out yet.
    package let endAsked: DomainEnd?
    package let features: ProcessorFeatures
    /// The guest's pause until the end of the send.
    package let pause: GuestPause?

    package init(
        name: String, uuid: UniqueIdentifier, memory: Mebibytes, virtualCPUs: Int, disks: Int, interfaces: Int, hasRun: Duration,
        endAsked: DomainEnd?, features: ProcessorFeatures = .unknown, pause: GuestPause? = nil
    ) {
        self.pause = pause
        self.name = name
        self.uuid = uuid
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.disks = disks
        self.interfaces = interfaces
        self.hasRun = hasRun
        self.endAsked = endAsked
        self.features = features
    }
}

/// A domain that waits for its data from another host.
struct SimulatedArrival: Sendable {
    let domain: UInt32
    /// The duration of the building after all data has arrived.
    let length: Duration
    let answer: DomainOperationResult?
    let answerDelay: Duration
}

// Migrations: the operation of one host ends with a `TravellingDomain`. The caller of both models passes it to the other host.
extension SimulatedHostModel {
    /// Whether this operation waits for a domain from another host. One that hangs does not wait yet.
    package func awaitsDomain(_ id: DomainOperationID) -> Bool { arrivals[id] != nil }

    /// The CPU features that the guest of a domain has. Nil without such a domain.
    package func features(of domain: UInt32) -> ProcessorFeatures? { domains[domain]?.features }

    /// The cap with which a send slows a guest down. Nil if the guest has its own one.
    package func slowedCap(of domain: UInt32, at now: MonotonicInstant) -> Int? {
        sendings.values.filter { $0.domain == domain }.compactMap { $0.rounds.cap(at: now - $0.began) }.min()
    }

    /// Passes the domain from another host to the operation that receives it. Nothing happens if this operation has ended.
    package mutating func deliver(_ travelling: TravellingDomain, to id: DomainOperationID, now: MonotonicInstant) {
        guard let arrival = arrivals.removeValue(forKey: id) else { return }
        guard let domain = domains[arrival.domain], domain.uuid == travelling.uuid, domain.name == travelling.name else {
            takeDown(arrival.domain, at: now)
            return complete(id, .failed(cause: SimulatedRefusal.anotherDomainCame.message))
        }
        // Xen would accept the guest, and the guest would crash at its next use of the feature.
        if let missing = travelling.features.lacking(in: capacity.processor.features).first {
            takeDown(arrival.domain, at: now)
            return complete(id, .failed(cause: "The guest uses the CPU feature \(missing), which this host lacks."))
        }
        runs[arrival.domain] = SimulatedRun(former: travelling.hasRun)
        domains[arrival.domain]?.endAsked = travelling.endAsked
        domains[arrival.domain]?.features = travelling.features
        steps.add(
            .effect(id, .finishReceiving(domain: arrival.domain), answer: arrival.answer, answerDelay: arrival.answerDelay),
            at: now + arrival.length)
    }

    /// Cancels a migration. On the source, the domain stays as it is, running or suspended. On the target, the unfinished domain is
    /// destroyed. Other operations cannot be cancelled.
    package mutating func cancel(_ id: DomainOperationID, now: MonotonicInstant) {
        if let position = hanging.firstIndex(where: { $0.id == id && $0.operation.isMove }) {
            hanging.remove(at: position)
        } else if let arrival = arrivals.removeValue(forKey: id) {
            takeDown(arrival.domain, at: now)
        } else if let effect = steps.removeMove(of: id) {
            sendings[id] = nil
            if case .finishReceiving(let domain) = effect { takeDown(domain, at: now) }
        } else {
            return
        }
        complete(id, .failed(cause: "The migration was cancelled."))
    }

    // MARK: Helpers

    /// Starts to send a domain. Without live migration, the guest is suspended at once.
    mutating func beginSend(_ number: UInt32, _ transfer: DomainTransfer, now: MonotonicInstant) throws(SimulatedRefusal) -> SimulatedEffect
    {
        let domain = try requireRunning(number)
        try requireNoDevice(number)
        if !transfer.isLive { suspendToSend(domain, at: now) }
        return .finishSending(domain: number)
    }

    /// - Returns: the length of the send.
    mutating func planRounds(
        of number: UInt32, _ transfer: DomainTransfer, _ id: DomainOperationID, copyTime: Duration, now: MonotonicInstant
    ) -> Duration {
        guard let domain = domains[number] else { return copyTime }
        let rounds: SimulatedRounds = SimulatedRounds(
            transfer, memory: domain.memory, virtualCPUs: domain.virtualCPUs, load: domain.planted?.load, copyTime: copyTime)
        sendings[id] = SimulatedSending(domain: number, began: now, rounds: rounds)
        if transfer.isLive, let suspension: Duration = rounds.suspension, suspension < rounds.length || rounds.failure != nil {
            steps.add(.lastRound(id), at: now + suspension)
        }
        return rounds.length
    }

    mutating func beginLastRound(of id: DomainOperationID, at instant: MonotonicInstant) {
        guard let number: UInt32 = sendings[id]?.domain, let domain = domains[number], domain.state == .running else { return }
        suspendToSend(domain, at: instant)
    }

    /// Finishes a send. The guest stays suspended, even after a failure: only an explicit resume continues it here.
    mutating func finishSend(
        of number: UInt32, _ id: DomainOperationID, pause: GuestPause?, at instant: MonotonicInstant
    ) throws(SimulatedRefusal) {
        guard let domain = domains[number] else { throw .noSuchDomain(number) }
        switch domain.state {
        case .running: suspendToSend(domain, at: instant)
        case .suspended: break
        case .paused, .ended, .dying: throw .notRunning(number)
        }
        record(.sent, domain.identity, at: instant)
        let requirements = domain.specification?.requirements
        changes.append(
            .sent(
                id,
                TravellingDomain(
                    name: domain.name, uuid: domain.uuid, memory: domain.memory, virtualCPUs: domain.virtualCPUs,
                    disks: requirements?.diskPaths.count ?? 0, interfaces: requirements?.interfaces.count ?? 0,
                    hasRun: runs[number]?.length(at: instant) ?? .zero, endAsked: domain.endAsked, features: domain.features,
                    pause: pause)))
    }

    private mutating func suspendToSend(_ domain: SimulatedDomain, at instant: MonotonicInstant) {
        domains[domain.number]?.state = .suspended
        domains[domain.number]?.isSent = true
        record(.paused, domain.identity, at: instant)
    }

    /// Starts to receive a domain. From now on, it has its name and memory and shows as paused.
    mutating func beginReceiving(_ specification: DomainSpecification) throws(SimulatedRefusal) -> SimulatedEffect {
        try requireAcceptable(specification)
        // Keep the saved states of the machine. Until the migration is decided, they may belong to the placement on the other server.
        let domain = addDomain(
            name: specification.name.text, uuid: specification.uuid, memory: specification.requirements.memory,
            virtualCPUs: specification.requirements.virtualCPUs, specification, state: .paused, isBuilding: true)
        domains[domain.number]?.devices = Self.devices(of: specification)
        return .finishReceiving(domain: domain.number)
    }

    mutating func finishReceiving(_ number: UInt32, at instant: MonotonicInstant) throws(SimulatedRefusal) {
        try finishBuilding(number, at: instant)
        guard let domain = domains[number] else { return }
        record(.received, domain.identity, at: instant)
    }

    /// Fails the receive operations of a domain that was destroyed.
    mutating func failArrivals(of number: UInt32) {
        for (id, _) in arrivals.filter({ $0.value.domain == number }).sorted(by: { $0.key.number < $1.key.number }) {
            arrivals[id] = nil
            complete(id, .failed(cause: SimulatedRefusal.destroyedWhileBuilt(number).message))
        }
    }

    private mutating func takeDown(_ number: UInt32, at instant: MonotonicInstant) {
        guard let domain = domains[number], domain.state == .paused, domain.isBuilding else { return }
        domains[number] = nil
        record(.stopped, domain.identity, at: instant)
    }

    /// Returns the duration of an operation. For a send, it depends on the domain's memory.
    mutating func length(of operation: DomainOperation) -> Duration {
        let drawn = generator.draw(from: durations.span(of: operation.kind))
        guard case .sendDomain(let number, _) = operation else { return drawn }
        return drawn * (domains[number]?.memory.count ?? 0) / 1_024
    }
}

extension DomainOperation {
    var isMove: Bool { kind == .send || kind == .receive }
}
