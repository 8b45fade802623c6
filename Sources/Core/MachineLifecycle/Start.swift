package import PoolModel

// Start, and resume from a saved state. The second half of a reboot or a migration is here too, because it also begins a domain.
extension VirtualMachine {
    /// Places the machine on the server that Placement chose. A suspended machine resumes from its saved state.
    ///
    /// - Parameters:
    ///   - choice: the reason for this server.
    ///   - isAutomatic: whether the pool itself starts the machine. It then counts the failures.
    /// - Precondition: the machine is off or suspended.
    package func start(
        on chosen: ServerID, because choice: Message, task: TaskID, isAutomatic: Bool = false, _ servers: ServerDirectory
    ) -> MachineStep {
        precondition(placement == nil, "virtual machine \(name) was placed twice")
        var step = MachineStep(self, servers)
        if !isAutomatic { step.machine.awaitedStart = nil }
        let server = servers[chosen]
        let savedState = savedState
        step.place(on: server, savedState.map { .savedState($0) } ?? .boot, PendingOperation(.start, task: task))
        let cause = Message.machineStarting(resume: savedState != nil, server: server.name)
        step.begin(task, savedState == nil ? .start : .resume, cause: cause)
        step.explain(cause, isNoted: false)
        step.note(.machinePlaced, .machineWillStart(vm: name, resume: savedState != nil, server: server.name, choice: choice))
        return step
    }

    /// Takes the report that the domain runs or is paused.
    ///
    /// - Parameter pause: the pause of the migration that has brought the guest.
    package func reported(isPaused: Bool, after pause: GuestPause? = nil, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let former = placement else { return step }
        let server = step.server
        let wasUnknown = step.adopt()
        // A repeated report has no news.
        let arrival: Message? = former.isStarted ? nil : pause?.message(on: server.name)
        // A late report does not undo the end of the guest.
        if former.end == nil {
            step.machine.placement?.domain = isPaused ? .paused : .running
            let isPauseWanted = former.order?.action == .pause || former.domain == .paused && !former.isFrozen
            step.machine.placement?.isFrozen = isPaused && !isPauseWanted && former.protection != .off
            step.finishOrder(isPaused: isPaused, from: former.domain, arrival: arrival)
        }
        guard server.isHeard else { return step }
        if former.end != nil || step.machine.placement?.order?.status != nil {
            if wasUnknown { step.explain(.statusKnownAgain(server: server.name)) }
        } else if wasUnknown {
            step.explain(.serverBackWithGuest(server: server.name, paused: isPaused))
        } else if isPaused {
            step.explain(.guestPaused(server: server.name))
        } else if former.session != server.session {
            step.explain(.agentRestarted(server: server.name))
        } else {
            step.explain(arrival ?? Message.guestRuns(server: server.name))
        }
        return step
    }

    // MARK: The server

    /// Builds the domain, once for each placement. Otherwise explains why there is none.
    func nextStepWithoutDomain(_ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        // Two domains cannot have the same name. So a leftover of a migration is destroyed first.
        guard placement.isStarted || !leftovers.contains(where: { $0.server == agent.server }) else { return .wait }
        let mayStart = placement.session == agent.session && !agent.isStopping && agent.sighting == nil
        if !placement.isStarted, !isStopWanted, mayStart, !attempts.hasBuilt { return .perform(.createPaused(specification(agent))) }
        let (reason, cause) = reasonForAbsence(placement, attempts, agent)
        return .report(.stopped(reason, cause: cause))
    }

    /// Unpauses a new domain, or destroys it.
    ///
    /// Only the session in which the placement was made may unpause it (fencing: sessions).
    func nextStepOfBuilt(_ domain: DomainReport, _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        let isFailed = attempts[.unpause]?.failure != nil
        // A received guest would be lost with its domain. So it runs even if its agent is stopping, or if it will be asked to shut down.
        let isReceived = attempts[.receive] != nil
        let isWanted = !isStopWanted || isReceived && shutdownMode != .destroy
        let mayRun = placement.session == agent.session && (!agent.isStopping || isReceived) && agent.sighting == nil
        if isWanted, mayRun, !isFailed, attempts.hasBuilt { return insist(on: .unpause(domain: domain.domain), attempts, agent) }
        return insist(on: .destroy(domain: domain.domain), attempts, agent)
    }

