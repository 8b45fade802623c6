package import PoolModel

// The effects of a server's loss, return and new boot on the machines that are placed there.
extension VirtualMachine {
    package func serverLost(_ servers: ServerDirectory) -> MachineStep {
        var step = taskInterrupted(servers)
        step.machine.placement?.isConfirmed = false
        let server = step.server
        let isRestarted = placement?.protection == .on && server.hasMaster && !server.mustJoinAgain
        step.explain(
            isRestarted
                ? .protectedServerLost(server: server.name) : .machineServerLost(server: server.name, remedy: server.remedyOfSilence))
        return step
    }

    /// Takes the last report of a server that shuts down. Its guests end next, and nothing reports that.
    package func serverWentDown(_ servers: ServerDirectory) -> MachineStep {
        guard !isProtected else { return serverLost(servers) }
        var step: MachineStep = taskInterrupted(servers)
        step.machine.placement?.isConfirmed = false
        step.explain(.guestEndsWithServer(server: step.server.name))
        return step
    }

    /// Takes the report that the server has frozen or thawed its protected machines. The event is that of the server.
    package func holderReported(isFrozen: Bool, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let placement, placement.domain != .paused else { return step }
        step.machine.placement?.isFrozen = isFrozen && placement.protection != .off
        guard step.machine.status != status else { return step }
        let name = step.server.name
        step.explain(isFrozen ? .guestFrozenByHolder(server: name) : .guestRuns(server: name), isNoted: false)
        return step
    }

    /// The machine as its own server shows it to readers while there is no master.
    ///
    /// - Parameter runs: whether its domain runs. Nil if it has none.
    package func seenByItsServer(runs: Bool?, isFrozen: Bool, _ servers: ServerDirectory) -> VirtualMachine {
        guard let placement else { return self }
        let name = servers[placement.server].name
        var shown = self
        guard let runs else {
            guard placement.domain == .running else { return self }
            shown.placement?.isConfirmed = false
            shown.cause = .domainGoneWithoutMaster(server: name)
            return shown
        }
        let isHeld = isFrozen && placement.protection != .off
        if runs { shown.placement?.domain = .running }
        if runs || isHeld && placement.domain == .running { shown.placement?.isConfirmed = true }
        if shown.placement?.domain == .running { shown.placement?.isFrozen = isHeld }
        if shown.status != status { shown.cause = isHeld ? .guestFrozenByHolder(server: name) : .guestRuns(server: name) }
        return shown
    }

    /// Explains why the machine's task makes no progress: its server has begun it, and sends no reports any more.
    package func taskInterrupted(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let order = placement?.order, order.task != nil, !order.isWaiting else { return step }
        step.proceed(
            cause: .taskInterrupted(server: step.server.name, operation: order.action.operation, remedy: step.server.remedyOfInterruption))
        return step
    }

    /// Begins a task that waited for the server. It can no longer be cancelled. A task that the server had begun goes on.
    package func serverHeard(_ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let order = placement?.order, order.task != nil || order.isWaiting else { return step }
        let cause = Message.taskContinues(server: step.server.name)
        step.proceed(cause: cause)
        guard order.isWaiting else { return step }
        step.machine.placement?.order?.isWaiting = false
        if step.machine.placement?.order?.status != nil, placement?.isConfirmed == true { step.explain(cause, isNoted: false) }
        return step
    }

    /// Ends the placement, because the server was off: the domain of the machine is gone.
    ///
    /// - Parameters:
    ///   - event: the proof, after the server's name: a new boot, or an operator's declaration.
    ///   - sharedRoots: the storage roots of the server that held disks of the machine and were shared, sorted.
    package func serverWasOff(_ event: Message, sharedRoots: [String], _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard let placement, !step.endInSavedState(placement) else { return step }
        let cause = Message.serverWasOff(server: step.server.name, event: event)
        // An automatic start also counts as failed, because building the domain may be what ends the server.
        if awaitedStart != nil {
            step.failAutomaticStart(placement, cause: cause)
            return step
        }
        if shouldRunAgain { step.machine.awaitedStart = AwaitedStart(sharedRoots: sharedRoots) }
        let loss: Message = placement.savedState == nil ? .empty : .savedStateLostInResume
        step.endPlacement(.off(.stopped), task: placement.stopState, cause: .sequence([cause, loss]))
        return step
    }

    /// Like `serverWasOff`, for a protected machine whose server has given it up. The machine starts elsewhere at once.
    package func failedOver(_ event: Message, sharedRoots: [String], _ servers: ServerDirectory) -> MachineStep {
        var step = serverWasOff(event, sharedRoots: sharedRoots, servers)
        step.machine.awaitedStart?.isFailover = true
        return step
    }

    /// Removes the leftovers of migrations on a server, because they are gone or no longer matter.
    package func withoutLeftovers(on server: ServerID, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.machine.leftovers.removeAll { $0.server == server }
        return step
    }

    package func withoutLeftover(_ leftover: MachineLeftover, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.machine.leftovers.removeAll { $0 == leftover }
        return step
    }
}
