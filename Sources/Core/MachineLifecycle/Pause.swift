package import PoolModel

// Pause and unpause. Unpausing a new domain belongs to its start.
extension VirtualMachine {
    package func pause(task: TaskID, _ servers: ServerDirectory) throws(Refused) -> MachineStep {
        try requireDevicesAtRest("pause the machine")
        var step = MachineStep(self, servers)
        step.order(.pause, .pause, task, doing: "pausing the virtual machine", done: "paused")
        return step
    }

    package func unpause(task: TaskID, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.order(.unpause, .unpause, task, doing: "unpausing the virtual machine", done: "unpaused")
        return step
    }

    // MARK: The server

    func nextPauseStep(_ domain: DomainReport, _ attempts: Attempts) -> NextStep {
        once(.pause(domain: domain.domain), attempts, otherwise: "The hypervisor reported no error, but it did not pause the guest.")
    }

    func nextUnpauseStep(_ domain: DomainReport, _ attempts: Attempts) -> NextStep {
        once(.unpause(domain: domain.domain), attempts, otherwise: "The hypervisor reported no error, but it did not unpause the guest.")
    }
}
