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
/// not run since. Or it is new, and starts as soon as its disks are complete.
package struct AwaitedStart: Hashable, Sendable {
    /// The storage roots with its disks that were shared when the machine ran, sorted. A folder whose network storage is not mounted yet
    /// looks like local storage, so a server must report these roots as shared before it can start the machine.
    package let sharedRoots: [String]
    /// The failed attempts, oldest first.
    package var failures: [FailedStart] = []
    /// Whether the machine's server was fenced. The start then waits for no missing server, and for no machine that cannot start.
    package var isFailover = false

    /// The order of machines that have never run. They wait for no other machine and for no missing server, and hold up nobody.
    package static let orderOfNew = -1

    package init(sharedRoots: [String] = [], failures: [FailedStart] = []) {
        self.sharedRoots = sharedRoots
        self.failures = failures
    }

    /// Whether the start has failed so often that the pool does not try it again.
    package var isGivenUp: Bool { failures.count >= PoolLimits.automaticAttempts }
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
