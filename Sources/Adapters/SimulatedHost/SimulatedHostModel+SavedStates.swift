import AgentCore
import PoolModel

// Images: a guest is suspended while its memory is written. It can be resumed from each saved state once only.
extension SimulatedHostModel {
    /// Reports whether a saved state exists. Another host with the same storage may have written or deleted it, or it is older than this
    /// process.
    package mutating func setSavedState(_ path: String, isThere: Bool) {
        if isThere { savedStates.insert(path) } else { savedStates.remove(path) }
    }

    /// Returns the saved state that is used up when this domain runs.
    func savedStateToConsume(by number: UInt32) -> String? { domains[number].flatMap { $0.state == .paused ? $0.savedState : nil } }

    /// Suspends the guest and starts to write its memory.
    mutating func beginSuspend(_ number: UInt32, to path: String, now: MonotonicInstant) throws(SimulatedRefusal) -> SimulatedEffect {
        if let domain = domains[number], domain.state == .suspended {
            guard !domain.isSent else { throw .notRunning(number) }
            // The agent started this suspend before its own restart. If the saved state is complete, keep it. Otherwise, resume the guest.
            if domain.savedState == path, savedStates.contains(path) { return .writeSavedState(domain: number) }
            try unsuspend(number, at: now)
            throw .suspendCutShort(number)
        }
        let domain = try requireRunning(number)
        try requireNoDevice(number)
        domains[number]?.state = .suspended
        domains[number]?.savedState = path
        record(.paused, domain.identity, at: now)
        return .writeSavedState(domain: number)
    }

    mutating func finishSavedState(of number: UInt32, at instant: MonotonicInstant) throws(SimulatedRefusal) {
        try requireSuspended(number)
        guard let domain = domains[number], let path = domain.savedState else { throw .suspendCutShort(number) }
        if savedStates.insert(path).inserted { record(.savedStateWritten(path: path), domain.identity, at: instant) }
    }

    /// Resumes a suspended guest. Its saved state is deleted first, because the saved state becomes outdated.
    mutating func unsuspend(_ number: UInt32, at instant: MonotonicInstant) throws(SimulatedRefusal) {
        try requireSuspended(number)
        guard let domain = domains[number] else { return }
        if let path = domain.savedState, savedStates.remove(path) != nil {
            record(.savedStateRemoved(path: path), domain.identity, at: instant)
        }
        domains[number]?.savedState = nil
        domains[number]?.isSent = false
        // A guest that was paused meanwhile stays paused.
        domains[number]?.state = .paused
        takePause(from: domain, at: instant)
    }

    mutating func consumeSavedState(of domain: SimulatedDomain, at instant: MonotonicInstant) throws(SimulatedRefusal) {
        guard let path = domain.savedState else { return }
        guard savedStates.remove(path) != nil else { throw .noSuchSavedState(path) }
        domains[domain.number]?.savedState = nil
        record(.savedStateConsumed(path: path), domain.identity, at: instant)
    }

    /// Deletes all outdated saved states of a machine, on all storage.
    mutating func forgetSavedStates(outdatedBy specification: DomainSpecification, at instant: MonotonicInstant) {
        let stem = SavedStateLocation.stem(of: specification.ownership.machine, named: specification.name)
        let folder = "/\(specification.ownership.pool)/"
        for path in savedStates.sorted() {
            let parts = path.split(separator: "/")
            guard path.contains(folder), let name = parts.last, let epoch = SavedStateLocation.epoch(ofFile: name, stem: stem),
                specification.outdates(epoch)
            else { continue }
            savedStates.remove(path)
            record(.savedStateRemoved(path: path), nil, at: instant)
        }
    }

    func requireSuspended(_ number: UInt32) throws(SimulatedRefusal) {
        guard let domain = domains[number] else { throw .noSuchDomain(number) }
        guard domain.state == .suspended else { throw .notSuspended(number) }
    }
}
