package import PoolModel

// Migration to another server (fencing: migration). The log decides whether an attempt is handed over or given up: the first one that is
// committed counts. The source resumes its guest only after the attempt was given up, and destroys it only after the handover. The target
// runs the guest only after the handover. So the guest never runs twice, whatever fails.
extension VirtualMachine {
    /// Refuses a migration that the machine's own state forbids.
    package func requireMovable() throws(Refused) {
        if let action = placement?.order?.action {
            throw Refused(.machineStateForbids, .busyBeforeMigration(vm: name, operation: action.operation, task: task))
        }
        guard placement?.formerSize == nil else {
            throw Refused(.machineStateForbids, .resizingBeforeMigration(vm: name, task: task))
        }
        guard leftovers.count < PoolLimits.leftovers else {
            throw Refused(.machineStateForbids, .tooManyLeftovers(vm: name, count: leftovers.count))
        }
    }

    /// Begins an attempt. Its epoch is never used again, so its leftovers are never mistaken for another attempt's.
    package func migrate(
        to target: ServerID, isLive: Bool, bandwidth: Int?, pauseLimit: PauseLimit? = nil, task: TaskID, _ servers: ServerDirectory
    ) -> MachineStep {
        var step = MachineStep(self, servers)
        let (from, to) = (step.server.name, servers[target])
        step.machine.epoch = epoch.next
        let migration = MachineMigration(
            target: target, session: to.session, epoch: step.machine.epoch, isLive: isLive, bandwidth: bandwidth, pauseLimit: pauseLimit)
        step.machine.placement?.order = PendingOperation(.migrate(migration), task: task)
        let cause = Message.migrating(source: from, target: to.name, live: isLive, domainType: requirements.domainType)
        step.begin(task, .migrate, cause: cause)
        step.explain(cause, isNoted: false)
        step.note(
            .machineMigrating, .willMigrate(vm: name, source: from, target: to.name, live: isLive, domainType: requirements.domainType))
        return step
    }

    /// Takes the report that the target has the whole guest. From now on the target owns the machine, and nothing of it runs at the source.
    package func handedOver(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let former = placement, let migration else { return step }
        let (from, to) = (step.server.name, servers[migration.target].name)
        step.machine.leftovers.append(MachineLeftover(server: former.server, epoch: former.epoch, memory: reserved.memory))
        step.machine.lastServer = former.server
        step.machine.phase = .placed(
            MachinePlacement(
                server: migration.target, epoch: migration.epoch, session: migration.session, domain: .notStarted(.migration),
                order: PendingOperation(.start, task: task)))
        step.machine.placement?.processor = former.processor
        let cause = Message.resumingOnTarget(target: to)
        step.proceed(cause: cause)
        step.explain(cause, isNoted: false)
        step.note(.machineMigrated, .hasMigrated(vm: name, source: from, target: to))
        return step
    }

    /// Ends the attempt without success. The machine stays at its source, which resumes it.
    package func migrationFailed(cause: Message, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.giveUpMigration(.failed, cause: cause)
        return step
    }

    /// Ends the attempt, because the task that has begun it was cancelled.
    package func migrationCancelled(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.giveUpMigration(.cancelled, cause: .taskWasCancelled)
        return step
    }

    // MARK: The source

    /// Sends the running guest, once for each task.
    func nextSendStep(_ migration: MachineMigration, _ domain: DomainReport, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        if agent.isStopping, let task {
            return .report(.failed(task, cause: .sourceAgentStopping))
        }
        var transfer: DomainTransfer = self.transfer(migration, with: migration.target)
        transfer.pauseLimit = migration.pauseLimit
        transfer.announcesPause = agent.reportsPauses
        return once(.sendDomain(domain: domain.domain, transfer), attempts, otherwise: .guestStillOnSource)
    }

    /// Waits for the log, because the target may have the whole guest.
    ///
    /// Before the log has the end of the attempt, this server neither resumes nor destroys the suspended guest.
    func nextStepOfSent(_ attempts: Attempts) -> NextStep {
        guard let task else { return .wait }
        guard let attempt = attempts[.send], attempt.task == task else {
            return .report(.failed(task, cause: .migrationInterrupted))
        }
        return attempt.failure.map { .report(.failed(task, cause: $0)) } ?? .wait
    }

