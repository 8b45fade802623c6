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
package enum MachineOperation: String, Hashable, Sendable, CaseIterable {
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

    /// The operation after "cannot be".
    package var participle: String {
        switch self {
        case .start: "started"
        case .stop: "stopped"
        case .reboot: "rebooted"
        case .pause: "paused"
        case .unpause: "unpaused"
        case .suspend: "suspended"
        case .resume: "resumed"
        case .migrate: "migrated"
        case .resize: "resized"
        case .changeDevices: "reconfigured"
        case .rename: "renamed"
        case .delete: "deleted"
        case .resetStatus: "reset to PoweredOff"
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
        case .running: [.stop, .reboot, .pause, .suspend, .migrate, .resize, .changeDevices, .resetStatus]
        case .paused: [.stop, .unpause, .resetStatus]
        // A stop waits for the server, or replaces the present operation.
        case .initializing, .shuttingDown, .rebooting, .pausing, .unpausing, .suspending, .resuming, .migrating, .unknown: [.stop]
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
        if let state = reachedState(of: operation) {
            throw Refused(.machineStateForbids, "Virtual machine \(name) is already \(state). No action is needed.")
        }
        let server = placement.map { servers[$0.server] }
        throw Refused(
            .machineStateForbids,
            """
            Virtual machine \(name) cannot be \(operation.participle), because \(blockedReason(to: operation, server)). \
            \(remedy(for: operation, server))
            """)
    }

    /// The state that the operation leads to, if the machine is in that state.
    private func reachedState(of operation: MachineOperation) -> String? {
        switch (operation, status) {
        case (.pause, .paused): "paused"
        case (.suspend, .suspended): "suspended"
        case (.stop, .poweredOff): "powered off"
        default: nil
        }
    }

    /// The words after "because", without the last full stop.
    private func blockedReason(to operation: MachineOperation, _ server: ServerView?) -> String {
        guard let server else { return "it \(status.predicate)" }
        // The status Error allows these operations. Only the domain that was kept prevents them.
        if status == .error, [.start, .resize, .changeDevices, .rename, .delete, .resetStatus].contains(operation) {
            return "its domain still exists on server \(server.name) after an error"
        }
        return "it \(status.predicate)\(whereabouts(on: server))"
    }

    /// The words after the status, without the last full stop.
    private func whereabouts(on server: ServerView) -> String {
        if status == .error { return ". Its domain still exists on server \(server.name)" }
        guard status == .unknown else { return " on server \(server.name)" }
        return ". Server \(server.name) is " + (server.isHeard ? "reachable, but has not reported the machine's status yet" : "unreachable")
    }

    private func remedy(for operation: MachineOperation, _ server: ServerView?) -> String {
        if operation == .rename || operation == .delete, status == .suspended {
            return "Resume it (`ovm vm resume \(name)`), stop it, then try again."
        }
        if operation == .resetStatus, status == .suspended { return "To run the machine again, use `ovm vm resume \(name)`." }
        if let step = step(towards: operation) {
            let verb = step.rawValue
            let replaced: [MachineOperation] = step == .start ? [.reboot, .unpause, .resume] : [.start, .unpause, .resume]
            if step != .stop, replaced.contains(operation) { return "To \(verb) the machine instead, run `ovm vm \(verb) \(name)`." }
            return "\(verb.prefix(1).uppercased())\(verb.dropFirst()) the machine first: `ovm vm \(verb) \(name)`."
        }
        if status == .unknown, let server {
            return server.isHeard ? "Check the server first: `ovm server show \(server.name)`." : server.remedyOfSilence
        }
        if let task { return "Wait until the current operation is done: `ovm task watch \(task)`." }
        return "To see the allowed operations, run `ovm vm show \(name)`."
    }

    /// Returns an allowed operation that makes the wanted one possible, or has the same result. Nil if there is none.
    private func step(towards operation: MachineOperation) -> MachineOperation? {
        let needsNoDomain = [.start, .rename, .delete].contains(operation)
        return switch status {
        case .running where operation == .start: .reboot
        case .running: needsNoDomain ? .stop : nil
        case .paused: operation == .rename || operation == .delete ? .stop : .unpause
        case .suspended: .resume
        case .poweredOff: .start
        // A domain that was kept after the end of its guest must be destroyed first.
        case .error: placement == nil ? .start : .stop
        case .initializing, .shuttingDown, .rebooting, .pausing, .unpausing, .suspending, .resuming, .migrating, .unknown: nil
        }
    }

    /// The first half of a sentence that advises to wait for the current operation.
    var adviceToWait: String { "Wait until the current operation is done" + (task.map { " (`ovm task watch \($0)`)" } ?? "") }
}