    private var isStopWanted: Bool { if case .stop? = placement?.order?.action { true } else { false } }

    func specification(_ agent: AgentView) -> DomainSpecification {
        var specification = DomainSpecification(
            ownership: DomainOwnership(pool: agent.pool, machine: id, epoch: epoch), name: domainName, uuid: uuid,
            generationID: generationID, configuration: configuration,
            requirements: requirements,
            savedState: placement?.savedState.map { SavedStateLocation($0, of: id, named: domainName, pool: agent.pool) },
            allowedDiskPaths: agent.allowedDiskPaths, processorFeatures: processor?.features)
        specification.devices = agent.devices
        return specification
    }

    /// The reason why no domain of the placement exists, as far as it is known.
    func reasonForAbsence(
        _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> (MachineStopReason, Message) {
        switch placement.order?.action {
        case .stop:
            // An order without a task is a cancelled start or resume.
            let cancellation = Message.startWasCancelled(resume: placement.savedState != nil)
            return (.requested, task == nil ? cancellation : MachineStopReason.requested.message)
        case .suspend(_, isWhole: true): return (.requested, .memorySaved)
        default: break
        }
        if let failure = attempts[.unsuspend]?.failure {
            return (
                .vanished, .guestLeftFrozen(cause: failure)
            )
        }
        if case .reboot? = placement.order?.action { return (.requested, .guestHasStopped) }
        if let end = placement.end {
            let cause = Message.sequence([end.reason.message, end.dump?.message ?? .empty])
            guard end.isTooSoon, !isKeptRunning else { return (end.reason, cause) }
            let floor = agent.limits.restartFloor.components.seconds
            return (
                end.reason, .restartLoopAvoided(cause: cause, seconds: floor, vm: name)
            )
        }
        if attempts.localReboot?.isUnderWay == true { return (.rebootedItself, .guestAskedForReboot) }
        guard !placement.isStarted else { return (.vanished, MachineStopReason.vanished.message) }
        if let failure = attempts[.unpause]?.failure ?? attempts[.create]?.failure {
            return (.startFailed, .startHasFailed(resume: placement.savedState != nil, cause: failure))
        }
        // The unmanaged domain appeared after the decision to start, and before the start.
        if let sighting = agent.sighting { return (.startFailed, .notStartedBesideInstance(instance: sighting)) }
        guard attempts.hasBuilt, placement.session == agent.session else {
            return (.startInterrupted, MachineStopReason.startInterrupted.message)
        }
        return (.vanished, MachineStopReason.vanished.message)
    }
}

extension MachineStep {
    /// Ends the order if the domain has reached the wanted state.
    fileprivate mutating func finishOrder(isPaused: Bool, from former: DomainPhase, arrival: Message?) {
        switch (machine.placement?.order?.action, isPaused) {
        case (.start, _):
            switch former {
            case .notStarted(.restart): endTask(.done, cause: .machineRestarted(server: server.name))
            case .notStarted(.migration): endTask(.done, cause: arrival ?? Message.machineRunsThereNow(server: server.name))
            default: endTask(.done, cause: .machineRuns(server: server.name))
            }
        case (.pause, true): endTask(.done, cause: .machinePaused(server: server.name))
        case (.unpause, false): endTask(.done, cause: .machineRuns(server: server.name))
        default: break
        }
    }
}

extension GuestPause {
    fileprivate func message(on server: String) -> Message {
        .guestArrived(
            server: server, pauseMilliseconds: milliseconds, slowedMilliseconds: slowedMilliseconds, slowedToPercent: slowedToPercent)
    }
}
