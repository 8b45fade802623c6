import AgentCore
package import PoolModel

/// The parts of a host that a lease holder uses. A new boot resets them.
struct SimulatedFencing: Sendable {
    /// Xen has two watchdog timers for each domain.
    static let timerNumbers: [UInt32] = [1, 2]

    /// The end of each timer that is in use.
    var timers: [UInt32: MonotonicInstant] = [:]
    var isBarred = false
}

// Pause counts, the watchdog and the bar. `advance` returns the resulting changes.
extension SimulatedHostModel {
    /// Whether Domain-0 is barred from the storage.
    package var isBarred: Bool { fencing.isBarred }

    /// The time at which the watchdog resets the host. Nil if no timer is in use.
    package var watchdogDeadline: MonotonicInstant? { fencing.timers.values.min() }

    /// The number of unpauses that a domain needs before it can run. Zero for an unknown domain.
    package func pauseCount(of number: UInt32) -> Int { domains[number].map { $0.extraPauses + ($0.state == .paused ? 1 : 0) } ?? 0 }

    /// Adds a pause to a domain in any state, like `xc_domain_pause`.
    ///
    /// - Returns: false if the domain does not exist.
    @discardableResult
    package mutating func addPause(to number: UInt32, now: MonotonicInstant) -> Bool {
        guard let domain = domains[number] else { return false }
        domains[number]?.isHeld = true
        guard domain.state == .running else {
            domains[number]?.extraPauses += 1
            return true
        }
        domains[number]?.state = .paused
        record(.paused, domain.identity, at: now)
        return true
    }

    /// Takes one pause back, like `xc_domain_unpause`. Xen does not know whose pause that is.
    ///
    /// - Returns: false if the domain has no pause to take back.
    @discardableResult
    package mutating func removePause(from number: UInt32, now: MonotonicInstant) -> Bool {
        guard let domain = domains[number] else { return false }
        domains[number]?.isHeld = false
        guard domain.extraPauses > 0 || (domain.state == .paused && !domain.isBuilding) else { return false }
        takePause(from: domain, at: now)
        return true
    }

    /// Sets a watchdog timer, like `xc_watchdog`. At its end `advance` returns the event `reset`, and all domains stop. The caller then
    /// boots the host again with `powerCut`, or ends its process.
    ///
    /// - Parameters:
    ///   - timer: the number of a timer that is in use, or 0 for a new timer.
    ///   - timeout: the time from now. Zero frees a timer that is in use.
    /// - Returns: the number of the timer. Nil if this timer is not in use, or if no timer is free.
    package mutating func setWatchdog(_ timer: UInt32, to timeout: Duration, now: MonotonicInstant) -> UInt32? {
        // A timer that has ended cannot be set any more, even if `advance` has not seen its end yet.
        guard watchdogDeadline.map({ $0 > now }) ?? true else { return nil }
        guard timer != 0 else {
            guard let free = SimulatedFencing.timerNumbers.first(where: { fencing.timers[$0] == nil }) else { return nil }
            fencing.timers[free] = now + timeout
            return free
        }
        guard fencing.timers[timer] != nil else { return nil }
        fencing.timers[timer] = timeout > .zero ? now + timeout : nil
        return timer
    }

    /// Bars Domain-0 from the storage, or lifts the bar.
    package mutating func setBar(_ isOn: Bool, now: MonotonicInstant) {
        guard fencing.isBarred != isOn else { return }
        fencing.isBarred = isOn
        record(isOn ? .barred : .unbarred, nil, at: now)
    }

    /// Takes one pause from a domain that has one. The guest runs if that was the last pause.
    mutating func takePause(from domain: SimulatedDomain, at instant: MonotonicInstant) {
        guard domain.extraPauses == 0 else {
            domains[domain.number]?.extraPauses -= 1
            return
        }
        domains[domain.number]?.state = .running
        record(.started, domain.identity, at: instant)
        if domain.endAsked != nil { scheduleGuestEnd(of: domain, from: instant) }
    }
}
