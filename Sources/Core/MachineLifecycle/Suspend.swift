package import PoolModel

// Suspend to a saved state. Resume is a start (Start.swift); a forced stop discards the saved state (Stop.swift).
extension VirtualMachine {
    /// - Parameters:
    ///   - savedState: the place for its memory.
    ///   - isTemporary: whether the pool itself suspends the guest. The machine then runs again if its server is lost meanwhile.
    package func suspend(to savedState: SavedState, task: TaskID, isTemporary: Bool, _ servers: ServerDirectory) throws(Refused)
        -> MachineStep
    {
        try requireDevicesAtRest(before: .suspend)
        // This applies also to a resize whose task has ended. Otherwise the saved state would not have the size of the resumed machine.
        guard placement?.formerSize == nil else {
            throw Refused(.machineStateForbids, .resizingBeforeSuspend(vm: name, task: task))
        }
        var step = MachineStep(self, servers)
        step.order(.suspend(savedState, isWhole: false), .suspend, task)
        if isTemporary { step.machine.placement?.order?.thenAwaited = AwaitedStart() }
        step.note(.machineSuspending, .willSuspend(vm: name, place: savedState.place(servers)))
        return step
    }

    /// Takes the report that its memory is in its saved state, complete and durable. Its domain is destroyed after that.
    package func suspended(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        _ = step.adopt()
        guard case .suspend(let savedState, isWhole: false)? = step.machine.placement?.order?.action else { return step }
        step.machine.placement?.order?.action = .suspend(savedState, isWhole: true)
        if step.server.isHeard { step.explain(.destroyingSuspendedDomain) }
        return step
    }

    // MARK: The server

    /// Suspends the running guest, once for each task.
    func nextSuspendStep(_ domain: DomainReport, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        guard let task, case .suspend(let savedState, let isWhole)? = placement?.order?.action else { return .wait }
        // The guest has continued, so nobody may resume from its saved state.
        if isWhole { return .report(.failed(task, cause: .guestWokeUp)) }
        let file = SavedStateLocation(savedState, of: id, named: domainName, pool: agent.pool)
        return once(
            .suspend(domain: domain.domain, to: file), attempts,
            otherwise: .guestNotSuspended)
    }

    /// The domain is suspended for its saved state or for a migration, or because one of the two was given up.
    ///
    /// It is destroyed only after the log has its saved state. If the log wants no saved state, the guest resumes.
    func nextStepOfSuspended(
        _ domain: DomainReport, _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> NextStep {
        let destruction = DomainOperation.destroy(domain: domain.domain)
        // Its guest cannot resume: it is lost.
        if attempts[.unsuspend]?.failure != nil { return insist(on: destruction, attempts, agent) }
        switch placement.order?.action {
        case .stop(.destroy, _), .stop(_, savedState: .some), .suspend(_, isWhole: true): return insist(on: destruction, attempts, agent)
        case .migrate: return nextStepOfSent(attempts)
        case .suspend:
            // A restarted agent asks again, because the hypervisor knows whether the saved state is complete.
            guard let attempt = attempts[.suspend], attempt.task == task, attempt.failure == nil else {
                return nextSuspendStep(domain, attempts, agent)
            }
            return .report(.suspended)
        // A guest must run to shut itself down.
        default: return insist(on: .unsuspend(domain: domain.domain), attempts, agent)
        }
    }
}

extension SavedState {
    /// The place of the saved state, within a sentence.
    package func place(_ servers: ServerDirectory) -> Message {
        root == nil ? .onlyOnLocalDisk(server: servers[server].name) : storage(servers)
    }

    /// The storage of the saved state, within a sentence.
    func storage(_ servers: ServerDirectory) -> Message {
        root.map { Message.sharedStorage(path: $0 as String) } ?? .localDisk(server: servers[server].name)
    }
}
