/// A server's report about the placement of a virtual machine. It always belongs to the server's current session.
package enum MachineObservation: Hashable, Sendable {
    /// The domain runs. A restarted agent also reports this after it has adopted the domain.
    case running
    /// The same as `running`, as the first report after a migration whose pause was measured.
    case arrived(GuestPause)
    /// The domain exists and is paused.
    case paused
    /// The guest ended by itself, and its domain still exists. The server reports this before it destroys the domain, so that the reason is
    /// not lost if the agent ends. `isTooSoon`: the guest ended so soon after its start that a restart would probably not help.
    case ended(MachineStopReason, isTooSoon: Bool)
    /// The ended guest's memory was dumped, or cannot be dumped. The server reports this before it destroys the domain, so that the memory
    /// is not dumped twice.
    case dumped(MachineDump)
    /// The memory is in the saved state, complete and durable. The domain is suspended. The server destroys it once this report is
    /// committed.
    case suspended
    /// The guest rebooted itself while the server had no master. This domain has replaced the former one, under the same epoch.
    case rebooted(domain: UInt32)
    /// The automatic start has exceeded its time limit. The server goes on with it.
    case startOverdue
    /// Memory and virtual CPUs match the requirements.
    case resized
    /// The server has applied the machine's limits. `fault` names those that are not in force, and is empty if all are.
    case limited(fault: Message)
    /// The device change of this task is done.
    case deviceChanged(TaskID)
    /// The operation of this task failed and changed nothing. `cause` is a sentence.
    case failed(TaskID, cause: Message)
    /// The operation of this task has no result yet. `cause` is a sentence.
    case waiting(TaskID, cause: Message)
    /// No domain of this placement exists, and the server will never run this epoch again. `cause` is a sentence.
    case stopped(MachineStopReason, cause: Message)
}

/// The result of the core dump of a guest that ended by itself.
package enum MachineDump: Hashable, Sendable {
    /// The file on the server that holds the guest's memory.
    case made(path: String)
    /// There is no dump. `cause` is a sentence.
    case failed(cause: Message)
}

/// The reason why the domain of a placement is gone.
package enum MachineStopReason: String, Hashable, Sendable {
    /// The machine was asked to stop.
    case requested
    /// The guest powered itself off.
    case poweredOffItself
    /// The guest asked for a reboot.
    case rebootedItself
    /// The guest crashed.
    case crashed
    /// The guest armed its watchdog, and then stopped feeding it.
    case watchdogFired
    /// The domain disappeared for an unknown reason.
    case vanished
    /// The start failed. Nothing runs.
    case startFailed
    /// The agent ended between the placement and the start.
    case startInterrupted
}

extension MachineStopReason {
    /// The reason as a sentence.
    package var message: Message {
        switch self {
        case .requested: .stoppedAsRequested
        case .poweredOffItself: .guestPoweredOff
        case .rebootedItself: .guestAskedForReboot
        case .crashed: .guestCrashed
        case .watchdogFired: .guestWatchdogFired
        case .vanished: .guestVanished
        case .startFailed: .startFailedWithoutCause
        case .startInterrupted: .startWasInterrupted
        }
    }
}

extension MachineDump {
    /// The result as a sentence.
    package var message: Message {
        switch self {
        case .made(let path): .guestMemoryDumped(path: path)
        case .failed(let cause): .guestMemoryNotDumped(cause: cause)
        }
    }
}
