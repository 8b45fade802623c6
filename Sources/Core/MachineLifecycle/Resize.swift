package import PoolModel

// Changes of the memory or the number of virtual CPUs of a running machine.
extension VirtualMachine {
    /// - Parameter requirements: the needs of the machine with its new size. Its server has room for them.
    package func resize(to requirements: MachineRequirements, task: TaskID, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        let former = reserved.size
        step.order(.resize, .resize, task)
        step.machine.requirements = requirements
        step.machine.placement?.formerSize = former
        return step
    }

    package func resized(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard placement?.formerSize != nil else { return step }
        step.machine.placement?.formerSize = nil
        if case .resize? = placement?.order?.action {
            step.endTask(
                .done, cause: .machineResized(memory: requirements.memory, virtualCPUs: requirements.virtualCPUs))
        }
        return step
    }

    // MARK: The server

    /// Resizes the running domain while the log has its former size. This does not depend on the order, because another request may have
    /// replaced the resize.
    ///
    /// The machine cannot migrate until the domain has its new size.
    func nextResizeStep(_ domain: DomainReport, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        guard !hasItsSize(domain) else { return .report(.resized) }
        let operation = DomainOperation.resize(
            domain: domain.domain, memory: requirements.memory, virtualCPUs: requirements.virtualCPUs)
        if case .resize? = placement?.order?.action {
            return once(
                operation, attempts,
                otherwise: .resizeNotApplied(memory: domain.memory, virtualCPUs: domain.virtualCPUs))
        }
        if let attempt = attempts[.resize], agent.now - attempt.began < agent.limits.operationRetry { return .wait }
        return .perform(operation)
    }

    /// Someone else has paused the machine. A paused guest does not change its size, and it may stay paused for long.
    func nextStepOfPausedResize(_ domain: DomainReport, _ attempts: Attempts) -> NextStep {
        guard !hasItsSize(domain) else { return .report(.resized) }
        return giveUp(attempts[.resize], otherwise: .pausedCannotResize)
    }

    private func hasItsSize(_ domain: DomainReport) -> Bool {
        domain.memory == requirements.memory && domain.virtualCPUs == requirements.virtualCPUs
    }
}

extension MachineStep {
    /// Restores the size that the domain had before a resize.
    mutating func undoResize() {
        guard let former = machine.placement?.formerSize else { return }
        machine.requirements.size = former
        machine.placement?.formerSize = nil
    }
}
