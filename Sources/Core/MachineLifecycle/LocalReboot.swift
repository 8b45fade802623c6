package import PoolModel

/// A reboot that a server carries out without a master. The new domain has the epoch of the former one (fencing: sessions).
enum LocalReboot: Hashable, Sendable {
    /// The guest of this domain has ended, and no new one has run yet.
    case replacing(UInt32)
    case done

    var isUnderWay: Bool { self != .done }
}

extension VirtualMachine {
    /// Takes the report of a reboot without a master. The report of the guest's end may have reached the log too, and is void then.
    package func rebooted(as domain: UInt32, at time: PoolTime, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let placement, placement.isStarted else { return step }
        let isNew = placement.rebootedDomain != domain
        let isEnded = placement.end?.reason == .rebootedItself
        step.machine.placement?.rebootedDomain = domain
        if isNew, bootedAt != nil { step.machine.bootedAt = time }
        if isEnded { step.machine.placement?.domain = .running }
        if isNew || isEnded { step.explain(.rebootedWithoutMaster(server: step.server.name)) }
        return step
    }

    // MARK: The server

    /// Nil if the usual steps apply.
    ///
    /// - Precondition: no operation is under way, and the placement has no final report.
    func nextStepOfLocalReboot(
        _ domain: DomainReport?, _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> NextStep? {
        // Without an order, no memory of the guest has left this server. So no other server can have taken the guest over.
        let isAllowed =
            agent.mayRebootAlone && agent.sighting == nil && placement.session == agent.session && placement.domain == .running
            && placement.order == nil && placement.formerSize == nil && endAction(for: .rebootedItself) == .restart
        if case .replacing(let former)? = attempts.localReboot {
            return nextStep(replacing: former, isAllowed: isAllowed, domain, placement, attempts, agent)
        }
        guard let domain, domain.state != .dying else { return nil }
        // A former run of the agent has built this domain, and has ended before it let the guest boot.
        let isAbandoned: Bool = domain.isUnused && placement.isStarted && placement.session != agent.session
        if isAbandoned, placement.domain != .paused { return replace(domain) }
        guard domain.state == .ended(.reboot) else {
            let isUnreported = attempts.localReboot == .done && placement.rebootedDomain != domain.domain
            return isUnreported || placement.end?.reason == .rebootedItself ? .report(.rebooted(domain: domain.domain)) : nil
        }
        guard isAllowed, !agent.isStopping, !isTooSoon(.rebootedItself, attempts, agent) else { return nil }
        return replace(domain)
    }

    private func replace(_ domain: DomainReport) -> NextStep {
        var step = NextStep.perform(.destroy(domain: domain.domain))
        step.rebooting = domain.domain
        return step
    }

    /// If the reboot is not allowed any more, the placement ends as after any other reboot. A new master may have changed the machine.
    private func nextStep(
        replacing former: UInt32, isAllowed: Bool, _ domain: DomainReport?, _ placement: MachinePlacement, _ attempts: Attempts,
        _ agent: AgentView
    ) -> NextStep {
        guard let domain else {
            if isAllowed { return insist(on: .createPaused(specification(agent)), attempts, agent) }
            let (reason, cause) = reasonForAbsence(placement, attempts, agent)
            return .report(.stopped(reason, cause: cause))
        }
        guard domain.state != .dying else { return .wait }
        let mayRun = isAllowed && domain.domain != former
        return insist(on: mayRun ? .unpause(domain: domain.domain) : .destroy(domain: domain.domain), attempts, agent)
    }
}
