import PoolModel

/// Lets a protected guest run only after a check of the lease (fencing: freeze).
///
/// The check must follow the listing that shows the domain as paused. The pause may be the holder's own, and an unpause would undo the
/// freeze. If the holder freezes after the check, it adds its own pauses, so a late unpause starts nothing.
struct RunGate: Sendable {
    /// The numbers of the commands to the holder, at one instant.
    struct Checks {
        /// The number of the next command.
        var next: UInt64 = 1
        /// The last command that the holder has answered with "may run", while it followed this agent's configuration. 0 if there is none.
        var passed: UInt64 = 0
    }

    /// The command that each waiting domain needs an answer to.
    private var waiting: [EndedPlacement: UInt64] = [:]
    private var waitedBefore: [EndedPlacement: UInt64] = [:]
    /// Whether the agent must send a command to the holder after this pass.
    private(set) var needsCheck = false

    /// A domain keeps its check only if it waits in each pass.
    mutating func beginPass() {
        waitedBefore = waiting
        waiting = [:]
        needsCheck = false
    }

    /// After a freeze, no former check counts.
    mutating func reset() { waiting = [:] }

    mutating func allows(_ operation: DomainOperation, of machine: VirtualMachine, _ checks: Checks) -> Bool {
        guard operation.kind == .unpause || operation.kind == .unsuspend, let placement = machine.placement, placement.protection != .off
        else { return true }
        let key = EndedPlacement(machine: machine.id, epoch: placement.epoch)
        if let check = waitedBefore[key], checks.passed >= check { return true }
        if waitedBefore[key] == nil { needsCheck = true }
        waiting[key] = waitedBefore[key] ?? checks.next
        return false
    }
}
