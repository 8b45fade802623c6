import PoolModel

// An operator locks a machine so that nobody stops, changes or deletes it by mistake. The pool itself starts and migrates it as usual.
extension PoolState {
    mutating func changeLock(_ id: VirtualMachineID, _ isOn: Bool, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        var machine = try existing(id)
        guard machine.isLocked != isOn else { return .none }
        machine.isLocked = isOn
        store(machine)
        machines.touch(id, at: appliedIndex)
        note(
            entry, .machine, machine.name.text, isOn ? .machineLocked : .machineUnlocked,
            isOn
                ? .machineWasLocked(vm: machine.name)
                : .machineWasUnlocked(vm: machine.name))
        return .none
    }

    /// Refuses a request that could interrupt or harm a locked machine.
    func requireUnlocked(_ id: VirtualMachineID, for request: MachineRequest) throws(Refused) {
        guard let deed = request.deedUnderLock else { return }
        try requireUnlocked(try existing(id), for: deed)
    }

    /// Refuses to cancel the start of a locked machine, because that destroys its new domain.
    func requireUnlocked(_ machine: VirtualMachine, toCancel task: PoolTask) throws(Refused) {
        guard case .start? = machine.placement?.order?.action else { return }
        try requireUnlocked(machine, for: .stop)
    }

    private func requireUnlocked(_ machine: VirtualMachine, for deed: LockedDeed) throws(Refused) {
        guard machine.isLocked else { return }
        throw Refused(.machineLocked, .machineLocked(vm: machine.name, operation: deed))
    }
}

/// The operations that a lock forbids.
private enum LockedDeed: String, MessageArgument {
    case stop, reboot, pause, suspend, change, delete
}

extension MachineRequest {
    /// The request after "cannot be" if the lock of a machine refuses it. Nil if a locked machine allows it.
    fileprivate var deedUnderLock: LockedDeed? {
        switch self {
        case .stop: .stop
        case .reboot: .reboot
        case .pause: .pause
        case .suspend: .suspend
        case .change, .changeDevice, .resetStatus: .change
        case .delete: .delete
        case .start, .unpause, .resume, .migrate, .putTag, .deleteTag, .openConsole, .lock, .assign: nil
        }
    }
}
