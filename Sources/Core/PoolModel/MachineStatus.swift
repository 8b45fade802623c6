/// The states of a virtual machine, with the names from the manuals of Oracle VM 2.2.
package enum MachineStatus: String, Hashable, Sendable, CaseIterable {
    /// The machine is placed on a server, and its domain is being built.
    case initializing = "Initializing"
    case running = "Running"
    case shuttingDown = "ShuttingDown"
    /// The guest was asked to end, or has ended. It is restarted on the same server.
    case rebooting = "Rebooting"
    case pausing = "Pausing"
    case unpausing = "Unpausing"
    case poweredOff = "PoweredOff"
    /// Paused by an operator or by the hypervisor.
    case paused = "Paused"
    /// The lease of its server has ended, so the lease holder has stopped the guest.
    case frozen = "Frozen"
    /// Its memory is being written to a saved state.
    case suspending = "Suspending"
    /// Its memory is in a saved state, and no domain of it exists.
    case suspended = "Suspended"
    /// Its domain is being built from the saved state.
    case resuming = "Resuming"
    /// The last operation failed. The cause says why.
    case error = "Error"
    /// The machine is migrating to another server.
    case migrating = "Migrating"
    /// The server is unreachable, so the machine may or may not run. The pool starts it nowhere else.
    case unknown = "Unknown"
}

/// The state that the pool's users want for a virtual machine.
package enum MachineIntent: String, Hashable, Sendable, CaseIterable {
    case running
    case stopped
    case paused
    /// Stopped, then started again on the same server.
    case rebooting
    /// The memory is in a saved state, and there is no domain.
    case suspended
}

extension VirtualMachine {
    /// The status that operators see. It follows from the phase.
    package var status: MachineStatus {
        switch phase {
        case .off(.stopped): .poweredOff
        case .off(.failed): .error
        case .suspended: .suspended
        case .deletingSavedState: .shuttingDown
        case .placed(let placement) where placement.isConfirmed && placement.isFrozen && placement.domain == .running: .frozen
        case .placed(let placement):
            if placement.isConfirmed { placement.order?.status ?? status(of: placement.domain) } else { .unknown }
        }
    }

    private func status(of domain: DomainPhase) -> MachineStatus {
        switch domain {
        case .notStarted(.boot): .initializing
        case .notStarted(.restart): .rebooting
        case .notStarted(.savedState): .resuming
        case .notStarted(.migration), .halted: .migrating
        case .running: .running
        case .paused: .paused
        case .ended(let end):
            switch endAction(for: end.reason) {
            case .preserve: .error
            default: restarts(after: end.reason) ? .rebooting : .shuttingDown
            }
        }
    }

    package var intent: MachineIntent {
        switch phase {
        case .off: awaitedStart == nil ? .stopped : .running
        case .deletingSavedState: .stopped
        case .suspended: awaitedStart == nil ? .suspended : .running
        case .placed(let placement):
            switch placement.order?.action {
            case .stop: .stopped
            case .reboot: .rebooting
            case .pause: .paused
            case .suspend: .suspended
            case .start, .unpause, .migrate: .running
            case .resize, .changeDevice, nil: placement.domain == .paused ? .paused : .running
            }
        }
    }
}

extension PendingOperation {
    /// The status that the order gives its machine. Nil if the status of the domain counts.
    package var status: MachineStatus? {
        guard !isWaiting else { return nil }
        return switch action {
        case .stop: .shuttingDown
        case .reboot: .rebooting
        case .pause: .pausing
        case .unpause: .unpausing
        case .suspend: .suspending
        case .migrate: .migrating
        case .start, .resize, .changeDevice: nil
        }
    }
}
