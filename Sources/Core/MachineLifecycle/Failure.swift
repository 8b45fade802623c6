package import PoolModel

// Failed and cancelled orders, and errors.
extension VirtualMachine {
    /// Cancels the machine's task.
    package func cancel(_ kind: PoolTaskKind, _ servers: ServerDirectory) throws(Refused) -> MachineStep {
        var step = MachineStep(self, servers)
        switch placement?.order?.action {
        case .start where !isReturning:
            step.machine.awaitedStart = nil
            // The server that builds the domain destroys it, and reports that.
            step.endTask(.cancelled, cause: .startCancelled(operation: kind))
            step.machine.placement?.order = PendingOperation(.stop(.destroy, savedState: nil), task: nil)
            step.explain(.startCancelledOnServer(operation: kind, server: step.server.name))
        case .migrate: step.giveUpMigration(.cancelled, cause: .taskWasCancelled)
        default:
            guard placement?.order?.isWaiting == true else {
                throw Refused(.taskNotCancellable, .tooLateToCancel(operation: kind, vm: name))
            }
            if case .resize? = placement?.order?.action { step.undoResize() }
            step.endTask(.cancelled, cause: .cancelledBeforeDelivery)
        }
        return step
    }

    /// Whether its start is the second half of a reboot or of a migration.
    private var isReturning: Bool {
        switch placement?.domain {
        case .notStarted(.restart), .notStarted(.migration): true
        default: false
        }
    }

    /// Takes the report that the operation of a task failed. The domain is unchanged.
    package func failed(_ task: TaskID, cause: Message, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard self.task == task, let action = placement?.order?.action else { return step }
        switch action {
        // A start ends with the report that the domain runs or is gone.
        case .start: break
        case .migrate: step.giveUpMigration(.failed, cause: cause)
        case .changeDevice: step.endTask(.failed, cause: cause)
        case .resize:
            step.undoResize()
            step.endTask(.failed, cause: cause)
        case .stop, .reboot, .pause, .unpause, .suspend:
            step.endTask(.failed, cause: cause)
            if placement?.isConfirmed == true { step.explain(failureOf: action, cause) }
        }
        return step
    }

    /// Takes the reason why the operation of a task is not done yet.
    package func waiting(_ task: TaskID, cause: Message, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        if self.task == task { step.proceed(cause: cause) }
        return step
    }

    /// Clears an Error. Any other status is correct, and stays.
    package func resetStatus(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard phase == .off(.failed) else { return step }
        step.machine.phase = .off(.stopped)
        step.explain(.empty)
        return step
    }
}
