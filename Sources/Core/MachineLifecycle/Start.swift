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
        on chosen: ServerID, because choice: String, task: TaskID, isAutomatic: Bool = false, _ servers: ServerDirectory
    ) -> MachineStep {
        precondition(placement == nil, "virtual machine \(name) was placed twice")
        var step = MachineStep(self, servers)
        if !isAutomatic { step.machine.awaitedStart = nil }
        let server = servers[chosen]
        let savedState = savedState
        step.place(on: server, savedState.map { .savedState($0) } ?? .boot, PendingOperation(.start, task: task))
        let cause = "The virtual machine is being \(savedState == nil ? "started" : "resumed") on server \(server.name)."
        step.begin(task, savedState == nil ? .start : .resume, cause: cause)
        step.explain(cause, isNoted: false)
        step.note(
            .machinePlaced,
            "Virtual machine \(name) will \(savedState == nil ? "start" : "resume") on server \(server.name). \(choice).")
        return step
    }

    /// Takes the report that the domain runs or is paused.
    package func reported(isPaused: Bool, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let former = placement else { return step }
        let server = step.server
        let wasUnknown = step.adopt()
        // A late report does not undo the end of the guest.
        if former.end == nil {
            step.machine.placement?.domain = isPaused ? .paused : .running
            step.finishOrder(isPaused: isPaused, from: former.domain)
        }
        guard server.isHeard else { return step }
        if former.end != nil || step.machine.placement?.order?.status != nil {
            if wasUnknown { step.explain("Server \(server.name) is reachable again, so the status is no longer Unknown.") }
        } else if wasUnknown {
            let state = isPaused ? "It reports that the guest is paused." : "The virtual machine kept running."
            step.explain("Server \(server.name) is reachable again. \(state)")
        } else if isPaused {
            step.explain("The guest is paused on server \(server.name).")
        } else if former.session != server.session {
            step.explain("The agent of server \(server.name) was restarted. The virtual machine kept running.")
        } else {
            step.explain("The guest runs on server \(server.name).")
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

    private func specification(_ agent: AgentView) -> DomainSpecification {
        DomainSpecification(
            ownership: DomainOwnership(pool: agent.pool, machine: id, epoch: epoch), name: name, uuid: uuid, configuration: configuration,
            requirements: requirements,
            savedState: placement?.savedState.map { SavedStateLocation($0, of: id, named: name, pool: agent.pool) },
            allowedDiskPaths: agent.allowedDiskPaths)
    }

    /// The reason why no domain of the placement exists, as far as it is known.
    private func reasonForAbsence(
        _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> (MachineStopReason, String) {
        switch placement.order?.action {
        case .stop:
            // An order without a task is a cancelled start or resume.
            let cancellation = "The \(placement.savedState == nil ? "start" : "resume") was cancelled."
            return (.requested, task == nil ? cancellation : MachineStopReason.requested.sentence)
        case .suspend(_, isWhole: true): return (.requested, "The guest's memory was saved.")
        default: break
        }
        if let failure = attempts[.unsuspend]?.failure {
            return (
                .vanished,
                "A suspend or a migration did not finish, and left the guest frozen. \(failure)"
            )
        }
        if case .reboot? = placement.order?.action { return (.requested, "The guest has stopped.") }
        if let end = placement.end {
            let sentence = end.reason.sentence + (end.dump.map { " \($0.sentence)" } ?? "")
            guard end.isTooSoon else { return (end.reason, sentence) }
            let floor = agent.limits.restartFloor.components.seconds
            return (
                end.reason,
                """
                \(sentence) The guest had run for less than \(floor) s, so the pool leaves it off to avoid a restart loop. \
                Read the guest's last output: `ovm vm console \(name) --log`.
                """
            )
        }
        guard !placement.isStarted else { return (.vanished, MachineStopReason.vanished.sentence) }
        if let failure = attempts[.unpause]?.failure ?? attempts[.create]?.failure {
            return (.startFailed, "The \(placement.savedState == nil ? "start" : "resume") failed. \(failure)")
        }
        // The unmanaged domain appeared after the decision to start, and before the start.
        if let sighting = agent.sighting { return (.startFailed, "The pool did not start the machine, because \(sighting).") }
        guard attempts.hasBuilt, placement.session == agent.session else {
            return (.startInterrupted, MachineStopReason.startInterrupted.sentence)
        }
        return (.vanished, MachineStopReason.vanished.sentence)
    }
}

extension MachineStep {
    /// Ends the order if the domain has reached the wanted state.
    fileprivate mutating func finishOrder(isPaused: Bool, from former: DomainPhase) {
        switch (machine.placement?.order?.action, isPaused) {
        case (.start, _):
            switch former {
            case .notStarted(.restart): endTask(.done, cause: "The virtual machine has restarted on server \(server.name).")
            case .notStarted(.migration): endTask(.done, cause: "The virtual machine runs on server \(server.name) now.")
            default: endTask(.done, cause: "The virtual machine runs on server \(server.name).")
            }
        case (.pause, true): endTask(.done, cause: "The virtual machine is paused on server \(server.name).")
        case (.unpause, false): endTask(.done, cause: "The virtual machine runs on server \(server.name).")
        default: break
        }
    }
}
