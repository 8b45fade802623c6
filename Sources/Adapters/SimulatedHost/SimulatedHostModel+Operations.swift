import AgentCore
import AgentPorts
package import PoolModel

extension SimulatedHostModel {
    /// Starts an operation. `advance` returns its result under `id`. A refused operation is answered at once.
    ///
    /// - Precondition: no other running operation has this `id`.
    package mutating func begin(_ operation: DomainOperation, id: DomainOperationID, now: MonotonicInstant) {
        let fault = takeFault(for: operation.kind)
        if case .hangs = fault {
            hanging.append((id, operation))
        } else {
            begin(operation, id: id, fault: fault, now: now)
        }
    }

    /// Continues hanging operations as if they had just started.
    mutating func releaseHanging(now: MonotonicInstant) {
        let released = hanging
        hanging = []
        for (id, operation) in released { begin(operation, id: id, fault: nil, now: now) }
    }

    private mutating func takeFault(for kind: DomainOperationKind) -> SimulatedFault? {
        guard let position = waitingFaults.firstIndex(where: { $0.kind == kind }) else { return nil }
        return waitingFaults.remove(at: position).fault
    }

    private mutating func begin(_ operation: DomainOperation, id: DomainOperationID, fault: SimulatedFault?, now: MonotonicInstant) {
        var length = self.length(of: operation)
        var answer: DomainOperationResult?
        var answerDelay = Duration.zero
        switch fault {
        case nil, .hangs: break
        case .fails(let cause):
            // A failing operation takes time too.
            steps.add(.answer(id, .failed(cause: cause)), at: now + length)
            return
        case .takes(let other): length = other
        case .doneButReportsFailure(let cause): answer = .failed(cause: cause)
        case .answersLate(let delay): answerDelay = delay
        }
        do throws(SimulatedRefusal) {
            guard let effect = try prepare(operation, id: id, now: now) else { return }
            if case .finishReceiving(let domain) = effect {
                arrivals[id] = SimulatedArrival(domain: domain, length: length, answer: answer, answerDelay: answerDelay)
                return
            }
            if case .sendDomain(let number, let transfer) = operation {
                length = planRounds(of: number, transfer, id, copyTime: length, now: now)
            }
            steps.add(.effect(id, effect, answer: answer, answerDelay: answerDelay), at: now + length)
        } catch {
            steps.add(.answer(id, .failed(cause: error.message)), at: now)
        }
    }

    /// Does the first part of an operation.
    ///
    /// - Returns: the second part, or nil if another operation's end also answers this one.
    private mutating func prepare(
        _ operation: DomainOperation, id: DomainOperationID, now: MonotonicInstant
    ) throws(SimulatedRefusal) -> SimulatedEffect? {
        switch operation {
        case .createPaused(let specification):
            let domain = try beginBuilding(specification)
            forgetSavedStates(outdatedBy: specification, at: now)
            return .finishBuilding(domain: domain)
        case .unpause(let number):
            try requireUnpausable(number)
            return .unpause(domain: number)
        case .pause(let number):
            if domains[number]?.isHeld != true { try requireRunning(number) }
            return .pause(domain: number)
        case .shutdown(let number):
            _ = try living(number)
            return .askEnd(domain: number, .powerOff)
        case .reboot(let number):
            _ = try living(number)
            return .askEnd(domain: number, .reboot)
        case .resize(let number, let memory, let virtualCPUs):
            try requireResizable(number, memory, virtualCPUs)
            return .resize(domain: number, memory: memory, virtualCPUs: virtualCPUs)
        case .changeDevice(let number, let operation, _):
            try requireChangeable(number, operation)
            return .changeDevice(domain: number, operation)
        case .destroy(let number):
            guard let domain = domains[number] else { throw SimulatedRefusal.noSuchDomain(number) }
            if domain.state == .dying {
                destroyWaiters[number, default: []].append(id)
                return nil
            }
            // The guest of a dying domain no longer runs. Xen lists the domain until its memory is free, and the event `stopped` follows
            // then.
            domains[number]?.state = .dying
            return .remove(domain: number)
        case .dumpCore(let number):
            _ = try requireDumpable(number)
            return .dump(domain: number)
        case .suspend(let number, let savedState): return try beginSuspend(number, to: savedState.path(own: savedStateFolder), now: now)
        case .unsuspend(let number):
            try requireSuspended(number)
            return .unsuspend(domain: number)
        case .removeSavedState(let savedState): return .removeSavedState(path: savedState.path(own: savedStateFolder))
        case .sendDomain(let number, let transfer): return try beginSend(number, transfer, now: now)
        case .receiveDomain(let specification, _): return try beginReceiving(specification)
        }
    }

