package import PoolModel

/// A virtual machine on the heap. Copies of the pool's state share it until one of them changes the machine.
///
/// A `VirtualMachine` is large. Code that looks at all machines reads their fields through this reference, and copies none of them.
///
/// The class is `Sendable`, because only `change` writes, and only through the sole reference.
package final class StoredMachine: @unchecked Sendable {
    package private(set) var machine: VirtualMachine
    private(set) var summary: Summary
    package var status: MachineStatus { summary.status }

    /// Values of `machine`. Swift would copy the whole machine to compute one.
    struct Summary {
        let status: MachineStatus
        /// Nil without a placement, as `protection` is.
        let server: ServerID?
        let protection: PlacementProtection?

        init(_ machine: VirtualMachine) {
            let placement = machine.placement
            status = machine.status
            server = placement?.server
            protection = placement?.protection
        }
    }

    init(_ machine: VirtualMachine) {
        self.machine = machine
        summary = Summary(machine)
    }

    /// Changes the machine in place. If another copy of the state has the same one, `stored` gets a copy first.
    static func change<Value>(_ stored: inout StoredMachine, _ body: (inout VirtualMachine) -> Value) -> Value {
        if !isKnownUniquelyReferenced(&stored) { stored = StoredMachine(stored.machine) }
        func apply(to machine: inout VirtualMachine) -> (Value, Summary) { (body(&machine), Summary(machine)) }
        let (value, summary) = apply(to: &stored.machine)
        stored.summary = summary
        return value
    }
}

extension StoredMachine: Equatable {
    package static func == (left: StoredMachine, right: StoredMachine) -> Bool { left === right || left.machine == right.machine }
}
