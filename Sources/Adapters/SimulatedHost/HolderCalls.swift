import PoolModel

/// A request of a lease holder to a served host (see `Leases.HostCall`).
enum HolderCall: Codable, Sendable {
    /// Zero seconds free the timer.
    case setTimer(UInt32, seconds: UInt32)
    case pause(domain: UInt32)
    case unpause(domain: UInt32)
    case crash(domain: UInt32)
    case setBar(Bool)
    case reset
}

extension SimulatedHostModel {
    /// - Returns: false if the host has no such timer or domain.
    mutating func perform(_ call: HolderCall, now: MonotonicInstant) -> Bool {
        switch call {
        case .setTimer(let timer, let seconds):
            guard SimulatedFencing.timerNumbers.contains(timer), watchdogDeadline.map({ $0 > now }) ?? true else { return false }
            fencing.timers[timer] = seconds > 0 ? now + .seconds(seconds) : nil
        case .pause(let domain): return addPause(to: domain, now: now)
        case .unpause(let domain): return removePause(from: domain, now: now)
        case .crash(let domain): crash(domain, now: now)
        case .setBar(let isOn): setBar(isOn, now: now)
        case .reset: fencing.timers[1] = now
        }
        return true
    }
}
