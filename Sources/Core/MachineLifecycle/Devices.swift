package import PoolModel

// Disks, interfaces and media that are attached, detached or changed. The configuration text changes only after the device has changed.
extension VirtualMachine {
    /// Changes a device of a placed machine.
    package func changeDevice(_ change: DeviceChange, task: TaskID, _ servers: ServerDirectory) throws(Refused) -> MachineStep {
        if case .resize? = placement?.order?.action {
            throw Refused(.machineStateForbids, .devicesBusyWithResize(vm: name, task: task))
        }
        try requireHardware(for: change.operation)
        var step = MachineStep(self, servers)
        step.order(.changeDevice(change), .changeDevice, task)
        return step
    }

    /// Changes the configuration of a machine without a domain.
    package func changeDeviceWhileOff(_ change: DeviceChange, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        step.take(change)
        return step
    }

    package func deviceChanged(_ task: TaskID, _ servers: ServerDirectory) -> MachineStep {
        var step = MachineStep(self, servers)
        guard self.task == task, let change = deviceChange else { return step }
        step.endTask(.done, cause: change.operation.result)
        step.take(change)
        return step
    }

    /// Refuses a request that cannot be carried out while a device is being changed.
    package func requireDevicesAtRest(before operation: MachineOperation?) throws(Refused) {
        guard let change = deviceChange else { return }
        throw Refused(
            .machineStateForbids, .busyWithDeviceChange(vm: name, device: change.operation.device, task: task, operation: operation))
    }

    /// Xen changes the medium of emulated drives only.
    private func requireHardware(for operation: DeviceOperation) throws(Refused) {
        guard operation.kind.isAboutMedium, requirements.domainType != .hvm else { return }
        throw Refused(.machineStateForbids, .mediumNeedsHVM(vm: name))
    }

    // MARK: The server

    /// Changes the device, once for each task.
    ///
    /// The list of domains does not show devices. So a restarted agent asks the hypervisor again, which does nothing if the change was
    /// already made.
    func nextDeviceStep(_ change: DeviceChange, _ domain: DomainReport, _ attempts: Attempts, _ agent: AgentView) -> NextStep {
        guard let attempt = attempts[.changeDevice], attempt.task == task, attempt.result == .done, let task else {
            return once(
                .changeDevice(domain: domain.domain, change.operation, allowedDiskPaths: agent.allowedDiskPaths), attempts,
                otherwise: .deviceChangeUnconfirmed)
        }
        return .report(.deviceChanged(task))
    }

    /// Someone else has paused the machine. A paused guest takes and releases no device, and it may stay paused for long.
    func nextStepOfPausedDevice(_ attempts: Attempts) -> NextStep {
        if let attempt = attempts[.changeDevice], attempt.task == task, attempt.result == .done, let task {
            return .report(.deviceChanged(task))
        }
        return giveUp(
            attempts[.changeDevice], otherwise: .pausedDevicesUnchangeable)
    }
}

extension MachineStep {
    fileprivate mutating func take(_ change: DeviceChange) {
        machine.requirements = change.applied(to: machine.requirements)
        machine.configuration = change.configuration
        note(.machineDeviceChanged, .devicesChanged(vm: machine.name, result: change.operation.result))
    }
}