    private func transfer(_ migration: MachineMigration, with peer: ServerID) -> DomainTransfer {
        DomainTransfer(
            machine: id, name: domainName, epoch: migration.epoch, peer: peer, isLive: migration.isLive, bandwidth: migration.bandwidth,
            memory: reserved.memory)
    }

    // MARK: The target

    /// Receives the guest, and reports the result.
    package func nextReceiveStep(_ domain: DomainReport?, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        guard let migration, migration.session == agent.session, let source = placement?.server else { return .wait }
        func failed(_ cause: Message) -> NextStep { NextStep(report: .migration(.failed(cause: cause))) }
        if agent.isStopping {
            var step = failed(.targetAgentStopping)
            step.isCancelling = attempts.underWay != nil
            return step
        }
        guard let attempt = attempts[.receive] else {
            // Two domains cannot have the same name. So a leftover of a former migration is destroyed first.
            guard !leftovers.contains(where: { $0.server == agent.server }) else { return .wait }
            let specification = DomainSpecification(
                ownership: DomainOwnership(pool: agent.pool, machine: id, epoch: migration.epoch), name: domainName, uuid: uuid,
                generationID: generationID, configuration: configuration, requirements: requirements,
                allowedDiskPaths: agent.allowedDiskPaths)
            return .perform(.receiveDomain(specification, transfer(migration, with: source)))
        }
        guard attempt.result != nil else {
            // The guest may be suspended at the source now, and the source waits for the log.
            let limit = agent.limits.timeout(with: attempt.operation, reserved.memory)
            guard agent.now - attempt.began >= limit else { return .wait }
            var step = failed(.targetHypervisorSilent(seconds: limit.components.seconds))
            step.isCancelling = true
            return step
        }
        if let failure = attempt.failure { return failed(failure) }
        switch domain?.state {
        case .paused: return NextStep(report: .migration(.received))
        case nil: return failed(.targetDomainMissing)
        default: return failed(.targetDomainUnexpected)
        }
    }

    /// The report that the domain runs. The first one after a migration has the guest's pause, which the unpause has ended.
    func observationOfRunning(_ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView) -> MachineObservation {
        guard agent.reportsPauses, case .notStarted(.migration) = placement.domain, let arrival = attempts.arrival,
            let end: MonotonicInstant = attempts[.unpause]?.ended
        else { return .running }
        return .arrived(arrival.pause.prolonged(by: end - arrival.at))
    }

    // MARK: Both, after the end

    /// Destroys the leftover of an ended attempt: the copy that was given up, or the suspended domain that was handed over.
    package func nextLeftoverStep(_ domain: DomainReport?, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        if let operation = attempts.underWay?.operation { return operation.kind == .destroy ? .wait : NextStep(isCancelling: true) }
        guard let domain else { return NextStep(report: .leftoverGone) }
        return domain.state == .dying ? .wait : insist(on: .destroy(domain: domain.domain), attempts, agent)
    }
}

extension MachineStep {
    /// Gives up the present attempt, if there is one.
    mutating func giveUpMigration(_ state: PoolTaskState, cause: Message) {
        guard let migration = machine.migration else { return }
        let target = servers[migration.target].name
        abandonCopy()
        endTask(state, cause: cause)
        machine.placement?.domain = .halted
        note(.machineMigrationFailed, .migrationEnded(vm: machine.name, target: target, state: state, cause: cause))
        guard machine.status == .migrating else { return }
        // The guest may still be suspended for the last part of the transfer. Its server reports when it runs again.
        explain(.migrationEndedInPlace(target: target, state: state, server: server.name, cause: cause), isNoted: false)
    }

    /// Marks the target's copy of the guest as a leftover, so that the target deletes it.
    mutating func abandonCopy() {
        guard let migration = machine.migration else { return }
        machine.leftovers.append(MachineLeftover(server: migration.target, epoch: migration.epoch, memory: machine.reserved.memory))
    }
}

extension MachineAction {

    /// The operation that orders this action.
    var operation: MachineOperation {
        switch self {
        case .start: .start
        case .stop: .stop
        case .reboot: .reboot
        case .pause: .pause
        case .unpause: .unpause
        case .suspend: .suspend
        case .migrate: .migrate
        case .resize: .resize
        case .changeDevice: .changeDevices
        }
    }
}
