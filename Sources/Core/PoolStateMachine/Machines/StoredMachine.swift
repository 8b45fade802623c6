package import PoolModel

/// A virtual machine on the heap. Copies of the pool's state share it until one of them changes the machine.
///
/// A `VirtualMachine` is large. Code that looks at all machines reads their fields through this reference, and copies none of them.
///
/// The class is `Sendable`, because only `change` writes, and only through the sole reference.
package final class StoredMachine: @unchecked Sendable {
    package private(set) var machine: VirtualMachine
    /// The status of `machine`. Swift would copy the whole machine to compute it.
    package private(set) var status: MachineStatus

    init(_ machine: VirtualMachine) {
        self.machine = machine
        status = machine.status
    }

    /// Changes the machine in place. If another copy of the state has the same one, `stored` gets a copy first.
    static func change<Value>(_ stored: inout StoredMachine, _ body: (inout VirtualMachine) -> Value) -> Value {
        if !isKnownUniquelyReferenced(&stored) { stored = StoredMachine(stored.machine) }
        func apply(to machine: inout VirtualMachine) -> (Value, MachineStatus) { (body(&machine), machine.status) }
        let (value, status) = apply(to: &stored.machine)
        stored.status = status
        return value
    }
}

extension StoredMachine: Equatable {
    package static func == (left: StoredMachine, right: StoredMachine) -> Bool { left === right || left.machine == right.machine }
}
