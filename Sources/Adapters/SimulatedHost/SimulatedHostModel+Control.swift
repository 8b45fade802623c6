import AgentCore
package import PoolModel

extension SimulatedHostModel {
    /// Applies an external action at once. `advance` returns the resulting changes.
    ///
    /// - Returns: the reason for a refusal as a sentence, or nil after success.
    package mutating func control(_ control: SimulatedHostControl, now: MonotonicInstant) -> String? {
        do throws(SimulatedRefusal) {
            try apply(control, now: now)
            return nil
        } catch {
            return error.message
        }
    }

    private mutating func apply(_ control: SimulatedHostControl, now: MonotonicInstant) throws(SimulatedRefusal) {
        switch control {
        case .inject(let kind, let fault):
            try requireBounded(fault)
            guard waitingFaults.count < SimulatedHostLimits.waitingFaults else { throw .tooManyFaults }
            waitingFaults.append((kind, fault))
        case .release:
            waitingFaults = []
            releaseHanging(now: now)
        case .endGuest(let number, let end): try endGuest(of: number, DomainEnd(end), at: now)
        case .pause(let number): try pause(number, at: now)
        case .unpause(let number): try unpause(number, at: now)
        case .destroy(let number): try destroy(number, at: now)
        case .ignoreShutdown(let name, let ignores): try setIgnoring(name, ignores)
        case .startForeign(let foreign): try startForeign(foreign, at: now)
        case .setDurations(let durations): self.durations = durations
        case .load(let number, let load): try plant(load, in: number, at: now)
        case .loadDomain0(let processors, let memory):
            guard (0...100).contains(processors), (0...100).contains(memory) else { throw .badLoad }
            domain0.load(processorPercent: processors, memoryPercent: memory, at: now)
        case .cap(let number, let cap):
            guard LimitKind.cap.range.contains(cap ?? 1) else { throw .badLoad }
            var limits: SimulatedLimits = try living(number).limits
            limits.cap = cap
            try limit(number, to: limits, at: now)
        case .limitDisks(let wanted):
            guard wanted.allSatisfy(\.isPossible) else { throw .badLoad }
            for number in domains.keys.sorted() {
                var limits: SimulatedLimits = domains[number]?.limits ?? SimulatedLimits()
                limits.disks = wanted.first { $0.domain == number }
                try limit(number, to: limits, at: now)
            }
        }
    }

    private mutating func limit(_ number: UInt32, to limits: SimulatedLimits, at now: MonotonicInstant) throws(SimulatedRefusal) {
        guard let domain: SimulatedDomain = domains[number], domain.limits != limits else { return }
        domains[number]?.limits = limits
        if let planted: PlantedLoad = domain.planted { try plant(planted.load, in: number, at: now) }
    }

    private mutating func plant(_ load: SimulatedLoad, in number: UInt32, at now: MonotonicInstant) throws(SimulatedRefusal) {
        guard load.isPossible else { throw .badLoad }
        let domain: SimulatedDomain = try living(number)
        let time: Duration = runs[number]?.lengthHere(at: now) ?? .zero
        domains[number]?.planted = PlantedLoad(load: load, limits: domain.limits, since: time, former: domain.planted?.sums(at: time))
    }

    private func requireBounded(_ fault: SimulatedFault) throws(SimulatedRefusal) {
        switch fault {
        case .hangs: return
        case .takes(let length), .answersLate(by: let length):
            guard length >= .zero, length <= SimulatedDurations.longest else { throw .badDuration }
        case .fails(let cause), .doneButReportsFailure(let cause):
            guard (1...SimulatedHostLimits.causeBytes).contains(cause.utf8.count) else { throw .badCause }
        }
    }

    private mutating func endGuest(of number: UInt32, _ end: DomainEnd, at now: MonotonicInstant) throws(SimulatedRefusal) {
        let domain = try living(number)
        // A paused guest cannot end by itself.
        guard domain.state == .running else { throw .notRunning(number) }
        domains[number]?.state = .ended(end)
        record(.ended(end), domain.identity, at: now)
    }

    private mutating func pause(_ number: UInt32, at now: MonotonicInstant) throws(SimulatedRefusal) {
        let domain = try requireRunning(number)
        domains[number]?.state = .paused
        record(.paused, domain.identity, at: now)
    }

    private mutating func unpause(_ number: UInt32, at now: MonotonicInstant) throws(SimulatedRefusal) {
        takePause(from: try requireUnpausable(number), at: now)
    }

    private mutating func destroy(_ number: UInt32, at now: MonotonicInstant) throws(SimulatedRefusal) {
        let domain = try living(number)
        domains[number] = nil
        record(.stopped, domain.identity, at: now)
    }

    private mutating func setIgnoring(_ name: String, _ ignores: Bool) throws(SimulatedRefusal) {
        guard (1...ForeignDomain.longestName).contains(name.utf8.count) else { throw .badName }
        guard ignores else {
            namesIgnoringShutdown.remove(name)
            return
        }
        guard namesIgnoringShutdown.count < SimulatedHostLimits.ignoringNames else { throw .tooManyIgnoringGuests }
        namesIgnoringShutdown.insert(name)
    }

    private mutating func startForeign(_ foreign: ForeignDomain, at now: MonotonicInstant) throws(SimulatedRefusal) {
        guard (1...ForeignDomain.longestName).contains(foreign.name.utf8.count) else { throw .badName }
        try requireRoom(name: foreign.name, uuid: foreign.uuid, memory: foreign.memory)
        let domain = addDomain(
            name: foreign.name, uuid: foreign.uuid, memory: foreign.memory, nil, state: .running, isBuilding: false)
        record(.created, domain.identity, at: now)
        record(.started, domain.identity, at: now)
    }

    // MARK: Guests

    /// Schedules the end of a running guest after a request. Some guests ignore the request.
    mutating func scheduleGuestEnd(of domain: SimulatedDomain, from instant: MonotonicInstant) {
        let length = generator.draw(from: durations.guestShutdown)
        guard !namesIgnoringShutdown.contains(domain.name) else { return }
        steps.add(.guestEnd(domain: domain.number), at: instant + length)
    }

    mutating func guestActsOnRequest(_ number: UInt32, at instant: MonotonicInstant) {
        // Ignore the request if the guest was paused, ended or destroyed in the meantime. A paused guest acts on it after the next unpause.
        guard let domain = domains[number], domain.state == .running, let end = domain.endAsked else { return }
        domains[number]?.state = .ended(end)
        record(.ended(end), domain.identity, at: instant)
    }
}

extension DomainEnd {
    /// Converts from the enumeration of the control interface.
    init(_ end: SimulatedGuestEnd) {
        switch end {
        case .powerOff: self = .powerOff
        case .reboot: self = .reboot
        case .crash: self = .crash
        case .watchdog: self = .watchdog
        }
    }
}
