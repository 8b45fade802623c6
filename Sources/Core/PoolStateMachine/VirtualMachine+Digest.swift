import PoolModel

extension InterfaceRequirement {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(bridge)
        digest.add(rate.count)
        guard let address else { return }
        digest.add("address")
        digest.add(address)
    }
}

extension [MachineDisk] {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(count)
        for disk in self { digest.add(disk.path) }
        for (position, disk) in enumerated() where disk.access != .write {
            digest.add("access")
            digest.add(position)
            digest.add(disk.access.rawValue)
        }
    }
}

extension MachineRequirements {
    func add(to digest: inout StateDigest) {
        digest.add(domainType.rawValue)
        digest.add(memory.count)
        digest.add(virtualCPUs)
        digest.add(interfaces.count)
        interfaces.forEach { $0.add(to: &digest) }
        disks.add(to: &digest)
        digest.add(newImageSize.count)
        digest.add(maximumMemory.count)
        digest.add(maximumVirtualCPUs)
        for action in [endActions.onPowerOff, endActions.onReboot, endActions.onCrash] { digest.add(action.rawValue) }
    }
}

extension VirtualMachine {
    func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(name.text)
        digest.add(uuid)
        digest.add(configuration)
        // Added only if there is one, so agents that do not know this property compute the same digest.
        if let configuredName { digest.add(configuredName) }
        requirements.add(to: &digest)
        digest.add(preferredServers.count)
        preferredServers.forEach { digest.add($0.number) }
        phase.add(to: &digest)
        for leftover in leftovers {
            digest.add("leftover")
            digest.add(leftover.server.number)
            digest.add(leftover.epoch.number)
            digest.add(leftover.memory.count)
        }
        digest.add(sentence: cause)
        if let lastServer {
            digest.add("last server")
            digest.add(lastServer.number)
        }
        digest.add(owner?.number ?? 0)
        digest.add(group?.number ?? 0)
        // The usual settings add nothing, so agents that do not know automatic starts compute the same digest.
        if autostart != AutostartSettings() { autostart.add(to: &digest) }
        awaitedStart?.add(to: &digest)
        // Added only if it is locked, for the same reason.
        if isLocked { digest.add("locked") }
        digest.add(epoch.number)
        digest.add(tags.count)
        digest.add(tagDigest)
        digest.add(createdAt.number)
        digest.add(changedAt.number)
    }
}

extension AutostartSettings {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add("autostart")
        digest.add(isOn)
        digest.add(order)
        digest.add(UInt64(bitPattern: delay.components.seconds))
    }
}

extension AwaitedStart {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add("awaited start")
        digest.add(sharedRoots.count)
        sharedRoots.forEach { digest.add($0) }
        digest.add(failures.count)
        for failure in failures {
            digest.add(failure.server.number)
            digest.add(sentence: failure.cause)
        }
    }
}

extension MachinePhase {
    fileprivate func add(to digest: inout StateDigest) {
        switch self {
        case .off(.stopped): digest.add("stopped")
        case .off(.failed): digest.add("failed")
        case .suspended(let savedState):
            digest.add("suspended")
            savedState.add(to: &digest)
        case .deletingSavedState(let savedState, let task):
            digest.add("deleting image")
            savedState.add(to: &digest)
            digest.add(task.number)
        case .placed(let placement):
            digest.add("placed")
            placement.add(to: &digest)
        }
    }
}

extension SavedState {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(server.number)
        digest.add(epoch.number)
        digest.add(root ?? "")
    }
}

extension MachinePlacement {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(server.number)
        digest.add(epoch.number)
        digest.add(session.number)
        digest.add(isConfirmed)
        domain.add(to: &digest)
        digest.add(formerSize?.memory.count ?? -1)
        digest.add(formerSize?.virtualCPUs ?? -1)
        digest.add(order != nil)
        guard let order else { return }
        digest.add(order.task?.number ?? 0)
        digest.add(order.isWaiting)
        order.action.add(to: &digest)
    }
}

extension DomainPhase {
    fileprivate func add(to digest: inout StateDigest) {
        switch self {
        case .notStarted(.boot): digest.add("boot")
        case .notStarted(.restart): digest.add("restart")
        case .notStarted(.migration): digest.add("migration")
        case .notStarted(.savedState(let savedState)):
            digest.add("savedState")
            savedState.add(to: &digest)
        case .running: digest.add("running")
        case .paused: digest.add("paused")
        case .halted: digest.add("halted")
        case .ended(let end):
            digest.add("ended")
            digest.add(end.reason.rawValue)
            digest.add(end.isTooSoon)
            switch end.dump {
            case nil: break
            case .made(let path): digest.add(path)
            case .failed(let cause):
                digest.add("not dumped")
                digest.add(sentence: cause)
            }
        }
    }
}

extension MachineAction {
    fileprivate func add(to digest: inout StateDigest) {
        switch self {
        case .start: digest.add("start")
        case .stop(let mode, let savedState):
            digest.add("stop")
            mode.add(to: &digest)
            savedState?.add(to: &digest)
        case .reboot(let mode):
            digest.add("reboot")
            mode.add(to: &digest)
        case .pause: digest.add("pause")
        case .unpause: digest.add("unpause")
        case .suspend(let savedState, let isWhole):
            digest.add("suspend")
            savedState.add(to: &digest)
            digest.add(isWhole)
        case .migrate(let migration):
            digest.add("migrate")
            for number in [migration.target.number, migration.session.number, migration.epoch.number] { digest.add(number) }
            digest.add(migration.isLive)
            digest.add(migration.bandwidth ?? 0)
        case .resize: digest.add("resize")
        case .changeDevice(let change):
            digest.add("device")
            change.add(to: &digest)
        }
    }
}

extension ShutdownMode {
    fileprivate func add(to digest: inout StateDigest) {
        switch self {
        case .ask: digest.add("ask")
        case .destroy: digest.add("destroy")
        case .askThenDestroy(let timeout): digest.add(UInt64(bitPattern: timeout.wholeNanoseconds))
        }
    }
}

extension DeviceChange {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(operation.kind.rawValue)
        digest.add(operation.device)
        digest.add(operation.element)
        digest.add(operation.isForced)
        digest.add(basis)
        digest.add(configuration)
        digest.add(interfaces.count)
        interfaces.forEach { $0.add(to: &digest) }
        disks.add(to: &digest)
    }
}
