/// The settings for the automatic start of a virtual machine. The pool starts the machine again by itself after its server was off.
package struct AutostartSettings: Hashable, Sendable {
    package var isOn = true
    /// The place in the sequence of starts: 0 (first) to 9. The machines of one order start before those of the next one.
    package var order = 5
    /// The time from the start of this machine until the next order begins: 0 to 600 whole seconds.
    package var delay = Duration.zero

    package init() {}

    /// The settings after a change.
    package func changed(by change: AutostartChange) -> AutostartSettings {
        var changed = self
        changed.isOn = change.isOn ?? isOn
        changed.order = change.order ?? order
        changed.delay = change.delay ?? delay
        return changed
    }
}

/// A change of the settings for automatic starts. Nil keeps the current value.
package struct AutostartChange: Hashable, Sendable {
    package let isOn: Bool?
    package let order: Int?
    package let delay: Duration?

    package init(isOn: Bool? = nil, order: Int? = nil, delay: Duration? = nil) {
        self.isOn = isOn
        self.order = order
        self.delay = delay
    }
}

/// The automatic start of a virtual machine that should run. The machine ran when its server lost its power or was declared dead, and has
/// not run since. Or its protected guest has crashed. Or it is new, and starts as soon as its disks are complete.
package struct AwaitedStart: Hashable, Sendable {
    /// The storage roots with its disks that were shared when the machine ran, sorted. A folder whose network storage is not mounted yet
    /// looks like local storage, so a server must report these roots as shared before it can start the machine.
    package let sharedRoots: [String]
    /// The last failed attempt on each server, oldest first. Only the newest one keeps its cause.
    package var failures: [FailedStart] = []
    /// Whether the machine's server was fenced. The start then waits for no missing server, and for no machine that cannot start.
    package var isFailover = false
    /// Whether a protected guest has failed while its server was well. The start then has `orderOfNew`, and follows after a pause.
    package var isRestart = false
    /// The number of times that the pause has doubled: once for each repeated failure on a server, and for each repeated crash.
    package var doublings = 0
    /// Whether the present attempt has exceeded its time limit. It keeps its placement, but holds up no other machine.
    package var isOverdue = false

    /// The order of machines that have never run. They wait for no other machine and for no missing server, and hold up nobody.
    package static let orderOfNew = -1

    package init(sharedRoots: [String] = [], failures: [FailedStart] = []) {
        self.sharedRoots = sharedRoots
        self.failures = failures
    }

    /// Takes a failed attempt. The size of this value has a limit, however often the start fails.
    package mutating func add(_ failure: FailedStart) {
        let others = failures.filter { $0.server != failure.server }
        if others.count < failures.count { doublings = min(doublings, PoolLimits.pauseDoublings - 1) + 1 }
        failures = others.suffix(PoolLimits.servers).map { FailedStart(server: $0.server, cause: .empty) } + [failure]
    }
}

/// A failed attempt to start a virtual machine automatically.
package struct FailedStart: Hashable, Sendable {
    package let server: ServerID
    /// A sentence of at most 256 bytes.
    package let cause: Message

    package init(server: ServerID, cause: Message) {
        self.server = server
        self.cause = cause
    }
}

/// The newest crash of a protected guest. A fired watchdog counts too, and so does an end right after the boot.
package struct GuestCrash: Hashable, Sendable {
    /// The time without a crash after which a guest counts as well again. It is longer than any pause before a restart.
    private static let memory = Duration.seconds(600)

    package let epoch: PlacementEpoch
    package let time: PoolTime
    /// The number of crashes in a row before this one, at most `PoolLimits.pauseDoublings`.
    package let repeats: Int

    package init(epoch: PlacementEpoch, time: PoolTime, repeats: Int) {
        self.epoch = epoch
        self.time = time
        self.repeats = min(repeats, PoolLimits.pauseDoublings)
    }

    /// An administrator can set the pool's time back, so a crash in the far future is not recent either.
    package func isRecent(at now: PoolTime) -> Bool {
        let (age, isOverflow) = now.milliseconds.subtractingReportingOverflow(time.milliseconds)
        return !isOverflow && age.magnitude < Self.memory.components.seconds * 1_000
    }
}