    /// Starts to build a domain. From now on, it has its name and memory and shows as paused.
    private mutating func beginBuilding(_ specification: DomainSpecification) throws(SimulatedRefusal) -> UInt32 {
        try requireAcceptable(specification)
        let savedState = specification.savedState?.path(own: savedStateFolder)
        if let savedState, !savedStates.contains(savedState) { throw .noSuchSavedState(savedState) }
        let domain = addDomain(
            name: specification.name.text, uuid: specification.uuid, memory: specification.requirements.memory,
            virtualCPUs: specification.requirements.virtualCPUs, specification,
            state: .paused, isBuilding: true)
        domains[domain.number]?.savedState = savedState
        domains[domain.number]?.devices = Self.devices(of: specification)
        return domain.number
    }

    mutating func addDomain(
        name: String, uuid: UniqueIdentifier, memory: Mebibytes, virtualCPUs: Int = 1, _ specification: DomainSpecification?,
        state: DomainState,
        isBuilding: Bool
    ) -> SimulatedDomain {
        var domain = SimulatedDomain(
            number: nextDomain, name: name, uuid: uuid, memory: memory, virtualCPUs: virtualCPUs, specification: specification,
            state: state, isBuilding: isBuilding)
        domain.features = capacity.processor.features.levelled(with: specification?.processorFeatures ?? .unknown)
        nextDomain += 1
        domains[domain.number] = domain
        return domain
    }

    // MARK: Results

    mutating func take(_ step: ScheduledStep) {
        switch step.action {
        case .answer(let id, let result): complete(id, result)
        case .lastRound(let id): beginLastRound(of: id, at: step.deadline)
        case .guestEnd(let number): guestActsOnRequest(number, at: step.deadline)
        case .effect(let id, let effect, let answer, let answerDelay):
            let result = perform(effect, id, at: step.deadline)
            if answerDelay > .zero {
                steps.add(.answer(id, answer ?? result), at: step.deadline + answerDelay)
            } else {
                complete(id, answer ?? result)
            }
            if case .remove(let number) = effect {
                failArrivals(of: number)
                for waiter in destroyWaiters.removeValue(forKey: number) ?? [] { complete(waiter, .done) }
            }
        }
    }

    private mutating func perform(
        _ effect: SimulatedEffect, _ id: DomainOperationID, at instant: MonotonicInstant
    ) -> DomainOperationResult {
        do throws(SimulatedRefusal) {
            switch effect {
            case .finishBuilding(let number): try finishBuilding(number, at: instant)
            case .unpause(let number):
                let domain = try requireUnpausable(number)
                try consumeSavedState(of: domain, at: instant)
                takePause(from: domain, at: instant)
            case .pause(let number) where domains[number]?.isHeld == true: addPause(to: number, now: instant)
            case .pause(let number):
                let domain = try requireRunning(number)
                domains[number]?.state = .paused
                record(.paused, domain.identity, at: instant)
            case .askEnd(let number, let end):
                let domain = try living(number)
                domains[number]?.endAsked = end
                if domain.state == .running { scheduleGuestEnd(of: domain, from: instant) }
            case .resize(let number, let memory, let virtualCPUs):
                try requireResizable(number, memory, virtualCPUs)
                domains[number]?.memory = memory
                domains[number]?.virtualCPUs = virtualCPUs
            case .changeDevice(let number, let operation): try changeDevice(number, operation, at: instant)
            case .remove(let number):
                guard let domain = domains.removeValue(forKey: number) else { break }
                record(.stopped, domain.identity, at: instant)
            case .dump(let number): return .dumped(path: try dump(number, at: instant))
            case .writeSavedState(let number): try finishSavedState(of: number, at: instant)
            case .unsuspend(let number): try unsuspend(number, at: instant)
            case .removeSavedState(let path):
                if savedStates.remove(path) != nil { record(.savedStateRemoved(path: path), nil, at: instant) }
            case .finishSending(let number):
                let rounds: SimulatedRounds? = sendings.removeValue(forKey: id)?.rounds
                if let cause: String = rounds?.failure?.cause { return .failed(cause: cause) }
                try finishSend(of: number, id, pause: rounds?.pause, at: instant)
            case .finishReceiving(let number): try finishReceiving(number, at: instant)
            }
            return .done
        } catch {
            return .failed(cause: error.message)
        }
    }

    mutating func finishBuilding(_ number: UInt32, at instant: MonotonicInstant) throws(SimulatedRefusal) {
        guard let domain = domains[number], domain.state == .paused else { throw SimulatedRefusal.destroyedWhileBuilt(number) }
        domains[number]?.isBuilding = false
        record(.created, domain.identity, at: instant)
    }
}

extension SimulatedHostModel {
    /// Dumps the memory of a domain once. A repeated request returns the same file.
    private mutating func dump(_ number: UInt32, at instant: MonotonicInstant) throws(SimulatedRefusal) -> String {
        // Do not store the domain itself in a constant: Swift 6.3.1 crashes on it in release builds (pass CopyPropagation).
        let identity = try requireDumpable(number).identity
        if let path = domains[number]?.dump { return path }
        let placement = identity.ownership.map { "\($0.machine)-\($0.epoch)" } ?? "\(number)"
        let path = "\(dumpFolder)/\(identity.name)-\(placement).core"
        domains[number]?.dump = path
        record(.dumped(path: path), identity, at: instant)
        return path
    }
}
