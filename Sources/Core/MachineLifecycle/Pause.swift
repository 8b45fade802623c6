package import PoolModel

// Pause and unpause. Unpausing a new domain belongs to its start.
extension VirtualMachine {
    package func pause(task: TaskID, _ servers: ServerDirectory) throws(Refused) -> MachineStep {
        try requireDevicesAtRest(before: .pause)
        var step = MachineStep(self, servers)
        step.order(.pause, .pause, task)
        return step
    }

    package func unpause(task: TaskID, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.order(.unpause, .unpause, task)
        return step
    }

    // MARK: The server

    func nextPauseStep(_ domain: DomainReport, _ attempts: Attempts) -> NextStep {
        once(.pause(domain: domain.domain), attempts, otherwise: .guestNotPaused)
    }

    func nextUnpauseStep(_ domain: DomainReport, _ attempts: Attempts) -> NextStep {
        once(.unpause(domain: domain.domain), attempts, otherwise: .guestNotUnpaused)
    }
}
