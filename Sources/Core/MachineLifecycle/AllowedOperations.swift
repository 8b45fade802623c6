package import PoolModel

/// The operations that can be requested for a virtual machine.
///
/// The allowed operations follow the table of Oracle VM 2.2:
/// - Running: power off, reboot, pause, suspend, live-migrate, edit, reset status.
/// - PoweredOff: power on, delete, edit, reset status.
/// - Error: power on, power off, delete, reset status.
///
/// There are four differences. A machine in Error can be edited, because that may fix the error. A machine whose domain was kept after the
/// end of its guest can only be stopped. A machine whose memory is in a saved state, or on its way there or back, can only be stopped by
/// force, which discards the memory. A stop also ends the wait of a machine that is off and will be started automatically.
package enum MachineOperation: String, Hashable, Sendable, CaseIterable, MessageArgument {
    case start
    case stop
    case reboot
    case pause
    case unpause
    case suspend
    case resume
    case migrate
    /// Changes the memory or the number of virtual CPUs. A running machine stays within the maximum that it was started with.
    case resize
    /// Attaches or detaches a disk or an interface, or changes the medium of a CD drive.
    case changeDevices = "change-devices"
    case rename
    case delete
    case resetStatus = "reset-status"

    /// Whether the operation is refused while the machine has an unmanaged domain. It could run the machine twice, or hide that it runs.
    package var needsSoleDomain: Bool {
        switch self {
        case .start, .reboot, .unpause, .resume, .migrate, .rename, .delete: true
        case .stop, .pause, .suspend, .resize, .changeDevices, .resetStatus: false
        }
    }

    /// Whether a locked machine allows the operation. The others could interrupt or harm its guest.
    package var isAllowedUnderLock: Bool {
        switch self {
        case .start, .unpause, .resume, .migrate: true
        case .stop, .reboot, .pause, .suspend, .resize, .changeDevices, .rename, .delete, .resetStatus: false
        }
    }

}

extension VirtualMachine {
    /// The operations that are allowed in the present status.
    package var allowedOperations: [MachineOperation] {
        switch status {
        case .poweredOff:
            awaitedStart == nil
                ? [.start, .resize, .changeDevices, .rename, .delete, .resetStatus]
                : [.start, .stop, .resize, .changeDevices, .rename, .delete, .resetStatus]
        case .running where !requirements.devices.isEmpty: [.stop, .reboot, .pause, .resize, .changeDevices, .rename, .resetStatus]
        case .running: [.stop, .reboot, .pause, .suspend, .migrate, .resize, .changeDevices, .rename, .resetStatus]
        case .paused: [.stop, .unpause, .resetStatus]
        // A stop waits for the server, or replaces the present operation.
        case .initializing, .shuttingDown, .rebooting, .pausing, .unpausing, .suspending, .resuming, .migrating, .frozen, .unknown: [.stop]
        case .suspended: [.resume, .stop]
        // A domain that was kept after the end of its guest uses memory until it is stopped.
        case .error: placement == nil ? [.start, .stop, .resize, .changeDevices, .rename, .delete, .resetStatus] : [.stop]
        }
    }
}

extension VirtualMachine {
    /// Refuses an operation that the machine's state does not allow. The error names both, and a command that helps.
    package func require(_ operation: MachineOperation, _ servers: ServerDirectory) throws(Refused) {
        guard !allowedOperations.contains(operation) else { return }
        if operation == .start, status == .suspended { throw refusalOfImage(.start) }
        if operation == .migrate || operation == .suspend, placement != nil, let device = requirements.devices.first {
            throw Refused(.machineStateForbids, .deviceBindsGuest(vm: name, device: device))
        }
        if hasReachedState(of: operation) {
            throw Refused(.machineStateForbids, .machineAlreadyInState(vm: name, status: status))
        }
        let server = placement.map { servers[$0.server] }
        throw Refused(
            .machineStateForbids,
            .operationNotAllowed(
                vm: name, operation: operation, reason: blockedReason(to: operation, server), remedy: remedy(for: operation, server)))
    }

    /// The state that the operation leads to, if the machine is in that state.
    private func hasReachedState(of operation: MachineOperation) -> Bool {
        switch (operation, status) {
        case (.pause, .paused), (.suspend, .suspended), (.stop, .poweredOff): true
        default: false
        }
    }

    /// The words after "because", without the last full stop.
    private func blockedReason(to operation: MachineOperation, _ server: ServerView?) -> Message {
        guard let server else { return .becauseOfStatus(status: status) }
        // The status Error allows these operations. Only the domain that was kept prevents them.
        if status == .error, [.start, .resize, .changeDevices, .rename, .delete, .resetStatus].contains(operation) {
            return .becauseDomainRemains(server: server.name)
        }
        if status == .error { return .becauseOfErrorWithDomain(status: status, server: server.name) }
        guard status == .unknown else { return .becauseOfStatusOnServer(status: status, server: server.name) }
        return .becauseOfUnknownStatus(status: status, server: server.name, reachable: server.isHeard)
    }

    private func remedy(for operation: MachineOperation, _ server: ServerView?) -> Message {
        if operation == .delete, status == .suspended {
            return .resumeThenStop(vm: name)
        }
        if operation == .resetStatus, status == .suspended { return .resumeToRunAgain(vm: name) }
        if let step = step(towards: operation) {

            let replaced: [MachineOperation] = step == .start ? [.reboot, .unpause, .resume] : [.start, .unpause, .resume]
            if step != .stop, replaced.contains(operation) { return .otherOperationInstead(operation: step, vm: name) }
            return .otherOperationFirst(operation: step, vm: name)
        }
        if status == .unknown, let server {
            return server.isHeard ? .checkServerFirst(server: server.name) : server.remedyOfSilence
        }
        if let task { return .waitForOperation(task: task) }
        return .seeAllowedOperations(vm: name)
    }

    /// Returns an allowed operation that makes the wanted one possible, or has the same result. Nil if there is none.
    private func step(towards operation: MachineOperation) -> MachineOperation? {
        let needsNoDomain = [.start, .delete].contains(operation)
        return switch status {
        case .running where operation == .start: .reboot
        case .running: needsNoDomain ? .stop : nil
        case .paused: operation == .delete ? .stop : .unpause
        case .suspended: .resume
        case .poweredOff: .start
        // A domain that was kept after the end of its guest must be destroyed first.
        case .error: placement == nil ? .start : .stop
        case .initializing, .shuttingDown, .rebooting, .pausing, .unpausing, .suspending, .resuming, .migrating, .frozen, .unknown: nil
        }
    }

}
