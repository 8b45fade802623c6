package import PoolModel

// Stop and reboot. A forced stop also discards the saved state of a suspended machine.
extension VirtualMachine {
    /// - Returns: the step, and the task that stops the machine. This is the present task if it does the same.
    package func stop(
        _ mode: ShutdownMode, task: TaskID, _ servers: ServerDirectory
    ) throws(Refused) -> (step: MachineStep, task: TaskID) {
        var step = MachineStep(self, servers)
        step.machine.awaitedStart = nil
        if placement?.order?.thenAwaited != nil { step.machine.placement?.order?.thenAwaited = nil }
        switch phase {
        case .off:
            // Nothing runs after an error, so only the status changes.
            step.begin(task, .stop, cause: .machineWasNotRunning)
            step.end(task, .done, cause: .machineWasNotRunning)
            step.machine.phase = .off(.stopped)
            step.explain(.empty)
        case .deletingSavedState(_, let present): return (step, present)
        case .suspended(let savedState):
            guard mode == .destroy else { throw refusalOfImage(.stop) }
            step.begin(task, .stop, cause: .deletingSavedMemory)
            step.discard(savedState, task)
        case .placed(let placement):
            if placement.isSavedStateNeeded, mode != .destroy { throw refusalOfImage(.stop) }
            if case .stop(let present, _)? = placement.order?.action, present.covers(mode), let same = self.task { return (step, same) }
            step.giveUpMigration(.cancelled, cause: .migrationCancelledByStop)
            step.order(.stop(mode, savedState: savedState), .stop, task)
            step.note(.machineStopping, mode.announcement(of: .stop, name, on: step.server.name))
        }
        return (step, task)
    }

    /// Shuts a running machine down, because its server cannot keep it. The pool starts it again as soon as a server can take it.
    ///
    /// - Parameter awaited: nil for a guest that does not run. Its machine stays off.
    package func stopUntilRestart(
        _ awaited: AwaitedStart?, _ mode: ShutdownMode = .askThenDestroy(after: PoolLimits.restartTimeout), task: TaskID,
        _ servers: ServerDirectory
    ) -> MachineStep {
        var step = MachineStep(self, servers)
        step.order(.stop(mode, savedState: nil), .stop, task)
        step.machine.placement?.order?.thenAwaited = awaited
        step.note(.machineStopping, mode.announcement(of: .stop, name, on: step.server.name))
        return step
    }

    package func reboot(_ mode: ShutdownMode, task: TaskID, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.order(.reboot(mode), .reboot, task)
        step.note(.machineRebooting, mode.announcement(of: .reboot, name, on: step.server.name))
        return step
    }

    /// The refusal of a start or a stop that would discard the saved memory.
    func refusalOfImage(_ operation: MachineOperation) -> Refused {

        Refused(
            .machineStateForbids,
            .wouldDiscardSavedState(vm: name, operation: operation, status: status, busy: placement != nil, task: task))
    }

    /// Takes the report of the server that had to delete a discarded saved state.
    package func savedStateDeleted(failure: Message?, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard case .deletingSavedState(let savedState, _) = phase else { return step }
        step.forgetSavedState(
            failure.map { Message.savedStateNotDeleted(storage: savedState.storage(servers), cause: $0 as Message) }
                ?? .savedStateWasDeleted(storage: savedState.storage(servers)))
        return step
    }

    /// Gives up a saved state that a server had to delete, because that server will not do it any more.
    ///
    /// - Parameter event: the reason, after the server's name.
    package func leaveSavedState(_ event: Message, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard case .deletingSavedState(let savedState, _) = phase else { return step }
        step.forgetSavedState(
            .savedStateMayRemain(storage: savedState.storage(servers), server: servers[savedState.server].name, event: event))
        return step
    }

    // MARK: The server

    /// Asks the guest to shut down or reboot, once for each task. Destroys the domain on a forced stop, or when the guest's time is up.
    func nextEndStep(
        _ mode: ShutdownMode, by request: DomainOperation, of domain: DomainReport, _ attempts: Attempts, _ agent: AgentView
    ) -> NextStep {
        let destruction = DomainOperation.destroy(domain: domain.domain)
        guard mode != .destroy else { return insist(on: destruction, attempts, agent) }
        guard let asked = attempts.requestToEnd, asked.task == task else { return .perform(request, for: task) }
        if case .askThenDestroy(let timeout) = mode {
            return agent.now - asked.began >= timeout ? insist(on: destruction, attempts, agent) : .wait
        }
        guard let failure = asked.failure, let task else { return .wait }
        return .report(.failed(task, cause: failure))
    }

    /// Deletes the discarded saved state that this server wrote.
    package func nextSavedStateStep(_ attempts: Attempts, _ agent: AgentView) -> NextStep {
        guard case .deletingSavedState(let savedState, _) = phase else { return .wait }
        guard let attempt = attempts[.removeSavedState] else {
            return .perform(.removeSavedState(SavedStateLocation(savedState, of: id, named: domainName, pool: agent.pool)))
        }
        guard attempt.result != nil else { return .wait }
        return NextStep(report: .savedStateDeleted(failure: attempt.failure))
    }
}

extension MachineStep {
    /// Makes the server that wrote a saved state delete it. After that the machine is powered off.
    mutating func discard(_ savedState: SavedState, _ task: TaskID) {
        machine.phase = .deletingSavedState(savedState, task)
        let server = servers[savedState.server]
        guard server.isHeard else {
            return forgetSavedState(.savedStateOutOfReach(storage: savedState.storage(servers), server: server.name))
        }
        explain(.deletingSavedStateFile(server: server.name))
    }

    /// Ends the stop of a suspended machine.
    ///
    /// - Parameter fate: a sentence about the saved state.
    fileprivate mutating func forgetSavedState(_ fate: Message) {
        endTask(.done, cause: .suspendedMachineStopped(fate: fate))
        machine.phase = .off(.stopped)
        explain(.suspendedMachineStopped(fate: fate), isNoted: false)
        note(.machineSavedStateDiscarded, .savedStateDiscarded(vm: machine.name, fate: fate))
    }
}

extension MachinePlacement {
    /// Whether a stop without force would lose the guest's memory, because it is in a saved state or on its way there or back.
    fileprivate var isSavedStateNeeded: Bool {
        switch order?.action {
        case .suspend: true
        // An order without a task is a cancelled resume, which gives the saved state back.
        case .stop: order?.task == nil && savedState != nil
        default: savedState != nil
        }
    }
}

extension ShutdownMode {
    /// Whether a stop that is under way does what a new one asks for.
    fileprivate func covers(_ new: ShutdownMode) -> Bool { self == new || self == .destroy && new == .ask }

    /// The words after "will be".
    fileprivate func announcement(of operation: MachineOperation, _ name: VirtualMachineName, on server: String) -> Message {
        switch self {
        case .ask: .willShutDown(vm: name, operation: operation, server: server)
        case .destroy: .willShutDownByForce(vm: name, operation: operation, server: server)
        case .askThenDestroy(let timeout):
            .willShutDownWithTimeout(vm: name, operation: operation, server: server, seconds: timeout.components.seconds)
        }
    }
}
