package import PoolModel

// The end of a guest and of its domain, and the restart that may follow.
extension VirtualMachine {
    /// Takes the report that the guest ended by itself. Its domain still exists.
    package func ended(_ reason: MachineStopReason, isTooSoon: Bool, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let former = placement else { return step }
        _ = step.adopt()
        step.giveUpMigration(
            .failed, cause: reason == .rebootedItself ? .rebootInterruptedMigration : reason.message)
        let end = former.end ?? MachineEnd(reason: reason, isTooSoon: isTooSoon)
        step.machine.placement?.domain = .ended(end)
        if case .suspend? = former.order?.action { step.endTask(.failed, cause: end.reason.message) }
        guard step.server.isHeard else { return step }
        if step.machine.isDumpAwaited {
            step.explain(.dumpingGuest(reason: end.reason.message, server: step.server.name))
        } else if shutdownMode == nil, endAction(for: end.reason) == .preserve {
            let cause = Message.guestPreserved(reason: end.reason.message, server: step.server.name, key: key(for: end.reason), vm: name)
            step.endTask(.failed, cause: cause)
            step.explain(cause)
        } else if end.dump == nil {
            step.explain(end.reason.message, isNoted: false)
        }
        return step
    }

    /// The key of the vm.cfg that decides about this end.
    private func key(for reason: MachineStopReason) -> String {
        switch reason {
        case .poweredOffItself: "on_poweroff"
        case .rebootedItself: "on_reboot"
        case .watchdogFired where requirements.endActions.onWatchdog != nil: "on_watchdog"
        default: "on_crash"
        }
    }

    /// Notes the crash of a protected guest, if the report shows one. Each placement counts once.
    package mutating func noteCrash(in observation: MachineObservation, at time: PoolTime) {
        guard case .ended(let reason, let isTooSoon) = observation, reason == .crashed || reason == .watchdogFired || isTooSoon,
            let placement, isKeptRunning, shutdownMode == nil, lastCrash?.epoch != placement.epoch
        else { return }
        let repeats = lastCrash.map { $0.isRecent(at: time) ? $0.repeats + 1 : 0 } ?? 0
        lastCrash = GuestCrash(epoch: placement.epoch, time: time, repeats: repeats)
    }

    /// Takes the result of the core dump. Its domain is destroyed after that, so that a dump is never repeated.
    package func dumped(_ dump: MachineDump, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        _ = step.adopt()
        guard var end = placement?.end, end.dump == nil else { return step }
        end.dump = dump
        step.machine.placement?.domain = .ended(end)
        switch dump {
        case .made(let path):
            step.note(.machineCoreDumped, .coreDumped(vm: name, path: path, server: step.server.name))
        case .failed(let cause):
            step.note(.machineCoreDumpFailed, .coreNotDumped(vm: name, server: step.server.name, cause: cause))
        }
        return step
    }

    /// Takes the report that no domain of the placement exists. It is final: the server never starts this epoch again.
    ///
    /// - Parameters:
    ///   - sighting: an unmanaged domain of the machine, which forbids a restart.
    ///   - sharedRoots: as in `AwaitedStart`.
    ///   - newHome: the server of a restart, if that is not the present one.
    package func stopped(
        _ reason: MachineStopReason, cause: Message, sighting: Message?, sharedRoots: [String], newHome: ServerID?,
        _ servers: ServerDirectory
    ) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let placement else { return step }
        if !reason.isFailedStart { step.machine.awaitedStart = nil }
        if step.endInSavedState(placement) { return step }
        if let savedState = placement.savedState, reason.isWithoutRun {
            // Nothing can have run, so the saved state is still valid.
            if case .stop? = placement.order?.action, let task {
                step.leave()
                step.discard(savedState, task)
            } else if step.machine.awaitedStart != nil {
                step.failAutomaticStart(placement, leaving: .suspended(savedState), cause: cause)
            } else {
                step.endPlacement(.suspended(savedState), task: .failed, cause: cause)
            }
        } else if isRestartWanted(placement, reason) {
            let repeats = lastCrash.flatMap { $0.epoch == placement.epoch && shutdownMode == nil ? $0.repeats : nil } ?? 0
            if isKeptRunning, repeats > 0 || sighting != nil {
                step.awaitRestart(doublings: repeats, sharedRoots: sharedRoots, cause: cause)
            } else if let sighting {
                step.endPlacement(
                    .off(.failed), task: .failed,
                    cause: .notRestarted(cause: cause, instance: sighting))
            } else {
                step.restart(placement, on: newHome, cause: cause)
            }
        } else if step.machine.awaitedStart != nil {
            step.failAutomaticStart(placement, cause: cause)
        } else if isKeptRunning, shouldRunAgain, placement.isLostInRestart(reason, session: step.server.session) {
            step.awaitRestart(sharedRoots: sharedRoots, cause: cause)
        } else {
            let isRebootStop = reason == .rebootedItself && shutdownMode == nil && placement.end?.isTooSoon != true
            let message: Message = isRebootStop ? .offAfterReboot(cause: cause) : cause
            step.endPlacement(.off(placement.offReason(after: reason)), task: placement.stopState, cause: message)
        }
        return step
    }

    private func isRestartWanted(_ placement: MachinePlacement, _ reason: MachineStopReason) -> Bool {
        switch placement.order?.action {
        case .stop: return false
        case .reboot: return reason != .startFailed && reason != .startInterrupted
        default: break
        }
        // An interrupted restart is repeated, because the machine ran before. A start that an operator requested ends with the reason
        // instead, because building the domain may be what ends the agent.
        if reason == .startInterrupted {
            return placement.domain == .notStarted(.restart) || placement.domain == .notStarted(.migration)
        }
        return restarts(after: reason)
    }

    // MARK: The server

    /// Reports the end of a guest before its domain is destroyed.
    ///
    /// So the next run of the agent knows what to do, whatever happens to this one.
    func nextStepOfEnded(
        _ found: DomainEnd, _ domain: DomainReport, _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> NextStep {
        guard let end = placement.end, isAdopted(placement, agent) else {
            let reason = placement.end?.reason ?? MachineStopReason(found)
            return .report(.ended(reason, isTooSoon: placement.end?.isTooSoon ?? isTooSoon(reason, attempts, agent)))
        }
        if shutdownMode == nil, endAction(for: end.reason) == .preserve { return .wait }
        if isDumpAwaited { return nextDumpStep(domain, attempts) }
        return insist(on: .destroy(domain: domain.domain), attempts, agent)
    }

    /// Whether the vm.cfg asks for a restart that would probably not help.
    ///
    /// A power-off counts too: a kernel that cannot boot may power off instead of crashing.
    func isTooSoon(_ reason: MachineStopReason, _ attempts: Attempts, _ agent: AgentView) -> Bool {
        switch placement?.order?.action {
        case .reboot, .stop: return false
        default: break
        }
        guard endAction(for: reason)?.isRestart == true, let since = attempts.bootTime else { return false }
        return agent.now - since < agent.limits.restartFloor
    }

    private func nextDumpStep(_ domain: DomainReport, _ attempts: Attempts) -> NextStep {
        guard let result = attempts[.dump]?.result else { return .perform(.dumpCore(domain: domain.domain)) }
        return .report(.dumped(MachineDump(result)))
    }

    /// Waits for a dump. A forced stop does not wait for it, and nothing waits longer than the limit.
    ///
    /// After that the domain is destroyed although its memory is being read. Xen keeps the pages until they are released.
    func nextStepDuringDump(_ attempt: Attempt, _ agent: AgentView) -> NextStep {
        guard isDumpAwaited else { return NextStep(isAbandoning: true) }
        let limit = agent.limits.dumpTimeout(of: reserved.memory)
        guard agent.now - attempt.began >= limit else { return .wait }
        return .report(.dumped(.failed(cause: .dumpTimedOut(seconds: limit.components.seconds))))
    }
}

