/// The phase of a virtual machine: the parts of the machine that exist now, with the request that is not done.
package enum MachinePhase: Hashable, Sendable {
    /// Only its disks exist.
    case off(OffReason)
    /// Its memory is in a saved state. No domain exists.
    case suspended(SavedState)
    /// A forced stop discarded the saved state. The server that wrote the file deletes it.
    case deletingSavedState(SavedState, TaskID)
    /// Bound to one server, until that server reports the end of its domain.
    case placed(MachinePlacement)
}

package enum OffReason: Hashable, Sendable {
    case stopped
    /// Shown as Error, until an operator starts or resets the machine.
    case failed
}

/// The one server where a virtual machine may run: a promise of at most one domain.
package struct MachinePlacement: Hashable, Sendable {
    package let server: ServerID
    package let epoch: PlacementEpoch
    /// The session that created the placement or adopted its domain.
    package var session: SessionNumber
    /// False from the loss of the server until its next report. The machine is shown as Unknown then.
    package var isConfirmed = true
    package var domain: DomainPhase
    /// The newest request that is not done.
    package var order: PendingOperation?
    /// The size before a resize that the server has not confirmed. The larger of both sizes stays reserved, whatever the order is.
    package var formerSize: MachineSize?
    /// The domain that the server has built for the last reboot without a master.
    package var rebootedDomain: UInt32?
    /// Nil if the server on which the guest booted has not reported its CPUs.
    package var processor: GuestProcessor?
    package var protection = PlacementProtection.off
    /// Whether the domain is paused under a lease although nobody has asked for that. Its holder has probably frozen it. With the
    /// phase `running`, the holder itself has reported the freeze.
    package var isFrozen = false
    /// The reason why limits of the machine are not in force, as its server has reported it. Empty without one.
    package var limitFault: Message = .empty

    package init(server: ServerID, epoch: PlacementEpoch, session: SessionNumber, domain: DomainPhase, order: PendingOperation? = nil) {
        self.server = server
        self.epoch = epoch
        self.session = session
        self.domain = domain
        self.order = order
    }

    /// Whether the server has reported that the domain ran. After that, only a reboot without a master builds another domain.
    package var isStarted: Bool { if case .notStarted = domain { false } else { true } }

    /// Whether its guest is about to boot, and does not continue from a saved state or from another server.
    package var isBooting: Bool { domain == .notStarted(.boot) || domain == .notStarted(.restart) }

    /// The saved state from which its domain is built.
    package var savedState: SavedState? { if case .notStarted(.savedState(let savedState)) = domain { savedState } else { nil } }

    /// The end of its guest, if the guest ended by itself.
    package var end: MachineEnd? { if case .ended(let end) = domain { end } else { nil } }
}

/// The domain of a placement, as its server last reported it.
package enum DomainPhase: Hashable, Sendable {
    case notStarted(DomainOrigin)
    case running
    case paused
    /// A migration failed, and the source has not resumed the guest yet.
    case halted
    /// The guest ended by itself. Its domain still exists.
    case ended(MachineEnd)
}

/// The way in which a domain begins.
package enum DomainOrigin: Hashable, Sendable {
    case boot
    /// A reboot, by an operator or by the guest itself.
    case restart
    case savedState(SavedState)
    case migration
}

/// A request to a placed virtual machine that is not done yet.
package struct PendingOperation: Hashable, Sendable {
    package var action: MachineAction
    /// Nil only after a start was cancelled. Its domain is then destroyed without a task.
    package let task: TaskID?
    /// Whether the server was unreachable when the request came, and still is.
    package var isWaiting: Bool
    /// The automatic start that follows a stop, if the pool stops the machine because its server goes down. On a suspend, it only
    /// marks that the pool has given the order for a snapshot: the operator still wants the guest to run.
    package var thenAwaited: AwaitedStart?

    package init(_ action: MachineAction, task: TaskID?, isWaiting: Bool = false) {
        self.action = action
        self.task = task
        self.isWaiting = isWaiting
    }
}

package enum MachineAction: Hashable, Sendable {
    /// Also the second half of a reboot or of a migration.
    case start
    /// `image` is the file of an unfinished suspend. It is deleted after the domain.
    case stop(ShutdownMode, savedState: SavedState?)
    case reboot(ShutdownMode)
    case pause
    case unpause
    /// `isWhole` says that the saved state is complete on the disk, so that the domain can be destroyed.
    case suspend(SavedState, isWhole: Bool)
    case migrate(MachineMigration)
    case resize
    indirect case changeDevice(DeviceChange)
}

/// The way to end a running guest.
package enum ShutdownMode: Hashable, Sendable {
    /// The guest is asked to shut down, without a timeout.
    case ask
    /// The guest is asked to shut down, and its domain is destroyed after the timeout. The server counts the time from the request.
    case askThenDestroy(after: Duration)
    case destroy

    package init(force: Bool, timeout: Duration?) {
        self = timeout.map { .askThenDestroy(after: $0) } ?? (force ? .destroy : .ask)
    }
}

/// The end of a guest that ended by itself.
package struct MachineEnd: Hashable, Sendable {
    package let reason: MachineStopReason
    /// Whether the guest ended so soon after its start that it is not restarted at once.
    package let isTooSoon: Bool
    /// The result of the core dump. Nil while the result is unknown, and if no dump is wanted.
    package var dump: MachineDump?

    package init(reason: MachineStopReason, isTooSoon: Bool, dump: MachineDump? = nil) {
        self.reason = reason
        self.isTooSoon = isTooSoon
        self.dump = dump
    }
}
