package import PoolModel

/// The next step of a server for a virtual machine. Several fields may be set.
package struct NextStep: Sendable {
    /// A report that the log lacks. It is repeated until it is applied.
    package var report: MachineReport?
    package var operation: DomainOperation?
    /// The task that the operation is for.
    package var task: TaskID?
    /// Ends the present operation early, if that is possible.
    package var isCancelling = false
    /// Stops waiting for the present operation.
    package var isAbandoning = false
    /// The domain whose reboot without a master begins with `operation`.
    package var rebooting: UInt32?

    static let wait = NextStep()

    static func report(_ observation: MachineObservation) -> NextStep { NextStep(report: .observed(observation)) }

    static func perform(_ operation: DomainOperation, for task: TaskID? = nil) -> NextStep {
        NextStep(operation: operation, task: task)
    }

    init(
        report: MachineReport? = nil, operation: DomainOperation? = nil, task: TaskID? = nil, isCancelling: Bool = false,
        isAbandoning: Bool = false
    ) {
        self.report = report
        self.operation = operation
        self.task = task
        self.isCancelling = isCancelling
        self.isAbandoning = isAbandoning
    }
}

/// A server's report about one virtual machine.
package enum MachineReport: Hashable, Sendable {
    case observed(MachineObservation)
    case migration(MigrationReport)
    case leftoverGone
    case savedStateDeleted(failure: Message?)

    /// Whether this is the last report of an epoch: no domain of the placement exists or will exist.
    package var isFinal: Bool { if case .observed(.stopped) = self { true } else { false } }
}

/// The state of the agent and its time, as the next step of a machine needs them.
package struct AgentView: Sendable {
    package let pool: PoolID
    package let server: ServerID
    package let session: SessionNumber
    package let now: MonotonicInstant
    package let isStopping: Bool
    package let limits: OperationLimits
    /// An unmanaged domain of the machine, described within a sentence. Nil if there is none.
    package let sighting: Message?
    /// The cause that the log has for the machine's task.
    package let taskCause: Message?
    /// The devices and folders that are released to users.
    package let allowedDiskPaths: [String]
    /// Whether the server has no master, and no job works on the machine's disks.
    package let mayRebootAlone: Bool
    /// The server's PCI and USB devices for this machine.
    package let devices: [AssignedDevice]
    /// Whether the pool's format has the pauses of migrations.
    package let reportsPauses: Bool

    package init(
        pool: PoolID, server: ServerID, session: SessionNumber, now: MonotonicInstant, isStopping: Bool, limits: OperationLimits,
        sighting: Message?, taskCause: Message?, allowedDiskPaths: [String] = [], mayRebootAlone: Bool, devices: [AssignedDevice] = [],
        reportsPauses: Bool = false
    ) {
        self.reportsPauses = reportsPauses
        self.pool = pool
        self.server = server
        self.session = session
        self.now = now
        self.isStopping = isStopping
        self.limits = limits
        self.sighting = sighting
        self.taskCause = taskCause
        self.allowedDiskPaths = allowedDiskPaths
        self.mayRebootAlone = mayRebootAlone
        self.devices = devices
    }
}

// The next step of the server that a machine is placed on. The files of the operations have the details.
extension VirtualMachine {
    /// - Parameter domain: the domain of the placement. It was listed after the last operation ended, unless one is under way.
    package func nextStep(seen domain: DomainReport?, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        guard let placement else { return .wait }
        if let attempt = attempts.underWay { return nextStep(during: attempt, domain, agent) }
        if let final = attempts.finalReport { return nextStep(after: final, domain, placement, attempts, agent) }
        if let step = nextStepOfLocalReboot(domain, placement, attempts, agent) { return step }
        guard let domain else { return nextStepWithoutDomain(placement, attempts, agent) }
        switch domain.state {
        case .dying: return .wait
        case .suspended: return nextStepOfSuspended(domain, placement, attempts, agent)
        case .ended(let end): return nextStepOfEnded(end, domain, placement, attempts, agent)
        case .paused where !placement.isStarted: return nextStepOfBuilt(domain, placement, attempts, agent)
        case .paused:
            // The log must have the present state first.
            guard placement.domain == .paused, isAdopted(placement, agent) else { return .report(.paused) }
            return nextStepOfPaused(domain, placement, attempts, agent)
        case .running:
            guard placement.domain == .running, isAdopted(placement, agent) else {
                return .report(observationOfRunning(placement, attempts, agent))
            }
            return nextStepOfRunning(domain, placement, attempts, agent)
        }
    }

    /// Whether the log has a report of the present session, and the server was not lost after it.
    func isAdopted(_ placement: MachinePlacement, _ agent: AgentView) -> Bool {
        placement.session == agent.session && placement.isConfirmed
    }