extension MachineStep {
    /// Ends the placement of a machine whose memory is in a valid saved state.
    ///
    /// - Returns: false if it has no such saved state.
    mutating func endInSavedState(_ placement: MachinePlacement) -> Bool {
        switch placement.order?.action {
        case .suspend(let savedState, isWhole: true):
            endPlacement(.suspended(savedState), task: .done, cause: .memorySavedOn(place: savedState.place(servers)))
        case .stop(_, let savedState?):
            guard let task = machine.task else { return false }
            leave()
            discard(savedState, task)
        default: return false
        }
        return true
    }

    /// Restarts the machine under the next epoch, by default on the same server. The domain of the former epoch is gone for good.
    fileprivate mutating func restart(_ placement: MachinePlacement, on newHome: ServerID?, cause: Message) {
        let server: ServerView = servers[newHome ?? placement.server]
        let isReboot =
            if case .reboot? = placement.order?.action { true } else { placement.domain == .notStarted(.restart) && machine.task != nil }
        let order = isReboot ? PendingOperation(.start, task: machine.task) : nil
        leave()
        if order == nil { endTask(.failed, cause: cause) }
        place(on: server, .restart, order)
        if newHome != nil {
            // The protection begins anew, as for any start on that server.
            machine.placement?.protection = .off
            note(.machinePlaced, .restartsOnPreferredServer(vm: machine.name, server: server.name, source: servers[placement.server].name))
        }
        let isByPowerOff = !isReboot && placement.end?.reason == .poweredOffItself
        let message: Message =
            placement.domain == .notStarted(.restart)
            ? .restartRepeated(cause: cause, server: server.name) : .restarting(cause: cause, server: server.name, byPowerOff: isByPowerOff)
        proceed(cause: message)
        explain(message)
    }
}

extension MachinePlacement {
    /// The final state of the order's task when the domain is gone.
    var stopState: PoolTaskState { if case .stop? = order?.action { .done } else { .failed } }

    /// Whether a restart has failed, or the domain vanished while the agent was away. An agent that is killed during a reboot without a
    /// master leaves no other trace.
    fileprivate func isLostInRestart(_ reason: MachineStopReason, session present: SessionNumber) -> Bool {
        domain == .notStarted(.restart) ? reason.isFailedStart : reason == .vanished && session != present
    }

    fileprivate func offReason(after reason: MachineStopReason) -> OffReason {
        switch reason {
        case .requested, .startInterrupted: .stopped
        // If the guest ended too soon, a restart was wanted but refused.
        case .poweredOffItself, .rebootedItself: end?.isTooSoon == true ? .failed : .stopped
        case .crashed, .watchdogFired, .vanished, .startFailed: .failed
        }
    }
}

extension MachineStopReason {
    /// Whether nothing of the placement has run.
    fileprivate var isWithoutRun: Bool {
        switch self {
        case .startFailed, .startInterrupted, .requested: true
        case .poweredOffItself, .rebootedItself, .crashed, .watchdogFired, .vanished: false
        }
    }

    init(_ end: DomainEnd) {
        switch end {
        case .powerOff: self = .poweredOffItself
        case .reboot: self = .rebootedItself
        case .crash: self = .crashed
        case .watchdog: self = .watchdogFired
        }
    }
}

extension MachineDump {
    fileprivate init(_ result: DomainOperationResult) {
        switch result {
        case .dumped(let path): self = .made(path: path)
        case .failed(let cause): self = .failed(cause: .foreign(cause))
        case .done: self = .failed(cause: .dumpWithoutPath)
        }
    }
}
