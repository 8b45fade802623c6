import PoolModel

/// The memory of a machine that counts in the quota of its group.
struct QuotaMemory {
    /// Xen's own memory for an ordinary machine stays below these MiB, and a sixteenth of the machine's memory.
    private static let allowance: Int = 16

    private let countsOverhead: Bool

    init(_ context: ApplyContext) { countsOverhead = context.decides(by: .placementCountsOverhead) }

    /// A huge `maxmem` or `maxvcpus` would otherwise let a small machine take most of a server.
    func of(_ machine: MachineRequirements) -> Mebibytes {
        guard countsOverhead else { return machine.memory }
        return machine.memory + Mebibytes(max(0, machine.overhead.count - Self.allowance - machine.memory.count / 16))
    }
}