    private func nextStepOfRunning(
        _ domain: DomainReport, _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> NextStep {
        switch placement.order?.action {
        case .start, .unpause: return .report(.running)
        case .stop(let mode, _): return nextEndStep(mode, by: .shutdown(domain: domain.domain), of: domain, attempts, agent)
        case .reboot(let mode): return nextEndStep(mode, by: .reboot(domain: domain.domain), of: domain, attempts, agent)
        case .pause: return nextPauseStep(domain, attempts)
        case .suspend: return nextSuspendStep(domain, attempts, agent)
        case .migrate(let migration): return nextSendStep(migration, domain, attempts, agent)
        case .changeDevice(let change): return nextDeviceStep(change, domain, attempts, agent)
        case .resize, nil: return placement.formerSize == nil ? .wait : nextResizeStep(domain, attempts, agent)
        }
    }

    private func nextStepOfPaused(
        _ domain: DomainReport, _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> NextStep {
        func failed(_ cause: Message) -> NextStep { task.map { .report(.failed($0, cause: cause)) } ?? .wait }
        switch placement.order?.action {
        case .stop(.destroy, _), .reboot(.destroy): return insist(on: .destroy(domain: domain.domain), attempts, agent)
        // A guest must run to shut itself down.
        case .stop, .reboot: return insist(on: .unpause(domain: domain.domain), attempts, agent)
        case .unpause: return nextUnpauseStep(domain, attempts)
        case .start, .pause: return .report(.paused)
        case .suspend: return failed(.pausedCannotSuspend)
        case .migrate: return failed(.pausedCannotMigrate)
        case .resize: return nextStepOfPausedResize(domain, attempts)
        case .changeDevice: return nextStepOfPausedDevice(attempts)
        case nil: return .wait
        }
    }

    /// Waits for the present operation. If the hypervisor does not answer, the task shows that. A forced stop does not wait.
    private func nextStep(during attempt: Attempt, _ domain: DomainReport?, _ agent: AgentView) -> NextStep {
        var step = NextStep()
        switch attempt.operation {
        case .dumpCore: return nextStepDuringDump(attempt, agent)
        case .sendDomain(_, let transfer): step.isCancelling = migration?.epoch != transfer.epoch || agent.isStopping
        default: break
        }
        let (passed, limit) = (agent.now - attempt.began, agent.limits.timeout(with: attempt.operation, reserved.memory))
        guard passed >= agent.limits.operationTimeout else { return step }
        if passed >= limit {
            step.report = waiting(.hypervisorSilent(seconds: limit.components.seconds, operation: attempt.operation.kind), agent)
        }
        if shutdownMode == .destroy, let domain, attempt.operation.kind != .destroy {
            step.operation = .destroy(domain: domain.domain)
        }
        return step
    }

    /// Repeats the last report of a stopped placement. Another server may run the machine as soon as that report is committed. So a domain
    /// that was built late is destroyed (fencing: sessions).
    ///
    /// A domain that has run is left alone. The pool shows it as unmanaged, and does not start another one while it exists.
    private func nextStep(
        after final: MachineReport, _ domain: DomainReport?, _ placement: MachinePlacement, _ attempts: Attempts, _ agent: AgentView
    ) -> NextStep {
        var step = NextStep()
        if let domain, domain.state == .paused, !placement.isStarted || attempts.localReboot?.isUnderWay == true {
            step = insist(on: .destroy(domain: domain.domain), attempts, agent)
        }
        step.report = final
        return step
    }

    // MARK: Attempts

    /// Carries out an operation once for the machine's task. The task fails if the operation fails, or if the list of domains contradicts
    /// the result.
    func once(_ operation: DomainOperation, _ attempts: Attempts, otherwise contradiction: Message) -> NextStep {
        guard let attempt = attempts[operation.kind], attempt.task == task, let task else { return .perform(operation, for: task) }
        return .report(.failed(task, cause: attempt.failure ?? contradiction))
    }

    /// Repeats an operation until it has its effect, with a pause after each failure.
    func insist(on operation: DomainOperation, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        guard let attempt = attempts[operation.kind], let failure = attempt.failure, let ended = attempt.ended,
            agent.now - ended < agent.limits.operationRetry
        else { return .perform(operation) }
        return NextStep(report: waiting(.willTryAgain(cause: failure), agent))
    }

    /// Ends the task of an operation that cannot be carried out now.
    func giveUp(_ attempt: Attempt?, otherwise cause: Message) -> NextStep {
        guard let task else { return .wait }
        let failure = attempt?.task == task ? attempt?.failure : nil
        return .report(.failed(task, cause: failure ?? cause))
    }

    /// Reports why the machine's task is not done yet, unless the log already has that cause.
    private func waiting(_ cause: Message, _ agent: AgentView) -> MachineReport? {
        guard let task, agent.taskCause != cause.bounded else { return nil }
        return .observed(.waiting(task, cause: cause))
    }
}
