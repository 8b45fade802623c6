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
        case .stop, .pause: return false
        case .suspend: return placement.order?.thenAwaited != nil
        case .reboot: return true
        case .start, .unpause, .migrate, .resize, .changeDevice, nil: break
        }
        switch placement.domain {
        case .notStarted, .running, .halted: return true
        case .paused: return placement.isFrozen || placement.order?.action == .unpause
        case .ended(let end): return restarts(after: end.reason)
        }
    }

    /// Leaves the resume of a machine that the pool has suspended to the master, which retries it like any automatic start.
    package func awaitResume(sharedRoots: [String], _ servers: ServerDirectory) -> MachineStep {
        var step: MachineStep = MachineStep(self, servers)
        var awaited: AwaitedStart = AwaitedStart(sharedRoots: sharedRoots)
        awaited.isRestart = true
        step.machine.awaitedStart = awaited
        step.explain(.snapshotResumeWillRepeat(vm: name), isNoted: false)
        return step
    }

    /// Takes the report that the automatic start has exceeded its time limit. The placement stays, because the domain may still appear.
    package func startOverdue(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard placement != nil, awaitedStart?.isOverdue == false else { return step }
        step.machine.awaitedStart?.isOverdue = true
        if placement?.isConfirmed == true { step.explain(.automaticStartHangs(server: step.server.name)) }
        return step
    }
}

extension MachineStep {
    /// Ends the placement of an automatic start that has failed. The machine waits for the next attempt.
    mutating func failAutomaticStart(_ placement: MachinePlacement, leaving phase: MachinePhase = .off(.stopped), cause: Message) {
        machine.awaitedStart?.add(FailedStart(server: placement.server, cause: cause.shortened(toTextBytes: PoolLimits.failedStartBytes)))
        endPlacement(phase, task: .failed, cause: .automaticStartWillRepeat(cause: cause))
    }

    /// Ends the placement of a protected machine that should run, and leaves its next start to the master.
    mutating func awaitRestart(doublings: Int = 0, sharedRoots: [String], cause: Message) {
        var awaited = AwaitedStart(sharedRoots: sharedRoots)
        awaited.isRestart = true
        awaited.doublings = doublings
        machine.awaitedStart = awaited
        endPlacement(.off(.stopped), task: .failed, cause: .automaticStartWillRepeat(cause: cause))
    }
}

extension MachineStopReason {
    /// Whether the start itself has failed: the guest never ran.
    var isFailedStart: Bool {
        switch self {
        case .startFailed, .startInterrupted, .vanished: true
        case .requested, .poweredOffItself, .rebootedItself, .crashed, .watchdogFired: false
        }
    }
}
