package import PoolModel

// Automatic starts: the pool starts a machine again by itself after its server was off.
extension VirtualMachine {
    /// Whether the placed machine should run again after its server was off. It ran or was being started, and nobody has asked for
    /// anything else. A protected machine runs again even if its automatic start is off.
    ///
    /// A paused machine stays off: somebody paused it on purpose, and its memory is lost.
    package var shouldRunAgain: Bool {
        guard let placement, autostart.isOn || placement.protection != .off else { return false }
        switch placement.order?.action {
        case .stop, .pause, .suspend: return false
        case .reboot: return true
        case .start, .unpause, .migrate, .resize, .changeDevice, nil: break
        }
        switch placement.domain {
        case .notStarted, .running, .halted: return true
        case .paused: return placement.isFrozen || placement.order?.action == .unpause
        case .ended(let end): return !end.isTooSoon && requirements.endActions.action(for: end.reason)?.isRestart == true
        }
    }
}

extension MachineStep {
    /// Ends the placement of an automatic start that has failed. The machine waits for the next attempt. After the last one, its status is
    /// Error with the reason of each server.
    mutating func failAutomaticStart(_ placement: MachinePlacement, cause: Message) {
        let short = cause.shortened(toTextBytes: PoolLimits.failedStartBytes)
        machine.awaitedStart?.failures.append(FailedStart(server: placement.server, cause: short))
        let failures = machine.awaitedStart?.failures ?? []
        guard machine.awaitedStart?.isGivenUp == true else {
            return endPlacement(
                .off(.stopped), task: .failed,
                cause: .automaticStartWillRepeat(cause: cause))
        }
        if failures.allSatisfy({ $0.cause == short }) {
            let names = Set(failures.map { servers[$0.server].name }).sorted()
            return endPlacement(
                .off(.failed), task: .failed, cause: .automaticStartsFailedAlike(count: failures.count, servers: names, cause: short))
        }
        // A repeated failure is listed once.
        let reasons = failures.indices.filter { !failures[..<$0].contains(failures[$0]) }
            .map { Message.errorOnServer(server: servers[failures[$0].server].name, cause: failures[$0].cause) }

        endPlacement(
            .off(.failed), task: .failed, cause: .automaticStartsFailed(count: failures.count, errors: reasons))
    }
}

extension MachineStopReason {
    /// Whether the start itself has failed: the guest never ran.
    var isFailedStart: Bool {
        switch self {
        case .startFailed, .startInterrupted, .vanished: true
        case .requested, .poweredOffItself, .rebootedItself, .crashed: false
        }
    }
}
